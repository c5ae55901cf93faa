/**
 * Connects raft to the storage, which works asynchronously. Raft's messages to its local threads
 * become appends to the log and entries to apply. When these are done, their responses go back to
 * raft.
 *
 *     propose, step, tick ─> raft ─ ready ─┬─ StorageAppend ─> LogAppend .. log-synced ─> responses
 *                                          ├─ StorageApply ──> entries .... applied ────> response
 *                                          └─ all others ────> peers, at once
 *
 * Invariants: entries enter the in-memory log only when they are durable. Responses that promise
 * durability are sent after their append.
 */

import { assert, EMPTY_BYTES, equalBytes, type Random } from "@etcd-ts/base";
import {
  type ConfChange,
  type ConfState,
  type Entry,
  type HardState,
  Message,
  MessageType,
  type Snapshot,
} from "@etcd-ts/proto";
import {
  type CompactedEntries,
  MemoryStorage,
  type Progress,
  type Logger as RaftLogger,
  type Status as RaftStatus,
  RawNode,
  type ReadState,
} from "@etcd-ts/raft";
import type { WalPosition } from "@etcd-ts/storage";

export type { RaftStatus };

import type { SnapshotRecord } from "../disk/log-records.ts";
import { LOG_BYTES_RETAINED } from "../limits.ts";
import type { MemberLogger } from "../log/member-logger.ts";
import type { WriteTimes } from "../metrics/write-times.ts";
import { AcknowledgementPace } from "./acknowledgement-pace.ts";
import type { Effects } from "./events.ts";
import { LogAppends } from "./log-appends.ts";
import { messageError } from "./received-message.ts";

/** How many applied entries stay in memory if there are no followers. */
const CATCH_UP_ENTRIES_ALONE = 100;
/** Without followers, the log is also trimmed whenever it has grown by this many bytes. */
const CATCH_UP_BYTES_ALONE = 4 * 1024 * 1024;
/** The log is trimmed only when it has this many entries too many. */
const TRIM_ENTRIES_MAX = 1000;
/** The size of the log is measured whenever it has grown by this share of its limit. */
const MEASURE_SHARE = 1 / 8;
const INFLIGHT_MESSAGES_MAX = 512;
/** A follower that catches up slows its leader down when this many full appends are unapplied. */
const BACKLOG_APPENDS_MAX = 32;
/**
 * How long a response counts as contact with its sender. A successor extends leases by two election
 * timeouts (`former-leaders.ts`). The rest allows for the time that the response took.
 */
const CONTACT_ELECTION_TIMEOUTS = 1.5;

/** The contents of the log when a member starts. */
export interface RaftStart {
  readonly memberId: bigint;
  readonly random: Random;
  readonly electionTicks: number;
  readonly preVote: boolean;
  /** `--snapshot-catchup-entries`: how many applied entries stay in memory for slow followers. */
  readonly snapshotCatchupEntries: number;
  /** At most this many bytes of applied entries stay in memory. Default: no limit. */
  readonly logBytesMax?: number | undefined;
  readonly hardState: HardState;
  /**
   * Index and term before the first entry; index 0 if nothing precedes it. The configuration is
   * that of the database, which may be newer: its changes in the log are not applied again.
   */
  readonly snapshot: SnapshotRecord;
  readonly entries: readonly Entry[];
}

/** Receives the driver's output. */
export interface RaftSink {
  readonly nowMs: number;
  readonly electionMs: number;
  readonly appendBytesMax: number;
  readonly raftLogger: RaftLogger;
  readonly effects: Effects;
  readonly metrics: { readonly writes: WriteTimes };
  readonly memberLogger: MemberLogger;
  /** Undefined if followers do not catch up from the WAL. */
  readonly compactedEntries?: CompactedEntries | undefined;
  onCommittedEntries(entries: readonly Entry[]): void;
  onReadState(state: ReadState): void;
  /** Called with proposals that another member has forwarded to this one. `term` may be 0. */
  onForwarded(entries: readonly Entry[], term: number): void;
  /** Called when a heartbeat is sent. */
  onHeartbeat(to: bigint): void;
  /**
   * Called when a follower needs a snapshot because the log no longer reaches back far enough. The
   * snapshot belongs into this message.
   */
  onSnapshotWanted(message: Message): void;
  /**
   * Called when the log begins with a snapshot from the leader. The database must be replaced too.
   */
  onSnapshotStored(snapshot: SnapshotRecord): void;
}

export class RaftDriver {
  /** When the last message from the member that was then the leader arrived. */
  leaderHeardAtMs = Number.NEGATIVE_INFINITY;
  private readonly storage: MemoryStorage;
  private readonly node: RawNode;
  private readonly memberId: bigint;
  private readonly snapshotCatchupEntries: number;
  private readonly logBytesMax: number;
  private readonly pace: AcknowledgementPace;
  private readonly sink: RaftSink;
  private readonly appends: LogAppends;
  /** Entries that were passed on to be applied, in order. `index` is the last one of each group. */
  private readonly applying: { readonly index: number; readonly message: Message }[] = [];
  /** The log need not be trimmed before this index is applied. */
  private nextTrimIndex = 0;
  /** These count the bytes of the entries committed since the log was last trimmed, or measured. */
  private bytesSinceTrim = 0;
  private bytesSinceMeasured = 0;
  /** For each other member, the time and term of its last response to this member as the leader. */
  private readonly respondedAtMs = new Map<bigint, number>();
  private readonly respondedInTerm = new Map<bigint, number>();

  constructor(start: RaftStart, sink: RaftSink) {
    this.memberId = start.memberId;
    this.snapshotCatchupEntries = start.snapshotCatchupEntries;
    this.logBytesMax = start.logBytesMax ?? LOG_BYTES_RETAINED;
    const { compactedEntries } = sink;
    this.pace = new AcknowledgementPace(
      compactedEntries === undefined ? Number.POSITIVE_INFINITY : BACKLOG_APPENDS_MAX * sink.appendBytesMax,
    );
    this.sink = sink;
    this.storage = storageOf(start);
    this.node = new RawNode({
      id: start.memberId,
      storage: this.storage,
      random: start.random,
      electionTicks: start.electionTicks,
      heartbeatTicks: 1,
      asyncStorageWrites: true,
      messageBytesMax: sink.appendBytesMax,
      inflightMessagesMax: INFLIGHT_MESSAGES_MAX,
      checkQuorum: true,
      emptyRepeatedProbes: true,
      compactedEntries,
      preVote: start.preVote,
      applied: start.snapshot.index,
      logger: sink.raftLogger,
    });
    this.appends = new LogAppends(this.node.raft, start.hardState, sink, (message) =>
      this.onAppended(message),
    );
  }

  get leader(): bigint {
    return this.node.raft.lead;
  }

  get isLeader(): boolean {
    return this.leader === this.memberId;
  }

  leadsIn(term: number): boolean {
    return this.isLeader && this.term === term;
  }

  /** Whether the member neither leads nor is a candidate. */
  get isFollower(): boolean {
    return this.node.raft.state === "StateFollower";
  }

  /** Whether the member leads, and is transferring the leadership. */
  get isTransferringLeadership(): boolean {
    return this.node.raft.leadTransferee !== 0n;
  }

  /** Whether the member still leads after a transfer: its target did not respond in time. */
  get hasGivenUpTransfer(): boolean {
    return this.isLeader && !this.isTransferringLeadership;
  }

  /** Whether this member leads and would ignore a configuration change, as one may be unapplied. */
  get hasPendingConfChange(): boolean {
    const { pendingConfIndex, log } = this.node.raft;
    return this.isLeader && pendingConfIndex > log.applied;
  }

  get term(): number {
    return this.node.raft.term;
  }

  get committedIndex(): number {
    return this.node.raft.log.committed;
  }

  /** The entry before the first one in memory. */
  get compacted(): WalPosition {
    const index = this.storage.firstIndex() - 1;
    return { index, term: this.storage.term(index) };
  }

  /** Undefined unless this member leads, and the other one is in its configuration. */
  progressOf(member: bigint): Readonly<Progress> | undefined {
    return this.isLeader ? this.node.raft.tracker.progressOf(member) : undefined;
  }

  logEndsAt(term: number, index: number): boolean {
    const { log } = this.node.raft;
    return log.lastTerm() === term && log.lastIndex() === index;
  }

  /** Whether a log that ends at this entry is recent enough for this member's vote. */
  isUpToDate(term: number, index: number): boolean {
    return this.node.raft.log.isUpToDate(term, index);
  }

  /** Number of appends that are not durable yet. */
  get appendsInFlight(): number {
    return this.appends.inFlight;
  }

  /**
   * Whether the WAL has completed no pending write for half an election timeout. A leader then
   * sends no heartbeats, like an upstream leader during any sync, so that the followers replace it
   * if the stall lasts: it cannot apply entries or expire leases.
   */
  get isLogStalled(): boolean {
    return 2 * this.appends.ticksWithoutProgress > this.node.raft.config.electionTicks;
  }

  /**
   * Whether a quorum has responded to this leader recently. Raft steps down otherwise, after one to
   * two election timeouts. But it counts ticks, which come late under load and not at all while the
   * WAL is stalled.
   */
  get hasQuorumContact(): boolean {
    const { tracker } = this.node.raft;
    const since = this.sink.nowMs - CONTACT_ELECTION_TIMEOUTS * this.sink.electionMs;
    let margin = 0;
    for (const { id, isLearner } of tracker.ordered) {
      if (!isLearner)
        margin += id === this.memberId || (this.respondedAtMs.get(id) ?? since) > since ? 1 : -1;
    }
    return margin > 0;
  }

  hasRespondedInTerm(member: bigint): boolean {
    return this.respondedInTerm.get(member) === this.term;
  }

  /** Number of the last append, and of the last durable one. */
  get lastAppend(): number {
    return this.appends.last;
  }

  get durableAppend(): number {
    return this.appends.durable;
  }

  status(): RaftStatus {
    return this.node.status();
  }

  invariants(): void {
    this.node.invariants();
    this.storage.invariants();
  }

  /**
   * As upstream, a slow sync counts as one tick. Otherwise a stall of shared storage would depose
   * the leader, and candidates would time out before their votes are durable. A leader keeps
   * ticking for as long as it sends heartbeats.
   */
  tick(): void {
    this.appends.onTick();
    const isPaused = this.isLeader ? this.isLogStalled : this.appends.ticksWithoutProgress > 1;
    if (!isPaused) this.node.tick();
  }

  /** Moves the election timer forward, as if this many ticks had passed without a leader. */
  advanceTo(ticks: number): void {
    while (this.node.raft.electionElapsed < ticks) this.node.tick();
  }

  campaign(): void {
    this.node.campaign();
  }

  /** Sends a pre-vote request without becoming a pre-candidate. */
  requestPreVote(to: bigint): void {
    const { log } = this.node.raft;
    const request = new Message(MessageType.PreVote, to);
    request.from = this.memberId;
    request.term = this.term + 1;
    request.logTerm = log.lastTerm();
    request.index = log.lastIndex();
    this.send(request);
  }

  forgetLeader(): void {
    this.node.forgetLeader();
  }

  transferLeader(to: bigint): void {
    this.node.transferLeader(to);
  }

  /**
   * Proposes entries that can enter the log only in the current term. There must be a leader.
   * Returns false if this member leads and raft has dropped them.
   */
  propose(entries: readonly Entry[]): boolean {
    // An upstream member panics if it has to forward a proposal with a term. That term's own leader
    // never has to (`docs/internals/decisions/repeated-proposals.md`).
    assert(this.leader !== 0n, "a proposal goes only to the leader of its term");
    if (this.isLeader) return this.node.proposeEntries(entries) === undefined;
    const proposal = new Message(MessageType.Prop, this.leader, this.memberId);
    proposal.term = this.term;
    proposal.entries = entries;
    this.send(proposal);
    return true;
  }

  /** Appends another member's entries, or forwards them to the leader without a term. */
  proposeForwarded(entries: readonly Entry[]): void {
    this.node.proposeEntries(entries);
  }

  /** Passes a message on. Messages that no member would send are logged and ignored. */
  step(message: Message): void {
    const fault = messageError(message, this.memberId) ?? this.acknowledgementError(message);
    if (fault !== undefined)
      return this.sink.raftLogger.warn(`ignored a message from ${message.from.toString(16)}: ${fault}`);
    if (message.type === MessageType.Prop) return this.sink.onForwarded(message.entries, message.term);
    this.recordResponse(message);
    const committedBefore = this.committedIndex;
    this.node.step(message);
    if (message.from !== this.leader) return;
    this.pace.onLeaderHeard(this.sink.nowMs - this.leaderHeardAtMs);
    this.leaderHeardAtMs = this.sink.nowMs;
    if (message.type === MessageType.App) this.pace.onAppend(message, committedBefore, this.committedIndex);
  }

  /** A member with data from before a restore reports its commit index, which must not count. */
  private acknowledgementError({ type, term, reject, index }: Message): string | undefined {
    if (type !== MessageType.AppResp || reject || !this.leadsIn(term)) return undefined;
    const isBeyondLog = index > this.node.raft.log.lastIndex();
    return isBeyondLog ? `it acknowledges entry ${index}, which this leader does not have` : undefined;
  }

  private recordResponse({ type, term, from }: Message): void {
    if (type !== MessageType.HeartbeatResp && type !== MessageType.AppResp) return;
    if (term !== this.term || this.node.raft.tracker.progressOf(from) === undefined) return;
    this.respondedAtMs.set(from, this.sink.nowMs);
    this.respondedInTerm.set(from, term);
  }

  reportUnreachable(member: bigint): void {
    this.node.reportUnreachable(member);
  }

  reportSnapshot(to: bigint, failed: boolean): void {
    this.node.reportSnapshot(to, failed);
  }

  resumeAppends(member: bigint): void {
    this.node.resumeAppends(member);
  }

  readIndex(context: Uint8Array): void {
    this.node.readIndex(context);
  }

  applyConfChange(change: ConfChange): ConfState {
    return this.node.applyConfChange(change);
  }

  /** Passes on everything that raft has ready. */
  pump(): void {
    this.measureProgress();
    while (this.node.hasReady()) {
      const ready = this.node.ready();
      for (const state of ready.readStates) this.sink.onReadState(state);
      // failpoint: raftBeforeLeaderSend if this.isLeader
      for (const message of ready.messages) this.route(message);
      // failpoint: raftBeforeAdvance
    }
  }

  private measureProgress(): void {
    const { writes } = this.sink.metrics;
    writes.onCommitted(this.committedIndex, this.isLeader);
    if (this.isLeader) writes.onPositions(this.node.raft.tracker.ordered, this.memberId);
  }

  onSynced(sequence: number): void {
    this.appends.onSynced(sequence);
  }

  private onAppended({ snapshot, entries, responses }: Message): void {
    if (snapshot !== undefined) this.onSnapshotStored(snapshot);
    if (entries.length > 0) {
      this.storage.append(entries);
      this.sink.metrics.writes.onDurable(entries.at(-1)!.index);
    }
    for (const response of responses) this.deliver(response);
  }

  /** Called when all entries up to `index` are applied. */
  onApplied(index: number): void {
    assert(index <= this.committedIndex, "only committed entries are applied");
    while (this.applying.length > 0 && this.applying[0]!.index <= index) {
      for (const response of this.applying.shift()!.message.responses) this.deliver(response);
    }
    const acknowledgement = this.pace.onApplied(index);
    if (acknowledgement !== undefined) this.send(acknowledgement);
  }

  /** Writes the commit index when the member stops cleanly. */
  appendHardState(): void {
    this.appends.addHardState();
  }

  /** Records a snapshot of this member whose file is durable. */
  recordSnapshot(snapshot: SnapshotRecord): void {
    // The record contains raft's vote. The append that waits for the vote must come before it.
    this.pump();
    this.appends.addSnapshot(snapshot);
  }

  /**
   * Called when the file of a snapshot is durable. Returns false if it is not the snapshot that the
   * leader sent.
   */
  onLeaderSnapshotSaved(index: number): boolean {
    return this.appends.onLeaderSnapshotSaved(index);
  }

  private onSnapshotStored(snapshot: Snapshot): void {
    // failpoint: raftBeforeApplySnap
    const rejection = this.storage.applySnapshot(snapshot);
    // failpoint: raftAfterApplySnap
    assert(rejection === undefined, "a leader's snapshot is newer than the log");
    this.pace.onSnapshot();
    this.sink.onSnapshotStored(snapshot.metadata);
  }

  /**
   * Removes old entries from memory, from time to time. Entries after `neededIndex` stay. A follower
   * that needs removed entries gets them from the WAL, or else a snapshot at the applied index or
   * later; `confState` returns the configuration for it.
   */
  trimLog(appliedIndex: number, neededIndex: number, isAlone: boolean, confState: () => ConfState): void {
    const target = Math.max(
      this.excessByCount(appliedIndex, neededIndex, isAlone),
      this.excessBySize(neededIndex),
    );
    if (target < this.storage.firstIndex()) return;
    const made = this.storage.createSnapshot(appliedIndex, confState(), undefined);
    assert(typeof made !== "string", "snapshots are made in order");
    this.storage.compact(target);
    this.bytesSinceTrim = 0;
    this.sink.memberLogger.logTrimmed(target);
  }

  /** The index up to which the log has too many entries. 0 if it should not be trimmed now. */
  private excessByCount(appliedIndex: number, neededIndex: number, isAlone: boolean): number {
    const isLarge = isAlone && this.bytesSinceTrim >= CATCH_UP_BYTES_ALONE;
    const kept = isLarge ? 1 : isAlone ? CATCH_UP_ENTRIES_ALONE : this.snapshotCatchupEntries;
    const step = Math.min(kept, TRIM_ENTRIES_MAX);
    // Raft still reads committed entries until it knows that all of them are applied.
    const most = Math.min(appliedIndex - kept, neededIndex, this.node.raft.log.applied);
    if (most - this.storage.firstIndex() < step || (!isLarge && appliedIndex < this.nextTrimIndex)) return 0;
    this.nextTrimIndex = appliedIndex + step;
    return most;
  }

  /** The index up to which the log has too many bytes. */
  private excessBySize(neededIndex: number): number {
    const { logBytesMax } = this;
    if (this.bytesSinceMeasured < MEASURE_SHARE * logBytesMax) return 0;
    this.bytesSinceMeasured = 0;
    return Math.min(this.indexBeyond(logBytesMax, this.node.raft.log.applied), neededIndex);
  }

  /** Counts back from `lastIndex` to the first entry that exceeds `bytes`. 0 if all entries fit. */
  private indexBeyond(bytes: number, lastIndex: number): number {
    const { storage } = this;
    if (lastIndex < storage.firstIndex()) return 0;
    const entries = storage.entries(storage.firstIndex(), lastIndex + 1, Number.POSITIVE_INFINITY)!;
    let total = 0;
    for (let i = entries.length - 1; i >= 0; i--) {
      total += entries[i]!.data?.length ?? 0;
      if (total > bytes) return entries[i]!.index;
    }
    return 0;
  }

  private route(message: Message): void {
    switch (message.type) {
      case MessageType.StorageAppend:
        return this.appends.add(message);
      case MessageType.StorageApply:
        return this.onCommitted(message);
      case MessageType.Snap:
        return this.sink.onSnapshotWanted(message);
      case MessageType.Heartbeat:
        if (this.isLogStalled) return;
        this.sink.onHeartbeat(message.to);
        return this.send(message);
      case MessageType.HeartbeatResp:
        // An upstream leader sends a full probe for each one, so a backlog would multiply itself.
        if (!repeatsHeartbeatResponse(message, this.sink.effects.messages)) this.send(message);
        return;
      default:
        this.send(message);
    }
  }

  private onCommitted(message: Message): void {
    const { entries } = message;
    const { index } = entries.at(-1)!;
    // Otherwise a crash could leave a database that is ahead of its WAL, which no start accepts.
    assert(index <= this.storage.lastIndex(), "an entry is durable in the WAL before it is applied");
    let bytes = 0;
    for (const { data } of entries) bytes += data?.length ?? 0;
    this.bytesSinceTrim += bytes;
    this.bytesSinceMeasured += bytes;
    this.applying.push({ index, message });
    this.sink.onCommittedEntries(entries);
  }

  private deliver(response: Message): void {
    if (response.to === this.memberId) return void this.node.step(response);
    const isHeld = this.pace.maybeHold(response);
    if (!isHeld) this.send(response);
  }

  private send(message: Message): void {
    // failpoint: raftBeforeFollowerSend if !this.isLeader
    this.sink.effects.messages.push(message);
  }
}

/** Whether the last heartbeat response among the unsent messages says the same as this one. */
function repeatsHeartbeatResponse({ to, term, context }: Message, unsent: readonly Message[]): boolean {
  const last = unsent.findLast(({ type }) => type === MessageType.HeartbeatResp);
  return (
    last?.to === to && last.term === term && equalBytes(last.context ?? EMPTY_BYTES, context ?? EMPTY_BYTES)
  );
}

function storageOf(start: RaftStart): MemoryStorage {
  const storage = new MemoryStorage();
  const { index, term, confState } = start.snapshot;
  storage.applySnapshot({ data: undefined, metadata: { index, term, confState } });
  storage.setHardState(start.hardState);
  storage.append(start.entries);
  return storage;
}
