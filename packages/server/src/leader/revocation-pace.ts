/**
 * Limits how many leases are revoked at a time. Leases that expire together are revoked in bursts
 * with pauses, so that other writes keep most of the member's time. On a fast machine 100,000
 * leases are gone within five seconds. On a slow one, a turn still does more for clients than for
 * expired leases.
 */

/** Average number of revocations per millisecond. */
const RATE_PER_MS = 24;
/** One turn revokes at most this many leases. */
const BURST_MAX = 250;
/** The smallest burst while more leases wait, because each turn has a fixed cost. */
const BURST_MIN = 100;

export class RevocationPace {
  private earned = BURST_MAX;
  private sinceMs = 0;

  /** How many leases can be revoked now. */
  limit(nowMs: number): number {
    this.earned = Math.min(BURST_MAX, this.earned + Math.max(0, nowMs - this.sinceMs) * RATE_PER_MS);
    this.sinceMs = nowMs;
    return this.earned < BURST_MIN ? 0 : Math.floor(this.earned);
  }

  use(count: number): void {
    this.earned -= count;
  }

  /** When the limit becomes greater than 0. */
  get readyAtMs(): number {
    return this.sinceMs + Math.max(0, BURST_MIN - this.earned) / RATE_PER_MS;
  }
}
