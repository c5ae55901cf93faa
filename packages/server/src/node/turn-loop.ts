/**
 * Runs a member: takes its events one by one, and works in turns. In each turn, everything that has
 * arrived is passed on together.
 *
 *     propose ─┐                            ┌─> append ── log-synced ──┐
 *     read ────┼─ turn-end ─> raft ─ ready ─┼─> messages               ├─> raft ─> apply ─> results
 *     message ─┘                            └─> fetch ─── pages ───────┘            │
 *                                                          batch ── committed <─────┘
 *
 * Invariants: a response is sent only after the log is durable up to its entry, because raft passes
 * on only stable entries. Entries are applied in order, completely, and once. A batch closes only
 * between entries, and contains the index of the last one.
 */

import { unreachable } from "@etcd-ts/base";
import type { LastCheckpoint } from "@etcd-ts/mvcc";
import { ERRORS, type Message, MessageType } from "@etcd-ts/proto";
import type { PageNode } from "@etcd-ts/storage";
import type { MemberEvent } from "./events.ts";
import type { Member } from "./member.ts";

/** As upstream, the election timer is advanced only this soon after a start. */
const TICK_ADVANCE_MS = 5000;

export class TurnLoop {
  readonly member: Member;
  /** For how much longer the election timer may be advanced. */
  private advanceLeftMs: number;
  /** The last leader that was logged and counted. `leader` is 0 if there was none. */
  private leaderSeen = { leader: 0n, term: 0 };

  constructor(member: Member) {
    this.member = member;
    this.advanceLeftMs = member.options.initialElectionTickAdvance === false ? 0 : TICK_ADVANCE_MS;
  }

  // ---- events -----------------------------------------------------------------------------------

  step(event: MemberEvent, nowMs: number): void {
    const { member } = this;
    const { state, raft, jobs } = member;
    member.nowMs = nowMs;
    if (member.isStopped) return this.drain(event);
    switch (event.kind) {
      case "turn-end":
        return this.onTurnEnd();
      case "tick":
        return this.onTick();
      case "log-synced":
        return this.onLogSynced(event.sequence);
      case "backend-committed":
        return this.after(() => state.onCommitted(event.report));
      case "moved":
        return this.after(() => member.backend.onMoved(event.report));
      case "pages":
        return this.onPages(event.fetch, event.nodes);
      case "hashed":
        return this.after(() => jobs.onHash(event.job, event.hash));
      case "snapshot-chunk":
        return this.after(() => jobs.onChunk(event.job, event.chunk));
      case "defragmented":
        return this.after(() => jobs.onDefragmented(event.job, event.failure));
      case "snapshot-saved":
        return this.onSnapshotSaved(event.index);
      case "checkpoint-block-written":
        return this.after(() => state.checkpoints.onBlockWritten());
      case "checkpoint-ended":
        return this.after(() => state.checkpoints.onEnd(nowMs));
      case "message":
        return this.onMessage(event.message);
      case "heartbeat":
        return this.onHeartbeat(event.message);
      case "unreachable":
        return raft.reportUnreachable(event.member);
      case "peer-active":
        return this.onPeerActive(event.member, event.isActive);
      case "peer-refused":
        return this.onPeerRefused(event.member);
      case "peer-response":
        return this.after(() => member.peerCalls.onResponse(event.job, event.response));
      case "snapshot-sent":
        member.transfers.onEnd(event.to);
        return this.after(() => raft.reportSnapshot(event.to, event.failed));
      case "database-received":
        return this.after(() => member.onDatabaseReceived(event.received));
      default:
        return unreachable(event);
    }
  }

  private onTurnEnd(): void {
    const { reads, writes, leaderDuties, forwarder, earlyElection, nowMs } = this.member;
    earlyElection.maybeCampaign();
    if (this.member.turnTasks.length > 0) this.runTurnTasks();
    reads.onTurn();
    leaderDuties.maintainLeases();
    forwarder.onTurn();
    writes.propose();
    writes.proposeChange();
    reads.requestReadIndex(nowMs);
    this.pumpAndApply();
  }

  private runTurnTasks(): void {
    const tasks = this.member.turnTasks;
    this.member.turnTasks = [];
    for (const run of tasks) run();
  }

  private onTick(): void {
    const { member } = this;
    const { nowMs, state, raft } = member;
    member.leadership.onTick(nowMs);
    member.forwarder.onTick(nowMs);
    raft.tick();
    this.advanceLeftMs -= member.options.heartbeatMs;
    this.publish();
    member.leaderDuties.onTick();
    member.jobs.onTick(nowMs);
    state.layout.onTick(raft.durableAppend);
    member.leaderTransfers.onTick(nowMs, raft.leader, raft.hasGivenUpTransfer);
    this.expireRequests();
    state.logins.expire(nowMs);
    member.leaderMonitor.onTick(nowMs, raft.leader !== 0n);
    this.onTurnEnd();
  }

  private expireRequests(): void {
    const { nowMs, requestTimeoutMs, writes, reads, metrics } = this.member;
    const beforeMs = nowMs - requestTimeoutMs;
    writes.expire(beforeMs);
    const overdue = reads.takeOverdue(beforeMs);
    if (overdue.length > 0) {
      metrics.readIndexesFailed++;
      metrics.slowReadIndexes++;
    }
    for (const read of overdue) read.fail(ERRORS.timeout);
  }

  private onMessage(message: Message): void {
    const { earlyElection, initialElection, raft } = this.member;
    if (message.type === MessageType.PreVoteResp) return initialElection.onPreVoteResponse(message);
    if (message.type !== MessageType.PreVote) return raft.step(message);
    initialElection.onPreVote(message);
    earlyElection.onPreVote(message);
  }

  /** A turn follows only if raft has more than messages, or something waits for a quorum. */
  private onHeartbeat(message: Message): void {
    const { member } = this;
    member.hasRaftOutput = false;
    member.raft.step(message);
    member.raft.pump();
    if (member.hasRaftOutput || member.raft.leader !== this.leaderSeen.leader || member.forwarder.hasWaiting)
      member.wake();
  }

  private onLogSynced(sequence: number): void {
    const { raft, writes, leaderDuties, earlyElection } = this.member;
    earlyElection.onSynced();
    raft.onSynced(sequence);
    leaderDuties.maintainLeases();
    writes.propose();
    this.pumpAndApply();
  }

  private onPages(fetch: number, nodes: readonly PageNode[]): void {
    const { snapshotInstall, state, watches, reads } = this.member;
    if (!snapshotInstall.onPages(fetch, nodes)) state.onPages(fetch, nodes);
    watches.onPages();
    reads.onPages(fetch);
    this.pumpAndApply();
  }

  private onSnapshotSaved(index: number): void {
    // failpoint: raftBeforeWALSaveSnaphot
    const { raft, state } = this.member;
    if (raft.onLeaderSnapshotSaved(index)) return this.pumpAndApply();
    const snapshot = state.snapshots.end(index);
    if (snapshot !== undefined) raft.recordSnapshot(snapshot);
    this.pumpAndApply();
    if (snapshot !== undefined) state.layout.onSnapshotRecorded(index, raft.lastAppend);
  }

  private onPeerActive(peer: bigint, isActive: boolean): void {
    const { reachable, writes, nowMs, raft } = this.member;
    reachable.onActivity(peer, isActive, nowMs);
    if (!isActive) writes.onConnectionLost(peer);
    this.advanceElectionTicks();
    if (raft.leader === 0n) this.member.wake();
  }

  private onPeerRefused(peer: bigint): void {
    const { options, earlyElection, writes, memberLogger } = this.member;
    if (!options.earlyElection || !earlyElection.onRefused(peer)) return;
    memberLogger.leaderRefusesConnections(peer);
    writes.onLeaderGone(peer);
    this.onTurnEnd();
  }

  /** Handles the result of a storage command, and runs the work that it unblocks. */
  private after(response: () => void): void {
    response();
    this.pumpAndApply();
  }

  // ---- raft and the applier ---------------------------------------------------------------------

  /**
   * Applies the first entries of a new cluster's log, which are committed, before the member stands
   * for election.
   */
  applyFirst(): void {
    this.member.raft.pump();
    this.apply();
  }

  /** Does everything that raft, the applier and the database can do now. */
  private pumpAndApply(): void {
    const { member } = this;
    const { snapshotInstall, watches } = member;
    do {
      member.raft.pump();
      if (member.raft.leader === 0n) this.campaignAlone();
    } while (this.apply());
    if (member.raft.leader === 0n) member.initialElection.maybePoll();
    this.publish();
    member.writes.sweep();
    const { isAwaited } = snapshotInstall;
    if (!isAwaited) member.state.work();
    if (watches.onTurn(member.nowMs)) member.wake();
    if (!isAwaited) member.state.persist();
    this.fetchPages();
    if (this.member.turnTasks.length > 0 || member.writes.hasWork) member.wake();
    snapshotInstall.closeFiles(member.backend);
    member.effects.wakeAtMs = Math.min(
      member.state.nextWakeMs(),
      member.leaderDuties.nextWakeMs(),
      member.earlyElection.dueAtMs,
      watches.nextWakeMs(),
    );
    this.noticeLeader();
  }

  /** Applies a slice. Returns whether raft may have more entries because of it. */
  private apply(): boolean {
    const { state, raft, snapshotInstall, transfers, reads, metrics } = this.member;
    if (snapshotInstall.isAwaited) return false;
    const before = state.appliedIndex;
    const progress = state.apply();
    const { appliedIndex } = state;
    if (appliedIndex === before) return false;
    raft.onApplied(appliedIndex);
    metrics.writes.onApplied(appliedIndex);
    state.logins.onApplied(appliedIndex);
    raft.trimLog(appliedIndex, transfers.neededIndex, state.membership.cluster.isAlone, state.confState);
    reads.onApplied();
    return progress === "idle";
  }

  private fetchPages(): void {
    const { state, watches, reads, backend, effects } = this.member;
    const isWaiting = state.waitsForPages || watches.waitsForPages || reads.waitsForPages;
    if (!isWaiting || effects.fetch !== undefined) return;
    const fetch = backend.takeMisses();
    effects.fetch = fetch;
    if (fetch !== undefined) reads.onFetch(fetch.id);
  }

  /**
   * Publishes the member as soon as there is a leader, since the start waits for it. The version of
   * a new cluster must be decided by then too.
   */
  private publish(): void {
    const { publication, raft, leaderDuties } = this.member;
    if (publication.done) return;
    const proposal = publication.takeDue(raft.leader !== 0n);
    if (proposal === undefined) return;
    // failpoint: beforePublishing
    this.member.propose(proposal);
    leaderDuties.watchVersions();
  }

  // ---- elections --------------------------------------------------------------------------------

  /** The only voter need not wait for a timeout: it campaigns as soon as its log is applied. */
  private campaignAlone(): void {
    const { raft, state, isOnlyVoter } = this.member;
    if (!raft.isFollower || !isOnlyVoter) return;
    if (state.appliedIndex < raft.committedIndex) return;
    raft.campaign();
    raft.pump();
  }

  /**
   * After a start, the member first waits whether there is a leader. When it can reach two peers,
   * it shortens this wait, as upstream does.
   */
  private advanceElectionTicks(): void {
    const { raft, reachable, electionMs, options, memberLogger, metrics } = this.member;
    if (this.advanceLeftMs <= 0 || reachable.count < 2 || raft.leader !== 0n || metrics.leaderChanges > 0)
      return;
    this.advanceLeftMs = 0;
    const ticks = electionMs / options.heartbeatMs;
    raft.advanceTo(ticks - 2);
    memberLogger.electionTicksAdvanced(ticks, options.heartbeatMs, reachable.count);
  }

  private noticeLeader(): void {
    const { raft, nowMs, memberLogger, metrics, reads, heartbeats, leaderTransfers } = this.member;
    const { leader, term } = raft;
    if (leader === this.leaderSeen.leader) return;
    memberLogger.leaderChanged(this.leaderSeen, { leader, term });
    if (leader !== 0n) {
      // Reads that have waited for the first leader since the start keep waiting.
      if (metrics.leaderChanges === 0) reads.onNewTerm();
      else reads.onNewLeader();
      metrics.leaderChanges++;
    }
    heartbeats.reset();
    metrics.writes.restart();
    leaderTransfers.onTick(nowMs, leader, raft.hasGivenUpTransfer);
    this.leaderSeen = { leader, term };
  }

  // ---- the stop ---------------------------------------------------------------------------------

  /**
   * Responds to all waiting callers. The log gets the commit index, and the database everything
   * that is applied. After this, only reports of the database matter. Returns the contents of the
   * last index checkpoint, if one is needed.
   */
  stop(): LastCheckpoint | undefined {
    const { member } = this;
    const { raft, effects } = member;
    member.isStopped = true;
    member.writes.failAll(ERRORS.stopped);
    member.peerCalls.endAll();
    member.forwarder.end(ERRORS.stopped);
    member.reads.failAll(ERRORS.stopped);
    raft.pump();
    raft.appendHardState();
    // The next start replaces this database with the leader's.
    if (member.snapshotInstall.isAwaited) return undefined;
    effects.commit ??= member.backend.takeBatch(true);
    const checkpoint = member.state.checkpoints.atStop();
    // The last batch stays open then, and a checkpoint ahead of the database is useless.
    return member.state.isInEntry ? undefined : checkpoint;
  }

  /** Only one batch is written at a time. Each report leads to the next, until there is none. */
  private drain(event: MemberEvent): void {
    const { backend, snapshotInstall, effects } = this.member;
    if (event.kind === "moved") backend.onMoved(event.report);
    if (event.kind !== "backend-committed") return;
    backend.onCommitted(event.report);
    if (!snapshotInstall.isAwaited) effects.commit = backend.takeBatch(true);
  }
}
