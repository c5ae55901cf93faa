/** Damages one file of a directory at a random place, like bad memory, a bad disk or a bad copy. */

import type { Random } from "@etcd-ts/base";
import { PAGE_BYTES_DEFAULT as PAGE_BYTES, parentOf } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";

export const DAMAGE_KINDS = [
  "truncated",
  "zeroed",
  "flipped",
  "removed",
  "renamed",
  "directory-removed",
  "lost-write",
  "misdirected",
] as const;

export type DamageKind = (typeof DAMAGE_KINDS)[number];

export interface Damage {
  readonly kind: DamageKind;
  readonly path: string;
  /** The changed bytes: `[start, end)`. */
  readonly start: number;
  readonly end: number;
}

const ZEROED_BYTES = [1, 8, 512, 4096] as const;

/** `earlier`: former contents of the file. With them, whole pages are also lost or misdirected. */
export function damageOne(
  disk: FaultyDisk,
  path: string,
  random: Random,
  earlier: readonly Uint8Array[] = [],
): Damage {
  const bytes = disk.readFile(path);
  const ofPages = earlier.length > 0 && random.below(5) < 2;
  const kind =
    DAMAGE_KINDS[
      ofPages ? 6 + random.below(2) : random.below(12) === 0 ? 3 + random.below(3) : random.below(3)
    ]!;
  const start = random.below(Math.max(1, bytes.length));
  switch (kind) {
    case "removed":
      disk.remove(path);
      return { kind, path, start: 0, end: bytes.length };
    case "renamed":
      disk.rename(path, otherName(path, random));
      return { kind, path, start: 0, end: bytes.length };
    case "directory-removed":
      // Removes only the checkpoint's own directory. Without the parent directory there is no
      // member, and a new one would begin.
      disk.removeTree(path.endsWith("/member/index-checkpoint") ? path : parentOf(path));
      return { kind, path, start: 0, end: bytes.length };
    case "truncated":
      disk.writeFile(path, bytes.subarray(0, start));
      return { kind, path, start, end: bytes.length };
    case "zeroed": {
      const end = Math.min(bytes.length, start + ZEROED_BYTES[random.below(ZEROED_BYTES.length)]!);
      const changed = withoutZeros(bytes, start, end);
      bytes.fill(0, start, end);
      disk.writeFile(path, bytes);
      return { kind, path, ...changed };
    }
    case "lost-write":
    case "misdirected": {
      const former = earlier[random.below(earlier.length)]!;
      const at = PAGE_BYTES * random.below(Math.min(former.length, bytes.length) / PAGE_BYTES);
      const end = Math.min(
        at + PAGE_BYTES * (1 + random.below(2) * random.below(8)),
        former.length,
        bytes.length,
      );
      const from = PAGE_BYTES * random.below((bytes.length - (end - at)) / PAGE_BYTES + 1);
      if (kind === "lost-write") bytes.set(former.subarray(at, end), at);
      else bytes.copyWithin(at, from, from + end - at);
      disk.writeFile(path, bytes);
      return { kind, path, start: at, end };
    }
    case "flipped":
      if (bytes.length > 0) bytes[start]! ^= 1 << random.below(8);
      disk.writeFile(path, bytes);
      return { kind, path, start, end: start + 1 };
  }
}

/** Changes one digit or letter of the name, or appends to it. */
function otherName(path: string, random: Random): string {
  if (random.below(2) === 0) return `${path}.old`;
  const at = path.lastIndexOf("/") + 1 + random.below(path.length - path.lastIndexOf("/") - 1);
  return `${path.slice(0, at)}${path[at] === "0" ? "1" : "0"}${path.slice(at + 1)}`;
}

function withoutZeros(bytes: Uint8Array, start: number, end: number): { start: number; end: number } {
  let [from, to] = [start, end];
  while (from < to && bytes[from] === 0) from++;
  while (to > from && bytes[to - 1] === 0) to--;
  return { start: from, end: to };
}
