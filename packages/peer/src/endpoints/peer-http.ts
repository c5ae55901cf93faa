/**
 * HTTP for other members and for tools that act like them (`peer-protocol.md`): versions,
 * membership, hashes, leases, and raft's own paths.
 */

import {
  Http1Exchange,
  Http1Server,
  type Http1ServerOptions,
  onlyGet,
  Routes,
  serveRequest,
} from "@etcd-ts/http";
import { hex } from "@etcd-ts/server";
import { addClusterEndpoints } from "./cluster-endpoints.ts";
import type { PeerHttpParts } from "./endpoint-context.ts";
import { addLeaseEndpoints } from "./lease-endpoints.ts";
import { addRaftEndpoints } from "./raft-endpoints.ts";
import { versionEndpoint } from "./version.ts";

export function peerHttp(parts: PeerHttpParts, options: Http1ServerOptions): Http1Server {
  const routes = peerRoutes(parts);
  const clusterId = hex(parts.clusterId);
  return new Http1Server(options, (request) => {
    const exchange = new Http1Exchange(request);
    // On a port without client certificates, a member has no better proof.
    if (exchange.header("x-etcd-cluster-id") === clusterId) request.gate?.open();
    serveRequest(exchange, routes);
  });
}

export function peerRoutes(parts: PeerHttpParts): Routes {
  const routes = new Routes();
  routes.add("/version", onlyGet(versionEndpoint(parts.handle.view)));
  addClusterEndpoints(routes, parts);
  addLeaseEndpoints(routes, parts);
  addRaftEndpoints(routes, parts);
  for (const [path, handler] of Object.entries(parts.endpoints ?? {})) routes.add(path, handler);
  return routes;
}
