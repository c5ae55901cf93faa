/**
 * Runs a member: passes events to it, and executes its effects on the ports. The server and the
 * simulator use this same class with different ports.
 *
 *     sockets ─ propose, read ─┐                       ┌─> log ───────── onSynced ─┐
 *     clock ── tick, endTurn ──┼─> Member ─ effects ───┼─> database, files ─ emit ─┼─> Member ...
 *     peers ── emit ───────────┘                       └─> peers                   ┘
 *
 * Work is batched by turns of the event loop. The member takes requests as they arrive. When the
 * loop has read all sockets, the gRPC engine calls {@link MemberHost.endTurn}, which leads to one
 * append to the log, one round of applying entries, and one write to each socket.
 *
 * A stop is finished when the log is closed, the database contains everything that is applied, and
 * the index checkpoint is written.
 */

import { assert } from "@etcd-ts/base";
import type { Message } from "@etcd-ts/proto";
import type { CommitBatch, CommitTimes, CommittedRoot, WalListener } from "@etcd-ts/storage";
import { addRecord, type LogAppend } from "../disk/log-records.ts";
import type { MemberRecord } from "../membership/member-record.ts";
import type { MemberEvent } from "../node/events.ts";
import type { Member } from "../node/member.ts";
import type { TurnLoop } from "../node/turn-loop.ts";
import { withAppendsInOrder } from "./append-order.ts";
import type { HostPorts, HostTimer } from "./host-ports.ts";

/** A longer sync of the log is reported. */
const SLOW_SYNC_MS = 1000;

const TURN_END: MemberEvent = { kind: "turn-end" };
const TICK: MemberEvent = { kind: "tick" };

export interface MemberHostOptions {
  readonly heartbeatMs: number;
  /** Called when the cluster knows the member, so that clients can be served. */
  readonly onPublished: () => void;
}

export class MemberHost implements WalListener {
  private readonly member: Member;
  private ports!: HostPorts;
  private readonly appends = new AppendQueue();
  private commitInFlight = false;
  private commitBeganAtMs = 0;
  private ticker: HostTimer | undefined;
  private waker: HostTimer | undefined;
  private wakeAtMs = Number.POSITIVE_INFINITY;
  /** Messages of peers that arrived in this turn. */
  private received: Message[] = [];
  /** Whether pages were requested in this turn. */
  private hasFetched = false;
  private isPublished = false;
  /** The members that were last passed to the peers' port. */
  private members: readonly MemberRecord[] = [];
  private state: "running" | "stopping" | "stopped" = "running";
  /** Callers that wait until everything that is applied is durable in the database. */
  private drainWaiters: (() => void)[] = [];

  constructor(
    private readonly loop: TurnLoop,
    private readonly options: MemberHostOptions,
  ) {
    this.member = loop.member;
  }

  /** False as soon as the stop begins. */
  get isRunning(): boolean {
    return this.state === "running";
  }

  start(ports: HostPorts): void {
    this.ports = ports;
    const { clock } = ports;
    this.ticker = clock.every(this.options.heartbeatMs, () => this.emit(TICK));
    this.emit(TICK);
  }

  // ---- events -----------------------------------------------------------------------------------

  /** Passes an event to the member: a port's response, or something about a peer. */
  emit(event: MemberEvent): void {
    if (this.state === "stopped") return;
    if (event.kind === "backend-committed") this.onCommitted(event.report.times);
    // Delivered after the hint, a dead leader's last message would make it the leader again.
    if (event.kind === "peer-refused") this.deliver();
    this.loop.step(event, this.ports.clock.nowMs());
    this.execute();
    if (this.drainWaiters.length > 0) this.finishDrain();
  }

  /** Called when everything that arrived in this turn has been passed to the host. */
  endTurn(): void {
    if (this.received.length > 0) this.deliver();
    this.emit(TURN_END);
  }

  /** Takes a peer's message. The member gets all messages of a turn at its end. */
  receive(message: Message): void {
    if (!this.isRunning) return;
    this.received.push(message);
    this.ports.expectTurnEnd();
  }

  private deliver(): void {
    const messages = this.received.length === 1 ? this.received : withAppendsInOrder(this.received);
    this.received = [];
    if (!this.isRunning) return;
    const nowMs = this.ports.clock.nowMs();
    for (const message of messages) this.loop.step({ kind: "message", message }, nowMs);
  }

  onSynced(upTo: number): void {
    const { sequence, snapshotIndex } = this.appends.takeSynced(upTo);
    if (snapshotIndex > 0 && this.isRunning)
      this.ports.log.release(snapshotIndex, this.member.catchUps.retention);
    if (sequence > 0) this.emit({ kind: "log-synced", sequence });
  }

  onWritten(writeMs: number, syncMs: number): void {
    const { metrics, memberLogger } = this.member;
    if (writeMs > 0) metrics.walWrite.observe(writeMs / 1000);
    if (syncMs > 0) metrics.walFsync.observe(syncMs / 1000);
    if (syncMs > SLOW_SYNC_MS) memberLogger.slowSync(syncMs, SLOW_SYNC_MS);
  }

  onFailure(error: Error): void {
    if (this.state !== "stopped") this.ports.onFatal(error);
  }

  // ---- effects ----------------------------------------------------------------------------------

  private execute(): void {
    const { ports } = this;
    const { effects } = this.member;
    // Messages are sent first, because peers have the longer way to their disks.
    if (effects.messages.length > 0) ports.peers.send(effects.messages.splice(0));
    // Peers are removed only now, because those messages tell a member of its own removal.
    this.followMembers();
    for (const append of effects.appends) this.append(append);
    effects.appends.length = 0;
    if (effects.commit !== undefined) this.commit(effects.commit);
    effects.commit = undefined;
    if (effects.fetch !== undefined) this.fetch();
    if (effects.snapshots.length > 0)
      for (const snapshot of effects.snapshots.splice(0)) ports.snapshots.save(snapshot);
    if (effects.snapshotsToSend.length > 0)
      for (const snapshot of effects.snapshotsToSend.splice(0)) ports.peers.sendSnapshot(snapshot);
    if (effects.catchUpReads.length > 0)
      for (const command of effects.catchUpReads.splice(0)) ports.catchUp.read(command);
    if (effects.peerCalls.length > 0)
      for (const call of effects.peerCalls.splice(0)) ports.peers.callPeer(call);
    if (effects.commands.length > 0)
      for (const command of effects.commands.splice(0)) ports.database.execute(command);
    if (effects.checkpointCommands.length > 0)
      for (const command of effects.checkpointCommands.splice(0)) ports.checkpoints.execute(command);
    this.member.store.reclaim();
    if (effects.again) ports.expectTurnEnd();
    effects.again = false;
    if (effects.wakeAtMs !== this.wakeAtMs) this.wakeAt(effects.wakeAtMs);
    if (!this.isPublished && this.member.isPublished) {
      this.isPublished = true;
      this.options.onPublished();
    }
  }

  private followMembers(): void {
    const members = this.member.membership.list();
    if (members === this.members) return;
    this.members = members;
    this.ports.peers.follow(members);
  }

  private append({ sequence, records }: LogAppend): void {
    const { log, clock } = this.ports;
    const before = log.batch.length;
    let snapshotIndex = 0;
    for (const record of records) {
      addRecord(log.batch, record);
      if (record.kind === "snapshot") snapshotIndex = record.snapshot.index;
    }
    const bytes = log.batch.length - before;
    this.member.metrics.walBytes += bytes;
    const written = bytes > 0 ? log.append() : undefined;
    const number = this.appends.add(sequence, written, snapshotIndex);
    // There was nothing to write and everything before is durable, so the log will not report it.
    if (written === undefined && log.synced >= number) clock.soon(() => this.onSynced(number));
  }

  private commit(batch: CommitBatch): void {
    assert(!this.commitInFlight, "one batch is committed at a time");
    this.commitInFlight = true;
    this.commitBeganAtMs = this.ports.clock.nowMs();
    this.ports.database.commit(batch);
  }

  private onCommitted(times: CommitTimes | undefined): void {
    this.commitInFlight = false;
    const { metrics } = this.member;
    metrics.commit.observe((this.ports.clock.nowMs() - this.commitBeganAtMs) / 1000);
    if (times === undefined) return;
    metrics.commitRebalance.observe(times.takeMs / 1000);
    metrics.commitSpill.observe(times.treesMs / 1000);
    metrics.commitWrite.observe(times.writeMs / 1000);
  }

  /**
   * Fetches pages at most once a turn. Pages can arrive so quickly that requests would otherwise
   * continue for ever within one turn. While a fetch is delayed, the member collects further
   * missing pages for it.
   */
  private fetch(): void {
    const { effects } = this.member;
    if (this.hasFetched || effects.fetch === undefined) return;
    this.ports.database.fetch(effects.fetch);
    effects.fetch = undefined;
    this.hasFetched = true;
    this.ports.clock.soon(() => {
      this.hasFetched = false;
      if (this.isRunning) this.fetch();
    });
  }

  private wakeAt(atMs: number): void {
    if (!this.isRunning) return;
    this.waker?.cancel();
    this.wakeAtMs = atMs;
    if (atMs === Number.POSITIVE_INFINITY) return;
    const { clock } = this.ports;
    this.waker = clock.after(atMs - clock.nowMs(), () => {
      this.wakeAtMs = Number.POSITIVE_INFINITY;
      this.endTurn();
    });
  }

  // ---- the stop ---------------------------------------------------------------------------------

  /**
   * Responds to all waiting callers, brings log and database into the state that makes the next
   * start quick, and closes both.
   */
  stop(onStopped: () => void): void {
    this.state = "stopping";
    this.ticker?.cancel();
    this.waker?.cancel();
    const lastCheckpoint = this.loop.stop();
    this.execute();
    const { log, checkpoints, database } = this.ports;
    let open = 3;
    const onPartEnded = () => {
      open--;
      if (open > 0) return;
      database.close(() => {
        this.state = "stopped";
        onStopped();
      });
    };
    log.close(onPartEnded);
    this.whenDrained(onPartEnded);
    checkpoints.close(
      lastCheckpoint,
      (then) => this.whenDrained(() => then(this.committedRoot())),
      onPartEnded,
    );
  }

  /**
   * Runs `then` when the database contains everything that is applied. The member must be stopping.
   */
  private whenDrained(then: () => void): void {
    if (this.commitInFlight) this.drainWaiters.push(then);
    else then();
  }

  private finishDrain(): void {
    if (this.commitInFlight) return;
    for (const then of this.drainWaiters.splice(0)) then();
  }

  /** No more commits will follow, so the root needs no pin. */
  private committedRoot(): CommittedRoot {
    const { file, transaction, root, highWaterMark, release } = this.member.backend.pinCommitted();
    release();
    return { file, transaction, root, highWaterMark };
  }
}

export interface SyncedAppends {
  /** Number of the last append that has become durable; 0 if there is none. */
  readonly sequence: number;
  /** Index of the last snapshot that these appends record; 0 if there is none. */
  readonly snapshotIndex: number;
}

interface Append {
  readonly sequence: number;
  /** The log's number of the last write, with this append or before it. */
  readonly number: number;
  readonly snapshotIndex: number;
}

/**
 * Finds out which of a member's appends are durable. The member numbers its appends, and the log
 * numbers its writes. The two differ, because an append that only contains messages has nothing to
 * write.
 *
 * Invariant: an append counts as durable only when the log has synced everything that was written
 * up to it.
 */
class AppendQueue {
  private queue: Append[] = [];
  private lastNumber = 0;

  /**
   * `number` is the log's number of the write; undefined if there was nothing to write. Returns the
   * number whose sync makes the append durable.
   */
  add(sequence: number, number: number | undefined, snapshotIndex: number): number {
    // With an earlier number, an earlier sync would acknowledge entries that are not durable.
    assert(number === undefined || number > this.lastNumber, "the numbers of the WAL's writes ascend");
    if (number !== undefined) this.lastNumber = number;
    this.queue.push({ sequence, number: this.lastNumber, snapshotIndex });
    return this.lastNumber;
  }

  /** Called when the log is durable up to and including this number. */
  takeSynced(upTo: number): SyncedAppends {
    let sequence = 0;
    let snapshotIndex = 0;
    while (this.queue.length > 0 && this.queue[0]!.number <= upTo) {
      const append = this.queue.shift()!;
      sequence = append.sequence;
      if (append.snapshotIndex > 0) snapshotIndex = append.snapshotIndex;
    }
    return { sequence, snapshotIndex };
  }
}
