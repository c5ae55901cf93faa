/** `/version`: the versions of the server, the cluster and the storage. */

import { type Handler, JSON_TYPE } from "@etcd-ts/http";
import { type MemberView, SERVER_VERSION } from "@etcd-ts/server";

export function versionEndpoint(member: MemberView): Handler {
  return (exchange) => {
    const versions = {
      etcdserver: SERVER_VERSION,
      etcdcluster: member.membership.version ?? "not_decided",
      storage: member.status.storageVersion || "unknown",
    };
    exchange.respond(200, [JSON_TYPE], JSON.stringify(versions));
  };
}
