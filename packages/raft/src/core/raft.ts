/**
 * The Raft state machine of one member: its state, its role transitions and its message handlers.
 * `tick` and `step` are the entry points. The sections after them cover terms, elections, the
 * follower, the leader, configuration changes and storage responses.
 *
 * Synchronous and deterministic: ticks and messages come in, outgoing messages queue up in two
 * lists. `messages` may leave at once. `messagesAfterAppend` promise something (a vote, an
 * acknowledgement), so they leave only when this member's present state is on disk. This class does
 * not write, send, apply or read a clock: `RawNode` hands out that work.
 */

import { assert, type Random } from "@etcd-ts/base";
import {
  type ConfChangeV2,
  type ConfState,
  decodeConfChange,
  decodeConfChangeV2,
  EMPTY_SNAPSHOT,
  Entry,
  EntryType,
  type HardState,
  isEmptyHardState,
  Message,
  MessageType,
  type Snapshot,
} from "@etcd-ts/proto";
import { asConfChangeV2, Changer, restoreTracker } from "../confchange/changer.ts";
import { RaftLog } from "../log/raft-log.ts";
import { type Logger, panic } from "../logger.ts";
import { CAMPAIGN_TRANSFER, isVoteMessage, NONE } from "../message-kinds.ts";
import { encodedSizeOf, payloadSizeOf } from "../storage/entry-size.ts";
import { TERM_COMPACTED } from "../storage/storage.ts";
import { describeConfChange, describeConfState, describeMessageType } from "../text/describe.ts";
import {
  type Configuration,
  confStateOf,
  describeConfiguration,
  isJoint,
  isSingleton,
  isVoter,
  voterIds,
} from "../tracker/configuration.ts";
import type { Progress } from "../tracker/progress.ts";
import type { ProgressMap, ProgressTracker } from "../tracker/tracker.ts";
import type { CheckedConfig } from "./config.ts";
import { PROPOSAL_DROPPED, type RaftError } from "./errors.ts";
import { ReadOnlyQueue } from "./read-only.ts";

export type RaftState = "StateFollower" | "StateCandidate" | "StateLeader" | "StatePreCandidate";

/**
 * The response to a read request: the state machine must have applied `index` before it serves the
 * read.
 */
export interface ReadState {
  readonly index: number;
  readonly context: Uint8Array | undefined;
}

type Campaign = "pre-election" | "election" | "transfer";

const NO_PAYLOAD = new Uint8Array(0);

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

export class Raft {
  readonly id: bigint;
  /** The id as log lines show it. */
  readonly name: string;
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
  /** Each reset draws the timeout anew from [electionTicks, 2 * electionTicks). */
  randomizedElectionTimeout = 0;

  /** The target of the leadership transfer in flight. Leader only. */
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

  constructor(readonly config: CheckedConfig) {
    this.id = config.id;
    this.name = config.id.toString(16);
    this.logger = config.logger;
    this.random = config.random;
    this.log = new RaftLog(config.storage, config.logger, config.applyingBytesMax);
    const { hardState, confState } = config.storage.initialState();
    const { inflightMessagesMax, inflightBytesMax } = config;
    this.tracker = restoreTracker(confState, this.log.lastIndex(), inflightMessagesMax, inflightBytesMax);
    this.switchToConfiguration(this.tracker.config, this.tracker.progressMap());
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
    const rejection = this.appendEntries([new Entry(EntryType.Normal, 0, 0, undefined)]);
    assert(rejection === undefined, "raft: an empty entry is never rejected");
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
      this.tickLeader();
      return;
    }
    this.electionElapsed++;
    if (this.electionElapsed >= this.randomizedElectionTimeout && this.promotable()) {
      this.electionElapsed = 0;
      this.campaignAfterTimeout();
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
  step(message: Message): RaftError | undefined {
    if (message.term > this.term) {
      const isAccepted = this.maybeEnterTerm(message);
      if (!isAccepted) return undefined;
    } else if (message.term < this.term && message.term !== 0) {
      this.onLowerTerm(message);
      return undefined;
    }
    switch (message.type) {
      case MessageType.Hup:
        this.campaignAfterTimeout();
        return undefined;
      case MessageType.StorageAppendResp:
        this.onStorageAppended(message);
        return undefined;
      case MessageType.StorageApplyResp:
        this.onStorageApplied(message);
        return undefined;
      case MessageType.Vote:
      case MessageType.PreVote:
        this.onVoteRequest(message);
        return undefined;
      default:
        return this.stepAsRole(message);
    }
  }

  private stepAsRole(message: Message): RaftError | undefined {
    if (this.state === "StateLeader") return this.stepLeader(message);
    if (this.state === "StateFollower") return this.stepFollower(message);
    return this.stepCandidate(message);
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
    this.maybeLeaveJoint();
  }

  /**
   * Appends to the leader's log, in its term. Rejected if that would exceed the limit of
   * uncommitted payload.
   */
  appendEntries(entries: readonly Entry[]): RaftError | undefined {
    assert(this.state === "StateLeader", "raft: only a leader creates entries");
    const bytes = payloadSizeOf(entries);
    const total = this.uncommittedBytes + bytes;
    // One proposal always passes, however large. An empty entry is never rejected: a new leader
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
    assert(this.state === "StateLeader", "raft: only a leader commits by counting");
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

  // ---- terms ------------------------------------------------------------------------------------
  // What a message does whose term is not this member's. A higher term means that another election
  // has begun, and this member joins it. A sender with a lower term has missed an election.

  /**
   * Enters the term of the message, unless that is a pre-vote, which only asks about it. Returns
   * false if the message is to be ignored.
   */
  private maybeEnterTerm(message: Message): boolean {
    const { type, term, from } = message;
    const wantsVote = type === MessageType.Vote || type === MessageType.PreVote;
    if (wantsVote && !isTransfer(message) && this.leaseHolds()) {
      const remaining = this.config.electionTicks - this.electionElapsed;
      const reason = `lease is not expired (remaining ticks: ${remaining})`;
      this.logger.info(`${this.describeVote("ignored", message)}: ${reason}`);
      return false;
    }
    // A pre-vote request and its positive response name a term that nobody has entered yet.
    if (type === MessageType.PreVote || (type === MessageType.PreVoteResp && !message.reject)) return true;
    const received = `received a ${describeMessageType(type)} message with higher term from ${from.toString(16)}`;
    this.logger.info(`${this.name} [term: ${this.term}] ${received} [term: ${term}]`);
    this.becomeFollower(term, comesFromLeader(type) ? from : NONE);
    return true;
  }

  private onLowerTerm(message: Message): void {
    const { type, from } = message;
    const { checkQuorum, preVote } = this.config;
    if ((checkQuorum || preVote) && (type === MessageType.Heartbeat || type === MessageType.App)) {
      // The sender is an old leader, and nothing else would respond to it. The term in this
      // response deposes it.
      this.send(new Message(MessageType.AppResp, from));
    } else if (type === MessageType.PreVote) {
      this.logger.info(this.describeVote("rejected", message));
      const response = new Message(MessageType.PreVoteResp, from);
      response.term = this.term;
      response.reject = true;
      this.send(response);
    } else if (type === MessageType.StorageAppendResp) {
      this.onOldStorageAppended(message);
    } else {
      const what = `ignored a ${describeMessageType(type)} message with lower term from ${from.toString(16)}`;
      this.logger.info(`${this.name} [term: ${this.term}] ${what} [term: ${message.term}]`);
    }
  }

  // ---- elections --------------------------------------------------------------------------------
  // Elections: starting one, and requesting, granting and counting votes.
  //
  // A pre-vote polls for the next term without entering it, so a member that cannot win does not
  // disturb the others. A member votes once a term, and only for a log that holds at least its own.
  // A vote counts only once it is on disk: even a candidate's own vote arrives as a message, after
  // its hard state was written.

  /** Called when the election timeout has passed, or when the application requests an election. */
  campaignAfterTimeout(): void {
    this.maybeCampaign(this.config.preVote ? "pre-election" : "election");
  }

  private maybeCampaign(kind: Campaign): void {
    const { logger, name } = this;
    if (this.state === "StateLeader") {
      logger.debug(`${name} ignoring MsgHup because already leader`);
      return;
    }
    if (!this.promotable()) {
      logger.warn(`${name} is unpromotable and can not campaign`);
      return;
    }
    if (this.hasUnappliedConfChange()) {
      const why = "since there are still pending configuration changes to apply";
      logger.warn(`${name} cannot campaign at term ${this.term} ${why}`);
      return;
    }
    logger.info(`${name} is starting a new election at term ${this.term}`);
    this.campaign(kind);
  }

  private campaign(kind: Campaign): void {
    const preVote = kind === "pre-election";
    if (preVote) this.becomePreCandidate();
    else this.becomeCandidate();
    const term = preVote ? this.term + 1 : this.term;
    for (const id of voterIds(this.tracker.config)) {
      if (id === this.id) {
        const own = new Message(preVote ? MessageType.PreVoteResp : MessageType.VoteResp, id);
        own.term = term;
        this.send(own);
      } else {
        this.requestVote(id, preVote ? MessageType.PreVote : MessageType.Vote, term, kind);
      }
    }
  }

  private requestVote(to: bigint, type: MessageType, term: number, kind: Campaign): void {
    const request = new Message(type, to);
    request.term = term;
    request.logTerm = this.log.lastTerm();
    request.index = this.log.lastIndex();
    if (kind === "transfer") request.context = CAMPAIGN_TRANSFER;
    const log = `[logterm: ${request.logTerm}, index: ${request.index}]`;
    const what = `sent ${describeMessageType(type)} request to ${to.toString(16)} at term ${this.term}`;
    this.logger.info(`${this.name} ${log} ${what}`);
    this.send(request);
  }

  /**
   * Handles a vote or pre-vote request of this term, or a pre-vote request of a later one. Learners
   * vote too: they may not know yet that they are voters.
   */
  private onVoteRequest(request: Message): void {
    const preVote = request.type === MessageType.PreVote;
    const response = new Message(preVote ? MessageType.PreVoteResp : MessageType.VoteResp, request.from);
    if (this.mayVoteFor(request) && this.log.isUpToDate(request.logTerm, request.index)) {
      this.logger.info(this.describeVote("cast", request));
      // Respond with the request's term. For a pre-vote it differs from this member's, and the
      // candidate ignores responses about its present term.
      response.term = request.term;
      this.send(response);
      if (preVote) return;
      this.electionElapsed = 0;
      this.vote = request.from;
    } else {
      this.logger.info(this.describeVote("rejected", request));
      response.term = this.term;
      response.reject = true;
      this.send(response);
    }
  }

  /** "S [logterm: T, index: I, vote: V] VERB TYPE from X [logterm: MT, index: MI] at term T" */
  private describeVote(verb: "ignored" | "rejected" | "cast", request: Message): string {
    const { log, name, vote, term } = this;
    const own = `[logterm: ${log.lastTerm()}, index: ${log.lastIndex()}, vote: ${vote.toString(16)}]`;
    const their = `[logterm: ${request.logTerm}, index: ${request.index}]`;
    const preposition = verb === "cast" ? "for" : "from";
    const what = `${verb} ${describeMessageType(request.type)} ${preposition} ${request.from.toString(16)}`;
    return `${name} ${own} ${what} ${their} at term ${term}`;
  }

  /** Handles a message as candidate or pre-candidate. */
  private stepCandidate(message: Message): RaftError | undefined {
    switch (message.type) {
      case MessageType.Prop:
        this.logger.info(`${this.name} no leader at term ${this.term}; dropping proposal`);
        return PROPOSAL_DROPPED;
      case MessageType.App:
        this.becomeFollower(message.term, message.from);
        this.onAppend(message);
        return undefined;
      case MessageType.Heartbeat:
        this.becomeFollower(message.term, message.from);
        this.onHeartbeat(message);
        return undefined;
      case MessageType.Snap:
        this.becomeFollower(message.term, message.from);
        this.onSnapshot(message);
        return undefined;
      case MessageType.VoteResp:
        if (this.state === "StateCandidate") this.onVoteResponse(message);
        return undefined;
      case MessageType.PreVoteResp:
        if (this.state === "StatePreCandidate") this.onVoteResponse(message);
        return undefined;
      case MessageType.TimeoutNow: {
        const where = `[term ${this.term} state ${this.state}]`;
        this.logger.debug(`${this.name} ${where} ignored MsgTimeoutNow from ${message.from.toString(16)}`);
        return undefined;
      }
      default:
        return undefined;
    }
  }

  private onVoteResponse(response: Message): void {
    assert(
      this.state === "StateCandidate" || this.state === "StatePreCandidate",
      "raft: only a candidate counts votes",
    );
    const type = describeMessageType(response.type);
    const from = `from ${response.from.toString(16)} at term ${this.term}`;
    this.logger.info(`${this.name} received ${type}${response.reject ? " rejection" : ""} ${from}`);
    this.tracker.recordVote(response.from, !response.reject);
    const { granted, rejected, result } = this.tracker.tallyVotes();
    this.logger.info(`${this.name} has received ${granted} ${type} votes and ${rejected} vote rejections`);
    if (result === "VoteWon") {
      if (this.state === "StatePreCandidate") {
        this.campaign("election");
      } else {
        this.becomeLeader();
        this.broadcastAppend();
      }
    } else if (result === "VoteLost") {
      this.becomeFollower(this.term, NONE);
    }
  }

  // ---- follower ---------------------------------------------------------------------------------
  // Handles a message as follower: it obeys its leader, and forwards to it what only a leader can
  // do.

  private stepFollower(message: Message): RaftError | undefined {
    switch (message.type) {
      case MessageType.Prop:
        return this.forwardProposal(message);
      case MessageType.App:
        this.onLeaderContact(message.from);
        this.onAppend(message);
        return undefined;
      case MessageType.Heartbeat:
        this.onLeaderContact(message.from);
        this.onHeartbeat(message);
        return undefined;
      case MessageType.Snap:
        this.onLeaderContact(message.from);
        this.onSnapshot(message);
        return undefined;
      case MessageType.TransferLeader:
        if (this.lead !== NONE) this.forward(message);
        else this.logger.info(`${this.noLeader()}; dropping leader transfer msg`);
        return undefined;
      case MessageType.ReadIndex:
        if (this.lead !== NONE) this.forward(message);
        else this.logger.info(`${this.noLeader()}; dropping index reading msg`);
        return undefined;
      case MessageType.ReadIndexResp:
        this.onReadIndexResponse(message);
        return undefined;
      case MessageType.ForgetLeader:
        this.onForgetLeader();
        return undefined;
      case MessageType.TimeoutNow:
        this.onTimeoutNow(message);
        return undefined;
      default:
        return undefined;
    }
  }

  private onLeaderContact(leader: bigint): void {
    this.electionElapsed = 0;
    this.lead = leader;
  }

  private noLeader(): string {
    return `${this.name} no leader at term ${this.term}`;
  }

  private forwardProposal(message: Message): RaftError | undefined {
    if (this.lead === NONE) {
      this.logger.info(`${this.noLeader()}; dropping proposal`);
      return PROPOSAL_DROPPED;
    }
    if (this.config.disableProposalForwarding) {
      const leader = this.lead.toString(16);
      this.logger.info(
        `${this.name} not forwarding to leader ${leader} at term ${this.term}; dropping proposal`,
      );
      return PROPOSAL_DROPPED;
    }
    this.forward(message);
    return undefined;
  }

  /**
   * Forwards a copy to the leader and keeps its `from` field. `message` itself belongs to the
   * caller.
   */
  private forward(message: Message): void {
    const copy = new Message(message.type, this.lead, message.from);
    copy.entries = message.entries;
    copy.context = message.context;
    this.send(copy);
  }

  private onReadIndexResponse(message: Message): void {
    const count = message.entries.length;
    if (count !== 1) {
      const from = message.from.toString(16);
      this.logger.error(
        `${this.name} invalid format of MsgReadIndexResp from ${from}, entries count: ${count}`,
      );
      return;
    }
    this.readStates.push({ index: message.index, context: message.entries[0]!.data });
  }

  /**
   * Term and vote stay: a member that forgot its leader can vote for another, but in another term.
   */
  private onForgetLeader(): void {
    if (this.config.readOnly === "lease-based") {
      this.logger.error("ignoring MsgForgetLeader due to ReadOnlyLeaseBased");
    } else if (this.lead !== NONE) {
      this.logger.info(`${this.name} forgetting leader ${this.lead.toString(16)} at term ${this.term}`);
      this.lead = NONE;
    }
  }

  /**
   * The leader transfers leadership. There is no pre-vote: the leader is alive, so the others would
   * reject it.
   */
  private onTimeoutNow(message: Message): void {
    const from = message.from.toString(16);
    const what = `received MsgTimeoutNow from ${from} and starts an election to get leadership.`;
    this.logger.info(`${this.name} [term ${this.term}] ${what}`);
    this.maybeCampaign("transfer");
  }

  // ---- follower: log replication ----------------------------------------------------------------
  // How a follower handles its leader's appends, heartbeats and snapshots. Each response says how
  // far the log is known to match, or hints where it may. It leaves only when the disk holds what
  // it speaks of.

  private onAppend(message: Message): void {
    assert(this.state === "StateFollower", "raft: only a follower accepts another member's entries");
    const { log } = this;
    const { index, logTerm, from } = message;
    if (index < log.committed) {
      this.acknowledge(from, log.committed);
      return;
    }
    const last = log.maybeAppend(logTerm, index, message.entries, message.commit);
    if (last >= 0) {
      this.acknowledge(from, last);
      return;
    }
    const own = `[logterm: ${log.termOrZero(index)}, index: ${index}]`;
    const their = `[logterm: ${logTerm}, index: ${index}]`;
    this.logger.debug(`${this.name} ${own} rejected MsgApp ${their} from ${from.toString(16)}`);
    this.rejectAppend(message);
  }

  private acknowledge(to: bigint, index: number): void {
    const response = new Message(MessageType.AppResp, to);
    response.index = index;
    this.send(response);
  }

  /**
   * Entries of a later term than the leader's at that index cannot match, so the hint skips all of
   * them.
   */
  private rejectAppend(message: Message): void {
    const { log } = this;
    const hint = log.findConflictByTerm(Math.min(message.index, log.lastIndex()), message.logTerm);
    const response = new Message(MessageType.AppResp, message.from);
    response.index = message.index;
    response.reject = true;
    response.rejectHint = hint;
    response.logTerm = log.termOrZero(hint);
    this.send(response);
  }

  private onHeartbeat(message: Message): void {
    assert(this.state === "StateFollower", "raft: only a follower accepts another member's commit index");
    this.log.commitTo(message.commit);
    const response = new Message(MessageType.HeartbeatResp, message.from);
    response.context = message.context;
    this.send(response);
  }

  private onSnapshot(message: Message): void {
    const snapshot = message.snapshot ?? EMPTY_SNAPSHOT;
    const { index, term } = snapshot.metadata;
    const restored = this.restore(snapshot);
    const what = `${restored ? "restored" : "ignored"} snapshot [index: ${index}, term: ${term}]`;
    this.logger.info(`${this.name} [commit: ${this.log.committed}] ${what}`);
    this.acknowledge(message.from, restored ? this.log.lastIndex() : this.log.committed);
  }

  /**
   * Replaces log and configuration by those of `snapshot`. Returns false if it is not needed or not
   * for this member.
   */
  private restore(snapshot: Snapshot): boolean {
    const { log, logger, name } = this;
    const { index, term, confState } = snapshot.metadata;
    if (index <= log.committed) return false;
    if (this.state !== "StateFollower") {
      logger.warn(`${name} attempted to restore snapshot as leader; should never happen`);
      this.becomeFollower(this.term + 1, NONE);
      return false;
    }
    const { voters, learners, votersOutgoing } = confState;
    if (!voters.includes(this.id) && !learners.includes(this.id) && !votersOutgoing.includes(this.id)) {
      const state = describeConfState(confState);
      logger.warn(
        `${name} attempted to restore snapshot but it is not in the ConfState ${state}; should never happen`,
      );
      return false;
    }
    if (log.matchTerm(term, index)) {
      logger.info(`${this.describeLog()} fast-forwarded commit to snapshot [index: ${index}, term: ${term}]`);
      log.commitTo(index);
      return false;
    }
    log.restore(snapshot);
    const { inflightMessagesMax, inflightBytesMax } = this.config;
    this.tracker = restoreTracker(confState, log.lastIndex(), inflightMessagesMax, inflightBytesMax);
    this.switchToConfiguration(this.tracker.config, this.tracker.progressMap());
    logger.info(`${this.describeLog()} restored snapshot [index: ${index}, term: ${term}]`);
    return true;
  }

  private describeLog(): string {
    const { log, name } = this;
    return `${name} [commit: ${log.committed}, lastindex: ${log.lastIndex()}, lastterm: ${log.lastTerm()}]`;
  }

  // ---- leader -----------------------------------------------------------------------------------
  // Handles a leader's messages: proposals, responses of followers, transfers of leadership, and
  // its own timers.

  private tickLeader(): void {
    const { electionTicks, heartbeatTicks, checkQuorum } = this.config;
    this.heartbeatElapsed++;
    this.electionElapsed++;
    if (this.electionElapsed >= electionTicks) {
      this.electionElapsed = 0;
      if (checkQuorum) this.onCheckQuorum();
      // A transfer that takes longer than an election timeout has failed.
      this.leadTransferee = NONE;
    }
    if (this.state !== "StateLeader" || this.heartbeatElapsed < heartbeatTicks) return;
    this.heartbeatElapsed = 0;
    this.broadcastHeartbeat();
  }

  private stepLeader(message: Message): RaftError | undefined {
    switch (message.type) {
      case MessageType.Beat:
        this.broadcastHeartbeat();
        return undefined;
      case MessageType.CheckQuorum:
        this.onCheckQuorum();
        return undefined;
      case MessageType.Prop:
        return this.onProposal(message);
      case MessageType.ReadIndex:
        this.onReadRequest(message);
        return undefined;
      case MessageType.ForgetLeader:
        return undefined;
      default:
        this.stepFromMember(message);
        return undefined;
    }
  }

  /** Handles messages that are ignored unless their sender is a member. */
  private stepFromMember(message: Message): void {
    const progress = this.tracker.progressOf(message.from);
    if (progress === undefined) {
      this.logger.debug(`${this.name} no progress available for ${message.from.toString(16)}`);
      return;
    }
    switch (message.type) {
      case MessageType.AppResp:
        this.onAppendResponse(progress, message);
        return;
      case MessageType.HeartbeatResp:
        this.onHeartbeatResponse(progress, message);
        return;
      case MessageType.SnapStatus:
        this.onSnapshotStatus(progress, message);
        return;
      case MessageType.Unreachable:
        this.onUnreachable(progress);
        return;
      case MessageType.TransferLeader:
        this.onTransfer(progress);
        return;
      default:
        return;
    }
  }

  /**
   * A leader that heard from no quorum for an election timeout steps down: another member may lead
   * already.
   */
  private onCheckQuorum(): void {
    if (!this.tracker.quorumActive()) {
      this.logger.warn(`${this.name} stepped down to follower since quorum is not active`);
      this.becomeFollower(this.term, NONE);
    }
    for (const progress of this.tracker.ordered) {
      if (progress.id !== this.id) progress.recentActive = false;
    }
  }

  private onProposal(message: Message): RaftError | undefined {
    assert(message.entries.length > 0, "raft: empty proposal");
    // A removed leader must not append.
    if (this.tracker.progressOf(this.id) === undefined) return PROPOSAL_DROPPED;
    if (this.leadTransferee !== NONE) {
      const to = this.leadTransferee.toString(16);
      this.logger.debug(
        `${this.name} [term ${this.term}] transfer leadership to ${to} is in progress; dropping proposal`,
      );
      return PROPOSAL_DROPPED;
    }
    const rejection = this.appendEntries(this.checkedEntries(this.ownedEntries(message)));
    if (rejection === undefined) this.broadcastAppend();
    return rejection;
  }

  /**
   * Returns entries that the log may keep: this member's own as they are, copies of another
   * member's.
   */
  private ownedEntries(message: Message): readonly Entry[] {
    const { entries, from } = message;
    if (from === this.id || from === NONE) return entries;
    return entries.map((it) => new Entry(it.type, 0, 0, it.data));
  }

  /** Replaces each configuration change that must not be appended now by an empty entry. */
  private checkedEntries(entries: readonly Entry[]): readonly Entry[] {
    let checked: Entry[] | undefined;
    for (let i = 0; i < entries.length; i++) {
      const entry = entries[i]!;
      if (entry.type === EntryType.Normal) continue;
      const change = changeOf(entry);
      const reason = this.reasonAgainst(change);
      if (reason === undefined || this.config.disableConfChangeValidation) {
        this.pendingConfIndex = this.log.lastIndex() + i + 1;
        continue;
      }
      const config = describeConfiguration(this.tracker.config);
      const what = `ignoring conf change ${describeConfChange(change)} at config ${config}: ${reason}`;
      this.logger.info(`${this.name} ${what}`);
      checked ??= entries.slice();
      checked[i] = new Entry(EntryType.Normal, 0, 0, undefined);
    }
    return checked ?? entries;
  }

  private onAppendResponse(progress: Progress, message: Message): void {
    progress.recentActive = true;
    if (message.reject) this.onAppendRejected(progress, message);
    else this.onAppendAccepted(progress, message.index);
  }

  /**
   * Both sides skip what cannot match: the follower with its hint, the leader by its own terms.
   * This takes one round trip a term, not one an entry.
   */
  private onAppendRejected(progress: Progress, message: Message): void {
    const from = message.from.toString(16);
    const { rejectHint, logTerm, index } = message;
    const hint = `(rejected, hint: (index ${rejectHint}, term ${logTerm}))`;
    this.logger.debug(`${this.name} received MsgAppResp${hint} from ${from} for index ${index}`);
    const probe = logTerm > 0 ? this.log.findConflictByTerm(rejectHint, logTerm) : rejectHint;
    // Without its terms at hand, the leader would go back one entry and one disk read at a time.
    const isCompacted = this.config.compactedEntries !== undefined && this.log.term(probe) === TERM_COMPACTED;
    const isDecreased = progress.maybeDecreaseTo(index, isCompacted ? progress.match : probe);
    if (!isDecreased) return;
    // The follower has committed another entry there, in a cluster from before a restore.
    if (isCompacted && index === progress.match) return void this.maybeSendSnapshot(progress);
    this.logger.debug(`${this.name} decreased progress of ${from} to [${progress.describe()}]`);
    if (progress.state === "StateReplicate") progress.becomeProbe();
    this.sendAppend(progress);
  }

  private onAppendAccepted(progress: Progress, index: number): void {
    // The response to a probe counts even if `match` stays the same: the probe only asked where the
    // logs match.
    const isUpdated = progress.maybeUpdate(index);
    const answersProbe = progress.match === index && progress.state === "StateProbe";
    if (!isUpdated && !answersProbe) return;
    this.advanceState(progress, index);
    const self = progress.id === this.id;
    const hasCommitted = this.maybeCommit();
    if (hasCommitted) {
      this.releasePostponedReads();
      this.broadcastAppend();
    } else if (!self && progress.canBumpCommit(this.log.committed)) {
      this.sendAppend(progress);
    }
    if (self) return;
    this.fillWindow(progress);
    if (progress.id === this.leadTransferee && progress.match === this.log.lastIndex()) {
      const to = progress.id.toString(16);
      this.logger.info(`${this.name} sent MsgTimeoutNow to ${to} after received MsgAppResp`);
      this.sendTimeoutNow(progress.id);
    }
  }

  private advanceState(progress: Progress, index: number): void {
    if (progress.state === "StateProbe") {
      progress.becomeReplicate();
    } else if (progress.state === "StateReplicate") {
      progress.inflights.freeTo(index);
    } else if (progress.match + 1 >= this.log.firstIndex()) {
      // The follower caught up without the pending snapshot, far enough to continue from the log.
      const what = "recovered from needing snapshot, resumed sending replication messages to";
      this.logger.debug(`${this.name} ${what} ${progress.id.toString(16)} [${progress.describe()}]`);
      progress.becomeProbe();
      progress.becomeReplicate();
    }
  }

  private onHeartbeatResponse(progress: Progress, message: Message): void {
    progress.recentActive = true;
    const isProbing = progress.state === "StateProbe";
    if (isProbing && progress.appendPaused && this.config.emptyRepeatedProbes) {
      this.repeatProbe(progress);
    } else {
      progress.appendPaused = false;
      if (isProbing || progress.match < this.log.lastIndex()) this.sendAppend(progress);
    }
    const { context } = message;
    if (this.config.readOnly === "safe" && context !== undefined && context.length > 0) {
      this.onReadConfirmation(message.from, context);
    }
  }

  private onSnapshotStatus(progress: Progress, message: Message): void {
    if (progress.state !== "StateSnapshot") return;
    // A failed snapshot must not move the next probe forward.
    if (message.reject) progress.pendingSnapshot = 0;
    progress.becomeProbe();
    const what = `snapshot ${message.reject ? "failed" : "succeeded"}, resumed sending replication messages to`;
    this.logger.debug(`${this.name} ${what} ${progress.id.toString(16)} [${progress.describe()}]`);
    // The follower's response to the snapshot, or else to the next heartbeat, starts the probe.
    progress.appendPaused = true;
  }

  private onUnreachable(progress: Progress): void {
    // Optimistic sending would only lose more messages.
    if (progress.state === "StateReplicate") progress.becomeProbe();
    const what = `failed to send message to ${progress.id.toString(16)} because it is unreachable`;
    this.logger.debug(`${this.name} ${what} [${progress.describe()}]`);
  }

  private onTransfer(target: Progress): void {
    const { logger, name } = this;
    const to = target.id.toString(16);
    if (target.isLearner) {
      logger.debug(`${name} is learner. Ignored transferring leadership`);
      return;
    }
    if (this.leadTransferee === target.id) {
      const what = `transfer leadership to ${to} is in progress, ignores request to same node ${to}`;
      logger.info(`${name} [term ${this.term}] ${what}`);
      return;
    }
    if (this.leadTransferee !== NONE) {
      const before = this.leadTransferee.toString(16);
      this.leadTransferee = NONE;
      logger.info(`${name} [term ${this.term}] abort previous transferring leadership to ${before}`);
    }
    if (target.id === this.id) {
      logger.debug(`${name} is already leader. Ignored transferring leadership to self`);
      return;
    }
    logger.info(`${name} [term ${this.term}] starts to transfer leadership to ${to}`);
    // The transfer must finish within an election timeout.
    this.electionElapsed = 0;
    this.leadTransferee = target.id;
    if (target.match === this.log.lastIndex()) {
      this.sendTimeoutNow(target.id);
      logger.info(`${name} sends MsgTimeoutNow to ${to} immediately as ${to} already has up-to-date log`);
    } else {
      this.sendAppend(target);
    }
  }

  // ---- leader: log replication ------------------------------------------------------------------
  // What a leader sends to its followers: appends, heartbeats and snapshots. Each follower's
  // `Progress` says whether to send, and from which index. Broadcasts visit the followers by
  // ascending id.

  private broadcastAppend(): void {
    for (const progress of this.tracker.ordered) {
      if (progress.id !== this.id) this.sendAppend(progress);
    }
  }

  /**
   * Sends the entries that the follower lacks, or an empty append that carries the commit index.
   */
  private sendAppend(progress: Progress): void {
    this.maybeSendAppend(progress, true);
  }

  /**
   * Returns false if nothing was sent: the follower is paused, or there is nothing new and
   * `ifEmpty` is false.
   */
  private maybeSendAppend(progress: Progress, ifEmpty: boolean): boolean {
    assert(this.state === "StateLeader", "raft: only a leader replicates");
    if (progress.isPaused()) return false;
    const { log } = this;
    const previous = progress.next - 1;
    const logTerm = log.term(previous);
    if (logTerm < 0) return this.maybeSendCompacted(progress);
    let entries: readonly Entry[] | undefined = NO_ENTRIES;
    // With a full window, the append goes without entries. Only responses free the window, so if
    // all appends in flight were lost, nothing would be sent again and the follower would stall
    // although it responds to heartbeats. It accepts or rejects the empty append, and either frees
    // the window.
    if (progress.state !== "StateReplicate" || !progress.inflights.full()) {
      entries = log.entriesFrom(progress.next, this.config.messageBytesMax);
    }
    if (entries === undefined) return this.maybeSendSnapshot(progress);
    if (entries.length === 0 && !ifEmpty) return false;
    this.sendEntries(progress, logTerm, entries);
    return true;
  }

  /** Probes again whether the logs match before `progress.next`. The follower stays paused. */
  private repeatProbe(progress: Progress): void {
    const logTerm = this.log.term(progress.next - 1);
    if (logTerm < 0) this.maybeSendCompacted(progress);
    else this.sendEntries(progress, logTerm, NO_ENTRIES);
  }

  /** Serves a follower whose next entry is compacted. Returns false if nothing was sent. */
  private maybeSendCompacted(progress: Progress): boolean {
    const { compactedEntries, messageBytesMax } = this.config;
    if (compactedEntries === undefined || progress.next > this.log.lastIndex() + 1)
      return this.maybeSendSnapshot(progress);
    if (!progress.recentActive) return false;
    const found = compactedEntries.after(progress.id, progress.next - 1, messageBytesMax);
    if (found === "reading") return false;
    if (found === "unavailable") return this.maybeSendSnapshot(progress);
    const isWindowFull = () =>
      progress.inflights.full() || progress.inflights.count >= compactedEntries.inflightMessagesMax;
    this.sendEntries(
      progress,
      found.term,
      progress.appendPaused || isWindowFull() ? NO_ENTRIES : found.entries,
    );
    progress.appendPaused = progress.state === "StateProbe" || isWindowFull();
    return true;
  }

  /** Continues with a follower that has waited for compacted entries. */
  resumeAppends(id: bigint): void {
    const progress = this.tracker.progressOf(id);
    if (this.state === "StateLeader" && progress !== undefined) this.fillWindow(progress);
  }

  /** The window may have capacity for several appends, since the size of each is limited. */
  private fillWindow(progress: Progress): void {
    let hasSent = true;
    while (hasSent) hasSent = this.maybeSendAppend(progress, false);
  }

  private sendEntries(progress: Progress, logTerm: number, entries: readonly Entry[]): void {
    const { log } = this;
    const message = new Message(MessageType.App, progress.id);
    message.index = progress.next - 1;
    message.logTerm = logTerm;
    message.entries = entries;
    message.commit = log.committed;
    this.send(message);
    progress.sentEntries(entries.length, payloadSizeOf(entries));
    progress.sentCommit = log.committed;
  }

  private maybeSendSnapshot(progress: Progress): boolean {
    const { logger, log, name } = this;
    const to = progress.id.toString(16);
    if (!progress.recentActive) {
      logger.debug(`ignore sending snapshot to ${to} since it is not recently active`);
      return false;
    }
    const snapshot = log.snapshot();
    if (snapshot === undefined) {
      logger.debug(`${name} failed to send snapshot to ${to} because snapshot is temporarily unavailable`);
      return false;
    }
    this.startSnapshot(progress, snapshot);
    return true;
  }

  private startSnapshot(progress: Progress, snapshot: Snapshot): void {
    const { logger, log, name } = this;
    const { index, term } = snapshot.metadata;
    if (index === 0) panic(logger, "need non-empty snapshot");
    const to = progress.id.toString(16);
    const own = `${name} [firstindex: ${log.firstIndex()}, commit: ${log.committed}]`;
    logger.debug(`${own} sent snapshot[index: ${index}, term: ${term}] to ${to} [${progress.describe()}]`);
    progress.becomeSnapshot(index);
    logger.debug(`${name} paused sending replication messages to ${to} [${progress.describe()}]`);
    const message = new Message(MessageType.Snap, progress.id);
    message.snapshot = snapshot;
    this.send(message);
  }

  private broadcastHeartbeat(): void {
    assert(this.state === "StateLeader", "raft: only a leader sends heartbeats");
    const context = this.reads.heartbeatContext();
    for (const progress of this.tracker.ordered) {
      if (progress.id !== this.id) this.sendHeartbeat(progress, context);
    }
  }

  private sendHeartbeat(progress: Progress, context: Uint8Array | undefined): void {
    const message = new Message(MessageType.Heartbeat, progress.id);
    // The follower must not commit beyond what is known to match.
    const commit = Math.min(progress.match, this.log.committed);
    message.commit = commit;
    message.context = context;
    this.send(message);
    progress.sentCommit = commit;
  }

  /**
   * Instructs the target of a leadership transfer, which has the whole log, to start an election at
   * once.
   */
  private sendTimeoutNow(to: bigint): void {
    this.send(new Message(MessageType.TimeoutNow, to));
  }

  // ---- leader: ReadIndex ------------------------------------------------------------------------
  // Linearizable reads at the leader. A sole voter responds at once; otherwise a quorum first
  // confirms that it leads.

  /**
   * Before its first commit of the term a leader may not know the newest commit index. That also
   * holds for a sole voter, whose disk may have missed the last commit index before a restart.
   * Upstream responds at once there, and so can serve a stale read.
   */
  private onReadRequest(request: Message): void {
    if (this.hasCommittedInTerm()) this.startRead(request);
    else this.postponedReads.push(request);
  }

  private startRead(request: Message): void {
    assert(this.state === "StateLeader", "raft: only a leader confirms reads");
    assert(this.hasCommittedInTerm(), "raft: a read index needs a commit in the current term");
    if (this.config.readOnly === "lease-based" || this.decidesAlone()) {
      this.respondToRead(request, this.log.committed);
      return;
    }
    this.reads.add(request, this.log.committed, this.id);
    this.broadcastHeartbeat();
  }

  /**
   * A removed leader can see a single voter too: another member, which can lead without its
   * knowledge.
   */
  private decidesAlone(): boolean {
    const {
      tracker: { config },
      id,
    } = this;
    return isSingleton(config) && isVoter(config, id);
  }

  /**
   * Call when the commit index has moved. The first commit of the term releases the reads that
   * arrived before it.
   */
  private releasePostponedReads(): void {
    if (this.postponedReads.length === 0) return;
    if (!this.hasCommittedInTerm()) {
      this.logger.error("pending MsgReadIndex should be released only after first commit in current term");
      return;
    }
    const requests = this.postponedReads;
    this.postponedReads = [];
    for (const request of requests) this.startRead(request);
  }

  private onReadConfirmation(from: bigint, context: Uint8Array): void {
    this.reads.acknowledge(from, context);
    for (const { message, commit } of this.reads.takeConfirmed(this.tracker.config)) {
      this.respondToRead(message, commit);
    }
  }

  private respondToRead(request: Message, index: number): void {
    if (request.from === NONE || request.from === this.id) {
      this.readStates.push({ index, context: request.entries[0]?.data });
      return;
    }
    const response = new Message(MessageType.ReadIndexResp, request.from);
    response.index = index;
    response.entries = request.entries;
    this.send(response);
  }

  // ---- configuration changes --------------------------------------------------------------------
  // Configurations take effect here: when a change is applied, and when a snapshot or a restart
  // brings one.

  /** Call when the entry with `change` is applied. The new configuration holds from now on. */
  applyConfChange(change: ConfChangeV2): ConfState {
    const outcome = new Changer(this.tracker, this.log.lastIndex()).apply(change);
    if (!outcome.ok) this.logger.fatal(outcome.rejection);
    assert(outcome.ok, "raft: a committed configuration change cannot be applied");
    return this.switchToConfiguration(outcome.config, outcome.progress);
  }

  private switchToConfiguration(config: Configuration, progress: ProgressMap): ConfState {
    this.tracker.switchTo(config, progress);
    this.logger.info(`${this.name} switched to configuration ${describeConfiguration(config)}`);
    const own = progress.get(this.id);
    this.isLearner = own?.isLearner ?? false;
    if (this.state === "StateLeader") this.leadConfiguration(own !== undefined && !own.isLearner);
    return confStateOf(config);
  }

  private leadConfiguration(stillVoter: boolean): void {
    const { config } = this.tracker;
    if (!stillVoter) {
      // Otherwise it keeps leading without counting itself, until another member is elected.
      if (this.config.stepDownOnRemoval) this.becomeFollower(this.term, NONE);
      return;
    }
    if (config.incoming.size === 0) return;
    // The quorum may be smaller now, and a new member may need entries.
    const hasCommitted = this.maybeCommit();
    if (hasCommitted) {
      this.broadcastAppend();
    } else {
      for (const progress of this.tracker.ordered) {
        if (progress.id !== this.id) this.maybeSendAppend(progress, false);
      }
    }
    if (this.leadTransferee !== NONE && !isVoter(config, this.leadTransferee)) this.leadTransferee = NONE;
  }

  private hasUnappliedConfChange(): boolean {
    const { log, logger } = this;
    for (let lo = log.applied + 1; lo <= log.committed; ) {
      const page = log.slice(lo, log.committed + 1, log.applyingBytesMax);
      if (page === undefined) panic(logger, "committed entries are compacted before they are applied");
      for (const entry of page) if (entry.type !== EntryType.Normal) return true;
      lo += page.length;
    }
    return false;
  }

  /**
   * If a joint configuration was entered with `autoLeave`, the leader proposes to leave it once it
   * is applied.
   */
  private maybeLeaveJoint(): void {
    const { config } = this.tracker;
    if (!config.autoLeave || this.state !== "StateLeader" || this.log.applied < this.pendingConfIndex) return;
    const proposal = new Message(MessageType.Prop);
    // A change without payload means: leave the joint configuration.
    proposal.entries = [new Entry(EntryType.ConfChangeV2, 0, 0, undefined)];
    const rejection = this.step(proposal);
    const what = `initiating automatic transition out of joint configuration ${describeConfiguration(config)}`;
    if (rejection === undefined) this.logger.info(what);
    else this.logger.debug(`not ${what}: ${rejection}`);
  }

  // ---- storage responses ------------------------------------------------------------------------
  // What this member's own storage reports: entries and snapshots are on disk, or are applied.

  private onStorageAppended(message: Message): void {
    if (message.index !== 0) this.log.unstable.stableTo(message.logTerm, message.index);
    if (message.snapshot !== undefined) this.onSnapshotStored(message.snapshot);
  }

  /**
   * Entries written for an earlier term may since have been overwritten by a write that is still
   * in flight, even if they look the same. Only the write of this term proves that they are stable.
   * A snapshot is committed and never overwritten.
   */
  private onOldStorageAppended(message: Message): void {
    if (message.index !== 0) {
      const what = "ignored entry appends from a MsgStorageAppendResp message with lower term";
      this.logger.info(`${this.name} [term: ${this.term}] ${what} [term: ${message.term}]`);
    }
    if (message.snapshot !== undefined) this.onSnapshotStored(message.snapshot);
  }

  private onStorageApplied({ entries }: Message): void {
    if (entries.length === 0) return;
    this.appliedTo(entries[entries.length - 1]!.index, encodedSizeOf(entries));
    this.uncommittedBytes = Math.max(0, this.uncommittedBytes - payloadSizeOf(entries));
  }

  /** A stored snapshot is also applied: it contains the state. */
  private onSnapshotStored(snapshot: Snapshot): void {
    const { index } = snapshot.metadata;
    this.log.unstable.stableSnapshotTo(index);
    this.appliedTo(index, 0);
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
 * Most queues hold one message. A literal reserves capacity for one, `push` on an empty array for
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

function isTransfer(message: Message): boolean {
  const { context } = message;
  return context !== undefined && context.length > 0 && Buffer.compare(context, CAMPAIGN_TRANSFER) === 0;
}

function comesFromLeader(type: MessageType): boolean {
  return type === MessageType.App || type === MessageType.Heartbeat || type === MessageType.Snap;
}

function changeOf(entry: Entry): ConfChangeV2 {
  const data = entry.data ?? NO_PAYLOAD;
  return entry.type === EntryType.ConfChange
    ? asConfChangeV2(decodeConfChange(data))
    : decodeConfChangeV2(data);
}
