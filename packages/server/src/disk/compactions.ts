/**
 * Removes compacted records in slices, with the same pauses as upstream (`api-semantics.md`).
 * The schedule is written in the same batch as the first removals, or in an earlier one, so that a
 * restart can continue after a crash. Callers of a `physical` compaction get a response when the
 * removal is finished and durable.
 *
 * While writes wait, the pauses are longer, unless the removal falls behind them or the next
 * compaction is already due.
 */

import type { FinishedCompaction, KeyValueStore } from "@etcd-ts/mvcc";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { Persistence } from "./persistence.ts";

export interface CompactionPace {
  /** How many records one slice visits. */
  readonly sliceRecords: number;
  readonly pauseMs: number;
}

/** The default is upstream's. */
export const DEFAULT_COMPACTION_PACE: CompactionPace = { sliceRecords: 1000, pauseMs: 10 };

/** While writes wait, a pause is this many times as long as the work before it. */
const YIELDING_PAUSE_FACTOR = 10;

/** Called when a removal is finished, with the time that it took. */
export type OnCompactionFinished = (done: FinishedCompaction, tookMs: number) => void;

interface Waiter {
  /** Number of removals that have finished since the start. */
  readonly finished: number;
  readonly then: () => void;
}

export class Compactions {
  /** Whether the removal needs pages that are not in memory. Cleared when some have arrived. */
  waitsForPages = false;
  /** When the last removal was scheduled, by the metrics' clock. */
  private scheduledAtMs = 0;
  private resumesAtMs = 0;
  /** The revision of the last compaction. */
  private compactRevision: number;
  /**
   * The store's revision from which the last removal no longer yields to writes. One that is resumed
   * after a restart never yields, because it is unknown how late it is.
   */
  private overdueRevision = 0;
  /** The time of the slices since the last pause. */
  private workMs = 0;
  private waiters: Waiter[] = [];
  /** When the current removal began. */
  private beganAtMs: number | undefined;

  constructor(
    private readonly store: KeyValueStore,
    private readonly persistence: Persistence,
    private readonly metrics: ServerMetrics,
    private readonly pace: CompactionPace,
    private readonly onFinished: OnCompactionFinished,
  ) {
    this.compactRevision = store.compactRevision;
  }

  /** Called when an entry has scheduled a removal. */
  onScheduled(): void {
    // failpoint: compactBeforeCommitScheduledCompact
    // failpoint: compactAfterCommitScheduledCompact via this.persistence.whenAllCommitted
    this.metrics.lastCompaction = this.metrics.clock.unixSeconds();
    this.scheduledAtMs = this.metrics.clock.nowMs();
    // A removal that is slower than the writes leaves a longer history to the next one, without end.
    const { currentRevision, compactRevision } = this.store;
    this.overdueRevision = currentRevision + (compactRevision - this.compactRevision) / 2;
    this.compactRevision = compactRevision;
  }

  /** Runs `then` when all removals that are scheduled so far are finished and durable. */
  whenFinished(then: () => void): void {
    this.waiters.push({ finished: this.store.compactionsScheduled, then });
  }

  /** Called when another store replaces this one. Returns the callers that wait for removals. */
  retire(): readonly (() => void)[] {
    const { waiters } = this;
    this.waiters = [];
    return waiters.map(({ then }) => then);
  }

  /** Runs a slice if one is due. */
  run(nowMs: number, areWritesWaiting: boolean): void {
    if (this.isReady && nowMs >= this.resumesAtMs) this.runSlice(nowMs, areWritesWaiting);
    this.respondToFinished();
  }

  get isIdle(): boolean {
    return this.waiters.length === 0 && this.store.compaction === undefined;
  }

  private runSlice(nowMs: number, areWritesWaiting: boolean): void {
    this.beganAtMs ??= nowMs;
    const { metrics } = this;
    const sliceBegunAtMs = metrics.clock.nowMs();
    const progress = this.store.compaction?.run(this.pace.sliceRecords);
    // failpoint: compactBeforeCommitBatch if progress !== "miss"
    // failpoint: compactAfterCommitBatch via this.persistence.whenAllCommitted
    const endedAtMs = metrics.clock.nowMs();
    // A slice removes records from the database and from the index, so both have the same pause.
    metrics.compactionPauseMs.observe(endedAtMs - sliceBegunAtMs);
    metrics.indexCompactionPauseMs.observe(endedAtMs - sliceBegunAtMs);
    if (progress === "done") metrics.compactionTotalMs.observe(endedAtMs - this.scheduledAtMs);
    this.waitsForPages = progress === "miss";
    // After a wait for pages no other pause is needed.
    this.workMs += endedAtMs - sliceBegunAtMs;
    if (!this.waitsForPages) this.pause(nowMs, areWritesWaiting);
    if (progress === "done") this.logFinished(nowMs);
  }

  private pause(nowMs: number, areWritesWaiting: boolean): void {
    const { compactionsScheduled, compactionsFinished, currentRevision } = this.store;
    const isOverdue =
      compactionsScheduled - compactionsFinished > 1 || currentRevision >= this.overdueRevision;
    const yields = areWritesWaiting && !isOverdue;
    this.resumesAtMs = nowMs + Math.max(this.pace.pauseMs, yields ? YIELDING_PAUSE_FACTOR * this.workMs : 0);
    this.workMs = 0;
  }

  /** When the next slice is due. Infinity if there is none, or if it waits for something else. */
  nextWakeMs(): number {
    return this.isReady ? this.resumesAtMs : Number.POSITIVE_INFINITY;
  }

  private get isReady(): boolean {
    return this.store.compaction !== undefined && !this.waitsForPages;
  }

  private logFinished(nowMs: number): void {
    const tookMs = nowMs - (this.beganAtMs ?? nowMs);
    this.beganAtMs = undefined;
    if (this.store.lastCompaction !== undefined) this.onFinished(this.store.lastCompaction, tookMs);
  }

  private respondToFinished(): void {
    const { compactionsFinished } = this.store;
    if (this.waiters.length === 0 || this.waiters[0]!.finished > compactionsFinished) return;
    const due = this.waiters.filter((waiter) => waiter.finished <= compactionsFinished);
    this.waiters = this.waiters.filter((waiter) => waiter.finished > compactionsFinished);
    for (const { then } of due) this.persistence.whenAllCommitted(then);
  }
}
