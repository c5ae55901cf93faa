/** The connection of those commands that consult a running cluster. */

import { readFileSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { errorMessage } from "@etcd-ts/base";
import { type KeyValueHash, type LiveCluster, NO_OPERATION, type PeerProvenance } from "@etcd-ts/recovery";

type ConnectionFlags = Readonly<Record<"cacert" | "cert" | "key" | "user", string>>;

type Etcd = Awaited<ReturnType<typeof connectTo>>;

const STATUS_TIMEOUT_MS = 3000;
const POLL_MS = 100;
const HASH_TIMEOUT_MS = 600_000;

/** A flag that is not set has the value of etcdctl's variable. */
export async function connectTo(endpoints: string[], flags: ConnectionFlags) {
  const { connect } = await import("@etcd-ts/client/node");
  const setting = (name: keyof ConnectionFlags) =>
    flags[name] || (process.env[`ETCDCTL_${name.toUpperCase()}`] ?? "");
  const [ca, cert, key] = (["cacert", "cert", "key"] as const)
    .map(setting)
    .map((path) => (path === "" ? undefined : readFileSync(path)));
  const [user = "", ...password] = setting("user").split(":");
  return await connect({
    endpoints,
    tls: ca || cert ? { ca, cert, key } : undefined,
    credentials: user === "" ? undefined : { user, password: password.join(":") },
  });
}

export function liveCluster(etcd: Etcd): LiveCluster {
  /** After a linearizable read, the member has every acknowledged write. */
  const catchUp = () => etcd.get("health");
  return {
    async position() {
      await catchUp();
      const { header, raftIndex } = await etcd.maintenance.status();
      return { clusterId: header!.clusterId.toString(16), index: raftIndex, revision: header!.revision };
    },
    async hashKv(revision) {
      await catchUp();
      return await etcd.maintenance.hashKv({ revision }).catch((error) => {
        if (errorMessage(error).includes("has been compacted")) return "compacted" as const;
        if (errorMessage(error).includes("future revision")) return "future" as const;
        throw error;
      });
    },
  };
}

/**
 * Collects what a repair needs to know about the cluster of the peer that `etcd` is connected to.
 * A member that does not respond is left out, which `decideRepair` takes for "unknown".
 */
export async function examinePeers(etcd: Etcd): Promise<PeerProvenance> {
  const [proposal] = await Promise.allSettled([etcd.raw.maintenance.alarm(NO_OPERATION)]);
  const { header, raftIndex } = await etcd.maintenance.status();
  const { memberId, clusterId, revision } = header!;
  // Behind a load balancer, the index could be that of a member which lags.
  const hasNewEntry = proposal.status === "fulfilled" && proposal.value.header?.memberId === memberId;
  // After a linearizable read, the peer has applied that index.
  if (hasNewEntry) await etcd.get("health");
  const { members } = await etcd.raw.cluster.memberList({});
  const terms = new Map<bigint, number>();
  const hashes = new Map<bigint, KeyValueHash>();
  async function examine(endpoint?: string): Promise<void> {
    const status = await statusAfter(etcd, endpoint, hasNewEntry ? raftIndex : 0);
    if (status.header?.clusterId !== clusterId) return;
    // `raftTerm` is that of the last applied entry, so it hides a candidate that has fallen behind.
    const hasEntry = status.raftAppliedIndex >= raftIndex;
    terms.set(status.header.memberId, hasEntry ? status.raftTerm : Number.POSITIVE_INFINITY);
    const hash = await etcd.maintenance.hashKv({ endpoint, revision, timeoutMs: HASH_TIMEOUT_MS });
    hashes.set(hash.header!.memberId, hash);
  }
  const others = members.filter(({ id }) => id !== memberId).flatMap(({ clientUrls }) => clientUrls);
  await Promise.allSettled([examine(), ...others.map(examine)]);
  return {
    kind: "peer",
    memberId,
    clusterId,
    newEntryIndex: hasNewEntry ? raftIndex : undefined,
    terms,
    hash: hashes.get(memberId),
    otherHashes: [...hashes].flatMap(([id, hash]) => (id === memberId ? [] : hash)),
  };
}

/** A member's status once it has applied `index`, or its last one if that takes too long. */
async function statusAfter(etcd: Etcd, endpoint: string | undefined, index: number) {
  const endMs = performance.now() + STATUS_TIMEOUT_MS;
  for (; ; await pause(POLL_MS)) {
    const status = await etcd.maintenance.status({ endpoint, timeoutMs: STATUS_TIMEOUT_MS });
    if (status.raftAppliedIndex >= index || performance.now() > endMs) return status;
  }
}
