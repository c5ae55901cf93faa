/**
 * Starts an election without waiting for the timeout, when a whole cluster has started
 * (`docs/internals/decisions/early-election.md`).
 *
 * After a start, there may be a leader that has not been heard yet. So the member polls the voters
 * once with pre-vote requests, and campaigns only if all grant them, which a leader never does.
 * Raft does not know of the poll, so one that fails leaves its state and its timer as they were.
 */

import type { Message } from "@etcd-ts/proto";

export interface InitialElectionContext {
  readonly id: bigint;
  readonly options: { readonly earlyElection?: boolean; readonly initialElectionTickAdvance?: boolean };
  readonly raft: {
    /** 0 if there is none. */
    readonly leader: bigint;
    readonly term: number;
    readonly committedIndex: number;
    readonly isFollower: boolean;
    logEndsAt(term: number, index: number): boolean;
    requestPreVote(to: bigint): void;
    campaign(): void;
    step(message: Message): void;
  };
  readonly metrics: { readonly leaderChanges: number };
  readonly state: { readonly appliedIndex: number; readonly membership: { voters(): readonly bigint[] } };
  readonly reachable: { has(member: bigint): boolean };
}

export class InitialElection {
  private readonly startTerm: number;
  /** The voters that have not granted the request. Undefined before the poll. */
  private awaited: Set<bigint> | undefined;
  private hasYielded = false;

  constructor(private readonly context: InitialElectionContext) {
    this.startTerm = context.raft.term;
  }

  /**
   * Polls the other voters as soon as all of them are reachable and the log is replayed. Raft does
   * not campaign while a configuration change is unapplied.
   */
  maybePoll(): void {
    const { id, options, raft, state, reachable } = this.context;
    if (!options.earlyElection || options.initialElectionTickAdvance === false) return;
    if (this.awaited !== undefined || this.hasYielded || !this.isStarting) return;
    const voters = state.membership.voters();
    if (state.appliedIndex < raft.committedIndex || !voters.includes(id)) return;
    const others = voters.filter((voter) => voter !== id);
    if (!others.every((voter) => reachable.has(voter))) return;
    this.awaited = new Set(others);
    for (const voter of others) raft.requestPreVote(voter);
  }

  /**
   * Members with equal logs grant each other's requests, and would split the vote. A member that
   * has not polled yet yields. Among those that have, the lowest ID never does, in whatever order
   * the messages arrive: while the streams open, a grant can overtake a request.
   */
  onPreVote({ from, term, logTerm, index }: Message): void {
    const { id, raft } = this.context;
    if (term <= raft.term || !raft.logEndsAt(logTerm, index)) return;
    if (this.awaited === undefined || from < id) this.hasYielded = true;
  }

  /** Counts a response to the poll, and passes any other one to raft. */
  onPreVoteResponse(response: Message): void {
    const { raft } = this.context;
    const { awaited } = this;
    if (!awaited?.has(response.from) || !this.isStarting) return raft.step(response);
    if (response.reject || response.term !== this.startTerm + 1) return;
    awaited.delete(response.from);
    if (awaited.size === 0 && !this.hasYielded) raft.campaign();
  }

  /** Whether the member has seen neither a leader nor an election. */
  private get isStarting(): boolean {
    const { raft, metrics } = this.context;
    return (
      raft.isFollower && raft.term === this.startTerm && raft.leader === 0n && metrics.leaderChanges === 0
    );
  }
}
