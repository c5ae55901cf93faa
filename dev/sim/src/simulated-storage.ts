/**
 * A member's database and log on the simulated disk. They are opened in the same order as by the
 * real host: if there is a log but no database, the database is created only after the log was
 * checked.
 */

import {
  type LogSettings,
  type MemberLog,
  openMemberLog,
  type Recovery,
  recoverDatabase,
} from "@etcd-ts/server";
import { dataDirectory, InlineStorage, type OpenedDatabase, Snapshotter, walExists } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";

/** Every simulated member has its own disk, with its data in this directory. */
export const DIRECTORY = dataDirectory("/sim.etcd");
export const CLUSTER_TOKEN = "sim";
/**
 * Small, so that within a short run segments are finished and deleted, and a defragmentation takes
 * some time.
 */
export const WAL_OPTIONS = { segmentSizeBytes: 64 * 1024, fillChunkBytes: 4096 };
const DEFRAGMENTATION_SLICE_BYTES = 16 * 1024;

/** The settings that describe a member's cluster. */
export type ClusterPlace = Pick<LogSettings, "name" | "initialCluster" | "joins"> & {
  readonly token?: string;
  readonly segmentSizeBytes?: number | undefined;
};

export const CLUSTER_OF_ONE: ClusterPlace = {
  name: "sim",
  initialCluster: [{ name: "sim", peerUrls: ["http://127.0.0.1:2380"] }],
};

export interface SimulatedStorage {
  readonly storage: InlineStorage;
  readonly log: MemberLog;
  readonly recovery: Recovery;
}

export function openSimulatedStorage(disk: FaultyDisk, place: ClusterPlace): SimulatedStorage {
  const open = (received?: string) =>
    InlineStorage.open(disk, DIRECTORY.database, {
      sync: true,
      sliceBytes: DEFRAGMENTATION_SLICE_BYTES,
      received,
    })!;
  const isNew = !walExists(disk, DIRECTORY.wal);
  const found = isNew || disk.exists(DIRECTORY.database) ? open() : undefined;
  const log = openLog(disk, place, found?.opened);
  if (log.recovery !== undefined) return { storage: found ?? open(), log, recovery: log.recovery };
  found?.close();
  const storage = open(new Snapshotter(disk, DIRECTORY.snap).databasePath(log.snapshot.index));
  return { storage, log, recovery: recoverDatabase(disk, DIRECTORY, log, storage.opened) };
}

function openLog(
  disk: FaultyDisk,
  {
    name,
    initialCluster,
    joins,
    token = CLUSTER_TOKEN,
    segmentSizeBytes = WAL_OPTIONS.segmentSizeBytes,
  }: ClusterPlace,
  opened: OpenedDatabase | undefined,
): MemberLog {
  const settings = {
    name,
    initialCluster,
    joins,
    initialClusterToken: token,
    wal: { ...WAL_OPTIONS, segmentSizeBytes },
  };
  return openMemberLog(disk, DIRECTORY, settings, opened);
}
