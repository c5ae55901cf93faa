/**
 * One member: its parts, how they are connected, and the requests that it takes. It is a state
 * machine: the host passes events to its `TurnLoop`, and then executes `effects`. The same events
 * lead to the same effects, in the server and in the simulator. Services see only a `ServedMember`.
 *
 * Not responsible for: sockets, files, threads and clocks (the host), and the meaning of requests
 * (services and applier).
 */

import {
  assert,
  type Clock,
  currentActivity,
  FROZEN_CLOCK,
  type Random,
  SILENT_LOGGER,
  withActivity,
} from "@etcd-ts/base";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import {
  type ConfChange,
  type ConfState,
  type Entry,
  ERRORS,
  type Message,
  type Status,
} from "@etcd-ts/proto";
import type { CompactedEntries, Logger as RaftLogger, ReadState } from "@etcd-ts/raft";
import type { Backend, FetchIds } from "@etcd-ts/storage";
import type { AlarmStore } from "../alarm/alarm-store.ts";
import { effectiveQuota, reportedQuota } from "../apply/quota.ts";
import type { Headers } from "../apply/responses.ts";
import { settleWithError } from "../apply/settle.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Logins } from "../auth/logins.ts";
import type { SnapshotRecord } from "../disk/log-records.ts";
import { StorageJobs } from "../disk/storage-jobs.ts";
import { ContentionDetector } from "../leader/contention-detector.ts";
import { ElectionPolicy } from "../leader/election-policy.ts";
import { ExpiryClock } from "../leader/expiry-clock.ts";
import { LeaderDuties } from "../leader/leader-duties.ts";
import { LeaderForwarder } from "../leader/leader-forwarder.ts";
import { LeaderMonitor } from "../leader/leader-monitor.ts";
import { LeaderTransfers } from "../leader/leader-transfers.ts";
import { Leadership } from "../leader/leadership.ts";
import { PeerCalls, type PeerRequest, type PeerResponse } from "../leader/peer-calls.ts";
import type { Lessor } from "../lease/lessor.ts";
import { requestTimeoutMs } from "../limits.ts";
import { type DatabaseSizes, MemberLogger, raftLoggerOf } from "../log/member-logger.ts";
import type { SlowRequests } from "../log/slow-requests.ts";
import type { Membership } from "../membership/membership.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ChangeWaiter, MembershipChange } from "../proposal/membership-changes.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { RequestIds } from "../proposal/request-ids.ts";
import type { Read } from "../read/read.ts";
import { ReadPath } from "../read/read-path.ts";
import { WatchHub } from "../watch/watch-hub.ts";
import { CatchUps } from "./catch-ups.ts";
import { type Effects, newEffects, type ReceivedDatabase } from "./events.ts";
import type { MemberOptions } from "./member-options.ts";
import { Publication } from "./publication.ts";
import { RaftDriver, type RaftSink, type RaftStart, type RaftStatus } from "./raft-driver.ts";
import { ReachableMembers } from "./reachable-members.ts";
import { SnapshotInstall } from "./snapshot-install.ts";
import { SnapshotTransfers } from "./snapshot-transfers.ts";
import { SpaceAlarm } from "./space-alarm.ts";
import { type RestoredState, type StateContents, type StateContext, StateMachine } from "./state-machine.ts";
import { WritePath } from "./write-path.ts";

/** A batch is encoded in one turn, while everything else waits. */
const APPEND_BYTES_MAX = 1024 * 1024;

/** Parts that are created or restored before the member starts. */
export interface MemberParts {
  readonly raft: RaftStart;
  readonly state: RestoredState;
  /** Restores the state from a database that a leader has sent. */
  readonly restore: (received: ReceivedDatabase, fetchIds: FetchIds) => RestoredState;
  /** Clients are served only after a snapshot at or after this index. 0: none is needed. */
  readonly snapshotIndexMin: number;
}

/** The member's state at one moment. */
export interface MemberStatus {
  readonly leader: bigint;
  readonly term: number;
  readonly committedIndex: number;
  readonly appliedIndex: number;
  readonly databaseBytes: number;
  readonly databaseBytesInUse: number;
  readonly quotaBytes: number;
  readonly storageVersion: string;
}

export class Member implements RaftSink, StateContext {
  readonly id: bigint;
  readonly options: MemberOptions;
  readonly maxRequestBytes: number;
  readonly appendBytesMax: number;
  readonly electionMs: number;
  /** The longest time that a request may take. */
  readonly requestTimeoutMs: number;
  readonly effects: Effects = newEffects();
  readonly metrics: ServerMetrics;
  readonly memberLogger: MemberLogger;
  readonly slow: SlowRequests | undefined;
  readonly raftLogger: RaftLogger;
  readonly clock: Clock;
  /** The host's clock at the last event with a time. It is exact at the end of a turn. */
  nowMs = 0;
  isStopped = false;
  appliedObserver: StateContext["appliedObserver"] = undefined;
  /** The callbacks of {@link atTurnEnd}, which the turn loop takes and runs. */
  turnTasks: (() => void)[] = [];

  /** A database from the leader replaces the state machine, so read it again at each use. */
  state: StateMachine;
  readonly snapshotInstall = new SnapshotInstall(this.effects.commands);
  readonly raft: RaftDriver;
  readonly ids: RequestIds;
  readonly writes: WritePath;
  readonly reads: ReadPath;
  readonly watches: WatchHub;
  /** Runs long work on committed pages. */
  readonly jobs: StorageJobs;
  readonly peerCalls = new PeerCalls((call) => this.effects.peerCalls.push(call));
  readonly reachable = new ReachableMembers();
  readonly transfers: SnapshotTransfers;
  readonly catchUps: CatchUps;
  readonly compactedEntries: CompactedEntries | undefined;
  readonly publication: Publication;
  readonly heartbeats: ContentionDetector;
  readonly elections: ElectionPolicy;
  readonly leadership: Leadership;
  readonly expiryClock = new ExpiryClock(this);
  /** Runs work that only the leader can do. */
  readonly forwarder: LeaderForwarder;
  readonly leaderDuties: LeaderDuties;
  readonly leaderMonitor: LeaderMonitor;
  readonly leaderTransfers: LeaderTransfers;
  readonly spaceAlarm: SpaceAlarm;
  private readonly random: Random;
  private readonly restore: MemberParts["restore"];

  constructor(options: MemberOptions, parts: MemberParts) {
    const { heartbeatMs, name, clientUrls, clock = FROZEN_CLOCK, logger = SILENT_LOGGER } = options;
    const { memberId: id, random, electionTicks, snapshot } = parts.raft;
    this.id = id;
    this.options = options;
    // Nothing else of `parts` may be kept: it would hold the first state and the log's entries.
    this.random = random;
    this.restore = parts.restore;
    this.maxRequestBytes = options.maxRequestBytes;
    this.appendBytesMax = options.appendBytesMax ?? APPEND_BYTES_MAX;
    this.electionMs = electionTicks * heartbeatMs;
    this.requestTimeoutMs = requestTimeoutMs(this.electionMs);
    this.clock = clock;
    this.metrics = new ServerMetrics(clock);
    this.slow = options.slow;
    this.memberLogger = new MemberLogger(logger, id, options.clusterId, options.databasePath);
    this.raftLogger = raftLoggerOf(logger);
    this.ids = new RequestIds(id, random);
    const start = { ...snapshot, snapshotIndexMin: parts.snapshotIndexMin };
    this.state = new StateMachine(options, parts.state, start, this);
    this.metrics.authRevision = () => this.state.auth.revision;
    const { catchUpMode = "off", quotaBackendBytes } = options;
    this.catchUps = new CatchUps(this, catchUpMode, effectiveQuota(quotaBackendBytes));
    this.compactedEntries = catchUpMode === "off" ? undefined : this.catchUps;
    this.raft = new RaftDriver(parts.raft, this);
    this.writes = new WritePath(this, this.electionMs);
    this.reads = new ReadPath(this);
    this.jobs = this.storageJobs();
    this.transfers = new SnapshotTransfers(this);
    this.spaceAlarm = new SpaceAlarm(id, (proposal) => this.propose(proposal));
    this.publication = new Publication({ memberId: id, name, clientUrls });
    this.heartbeats = new ContentionDetector(heartbeatMs, (to, exceededMs) => {
      this.metrics.heartbeatSendFailures++;
      this.memberLogger.heartbeatLate(to, heartbeatMs, exceededMs);
    });
    this.elections = new ElectionPolicy(this);
    this.leadership = new Leadership(this, heartbeatMs);
    this.forwarder = new LeaderForwarder(this, this.requestTimeoutMs);
    this.leaderDuties = new LeaderDuties(this, {
      earlyElection: options.earlyElection === true,
      downgradeCheckMs: options.downgradeCheckMs,
      autoCompaction: options.autoCompaction ?? { kind: "off" },
      logger,
    });
    this.leaderMonitor = new LeaderMonitor(this.electionMs);
    this.leaderTransfers = new LeaderTransfers(this.requestTimeoutMs);
    this.watches = new WatchHub({
      state: this,
      random,
      progressIntervalMs: options.watchProgressIntervalMs,
      maxRequestBytes: options.maxRequestBytes,
      histograms: this.metrics,
      spareBytes: options.uncommittedBytesMax,
      wake: () => this.wake(),
    });
  }

  private storageJobs(): StorageJobs {
    const member = this;
    return new StorageJobs({
      commands: this.effects.commands,
      get backend() {
        return member.backend;
      },
      get committedRevision() {
        return member.committed.revision;
      },
      get nowMs() {
        return member.nowMs;
      },
      onSlowSnapshot: (takingMs, bytes) => this.memberLogger.snapshotIsSlow(takingMs, bytes),
      whenAllIsCommitted: (then) => this.state.persistence.whenAllCommitted(then),
      whenAllIsCompacted: (then) => this.state.afterCompactions(then),
    });
  }

  // ---- requests ---------------------------------------------------------------------------------

  propose(proposal: Proposal): void {
    if (this.isStopped) settleWithError(proposal, ERRORS.stopped);
    else this.writes.add(proposal);
  }

  read(read: Read): void {
    if (this.isStopped) return read.fail(ERRORS.stopped);
    read.arrivedAtMs = this.arrivalMs;
    this.reads.add(read);
  }

  /** Continues a suspended read. It has already passed the barrier. */
  resumeRead(read: Read): void {
    this.reads.resume(read);
  }

  /** Runs `then` at the end of this turn, or of the next turn if this one is ending. */
  atTurnEnd(then: () => void): void {
    const activity = currentActivity();
    this.turnTasks.push(() => withActivity(activity, then));
  }

  changeMembership(change: MembershipChange): void {
    if (this.isStopped) return change.waiter.onRejected(ERRORS.stopped);
    this.writes.addChange(change);
  }

  /** Raises this member's NOSPACE alarm, then calls `then`. */
  raiseNoSpace(then: () => void): void {
    this.spaceAlarm.raise(then);
  }

  /** An unused positive id for a lease whose client did not choose one. */
  newLeaseId(): bigint {
    const { ids } = this;
    const positive = (1n << 63n) - 1n;
    for (;;) {
      const id = ids.whole(ids.next()) & positive;
      if (id !== 0n && !this.lessor.exists(id)) return id;
    }
  }

  /** `onEnd` gets undefined if the target leads, or else the error. */
  moveLeader(target: bigint, onEnd: (error: Status | undefined) => void): void {
    const { raft, leaderTransfers, nowMs } = this;
    const member = this.membership.get(target);
    if (!this.isLeader) return onEnd(ERRORS.notLeader);
    if (member === undefined || member.isLearner) return onEnd(ERRORS.badLeaderTransferee);
    if (target === this.id) return onEnd(undefined);
    if (!raft.isTransferringLeadership) this.writes.flush();
    raft.transferLeader(target);
    leaderTransfers.add({ target, startedAtMs: nowMs, onEnd });
  }

  /**
   * Sets the function that sees each entry directly after it is applied. It must change nothing.
   * Indexes jump when the member receives a snapshot.
   */
  observeApplied(observer: (entry: Entry) => void): void {
    this.appliedObserver = observer;
  }

  /**
   * The time at which a request arrives. `nowMs` can be older: it is the time of the last event.
   */
  get arrivalMs(): number {
    return Math.max(this.nowMs, this.clock.turnMs());
  }

  callPeer(to: bigint, request: PeerRequest, then: (response: PeerResponse) => void): void {
    this.peerCalls.callPeer(to, request, then);
  }

  /** Requests another turn, for work that no event will announce. */
  wake(): void {
    this.effects.again = true;
  }

  // ---- the replicated state; another state machine can replace it, so read it anew at each use --

  get store(): KeyValueStore {
    return this.state.store;
  }

  get lessor(): Lessor {
    return this.state.lessor;
  }

  get alarms(): AlarmStore {
    return this.state.alarms;
  }

  get auth(): AuthStore {
    return this.state.auth;
  }

  get logins(): Logins {
    return this.state.logins;
  }

  get membership(): Membership {
    return this.state.membership;
  }

  get backend(): Backend {
    return this.state.backend;
  }

  get headers(): Headers {
    return this.state.headers;
  }

  /** What the database file contains. The member may have applied more. */
  get committed(): StateContents {
    return this.state.committed;
  }

  hasQuotaFor(cost: number): boolean {
    return this.state.hasQuotaFor(cost);
  }

  databaseSizes(): DatabaseSizes {
    return this.state.databaseSizes();
  }

  // ---- status -----------------------------------------------------------------------------------

  get isLeader(): boolean {
    return this.raft.isLeader;
  }

  get hasLeader(): boolean {
    return this.raft.leader !== 0n;
  }

  get isLearner(): boolean {
    return this.membership.get(this.id)?.isLearner === true;
  }

  /**
   * Whether clients can be served: the cluster knows the member's name and URLs, and the log has
   * the required snapshot.
   */
  get isPublished(): boolean {
    return this.publication.done && this.state.snapshots.isRecent;
  }

  /** Whether the member has stored, acknowledged and applied an entry of the current term. */
  get hasAppliedInTerm(): boolean {
    return this.state.appliedTerm === this.raft.term;
  }

  get status(): MemberStatus {
    const { raft, state, options } = this;
    return {
      leader: raft.leader,
      term: raft.term,
      committedIndex: raft.committedIndex,
      appliedIndex: state.appliedIndex,
      databaseBytes: state.backend.size,
      databaseBytesInUse: state.backend.sizeInUse,
      quotaBytes: reportedQuota(options.quotaBackendBytes),
      storageVersion: state.layout.version,
    };
  }

  /** Raft's own status, for debugging. */
  raftStatus(): RaftStatus {
    return this.raft.status();
  }

  /**
   * The share of the leader's log that a member has, from 0 to 1. Undefined if raft does not know
   * the member, or if this member does not lead.
   */
  shareOfLog(member: bigint): number | undefined {
    const { progress } = this.raftStatus();
    const leader = progress.find(({ id }) => id === this.id);
    const found = progress.find(({ id }) => id === member);
    return leader && found && found.match / Math.max(leader.match, 1);
  }

  /** For how long this member could reach the other one. Undefined if it cannot. */
  reachableForMs(member: bigint): number | undefined {
    return this.reachable.forMs(member, this.nowMs);
  }

  /** The best next leader: the voter that this member could reach for the longest time. */
  successor(): bigint | undefined {
    return this.reachable.longest(this.membership.voters());
  }

  /** Number of proposals of this member without a response. */
  get pendingProposals(): number {
    return this.writes.pendingCount;
  }

  get openDatabaseReaders(): number {
    return this.backend.openReaders;
  }

  get isOnlyVoter(): boolean {
    return this.state.membership.cluster.onlyVoter === this.id;
  }

  /** Checks the invariants of every part, between two steps. Its cost grows with the state. */
  invariants(): void {
    for (const part of [this.raft, this.store, this.backend, this.state.lessor, this.watches])
      part.invariants?.();
  }

  // ---- what raft reports ------------------------------------------------------------------------

  onCommittedEntries(entries: readonly Entry[]): void {
    if (this.snapshotInstall.isAwaited) this.snapshotInstall.keep(entries);
    else this.state.push(entries);
  }

  onReadState(state: ReadState): void {
    this.leadership.onReadState(state);
    this.reads.onReadState(state);
  }

  onHeartbeat(to: bigint): void {
    this.heartbeats.onSent(to, this.nowMs);
  }

  onForwarded(entries: readonly Entry[], term: number): void {
    this.writes.addForwarded(entries, term);
  }

  onSnapshotWanted(message: Message): void {
    const isServedFromWal = this.catchUps.onSnapshot(message.to, message.snapshot!.metadata.index);
    this.transfers.begin(message, isServedFromWal);
  }

  onSnapshotStored(snapshot: SnapshotRecord): void {
    const { index } = snapshot;
    const { snapshots, appliedIndex } = this.state;
    // Raft ignores a snapshot at or below its commit index, which would undo acknowledged writes.
    assert(index > appliedIndex, "an installed snapshot is ahead of the state machine");
    this.memberLogger.applyingSnapshot(snapshot, snapshots.index, appliedIndex);
    this.metrics.snapshotAppliesInFlight = 1;
    this.snapshotInstall.begin(index, this.random.uint32());
  }

  /** Replaces the state machine after the leader's database has replaced this member's. */
  onDatabaseReceived(received: ReceivedDatabase): void {
    const entries = this.snapshotInstall.end(received);
    if (entries === undefined) return;
    const { state: old } = this;
    const { index } = received;
    // `onSnapshotStored` has checked this, and no entry is applied while a database is awaited.
    assert(index > old.appliedIndex, "a received database is ahead of the state machine that it replaces");
    const restored = this.restore(received, old.backend.fetchIds);
    const [revision, ownRevision] = [restored.store.currentRevision, old.store.currentRevision];
    if (revision < ownRevision)
      throw new Error(
        `the leader's database is at revision ${revision}, but this member had reached ${ownRevision}: their histories differ`,
      );
    const start = { index, term: received.opened.term, snapshotIndexMin: 0 };
    this.state = new StateMachine(this.options, restored, start, this);
    const waiters = old.retire();
    this.snapshotInstall.replace(old.backend);
    this.raft.onApplied(index);
    this.state.push(entries);
    this.watches.onStoreReplaced();
    this.reads.restart();
    this.writes.onSnapshotInstalled();
    this.publication.onSnapshotInstalled();
    for (const then of waiters) then();
    this.metrics.snapshotAppliesInFlight = 0;
    this.memberLogger.appliedSnapshot(start);
  }

  // ---- what the applier needs -------------------------------------------------------------------

  proposalOf(idLo: number, idHi: number): Proposal | undefined {
    return this.writes.proposalOf(idLo, idHi);
  }

  takeChange(id: bigint): ChangeWaiter | undefined {
    return this.writes.takeChange(id);
  }

  applyToRaft(change: ConfChange): ConfState {
    return this.raft.applyConfChange(change);
  }

  onNewTerm(term: number): void {
    this.leaderDuties.onNewTerm();
    this.reads.repeatReadIndex();
    if (!this.raft.isLeader || term !== this.raft.term) return;
    this.leadership.onElected(term);
    this.leaderDuties.onElected();
  }
}
