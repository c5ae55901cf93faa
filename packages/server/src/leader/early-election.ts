/**
 * Starts an election without waiting for the timeout, when the transport reports that the leader's
 * process has probably ended, or when a whole cluster has started
 * (`docs/internals/decisions/early-election.md`).
 *
 * The hint can be false, so it only changes when a pre-vote begins. A follower forgets its leader,
 * and so grants pre-votes. The surviving voters then take turns by rank, because simultaneous
 * candidates would split the vote. A member that still hears the leader ignores them.
 *
 * After a start, there may be a leader that has not been heard yet. That pre-vote must therefore be
 * unanimous, since a leader grants none. If it is not, raft's own timer decides.
 *
 * The old leader may be alive and renew leases. See `LeaderDuties.onElected`.
 */

import type { Message } from "@etcd-ts/proto";

/** A flapping connection leaves a follower without a leader at most this often in one term. */
const PAUSE_ELECTION_TIMEOUTS = 10;

export interface EarlyElectionContext {
  readonly id: bigint;
  readonly nowMs: number;
  readonly electionMs: number;
  readonly options: { readonly heartbeatMs: number };
  readonly raft: {
    /** 0 if there is none. */
    readonly leader: bigint;
    readonly term: number;
    readonly appendsInFlight: number;
    readonly isFollower: boolean;
    readonly electionElapsedTicks: number;
    compareLog(term: number, index: number): number;
    forgetLeader(): void;
    campaign(): void;
    step(message: Message): void;
  };
  readonly state: { readonly membership: { voters(): readonly bigint[] } };
  readonly reachable: { has(member: bigint): boolean };
}

export class EarlyElection {
  /** When this member's turn comes. Infinity if it has none. */
  private turnAtMs = Number.POSITIVE_INFINITY;
  /** The length of the turns before it. */
  private delayMs = 0;
  private readonly context: EarlyElectionContext;
  /** Enough for a pre-vote to arrive, since a heartbeat interval is about one round trip. */
  private readonly turnMs: number;
  /** The term of that turn, or of the pre-vote after a start. */
  private term = 0;
  private campaignedAtMs = Number.NEGATIVE_INFINITY;
  private lastHint = { term: 0, atMs: 0 };
  private isStarting = true;
  private readonly startTerm: number;
  /** Whether a member whose log is not behind has requested a pre-vote since the start. */
  private hasRival = false;
  /** By voter, the grants that are withheld from raft while a pre-vote must be unanimous. */
  private grants: Map<bigint, Message> | undefined;
  /** The last pre-vote request that arrived while this member had a leader. */
  private ignored: { readonly request: Message; readonly atMs: number } | undefined;

  constructor(context: EarlyElectionContext) {
    this.context = context;
    this.turnMs = context.options.heartbeatMs / 2;
    this.startTerm = context.raft.term;
  }

  /**
   * Pre-votes are granted only after pending appends. Turns that ran meanwhile would all succeed at
   * the same moment, and split the vote.
   */
  get dueAtMs(): number {
    return this.context.raft.appendsInFlight > 0 ? Number.POSITIVE_INFINITY : this.turnAtMs;
  }

  /** Called before raft learns of a sync of the WAL. The turns begin again if they have waited. */
  onSynced(): void {
    const { nowMs, raft } = this.context;
    if (raft.appendsInFlight > 0) this.turnAtMs = Math.max(this.turnAtMs, nowMs + this.delayMs);
  }

  /** Called when a member refuses connections. Returns whether it was the leader, now forgotten. */
  onRefused(member: bigint): boolean {
    const { id, nowMs, electionMs, raft, state } = this.context;
    const { lastHint, ignored } = this;
    if (member !== raft.leader || !state.membership.voters().includes(id)) return false;
    if (lastHint.term === raft.term && nowMs - lastHint.atMs < PAUSE_ELECTION_TIMEOUTS * electionMs)
      return false;
    this.lastHint = { term: raft.term, atMs: nowMs };
    raft.forgetLeader();
    this.takeTurn();
    // Another member got its hint first. To raft, the network has delayed a copy of its request.
    if (ignored !== undefined && nowMs - ignored.atMs < electionMs) this.onPreVote(ignored.request);
    return true;
  }

  /**
   * Called when a member becomes reachable. Campaigns once after a start, when all voters are,
   * unless an election has begun already.
   */
  onReachable(): void {
    const { id, raft, state, reachable } = this.context;
    const voters = state.membership.voters();
    if (!this.isStarting || !voters.every((voter) => voter === id || reachable.has(voter))) return;
    this.isStarting = false;
    if (raft.leader !== 0n || raft.term !== this.startTerm || !voters.includes(id)) return;
    if (this.hasRival || !raft.isFollower) return;
    this.grants = new Map();
    this.campaign();
  }

  /** Called after raft's tick. A pre-vote that raft's own timer has begun needs only a quorum. */
  onTick(): void {
    if (this.grants !== undefined && this.context.raft.electionElapsedTicks === 0) this.grants = undefined;
  }

  private takeTurn(): void {
    const { id, nowMs, raft, state, reachable } = this.context;
    const rank = state.membership.voters().filter((voter) => voter < id && reachable.has(voter)).length;
    this.delayMs = rank * this.turnMs;
    this.turnAtMs = nowMs + this.delayMs;
    this.term = raft.term;
  }

  /** Passes a pre-vote request to raft. Its sender has a whole turn to win. */
  onPreVote(request: Message): void {
    const { nowMs, raft } = this.context;
    this.ignored = raft.leader === 0n ? undefined : { request, atMs: nowMs };
    this.turnAtMs = Math.max(this.turnAtMs, nowMs + this.turnMs);
    this.hasRival ||= raft.compareLog(request.logTerm, request.index) <= 0;
    if (!this.outranks(request)) raft.step(request);
  }

  /** Passes a pre-vote response to raft, unless it is a grant that must wait for all others. */
  onPreVoteResponse(response: Message): void {
    const { id, raft, state } = this.context;
    const { grants } = this;
    const others = state.membership.voters().filter((voter) => voter !== id);
    if (grants === undefined || response.reject || !others.includes(response.from))
      return raft.step(response);
    grants.set(response.from, response);
    if (!others.every((voter) => grants.has(voter))) return;
    this.grants = undefined;
    for (const grant of grants.values()) raft.step(grant);
  }

  /**
   * If two pre-votes cross, both would be granted. So the member with the lower ID drops the other
   * one, but not for so long that it could be one after an election timeout. A request that follows
   * its sender's grant has not crossed.
   */
  private outranks({ from, logTerm, index }: Message): boolean {
    const { id, nowMs, electionMs, raft } = this.context;
    if (this.grants?.has(from)) return false;
    const isPolling = !raft.isFollower && raft.term === this.term;
    return (
      isPolling &&
      nowMs - this.campaignedAtMs < electionMs / 2 &&
      id < from &&
      raft.compareLog(logTerm, index) === 0
    );
  }

  /** Campaigns if the turn has come, unless a leader or another candidate has appeared. */
  maybeCampaign(): void {
    const { nowMs, raft } = this.context;
    if (nowMs < this.dueAtMs) return;
    this.turnAtMs = Number.POSITIVE_INFINITY;
    this.grants = undefined;
    if (raft.leader === 0n && raft.term === this.term) this.campaign();
  }

  private campaign(): void {
    const { nowMs, raft } = this.context;
    this.campaignedAtMs = nowMs;
    this.term = raft.term;
    raft.campaign();
  }
}
