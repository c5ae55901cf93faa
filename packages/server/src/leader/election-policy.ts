/**
 * Decides when a member campaigns before raft's election timeout has passed. There are four cases:
 *
 * - The only voter campaigns as soon as its log is applied.
 * - A member that has just started advances its election timer, as upstream does.
 * - A whole cluster has just started (`initial-election.ts`).
 * - The leader's process has probably ended (`early-election.ts`).
 *
 * Each case changes only when an election begins. Raft still decides who wins it.
 */

import { type Message, MessageType } from "@etcd-ts/proto";
import { EarlyElection, type EarlyElectionContext } from "./early-election.ts";
import { InitialElection, type InitialElectionContext } from "./initial-election.ts";

/** As upstream, the election timer is advanced only this soon after a start. */
const TICK_ADVANCE_MS = 5000;

type ElectionContext = EarlyElectionContext &
  InitialElectionContext & {
    readonly isOnlyVoter: boolean;
    readonly raft: { advanceTo(ticks: number): void; pump(): void };
    readonly reachable: { readonly count: number };
  };

export class ElectionPolicy {
  private readonly early: EarlyElection;
  private readonly initial: InitialElection;
  /** The election timer may be advanced for this much longer. */
  private advanceLeftMs: number;

  constructor(private readonly context: ElectionContext) {
    this.early = new EarlyElection(context);
    this.initial = new InitialElection(context);
    this.advanceLeftMs = context.options.initialElectionTickAdvance === false ? 0 : TICK_ADVANCE_MS;
  }

  /** Returns when {@link onTurn} must be called next, or Infinity. */
  nextWakeMs(): number {
    return this.early.dueAtMs;
  }

  onTurn(): void {
    this.early.maybeCampaign();
  }

  onTick(): void {
    this.advanceLeftMs -= this.context.options.heartbeatMs;
  }

  /** Must be called before raft learns of a sync of the WAL. */
  onSynced(): void {
    this.early.onSynced();
  }

  /** Passes a peer's message to raft, unless the policy consumes or drops it. */
  step(message: Message): void {
    this.early.onContact(message.from);
    if (message.type === MessageType.PreVoteResp) return this.initial.onPreVoteResponse(message);
    if (message.type !== MessageType.PreVote) return this.early.step(message);
    // The initial election only observes the request. The early election passes it to raft.
    this.initial.onPreVote(message);
    this.early.onPreVote(message);
  }

  /** Called when a peer refuses connections. Returns whether it was the leader, now forgotten. */
  onRefused(peer: bigint): boolean {
    return this.context.options.earlyElection === true && this.early.onRefused(peer);
  }

  onReachable(peer: bigint): void {
    this.early.onContact(peer);
  }

  /** The only voter need not wait for a timeout: it campaigns as soon as its log is applied. */
  maybeCampaignAlone(): void {
    const { context } = this;
    const { raft, state } = context;
    if (raft.leader !== 0n || !raft.isFollower || !context.isOnlyVoter) return;
    if (state.appliedIndex < raft.committedIndex) return;
    raft.campaign();
    raft.pump();
  }

  /** Polls the voters of a cluster that has just started. */
  maybePoll(): void {
    if (this.context.raft.leader === 0n) this.initial.maybePoll();
  }

  /**
   * After a start, the member first waits to hear from a leader. Once it can reach two peers, it
   * shortens this wait.
   */
  maybeAdvanceTicks(): void {
    const { raft, reachable, electionMs, options, memberLogger, metrics } = this.context;
    if (this.advanceLeftMs <= 0 || reachable.count < 2) return;
    if (raft.leader !== 0n || metrics.leaderChanges > 0) return;
    this.advanceLeftMs = 0;
    const ticks = electionMs / options.heartbeatMs;
    raft.advanceTo(ticks - 2);
    memberLogger.electionTicksAdvanced(ticks, options.heartbeatMs, reachable.count);
  }
}
