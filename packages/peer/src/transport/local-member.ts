/** What this member says about itself in each request to other members (`peer-protocol.md`). */

import type { Logger } from "@etcd-ts/base";
import type { PeerDialOptions } from "./peer-client.ts";

export interface LocalMember extends PeerDialOptions {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** The version is like `3.7.1`. */
  readonly version: string;
  /** The advertised URLs. */
  readonly peerUrls: readonly string[];
  /** A stream is dead if nothing arrives for this time. */
  readonly readTimeoutMs: number;
  readonly log: Logger;
}

/** The oldest version of a cluster that this release can join. */
export const MIN_CLUSTER_VERSION = "3.0.0";

/** Formats a member's id for URLs, headers and logs: hexadecimal, without leading zeros. */
export function hexId(id: bigint): string {
  return id.toString(16);
}

/** Undefined if the text is not an id. */
export function parseHexId(text: string | undefined): bigint | undefined {
  return text !== undefined && /^[\da-f]{1,16}$/i.test(text) ? BigInt(`0x${text}`) : undefined;
}

export function identityHeaders({ id, clusterId, version, peerUrls }: LocalMember): Record<string, string> {
  return {
    "X-Server-From": hexId(id),
    "X-Server-Version": version,
    "X-Min-Cluster-Version": MIN_CLUSTER_VERSION,
    "X-Etcd-Cluster-Id": hexId(clusterId),
    ...(peerUrls.length === 0 ? {} : { "X-Peerurls": peerUrls.join(",") }),
  };
}
