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
import { ERRORS } from "@etcd-ts/proto";
import type { PageNode } from "@etcd-ts/storage";
import type { MemberEvent } from "./events.ts";
import type { Member } from "./member.ts";

export class TurnLoop {
  /** The last leader that was logged and counted. `leader` is 0 if there was none. */
  private leaderSeen = { leader: 0n, term: 0 };

  constructor(readonly member: Member) {}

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
      case "catch-up-read":
        return this.after(() => member.catchUps.onRead(event.follower, event.result));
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
        return member.elections.step(event.message);
      case "unreachable":
        return raft.reportUnreachable(event.member);
      case "peer-active":
        return this.onPeerActive(event.member, event.isActive);
      case "peer-refused":
        return this.onPeerRefused(event.member);
      case "peer-response":
        return this.after(() => member.peerCalls.onResponse(event.job, event.response));
      case "snapshot-sent":
        member.transfers.onEnd(event.to, event.failed);
        if (!event.failed) member.catchUps.onSnapshotArrived(event.to);
        return this.after(() => raft.reportSnapshot(event.to, event.failed));
      case "database-received":
        return this.after(() => member.onDatabaseReceived(event.received));
      default:
        return unreachable(event);
    }
  }

  /**
   * Everything that can produce a proposal or a read runs first. Raft then gets all of them at
   * once, so that the turn costs one append and one ReadIndex request.
   */
  private onTurnEnd(): void {
    const { elections, reads, writes, leaderDuties, forwarder, nowMs } = this.member;
    elections.onTurn();
    this.member.expiryClock.onTurn();
    // Services continue, long reads get a new budget, expired leases are revoked, and waiting tasks
    // run here or go to the leader.
    if (this.member.turnTasks.length > 0) this.runTurnTasks();
    reads.onTurn();
    leaderDuties.maintainLeases();
    forwarder.onTurn();
    // Raft only queues what it gets here. The pump makes appends and messages of it.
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

  /** Advances all timers, and then ends a turn, which sends what they have produced. */
  private onTick(): void {
    const { member } = this;
    const { nowMs, state, raft } = member;
    member.leadership.onTick(nowMs);
    member.forwarder.onTick(nowMs);
    // The tick can depose this leader or end its transfer, and the parts below must see that.
    raft.tick();
    member.elections.onTick();
    this.publish();
    member.leaderDuties.onTick();
    member.catchUps.onTick();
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

  private onLogSynced(sequence: number): void {
    const { raft, writes, leaderDuties, elections } = this.member;
    // The policy must still see the appends in flight that have delayed its slot.
    elections.onSynced();
    raft.onSynced(sequence);
    // Revocations and writes that have waited for the WAL go into the next append at once.
    leaderDuties.maintainLeases();
    writes.propose();
    this.pumpAndApply();
  }

  private onPages(fetch: number, nodes: readonly PageNode[]): void {
    const { snapshotInstall, state, watches, reads } = this.member;
    const isForReplacedDatabase = snapshotInstall.onPages(fetch, nodes);
    if (!isForReplacedDatabase) state.onPages(fetch, nodes);
    // The pages are in the cache now, so the readers that missed them can try again.
    watches.onPages(fetch);
    reads.onPages(fetch);
    this.pumpAndApply();
  }

  private onSnapshotSaved(index: number): void {
    // failpoint: raftBeforeWALSaveSnaphot
    const { raft, state } = this.member;
    const isFromLeader = raft.onLeaderSnapshotSaved(index);
    if (isFromLeader) return this.pumpAndApply();
    const snapshot = state.snapshots.end(index);
    if (snapshot !== undefined) raft.recordSnapshot(snapshot);
    this.pumpAndApply();
    if (snapshot !== undefined) state.layout.onSnapshotRecorded(index, raft.lastAppend);
  }

  private onPeerActive(peer: bigint, isActive: boolean): void {
    const { reachable, writes, elections, nowMs, raft } = this.member;
    reachable.onActivity(peer, isActive, nowMs);
    if (!isActive) writes.onConnectionLost(peer);
    if (isActive) elections.onReachable(peer);
    elections.maybeAdvanceTicks();
    if (raft.leader === 0n) this.member.wake();
  }

  private onPeerRefused(peer: bigint): void {
    const wasLeader = this.member.elections.onRefused(peer);
    if (wasLeader) this.onTurnEnd();
  }

  /** Handles the result of a storage command, and runs the work that it unblocks. */
  private after(handle: () => void): void {
    handle();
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

  /**
   * Does everything that raft, the applier and the database can do now. Each stage works on the
   * results of those before it.
   */
  private pumpAndApply(): void {
    const { member } = this;
    const { raft, elections, writes, snapshotInstall, watches } = member;

    // 1. Raft passes on committed entries, and may have more once those are applied.
    let mayHaveMore: boolean;
    do {
      raft.pump();
      elections.maybeCampaignAlone();
      mayHaveMore = this.apply();
    } while (mayHaveMore);

    // 2. The poll needs the applied membership, and the publication a leader. The sweep forgets the
    // writes that were just applied, which makes room for queued ones, and queues the lost ones again.
    elections.maybePoll();
    this.publish();
    writes.sweep();

    // 3. Compaction and watches run a slice. The batch closes afterwards, so that it includes what
    // the compaction has removed. A database that is about to be replaced is only read.
    const { isAwaited } = snapshotInstall;
    if (!isAwaited) member.state.work(writes.pendingCount);
    const hasWatchWork = watches.onTurn(member.nowMs);
    if (hasWatchWork) member.wake();
    if (!isAwaited) member.state.persist();

    // 4. All readers have run, so one fetch covers the pages that any of them missed. Only now is
    // it known what is left for another turn, which files are unused, and when more work is due.
    this.fetchPages();
    if (member.turnTasks.length > 0 || writes.hasWork) member.wake();
    snapshotInstall.closeFiles(member.backend);
    member.effects.wakeAtMs = Math.min(
      member.state.nextWakeMs(),
      member.leaderDuties.nextWakeMs(),
      elections.nextWakeMs(),
      watches.nextWakeMs(),
    );

    // 5. A new leader must confirm the reads that are still unconfirmed after stage 1.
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
    // Raft learns of it first, because the log is trimmed only up to what raft knows to be applied.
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

  /** Logs and counts a change of leader, and ends what depended on the old one. */
  private noticeLeader(): void {
    const { raft, nowMs, memberLogger, metrics, reads, heartbeats, leaderTransfers } = this.member;
    const { leader, term } = raft;
    if (leader === this.leaderSeen.leader) return;
    memberLogger.leaderChanged(this.leaderSeen, { leader, term });
    if (leader !== 0n) {
      reads.repeatReadIndex();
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
