/**
 * Limits the number of connections. Each one needs a file descriptor, and the log, snapshots and
 * defragmentation must always get theirs. Clients can have as many as with upstream. Metrics
 * and other members have higher limits, so that clients cannot block monitoring or the cluster.
 *
 *     0 ────────────── clients ── metrics ────── members ──── files ── limit
 */

import { HERE, type Logger } from "@etcd-ts/base";
import { ConnectionCount } from "@etcd-ts/transport";

/** Without a descriptor the WAL cannot open a segment, and the member exits. */
export const DESCRIPTORS_LEFT_BY_CLIENTS = 150;
const LEFT_BY_METRICS = 130;
const LEFT_BY_MEMBERS = 66;
/** Used if the system does not report its limit. */
const DESCRIPTORS_ASSUMED = 10_240;
const EVICTION_LOG_INTERVAL_MS = 5000;

export interface ConnectionLimits {
  readonly count: ConnectionCount;
  readonly clientsMax: number;
  readonly metricsMax: number;
  readonly membersMax: number;
}

/** `descriptors`: the limit of the process, or 0 if it is unknown. */
export function connectionLimits(descriptors: number): ConnectionLimits {
  const limit = descriptors > 0 ? descriptors : DESCRIPTORS_ASSUMED;
  return {
    count: new ConnectionCount(),
    clientsMax: limit - DESCRIPTORS_LEFT_BY_CLIENTS,
    metricsMax: limit - LEFT_BY_METRICS,
    membersMax: limit - LEFT_BY_MEMBERS,
  };
}

/** Returns a function that logs an eviction, at most once in five seconds. */
export function evictionLogger(log: Logger): (host: string) => void {
  let count = 0;
  let nextLineMs = 0;
  return (host) => {
    count++;
    if (performance.now() < nextLineMs) return;
    nextLineMs = performance.now() + EVICTION_LOG_INTERVAL_MS;
    log.warn(HERE, "evicted an anonymous connection", {
      "remote-host": host,
      "evictions-since-start": count,
    });
  };
}
