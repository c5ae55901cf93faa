/** `--auto-defrag`: connects the `SpacePolicy` to a running member, its peers and a timer. */

import { setTimeout as delay } from "node:timers/promises";
import { errorMessage, HERE, humanBytes } from "@etcd-ts/base";
import { JSON_TYPE, onlyGet } from "@etcd-ts/http";
import { PeerClient } from "@etcd-ts/peer";
import {
  AlarmAction,
  AlarmType,
  createAlarmRequest,
  createCompactionRequest,
  ERRORS,
  type PrefixesResponse,
  RaftRequestField,
} from "@etcd-ts/proto";
import {
  hex,
  type MemberHandle,
  type MemberRecord,
  type MemberView,
  runDefragmentation,
} from "@etcd-ts/server";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import { milliseconds } from "../../host/server-config.ts";
import type { Attach, AttachContext, Feature } from "../feature.ts";
import { PrefixesRead } from "../top/largest-prefixes.ts";
import { type SpaceMember, SpacePolicy, type SpaceReport, type SpaceState } from "./space-policy.ts";

const PATH = "/members/space";
const CHECK_INTERVAL_MS = 1000;
const PREFIX_BYTES_MAX = 200;
const UNINVOLVED: SpaceReport = { busy: false, full: false };

export const attachAutoDefrag: Attach = (context) => new AutoDefrag(context);

class AutoDefrag implements Feature, SpaceMember {
  readonly peerRoutes = {
    [PATH]: onlyGet((exchange) => exchange.respond(200, [JSON_TYPE], JSON.stringify(this.policy.report()))),
  };
  readonly stop = {
    "before-drain": () => {
      this.stopping.abort();
      this.client.close();
    },
  };
  private readonly member: MemberView;
  private readonly policy: SpacePolicy;
  private readonly client: PeerClient;
  private readonly stopping = new AbortController();

  constructor(private readonly context: AttachContext) {
    const { config, log, handle } = context;
    this.member = handle.view;
    this.policy = new SpacePolicy(this, milliseconds(config.emergencyCompactionRetention), log);
    this.client = new PeerClient(peerDialOptions(config, log));
  }

  /** Runs until the stop. Never rejects. */
  async start(): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted) {
      try {
        // The jitter separates members that have yielded to each other.
        await delay(CHECK_INTERVAL_MS * (0.5 + Math.random()), undefined, { signal });
        await this.policy.check();
      } catch (error) {
        if (!signal.aborted)
          this.context.log.warn(HERE, "failed to recover space", { error: errorMessage(error) });
      }
    }
  }

  nowMs(): number {
    return performance.now();
  }

  state(): SpaceState {
    const { member } = this;
    const { alarms, store, status } = member;
    return {
      ...member.databaseSizes(),
      quotaBytes: status.quotaBytes < 0 ? Number.POSITIVE_INFINITY : status.quotaBytes,
      revision: store.currentRevision,
      compactRevision: store.compactRevision,
      isHealthy: member.hasLeader && !alarms.isActive(AlarmType.CORRUPT),
      isDefragmenting: member.metrics.defragmentationsInFlight > 0,
      alarms: alarms.list(AlarmType.NOSPACE).map(({ memberId }) => hex(memberId)),
      hasClearableAlarm: this.clearableAlarms().length > 0,
    };
  }

  /** Nobody else would clear the alarm of a removed member. */
  private clearableAlarms(): bigint[] {
    const { alarms, id, membership } = this.member;
    const raisers = alarms.list(AlarmType.NOSPACE).map(({ memberId }) => memberId);
    return raisers.filter((raiser) => raiser === id || membership.isRemoved(raiser));
  }

  async peerReports(): Promise<(SpaceReport | undefined)[]> {
    const { member } = this;
    const peers = member.membership.list().filter(({ id }) => id !== member.id);
    const reports = await Promise.all(peers.map((peer) => this.peerReport(peer)));
    this.stopping.signal.throwIfAborted();
    return reports;
  }

  private async peerReport({ peerUrls, isLearner }: MemberRecord): Promise<SpaceReport | undefined> {
    const timeoutMs = this.member.requestTimeoutMs;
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

  async compact(revision: number): Promise<void> {
    const request = createCompactionRequest({ revision, physical: true });
    try {
      await this.handleUnlessStopped().propose(RaftRequestField.compaction, request);
    } catch (error) {
      // It is no failure if another member has compacted first.
      if (errorMessage(error) !== ERRORS.compacted.message) throw error;
    }
  }

  /** The backend checks for disk space, before and during the copy. */
  async defragment(): Promise<void> {
    const failure = await this.handleUnlessStopped().request<string | undefined>((member, resolve) =>
      runDefragmentation(member, undefined, resolve),
    );
    if (failure !== undefined) throw new Error(failure);
  }

  async disarm(): Promise<void> {
    for (const memberId of this.clearableAlarms()) {
      const request = { action: AlarmAction.DEACTIVATE, memberId, alarm: AlarmType.NOSPACE };
      await this.handleUnlessStopped().propose(RaftRequestField.alarm, createAlarmRequest(request));
    }
  }

  async largestPrefixes(): Promise<string[]> {
    const { prefixes } = await this.context.handle.request<PrefixesResponse>((member, resolve, fail) =>
      member.read(new PrefixesRead(member, { depth: 2, limit: 5 }, resolve, fail)),
    );
    return prefixes.map(({ prefix, keys, liveBytes, historyBytes }) => {
      const name = Buffer.from(prefix).toString("utf8", 0, PREFIX_BYTES_MAX);
      return `${name}: ${keys} keys, ${humanBytes(liveBytes)} live, ${humanBytes(historyBytes)} of history`;
    });
  }

  private handleUnlessStopped(): MemberHandle {
    this.stopping.signal.throwIfAborted();
    return this.context.handle;
  }
}
