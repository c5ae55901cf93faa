/** Puts a copy of the database at the `sourcePath` of a repair. */

import { createHash } from "node:crypto";
import { type Archive, fingerprintIn, type ReplayHooks, replayTo } from "@etcd-ts/backup";
import { errorMessage } from "@etcd-ts/base";
import { BUCKETS, createDatabase, listWalSnapshots } from "@etcd-ts/storage";
import { firstReplayableIndex, type Provenance, RepairError } from "./plan.ts";
import type { Repair } from "./repair.ts";

const DIGEST_BYTES = 32;
const SECTOR_BYTES = 512;

/**
 * Stores a snapshot, which ends with its SHA-256. Unless `needsDigest`, it can also be a copy of a
 * stopped member's database, which consists of whole sectors.
 */
export async function fetchStream(
  { disk, sourcePath }: Pick<Repair, "disk" | "sourcePath">,
  chunks: AsyncIterable<Uint8Array>,
  needsDigest: boolean,
): Promise<void> {
  const file = disk.open(sourcePath, "create");
  try {
    const hash = createHash("sha256");
    /** What follows the last whole sector. */
    let rest = Buffer.alloc(0);
    let written = 0;
    for await (const chunk of chunks) {
      const bytes = Buffer.concat([rest, chunk]);
      const length = bytes.length - (bytes.length % SECTOR_BYTES);
      file.write(bytes, 0, length, written);
      hash.update(bytes.subarray(0, length));
      written += length;
      rest = bytes.subarray(length);
    }
    if (rest.length === 0 && !needsDigest) return;
    if (rest.length !== DIGEST_BYTES) throw new RepairError("the source is incomplete, or is not a snapshot");
    if (!rest.equals(hash.digest())) throw new RepairError("the source has an incorrect SHA-256");
  } finally {
    file.close();
  }
}

/**
 * Restores a timeline that has the same fingerprint as the WAL at some index, as far as the WAL
 * cannot take over.
 */
export async function fetchBackup(repair: Repair, archive: Archive, hooks: ReplayHooks): Promise<Provenance> {
  const catalogs = await archive.catalogs();
  const points = catalogs.flatMap((catalog) =>
    [...catalog.snapshots, ...catalog.segments].map((file) => ({ catalog, ...file })),
  );
  /** The last index at which each timeline agrees with the WAL. */
  const agreed = new Map<(typeof catalogs)[number], number>();
  points.sort((a, b) => a.last - b.last);
  for (const run of repair.log.entriesFrom(1))
    for (const { catalog, last, fingerprint } of points)
      if (fingerprintIn(run, last) === fingerprint) agreed.set(catalog, last);
  const first = firstReplayableIndex(repair.log);
  let failure = `no timeline of the backup has entries of this WAL, which begins at index ${first}: the backup is of another cluster, or ends before`;
  for (const [catalog, last] of [...agreed].sort((a, b) => b[1] - a[1])) {
    const snapshot = catalog.snapshots.findLast((file) => file.last <= last);
    const value = Math.max(snapshot?.last ?? 0, Math.min(last, first - 1));
    try {
      const { replica } = await replayTo(archive, catalog, { by: "last", value }, repair.sourcePath, hooks);
      replica.commit();
      replica.close();
      return {
        kind: "proven",
        proof: `timeline ${catalog.timeline} has the fingerprint of the WAL at index ${last}`,
      };
    } catch (error) {
      failure = errorMessage(error);
    }
  }
  throw new RepairError(failure);
}

/** An empty database, for a member whose WAL still begins with the cluster's first entry. */
export function startEmpty(repair: Repair): Provenance {
  const { disk, directory, log, sourcePath } = repair;
  const first = firstReplayableIndex(log);
  if (first > 1) throw new RepairError(`the WAL alone is not enough, because it begins at index ${first}`);
  // `snapshot restore` writes a snapshot record before the first election.
  if (listWalSnapshots(disk, directory.wal).some(({ term }) => term === 1))
    throw new RepairError("the WAL alone is not enough, because the cluster was restored from a snapshot");
  repair.discardSource();
  createDatabase(disk, sourcePath, BUCKETS);
  return { kind: "proven", proof: "it is empty, and the WAL has every entry" };
}
