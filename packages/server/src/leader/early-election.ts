/**
 * Starts an election without waiting for the timeout, when the transport reports that the leader's
 * process has probably ended (`docs/internals/decisions/early-election.md`).
 *
 * The hint can be false, so it only changes when a pre-vote begins. A follower forgets its leader,
 * and so grants pre-votes. The surviving voters then campaign in slots, by rank, because
 * simultaneous candidates would split the vote. A member that still hears the leader ignores them.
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
    logEndsAt(term: number, index: number): boolean;
    forgetLeader(): void;
    campaign(): void;
    step(message: Message): void;
  };
  readonly state: { readonly membership: { voters(): readonly bigint[] } };
  readonly reachable: { has(member: bigint): boolean };
}

export class EarlyElection {
  /** This member's slot begins at this time, which is Infinity if it has none. */
  private slotAtMs = Number.POSITIVE_INFINITY;
  /** The slots of the members before this one take this long. */
  private delayMs = 0;
  /** A slot lets a pre-vote arrive, since a heartbeat interval is about one round trip. */
  private readonly slotMs: number;
  /** The slot belongs to this term. */
  private term = 0;
  private campaignedAtMs = Number.NEGATIVE_INFINITY;
  private lastHint = { term: 0, atMs: 0 };
  /** Holds each voter's last pre-vote request that arrived while this member had a leader. */
  private readonly ignored = new Map<bigint, { readonly request: Message; readonly atMs: number }>();

  constructor(private readonly context: EarlyElectionContext) {
    this.slotMs = context.options.heartbeatMs / 2;
  }

  /**
   * Pre-votes are granted only after pending appends. Slots that ran meanwhile would all succeed at
   * the same moment, and split the vote.
   */
  get dueAtMs(): number {
    return this.context.raft.appendsInFlight > 0 ? Number.POSITIVE_INFINITY : this.slotAtMs;
  }

  /** Called before raft learns of a sync of the WAL. The slots begin again if they have waited. */
  onSynced(): void {
    const { nowMs, raft } = this.context;
    if (raft.appendsInFlight > 0) this.slotAtMs = Math.max(this.slotAtMs, nowMs + this.delayMs);
  }

  /** Called when a member refuses connections. Returns whether it was the leader, now forgotten. */
  onRefused(member: bigint): boolean {
    const { id, nowMs, electionMs, raft, state } = this.context;
    const { lastHint, ignored } = this;
    if (member !== raft.leader) return false;
    if (lastHint.term === raft.term && nowMs - lastHint.atMs < PAUSE_ELECTION_TIMEOUTS * electionMs)
      return false;
    this.lastHint = { term: raft.term, atMs: nowMs };
    raft.forgetLeader();
    // A learner may have been promoted without knowing it, and then its vote counts.
    if (state.membership.voters().includes(id)) this.takeSlot();
    // Another member got its hint first. To raft, the network has delayed a copy of its request.
    for (const { request, atMs } of ignored.values())
      if (nowMs - atMs < electionMs) this.onPreVote(request, atMs);
    ignored.clear();
    return true;
  }

  private takeSlot(): void {
    const { id, nowMs, raft, state, reachable } = this.context;
    const rank = state.membership.voters().filter((voter) => voter < id && reachable.has(voter)).length;
    this.delayMs = rank * this.slotMs;
    this.slotAtMs = nowMs + this.delayMs;
    this.term = raft.term;
  }

  /** Passes a pre-vote request to raft. Its sender has a whole slot from its arrival to win. */
  onPreVote(request: Message, atMs = this.context.nowMs): void {
    const { raft, state } = this.context;
    if (raft.leader === 0n) this.ignored.delete(request.from);
    else if (state.membership.voters().includes(request.from))
      this.ignored.set(request.from, { request, atMs });
    this.slotAtMs = Math.max(this.slotAtMs, atMs + this.slotMs);
    if (!this.outranks(request)) raft.step(request);
  }

  /**
   * If two pre-votes cross, both would be granted. So the member with the lower ID drops the other
   * one, but not for so long that it could be one after an election timeout.
   */
  private outranks({ from, logTerm, index }: Message): boolean {
    const { id, nowMs, electionMs, raft } = this.context;
    const isPolling = !raft.isFollower && raft.term === this.term;
    return (
      isPolling && nowMs - this.campaignedAtMs < electionMs / 2 && id < from && raft.logEndsAt(logTerm, index)
    );
  }

  /** Campaigns if the slot has come, unless a leader or another candidate has appeared. */
  maybeCampaign(): void {
    const { nowMs, raft } = this.context;
    if (nowMs < this.dueAtMs) return;
    this.slotAtMs = Number.POSITIVE_INFINITY;
    if (raft.leader !== 0n || raft.term !== this.term) return;
    this.campaignedAtMs = nowMs;
    raft.campaign();
  }
}
