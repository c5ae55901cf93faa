/** Fetches the leader's database for `--auto-repair`, with the evidence that the repair needs. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { setTimeout as delay } from "node:timers/promises";
import { errorMessage, type Logger } from "@etcd-ts/base";
import { PeerClient, parseInitialCluster } from "@etcd-ts/peer";
import { type PeerProvenance, type Repair, storeSnapshot } from "@etcd-ts/recovery";
import { decodeMemberList, hex } from "@etcd-ts/server";
import type { Config } from "../../config/config.ts";
import { peerDialOptions } from "../../host/peer-dial-options.ts";
import { fetchPeerHashes } from "../corruption/peer-hashes.ts";
import type { LoadContext } from "../feature.ts";
import { DATABASE_PATH, REJECTIONS } from "./database-endpoint.ts";

/** The peers may be starting too, so they get this many election timeouts to elect a leader. */
const LEADER_WAIT = 15;
const RETRY_MS = 200;
const IDLE_TIMEOUT_MS = 30_000;
const HASH_TIMEOUT_MS = 600_000;

export async function fetchFromLeader(repair: Repair, { config, log }: LoadContext): Promise<PeerProvenance> {
  const { id, clusterId } = repair.evidence;
  const ownHeaders = { "X-Etcd-Cluster-Id": hex(clusterId), "X-Server-From": hex(id) };
  const client = new PeerClient(peerDialOptions(config, log), ownHeaders);
  try {
    const { url, response } = await findLeader(
      client,
      peerUrls(repair, config),
      LEADER_WAIT * config.electionTimeout,
    );
    const header = (name: string) => String(response.headers[name]);
    const memberId = BigInt(`0x${header("x-server-from")}`);
    const terms = header("x-etcd-terms")
      .split(",")
      .map((pair) => pair.split("="));
    const fetchHashes = () => hashesOfVoters(client, url, id, Number(header("x-etcd-revision")), log);
    // A compaction during a long transfer would make that revision unavailable.
    const [early] = await Promise.all([
      fetchHashes(),
      storeSnapshot(repair.disk, repair.prepareSource(), response, true),
    ]);
    // A follower may not have applied that revision at first.
    const isComplete = early.length > 0 && early.every(({ result }) => result !== undefined);
    const hashes = isComplete ? early : await delay(RETRY_MS).then(fetchHashes);
    return {
      kind: "peer",
      memberId,
      clusterId: BigInt(`0x${header("x-etcd-cluster-id")}`),
      newEntryIndex: Number(header("x-etcd-index")),
      terms: new Map(terms.map(([voter, term]) => [BigInt(`0x${voter}`), Number(term)])),
      hash: hashes.find((each) => each.id === memberId)?.result,
      otherHashes: hashes.flatMap((each) => (each.id !== memberId && each.result) || []),
    };
  } finally {
    client.close();
  }
}

/** `url` is the leader's, and `id` is that of the damaged member. */
async function hashesOfVoters(client: PeerClient, url: string, id: bigint, revision: number, log: Logger) {
  const listed = await client.request(url, { path: "/members", timeoutMs: IDLE_TIMEOUT_MS });
  const members = (listed.ok && decodeMemberList(listed.body.toString())) || [];
  const voters = members.filter((member) => member.id !== id && !member.isLearner);
  return await fetchPeerHashes(client, { id }, voters, revision, HASH_TIMEOUT_MS, log);
}

/** Takes URLs from the WAL and its snapshot, and from the flags in case those are stale or lost. */
function peerUrls(repair: Repair, config: Config): string[] {
  const members = repair.membersAt(Number.POSITIVE_INFINITY)?.members ?? [];
  const initial = parseInitialCluster(config.initialCluster);
  const flagged = initial.ok ? [...initial.value].filter(([name]) => name !== config.name) : [];
  const urls = new Set([
    ...members.flatMap(({ id, peerUrls }) => (id === repair.evidence.id ? [] : peerUrls)),
    ...flagged.flatMap(([, urls]) => urls.map(({ text }) => text)),
  ]);
  return [...urls];
}

/** Asks all peers at once, because one that is repairing itself does not respond. */
async function findLeader(client: PeerClient, urls: readonly string[], waitMs: number) {
  const failures = new Map(urls.map((url) => [url, "no response"]));
  const waiting = new AbortController();
  const timer = setTimeout(() => waiting.abort(), waitMs);
  async function askUntilItLeads(url: string) {
    for (; ; await delay(RETRY_MS, undefined, { signal: waiting.signal })) {
      const response = await open(client, url, waiting.signal).catch((error) => {
        if (!waiting.signal.aborted) failures.set(url, errorMessage(error));
      });
      if (response?.statusCode === 200) return { url, response };
      if (response === undefined) continue;
      const status = response.destroy().statusCode!;
      failures.set(url, REJECTIONS[status] ?? `status ${status}`);
      if (status < 500) throw new Error("another request would not help");
    }
  }
  try {
    return await Promise.any(urls.map(askUntilItLeads));
  } catch {
    const reasons = [...failures].map(([url, reason]) => `${url}: ${reason}`);
    throw new Error(`none has sent its database (${reasons.join("; ") || "no peer is known"})`);
  } finally {
    clearTimeout(timer);
    waiting.abort();
  }
}

/** `signal` ends only the wait for the head of the response. */
async function open(client: PeerClient, url: string, signal: AbortSignal): Promise<IncomingMessage> {
  const request = client.open(url, "GET", DATABASE_PATH, {});
  request.on("error", () => {}).setTimeout(IDLE_TIMEOUT_MS, () => request.destroy(new Error("i/o timeout")));
  try {
    return (await once(request.end(), "response", { signal }))[0];
  } catch (error) {
    request.destroy();
    throw error;
  }
}
