/**
 * The time up to which leases count as expired. It stays behind the member's clock while a renewal
 * may be waiting, so that a renewal that arrived in time wins over the expiry:
 *
 * - It does not pass the arrival of a renewal that the leader has read and not completed.
 * - It stops while the leader is not certain, and for a grace period afterwards. Renewals then wait
 *   where the leader cannot see them: in sockets, or at followers that retry.
 *
 * Invariants: it never goes back. Neither rule can stop it for ever, because a renewal counts only
 * until it times out, and only the latest period of uncertainty counts.
 */

export interface ExpiryClockContext {
  readonly nowMs: number;
  readonly arrivalMs: number;
  readonly electionMs: number;
  readonly requestTimeoutMs: number;
  readonly leadership: { readonly isCertain: boolean };
}

/** The renewals that arrived between two turns. They share it, so that none allocates anything. */
export class ExpiryDelay {
  pending = 0;

  constructor(
    readonly sinceMs: number,
    readonly timeoutAtMs: number,
  ) {}

  /** Must be called once for each call of {@link ExpiryClock.delay} that returned this. */
  end(): void {
    this.pending--;
  }
}

export class ExpiryClock {
  /** Leases whose deadline is not after this time have expired. It changes once in a turn. */
  timeMs = 0;
  /** Whether the time was behind the member's clock in the last turn. */
  isBehind = false;
  /** What the time would be without pending renewals. */
  private limitMs = 0;
  private certainAtMs = 0;
  /** Infinity while the leader is not certain. */
  private graceEndMs = Number.POSITIVE_INFINITY;
  /** In the order of their times. */
  private readonly delays: ExpiryDelay[] = [];
  private current: ExpiryDelay | undefined;

  constructor(private readonly context: ExpiryClockContext) {}

  /** Called when a renewal arrives. */
  delay(): ExpiryDelay {
    if (this.current === undefined) {
      this.current = new ExpiryDelay(this.limitMs, this.context.arrivalMs + this.context.requestTimeoutMs);
      this.delays.push(this.current);
    }
    this.current.pending++;
    return this.current;
  }

  /** Called in each turn, before renewals and revocations. */
  onTurn(): void {
    const { nowMs, electionMs, leadership } = this.context;
    const { delays } = this;
    if (leadership.isCertain) {
      this.certainAtMs = nowMs;
      this.graceEndMs = Math.min(this.graceEndMs, nowMs + electionMs);
      if (nowMs >= this.graceEndMs) this.limitMs = nowMs;
    } else {
      this.limitMs = this.certainAtMs;
      this.graceEndMs = Number.POSITIVE_INFINITY;
    }
    this.current = undefined;
    while (delays.length > 0 && (delays[0]!.pending === 0 || delays[0]!.timeoutAtMs <= nowMs)) delays.shift();
    this.timeMs = delays[0]?.sinceMs ?? this.limitMs;
    this.isBehind = this.timeMs < nowMs;
  }
}
