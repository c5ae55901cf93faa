/**
 * The time up to which leases count as expired. It stops while the leader is stalled or not
 * certain, and for a grace period of one election timeout afterwards. Renewals then wait where the
 * leader cannot see them: in sockets, or at followers that retry. Those that it has read are
 * protected by `Lessor.hold`.
 *
 * Invariants: it never goes back, and it cannot stop for ever while the leader is certain now and
 * then, because only the latest interruption counts.
 */

export interface ExpiryClockContext {
  readonly nowMs: number;
  readonly electionMs: number;
  readonly leadership: { readonly isCertain: boolean; readonly stallMs: number };
}

export class ExpiryClock {
  /** Leases whose deadline is not after this time have expired. It changes once in a turn. */
  timeMs = 0;
  private certainAtMs = 0;
  /** Infinity while the leader is not certain. */
  private graceEndMs = Number.POSITIVE_INFINITY;

  constructor(private readonly context: ExpiryClockContext) {}

  /** Called in each turn, before renewals and revocations. */
  onTurn(): void {
    const { nowMs, electionMs, leadership } = this.context;
    const { isCertain, stallMs } = leadership;
    if (!isCertain || nowMs - this.certainAtMs > stallMs) {
      this.timeMs = this.certainAtMs;
      this.graceEndMs = Number.POSITIVE_INFINITY;
    }
    if (!isCertain) return;
    this.certainAtMs = nowMs;
    this.graceEndMs = Math.min(this.graceEndMs, nowMs + electionMs);
    if (nowMs >= this.graceEndMs) this.timeMs = nowMs;
  }
}
