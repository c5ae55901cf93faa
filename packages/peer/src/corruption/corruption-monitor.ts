/** Runs the corruption checks of a member: connects them to its store and peers, and to timers. */

import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { errorMessage, formatMilliseconds, HERE, type Logger, TIMER_MS_MAX } from "@etcd-ts/base";
import type { HashOutcome } from "@etcd-ts/mvcc";
import { AlarmAction, AlarmType, createAlarmRequest, RaftRequestField } from "@etcd-ts/proto";
import { BarrierRead, HashKvRead, hex, InternalProposal, type Member, type Read } from "@etcd-ts/server";
import type { ReaderThread } from "@etcd-ts/storage";
import { PeerClient, type PeerDialOptions } from "../transport/peer-client.ts";
import { CorruptionChecker } from "./corruption-checker.ts";
import { fetchPeerHashes } from "./peer-hashes.ts";

export interface CorruptionMonitorOptions {
  readonly member: Member;
  readonly clusterId: bigint;
  readonly reader: ReaderThread;
  readonly connecting: PeerDialOptions;
  readonly logger: Logger;
  /** The pauses between two checks of each kind. 0 disables the check. */
  readonly periodicIntervalMs: number;
  readonly compactionIntervalMs: number;
  /** Called after work is given to the running member. */
  expectTurnEnd(): void;
}

export class CorruptionMonitor {
  private readonly options: CorruptionMonitorOptions;
  private readonly client: PeerClient;
  private readonly checker: CorruptionChecker;
  private readonly stopping = new AbortController();

  constructor(options: CorruptionMonitorOptions) {
    const { member, clusterId, connecting, logger } = options;
    this.options = options;
    this.client = new PeerClient(connecting, { "X-Etcd-Cluster-ID": hex(clusterId) });
    this.checker = new CorruptionChecker(
      {
        id: member.id,
        requestTimeoutMs: member.requestTimeoutMs,
        store: () => member.store,
        hasPeers: () => member.membership.list().some(({ id }) => id !== member.id),
        hashDatabase: () => this.hashDatabase(),
        hashStore: () => this.hashStore(),
        peerHashes: (revision) => fetchPeerHashes(this.client, member, revision, logger),
        readBarrier: () => this.readBarrier(),
        raiseAlarm: (memberId) => this.raiseAlarm(memberId),
      },
      logger,
    );
  }

  /**
   * Rejects if a peer has different data. Must finish before the member is started, so that a
   * corrupt member neither votes nor sends its database to others.
   */
  checkInitial(): Promise<void> {
    return this.checker.checkInitial();
  }

  /** Compares hashes once, without raising an alarm. Reads the database of every member. */
  async differsFromPeers(): Promise<boolean> {
    if (this.options.member.membership.list().length < 2) return false;
    const differs = await this.checker.differsFromPeers();
    // Requests that the stop has aborted would pass for agreement.
    this.stopping.signal.throwIfAborted();
    return differs;
  }

  /** Starts the checks that run while this member is the leader. */
  start(): void {
    const { member, logger, periodicIntervalMs, compactionIntervalMs } = this.options;
    if (periodicIntervalMs > 0) {
      logger.info(HERE, "enabled corruption checking", {
        "local-member-id": hex(member.id),
        interval: formatMilliseconds(periodicIntervalMs),
      });
      void this.repeat("kv hash", periodicIntervalMs, () => this.checker.checkPeriodic());
    }
    if (compactionIntervalMs > 0)
      void this.repeat("compact hash", compactionIntervalMs, () => this.checker.checkCompactions());
  }

  stop(): void {
    this.stopping.abort();
    this.client.close();
  }

  private async repeat(name: string, intervalMs: number, check: () => Promise<void>): Promise<void> {
    const { member, logger } = this.options;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        for (let leftMs = intervalMs; leftMs > 0; leftMs -= TIMER_MS_MAX)
          await delay(Math.min(leftMs, TIMER_MS_MAX), undefined, { signal });
        if (member.isLeader) await check();
      } catch (error) {
        if (!signal.aborted) logger.warn(HERE, "failed to check hash KV", { error: errorMessage(error) });
      }
    }
    logger.info(HERE, `server has stopped; stopping ${name}'s monitor`);
  }

  /** Reads the file sequentially, bypassing the page cache. */
  private async hashDatabase(): Promise<HashOutcome> {
    const { member, reader } = this.options;
    const root = member.backend.pinCommitted();
    const hasher = member.store.recordHasher();
    // Node can deliver many chunks in one turn. Yielding keeps the requests to the peers going.
    await reader.load(root, (chunk) => {
      chunk.visit(hasher.add);
      return nextTurn(true);
    });
    root.release();
    const { currentRevision, compactRevision } = member.store;
    return { hash: hasher.value, hashRevision: currentRevision, currentRevision, compactRevision };
  }

  private hashStore(): Promise<HashOutcome> {
    const { member } = this.options;
    return new Promise((resolve, reject) =>
      this.read(
        new HashKvRead(member, member.store.currentRevision, {
          isGone: () => false,
          onEnd: (end) =>
            end.error === undefined ? resolve(end.result) : reject(new Error(end.error.message)),
        }),
      ),
    );
  }

  private readBarrier(): Promise<void> {
    return new Promise((resolve, reject) =>
      this.read(
        new BarrierRead((error) => (error === undefined ? resolve() : reject(new Error(error.message)))),
      ),
    );
  }

  private read(read: Read): void {
    this.stopping.signal.throwIfAborted();
    this.options.member.read(read);
    this.options.expectTurnEnd();
  }

  /** If the proposal is lost, the next check repeats it. */
  private raiseAlarm(memberId: bigint): void {
    // Requests that the stop has aborted could leave the check without its majority.
    this.stopping.signal.throwIfAborted();
    const request = createAlarmRequest({ action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.CORRUPT });
    this.options.member.propose(new InternalProposal(RaftRequestField.alarm, request, () => {}));
    this.options.expectTurnEnd();
  }
}
