/**
 * Tells a new leader when no former leader can renew leases any more. A member that has responded
 * in this term has stopped, upstream's too: it demotes its lessor before it sends the response,
 * unless a promotion on its apply thread races with that.
 *
 * Any voter may have led, and so may a member that was removed lately. That one never responds, so
 * there is no proof until a term that began after the removal has outlasted its renewals.
 */

/** A replaced leader may renew leases for this long, since it steps down only without a quorum. */
export const FORMER_LEADER_ELECTION_TIMEOUTS = 2;

export interface FormerLeadersContext {
  readonly id: bigint;
  readonly nowMs: number;
  readonly electionMs: number;
  readonly raft: { hasRespondedInTerm(member: bigint): boolean };
  readonly state: { readonly membership: { readonly removedCount: number; voters(): readonly bigint[] } };
}

export class FormerLeaders {
  /** When the first entry of the last term was applied, and how many members were removed by then. */
  private lastTerm = { atMs: 0, removedCount: 0 };
  /** This many of the removed members are known to renew nothing. */
  private stoppedCount = 0;
  /** The other voters when the last term began. Undefined if a removed member may have led. */
  private voters: readonly bigint[] | undefined;

  constructor(private readonly context: FormerLeadersContext) {}

  /** Called on every member when it has applied the first entry of a term. */
  onNewTerm(): void {
    const { id, nowMs, electionMs, state } = this.context;
    const { removedCount } = state.membership;
    if (nowMs - this.lastTerm.atMs >= FORMER_LEADER_ELECTION_TIMEOUTS * electionMs)
      this.stoppedCount = this.lastTerm.removedCount;
    this.lastTerm = { atMs: nowMs, removedCount };
    const others = state.membership.voters().filter((voter) => voter !== id);
    this.voters = removedCount === this.stoppedCount ? others : undefined;
  }

  /** Only a leader that has applied the first entry of its term may ask. */
  get haveStopped(): boolean {
    return this.voters?.every((voter) => this.context.raft.hasRespondedInTerm(voter)) === true;
  }
}
