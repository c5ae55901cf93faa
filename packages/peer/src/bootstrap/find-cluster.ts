/**
 * A member without data asks other members before it starts (`peer-protocol.md`). In a new
 * cluster, it asks whether it has run before. If it joins a running cluster, it asks for the
 * members, and finds out which of them it is.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { HERE, type Logger, parseEachUrl, showUrls, type Url } from "@etcd-ts/base";
import {
  CLUSTER_VERSION,
  computeMemberId,
  decodeMemberList,
  hex,
  isVersionAbove,
  type MemberRecord,
} from "@etcd-ts/server";
import { Backoff, FailoverUrls } from "@etcd-ts/transport";
import { sendPeerRequest } from "../peer-requests.ts";
import { MIN_CLUSTER_VERSION, parseHexId } from "../transport/local-member.ts";
import type { PeerDialOptions } from "../transport/peer-client.ts";
import { PeerClient } from "../transport/peer-client.ts";
import {
  advertisedUrlsError,
  type InitialCluster,
  parseInitialCluster,
  urlDifference,
  validateInitialCluster,
} from "./initial-cluster.ts";

const NEW_TIMEOUT_MS = 1000;
const JOIN_TIMEOUT_MS = 10_000;
/** A new machine can start before its network or its DNS records are ready. */
const JOIN_RETRY_MS = 60_000;
const UNREACHABLE =
  "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs";

/** The server flags of the same names. */
export interface BootstrapConfig {
  readonly name: string;
  readonly initialCluster: string;
  readonly initialClusterState: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: readonly Url[];
  readonly maxLearners: number;
  /** If false, a member that has lost its data may join again under its old ID. */
  readonly strictReconfigCheck?: boolean;
}

export interface BootstrapFailure {
  readonly stage: "bootstrap";
  readonly reason: string;
}

export interface FoundCluster {
  readonly clusterId: bigint;
  readonly members: readonly MemberRecord[];
}

/** A running cluster, and this member's id in it. */
export interface JoinedCluster extends FoundCluster {
  readonly memberId: bigint;
}

/** Must be called for a member without data. Returns undefined if the cluster is new. */
export async function findCluster(
  config: BootstrapConfig,
  connecting: PeerDialOptions,
  log: Logger,
): Promise<JoinedCluster | BootstrapFailure | undefined> {
  const cluster = parseInitialCluster(config.initialCluster);
  if (!cluster.ok) return failure(cluster.reason);
  const error = validateInitialCluster(cluster.value, config.name);
  if (error !== undefined) return failure(error);
  const client = new PeerClient(connecting);
  try {
    const isNew = config.initialClusterState !== "existing";
    return await (isNew ? checkNewMember : joinCluster)(config, cluster.value, client, log);
  } finally {
    client.close();
  }
}

/**
 * If a member of a new cluster has already run, it has lost its disk. It may have voted before, so
 * it must not vote again.
 */
async function checkNewMember(
  config: BootstrapConfig,
  cluster: InitialCluster,
  client: PeerClient,
  log: Logger,
): Promise<BootstrapFailure | undefined> {
  const listed = cluster.get(config.name)!;
  const error = await advertisedUrlsError(config.name, listed, config.initialAdvertisePeerUrls, log);
  if (error !== undefined) return failure(error);
  // Every member derives the IDs from the list's spelling.
  const own = computeMemberId(
    listed.map(({ text }) => text),
    config.initialClusterToken,
  );
  const responses = await Promise.all(
    othersOf(cluster, config.name).map((url) => membersAt(url, client, NEW_TIMEOUT_MS, () => {})),
  );
  const isKnown = responses.some((found) =>
    found?.members.some(({ id, clientUrls }) => id === own && clientUrls.length > 0),
  );
  return isKnown ? failure(`member ${hex(own)} has already been bootstrapped`) : undefined;
}

/**
 * Uses the list of members of the first one that responds. If this member has already run in that
 * cluster, it has lost its disk, and is rejected too.
 */
async function joinCluster(
  config: BootstrapConfig,
  cluster: InitialCluster,
  client: PeerClient,
  log: Logger,
): Promise<JoinedCluster | BootstrapFailure> {
  const found = await fetchCluster(othersOf(cluster, config.name), client, log);
  if (found === undefined) return failure(UNREACHABLE);
  const own = await ownRecord(cluster, config.name, found, log);
  if (typeof own === "string") return failure(`error validating peerURLs ${describe(found)}: ${own}`);
  if (own.clientUrls.length > 0 && config.strictReconfigCheck !== false)
    return failure(`member ${hex(own.id)} has already been bootstrapped`);
  if (found.members.filter(({ isLearner }) => isLearner).length > config.maxLearners)
    return failure("membership: too many learner members in cluster");
  const hasCompatibleVersion = await isCompatible(client, found, own.id);
  if (!hasCompatibleVersion) return failure("incompatible with current running cluster");
  return { ...found, memberId: own.id };
}

function failure(reason: string): BootstrapFailure {
  return { stage: "bootstrap", reason };
}

function othersOf(cluster: InitialCluster, name: string): readonly Url[] {
  const urls = [...cluster].flatMap(([member, list]) => (member === name ? [] : list));
  return urls.sort((a, b) => (a.text < b.text ? -1 : 1));
}

async function fetchCluster(
  urls: readonly Url[],
  client: PeerClient,
  log: Logger,
): Promise<FoundCluster | undefined> {
  const deadlineMs = performance.now() + JOIN_RETRY_MS;
  const backoff = new Backoff(250, 3000);
  while (urls.length > 0 && performance.now() < deadlineMs) {
    for (const url of urls) {
      const found = await membersAt(url, client, JOIN_TIMEOUT_MS, (address, error) =>
        log.warn(HERE, "failed to get cluster response", { address, error }),
      );
      if (found !== undefined) return found;
    }
    await sleep(backoff.next());
  }
  return undefined;
}

async function membersAt(
  url: Url,
  client: PeerClient,
  timeoutMs: number,
  onFailure: (address: string, reason: string) => void,
): Promise<FoundCluster | undefined> {
  const address = `${url.text}/members`;
  const reply = await client.request(url.text, { path: "/members", timeoutMs });
  if (!reply.ok) {
    onFailure(address, `Get "${address}": ${reply.reason}`);
    return undefined;
  }
  const clusterId = parseHexId(String(reply.headers["x-etcd-cluster-id"] ?? ""));
  const members = decodeMemberList(reply.body.toString());
  if (members !== undefined && members.length > 0 && clusterId !== undefined) return { clusterId, members };
  onFailure(address, "the response is no list of members");
  return undefined;
}

/**
 * This member's record in the cluster, or the reason why the flags do not match the cluster. Equal
 * spellings are paired first, so that the name of a member that is down need not resolve.
 */
async function ownRecord(
  cluster: InitialCluster,
  ownName: string,
  { members }: FoundCluster,
  log: Logger,
): Promise<MemberRecord | string> {
  if (cluster.size !== members.length) return "member count is unequal";
  const paired = new Map<string, MemberRecord>();
  const unpaired = new Set(members);
  for (const [name, urls] of cluster) {
    const member = members.find(({ peerUrls }) => [...peerUrls].sort().join() === showUrls(urls));
    if (member === undefined || !unpaired.has(member)) continue;
    unpaired.delete(member);
    paired.set(name, member);
  }
  for (const member of unpaired) {
    const urls = parseEachUrl(member.peerUrls);
    let difference: string | undefined;
    for (const [name, listed] of cluster) {
      if (paired.has(name)) continue;
      difference = urls.ok ? await urlDifference(urls.value, listed, log) : urls.reason;
      if (difference !== undefined) continue;
      paired.set(name, member);
      break;
    }
    if (difference !== undefined)
      return `PeerURLs: no match found for existing member (${hex(member.id)}, [${member.peerUrls.join(" ")}]), last resolver error (${difference})`;
  }
  return paired.get(ownName)!;
}

/**
 * At least one member must report a cluster version that this release supports, and none another
 * version.
 */
async function isCompatible(client: PeerClient, { members }: FoundCluster, ownId: bigint): Promise<boolean> {
  const others = members.filter(({ id }) => id !== ownId);
  const responses = await Promise.all(
    others.map(({ peerUrls }) =>
      sendPeerRequest(client, new FailoverUrls(peerUrls), { kind: "versions" }, JOIN_TIMEOUT_MS),
    ),
  );
  const known = responses.flatMap((response) =>
    response.kind === "versions" && response.cluster !== undefined ? [response.cluster] : [],
  );
  return known.length > 0 && known.every(isServed);
}

function isServed(version: string): boolean {
  return !isVersionAbove(version, CLUSTER_VERSION) && !isVersionAbove(MIN_CLUSTER_VERSION, version);
}

/** Formats a cluster as in upstream's messages. */
function describe({ clusterId, members }: FoundCluster): string {
  const list = members.map(
    ({ id, peerUrls, isLearner, name, clientUrls }) =>
      `&{ID:${hex(id)} RaftAttributes:{PeerURLs:[${peerUrls.join(" ")}] IsLearner:${isLearner}} ` +
      `Attributes:{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}}`,
  );
  return `{ClusterID:${hex(clusterId)} Members:[${list.join(" ")}] RemovedMemberIDs:[]}`;
}
