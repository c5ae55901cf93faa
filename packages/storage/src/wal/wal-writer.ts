/**
 * How the core passes batches to the log: it appends, continues, and is notified later up to which
 * batch everything is durable. `WalThread` works on a separate thread. `InlineWalWriter` works in
 * place, for the simulator and tests. Reports have ascending numbers, and a report of N covers all
 * batches up to N. After a failure there are no more reports but one call of `onFailure`, and the
 * member stops.
 */

import { assert } from "@etcd-ts/base";
import { DiskError } from "../disk/disk.ts";
import type { WalRetention } from "./retention.ts";
import type { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";

export interface WalWriter {
  /** Where batches are encoded. It can still hold earlier ones that wait for the disk. */
  readonly batch: WalBatch;
  /** Size of all batches that were not reported yet. The caller must limit it. */
  readonly pendingBytes: number;
  /** The highest number reported. */
  readonly synced: number;
  /** Appends what was added to `batch` since the last call. Returns its number: 1, 2, 3, … */
  append(): number;
  /** Segments below this durable snapshot are no longer needed, unless `retention` keeps them. */
  release(snapshotIndex: number, retention: WalRetention): void;
  /** Makes everything appended durable, reports it, and closes the files. */
  close(onClosed: () => void): void;
}

export interface WalListener {
  onSynced(upTo: number): void;
  /**
   * How long the disk took for a write and for the sync after it. 0: there was none, or it was
   * counted with another.
   */
  onWritten?(writeMs: number, syncMs: number): void;
  /** Called when the log cannot continue. The message is for the operator. */
  onFailure(error: Error): void;
}

/** A batch, or a release. */
type InlineWork = Uint8Array | { readonly snapshotIndex: number; readonly retention: WalRetention };

/**
 * The log on the caller's own thread. What was appended becomes durable at the next `run`, which
 * the simulator calls whenever it wants: one write and one sync for everything that waits.
 */
export class InlineWalWriter implements WalWriter {
  readonly batch = new WalBatch();
  pendingBytes = 0;
  synced = 0;
  private appended = 0;
  private waiting: InlineWork[] = [];
  private failed = false;

  constructor(
    private readonly wal: Wal,
    private readonly listener: WalListener,
  ) {}

  append(): number {
    assert(!this.batch.isEmpty(), "an empty batch is not appended");
    this.waiting.push(this.batch.bytes.slice(0, this.batch.length));
    this.pendingBytes += this.batch.length;
    this.batch.clear();
    return ++this.appended;
  }

  release(snapshotIndex: number, retention: WalRetention): void {
    this.waiting.push({ snapshotIndex, retention });
  }

  close(onClosed: () => void): void {
    this.run();
    if (!this.failed) this.wal.close();
    this.failed = true;
    onClosed();
  }

  hasWork(): boolean {
    return !this.failed && this.waiting.length > 0;
  }

  run(): void {
    if (!this.hasWork()) return;
    const work = this.waiting;
    this.waiting = [];
    const upTo = this.appended;
    try {
      this.write(work);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.failed = true;
      this.listener.onFailure(error);
      return;
    }
    this.pendingBytes = 0;
    if (upTo === this.synced) return;
    this.synced = upTo;
    this.listener.onSynced(upTo);
  }

  private write(work: readonly InlineWork[]): void {
    for (const item of work) if (item instanceof Uint8Array) this.wal.append(item, item.length);
    this.wal.flush();
    for (const item of work) if ("retention" in item) this.wal.release(item.snapshotIndex, item.retention);
    this.wal.prepare(false);
  }
}
