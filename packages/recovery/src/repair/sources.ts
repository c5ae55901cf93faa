/** Puts a copy of the database at the `sourcePath` of a repair, from the backup or from nothing. */

import { hex } from "@etcd-ts/server";
import { BUCKETS, createDatabase, listWalSnapshots } from "@etcd-ts/storage";
import type { Archive } from "../archive/archive.ts";
import { fingerprintIn } from "../archive/batch.ts";
import { ancestorsOf, type Begun, findingsOf, isBegun } from "../archive/catalog.ts";
import type { Provenance } from "../decisions/repair.ts";
import { replayTo } from "../restore/operations.ts";
import type { ReplayHooks } from "../restore/playback.ts";
import { type Repair, RepairError } from "./repair.ts";

/** A timeline, and the last index at which it has the fingerprint of the WAL. */
export interface MatchingTimeline {
  readonly catalog: Begun;
  readonly index: number;
}

/**
 * Tells the repair how far the backup reaches. Returns the timeline of its WAL, if there is one.
 */
export async function examineBackup(repair: Repair, archive: Archive): Promise<MatchingTimeline | undefined> {
  repair.archivedIndex = undefined;
  const { clusterId, lastIndex } = repair.evidence;
  const catalogs = (await archive.catalogs()).filter(isBegun);
  const points = catalogs
    .flatMap((catalog) => [...ancestorsOf(catalog)].map((file) => ({ catalog, ...file })))
    .sort((a, b) => a.last - b.last);
  const matches: MatchingTimeline[] = [];
  for (const run of repair.entriesFrom(1))
    for (const { catalog, last, fingerprint } of points)
      if (fingerprintIn(run, last) === fingerprint) matches.push({ catalog, index: last });
  // If nothing matches but a timeline of this cluster is ahead, the reach of the backup stays
  // unknown: the WAL may have lost the very entries that would match.
  const isAhead = ({ head }: Begun) => head.clusterId === hex(clusterId) && head.last > lastIndex;
  const match = matches.at(-1);
  if (match !== undefined || !catalogs.some(isAhead)) repair.archivedIndex = match?.catalog.head.last ?? 0;
  return match;
}

/** Restores the timeline as far as it matches the WAL, because its replay checks each revision. */
export async function fetchBackup(
  repair: Repair,
  archive: Archive,
  match: MatchingTimeline | undefined,
  hooks: ReplayHooks,
): Promise<Provenance> {
  const first = repair.firstReplayableIndex();
  if (match === undefined)
    throw new RepairError(
      `no timeline of the backup has entries of this WAL, which begins at index ${first}: the backup is of another cluster, or ends before`,
    );
  const { catalog, index } = match;
  const target = { by: "last", value: index } as const;
  const { replica } = await replayTo(archive, catalog, target, repair.disk, repair.prepareSource(), hooks);
  try {
    replica.commit();
  } finally {
    replica.close();
  }
  const checkFailure = findingsOf(await archive.lastCheck(catalog.timeline));
  return { kind: "backup", timeline: catalog.timeline, index, checkFailure };
}

/** An empty database, for a member whose WAL still begins with the cluster's first entry. */
export function startEmpty(repair: Repair): Provenance {
  const { disk, directory } = repair;
  const first = repair.firstReplayableIndex();
  if (first > 1) throw new RepairError(`the WAL alone is not enough, because it begins at index ${first}`);
  // `snapshot restore` writes a snapshot record before the first election.
  if (listWalSnapshots(disk, directory.wal).some(({ term }) => term === 1))
    throw new RepairError("the WAL alone is not enough, because the cluster was restored from a snapshot");
  createDatabase(disk, repair.prepareSource(), BUCKETS);
  return { kind: "wal" };
}
