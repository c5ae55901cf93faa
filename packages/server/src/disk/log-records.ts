/** The records that a member writes to its log, and its snapshot files. */

import { unreachable } from "@etcd-ts/base";
import type { ConfState, Entry, HardState } from "@etcd-ts/proto";
import type { WalBatch } from "@etcd-ts/storage";

/**
 * One write to the log. Its records are written in this order; `log-synced` reports the sequence
 * number when all of them are durable. A power cut can leave any first part of them, and the member
 * can start with each.
 */
export interface LogAppend {
  readonly sequence: number;
  readonly records: readonly LogRecord[];
}

export type LogRecord =
  | { readonly kind: "entries"; readonly entries: readonly Entry[] }
  | { readonly kind: "hard-state"; readonly hardState: HardState }
  /**
   * A snapshot becomes valid when a hard state commits its index. Once it is durable, older
   * segments can be deleted.
   */
  | { readonly kind: "snapshot"; readonly snapshot: SnapshotRecord };

export interface SnapshotRecord {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/** A `.snap` file to write. */
export interface SnapshotCommand extends SnapshotRecord {
  /** The membership at the snapshot's index, in the format that old releases read. */
  readonly data: Uint8Array | undefined;
}

/** Encodes a record from the core's order into the log's batch. */
export function addRecord(batch: WalBatch, record: LogRecord): void {
  switch (record.kind) {
    case "entries":
      return batch.addEntries(record.entries);
    case "hard-state":
      return batch.addHardState(record.hardState);
    case "snapshot":
      return batch.addSnapshot(record.snapshot);
    default:
      return unreachable(record);
  }
}
