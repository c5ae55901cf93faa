/**
 * Options of a log, and the state of an open one: plain data, which also goes to the thread that
 * writes it.
 */

import { encodeWalMetadata, type WalMetadata } from "@etcd-ts/proto";
import { SEGMENT_SIZE_BYTES } from "./record.ts";
import type { SegmentName } from "./segment-name.ts";

export interface WalOptions {
  /**
   * A new segment begins after the first batch that ends past this size. Permanent, but smaller in
   * tests.
   */
  readonly segmentSizeBytes?: number;
  /**
   * Size of the chunks in which zeros are written in advance. It limits how long a batch waits for
   * one. 0: none are written.
   */
  readonly fillChunkBytes?: number;
  /** How many segments are kept when older ones are no longer needed. 0: all. */
  readonly segmentsMax?: number;
  /** Whether writes are synced, which `--unsafe-no-fsync` turns off. */
  readonly syncs?: boolean;
}

/** The state of an open log except for its files, for another thread. */
export interface WalState {
  readonly directory: string;
  readonly options: Required<WalOptions>;
  readonly segments: readonly SegmentName[];
  readonly metadataRecord: Uint8Array;
  readonly stateRecord: Uint8Array | undefined;
  readonly crc: number;
  readonly end: number;
  readonly filledEnd: number;
  readonly lastIndex: number;
}

export const DEFAULT_WAL_OPTIONS: Required<WalOptions> = {
  segmentSizeBytes: SEGMENT_SIZE_BYTES,
  fillChunkBytes: 262_144,
  segmentsMax: 5,
  syncs: true,
};

/** A log whose first segment is empty. */
export function emptyState(
  directory: string,
  options: Required<WalOptions>,
  name: SegmentName,
  metadata: WalMetadata,
): WalState {
  return {
    directory,
    options,
    segments: [name],
    metadataRecord: encodeWalMetadata(metadata),
    stateRecord: undefined,
    crc: 0,
    end: 0,
    filledEnd: 0,
    lastIndex: 0,
  };
}
