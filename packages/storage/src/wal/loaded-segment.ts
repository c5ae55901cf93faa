/**
 * One segment, read and checked by itself: its records in order, and the checksums at its two ends,
 * which must match its neighbours. So each segment is read once, from whichever end of the log the
 * reader starts. Unneeded records between head and end can be left out. They are not checked, but
 * the records after them are, since each holds the checksum of everything before.
 */

import { errorMessage } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import { type RecordType, WalError } from "./record.ts";
import { SegmentReader } from "./segment-reader.ts";

export interface LoadedSegment {
  readonly path: string;
  /** Type, offset and data of each record. The data are views of the bytes that were read. */
  readonly types: readonly RecordType[];
  readonly offsets: readonly number[];
  readonly data: readonly Uint8Array[];
  /**
   * Checksum of all data before this segment, as its first record says, and including this segment.
   */
  readonly crcBefore: number;
  readonly crc: number;
  /** End of the last valid record. */
  readonly end: number;
  readonly isTorn: boolean;
}

/** Offsets of the first and the last record to leave out. */
export interface SkippedRange {
  readonly first: number;
  readonly last: number;
}

export function loadSegment(file: DiskFile, isLast: boolean, leftOut?: SkippedRange): LoadedSegment {
  const reader = new SegmentReader(file, isLast);
  const types: RecordType[] = [];
  const offsets: number[] = [];
  const data: Uint8Array[] = [];
  let outcome = reader.next();
  const crcBefore = reader.crc;
  for (; outcome === "record"; outcome = reader.next()) {
    types.push(reader.type);
    offsets.push(reader.recordStart);
    data.push(reader.data());
    if (reader.validEnd === leftOut?.first) reader.seek(leftOut.last);
  }
  const { crc, validEnd: end } = reader;
  return { path: file.path, types, offsets, data, crcBefore, crc, end, isTorn: outcome === "torn" };
}

/**
 * Checks that a segment continues the previous one. A segment without records cannot be checked.
 */
export function mustFollow(segment: LoadedSegment, previous: LoadedSegment): void {
  if (previous.types.length === 0)
    throw new WalError("damaged", previous.path, 0, "the segment has no records");
  if (segment.types.length > 0 && segment.crcBefore !== previous.crc) {
    throw new WalError("damaged", segment.path, 0, "crc mismatch with the segment before");
  }
}

/**
 * Passes each record to `visit`. If that throws, the error becomes a `WalError` for this record.
 */
export function visitRecords(
  segment: LoadedSegment,
  visit: (type: RecordType, data: Uint8Array, fail: (reason: string) => never) => void,
): void {
  let record = 0;
  const fail = (reason: string): never => {
    throw new WalError("damaged", segment.path, segment.offsets[record], reason);
  };
  try {
    for (; record < segment.types.length; record++)
      visit(segment.types[record]!, segment.data[record]!, fail);
  } catch (error) {
    if (error instanceof WalError) throw error;
    // The checksum is right but the message invalid: the record's type was changed, which no
    // checksum covers.
    fail(errorMessage(error));
  }
}
