/**
 * Starts an election without waiting for the timeout, when the transport reports that the leader's
 * process has probably ended (`docs/internals/decisions/early-election.md`).
 *
 * The hint can be false, so it only changes when a pre-vote begins. A follower forgets its leader,
 * and so grants pre-votes. The surviving voters then campaign in slots, by rank, because
 * simultaneous candidates would split the vote. A member that still hears the leader ignores them.
 *
 * The old leader may be alive and renew leases. See `former-leaders.ts`.
 */

import type { Message } from "@etcd-ts/proto";
import type { MemberLogger } from "../log/member-logger.ts";

/** A hint was false if its member is back this soon: the timers might have held no election. */
const RETURN_ELECTION_TIMEOUTS = 2;
/** After a false hint, none is taken for this long, which covers an election and its extension. */
const PAUSE_ELECTION_TIMEOUTS = 10;

interface Hint {
  readonly leader: bigint;
  readonly term: number;
  readonly atMs: number;
  /** When this member first granted a pre-vote because of it. */
  grantedAtMs?: number;
}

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
    isUpToDate(term: number, index: number): boolean;
    forgetLeader(): void;
    campaign(): void;
    step(message: Message): void;
  };
  readonly state: {
    readonly membership: { voters(): readonly bigint[] };
    readonly lessor: { readonly lifetimeMsMax: number };
  };
  readonly memberLogger: MemberLogger;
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
  /** The last hint that was taken, until this member follows that leader again. */
  private hint: Hint | undefined;
  /** The last hint about each member that has not been back since. */
  private readonly unrefuted = new Map<bigint, Hint>();
  private falseHint: Hint | undefined;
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
    const { id, nowMs, electionMs, raft, state, memberLogger } = this.context;
    const { ignored, pauseLeftMs } = this;
    if (member !== raft.leader) return false;
    if (pauseLeftMs > 0) {
      memberLogger.hintIgnored(member, pauseLeftMs);
      return false;
    }
    memberLogger.leaderRefusesConnections(member);
    this.hint = { leader: member, term: raft.term, atMs: nowMs };
    this.unrefuted.set(member, this.hint);
    raft.forgetLeader();
    // A learner may have been promoted without knowing it, and then its vote counts.
    if (state.membership.voters().includes(id)) this.takeSlot();
    // Another member got its hint first. To raft, the network has delayed a copy of its request.
    for (const { request, atMs } of ignored.values())
      if (nowMs - atMs < electionMs) this.onPreVote(request, atMs);
    ignored.clear();
    return true;
  }

  /**
   * An election restarts every lease, so no hint is taken until the abandoned ones have ended. Any
   * quorum for another early election includes a member that waits for this.
   */
  private get pauseLeftMs(): number {
    const { nowMs, electionMs, raft, state } = this.context;
    const { falseHint } = this;
    if (falseHint === undefined) return 0;
    const leasesMs = raft.term === falseHint.term ? 0 : state.lessor.lifetimeMsMax;
    return falseHint.atMs + PAUSE_ELECTION_TIMEOUTS * electionMs + leasesMs - nowMs;
  }

  /** Called when a member is heard or becomes reachable. A quick restart looks like a false hint. */
  onContact(member: bigint): void {
    const { nowMs, electionMs } = this.context;
    const hint = this.unrefuted.get(member);
    if (hint === undefined) return;
    this.unrefuted.delete(member);
    if (nowMs - hint.atMs < RETURN_ELECTION_TIMEOUTS * electionMs) this.falseHint = hint;
  }

  /**
   * Passes a message to raft, unless it is the old leader's and a vote request may follow. A member
   * that followed that leader again would ignore the request, although the candidate's new term
   * deposes the leader, and all would wait for their timers. To raft, the message is lost.
   */
  step(message: Message): void {
    const { nowMs, electionMs, raft } = this.context;
    const { hint } = this;
    if (hint?.leader === message.from && hint.term === message.term && hint.term === raft.term) {
      if (hint.grantedAtMs !== undefined && nowMs - hint.grantedAtMs < electionMs / 2) return;
      this.hint = undefined;
    }
    raft.step(message);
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
    const { nowMs, raft, state } = this.context;
    if (raft.leader === 0n) this.ignored.delete(request.from);
    else if (state.membership.voters().includes(request.from))
      this.ignored.set(request.from, { request, atMs });
    this.slotAtMs = Math.max(this.slotAtMs, atMs + this.slotMs);
    if (this.outranks(request)) return;
    const isGranted = request.term > raft.term && raft.isUpToDate(request.logTerm, request.index);
    if (isGranted && this.hint?.term === raft.term) this.hint.grantedAtMs ??= nowMs;
    raft.step(request);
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
