/** Converts the validated flags to the settings of the server's parts. */

import { randomInt } from "node:crypto";
import {
  bufferBytesOf,
  HERE,
  hasMemoryForCheckpoints,
  humanBytes,
  type Logger,
  logBytesOf,
  MILLISECOND,
  memoryOfProcess,
  SeededRandom,
  valueBytesOf,
} from "@etcd-ts/base";
import { CHECKPOINT_PACE } from "@etcd-ts/mvcc";
import type { JoinedCluster } from "@etcd-ts/peer";
import { parseInitialCluster } from "@etcd-ts/peer";
import { type AutoCompactionMode, type CatchUpMode, SKIP_V2_CHECK } from "@etcd-ts/server";
import { type Config, compactionRetention, effective } from "../config/config.ts";
import { TUNING_FLAGS } from "../flags/member-flags.ts";
import type { MemberConfig } from "./open-member.ts";

/**
 * How many keys a slice of a large write visits before other work can run. This takes a few
 * milliseconds.
 */
const APPLY_SLICE_KEYS = 2000;
const SEED_MAX = 2 ** 48 - 1;
const PAGE_CACHE_BYTES_MAX = 64 * 1024 * 1024;
/** This interval applies with the feature gate `LeaseCheckpoint`. */
const LEASE_CHECKPOINT_INTERVAL_MS = 5 * 60 * 1000;

/** `joined`: the running cluster that a member without data has joined. */
export function memberConfigOf(config: Config, log: Logger, joined: JoinedCluster | undefined): MemberConfig {
  const cluster = parseInitialCluster(config.initialCluster);
  if (!cluster.ok) throw new Error(cluster.reason);
  const {
    batchInterval,
    batchLimit,
    compactionBatchLimit,
    compactionSleepInterval,
    watchProgressNotifyInterval,
  } = effective(config);
  const bufferBytes = bufferBytesOf(memoryOfProcess());
  return {
    name: config.name,
    dataDir: config.dataDir,
    walDir: config.walDir,
    initialCluster: [...cluster.value].map(([name, urls]) => ({
      name,
      peerUrls: urls.map(({ text }) => text),
    })),
    initialClusterToken: config.initialClusterToken,
    joins:
      config.initialClusterState === "existing"
        ? { metadata: joined && { nodeId: joined.memberId, clusterId: joined.clusterId } }
        : undefined,
    peerUrls: config.initialAdvertisePeerUrls.map(({ text }) => text),
    forceNewCluster: config.forceNewCluster,
    dropsV2Data: config.v2Deprecation === SKIP_V2_CHECK,
    clientUrls: config.advertiseClientUrls.map(({ text }) => text),
    heartbeatMs: config.heartbeatInterval,
    electionMs: config.electionTimeout,
    preVote: config.preVote,
    maxRequestBytes: config.maxRequestBytes,
    maxTxnOps: config.maxTxnOps,
    quotaBackendBytes: config.quotaBackendBytes,
    snapshotCount: config.snapshotCount,
    snapshotCatchupEntries: config.snapshotCatchupEntries,
    catchUpMode: catchUpModeOf(config),
    maxWals: config.maxWals,
    maxLearners: config.maxLearners,
    strictReconfigCheck: config.strictReconfigCheck,
    initialElectionTickAdvance: config.initialElectionTickAdvance,
    earlyElection: config.earlyElection && config.preVote,
    batchPace: { intervalMs: milliseconds(batchInterval), operations: batchLimit },
    compactionPace: {
      sliceRecords: compactionBatchLimit,
      pauseMs: milliseconds(compactionSleepInterval),
    },
    autoCompaction: autoCompactionOf(config),
    logger: log,
    unsafeNoFsync: config.unsafeNoFsync,
    checkpointPace: hasMemoryForCheckpoints(memoryOfProcess()) ? CHECKPOINT_PACE : undefined,
    applySliceKeys: APPLY_SLICE_KEYS,
    watchProgressIntervalMs: milliseconds(watchProgressNotifyInterval),
    leaseCheckpointIntervalMs: config.featureGates.isOn("LeaseCheckpoint")
      ? LEASE_CHECKPOINT_INTERVAL_MS
      : undefined,
    leaseCheckpointPersist: config.featureGates.isOn("LeaseCheckpointPersist"),
    defragmentBytesMin: config.bootstrapDefragThresholdMegabytes * 1024 * 1024,
    downgradeCheckMs: milliseconds(config.downgradeCheckTime),
    priorityRequest: config.featureGates.isOn("PriorityRequest"),
    pageCacheBytesMax: Math.min(PAGE_CACHE_BYTES_MAX, bufferBytes),
    uncommittedBytesMax: bufferBytes,
    logBytesMax: logBytesOf(memoryOfProcess()),
    valueBytesMax: valueBytes(config, log),
    // Not from the clock, which may have been set back. Request ids begin with these numbers.
    random: new SeededRandom(randomInt(SEED_MAX)),
  };
}

function catchUpModeOf({ snapshotCatchupEntries, maxWals, isMaxWalsSet }: Config): CatchUpMode {
  // Whoever lowers the flag wants earlier snapshots.
  if (snapshotCatchupEntries < TUNING_FLAGS["snapshot-catchup-entries"].initial) return "off";
  return isMaxWalsSet && maxWals > 0 ? "read" : "retain";
}

function valueBytes({ valuesInMemoryMegabytes }: Config, log: Logger): number {
  const memoryBytes = memoryOfProcess();
  const bytes = valueBytesOf(valuesInMemoryMegabytes, memoryBytes);
  if (bytes > memoryBytes)
    log.warn(HERE, "--values-in-memory-megabytes exceeds the available memory", {
      "memory-bytes": memoryBytes,
      "memory-size": humanBytes(memoryBytes),
    });
  return bytes;
}

function autoCompactionOf(config: Config): AutoCompactionMode {
  const retention = compactionRetention(config);
  if (!retention.ok) throw new Error(retention.reason);
  if (retention.value <= 0) return { kind: "off" };
  return config.autoCompactionMode === "revision"
    ? { kind: "revision", retention: retention.value }
    : { kind: "periodic", retentionMs: milliseconds(retention.value) };
}

/** Converts a flag's nanoseconds to milliseconds. */
export function milliseconds(nanoseconds: number): number {
  return nanoseconds / MILLISECOND;
}
