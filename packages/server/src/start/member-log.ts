/**
 * Opens a member's log, or creates a new one, on any disk. The server and the simulator both use
 * it. Existing files are checked before anything is changed.
 *
 *     no log                       a new one, with the cluster's first entries in it
 *     a log that never began       a new one, if the flags say the same member and cluster
 *     a log                        taken over
 */

import { errorMessage } from "@etcd-ts/base";
import {
  type DataDirectory,
  type Disk,
  decodeV2Store,
  LOG_START,
  LockedWal,
  type OpenedDatabase,
  SnapError,
  Snapshotter,
  Wal,
  WalBatch,
  type WalMetadata,
  type WalOptions,
  type WalRepair,
  walExists,
} from "@etcd-ts/storage";
import { memberKey } from "../membership/member-record.ts";
import { bootstrapCluster, type InitialMember, type NewCluster } from "./bootstrap.ts";
import {
  CannotStartError,
  type FoundLog,
  inspect,
  isIncompleteBootstrap,
  needsReceivedDatabase,
  type Recovery,
} from "./recovery.ts";
import { findV2Data, v2DataError } from "./v2-data.ts";

export interface LogSettings {
  readonly name: string;
  readonly initialCluster: readonly InitialMember[];
  readonly initialClusterToken: string;
  readonly wal: WalOptions;
  /** The member joins a running cluster. Its log begins empty, and the leader sends the entries. */
  readonly joins?: JoiningMember | undefined;
  /** The operator allows data of the v2 API to be lost. */
  readonly dropsV2Data?: boolean;
}

export interface JoiningMember {
  /** Undefined if an earlier start has already created the log, which contains it. */
  readonly metadata: WalMetadata | undefined;
}

export interface MemberLog extends FoundLog {
  readonly wal: Wal;
  /** What a torn end of the log has lost, if it had one. */
  readonly repair: WalRepair | undefined;
  /**
   * Undefined if the database that was received from a leader must replace the current one first.
   * Call {@link recoverDatabase} after that.
   */
  readonly recovery: Recovery | undefined;
}

const NOTHING_TO_DO: Recovery = { membership: undefined, snapshotIndex: 0 };

/** `opened` is undefined if there is no database yet. */
export function openMemberLog(
  disk: Disk,
  directory: DataDirectory,
  settings: LogSettings,
  opened: OpenedDatabase | undefined,
): MemberLog {
  if (!walExists(disk, directory.wal)) {
    mustBeEmpty(directory, opened);
    return createLog(disk, directory, settings);
  }
  const locked = new LockedWal(disk, directory.wal, "newest");
  try {
    const log = { ...locked.contents, snapshot: locked.position };
    // Only a database tells a hole in the log from a torn write, and no crash removes the database.
    if (opened === undefined && log.snapshot.index === 0 && locked.hasBytesAfterEnd())
      throw new CannotStartError(
        `${directory.database} is missing, and the log has unreadable records after index ${log.snapshot.index + log.entries.length}`,
        "database",
      );
    if (isIncompleteBootstrap(log, opened) && settings.joins === undefined) {
      mustBeSameMember(directory, log.metadata, newCluster(settings));
      locked.close();
      return createLog(disk, directory, settings);
    }
    let recovery: Recovery | undefined;
    if (needsReceivedDatabase(log, opened)) mustHaveReceivedDatabase(disk, directory, log.snapshot.index);
    else recovery = recoverDatabase(disk, directory, log, opened);
    const v2Data = findV2Data(disk, directory, log, opened);
    if (v2Data !== undefined && !settings.dropsV2Data) throw v2DataError(v2Data);
    const { wal, repair } = locked.openForAppend(settings.wal);
    return { ...log, wal, repair, recovery, v2Data };
  } finally {
    locked.close();
  }
}

/** Finds out what the log's database needs. Throws if they do not belong together. */
export function recoverDatabase(
  disk: Disk,
  directory: DataDirectory,
  log: FoundLog,
  opened: OpenedDatabase | undefined,
): Recovery {
  const { term, index } = log.snapshot;
  const readV2Store = () => {
    const found = new Snapshotter(disk, directory.snap).at(term, index);
    if (found?.data === undefined)
      throw new CannotStartError(
        `${directory.snap} has no snapshot of index ${index}, and the database does not say who is in the cluster`,
      );
    try {
      return decodeV2Store(found.data);
    } catch (cause) {
      throw new SnapError(directory.snap, errorMessage(cause));
    }
  };
  return inspect(log, opened, readV2Store);
}

function createLog(disk: Disk, directory: DataDirectory, settings: LogSettings): MemberLog {
  const { metadata, hardState, entries } = firstRecords(settings);
  const first = new WalBatch();
  first.addEntries(entries);
  first.addHardState(hardState);
  const wal = Wal.create(disk, directory.wal, metadata, settings.wal, first);
  return {
    wal,
    metadata,
    hardState,
    entries: [...entries],
    snapshot: LOG_START,
    repair: undefined,
    recovery: NOTHING_TO_DO,
  };
}

function firstRecords(settings: LogSettings): Pick<FoundLog, "metadata" | "hardState" | "entries"> {
  const metadata = settings.joins?.metadata;
  if (metadata !== undefined) return { metadata, hardState: { term: 0, vote: 0n, commit: 0 }, entries: [] };
  const { memberId: nodeId, clusterId, hardState, entries } = newCluster(settings);
  return { metadata: { nodeId, clusterId }, hardState, entries: [...entries] };
}

function newCluster({ name, initialCluster, initialClusterToken }: LogSettings): NewCluster {
  return bootstrapCluster(name, initialCluster, initialClusterToken);
}

function mustBeEmpty(directory: DataDirectory, opened: OpenedDatabase | undefined): void {
  if (opened === undefined || opened.consistentIndex === 0) return;
  throw new CannotStartError(
    `${directory.database} holds what was written up to index ${opened.consistentIndex}, but there is no log in ` +
      `${directory.wal}: give the --wal-dir that it was written with`,
  );
}

function mustBeSameMember(directory: DataDirectory, found: WalMetadata, cluster: NewCluster): void {
  if (found.nodeId === cluster.memberId && found.clusterId === cluster.clusterId) return;
  throw new CannotStartError(
    `the log in ${directory.wal} was begun by member ${memberKey(found.nodeId)} of cluster ${memberKey(found.clusterId)}, but the ` +
      `flags make this member ${memberKey(cluster.memberId)} of cluster ${memberKey(cluster.clusterId)}: remove the directory, or ` +
      "give the flags that it was begun with",
  );
}

function mustHaveReceivedDatabase(disk: Disk, directory: DataDirectory, index: number): void {
  const path = new Snapshotter(disk, directory.snap).databasePath(index);
  if (disk.exists(path)) return;
  throw new CannotStartError(
    "failed to recover v3 backend from snapshot: failed to find database snapshot file " +
      `(snap: snapshot file doesn't exist): ${path}; ${directory.database} ends before the snapshot at index ${index} of the log`,
    "database",
  );
}
