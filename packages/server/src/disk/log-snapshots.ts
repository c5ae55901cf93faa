/**
 * Decides when this member makes a snapshot of its log: after a number of entries, or when others
 * wait for it. A snapshot begins when the database is durable up to its index, and ends when its
 * file is durable; then its record belongs into the log.
 *
 * Not responsible for: snapshots that the leader sends.
 */

import { assert } from "@etcd-ts/base";
import type { Entry } from "@etcd-ts/proto";
import { LOG_BYTES_RETAINED } from "../limits.ts";
import type { SnapshotCommand, SnapshotRecord } from "./log-records.ts";
import type { Persistence } from "./persistence.ts";

/**
 * A member without others makes a snapshot after this many bytes of entries, because a start must
 * read and check all entries after the last snapshot, and entries can be large. A member with
 * others waits for `bytesMax`: each snapshot lets the WAL purge entries that a follower may need.
 */
const BYTES_MAX_ALONE = 16 * 1024 * 1024;

export class LogSnapshots {
  /** Index of the last snapshot whose record is in the log or will be written next. */
  index: number;
  private readonly bytesMax: number;
  /** A snapshot at or after this index is due as soon as possible, since others wait for it. */
  private readonly indexMin: number;
  private isInFlight = false;
  /** The snapshot whose file is being written. */
  private ordered: SnapshotCommand | undefined;
  private isForced = false;
  /** Bytes of committed entries since the last snapshot began. */
  private bytes = 0;

  /** `entriesMax`: `--snapshot-count`. `bytesMax`: the most that a start should have to read. */
  constructor(
    private readonly persistence: Persistence,
    private readonly entriesMax: number,
    index: number,
    indexMin: number,
    bytesMax = LOG_BYTES_RETAINED,
  ) {
    this.bytesMax = bytesMax;
    this.index = index;
    this.indexMin = indexMin;
  }

  /** Whether the snapshot that is required first exists. */
  get isRecent(): boolean {
    return this.index >= this.indexMin;
  }

  /** Called with newly committed entries. */
  countEntries(entries: readonly Entry[]): void {
    for (const { data } of entries) if (data !== undefined) this.bytes += data.length;
  }

  isDue(appliedIndex: number, isAlone: boolean): boolean {
    if (this.isInFlight) return false;
    const entries = appliedIndex - this.index;
    if (!this.isRecent && appliedIndex >= this.indexMin) return true;
    if (entries > this.entriesMax || (this.isForced && entries > 0)) return true;
    return entries > 0 && (this.bytes >= this.bytesMax || (isAlone && this.bytes >= BYTES_MAX_ALONE));
  }

  /** Makes the next snapshot due now, however few entries there are. */
  force(): void {
    this.isForced = true;
  }

  /**
   * `save` is called once the database is durable up to `index`; it requests the file and returns
   * the order. Only one snapshot may run at a time.
   */
  begin(index: number, save: () => SnapshotCommand): void {
    assert(!this.isInFlight, "one snapshot of the log is made at a time");
    assert(index > this.index, "a snapshot of the log is newer than the last one");
    this.isInFlight = true;
    this.isForced = false;
    this.bytes = 0;
    this.persistence.whenCommitted(index, () => {
      if (this.isInFlight) this.ordered = save();
    });
  }

  /**
   * Called when the file of a snapshot is durable. Returns the record for the log, or undefined if
   * the snapshot was not begun here.
   */
  end(index: number): SnapshotRecord | undefined {
    const { ordered } = this;
    if (ordered?.index !== index) return undefined;
    this.ordered = undefined;
    this.isInFlight = false;
    this.index = index;
    return ordered;
  }

  /** Called when another database replaces this one. What has not begun to be saved never does. */
  retire(): void {
    this.isInFlight = false;
  }
}
