/**
 * Decides when the database is written, and keeps the callers that wait for it. A batch is due
 * after a time, a number of operations or of bytes, or at once if a caller waits.
 *
 * Not responsible for: the content of a batch (the backend), and files (the host).
 */

import { assert } from "@etcd-ts/base";
import type { Backend, CommitBatch } from "@etcd-ts/storage";
import { BYTES_UNCOMMITTED } from "../limits.ts";

/** When a batch is due if no caller waits for it. */
export interface BatchPace {
  readonly intervalMs: number;
  readonly operations: number;
}

/** The default is upstream's. */
export const DEFAULT_BATCH_PACE: BatchPace = { intervalMs: 100, operations: 10_000 };

/** A caller that waits until this many batches and this index are committed. */
interface Waiter {
  readonly index: number;
  readonly batches: number;
  readonly then: () => void;
}

export class Persistence {
  private readonly backend: Backend;
  private lastBatchMs = 0;
  private waiters: Waiter[] = [];
  /** Number of batches sent to the commit thread, and number of those that are durable. */
  private batchesTaken = 0;
  private batchesCommitted = 0;
  private readonly pace: BatchPace;
  private readonly bytesMax: number;

  constructor(backend: Backend, pace: BatchPace = DEFAULT_BATCH_PACE, bytesMax = BYTES_UNCOMMITTED) {
    this.backend = backend;
    this.pace = pace;
    this.bytesMax = bytesMax;
  }

  /**
   * Whether applying must wait for the batch in flight. Without one it must continue: a single
   * entry can exceed the limit, and a batch closes only between entries.
   */
  get isFull(): boolean {
    return this.batchesCommitted < this.batchesTaken && this.backend.overlayBytes > this.bytesMax;
  }

  /** The batch that is due now, or undefined. */
  takeDueBatch(nowMs: number): CommitBatch | undefined {
    const { backend } = this;
    const waiting = this.waiters.length > 0;
    if (backend.pendingOperations === 0 && !waiting) return undefined;
    const due =
      nowMs - this.lastBatchMs >= this.pace.intervalMs ||
      backend.pendingOperations >= this.pace.operations ||
      2 * backend.overlayBytes >= this.bytesMax;
    if (!due && !waiting) return undefined;
    const batch = backend.takeBatch(waiting);
    if (batch !== undefined) {
      this.lastBatchMs = nowMs;
      this.batchesTaken++;
    }
    return batch;
  }

  /** Runs `then` when the database is durable up to `index`. Forces a batch. */
  whenCommitted(index: number, then: () => void): void {
    this.wait({ index, batches: 0, then });
  }

  /**
   * Runs `then` when everything written so far is durable, including writes that belong to no
   * entry.
   */
  whenAllCommitted(then: () => void): void {
    const open = this.backend.pendingOperations > 0 ? 1 : 0;
    this.wait({ index: this.backend.consistentIndex, batches: this.batchesTaken + open, then });
  }

  onCommitted(): void {
    assert(this.batchesCommitted + 1 === this.batchesTaken, "a commit is that of the one batch in flight");
    this.batchesCommitted++;
    const due = this.waiters.filter((waiter) => this.isOver(waiter));
    if (due.length === 0) return;
    this.waiters = this.waiters.filter((waiter) => !this.isOver(waiter));
    for (const waiter of due) waiter.then();
  }

  private wait(waiter: Waiter): void {
    if (this.isOver(waiter)) waiter.then();
    else this.waiters.push(waiter);
  }

  private isOver({ index, batches }: Waiter): boolean {
    return index <= this.backend.committedIndex && batches <= this.batchesCommitted;
  }

  /**
   * Called when another database replaces this one. It contains everything that was written to this
   * one. Returns the callers that wait for that.
   */
  retire(): readonly (() => void)[] {
    const { waiters } = this;
    this.waiters = [];
    return waiters.map(({ then }) => then);
  }
}
