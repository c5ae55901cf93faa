/**
 * One member, as a state machine: the host calls `step(event)`, and then executes `effects`. The
 * same events lead to the same effects, in the server and in the simulator. The services ask it for
 * the parts of its state, and send it requests.
 *
 * The parts of a member are connected in `member-core.ts`, and its turns are in `turn-loop.ts`.
 *
 * Not responsible for: sockets, files, threads and clocks (the host), and the meaning of requests
 * (services and applier).
 */

import type { Clock } from "@etcd-ts/base";
import type { KeyValueStore, LastCheckpoint } from "@etcd-ts/mvcc";
import { type Entry, ERRORS, type Status } from "@etcd-ts/proto";
import type { Backend } from "@etcd-ts/storage";
import type { AlarmStore } from "../alarm/alarm-store.ts";
import { reportedQuota } from "../apply/quota.ts";
import type { Headers } from "../apply/responses.ts";
import type { AuthStore } from "../auth/auth-store.ts";
import type { Logins } from "../auth/logins.ts";
import type { StorageJobs } from "../disk/storage-jobs.ts";
import type { LeaderForwarder } from "../leader/leader-forwarder.ts";
import type { LeaderMonitor } from "../leader/leader-monitor.ts";
import type { Leadership } from "../leader/leadership.ts";
import type { Lessor } from "../lease/lessor.ts";
import type { DatabaseSizes, MemberLogger } from "../log/member-logger.ts";
import type { SlowRequests } from "../log/slow-requests.ts";
import type { Membership } from "../membership/membership.ts";
import type { ServerMetrics } from "../metrics/server-metrics.ts";
import type { MembershipChange } from "../proposal/membership-changes.ts";
import type { Proposal } from "../proposal/proposal.ts";
import type { Read } from "../read/read.ts";
import type { WatchHub } from "../watch/watch-hub.ts";
import type { Effects, MemberEvent } from "./events.ts";
import { MemberCore, type MemberParts } from "./member-core.ts";
import type { MemberOptions } from "./member-options.ts";
import type { RaftStatus } from "./raft-driver.ts";
import type { MemberStatus, ServedMember } from "./served-member.ts";
import type { StateContents } from "./state-machine.ts";
import { TurnLoop } from "./turn-loop.ts";

export class Member implements ServedMember {
  /** For the simulator, which observes and disturbs it. */
  readonly core: MemberCore;
  private readonly loop: TurnLoop;
  readonly id: bigint;
  readonly maxRequestBytes: number;
  readonly options: MemberOptions;
  readonly requestTimeoutMs: number;
  readonly effects: Effects;
  readonly clock: Clock;
  readonly metrics: ServerMetrics;
  readonly memberLogger: MemberLogger;
  readonly slow: SlowRequests | undefined;
  readonly watches: WatchHub;
  readonly jobs: StorageJobs;
  readonly leadership: Leadership;
  readonly forwarder: LeaderForwarder;
  readonly leaderMonitor: LeaderMonitor;

  constructor(options: MemberOptions, parts: MemberParts) {
    const core = new MemberCore(options, parts);
    this.core = core;
    this.loop = new TurnLoop(core);
    this.id = core.id;
    this.maxRequestBytes = core.maxRequestBytes;
    this.options = options;
    this.requestTimeoutMs = core.requestTimeoutMs;
    this.effects = core.effects;
    this.clock = core.clock;
    this.metrics = core.metrics;
    this.memberLogger = core.memberLogger;
    this.slow = core.slow;
    this.watches = core.watches;
    this.jobs = core.jobs;
    this.leadership = core.leadership;
    this.forwarder = core.forwarder;
    this.leaderMonitor = core.leaderMonitor;
  }

  // ---- for the host -----------------------------------------------------------------------------

  step(event: MemberEvent, nowMs: number): void {
    this.loop.step(event, nowMs);
  }

  /** Must be called once in the lifetime of a member that begins a new cluster. */
  applyFirst(): void {
    this.loop.applyFirst();
  }

  /**
   * Sets the function that sees each entry directly after it is applied. It must change nothing.
   * Indexes jump when the member receives a snapshot.
   */
  observeApplied(observer: (entry: Entry) => void): void {
    this.core.appliedObserver = observer;
  }

  /** Returns the contents of the last index checkpoint, if one is needed. */
  stop(): LastCheckpoint | undefined {
    return this.loop.stop();
  }

  // ---- requests ---------------------------------------------------------------------------------

  propose(proposal: Proposal): void {
    this.core.propose(proposal);
  }

  read(read: Read): void {
    this.core.read(read);
  }

  /** Continues a suspended read. It has already passed the barrier. */
  resumeRead(read: Read): void {
    this.core.reads.resume(read);
  }

  atTurnEnd(then: () => void): void {
    this.loop.atTurnEnd(then);
  }

  changeMembership(change: MembershipChange): void {
    if (this.core.isStopped) return change.waiter.onRejected(ERRORS.stopped);
    this.core.writes.addChange(change);
  }

  /** Raises this member's NOSPACE alarm, then calls `then`. */
  raiseNoSpace(then: () => void): void {
    this.core.raiseNoSpace(then);
  }

  /** An unused positive id for a lease whose client did not choose one. */
  newLeaseId(): bigint {
    const { ids } = this.core;
    const positive = (1n << 63n) - 1n;
    for (;;) {
      const id = ids.whole(ids.next()) & positive;
      if (id !== 0n && !this.lessor.exists(id)) return id;
    }
  }

  /** `onEnd` gets undefined if the target leads, or else the error. */
  moveLeader(target: bigint, onEnd: (error: Status | undefined) => void): void {
    const { raft, leaderTransfers, nowMs } = this.core;
    const member = this.membership.get(target);
    if (!this.isLeader) return onEnd(ERRORS.notLeader);
    if (member === undefined || member.isLearner) return onEnd(ERRORS.badLeaderTransferee);
    if (target === this.id) return onEnd(undefined);
    if (!raft.isTransferringLeadership) this.core.writes.flush();
    raft.transferLeader(target);
    leaderTransfers.add({ target, startedAtMs: nowMs, onEnd });
  }

  // ---- the replicated state; another state machine can replace it, so read it anew at each use --

  get store(): KeyValueStore {
    return this.core.state.store;
  }

  get lessor(): Lessor {
    return this.core.state.lessor;
  }

  get alarms(): AlarmStore {
    return this.core.state.alarms;
  }

  get auth(): AuthStore {
    return this.core.state.auth;
  }

  get logins(): Logins {
    return this.core.state.logins;
  }

  get membership(): Membership {
    return this.core.state.membership;
  }

  get backend(): Backend {
    return this.core.state.backend;
  }

  get headers(): Headers {
    return this.core.state.headers;
  }

  /** What the database file contains. The member may have applied more. */
  get committed(): StateContents {
    return this.core.state.committed;
  }

  hasQuotaFor(cost: number): boolean {
    return this.core.state.hasQuotaFor(cost);
  }

  databaseSizes(): DatabaseSizes {
    return this.core.state.databaseSizes();
  }

  // ---- status -----------------------------------------------------------------------------------

  get nowMs(): number {
    return this.core.nowMs;
  }

  get isLeader(): boolean {
    return this.core.raft.isLeader;
  }

  get hasLeader(): boolean {
    return this.core.raft.leader !== 0n;
  }

  get isLearner(): boolean {
    return this.membership.get(this.id)?.isLearner === true;
  }

  /**
   * Whether clients can be served: the cluster knows the member's name and URLs, and the log has
   * the required snapshot.
   */
  get isPublished(): boolean {
    return this.core.publication.done && this.core.state.snapshots.isRecent;
  }

  get status(): MemberStatus {
    const { raft, state, options } = this.core;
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
    return this.core.raft.status();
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
    return this.core.reachable.forMs(member, this.nowMs);
  }

  /** The best next leader: the voter that this member could reach for the longest time. */
  successor(): bigint | undefined {
    return this.core.reachable.longest(this.membership.voters());
  }

  /** Number of proposals of this member without a response. */
  get pendingProposals(): number {
    return this.core.writes.pendingCount;
  }

  get openDatabaseReaders(): number {
    return this.backend.openReaders;
  }
}
