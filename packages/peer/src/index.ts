/**
 * The peer protocol: everything that members send each other over HTTP/1.1. Start at `PeerNetwork`.
 * `transport` sends raft's messages, `endpoints` serves the peer port, and `bootstrap` finds the
 * cluster of a member without data.
 */

import { PEER_MESSAGE } from "./endpoints/endpoint-context.ts";
import { PEER_CONNECTIONS } from "./transport/peer-client.ts";
import { PEER_PIPELINE_QUEUE } from "./transport/pipeline.ts";
import { PEER_SNAPSHOT_IDLE } from "./transport/snapshot-post.ts";
import { PEER_STREAM_QUEUE } from "./transport/stream-writer.ts";

export { findCluster, type JoinedCluster } from "./bootstrap/find-cluster.ts";
export { peerHttp } from "./endpoints/peer-http.ts";
export { versionEndpoint } from "./endpoints/version.ts";
export { PeerNetwork } from "./peer-network.ts";
export { type HttpResult, PeerClient, type PeerDialOptions } from "./transport/peer-client.ts";
export const PEER_LIMITS = [
  PEER_STREAM_QUEUE,
  PEER_PIPELINE_QUEUE,
  PEER_SNAPSHOT_IDLE,
  PEER_MESSAGE,
  PEER_CONNECTIONS,
];
export {
  advertisedUrlsError,
  type InitialCluster,
  parseInitialCluster,
  showInitialCluster,
  validateInitialCluster,
} from "./bootstrap/initial-cluster.ts";
