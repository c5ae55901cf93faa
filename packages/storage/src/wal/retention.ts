/**
 * How far back a WAL serves members that lag. One rule decides which segments are kept for them and
 * which are read for them: as many as are cheaper to send than a snapshot.
 */

import { type SegmentName, segmentPositionAt } from "./segment-name.ts";

/** What a WAL keeps beyond its usual number of segments. */
export interface WalRetention {
  /**
   * For each member that may lag, the index of its last entry. If it lacks more than `lagBytesMax`
   * it gets a snapshot, and nothing is kept for it.
   */
  readonly members: readonly { readonly index: number; readonly lagBytesMax: number }[];
  /** Nothing is kept while the disk has less space than this, plus the usual segments. */
  readonly reservedBytes: number;
}

export const NO_RETENTION: WalRetention = { members: [], reservedBytes: 0 };

/**
 * Whether the entries from the segment at `position` on are worth sending. The segment before the
 * last one always is, because a member that lags by a single entry can need it.
 */
export function isWithinLag(
  segments: readonly SegmentName[],
  position: number,
  lagBytesMax: number,
  segmentSizeBytes: number,
): boolean {
  const later = segments.length - 1 - position;
  return later <= 1 || later * segmentSizeBytes <= lagBytesMax;
}

/** The position of the oldest segment that is kept for a member, or `segments.length` if none is. */
export function firstRetained(
  segments: readonly SegmentName[],
  { members }: WalRetention,
  segmentSizeBytes: number,
): number {
  let first = segments.length;
  for (const { index, lagBytesMax } of members) {
    const position = segmentPositionAt(segments, index);
    if (position >= 0 && isWithinLag(segments, position, lagBytesMax, segmentSizeBytes))
      first = Math.min(first, position);
  }
  return first;
}
