/** The connection of those commands that consult a running cluster. */

import { readFileSync } from "node:fs";
import { errorMessage } from "@etcd-ts/base";
import { type KeyValueHash, type LiveCluster, NO_OPERATION, type PeerProvenance } from "@etcd-ts/recovery";

type ConnectionFlags = Readonly<Record<"cacert" | "cert" | "key" | "user", string>>;

type Etcd = Awaited<ReturnType<typeof connectTo>>;

const STATUS_TIMEOUT_MS = 3000;
const HASH_TIMEOUT_MS = 60_000;

export async function connectTo(endpoints: string[], flags: ConnectionFlags) {
  const { connect } = await import("@etcd-ts/client/node");
  const read = (path: string) => (path === "" ? undefined : readFileSync(path));
  const [user = "", ...password] = (flags.user || (process.env.ETCDCTL_USER ?? "")).split(":");
  return await connect({
    endpoints,
    tls:
      flags.cacert || flags.cert
        ? { ca: read(flags.cacert), cert: read(flags.cert), key: read(flags.key) }
        : undefined,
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
    const status = await etcd.maintenance.status({ endpoint, timeoutMs: STATUS_TIMEOUT_MS });
    if (status.header?.clusterId !== clusterId) return;
    terms.set(status.header.memberId, status.raftTerm);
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
