/**
 * A period in which members reject a client's probes and none serves a request. Once it has
 * outlasted an ordinary election, retries wait for a probe to succeed instead of each polling.
 *
 * It lasts only while rejections keep arriving, so a client that knows nothing waits for nothing.
 */

import { backoffMs, noop, nowMs, waitFor } from "../runtime/timers.ts";

/** The following durations are multiples of the probe interval. */
const DURATION_MIN = 0.5;
const REJECTION_AGE_MAX = 3;
const PAUSE_MIN = 0.2;

export class QuorumOutage {
  /** Where the last probe was rejected. */
  endpoint = "";
  /** The value tells whether the waiter has a deadline. */
  private readonly waiters = new Map<() => void, boolean>();
  private startMs = 0;
  private rejectedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly intervalMs: number,
    private readonly closed: AbortSignal,
    private readonly onWait: () => void,
  ) {}

  /** The time from the first rejection to the last. */
  get durationMs(): number {
    return this.isRecent ? this.rejectedMs - this.startMs : 0;
  }

  get isOngoing(): boolean {
    return this.durationMs >= this.intervalMs * DURATION_MIN;
  }

  get hasWaiters(): boolean {
    return this.waiters.size > 0;
  }

  /** The pause grows with the outage, unless a call with a deadline, such as a renewal, waits. */
  pausesProbes(): boolean {
    if (!this.isOngoing) return false;
    const isUrgent = [...this.waiters.values()].includes(true);
    const pauseMs = isUrgent ? this.intervalMs * PAUSE_MIN : this.durationMs / 2;
    return nowMs() - this.rejectedMs < backoffMs(0, pauseMs, this.intervalMs);
  }

  onRejected(endpoint: string): void {
    if (!this.isRecent) this.startMs = nowMs();
    this.rejectedMs = nowMs();
    this.endpoint = endpoint;
  }

  onServed(): void {
    this.rejectedMs = Number.NEGATIVE_INFINITY;
    for (const waiter of this.waiters.keys()) waiter();
  }

  /** Resolves when there is no outage, at the deadline, or when the signal aborts. */
  async waitForEnd(signal: AbortSignal | undefined, deadlineMs?: number): Promise<void> {
    const leftMs = () => (deadlineMs ?? Number.POSITIVE_INFINITY) - nowMs();
    while (this.isOngoing && leftMs() > 0 && !signal?.aborted && !this.closed.aborted) {
      let waiter = noop;
      const served = new Promise<void>((resolve) => {
        waiter = resolve;
      });
      this.waiters.set(waiter, deadlineMs !== undefined);
      this.onWait();
      await waitFor(served, Math.min(leftMs(), this.intervalMs), signal, this.closed);
      this.waiters.delete(waiter);
    }
  }

  private get isRecent(): boolean {
    return nowMs() - this.rejectedMs < this.intervalMs * REJECTION_AGE_MAX;
  }
}
