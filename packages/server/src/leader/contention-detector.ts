/**
 * Detects when the leader sends heartbeats late: more than twice the interval after the last ones.
 * Followers may then start an election although only the load is too high.
 */

export type OnLateHeartbeat = (to: bigint, exceededMs: number) => void;

export class ContentionDetector {
  private readonly limitMs: number;
  private readonly onLate: OnLateHeartbeat;
  private readonly lastMs = new Map<bigint, number>();

  constructor(heartbeatMs: number, onLate: OnLateHeartbeat) {
    this.limitMs = 2 * heartbeatMs;
    this.onLate = onLate;
  }

  /** Called when a heartbeat is sent to a follower. */
  onSent(to: bigint, nowMs: number): void {
    const lastMs = this.lastMs.get(to);
    this.lastMs.set(to, nowMs);
    if (lastMs !== undefined && nowMs - lastMs > this.limitMs) this.onLate(to, nowMs - lastMs - this.limitMs);
  }

  /** Called when this member stops to lead, since its next heartbeats begin a new series. */
  reset(): void {
    this.lastMs.clear();
  }
}
