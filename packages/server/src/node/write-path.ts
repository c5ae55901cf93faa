/**
 * The way of a write into the log. It is rejected at once if the member is too far behind, or
 * queued until the end of the turn, when the queued writes become one append (`write-queue.ts`).
 * When its entry is applied, the waiting proposal is found by its id. Changes of the membership go
 * the same way, one at a time.
 *
 * A proposal can enter the log only in the term in which it was made. If an entry of a later term
 * is applied without it, it is queued again (`docs/internals/decisions/repeated-proposals.md`).
 */

import { assert } from "@etcd-ts/base";
import {
  type ConfChange,
  ConfChangeType,
  decodeConfChange,
  type Entry,
  EntryType,
  ERRORS,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import type { Logger as RaftLogger } from "@etcd-ts/raft";
import { settleWithError } from "../apply/settle.ts";
import { authorizationError } from "../auth/permission-check.ts";
import { requiredPermissions } from "../auth/required-permissions.ts";
import { ENTRIES_BEHIND, WRITE_BYTES_WAITING, WRITES_WAITING } from "../limits.ts";
import { checkVoterChange } from "../membership/reconfiguration-rules.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import { encodeProposals, proposalBytes } from "../proposal/encode-proposals.ts";
import { ForwardedProposals } from "../proposal/forwarded-proposals.ts";
import {
  type ChangeWaiter,
  type MembershipChange,
  MembershipChanges,
} from "../proposal/membership-changes.ts";
import { InternalProposal, type Proposal } from "../proposal/proposal.ts";
import { ProposalQueue } from "../proposal/proposal-queue.ts";
import type { RequestIds } from "../proposal/request-ids.ts";
import { WriteQueue } from "../proposal/write-queue.ts";
import type { MemberOptions } from "./member-options.ts";
import type { RaftDriver } from "./raft-driver.ts";
import type { ReachableMembers } from "./reachable-members.ts";
import type { StateMachine } from "./state-machine.ts";

/** With this many of the member's own batches waiting for the WAL, further proposals are queued. */
const BATCHES_IN_FLIGHT_MAX = 2;

/**
 * The share of the clients' memory that queued writes may hold. A full queue rejects writes that
 * were certainly not applied, which a full budget cannot promise.
 */
const CLIENT_MEMORY_SHARE = 3 / 4;

export interface WriteContext {
  /** This member. */
  readonly id: bigint;
  readonly reachable: ReachableMembers;
  readonly nowMs: number;
  /** The time at which a request arrives. `nowMs` can be older. */
  readonly arrivalMs: number;
  /** The current state machine. */
  readonly state: StateMachine;
  readonly raft: RaftDriver;
  readonly ids: RequestIds;
  readonly metrics: ServerMetrics;
  readonly maxRequestBytes: number;
  readonly appendBytesMax: number;
  readonly requestTimeoutMs: number;
  readonly options: MemberOptions;
  readonly raftLogger: RaftLogger;
}

export class WritePath {
  private readonly queue = new WriteQueue();
  private readonly queuedBytesMax: number;
  private readonly proposals = new ProposalQueue();
  private readonly changes: MembershipChanges;
  private readonly forwarded = new ForwardedProposals();
  /** For each of the latest batches, oldest first: the number of the first append after it. */
  private readonly batchAppends = new Array<number>(BATCHES_IN_FLIGHT_MAX).fill(0);
  /** The leader whose connection to this member broke last, and when. */
  private lostLeader = { id: 0n, atMs: 0 };

  constructor(
    private readonly context: WriteContext,
    private readonly electionMs: number,
  ) {
    this.queuedBytesMax =
      CLIENT_MEMORY_SHARE * (context.options.clientMemory?.bytesMax ?? Number.POSITIVE_INFINITY);
    this.changes = new MembershipChanges(context.ids);
  }

  add(proposal: Proposal): void {
    const { arrivalMs, state } = this.context;
    if (state.auth.enabled && proposal instanceof InternalProposal)
      proposal.proposeAsRoot(state.auth.revision);
    const rejected = this.rejection(proposal);
    if (rejected !== undefined) return settleWithError(proposal, rejected);
    const displaced = this.hasCapacity ? undefined : this.queue.displaceFor(proposal);
    if (displaced?.length === 0) return settleWithError(proposal, ERRORS.tooManyRequests);
    proposal.proposedAtMs = arrivalMs;
    this.queue.add(proposal);
    if (displaced !== undefined)
      for (const other of displaced) settleWithError(other, ERRORS.tooManyRequests);
  }

  private rejection(proposal: Proposal): Status | undefined {
    const { raft, state, ids, options, maxRequestBytes } = this.context;
    const lag = raft.committedIndex - state.appliedIndex;
    if (lag > ENTRIES_BEHIND && !(options.priorityRequest && mayRunBehind(proposal, lag)))
      return ERRORS.tooManyRequests;
    return proposalBytes(proposal, ids) > maxRequestBytes ? ERRORS.requestTooLarge : undefined;
  }

  /** Clients continue to send while the disk stalls, so the waiting writes are limited. */
  private get hasCapacity(): boolean {
    const { count, bytes } = this.queue;
    if (count >= WRITES_WAITING || bytes >= this.queuedBytesMax) return false;
    return bytes + this.context.state.pendingBytes < WRITE_BYTES_WAITING;
  }

  addChange(change: MembershipChange): void {
    this.changes.add(change);
  }

  /** Number of proposals without a response. */
  get pendingCount(): number {
    return this.queue.count + this.proposals.pendingCount;
  }

  // ---- into the log -----------------------------------------------------------------------------

  /**
   * Adds proposals of another member, which took this one for the leader. They wait until a leader
   * accepts them. `term` is the only term in which they may be appended, or 0 for any.
   */
  addForwarded(entries: readonly Entry[], term: number): void {
    this.forwarded.add({ entries, term, sinceMs: this.context.nowMs });
  }

  private passForwarded(): void {
    if (!this.leaderAccepts) return;
    const { raft, nowMs, requestTimeoutMs } = this.context;
    for (const forwarded of this.forwarded.takeSince(nowMs - requestTimeoutMs)) {
      const { entries, term, sinceMs } = forwarded;
      // The sender proposes these again, so they would be applied twice.
      if (term !== 0 && !raft.leadsIn(term)) continue;
      // Raft would ignore a change while another is pending, and its sender would time out. The wait
      // is short, because this member would not learn of a cancellation.
      const mayWait = raft.hasPendingConfChange && nowMs - sinceMs < this.electionMs;
      if (mayWait && entries.some(({ type }) => type === EntryType.ConfChange)) {
        this.forwarded.add(forwarded);
        continue;
      }
      const isAdmitted = raft.isLeader ? entries.every((entry) => this.admitForwarded(entry)) : true;
      if (isAdmitted) raft.proposeForwarded(entries);
    }
  }

  /**
   * The sender of a change checked it against its own membership, which may lack the latest change.
   * The peer protocol has no response to a proposal, so a dropped change times out.
   */
  private admitForwarded({ type, data }: Entry): boolean {
    if (type !== EntryType.ConfChange || data === undefined) return true;
    const change = decodeConfChange(data);
    const error = this.checkForwarded(change);
    if (error !== undefined)
      this.context.raftLogger.warn(
        `dropped a forwarded change of member ${change.nodeId.toString(16)}: ${error.message}`,
      );
    return error === undefined;
  }

  private checkForwarded(change: ConfChange): Status | undefined {
    const { id, state, reachable, options } = this.context;
    const { membership } = state;
    if (change.type === ConfChangeType.RemoveNode && change.nodeId === membership.cluster.onlyVoter)
      return ERRORS.memberNotEnoughStarted;
    if (!options.strictReconfigCheck) return undefined;
    // The sender has checked the age of its connections. Those of a restarted leader are all new.
    const isReachable = (member: bigint) => member === id || reachable.has(member);
    return checkVoterChange({ members: membership.list(), isReachable, isConnected: isReachable }, change);
  }

  /** Proposes the next append from the queue, if raft accepts proposals. */
  propose(): void {
    if (!this.forwarded.isEmpty) this.passForwarded();
    if (this.queue.count === 0 || !this.canPropose) return;
    this.proposeNext();
  }

  /**
   * Fails a proposal that was cancelled, is denied now, or belongs to an ended leadership. Only
   * those that leave the queue are checked, or a backlog would slow down its own processing.
   */
  private failIfObsolete(proposal: Proposal): boolean {
    const { raft, nowMs, options, state } = this.context;
    const { gone, detached, proposedAtMs, leaderTerm } = proposal;
    // A client that has only half-closed its connection cannot be told from one that has left.
    const isCanceled = gone === true || (nowMs - proposedAtMs > options.heartbeatMs && detached === true);
    const isStale = leaderTerm !== undefined && !raft.leadsIn(leaderTerm);
    if (isStale || isCanceled) {
      this.giveUp(proposal, isStale ? ERRORS.notLeader : ERRORS.contextCanceled);
      return true;
    }
    const denial = state.auth.enabled ? this.denialOf(proposal) : undefined;
    if (denial !== undefined) settleWithError(proposal, denial);
    return denial !== undefined;
  }

  /**
   * Repeats the check that was made on arrival. A revocation from another connection can overtake a
   * queued request, and no member checks a compaction, an alarm or a lease grant at apply.
   */
  private denialOf({ client, field, username = "", authRevision = 0 }: Proposal): Status | undefined {
    const need = requiredPermissions(field).beforeProposing;
    if (client === undefined || need === "nothing") return undefined;
    return authorizationError(this.context.state.auth, { user: username, authRevision }, need);
  }

  /** Proposes the next change of the membership if it is due. */
  proposeChange(): void {
    const { raft, nowMs } = this.context;
    if (!this.canProposeChange) return;
    const change = this.changes.takeDue(nowMs, raft.term);
    if (change !== undefined) raft.propose([change]);
  }

  /** Proposes everything that is queued, even if appends are in progress. */
  flush(): void {
    assert(this.context.raft.isLeader, "only a leader flushes, before it transfers the leadership");
    if (this.awaitsEarlierTerm) return;
    while (this.queue.count > 0) {
      this.queue.retire(Number.POSITIVE_INFINITY);
      this.proposeNext();
    }
  }

  private proposeNext(): void {
    const { raft, ids, metrics } = this.context;
    const proposals: Proposal[] = [];
    for (const proposal of this.queue.take(this.context.appendBytesMax, this.context.nowMs)) {
      const hasFailed = this.failIfObsolete(proposal);
      if (!hasFailed) proposals.push(proposal);
    }
    if (proposals.length === 0) return;
    // Proposals in progress are searched by id, and the queue may have changed their order.
    for (const proposal of proposals) proposal.id = ids.next();
    this.proposals.add(proposals, raft.term);
    this.batchAppends.shift();
    this.batchAppends.push(raft.lastAppend + 1);
    metrics.writes.onProposed(proposals[0]!.proposedAtMs);
    const isAccepted = raft.propose(encodeProposals(proposals, ids));
    if (isAccepted) return;
    metrics.proposalsFailed += proposals.length;
    for (const proposal of proposals) settleWithError(proposal, ERRORS.proposalDropped);
  }

  private get canPropose(): boolean {
    return this.queue.hasDue && this.canAppend;
  }

  private get canProposeChange(): boolean {
    return this.changes.isDue && this.leaderAccepts && !this.context.raft.hasPendingConfChange;
  }

  /** Appends of other members' proposals may never cease, so only earlier batches are awaited. */
  private get canAppend(): boolean {
    if (!this.leaderAccepts || this.awaitsEarlierTerm) return false;
    const { appendsInFlight, durableAppend } = this.context.raft;
    return appendsInFlight < BATCHES_IN_FLIGHT_MAX || durableAppend >= this.batchAppends[0]!;
  }

  /** Writes of an earlier term may need another attempt, which no later write must overtake. */
  private get awaitsEarlierTerm(): boolean {
    return this.proposals.term !== this.context.raft.term && this.proposals.hasUndecided;
  }

  /**
   * Proposals wait during a leadership transfer or a stall, and then go to whichever member leads.
   */
  private get leaderAccepts(): boolean {
    const { raft } = this.context;
    if (raft.isLeader && raft.isLogStalled) return false;
    return raft.leader !== 0n && !raft.isTransferringLeadership && !this.isLeaderLost;
  }

  /** Called when the connection to a member breaks. */
  onConnectionLost(member: bigint): void {
    const { raft, nowMs } = this.context;
    if (member === raft.leader) this.lostLeader = { id: member, atMs: nowMs };
  }

  /**
   * Whether the connection to the leader has broken, and no other carries its messages. Writes would
   * be lost on the way, so they wait. A message just after the break may have been sent before it.
   */
  private get isLeaderLost(): boolean {
    const { raft, reachable, options } = this.context;
    const { id, atMs } = this.lostLeader;
    return raft.leader === id && !reachable.has(id) && raft.leaderHeardAtMs < atMs + options.heartbeatMs / 2;
  }

  /**
   * Whether a write that is added now enters the log in this turn, and does not take the place of
   * clients' writes: from {@link ENTRIES_BEHIND} on, writes are rejected.
   */
  get takesMoreNow(): boolean {
    const { raft, state } = this.context;
    return this.canAppend && raft.committedIndex - state.appliedIndex <= ENTRIES_BEHIND / 2;
  }

  /** Whether something can be proposed in the next turn. */
  get hasWork(): boolean {
    return this.canProposeChange || (this.queue.count > 0 && this.canPropose);
  }

  // ---- out of the log ---------------------------------------------------------------------------

  /** The proposal that waits for the request with this id (two 32-bit words). */
  proposalOf(idLo: number, idHi: number): Proposal | undefined {
    const id = this.context.ids.ownLow(idLo, idHi);
    return id === undefined ? undefined : this.proposals.find(id);
  }

  takeChange(id: bigint): ChangeWaiter | undefined {
    return this.changes.take(id);
  }

  /** Called after entries were applied. */
  sweep(): void {
    const { proposals, queue, changes } = this;
    const { state, nowMs } = this.context;
    proposals.sweep();
    if (state.appliedTerm > proposals.term && proposals.hasUndecided) this.repeatLost();
    changes.onApplied(state.appliedTerm);
    queue.retire(nowMs - this.electionMs);
  }

  // ---- without a response -----------------------------------------------------------------------

  /** Queues the proposals again that an earlier term has ended without. */
  private repeatLost(): void {
    const { repeatable, unrepeatable } = this.proposals.endTerm(this.context.state.appliedTerm);
    this.queue.putBack(repeatable);
    for (const proposal of unrepeatable) this.giveUp(proposal, ERRORS.timeoutDueToLeaderFail);
  }

  /** Called when a snapshot has replaced entries, so the outcome of all proposals is unknown. */
  onSnapshotInstalled(): void {
    this.proposals.onSnapshotInstalled();
    this.changes.onSnapshotInstalled();
  }

  /** Gives up proposals that arrived before this time. Those in flight may still be applied. */
  expire(beforeMs: number): void {
    this.changes.expire(beforeMs);
    if (this.pendingCount === 0) return;
    // Canceled writes no longer count toward their clients' memory, and a stall can last.
    for (const proposal of this.queue.takeWhere(({ gone }) => gone === true))
      this.giveUp(proposal, ERRORS.contextCanceled);
    for (const proposal of this.queue.takeWhere(({ proposedAtMs }) => proposedAtMs < beforeMs))
      this.giveUp(proposal, ERRORS.contextDeadlineExceeded);
    for (const proposal of this.proposals.overdue(beforeMs))
      this.giveUp(proposal, this.timeoutSince(proposal.proposedAtMs));
  }

  /** Returns why a write that was proposed at this time has no response. */
  private timeoutSince(proposedAtMs: number): Status {
    const { id, raft, state, reachable } = this.context;
    if (raft.leader === 0n) return ERRORS.timeout;
    const voters = state.membership.voters();
    const isConnected = raft.isLeader
      ? voters.length === 1 || reachable.areMajority(voters, id, proposedAtMs)
      : reachable.has(raft.leader, proposedAtMs);
    return isConnected ? ERRORS.timeout : ERRORS.timeoutDueToConnectionLost;
  }

  private giveUp(proposal: Proposal, error: Status): void {
    const { metrics, nowMs } = this.context;
    metrics.proposalsFailed++;
    metrics.requests.observe(proposal.field, false, (nowMs - proposal.proposedAtMs) / 1000);
    settleWithError(proposal, error);
  }

  failAll(error: Status): void {
    for (const proposal of [...this.proposals.takeAll(), ...this.queue.takeWhere(() => true)])
      settleWithError(proposal, error);
    this.changes.failAll(error);
  }
}

/** Revocations free space and memory, so they may be further behind than other writes. */
function mayRunBehind(proposal: Proposal, lag: number): boolean {
  return proposal.field === RaftRequestField.leaseRevoke && lag <= 2 * ENTRIES_BEHIND;
}
