/**
 * The parts of a member, and how they are connected. `turn-loop.ts` runs them, and `member.ts` is
 * what services and the host see of them.
 */

import { assert, type Clock, FROZEN_CLOCK, type Random, SILENT_LOGGER } from "@etcd-ts/base";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import { type ConfChange, type ConfState, type Entry, ERRORS, type Message } from "@etcd-ts/proto";
import type { Logger as RaftLogger, ReadState } from "@etcd-ts/raft";
import type { Backend, FetchIds } from "@etcd-ts/storage";
import { settleWithError } from "../apply/settle.ts";
import type { SnapshotRecord } from "../disk/log-records.ts";
import { StorageJobs } from "../disk/storage-jobs.ts";
import { ContentionDetector } from "../leader/contention-detector.ts";
import { EarlyElection } from "../leader/early-election.ts";
import { InitialElection } from "../leader/initial-election.ts";
import { LeaderDuties } from "../leader/leader-duties.ts";
import { LeaderForwarder } from "../leader/leader-forwarder.ts";
import { LeaderMonitor } from "../leader/leader-monitor.ts";
import { LeaderTransfers } from "../leader/leader-transfers.ts";
import { Leadership } from "../leader/leadership.ts";
import { PeerCalls, type PeerRequest, type PeerResponse } from "../leader/peer-calls.ts";
import { requestTimeoutMs } from "../limits.ts";
import { MemberLogger, raftLoggerOf } from "../log/member-logger.ts";
import type { SlowRequests } from "../log/slow-requests.ts";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { ChangeWaiter } from "../proposal/membership-changes.ts";
import type { Proposal } from "../proposal/proposal.ts";
import { RequestIds } from "../proposal/request-ids.ts";
import type { Read } from "../read/read.ts";
import { ReadPath } from "../read/read-path.ts";
import { WatchHub } from "../watch/watch-hub.ts";
import { type Effects, newEffects, type ReceivedDatabase } from "./events.ts";
import type { MemberOptions } from "./member-options.ts";
import { Publication } from "./publication.ts";
import { RaftDriver, type RaftSink, type RaftStart } from "./raft-driver.ts";
import { ReachableMembers } from "./reachable-members.ts";
import { SnapshotInstall } from "./snapshot-install.ts";
import { SnapshotTransfers } from "./snapshot-transfers.ts";
import { SpaceAlarm } from "./space-alarm.ts";
import { type RestoredState, type StateContext, StateMachine } from "./state-machine.ts";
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

export class MemberCore implements RaftSink, StateContext {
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
  /** The host's clock at the last event with a time. */
  nowMs = 0;
  isStopped = false;
  /** Set whenever raft passes on entries or a read state, or wants a snapshot. */
  hasRaftOutput = false;
  appliedObserver: StateContext["appliedObserver"] = undefined;

  /** Replaced when the leader has sent a database. Read it again at each use. */
  state: StateMachine;
  readonly snapshotInstall = new SnapshotInstall(this.effects.commands);
  readonly raft: RaftDriver;
  readonly ids: RequestIds;
  readonly writes: WritePath;
  readonly reads: ReadPath;
  readonly watches: WatchHub;
  readonly jobs: StorageJobs;
  readonly peerCalls = new PeerCalls((call) => this.effects.peerCalls.push(call));
  readonly reachable = new ReachableMembers();
  readonly transfers: SnapshotTransfers;
  readonly publication: Publication;
  readonly heartbeats: ContentionDetector;
  readonly earlyElection: EarlyElection;
  readonly initialElection: InitialElection;
  readonly leadership: Leadership;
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
    this.earlyElection = new EarlyElection(this);
    this.initialElection = new InitialElection(this);
    this.leadership = new Leadership(this, heartbeatMs);
    this.forwarder = new LeaderForwarder(this, this.requestTimeoutMs);
    this.leaderDuties = new LeaderDuties(this, {
      electionMs: this.electionMs,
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
      wake: () => this.wake(),
    });
  }

  private storageJobs(): StorageJobs {
    const core = this;
    return new StorageJobs({
      commands: this.effects.commands,
      get backend() {
        return core.backend;
      },
      get nowMs() {
        return core.nowMs;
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

  /**
   * The time at which a request arrives. `nowMs` can be older: it is the time of the last event.
   */
  get arrivalMs(): number {
    return Math.max(this.nowMs, this.clock.turnMs());
  }

  callPeer(to: bigint, request: PeerRequest, then: (response: PeerResponse) => void): void {
    this.peerCalls.callPeer(to, request, then);
  }

  /** There is work for another turn, which no event will follow. */
  wake(): void {
    this.effects.again = true;
  }

  // ---- state ------------------------------------------------------------------------------------

  get store(): KeyValueStore {
    return this.state.store;
  }

  get backend(): Backend {
    return this.state.backend;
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
    if (!this.snapshotInstall.keep(entries)) this.state.push(entries);
    this.hasRaftOutput = true;
  }

  onReadState(state: ReadState): void {
    this.reads.onReadState(state);
    this.hasRaftOutput = true;
  }

  onHeartbeat(to: bigint): void {
    this.heartbeats.onSent(to, this.nowMs);
  }

  onForwarded(from: bigint, entries: readonly Entry[]): void {
    this.writes.addForwarded(from, entries);
  }

  onSnapshotWanted(message: Message): void {
    this.transfers.begin(message);
    this.hasRaftOutput = true;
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
    this.reads.onNewTerm();
    this.writes.onNewTerm(term);
    if (!this.raft.isLeader || term !== this.raft.term) return;
    this.writes.onElected();
    this.leadership.onElected(term);
    this.leaderDuties.onElected();
  }

  raiseNoSpace(then: () => void): void {
    this.spaceAlarm.raise(then);
  }
}
