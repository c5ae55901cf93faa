/**
 * The interface of raft for its driver: calls go in, a {@link Ready} comes out. There are two ways
 * to handle it:
 *
 *     synchronous    tick / step / propose ...; while (hasReady()) { handle(ready()); advance(); }
 *     asynchronous   tick / step / propose ...; while (hasReady()) handle(ready().messages);
 *
 * Asynchronous: write each MsgStorageAppend in order of arrival. When it is on disk, send each of
 * its `responses`, or step it if it is for this node. Do the same with each MsgStorageApply once
 * its entries are applied. A restart begins from storage, which must hold everything that was
 * acknowledged in this way. The driver must also follow these rules:
 *
 * - A write is visible in the storage before its MsgStorageAppendResp is stepped.
 * - Entries and arrays that were passed in either direction are never modified.
 * - `applyConfChange` is called before the responses of its MsgStorageApply are stepped. A change
 *   that one member rejects is rejected by all.
 * - A snapshot may overtake entries that were already handed out. Those that it covers are skipped.
 * - `reportSnapshot` is called after a MsgSnap was sent.
 */

import { assert } from "@etcd-ts/base";
import {
  type ConfChange,
  ConfChangeType,
  type ConfChangeV2,
  type ConfState,
  EMPTY_HARD_STATE,
  Entry,
  EntryType,
  encodeConfChange,
  encodeConfChangeV2,
  type HardState,
  isEmptyHardState,
  Message,
  MessageType,
  type Snapshot,
} from "@etcd-ts/proto";
import { asConfChangeV2 } from "../confchange/changer.ts";
import {
  isLocalMessage,
  isLocalTarget,
  isResponseMessage,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  NONE,
} from "../message-kinds.ts";
import { encodedSizeOf } from "../storage/entry-size.ts";
import { confStateOf } from "../tracker/configuration.ts";
import type { Progress } from "../tracker/progress.ts";
import { checkConfig, type RaftConfig } from "./config.ts";
import { type RaftError, STEP_LOCAL_MESSAGE, STEP_PEER_NOT_FOUND } from "./errors.ts";
import { Raft, type RaftState, type ReadState } from "./raft.ts";

/** State that need not survive a crash. */
export interface SoftState {
  readonly lead: bigint;
  readonly state: RaftState;
}

/**
 * Work for the driver.
 *
 * Synchronous: write `hardState`, `entries` and `snapshot` (and sync if `mustSync`), then send
 * `messages`, apply `committedEntries`, and call `advance`.
 *
 * Asynchronous: only `messages` matters. Its MsgStorageAppend and MsgStorageApply hold the same
 * work for the local threads; all other messages may leave at once.
 */
export interface Ready {
  /** Undefined if unchanged. */
  readonly softState: SoftState | undefined;
  /** The hard state is empty if it has not changed. */
  readonly hardState: HardState;
  readonly readStates: readonly ReadState[];
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /** The writes must be on disk before anything that depends on them. */
  readonly mustSync: boolean;
}

export interface Status {
  readonly id: bigint;
  readonly softState: SoftState;
  readonly hardState: HardState;
  readonly applied: number;
  readonly leadTransferee: bigint;
  readonly confState: ConfState;
  /** Copies, ascending by id. Empty unless this member leads. */
  readonly progress: readonly Progress[];
}

/** An initial member of a new cluster. */
export interface Peer {
  readonly id: bigint;
  readonly context: Uint8Array | undefined;
}

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);
const NO_READS: readonly ReadState[] = Object.freeze([]);

export class RawNode {
  /** Callers may inspect the state, but must not change it. */
  readonly raft: Raft;
  private readonly asynchronous: boolean;
  private previousSoftState: SoftState;
  private previousHardState: HardState;
  /** Messages to this node itself, which `advance` delivers. */
  private stepsOnAdvance: Message[] = [];

  constructor(config: RaftConfig) {
    const checked = checkConfig(config);
    this.raft = new Raft(checked);
    this.asynchronous = checked.asyncStorageWrites;
    this.previousSoftState = this.softState();
    this.previousHardState = this.hardState();
  }

  // ---- input ------------------------------------------------------------------------------------

  tick(): void {
    this.raft.tick();
  }

  campaign(): void {
    this.raft.campaignAfterTimeout();
  }

  /** Proposes one entry. If this node leads, `decoded` stays with the entry: see {@link Entry}. */
  propose(data: Uint8Array, decoded?: unknown): RaftError | undefined {
    return this.proposeEntries([new Entry(EntryType.Normal, 0, 0, data, decoded)]);
  }

  /**
   * Proposes many entries as one append: all or none. Unless rejected, the entries and the array
   * belong to raft from now on.
   */
  proposeEntries(entries: readonly Entry[]): RaftError | undefined {
    const message = new Message(MessageType.Prop, NONE, this.raft.id);
    message.entries = entries;
    return this.raft.step(message);
  }

  proposeConfChange(change: ConfChange | ConfChangeV2, decoded?: unknown): RaftError | undefined {
    const message = new Message(MessageType.Prop);
    message.entries = [
      "changes" in change
        ? new Entry(EntryType.ConfChangeV2, 0, 0, encodeConfChangeV2(change), decoded)
        : new Entry(EntryType.ConfChange, 0, 0, encodeConfChange(change), decoded),
    ];
    return this.raft.step(message);
  }

  /** Call when a configuration-change entry is applied. Returns the new configuration. */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    return this.raft.applyConfChange(asConfChangeV2(change));
  }

  /** Handles a message from another member or from a local thread. */
  step(message: Message): RaftError | undefined {
    const { type, from } = message;
    if (!isLocalTarget(from)) {
      if (isLocalMessage(type)) return STEP_LOCAL_MESSAGE;
      if (isResponseMessage(type) && this.raft.tracker.progressOf(from) === undefined)
        return STEP_PEER_NOT_FOUND;
    }
    return this.raft.step(message);
  }

  /**
   * Requests a linearizable read. A `ReadState` with this context is the response; it never comes
   * if the request is lost on its way.
   */
  readIndex(context: Uint8Array): void {
    const message = new Message(MessageType.ReadIndex);
    message.entries = [new Entry(EntryType.Normal, 0, 0, context)];
    this.raft.step(message);
  }

  /** Reports that the last message to `id` could not be sent. */
  reportUnreachable(id: bigint): void {
    this.raft.step(new Message(MessageType.Unreachable, NONE, id));
  }

  /**
   * Reports that the snapshot to `id` was sent or has failed. Required after each MsgSnap: nothing
   * else is sent to `id` until then.
   */
  reportSnapshot(id: bigint, failed: boolean): void {
    const message = new Message(MessageType.SnapStatus, NONE, id);
    message.reject = failed;
    this.raft.step(message);
  }

  /** Call when `CompactedEntries` has finished a read for `id`. */
  resumeAppends(id: bigint): void {
    this.raft.resumeAppends(id);
  }

  transferLeader(to: bigint): void {
    this.raft.step(new Message(MessageType.TransferLeader, NONE, to));
  }

  /**
   * Lets this follower vote before its leader's lease ends. For callers that know that the leader
   * is gone.
   */
  forgetLeader(): void {
    this.raft.step(new Message(MessageType.ForgetLeader));
  }

  /**
   * Starts a new cluster: its members become the first entries of an empty log, already committed.
   */
  bootstrap(peers: readonly Peer[]): void {
    const { raft } = this;
    assert(peers.length > 0, "raft: must provide at least one peer to bootstrap");
    assert(raft.config.storage.lastIndex() === 0, "raft: can't bootstrap a nonempty storage");
    // The first Ready must write everything.
    this.previousHardState = EMPTY_HARD_STATE;
    raft.becomeFollower(1, NONE);
    const changes = peers.map(({ id, context }) => ({
      id: 0n,
      type: ConfChangeType.AddNode,
      nodeId: id,
      context,
    }));
    raft.log.append(changes.map((it, i) => new Entry(EntryType.ConfChange, 1, i + 1, encodeConfChange(it))));
    raft.log.committed = changes.length;
    for (const change of changes) this.applyConfChange(change);
  }

  // ---- output -----------------------------------------------------------------------------------

  hasReady(): boolean {
    const { raft } = this;
    const { log } = raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      log.unstable.hasNextEntries() ||
      log.hasNextCommitted(!this.asynchronous) ||
      log.unstable.nextSnapshot() !== undefined ||
      raft.readStates.length > 0 ||
      this.softStateChanged() ||
      this.hardStateChanged()
    );
  }

  /** Returns the pending work. Raft counts it as handed out from now on. */
  ready(): Ready {
    const { raft } = this;
    const { log } = raft;
    const { unstable } = log;
    const previous = this.previousHardState;
    const entries = unstable.hasNextEntries() ? unstable.nextEntries() : NO_ENTRIES;
    const committedEntries = log.hasNextCommitted(!this.asynchronous)
      ? log.nextCommitted(!this.asynchronous)
      : NO_ENTRIES;
    const work = {
      softState: this.softStateChanged() ? this.softState() : undefined,
      hardState: this.hardStateChanged() ? this.hardState() : EMPTY_HARD_STATE,
      readStates: raft.readStates.length > 0 ? raft.readStates : NO_READS,
      entries,
      snapshot: unstable.nextSnapshot(),
      committedEntries,
      messages: raft.messages,
      mustSync: entries.length > 0 || raft.vote !== previous.vote || raft.term !== previous.term,
    };
    if (this.asynchronous) this.addStorageMessages(work);
    else this.planAdvance(work);
    this.accept(work);
    return work;
  }

  /**
   * Call when the last Ready is written and its committed entries are applied. Synchronous mode
   * only.
   */
  advance(): void {
    assert(!this.asynchronous, "raft: advance is not for asynchronous storage writes");
    const steps = this.stepsOnAdvance;
    this.stepsOnAdvance = [];
    for (const message of steps) this.raft.step(message);
  }

  private accept(ready: Ready): void {
    const { raft } = this;
    if (ready.softState !== undefined) this.previousSoftState = ready.softState;
    if (!isEmptyHardState(ready.hardState)) this.previousHardState = ready.hardState;
    if (raft.readStates.length > 0) raft.readStates = [];
    raft.messages = [];
    if (raft.messagesAfterAppend.length > 0) raft.messagesAfterAppend = [];
    raft.log.unstable.acceptInProgress();
    const { committedEntries } = ready;
    if (committedEntries.length === 0) return;
    const last = committedEntries[committedEntries.length - 1]!.index;
    raft.log.acceptApplying(last, encodedSizeOf(committedEntries), !this.asynchronous);
  }

  // ---- synchronous writing ----------------------------------------------------------------------

  private planAdvance(work: {
    snapshot: Ready["snapshot"];
    committedEntries: readonly Entry[];
    messages: Message[];
  }): void {
    const { raft } = this;
    assert(this.stepsOnAdvance.length === 0, "raft: ready twice without advance");
    for (const message of raft.messagesAfterAppend) {
      (message.to === raft.id ? this.stepsOnAdvance : work.messages).push(message);
    }
    if (this.needsAppendResponse(work.snapshot)) this.stepsOnAdvance.push(this.appendResponse(work.snapshot));
    if (work.committedEntries.length > 0) this.stepsOnAdvance.push(this.applyResponse(work.committedEntries));
  }

  // ---- asynchronous writing ---------------------------------------------------------------------

  private addStorageMessages(work: Ready & { messages: Message[] }): void {
    const { raft } = this;
    const writesState = !isEmptyHardState(work.hardState);
    if (
      work.entries.length > 0 ||
      writesState ||
      work.snapshot !== undefined ||
      raft.messagesAfterAppend.length > 0
    ) {
      work.messages.push(this.storageAppend(work));
    }
    if (work.committedEntries.length > 0) work.messages.push(this.storageApply(work.committedEntries));
  }

  private storageAppend(ready: Ready): Message {
    const { raft } = this;
    const message = new Message(MessageType.StorageAppend, LOCAL_APPEND_THREAD, raft.id);
    message.entries = ready.entries;
    message.term = ready.hardState.term;
    message.vote = ready.hardState.vote;
    message.commit = ready.hardState.commit;
    message.snapshot = ready.snapshot;
    const responses = raft.messagesAfterAppend;
    if (this.needsAppendResponse(ready.snapshot)) responses.push(this.appendResponse(ready.snapshot));
    if (responses.length > 0) message.responses = responses;
    return message;
  }

  private storageApply(entries: readonly Entry[]): Message {
    const message = new Message(MessageType.StorageApply, LOCAL_APPLY_THREAD, this.raft.id);
    message.entries = entries;
    message.responses = [this.applyResponse(entries)];
    return message;
  }

  private needsAppendResponse(snapshot: Ready["snapshot"]): boolean {
    return this.raft.log.unstable.entries.length > 0 || snapshot !== undefined;
  }

  /**
   * Says that the log up to its present end is stable. Sent with each write while anything is
   * unstable: an earlier response may have arrived in a later term and been ignored.
   */
  private appendResponse(snapshot: Ready["snapshot"]): Message {
    const { raft } = this;
    const message = new Message(MessageType.StorageAppendResp, raft.id, LOCAL_APPEND_THREAD);
    message.term = raft.term;
    if (raft.log.unstable.entries.length > 0) {
      message.index = raft.log.lastIndex();
      message.logTerm = raft.log.lastTerm();
    }
    message.snapshot = snapshot;
    return message;
  }

  private applyResponse(entries: readonly Entry[]): Message {
    const message = new Message(MessageType.StorageApplyResp, this.raft.id, LOCAL_APPLY_THREAD);
    message.entries = entries;
    return message;
  }

  // ---- inspection -------------------------------------------------------------------------------

  softState(): SoftState {
    return { lead: this.raft.lead, state: this.raft.state };
  }

  hardState(): HardState {
    return { term: this.raft.term, vote: this.raft.vote, commit: this.raft.log.committed };
  }

  status(): Status {
    const { raft } = this;
    return {
      id: raft.id,
      softState: this.softState(),
      hardState: this.hardState(),
      applied: raft.log.applied,
      leadTransferee: raft.leadTransferee,
      confState: confStateOf(raft.tracker.config),
      progress: raft.state === "StateLeader" ? raft.tracker.ordered.map((it) => it.clone()) : [],
    };
  }

  describe(): string {
    return this.raft.describe();
  }

  invariants(): void {
    this.raft.invariants();
  }

  private softStateChanged(): boolean {
    const { lead, state } = this.previousSoftState;
    return this.raft.lead !== lead || this.raft.state !== state;
  }

  /** A change to the empty state does not count: there is nothing to write. */
  private hardStateChanged(): boolean {
    const { term, vote, commit } = this.previousHardState;
    const { raft } = this;
    if (raft.term === term && raft.vote === vote && raft.log.committed === commit) return false;
    return raft.term !== 0 || raft.vote !== NONE || raft.log.committed !== 0;
  }
}
