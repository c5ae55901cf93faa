/** Damages the disk of a stopped member, so that its database and its WAL can fail together. */

import type { Random } from "@etcd-ts/base";
import { findDamage, Repair } from "@etcd-ts/recovery";
import { PAGE_BYTES_DEFAULT, WalError } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { DIRECTORY, WAL_OPTIONS } from "../simulated-storage.ts";
import { damageOne } from "./damage.ts";

const SECTOR_BYTES = 512;

/**
 * `earlier` are former contents of the file, and the last one is the present. Returns whether the
 * consistent index is certain to be lost.
 */
export function damageDatabase(disk: FaultyDisk, random: Random, earlier: readonly Uint8Array[]): boolean {
  const bytes = Buffer.from(earlier.at(-1)!);
  const kind = random.below(4);
  if (kind === 0) {
    disk.writeFile(DIRECTORY.database, bytes.fill(0, 0, 2 * PAGE_BYTES_DEFAULT));
    return true;
  }
  if (kind === 1 && bytes.includes("value of")) {
    const changed = bytes.toString("latin1").replaceAll("value of", "value 0f");
    disk.writeFile(DIRECTORY.database, Buffer.from(changed, "latin1"));
    return false;
  }
  // Only the file is damaged, and the disk's own faults do not apply to that.
  const scratch = disk.fork({ capacityBytes: Number.POSITIVE_INFINITY });
  scratch.writeFile("/scratch/db", earlier.at(-1)!);
  damageOne(scratch, "/scratch/db", random, earlier);
  disk.writeFile(
    DIRECTORY.database,
    scratch.exists("/scratch/db") ? scratch.readFile("/scratch/db") : new Uint8Array(),
  );
  return false;
}

/**
 * Zeroes synced sectors of the last segment: one in its middle, or all from there on. Returns a
 * function that undoes it.
 *
 * A lost end can leave no trace, and upstream would then start without it too. Such damage is left
 * out, and undefined is returned: if the database looks intact, or if no other voter is a witness.
 */
export function damageWal(
  disk: FaultyDisk,
  random: Random,
  { hasOtherVoters, isIndexLost }: { hasOtherVoters: boolean; isIndexLost: boolean },
): (() => void) | undefined {
  const path = `${DIRECTORY.wal}/${disk.list(DIRECTORY.wal).findLast((name) => name.endsWith(".wal"))}`;
  const intact = disk.readFile(path);
  const sectors = Math.ceil((intact.findLastIndex((byte) => byte !== 0) + 1) / SECTOR_BYTES);
  if (sectors < 3) return undefined;
  const isEnd = random.below(2) === 0;
  const start = SECTOR_BYTES * (sectors - 1 - random.below(Math.min(sectors - 1, isEnd ? 4 : sectors)));
  const damaged = intact.slice().fill(0, start, isEnd ? intact.length : start + SECTOR_BYTES);
  // The repair's own evidence is not asked, or a bug in it would withhold the fault that shows it.
  const hasLaterBytes = damaged.findLastIndex((byte) => byte !== 0) > start;
  if (!isIndexLost && !((hasOtherVoters || hasLaterBytes) && looksDamaged(disk.fork()))) return undefined;
  disk.writeFile(path, damaged);
  return () => disk.writeFile(path, intact);
}

function looksDamaged(disk: FaultyDisk): boolean {
  try {
    return damageIn(Repair.open(disk, DIRECTORY, WAL_OPTIONS)!) !== undefined;
  } catch (error) {
    if (error instanceof WalError) return true;
    throw error;
  }
}

export function damageIn(repair: Repair): string | undefined {
  const search = findDamage(repair);
  let found = search.next();
  while (!found.done) found = search.next();
  return found.value;
}
