/**
 * One member's raft: its state, its transitions, and how it handles a message in any role. The
 * handlers of each role are in the files beside this one (`elections`, `follower`, `leader`,
 * `replication`, `membership`, `reads`). So is what a message of another term does (`terms`).
 *
 * Synchronous and deterministic: ticks and messages come in, outgoing messages queue up in two
 * lists. `messages` may leave at once. `messagesAfterAppend` promise something (a vote, an
 * acknowledgement), so they leave only when this member's present state is on disk. This class does
 * not write, send, apply or read a clock: `RawNode` hands out that work.
 */

import { assert, type Random } from "@etcd-ts/base";
import type { ConfChangeV2 } from "@etcd-ts/proto";
import { Entry, EntryType, type HardState, isEmptyHardState, Message, MessageType } from "@etcd-ts/proto";
import { restoreTracker } from "../confchange/restore.ts";
import { RaftLog } from "../log/raft-log.ts";
import { type Logger, panic } from "../logger.ts";
import { isVoteMessage, NONE } from "../message-kinds.ts";
import { payloadSizeOf } from "../storage/entry-size.ts";
import { isJoint, voterIds } from "../tracker/configuration.ts";
import type { ProgressTracker } from "../tracker/tracker.ts";
import type { CheckedConfig } from "./config.ts";
import { campaignAfterTimeout, onVoteRequest, stepCandidate } from "./elections.ts";
import { stepFollower } from "./follower.ts";
import { stepLeader, tickLeader } from "./leader.ts";
import { maybeLeaveJoint, switchToConfiguration } from "./membership.ts";
import { ReadOnlyQueue } from "./read-only.ts";
import { PROPOSAL_DROPPED, type Refusal } from "./refusal.ts";
import { onStorageAppended, onStorageApplied } from "./storage-answers.ts";
import { maybeEnterTerm, onLowerTerm } from "./terms.ts";

export type RaftState = "StateFollower" | "StateCandidate" | "StateLeader" | "StatePreCandidate";

/**
 * The answer to a read request: the state machine must have applied `index` before it serves the
 * read.
 */
export interface ReadState {
  readonly index: number;
  readonly context: Uint8Array | undefined;
}

export class Raft {
  readonly id: bigint;
  /** The id as log lines show it. */
  readonly name: string;
  readonly config: CheckedConfig;
  readonly log: RaftLog;
  readonly logger: Logger;
  private readonly random: Random;
  tracker: ProgressTracker;

  term = 0;
  /** The member voted for in `term`. */
  vote = NONE;
  lead = NONE;
  state: RaftState = "StateFollower";
  isLearner = false;

  /**
   * Follower: ticks since it last heard from its leader. Leader: ticks since the last quorum check.
   */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** In [electionTicks, 2 * electionTicks). Drawn anew at each reset. */
  randomizedElectionTimeout = 0;

  /** The target of the leadership transfer under way. Leader only. */
  leadTransferee = NONE;
  /** No configuration change may be proposed until this index is applied. Leader only. */
  pendingConfIndex = 0;
  /** Payload of the entries appended in this term and not applied yet. Leader only. */
  uncommittedBytes = 0;

  reads = new ReadOnlyQueue();
  /** Reads that arrived before the first commit of the term. */
  postponedReads: Message[] = [];
  readStates: ReadState[] = [];

  messages: Message[] = [];
  messagesAfterAppend: Message[] = [];

  constructor(config: CheckedConfig) {
    this.config = config;
    this.id = config.id;
    this.name = config.id.toString(16);
    this.logger = config.logger;
    this.random = config.random;
    this.log = new RaftLog(config.storage, config.logger, config.applyingBytesMax);
    const { hardState, confState } = config.storage.initialState();
    const { inflightMessagesMax, inflightBytesMax } = config;
    this.tracker = restoreTracker(confState, this.log.lastIndex(), inflightMessagesMax, inflightBytesMax);
    switchToConfiguration(this, this.tracker.config, this.tracker.progressMap());
    if (!isEmptyHardState(hardState)) this.loadHardState(hardState);
    if (config.applied > 0) this.appliedTo(config.applied, 0);
    this.becomeFollower(this.term, NONE);
    this.logger.info(`newRaft ${this.name} [${this.describeStart()}]`);
  }

  private loadHardState({ term, vote, commit }: HardState): void {
    const last = this.log.lastIndex();
    if (commit < this.log.committed || commit > last) {
      const range = `[${this.log.committed}, ${last}]`;
      panic(this.logger, `${this.name} state.commit ${commit} is out of range ${range}`);
    }
    this.log.committed = commit;
    this.term = term;
    this.vote = vote;
  }

  private describeStart(): string {
    const { log } = this;
    const peers = voterIds(this.tracker.config).map((id) => id.toString(16));
    const own = `peers: [${peers.join(",")}], term: ${this.term}, commit: ${log.committed}, applied: ${log.applied}`;
    return `${own}, lastindex: ${log.lastIndex()}, lastterm: ${log.lastTerm()}`;
  }

  // ---- transitions ------------------------------------------------------------------------------

  becomeFollower(term: number, lead: bigint): void {
    this.reset(term);
    this.lead = lead;
    this.state = "StateFollower";
    this.logger.info(`${this.name} became follower at term ${this.term}`);
  }

  becomeCandidate(): void {
    assert(this.state !== "StateLeader", "raft: a leader does not become candidate");
    this.reset(this.term + 1);
    this.vote = this.id;
    this.state = "StateCandidate";
    this.logger.info(`${this.name} became candidate at term ${this.term}`);
  }

  /** Asks first whether an election could be won. Term and vote do not change. */
  becomePreCandidate(): void {
    assert(this.state !== "StateLeader", "raft: a leader does not become pre-candidate");
    this.tracker.resetVotes();
    this.lead = NONE;
    this.state = "StatePreCandidate";
    this.logger.info(`${this.name} became pre-candidate at term ${this.term}`);
  }

  /**
   * A new leader appends an empty entry. Without an entry of its own term it could not commit those
   * of earlier terms.
   */
  becomeLeader(): void {
    assert(this.state !== "StateFollower", "raft: a follower does not become leader");
    this.reset(this.term);
    this.lead = this.id;
    this.state = "StateLeader";
    const own = this.tracker.progressOf(this.id);
    assert(own !== undefined, "raft: a leader has a progress of its own");
    own.becomeReplicate();
    own.recentActive = true;
    // The log may hold an unapplied configuration change. Waiting for the whole log is simpler than
    // searching it.
    this.pendingConfIndex = this.log.lastIndex();
    const refusal = this.appendEntries([new Entry(EntryType.Normal, 0, 0, undefined)]);
    assert(refusal === undefined, "raft: an empty entry is never refused");
    this.logger.info(`${this.name} became leader at term ${this.term}`);
  }

  private reset(term: number): void {
    if (this.term !== term) {
      this.term = term;
      this.vote = NONE;
    }
    this.lead = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    const { electionTicks } = this.config;
    this.randomizedElectionTimeout = electionTicks + this.random.below(electionTicks);
    this.leadTransferee = NONE;
    this.tracker.resetVotes();
    const last = this.log.lastIndex();
    for (const progress of this.tracker.ordered) {
      progress.reset(progress.id === this.id ? last : 0, last + 1);
    }
    this.pendingConfIndex = 0;
    this.uncommittedBytes = 0;
    this.reads = new ReadOnlyQueue();
  }

  // ---- time -------------------------------------------------------------------------------------

  tick(): void {
    if (this.state === "StateLeader") {
      tickLeader(this);
      return;
    }
    this.electionElapsed++;
    if (this.electionElapsed >= this.randomizedElectionTimeout && this.promotable()) {
      this.electionElapsed = 0;
      campaignAfterTimeout(this);
    }
  }

  /**
   * Whether this member may become leader: it must be a voter, with no received snapshot that is
   * not yet stored.
   */
  promotable(): boolean {
    const own = this.tracker.progressOf(this.id);
    return own !== undefined && !own.isLearner && this.log.unstable.snapshot === undefined;
  }

  // ---- messages ---------------------------------------------------------------------------------

  /** Queues `message`, with this member's id and term filled in. */
  send(message: Message): void {
    const { type } = message;
    if (message.from === NONE) message.from = this.id;
    if (isVoteMessage(type)) {
      // A vote message names the term of the election, which for a pre-vote is not this member's
      // own.
      assert(message.term !== 0, "raft: a vote message has a term");
    } else {
      assert(message.term === 0, "raft: the sender sets the term");
      // Proposals and reads are forwarded to whoever leads, in whatever term.
      if (type !== MessageType.Prop && type !== MessageType.ReadIndex) message.term = this.term;
    }
    if (this.waitsForAppend(type)) {
      this.messagesAfterAppend = queued(this.messagesAfterAppend, message);
    } else {
      assert(message.to !== this.id, "raft: a message to oneself waits for the append");
      this.messages = queued(this.messages, message);
    }
  }

  /** Whether the message promises something that is not on this member's disk yet. */
  private waitsForAppend(type: MessageType): boolean {
    if (type === MessageType.AppResp || type === MessageType.VoteResp || type === MessageType.PreVoteResp)
      return true;
    return type === MessageType.Vote && this.config.asyncStorageWrites && !this.config.earlyVoteRequests;
  }

  /** Handles a message from the network or from a local thread. */
  step(message: Message): Refusal | undefined {
    if (message.term > this.term) {
      if (!maybeEnterTerm(this, message)) return undefined;
    } else if (message.term < this.term && message.term !== 0) {
      onLowerTerm(this, message);
      return undefined;
    }
    switch (message.type) {
      case MessageType.Hup:
        campaignAfterTimeout(this);
        return undefined;
      case MessageType.StorageAppendResp:
        onStorageAppended(this, message);
        return undefined;
      case MessageType.StorageApplyResp:
        onStorageApplied(this, message);
        return undefined;
      case MessageType.Vote:
      case MessageType.PreVote:
        onVoteRequest(this, message);
        return undefined;
      default:
        return this.stepAsRole(message);
    }
  }

  private stepAsRole(message: Message): Refusal | undefined {
    if (this.state === "StateLeader") return stepLeader(this, message);
    if (this.state === "StateFollower") return stepFollower(this, message);
    return stepCandidate(this, message);
  }

  /** A member has one vote a term. A pre-vote for a later term promises nothing. */
  mayVoteFor(request: Message): boolean {
    if (this.vote === request.from) return true;
    if (this.vote === NONE && this.lead === NONE) return true;
    return request.type === MessageType.PreVote && request.term > this.term;
  }

  /** This member heard from its leader recently, so it does not help to depose it. */
  leaseHolds(): boolean {
    return this.config.checkQuorum && this.lead !== NONE && this.electionElapsed < this.config.electionTicks;
  }

  // ---- log --------------------------------------------------------------------------------------

  appliedTo(index: number, bytes: number): void {
    this.log.appliedTo(Math.max(index, this.log.applied), bytes);
    maybeLeaveJoint(this);
  }

  /**
   * Appends to the leader's log, in its term. Refused if that would exceed the limit of uncommitted
   * payload.
   */
  appendEntries(entries: readonly Entry[]): Refusal | undefined {
    const bytes = payloadSizeOf(entries);
    const total = this.uncommittedBytes + bytes;
    // One proposal always passes, however large. An empty entry is never refused: a new leader
    // needs it.
    if (this.uncommittedBytes > 0 && bytes > 0 && total > this.config.uncommittedBytesMax) {
      const why = "appending new entries to log would exceed uncommitted entry size limit; dropping proposal";
      this.logger.warn(`${this.name} ${why}`);
      return PROPOSAL_DROPPED;
    }
    this.uncommittedBytes = total;
    let index = this.log.lastIndex();
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      entry.term = this.term;
      entry.index = ++index;
    }
    this.log.append(entries);
    // The leader's own acknowledgement waits for its disk, like that of any member.
    const acknowledgement = new Message(MessageType.AppResp, this.id);
    acknowledgement.index = index;
    this.send(acknowledgement);
    return undefined;
  }

  /** Moves the commit index to what a quorum has. Returns false if it did not move. */
  maybeCommit(): boolean {
    const index = this.tracker.committedIndex();
    if (index <= this.log.committed || !this.mayCommit(index)) return false;
    this.log.commitTo(index);
    return true;
  }

  /**
   * A leader may commit by counting only an entry of its own term, and with it all before. An entry
   * of an earlier term can be on a quorum and still be overwritten.
   */
  mayCommit(index: number): boolean {
    return this.log.term(index) === this.term;
  }

  /** Once an entry of its own term is committed, a leader knows the newest commit index. */
  hasCommittedInTerm(): boolean {
    return this.log.termOrZero(this.log.committed) === this.term;
  }

  /**
   * Returns why `change` must not be appended now, if there is a reason: only one change may be
   * pending, and a joint configuration must be left before the next change.
   */
  reasonAgainst(change: ConfChangeV2): string | undefined {
    const { applied } = this.log;
    const joint = isJoint(this.tracker.config);
    const leave = change.changes.length === 0;
    if (this.pendingConfIndex > applied) {
      return `possible unapplied conf change at index ${this.pendingConfIndex} (applied to ${applied})`;
    }
    if (joint && !leave) return "must transition out of joint config first";
    if (!joint && leave) return "not in joint state; refusing empty conf change";
    return undefined;
  }

  // ---- inspection -------------------------------------------------------------------------------

  describe(): string {
    const where = `term=${this.term} vote=${hex(this.vote)} lead=${hex(this.lead)}`;
    return `${this.name} ${this.state} ${where} ${this.log.describe()} ${this.tracker.describe()}`;
  }

  invariants(): void {
    this.log.invariants();
    this.tracker.invariants();
    this.reads.invariants();
    const leads = this.state === "StateLeader";
    assert(leads === (this.lead === this.id), "raft: the leader, and only it, follows itself");
    assert(leads || this.leadTransferee === NONE, "raft: only a leader transfers");
    assert(leads || this.uncommittedBytes === 0, "raft: only a leader counts its uncommitted entries");
    assert(this.state !== "StateCandidate" || this.vote === this.id, "raft: a candidate votes for itself");
    assert(this.log.lastTerm() <= this.term, "raft: no entry of a future term");
    if (!leads) return;
    const own = this.tracker.progressOf(this.id);
    assert(own === undefined || own.match <= this.log.lastIndex(), "raft: own progress within the log");
  }
}

/**
 * Most queues hold one message. A literal reserves room for one, `push` on an empty array for
 * seventeen.
 */
function queued(queue: Message[], message: Message): Message[] {
  if (queue.length === 0) return [message];
  queue.push(message);
  return queue;
}

function hex(id: bigint): string {
  return id.toString(16);
}
