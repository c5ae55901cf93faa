/** Runs the corruption checks of a member: connects them to its store and peers, and to timers. */

import { setTimeout as delay, setImmediate as nextTurn } from "node:timers/promises";
import { errorMessage, formatMilliseconds, HERE, TIMER_MS_MAX } from "@etcd-ts/base";
import type { HashOutcome } from "@etcd-ts/mvcc";
import { PeerClient } from "@etcd-ts/peer";
import { AlarmAction, AlarmType, createAlarmRequest, RaftRequestField } from "@etcd-ts/proto";
import { HashKvRead, hex, InternalProposal, type MemberHandle } from "@etcd-ts/server";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import { milliseconds } from "../../host/server-config.ts";
import type { Attach, AttachContext, Feature } from "../feature.ts";
import { CorruptionChecker } from "./corruption-checker.ts";
import { fetchPeerHashes } from "./peer-hashes.ts";

/**
 * Rejects if a peer has different data, so that a corrupt member neither votes nor sends its
 * database.
 */
export const attachCorruptionChecks: Attach = async (context) => {
  const monitor = new CorruptionMonitor(context);
  if (context.config.featureGates.isOn("InitialCorruptCheck") && !context.isNew)
    await monitor.checker.checkInitial();
  return monitor;
};

class CorruptionMonitor implements Feature {
  readonly checker: CorruptionChecker;
  readonly stop = {
    "before-drain": () => {
      this.stopping.abort();
      this.client.close();
    },
  };
  private readonly client: PeerClient;
  private readonly stopping = new AbortController();

  constructor(private readonly context: AttachContext) {
    const { config, handle, clusterId, log } = context;
    const member = handle.view;
    this.client = new PeerClient(peerDialOptions(config, log), { "X-Etcd-Cluster-ID": hex(clusterId) });
    this.checker = new CorruptionChecker(
      {
        id: member.id,
        requestTimeoutMs: member.requestTimeoutMs,
        store: () => member.store,
        databaseBytes: () => member.backend.size,
        hasPeers: () => member.membership.list().some(({ id }) => id !== member.id),
        hashDatabase: () => this.hashDatabase(),
        hashStore: (revision) => this.hashStore(revision),
        peerHashes: (revision, timeoutMs = member.requestTimeoutMs) =>
          fetchPeerHashes(this.client, member, member.membership.list(), revision, timeoutMs, log),
        readBarrier: async () => this.handleUnlessStopped().readBarrier(),
        raiseAlarm: (memberId) => this.raiseAlarm(memberId),
      },
      log,
    );
  }

  readonly compareHashes = () => this.checker.collectHashes();

  /** Starts the checks that run while this member is the leader. */
  start(): void {
    const { config, handle, log } = this.context;
    const periodicIntervalMs = milliseconds(config.corruptCheckTime);
    if (periodicIntervalMs > 0) {
      log.info(HERE, "enabled corruption checking", {
        "local-member-id": hex(handle.view.id),
        interval: formatMilliseconds(periodicIntervalMs),
      });
      void this.repeat("kv hash", periodicIntervalMs, () => this.checker.checkPeriodic());
    }
    if (config.featureGates.isOn("CompactHashCheck") && config.compactHashCheckTime > 0)
      void this.repeat("compact hash", milliseconds(config.compactHashCheckTime), () =>
        this.checker.checkCompactions(),
      );
  }

  private async repeat(name: string, intervalMs: number, check: () => Promise<void>): Promise<void> {
    const { handle, log } = this.context;
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        for (let leftMs = intervalMs; leftMs > 0; leftMs -= TIMER_MS_MAX)
          await delay(Math.min(leftMs, TIMER_MS_MAX), undefined, { signal });
        if (handle.view.isLeader) await check();
      } catch (error) {
        if (!signal.aborted) log.warn(HERE, "failed to check hash KV", { error: errorMessage(error) });
      }
    }
    log.info(HERE, `server has stopped; stopping ${name}'s monitor`);
  }

  /** Reads the file sequentially, bypassing the page cache. */
  private async hashDatabase(): Promise<HashOutcome> {
    const { handle, database } = this.context;
    const member = handle.view;
    const root = member.backend.pinCommitted();
    const hasher = member.store.recordHasher();
    // Node can deliver many chunks in one turn. Yielding keeps the requests to the peers going.
    await database.reader.load(root, (chunk) => {
      chunk.visit(hasher.add);
      return nextTurn(true);
    });
    root.release();
    const { currentRevision, compactRevision } = member.store;
    return { hash: hasher.value, hashRevision: currentRevision, currentRevision, compactRevision };
  }

  private async hashStore(revision: number | undefined): Promise<HashOutcome> {
    return this.handleUnlessStopped().request<HashOutcome>((member, resolve, fail) =>
      member.read(
        new HashKvRead(member, revision ?? member.store.currentRevision, {
          isGone: () => false,
          onEnd: (end) => (end.error === undefined ? resolve(end.result) : fail(end.error)),
        }),
      ),
    );
  }

  /** If the proposal is lost, the next check repeats it. */
  private raiseAlarm(memberId: bigint): void {
    const request = createAlarmRequest({ action: AlarmAction.ACTIVATE, memberId, alarm: AlarmType.CORRUPT });
    const proposal = new InternalProposal(RaftRequestField.alarm, request, () => {});
    this.handleUnlessStopped().submit((member) => member.propose(proposal));
  }

  /** Requests that the stop has aborted could leave a check without its majority. */
  private handleUnlessStopped(): MemberHandle {
    this.stopping.signal.throwIfAborted();
    return this.context.handle;
  }
}
