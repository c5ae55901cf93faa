/** `--auto-defrag`: connects the `SpacePolicy` to a running member, its peers and a timer. */

import { setTimeout as delay } from "node:timers/promises";
import { errorMessage, HERE, humanBytes, type Logger } from "@etcd-ts/base";
import { type Handler, JSON_TYPE, onlyGet } from "@etcd-ts/http";
import { PeerClient, type PeerDialOptions } from "@etcd-ts/peer";
import {
  AlarmAction,
  AlarmType,
  createAlarmRequest,
  createCompactionRequest,
  ERRORS,
  type RaftBodies,
  type RaftField,
  RaftRequestField,
} from "@etcd-ts/proto";
import { hex, InternalProposal, type Member, type MemberRecord, runDefragmentation } from "@etcd-ts/server";
import { largestPrefixes } from "../top/largest-prefixes.ts";
import { type SpaceMember, SpacePolicy, type SpaceReport, type SpaceState } from "./space-policy.ts";

export interface AutoDefragOptions {
  readonly member: Member;
  readonly connecting: PeerDialOptions;
  /** The history that an emergency compaction keeps. 0 disables it. */
  readonly retentionMs: number;
  readonly logger: Logger;
  /** Called after work is given to the running member. */
  expectTurnEnd(): void;
}

const PATH = "/members/space";
const CHECK_INTERVAL_MS = 1000;
const PREFIX_BYTES_MAX = 200;
const UNINVOLVED: SpaceReport = { busy: false, full: false };

export class AutoDefrag implements SpaceMember {
  /** For the peer port. */
  readonly endpoints: Readonly<Record<string, Handler>> = {
    [PATH]: onlyGet((exchange) => exchange.respond(200, [JSON_TYPE], JSON.stringify(this.policy.report()))),
  };
  private readonly options: AutoDefragOptions;
  private readonly policy: SpacePolicy;
  private readonly client: PeerClient;
  private readonly stopping = new AbortController();

  constructor(options: AutoDefragOptions) {
    this.options = options;
    this.policy = new SpacePolicy(this, options.retentionMs, options.logger);
    this.client = new PeerClient(options.connecting);
  }

  /** Runs until `stop` is called. Never rejects. */
  async run(): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        // The jitter separates members that have yielded to each other.
        await delay(CHECK_INTERVAL_MS * (0.5 + Math.random()), undefined, { signal });
        await this.policy.check();
      } catch (error) {
        if (!signal.aborted)
          this.options.logger.warn(HERE, "failed to recover space", { error: errorMessage(error) });
      }
    }
  }

  stop(): void {
    this.stopping.abort();
    this.client.close();
  }

  nowMs(): number {
    return performance.now();
  }

  state(): SpaceState {
    const { member } = this.options;
    const { alarms, store, status } = member;
    return {
      ...member.databaseSizes(),
      quotaBytes: status.quotaBytes < 0 ? Number.POSITIVE_INFINITY : status.quotaBytes,
      revision: store.currentRevision,
      compactRevision: store.compactRevision,
      isHealthy: member.hasLeader && !alarms.isActive(AlarmType.CORRUPT),
      isDefragmenting: member.metrics.defragmentationsInFlight > 0,
      alarms: alarms.list(AlarmType.NOSPACE).map(({ memberId }) => hex(memberId)),
      hasOwnAlarm: alarms.has(member.id, AlarmType.NOSPACE),
    };
  }

  async peerReports(): Promise<(SpaceReport | undefined)[]> {
    const { member } = this.options;
    const peers = member.membership.list().filter(({ id }) => id !== member.id);
    const reports = await Promise.all(peers.map((peer) => this.peerReport(peer)));
    this.stopping.signal.throwIfAborted();
    return reports;
  }

  private async peerReport({ peerUrls, isLearner }: MemberRecord): Promise<SpaceReport | undefined> {
    const timeoutMs = this.options.member.requestTimeoutMs;
    for (const url of peerUrls) {
      const response = await this.client.request(url, { path: PATH, timeoutMs });
      if (!response.ok) continue;
      // An upstream member, or one without the flag.
      if (response.status === 404) return UNINVOLVED;
      try {
        const { busy, full } = JSON.parse(response.body.toString());
        if (typeof busy === "boolean" && typeof full === "boolean") return { busy, full };
      } catch {
        // A proxy's error page, or another program at this address.
      }
    }
    return isLearner ? UNINVOLVED : undefined;
  }

  compact(revision: number): Promise<void> {
    return this.propose(RaftRequestField.compaction, createCompactionRequest({ revision, physical: true }));
  }

  /** The backend checks for disk space, before and during the copy. */
  defragment(): Promise<void> {
    return this.submit((onEnd) => runDefragmentation(this.options.member, undefined, onEnd));
  }

  disarm(): Promise<void> {
    const request = {
      action: AlarmAction.DEACTIVATE,
      memberId: this.options.member.id,
      alarm: AlarmType.NOSPACE,
    };
    return this.propose(RaftRequestField.alarm, createAlarmRequest(request));
  }

  async largestPrefixes(): Promise<string[]> {
    const { prefixes } = await largestPrefixes(this.options, { depth: 2, limit: 5 });
    return prefixes.map(({ prefix, keys, liveBytes, historyBytes }) => {
      const name = Buffer.from(prefix).toString("utf8", 0, PREFIX_BYTES_MAX);
      return `${name}: ${keys} keys, ${humanBytes(liveBytes)} live, ${humanBytes(historyBytes)} of history`;
    });
  }

  /** It is no failure if another member has compacted first. */
  private propose<F extends RaftField>(field: F, request: RaftBodies[F]): Promise<void> {
    return this.submit((onEnd) =>
      this.options.member.propose(
        new InternalProposal(field, request, (error) =>
          onEnd(error === ERRORS.compacted ? undefined : error?.message),
        ),
      ),
    );
  }

  private submit(begin: (onEnd: (failure: string | undefined) => void) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      this.stopping.signal.throwIfAborted();
      begin((failure) => (failure === undefined ? resolve() : reject(new Error(failure))));
      this.options.expectTurnEnd();
    });
  }
}
