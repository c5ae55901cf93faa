/**
 * A member without data asks other members before it starts (`peer-protocol.md` 11). In a new
 * cluster, it asks whether it has run before. If it joins a running cluster, it asks for the
 * members, and finds out which of them it is.
 */

import { HERE, type Logger, type Url } from "@etcd-ts/base";
import { parseInitialCluster } from "@etcd-ts/command-line";
import { FailoverUrls } from "@etcd-ts/dialer";
import {
  CLUSTER_VERSION,
  computeMemberId,
  decodeMemberList,
  hex,
  isVersionAbove,
  type MemberRecord,
} from "@etcd-ts/server";
import { answerOf } from "../peer-requests.ts";
import { MIN_CLUSTER_VERSION, parseHexId } from "../transport/local-member.ts";
import type { PeerConnecting } from "../transport/peer-client.ts";
import { PeerClient } from "../transport/peer-client.ts";

const NEW_TIMEOUT_MS = 1000;
const JOIN_TIMEOUT_MS = 10_000;
const NOBODY_ANSWERS =
  "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs";

/** The server flags of the same names. */
export interface BootstrapConfig {
  readonly name: string;
  readonly initialCluster: string;
  readonly initialClusterState: string;
  readonly initialClusterToken: string;
  readonly initialAdvertisePeerUrls: readonly Url[];
  readonly maxLearners: number;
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
  connecting: PeerConnecting,
  log: Logger,
): Promise<JoinedCluster | BootstrapFailure | undefined> {
  const client = new PeerClient(connecting);
  try {
    const isNew = config.initialClusterState !== "existing";
    return await (isNew ? lostDiskObjection(config, client) : joinCluster(config, client, log));
  } finally {
    client.close();
  }
}

/**
 * If a member of a new cluster has already run, it has lost its disk. It may have voted before, so
 * it must not vote again.
 */
async function lostDiskObjection(
  config: BootstrapConfig,
  client: PeerClient,
): Promise<BootstrapFailure | undefined> {
  const own = computeMemberId(
    config.initialAdvertisePeerUrls.map(({ text }) => text),
    config.initialClusterToken,
  );
  const answers = await Promise.all(
    othersOf(config).map((url) => membersAt(url, client, NEW_TIMEOUT_MS, () => {})),
  );
  const isKnown = answers.some((found) =>
    found?.members.some(({ id, clientUrls }) => id === own && clientUrls.length > 0),
  );
  return isKnown ? refusal(`member ${hex(own)} has already been bootstrapped`) : undefined;
}

/**
 * Uses the list of members of the first one that answers. If this member has already run in that
 * cluster, it has lost its disk, and is refused too.
 */
async function joinCluster(
  config: BootstrapConfig,
  client: PeerClient,
  log: Logger,
): Promise<JoinedCluster | BootstrapFailure> {
  const found = await firstAnswer(config, client, log);
  if (found === undefined) return refusal(NOBODY_ANSWERS);
  const own = ownRecord(config, found);
  if (typeof own === "string") return refusal(`error validating peerURLs ${describe(found)}: ${own}`);
  if (own.clientUrls.length > 0) return refusal(`member ${hex(own.id)} has already been bootstrapped`);
  if (found.members.filter(({ isLearner }) => isLearner).length > config.maxLearners)
    return refusal("membership: too many learner members in cluster");
  if (!(await isCompatible(client, found, own.id)))
    return refusal("incompatible with current running cluster");
  return { ...found, memberId: own.id };
}

function refusal(reason: string): BootstrapFailure {
  return { stage: "bootstrap", reason };
}

function othersOf({ initialCluster, name }: BootstrapConfig): readonly Url[] {
  const cluster = parseInitialCluster(initialCluster);
  if (!cluster.ok) return [];
  const urls = [...cluster.value].flatMap(([member, list]) => (member === name ? [] : list));
  return urls.sort((a, b) => (a.text < b.text ? -1 : 1));
}

async function firstAnswer(
  config: BootstrapConfig,
  client: PeerClient,
  log: Logger,
): Promise<FoundCluster | undefined> {
  for (const url of othersOf(config)) {
    const found = await membersAt(url, client, JOIN_TIMEOUT_MS, (address, error) =>
      log.warn(HERE, "failed to get cluster response", { address, error }),
    );
    if (found !== undefined) return found;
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
  onFailure(address, "the answer is no list of members");
  return undefined;
}

/**
 * This member's record in the cluster, or the reason why the flags do not match the cluster. URLs
 * are compared as text.
 */
function ownRecord(config: BootstrapConfig, { members }: FoundCluster): MemberRecord | string {
  const cluster = parseInitialCluster(config.initialCluster);
  if (!cluster.ok) return cluster.reason;
  const given = [...cluster.value].map(([name, urls]) => ({ name, urls: urls.map(({ text }) => text) }));
  if (given.length !== members.length) return "member count is unequal";
  let own: MemberRecord | undefined;
  for (const member of members) {
    const urls = [...member.peerUrls].sort();
    const match = given.find((it) => it.urls.join() === urls.join());
    if (match === undefined) return noMatch(member, urls, given.at(-1)!.urls);
    if (match.name === config.name) own = member;
  }
  return (
    own ?? `couldn't find local name ${JSON.stringify(config.name)} in the initial cluster configuration`
  );
}

function noMatch(member: MemberRecord, urls: readonly string[], compared: readonly string[]): string {
  const list = `[${member.peerUrls.join(" ")}]`;
  const quoted = (texts: readonly string[]) => `[${texts.map((text) => JSON.stringify(text)).join(" ")}]`;
  const at = urls.findIndex((text, i) => text !== compared[i]);
  const difference =
    urls.length === compared.length
      ? `resolved urls: ${JSON.stringify(urls[at])} != ${JSON.stringify(compared[at])}`
      : `len(${quoted(urls)}) != len(${quoted(compared)})`;
  return `PeerURLs: no match found for existing member (${hex(member.id)}, ${list}), last resolver error (${difference})`;
}

/**
 * At least one member must report a cluster version that this release supports, and none another
 * version.
 */
async function isCompatible(client: PeerClient, { members }: FoundCluster, ownId: bigint): Promise<boolean> {
  const others = members.filter(({ id }) => id !== ownId);
  const answers = await Promise.all(
    others.map(({ peerUrls }) =>
      answerOf(client, new FailoverUrls(peerUrls), { kind: "versions" }, JOIN_TIMEOUT_MS),
    ),
  );
  const known = answers.flatMap((answer) =>
    answer.kind === "versions" && answer.cluster !== undefined ? [answer.cluster] : [],
  );
  return known.length > 0 && known.every(isServed);
}

function isServed(version: string): boolean {
  return !isVersionAbove(version, CLUSTER_VERSION) && !isVersionAbove(MIN_CLUSTER_VERSION, version);
}

/** Formats a cluster as in the original's messages. */
function describe({ clusterId, members }: FoundCluster): string {
  const list = members.map(
    ({ id, peerUrls, isLearner, name, clientUrls }) =>
      `&{ID:${hex(id)} RaftAttributes:{PeerURLs:[${peerUrls.join(" ")}] IsLearner:${isLearner}} ` +
      `Attributes:{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}}`,
  );
  return `{ClusterID:${hex(clusterId)} Members:[${list.join(" ")}] RemovedMemberIDs:[]}`;
}
