/**
 * The member's log lines about its cluster, versions and long jobs, with upstream's wording. Each
 * line is written when the event has happened: after a change is applied, not when it is requested.
 */

import { formatMilliseconds, HERE, humanBytes, type LogFields, type Logger } from "@etcd-ts/base";
import type { Call } from "@etcd-ts/grpc";
import type { FinishedCompaction } from "@etcd-ts/mvcc";
import type { Logger as RaftLogger } from "@etcd-ts/raft";
import type { WalPosition } from "@etcd-ts/storage";
import type { MemberRecord } from "../membership/member-record.ts";
import { majorMinor } from "../membership/version-order.ts";
import { SERVER_VERSION } from "../version.ts";

/** Sizes of the database at one moment. */
export interface DatabaseSizes {
  readonly bytes: number;
  readonly bytesInUse: number;
}

export interface LeaderSeen {
  readonly leader: bigint;
  readonly term: number;
}

export class MemberLogger {
  readonly logger: Logger;
  private readonly raftLogger: Logger;
  private readonly member: string;
  private readonly cluster: LogFields;

  private readonly databasePath: string;

  constructor(logger: Logger, memberId: bigint, clusterId: bigint, databasePath = "db") {
    this.databasePath = databasePath;
    this.logger = logger;
    this.raftLogger = logger.named("raft");
    this.member = hex(memberId);
    this.cluster = { "cluster-id": hex(clusterId), "local-member-id": this.member };
  }

  // ---- raft and membership ----------------------------------------------------------------------

  leaderChanged(before: LeaderSeen, { leader, term }: LeaderSeen): void {
    const old = hex(before.leader);
    const is =
      leader === 0n
        ? `lost leader ${old}`
        : before.leader === 0n
          ? `elected leader ${hex(leader)}`
          : `changed leader from ${old} to ${hex(leader)}`;
    this.raftLogger.info(HERE, `raft.node: ${this.member} ${is} at term ${term}`);
  }

  added(record: MemberRecord): void {
    this.logger.info(HERE, "added member", { ...this.cluster, ...addition(record) });
  }

  /** Called for an entry that is replayed after a restart. */
  addedBefore(record: MemberRecord): void {
    this.logger.info(HERE, "ignore already added member", {
      ...this.cluster,
      ...addition(record),
    });
  }

  promoted(id: bigint): void {
    this.logger.info(HERE, "promote member", {
      ...this.cluster,
      "promoted-member-id": hex(id),
    });
  }

  removed({ id, peerUrls, isLearner }: MemberRecord): void {
    this.logger.info(HERE, "removed member", {
      ...this.cluster,
      "removed-remote-peer-id": hex(id),
      "removed-remote-peer-urls": peerUrls,
      "removed-remote-peer-is-learner": isLearner,
    });
  }

  peerUrlsUpdated({ id, isLearner }: MemberRecord, peerUrls: readonly string[]): void {
    this.logger.info(HERE, "updated member", {
      ...this.cluster,
      "updated-remote-peer-id": hex(id),
      "updated-remote-peer-urls": peerUrls,
      "updated-remote-peer-is-learner": isLearner,
    });
  }

  recovered({ id, peerUrls, isLearner }: MemberRecord): void {
    this.logger.info(HERE, "recovered/added member from store", {
      ...this.cluster,
      "recovered-remote-peer-id": hex(id),
      "recovered-remote-peer-urls": peerUrls,
      "recovered-remote-peer-is-learner": isLearner,
    });
  }

  // ---- versions ---------------------------------------------------------------------------------

  settingVersion(before: string | undefined, version: string): void {
    if (before !== undefined) {
      this.logger.info(HERE, "updating cluster version using v3 API", {
        from: majorMinor(before),
        to: majorMinor(version),
      });
      return;
    }
    this.logger.info(HERE, "setting up initial cluster version using v3 API", {
      "cluster-version": majorMinor(version),
    });
  }

  versionRecovered(version: string): void {
    this.versionEnabled(version);
    this.logger.info(HERE, "set cluster version from store", {
      "cluster-version": majorMinor(version),
    });
  }

  /** `before` is undefined if the cluster had no version. */
  versionSet(before: string | undefined, version: string): void {
    const to = majorMinor(version);
    if (before === undefined) {
      this.logger.info(HERE, "set initial cluster version", {
        ...this.cluster,
        "cluster-version": to,
      });
    } else {
      const from = majorMinor(before);
      this.logger.info(HERE, "updated cluster version", { ...this.cluster, from, to });
    }
    if (before !== version) this.versionEnabled(version);
  }

  versionDecided(version: string): void {
    this.logger.info(HERE, "cluster version is updated", {
      "cluster-version": majorMinor(version),
    });
  }

  storageVersionBehind(clusterVersion: string, storageVersion: string): void {
    this.logger.info(HERE, "cluster version differs from storage version.", {
      "cluster-version": clusterVersion,
      "storage-version": storageVersion,
    });
  }

  storageVersionSet(version: string): void {
    this.logger.info(HERE, "updated storage version", { "new-storage-version": version });
  }

  readyToDowngrade(targetVersion: string): void {
    this.logger.info(HERE, "The server is ready to downgrade", {
      "target-version": targetVersion,
      "server-version": SERVER_VERSION,
    });
  }

  downgraded(version: string): void {
    this.logger.info(HERE, "the cluster has been downgraded", {
      "cluster-version": version,
    });
  }

  private versionEnabled(version: string): void {
    this.logger.info(HERE, "enabled capabilities for version", {
      "cluster-version": majorMinor(version),
    });
  }

  // ---- compaction, defragmentation, snapshots ---------------------------------------------------

  /** Called when the database of a leader's snapshot is about to replace the current one. */
  applyingSnapshot(incoming: WalPosition, snapshotIndex: number, appliedIndex: number): void {
    this.logger.info(HERE, "applied incoming Raft snapshot", { "snapshot-index": incoming.index });
    this.logger.info(HERE, "applying snapshot", snapshotFields(incoming, snapshotIndex, appliedIndex));
  }

  appliedSnapshot(incoming: WalPosition): void {
    const { index } = incoming;
    this.logger.info(HERE, "applied snapshot", snapshotFields(incoming, index, index));
  }

  /** The log in memory now begins after `index`. */
  logTrimmed(index: number): void {
    this.logger.debug(HERE, "compacted Raft logs", { "compact-index": index });
  }

  indexCompacted(revision: number): void {
    this.logger.info(HERE, "compact tree index", { revision });
  }

  compacted(
    { revision, removed, isHashed, hash }: FinishedCompaction,
    tookMs: number,
    sizes: DatabaseSizes,
  ): void {
    this.logger.info(HERE, "finished scheduled compaction", {
      "compact-revision": revision,
      took: formatMilliseconds(tookMs),
      "number-of-keys-compacted": removed,
      hash: hash?.hash,
      ...sizeFields(sizes),
    });
    if (!isHashed)
      return this.logger.info(
        HERE,
        "previous compaction was interrupted, skip storing compaction hash value",
      );
    if (hash === undefined) return;
    this.logger.info(HERE, "storing new hash", {
      hash: hash.hash,
      revision: hash.revision,
      "compact-revision": hash.compactRevision,
    });
  }

  defragmentationBegins(sizes: DatabaseSizes): void {
    this.logger.info(HERE, "starting defragment");
    this.logger.info(HERE, "defragmenting", {
      path: this.databasePath,
      ...sizeFields(sizes),
    });
  }

  defragmentationEnded(before: DatabaseSizes, after: DatabaseSizes, tookMs: number): void {
    const path = this.databasePath;
    const database = this.logger.named("bbolt");
    database.info(HERE, `Opening db file (${path}) with mode -rw------- and with options: {}`);
    database.info(HERE, `Opening bbolt db (${path}) successfully`);
    this.logger.info(HERE, "finished defragmenting directory", {
      path,
      "current-db-size-bytes-diff": after.bytes - before.bytes,
      "current-db-size-bytes": after.bytes,
      "current-db-size": humanBytes(after.bytes),
      "current-db-size-in-use-bytes-diff": after.bytesInUse - before.bytesInUse,
      "current-db-size-in-use-bytes": after.bytesInUse,
      "current-db-size-in-use": humanBytes(after.bytesInUse),
      took: formatMilliseconds(tookMs),
    });
    this.logger.info(HERE, "finished defragment");
  }

  defragmentationFailed(error: string): void {
    this.logger.warn(HERE, "failed to defragment", { error });
  }

  serviceStatus(status: string): void {
    this.logger.info(HERE, "grpc service status changed", { service: "", status });
  }

  snapshotBegins(bytes: number, storageVersion: string, { peer, caller }: Call): void {
    this.logger.info(HERE, "sending database snapshot to client", {
      "total-bytes": bytes,
      size: humanBytes(bytes),
      "storage-version": storageVersion,
      "remote-addr": peer.address,
      user: caller || undefined,
      "certificate-common-name": peer.commonName,
    });
  }

  snapshotChecksum(bytes: number, checksumBytes: number): void {
    this.logger.info(HERE, "sending database sha256 checksum to client", {
      "total-bytes": bytes,
      "checksum-size": checksumBytes,
    });
  }

  snapshotSent(bytes: number, storageVersion: string, tookMs: number): void {
    this.logger.info(HERE, "successfully sent database snapshot to client", {
      "total-bytes": bytes,
      size: humanBytes(bytes),
      took: formatMilliseconds(tookMs),
      "storage-version": storageVersion,
    });
  }

  /** A snapshot prevents the reuse of pages, so the file grows while a slow one runs. */
  snapshotIsSlow(takingMs: number, bytes: number): void {
    this.logger.warn(HERE, "snapshotting taking too long to transfer", {
      taking: formatMilliseconds(takingMs),
      bytes,
      size: humanBytes(bytes),
    });
  }

  slowSync(tookMs: number, expectedMs: number): void {
    this.logger.warn(HERE, "slow fdatasync", {
      took: formatMilliseconds(tookMs),
      "expected-duration": formatMilliseconds(expectedMs),
    });
  }

  // ---- followers that catch up from the WAL -----------------------------------------------------

  catchingUp(follower: bigint, index: number, lagEntries: number): void {
    this.logger.info(HERE, "sending entries from the WAL to a lagging follower", {
      "remote-peer-id": hex(follower),
      index,
      "lag-entries": lagEntries,
    });
  }

  caughtUp(follower: bigint, entries: number, tookMs: number): void {
    this.logger.info(HERE, "finished sending entries from the WAL to a lagging follower", {
      "remote-peer-id": hex(follower),
      entries,
      took: formatMilliseconds(tookMs),
    });
  }

  catchUpImpossible(follower: bigint, index: number, reason: string, isFailure: boolean): void {
    const fields = { "remote-peer-id": hex(follower), index };
    if (isFailure)
      this.logger.warn(HERE, "failed to read the WAL for a lagging follower; sending a snapshot", {
        ...fields,
        error: reason,
      });
    else this.logger.info(HERE, "lagging follower needs a snapshot", { ...fields, reason });
  }

  // ---- leadership -------------------------------------------------------------------------------

  transferSkipped(leader: bigint): void {
    this.logger.info(HERE, "skipped leadership transfer for single voting member cluster", {
      "local-member-id": this.member,
      "current-leader-member-id": hex(leader),
    });
  }

  /** Logs that the election timeout is shortened after a start. */
  electionTicksAdvanced(electionTicks: number, heartbeatMs: number, activeMembers: number): void {
    this.logger.info(HERE, "initialized peer connections; fast-forwarding election ticks", {
      "local-member-id": this.member,
      "forward-ticks": electionTicks - 2,
      "forward-duration": formatMilliseconds((electionTicks - 2) * heartbeatMs),
      "election-ticks": electionTicks,
      "election-timeout": formatMilliseconds(electionTicks * heartbeatMs),
      "active-remote-members": activeMembers,
    });
  }

  leaderRefusesConnections(leader: bigint): void {
    this.logger.warn(HERE, "leader refuses connections; not waiting for the election timeout", {
      "local-member-id": this.member,
      "leader-id": leader.toString(16),
    });
  }

  hintIgnored(leader: bigint, remainingMs: number): void {
    this.logger.warn(
      HERE,
      "waiting for the election timeout, since a leader came back after refusing connections",
      {
        "local-member-id": this.member,
        "leader-id": leader.toString(16),
        "early-election-resumes-in": formatMilliseconds(Math.ceil(remainingMs)),
      },
    );
  }

  heartbeatLate(to: bigint, heartbeatMs: number, exceededMs: number): void {
    this.logger.warn(
      HERE,
      "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
      {
        to: hex(to),
        "heartbeat-interval": formatMilliseconds(heartbeatMs),
        "expected-duration": formatMilliseconds(2 * heartbeatMs),
        "exceeded-duration": formatMilliseconds(exceededMs),
      },
    );
  }
}

function snapshotFields(
  { index, term }: WalPosition,
  snapshotIndex: number,
  appliedIndex: number,
): LogFields {
  return {
    "current-snapshot-index": snapshotIndex,
    "current-applied-index": appliedIndex,
    "incoming-leader-snapshot-index": index,
    "incoming-leader-snapshot-term": term,
  };
}

export function sizeFields({ bytes, bytesInUse }: DatabaseSizes): LogFields {
  return {
    "current-db-size-bytes": bytes,
    "current-db-size": humanBytes(bytes),
    "current-db-size-in-use-bytes": bytesInUse,
    "current-db-size-in-use": humanBytes(bytesInUse),
  };
}

function addition({ id, peerUrls, isLearner }: MemberRecord): LogFields {
  return {
    "added-peer-id": hex(id),
    "added-peer-peer-urls": peerUrls,
    "added-peer-is-learner": isLearner,
  };
}

export function hex(id: bigint): string {
  return id.toString(16);
}

/** Writes raft's log lines to the server's log under the name "raft", with their levels. */
export function raftLoggerOf(logger: Logger): RaftLogger {
  const raft = logger.named("raft");
  return {
    debug: (text) => raft.debug(HERE, text),
    info: (text) => (isRoutine(text) ? undefined : raft.info(HERE, text)),
    warn: (text) => raft.warn(HERE, text),
    error: (text) => raft.error(HERE, text),
    fatal: (text) => raft.panic(HERE, text),
  };
}

/**
 * Several appends are written at the same time, so a report about an older append can be outdated.
 * This happens with every put under load.
 */
function isRoutine(text: string): boolean {
  return text.endsWith("missing from unstable log; ignoring");
}
