/** Which files of an archive are no longer needed. */

import { assert } from "@etcd-ts/base";
import { type ArchiveFile, type Catalog, hasFailedVerification, lastFile } from "./catalog.ts";

const DAY_MS = 86_400_000;
/** Unix time begins on a Thursday, and weeks on a Monday. */
const WEEK_OFFSET_DAYS = 3;

export interface Retention {
  /** Every point since then stays restorable. */
  readonly sinceMs: number;
  /** The last snapshot stays of this many days, and weeks, that have one. They are those of UTC. */
  readonly keepDaily: number;
  readonly keepWeekly: number;
}

/**
 * The files of `current` and of the timelines before it that `retention` does not need. Snapshots
 * come first, so that an interrupted removal leaves no snapshot without its log.
 */
export function expiredPaths(current: Catalog, earlier: readonly Catalog[], retention: Retention): string[] {
  const { sinceMs } = retention;
  const snapshots = [...earlier, current].flatMap((catalog) => catalog.snapshots);
  const dayOf = ({ timeMs }: ArchiveFile) => Math.floor(timeMs / DAY_MS);
  const kept = new Set([
    ...lastOfEach(snapshots, dayOf, retention.keepDaily),
    ...lastOfEach(
      snapshots,
      (file) => Math.floor((dayOf(file) + WEEK_OFFSET_DAYS) / 7),
      retention.keepWeekly,
    ),
  ]);
  const isCovered = oldestNeededIndex(current, sinceMs) > 0;
  return [...earlier, current].flatMap((catalog) => {
    // The next timeline may have begun with a snapshot of the corrupt data.
    if (catalog !== current && hasFailedVerification(catalog)) return [];
    const hasEnded = catalog !== current && isCovered && lastFile(catalog).timeMs <= sinceMs;
    if (hasEnded && !catalog.snapshots.some((file) => kept.has(file))) return allPaths(catalog);
    const files = hasEnded ? [...catalog.snapshots, ...catalog.segments] : expiredFiles(catalog, sinceMs);
    const requests = catalog.requests.filter(({ timeMs }) => timeMs !== catalog.snapshots.at(-1)?.timeMs);
    return [
      ...files.filter((file) => !kept.has(file)),
      ...catalog.verifications.slice(0, -1),
      ...requests,
    ].map(({ path }) => path);
  });
}

/** The origin is last, since it tells what any remaining files are. */
export function allPaths({ snapshots, segments, verifications, requests, origin }: Catalog): string[] {
  return [...snapshots, ...segments, ...verifications, ...requests, ...(origin ? [origin] : [])].map(
    ({ path }) => path,
  );
}

function lastOfEach(files: readonly ArchiveFile[], periodOf: (file: ArchiveFile) => number, count: number) {
  return [...new Map(files.map((file) => [periodOf(file), file])).values()].reverse().slice(0, count);
}

/** The index of the snapshot from which the point at `sinceMs` is restored. 0 if there is none. */
function oldestNeededIndex({ snapshots }: Catalog, sinceMs: number): number {
  // A snapshot from a member whose clock is behind must not expire the recent ones before it.
  const recent = snapshots.findIndex(({ timeMs }) => timeMs > sinceMs);
  return snapshots[(recent < 0 ? snapshots.length : recent) - 1]?.last ?? 0;
}

/** The last segment stays, because it identifies the timeline. */
function expiredFiles(catalog: Catalog, sinceMs: number): ArchiveFile[] {
  const { snapshots, segments } = catalog;
  const keptIndex = oldestNeededIndex(catalog, sinceMs);
  const files = [...snapshots, ...segments.slice(0, -1)].filter(({ last }) => last < keptIndex);
  // Whatever the times in the names are, the newest snapshot and the log after it must stay.
  const newestIndex = snapshots.at(-1)?.last ?? 0;
  for (const file of files) {
    assert(file.last < newestIndex, "retention keeps the last restorable chain");
    assert(file !== segments.at(-1), "retention keeps the segment that identifies the timeline");
  }
  return files;
}
