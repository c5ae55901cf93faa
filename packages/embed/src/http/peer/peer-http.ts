/**
 * HTTP for other members and for tools that act like them (`peer-protocol.md` 1): versions,
 * membership, hashes, leases, and raft's own paths.
 */

import type { Logger } from "@etcd-ts/base";
import { Http1Exchange, onlyGet, Routes, serveRequest } from "@etcd-ts/gateway";
import { Http1Server, type Http1ServerOptions } from "@etcd-ts/http1";
import type { ServedMember } from "@etcd-ts/server";
import type { PeerNetwork } from "../../peers/peer-network.ts";
import { versionEndpoint } from "../version.ts";
import { addClusterEndpoints } from "./cluster-endpoints.ts";
import { addLeaseEndpoints } from "./lease-endpoints.ts";
import { addRaftEndpoints } from "./raft-endpoints.ts";

export interface PeerHttpParts {
  readonly member: ServedMember;
  readonly clusterId: bigint;
  readonly network: PeerNetwork;
  /** The folder for databases from the leader. */
  readonly snapFolder: string;
  readonly log: Logger;
  /** Called when work begins outside of the gRPC engine's turn. */
  expectTurnEnd(): void;
}

export function peerHttp(parts: PeerHttpParts, options: Http1ServerOptions): Http1Server {
  const routes = peerRoutes(parts);
  return new Http1Server(options, (request) => serveRequest(new Http1Exchange(request), routes));
}

export function peerRoutes(parts: PeerHttpParts): Routes {
  const routes = new Routes();
  routes.add("/version", onlyGet(versionEndpoint(parts.member)));
  addClusterEndpoints(routes, parts);
  addLeaseEndpoints(routes, parts);
  addRaftEndpoints(routes, parts);
  return routes;
}
