/**
 * What one member reports about itself. Status and `/metrics` substitute for each other: only the
 * former requires a login, and only the latter can be on another port.
 */

import { errorMessage } from "@etcd-ts/base";
import type { RawApi } from "@etcd-ts/client/raw";
import type { StatusResponse } from "@etcd-ts/proto";
import { Metrics } from "./metrics.ts";

/** How the members are reached. */
export interface Observer {
  readonly raw: RawApi;
  /** The limit for each request. Default: 5000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Gets `/metrics` or `PROBE_PATH`, and rejects unless the status is 200. Default: `fetch`. */
  readonly get?: (endpoint: string, path: string, signal: AbortSignal) => Promise<HttpResponse>;
}

export interface HttpResponse {
  readonly text: string;
  /** The `Date` header. */
  readonly date?: string | undefined;
}

export interface Sample {
  readonly atMs: number;
  /** The member's ID in hexadecimal. Undefined if it has not responded. */
  readonly id?: string | undefined;
  readonly status?: StatusResponse | undefined;
  readonly metrics?: Metrics | undefined;
  /** Why there is no status. */
  readonly error?: string | undefined;
}

export type MemberReport = ReturnType<typeof stateOf>;

const TIMEOUT_MS = 5000;

/** Failures become part of the result. */
export async function takeSample(observer: Observer, endpoint: string): Promise<Sample> {
  let error: string | undefined;
  const [status, metrics] = await Promise.all([
    observer.raw.maintenance.status({}, callTo(observer, endpoint)).catch((reason) => {
      error = errorMessage(reason).replace("latest balancer error: ", "");
      return undefined;
    }),
    get(observer, endpoint, "/metrics").then(
      ({ text }) => Metrics.parse(text),
      () => undefined,
    ),
  ]);
  const scrapedId = metrics?.series("etcd_server_id")[0]?.labels.server_id;
  const id = status?.header?.memberId.toString(16) ?? scrapedId;
  // A proxy or a load balancer can return the metrics of another process.
  return { atMs: Date.now(), id, status, metrics: id === scrapedId ? metrics : undefined, error };
}

/** What a member reports in its status, or else in its metrics. The sample needs one of them. */
export function stateOf({ status, metrics, atMs }: Sample) {
  const metric = (name: string) => metrics?.get(`etcd_${name}`) ?? 0;
  const alarms =
    status?.errors.map(
      (text) =>
        /alarm:(\w+)/.exec(text) && {
          type: /alarm:(\w+)/.exec(text)![1],
          id: BigInt(/memberID:(\d+)/.exec(text)?.[1] ?? 0).toString(16),
        },
    ) ??
    metrics!
      .series("etcd_debugging_server_alarms")
      .map(({ labels, value }) => value > 0 && { type: labels.alarm_type, id: labels.server_id! });
  const build = metrics?.series("etcd_server_build_info")[0]?.labels;
  return {
    status,
    metrics,
    metric,
    alarms: alarms.flatMap((alarm) => alarm || []),
    version: status?.version ?? metrics?.series("etcd_server_version")[0]?.labels.server_version ?? "",
    /** Such as `0.1.0+1a2b3c4d`. Undefined for upstream, and without metrics. */
    release: build && `${build.release}+${build.commit}`,
    hasLeader: status ? status.leader !== 0n : metric("server_has_leader") > 0,
    isLeader: status ? status.leader === status.header?.memberId : metric("server_is_leader") > 0,
    isLearner: status?.isLearner ?? metric("server_is_learner") > 0,
    committedIndex: status?.raftIndex ?? metric("server_proposals_committed_total"),
    appliedIndex: status?.raftAppliedIndex ?? metric("server_proposals_applied_total"),
    revision: status?.header?.revision ?? metric("debugging_mvcc_current_revision"),
    sizeBytes: status?.dbSize ?? metric("mvcc_db_total_size_in_bytes"),
    inUseBytes: status?.dbSizeInUse ?? metric("mvcc_db_total_size_in_use_in_bytes"),
    /** 0 if unknown, and negative if there is no quota. */
    quotaBytes: metric("server_quota_backend_bytes") || (status?.dbSizeQuota ?? 0),
    uptimeMs: Math.max(atMs - 1000 * (metrics?.get("process_start_time_seconds") ?? 0), 0),
  };
}

/** A client that was given a TLS endpoint must not send its credentials to a URL without TLS. */
export function keepsTls(advertisedUrl: string, givenUrls: readonly string[]): boolean {
  const isSecure = (url: string) => /^(https|unixs):/i.test(url);
  return isSecure(advertisedUrl) || !givenUrls.some(isSecure);
}

export function callTo({ timeoutMs = TIMEOUT_MS, signal }: Observer, endpoint: string, extraMs = 0) {
  return { endpoint, timeoutMs: timeoutMs + extraMs, signal };
}

export function get(observer: Observer, endpoint: string, path: string): Promise<HttpResponse> {
  return withTimeout(observer, (signal) => (observer.get ?? fetchText)(endpoint, path, signal));
}

async function fetchText(endpoint: string, path: string, signal: AbortSignal): Promise<HttpResponse> {
  // A browser would otherwise queue equal requests behind one cache entry.
  const init = { signal, cache: "no-store" } as const;
  const response = await fetch(endpoint.replace(/\/$/, "") + path, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  return { text, date: response.headers.get("date") ?? undefined };
}

export async function withTimeout<T>(
  observer: Observer,
  run: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  observer.signal?.throwIfAborted();
  return await run(AbortSignal.timeout(Math.ceil(observer.timeoutMs ?? TIMEOUT_MS)));
}
