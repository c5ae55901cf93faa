/** The connection of those commands that consult a running cluster. */

import { readFileSync } from "node:fs";
import type { LiveCluster } from "@etcd-ts/backup";
import { errorMessage } from "@etcd-ts/base";

type ConnectionFlags = Readonly<Record<"cacert" | "cert" | "key" | "user", string>>;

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

export function liveCluster(etcd: Awaited<ReturnType<typeof connectTo>>): LiveCluster {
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
