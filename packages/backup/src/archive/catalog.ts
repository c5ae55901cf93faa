/**
 * The layout of an archive. Permanent.
 *
 *     TIMELINE/LAST-FIRST-REVISION-TIME-FINGERPRINT-WRITER.log.gz[.age]   a segment of the log
 *     TIMELINE/LAST-0-REVISION-TIME-FINGERPRINT-WRITER.db.gz[.age]        an ordinary snapshot
 *     TIMELINE/verified-TIME                                              empty
 *     TIMELINE/failed-TIME                                                empty; `verify` failed
 *
 * A timeline is one history of the log; a cluster ID is not, since it survives a restore. Names
 * carry all that planning needs, so there is no manifest to update, and neither members nor
 * `backup list` need a private key. Files never change, and no two writers use the same name.
 * Segments may overlap.
 */

import { randomBytes } from "node:crypto";
import { assert } from "@etcd-ts/base";
import type { StoredObject } from "./object-store.ts";

/** The state of the cluster after one entry. */
export interface Point {
  /** The index of the entry. */
  readonly last: number;
  readonly revision: number;
  /** When the uploader had applied it, in Unix time. */
  readonly timeMs: number;
  /** See `batch.ts`. */
  readonly fingerprint: string;
}

export interface FileInfo extends Point {
  /** The index of the first entry of a segment. 0 for a snapshot. */
  readonly first: number;
  /** Random for each run of a member. */
  readonly writer: string;
}

export interface ArchiveFile extends FileInfo {
  readonly path: string;
  readonly bytes: number;
}

interface Verification {
  readonly path: string;
  readonly timeMs: number;
  readonly hasPassed: boolean;
}

/** The files of a timeline, each kind in ascending order. */
export interface Catalog {
  readonly timeline: string;
  readonly snapshots: readonly ArchiveFile[];
  readonly segments: readonly ArchiveFile[];
  readonly verifications: readonly Verification[];
}

/** Files without a gap. Each point from the first snapshot to `end` can be restored. */
export interface Chain {
  /** If there is none, nothing in the chain can be restored. */
  readonly snapshots: ArchiveFile[];
  readonly segments: ArchiveFile[];
  readonly end: ArchiveFile;
}

export const TIMELINE = /^\d{6}-[0-9a-f]{8}$/;
const FILE = /^(\d{16})-(\d+)-(\d+)-(\d+)-(\w+)-(\w+)\.(?:log|db)\.gz(?:\.age)?$/;
const VERIFICATION = /^(verified|failed)-(\d+)$/;

export function randomId(): string {
  return randomBytes(4).toString("hex");
}

/** A name that sorts after the existing ones, which are in ascending order. */
export function newTimeline(existing: readonly string[], id: string): string {
  return `${String(Number.parseInt(existing.at(-1) ?? "0", 10) + 1).padStart(6, "0")}-${id}`;
}

export function namePrefix(last: number): string {
  return String(last).padStart(16, "0");
}

export function fileName({ last, first, revision, timeMs, fingerprint, writer }: FileInfo): string {
  const fields = [namePrefix(last), first, revision, timeMs, fingerprint, writer];
  return `${fields.join("-")}.${first === 0 ? "db" : "log"}.gz`;
}

export function isEncrypted({ path }: ArchiveFile): boolean {
  return path.endsWith(".age");
}

/** Ignores files with other names. */
export function catalogOf(timeline: string, objects: readonly StoredObject[]): Catalog {
  const files: ArchiveFile[] = [];
  const verifications = [];
  for (const { name, bytes } of objects.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const path = `${timeline}/${name}`;
    const verified = VERIFICATION.exec(name);
    if (verified !== null)
      verifications.push({ path, timeMs: Number(verified[2]), hasPassed: verified[1] === "verified" });
    const match = FILE.exec(name);
    if (match === null) continue;
    const [last = 0, first = 0, revision = 0, timeMs = 0] = match.slice(1, 5).map(Number);
    files.push({ path, bytes, last, first, revision, timeMs, fingerprint: match[5]!, writer: match[6]! });
  }
  const [snapshots, segments] = [files.filter((file) => !file.first), files.filter((file) => file.first)];
  verifications.sort((a, b) => a.timeMs - b.timeMs || Number(b.hasPassed) - Number(a.hasPassed));
  return { timeline, snapshots, segments, verifications };
}

/** Whether the last recorded verification failed. */
export function hasFailedVerification({ verifications }: Catalog): boolean {
  return verifications.at(-1)?.hasPassed === false;
}

/** The chains of a timeline, oldest first. There is a gap between any two. */
export function chainsOf({ snapshots, segments }: Catalog): Chain[] {
  const chains: (Omit<Chain, "end"> & { end: ArchiveFile })[] = [];
  const startOf = ({ first, last }: ArchiveFile) => (first === 0 ? last : first - 1);
  for (const file of [...snapshots, ...segments].sort((a, b) => startOf(a) - startOf(b))) {
    if (startOf(file) > (chains.at(-1)?.end.last ?? -1))
      chains.push({ snapshots: [], segments: [], end: file });
    const chain = chains.at(-1)!;
    (file.first === 0 ? chain.snapshots : chain.segments).push(file);
    if (file.last > chain.end.last) chain.end = file;
  }
  return chains;
}

/**
 * The files that no point since `sinceMs` needs. Snapshots come first, so that an interrupted
 * removal leaves no snapshot without its log. The last segment stays, because it identifies the
 * timeline.
 */
export function expiredPaths({ snapshots, segments, verifications }: Catalog, sinceMs: number): string[] {
  // A snapshot from a member whose clock is behind must not expire the recent ones before it.
  const recent = snapshots.findIndex(({ timeMs }) => timeMs > sinceMs);
  const keptIndex = snapshots[(recent < 0 ? snapshots.length : recent) - 1]?.last ?? 0;
  const files = [...snapshots, ...segments.slice(0, -1)].filter(({ last }) => last < keptIndex);
  // Whatever the times in the names are, the newest snapshot and the log after it must stay.
  const newestIndex = snapshots.at(-1)?.last ?? 0;
  for (const file of files) {
    assert(file.last < newestIndex, "retention keeps the last restorable chain");
    assert(file !== segments.at(-1), "retention keeps the segment that identifies the timeline");
  }
  return [...files, ...verifications.slice(0, -1)].map(({ path }) => path);
}

export function totalBytes(files: readonly ArchiveFile[]): number {
  return files.reduce((sum, { bytes }) => sum + bytes, 0);
}
