/**
 * Collects what the rules need: two samples of each member, and its response times in between.
 * No request enters the raft log or needs a quorum. That excludes listing alarms, which upstream
 * proposes. Status and `/metrics` substitute for each other: only the former requires a login, and
 * only the latter can be on another port.
 */

import { errorMessage } from "@etcd-ts/base";
import type { RawApi } from "@etcd-ts/client/raw";
import type { Member, StatusResponse } from "@etcd-ts/proto";
import { Metrics } from "./metrics.ts";
import { type Text, t, verbatim } from "./text.ts";

export interface ObserveOptions {
  readonly raw: RawApi;
  readonly endpoints: readonly string[];
  /** Also contacts the other members at their advertised URLs. Default: true. */
  readonly discover?: boolean;
  /** Compares hashes, for which each member reads its whole database. Default: true. */
  readonly hashes?: boolean;
  /** The time between the samples. Default: 5000. */
  readonly intervalMs?: number;
  /** The limit for each request. A hash may take a minute longer. Default: 5000. */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Gets `/metrics` or `PROBE_PATH`, and rejects unless the status is 200. Default: `fetch`. */
  readonly get?: (endpoint: string, path: string, signal: AbortSignal) => Promise<HttpResponse>;
  /** Reads the certificate of a URL, if it uses TLS. Without it, certificates are not checked. */
  readonly certificate?: (url: string, signal: AbortSignal) => Promise<Certificate | undefined>;
}

export interface HttpResponse {
  readonly text: string;
  /** The `Date` header. */
  readonly date?: string | undefined;
}

export interface Certificate {
  readonly url: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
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

/** A request that takes the member no work and no disk access. */
interface Probe {
  readonly sentMs: number;
  readonly receivedMs: number;
  /** The member's clock, rounded down to a second. NaN if unknown. */
  readonly dateMs: number;
  /** How late the observer's own timer was. */
  readonly lateMs: number;
}

export interface EndpointObservation {
  readonly endpoint: string;
  readonly before: Sample;
  readonly after: Sample;
  readonly probes: readonly Probe[];
}

interface Hash {
  readonly id: string;
  readonly revision: number;
  readonly compactRevision: number;
  readonly hash: number;
}

/** Times are milliseconds since 1970, by the observer's clock. */
export interface Observation {
  readonly atMs: number;
  /** Empty if no endpoint has returned the list. */
  readonly members: readonly Member[];
  readonly endpoints: readonly EndpointObservation[];
  /** Comparable hashes, or the reason why there are none. */
  readonly hashes: readonly Hash[] | Text;
  readonly certificates: readonly Certificate[];
}

/** Upstream's `/version` and Status wait for a running commit, so they would measure the disk. */
export const PROBE_PATH = "/livez?exclude=serializable_read";

export const NOT_REQUESTED = t("not requested", "未要求检查");

const TIMEOUT_MS = 5000;
const PROBES = 25;
const HASH_ATTEMPTS = 3;
const HASH_PAUSE_MS = 1000;

/** Failures become part of the result. Rejects only if the signal aborts. */
export async function observe(options: ObserveOptions): Promise<Observation> {
  const { members, contacts } = await discover(options);
  // Rules compare members, so each phase ends everywhere before the next one begins.
  const sampleAll = () =>
    Promise.all(contacts.map(({ endpoint, sample }) => (sample.id ? takeSample(options, endpoint) : sample)));
  const before = await sampleAll();
  const probes = await Promise.all(
    contacts.map(({ endpoint, sample }) => (sample.id ? probe(options, endpoint) : [])),
  );
  const endpoints = (await sampleAll()).map((after, i) => ({
    endpoint: contacts[i]!.endpoint,
    before: before[i]!,
    probes: probes[i]!,
    after,
  }));
  const peerUrls = options.discover === false ? [] : members.flatMap(({ peerUrls }) => peerUrls);
  const urls = [...contacts.map(({ endpoint }) => endpoint), ...peerUrls];
  const [hashes, certificates] = await Promise.all([
    options.hashes === false ? NOT_REQUESTED : hashesOf(options, endpoints),
    successes(urls.map((url) => withTimeout(options, async (signal) => options.certificate?.(url, signal)))),
  ]);
  options.signal?.throwIfAborted();
  return { atMs: Date.now(), members, endpoints, hashes, certificates };
}

/** Finds one endpoint for each member that responds, and the endpoints that do not respond. */
export async function discover(options: ObserveOptions) {
  const { raw, endpoints } = options;
  const contact = (urls: readonly string[]) =>
    Promise.all(
      [...new Set(urls)].map(async (endpoint) => ({ endpoint, sample: await takeSample(options, endpoint) })),
    );
  const all = await contact(endpoints);
  const newestFirst = all
    .filter(({ sample }) => sample.id !== undefined)
    .sort((a, b) => (b.sample.status?.raftAppliedIndex ?? 0) - (a.sample.status?.raftAppliedIndex ?? 0));
  const lists = await successes(
    newestFirst.map(({ endpoint }) =>
      raw.cluster.memberList({ linearizable: false }, callTo(options, endpoint)),
    ),
  );
  const members = lists[0]?.members ?? [];
  const advertised = members
    .filter(({ id }) => !all.some(({ sample }) => sample.id === id.toString(16)))
    .flatMap(({ clientUrls }) => clientUrls)
    .filter((url) => !endpoints.includes(url) && keepsTls(url, endpoints));
  if (options.discover !== false) all.push(...(await contact(advertised)));
  const contacts = all.filter(
    ({ sample: { id } }, i) => id === undefined || all.findIndex(({ sample }) => sample.id === id) === i,
  );
  return { members, contacts };
}

/** A client that was given a TLS endpoint must not send its credentials to a URL without TLS. */
export function keepsTls(advertisedUrl: string, givenUrls: readonly string[]): boolean {
  const isSecure = (url: string) => /^(https|unixs):/i.test(url);
  return isSecure(advertisedUrl) || !givenUrls.some(isSecure);
}

async function takeSample(options: ObserveOptions, endpoint: string): Promise<Sample> {
  let error: string | undefined;
  const [status, metrics] = await Promise.all([
    options.raw.maintenance.status({}, callTo(options, endpoint)).catch((reason) => {
      error = errorMessage(reason).replace("latest balancer error: ", "");
      return undefined;
    }),
    get(options, endpoint, "/metrics").then(
      ({ text }) => Metrics.parse(text),
      () => undefined,
    ),
  ]);
  const scrapedId = metrics?.series("etcd_server_id")[0]?.labels.server_id;
  const id = status?.header?.memberId.toString(16) ?? scrapedId;
  // A proxy or a load balancer can return the metrics of another process.
  return { atMs: Date.now(), id, status, metrics: id === scrapedId ? metrics : undefined, error };
}

/** Probes leave on a schedule. If each waited for the last, a stall would be sampled only once. */
async function probe(options: ObserveOptions, endpoint: string): Promise<Probe[]> {
  const periodMs = (options.intervalMs ?? 5000) / PROBES;
  const probes: Promise<Probe | undefined>[] = [];
  for (let i = 0; i < PROBES && !options.signal?.aborted; i++) {
    // Uneven pauses do not synchronize with the period of a CPU quota.
    const pauseMs = periodMs * (0.5 + i / (PROBES - 1));
    const dueMs = Date.now() + pauseMs;
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
    const sentMs = Date.now();
    const onResponse = ({ date = "" }: HttpResponse) => ({
      sentMs,
      receivedMs: Date.now(),
      dateMs: Date.parse(date),
      lateMs: sentMs - dueMs,
    });
    probes.push(get(options, endpoint, PROBE_PATH).then(onResponse, () => undefined));
  }
  return await successes(probes);
}

/** A compaction in progress can make hashes differ, so a mismatch must occur in every attempt. */
async function hashesOf(
  options: ObserveOptions,
  all: readonly EndpointObservation[],
): Promise<Hash[] | Text> {
  const voters = all.filter(({ after: { status } }) => status?.isLearner === false && status.leader !== 0n);
  if (voters.length < 2)
    return t(
      "fewer than two voters report their status and have a leader",
      "报告了状态且有领导者的投票成员不足两个",
    );
  const kinds = voters.map(
    ({ after: { status } }) => `${status!.header?.clusterId} ${status!.version.split(".", 2)}`,
  );
  if (new Set(kinds).size > 1)
    return t("the members differ in their minor version or cluster ID", "各成员的次版本号或集群 ID 不同");
  const revision = Math.min(...voters.map(({ after }) => after.status!.header!.revision));
  const hashOf = async ({ endpoint, after }: EndpointObservation): Promise<Hash> => {
    const call = callTo(options, endpoint, 60_000);
    const { hash, compactRevision } = await options.raw.maintenance.hashKv({ revision }, call);
    return { id: after.id!, revision, compactRevision, hash };
  };
  try {
    for (let attempt = 1; ; attempt++) {
      const hashes = await Promise.all(voters.map(hashOf));
      const agree = (field: keyof Hash) => hashes.every((hash) => hash[field] === hashes[0]![field]);
      if (!agree("compactRevision"))
        return t("the members have compacted at different revisions", "各成员压缩到的修订版本不同");
      if (agree("hash")) return hashes;
      if (hashes[0]!.compactRevision > 0 && (await hasNoKeys(options, voters[0]!)))
        return t(
          "healthy members can have different hashes while a compacted store has no keys",
          "压缩后的存储中没有键时，健康成员的哈希值也可能不同",
        );
      if (attempt === HASH_ATTEMPTS) return hashes;
      await new Promise((resolve) => setTimeout(resolve, HASH_PAUSE_MS));
    }
  } catch (error) {
    return verbatim(errorMessage(error));
  }
}

async function hasNoKeys(
  options: ObserveOptions,
  { endpoint, after }: EndpointObservation,
): Promise<boolean> {
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), countOnly: true, serializable: true };
  const keys = after.metrics?.get("etcd_debugging_mvcc_keys_total");
  return (keys ?? (await options.raw.kv.range(all, callTo(options, endpoint))).count) === 0;
}

function callTo({ timeoutMs = TIMEOUT_MS, signal }: ObserveOptions, endpoint: string, extraMs = 0) {
  return { endpoint, timeoutMs: timeoutMs + extraMs, signal };
}

function get(options: ObserveOptions, endpoint: string, path: string): Promise<HttpResponse> {
  return withTimeout(options, (signal) => (options.get ?? fetchText)(endpoint, path, signal));
}

async function fetchText(endpoint: string, path: string, signal: AbortSignal): Promise<HttpResponse> {
  // A browser would otherwise queue equal requests behind one cache entry.
  const init = { signal, cache: "no-store" } as const;
  const response = await fetch(endpoint.replace(/\/$/, "") + path, init);
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  return { text, date: response.headers.get("date") ?? undefined };
}

async function withTimeout<T>(options: ObserveOptions, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
  options.signal?.throwIfAborted();
  return await run(AbortSignal.timeout(Math.ceil(options.timeoutMs ?? TIMEOUT_MS)));
}

async function successes<T>(attempts: readonly Promise<T | undefined>[]): Promise<T[]> {
  const results = await Promise.allSettled(attempts);
  return results.flatMap((result) => (result.status === "fulfilled" && result.value ? [result.value] : []));
}
