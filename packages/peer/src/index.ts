/**
 * The peer protocol: everything that members send each other over HTTP/1.1. Start at `PeerNetwork`.
 * `transport` sends raft's messages, `endpoints` serves the peer port, and `bootstrap` finds the
 * cluster of a member without data.
 */

export { findCluster, type JoinedCluster } from "./bootstrap/find-cluster.ts";
export {
  advertisedUrlsError,
  type InitialCluster,
  parseInitialCluster,
  showInitialCluster,
  validateInitialCluster,
} from "./bootstrap/initial-cluster.ts";
export { peerHttp } from "./endpoints/peer-http.ts";
export { versionEndpoint } from "./endpoints/version.ts";
export { PeerNetwork } from "./peer-network.ts";
export { type HttpResult, PeerClient, type PeerDialOptions } from "./transport/peer-client.ts";
