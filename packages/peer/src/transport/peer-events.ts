/** Events from the transport to the member, and counters. */

import type { Message } from "@etcd-ts/proto";

export interface PeerEvents {
  onMessages(messages: readonly Message[]): void;
  /** A message to this member was lost. Raft probes the member until it responds. */
  onUnreachable(id: bigint): void;
  /** A member has become reachable or unreachable. */
  onActive(id: bigint, isActive: boolean): void;
  /** All streams with a member have ended, and each of its URLs has refused a connection. */
  onRefused(id: bigint): void;
  onSnapshotSent(id: bigint, succeeded: boolean): void;
  /** A member reports that the cluster has removed the local one. */
  onRemoved(): void;
}

/** Counters of one other member, for metrics. */
export interface PeerCounters {
  active: boolean;
  disconnects: number;
  sentBytes: number;
  receivedBytes: number;
  sentFailures: number;
  receivedFailures: number;
  readonly sentSnapshots: { begin(): void; end(succeeded: boolean, tookMs: number): void };
  observeRoundTrip(seconds: number): void;
}
