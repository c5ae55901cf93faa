/**
 * Collects what the rules need: two samples of each member, and its response times in between.
 * No request enters the raft log or needs a quorum. That excludes listing alarms, which upstream
 * proposes.
 */

import { errorMessage } from "@etcd-ts/base";
import type { Member } from "@etcd-ts/proto";
import { compareHashes, type HashComparison } from "../members/hashes.ts";
import {
  callTo,
  get,
  type HttpResponse,
  keepsTls,
  type Observer,
  type Sample,
  takeSample,
  withTimeout,
} from "../members/sample.ts";
import { type Text, t, verbatim } from "../text.ts";

export interface ObserveOptions extends Observer {
  readonly endpoints: readonly string[];
  /** Also contacts the other members at their advertised URLs. Default: true. */
  readonly discover?: boolean;
  /** Compares hashes, for which each member reads its whole database. Default: true. */
  readonly hashes?: boolean;
  /** The time between the samples. Default: 5000. */
  readonly intervalMs?: number;
  /** Reads the certificate of a URL, if it uses TLS. Without it, certificates are not checked. */
  readonly certificate?: (url: string, signal: AbortSignal) => Promise<Certificate | undefined>;
}

export interface Certificate {
  readonly url: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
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

/** Times are milliseconds since 1970, by the observer's clock. */
export interface Observation {
  readonly atMs: number;
  /** Empty if no endpoint has returned the list. */
  readonly members: readonly Member[];
  readonly endpoints: readonly EndpointObservation[];
  /** The comparison, or the reason why there is none. */
  readonly hashes: HashComparison | Text;
  readonly certificates: readonly Certificate[];
}

/** Upstream's `/version` and Status wait for a running commit, so they would measure the disk. */
export const PROBE_PATH = "/livez?exclude=serializable_read";

export const NOT_REQUESTED = t("not requested", "未要求检查");

const PROBES = 25;
/** A hash may take this much longer than other requests. */
const HASH_MS = 60_000;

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

async function hashesOf(
  options: ObserveOptions,
  all: readonly EndpointObservation[],
): Promise<HashComparison | Text> {
  const voters = all
    .filter(({ after: { status } }) => status?.isLearner === false && status.leader !== 0n)
    .map(({ endpoint, after }) => ({ id: after.id!, endpoint, metrics: after.metrics }));
  if (voters.length < 2)
    return t(
      "fewer than two voters report their status and have a leader",
      "报告了状态且有领导者的投票成员不足两个",
    );
  return await compareHashes(options, voters, HASH_MS).catch((error) => verbatim(errorMessage(error)));
}

async function successes<T>(attempts: readonly Promise<T | undefined>[]): Promise<T[]> {
  const results = await Promise.allSettled(attempts);
  return results.flatMap((result) => (result.status === "fulfilled" && result.value ? [result.value] : []));
}
