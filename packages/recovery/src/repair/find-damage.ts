/** Finds out whether a stopped member needs a repair. */

import { asBuffer } from "@etcd-ts/base";
import type { FoundLog } from "@etcd-ts/server";
import {
  DatabaseError,
  DatabaseReader,
  type DataDirectory,
  type Disk,
  DiskError,
  type DiskFile,
  FreeListWalk,
  mustHaveOrderedKeys,
  Snapshotter,
} from "@etcd-ts/storage";

const SLICE_BYTES = 8 * 1024 * 1024;

interface StoppedMember {
  readonly disk: Disk;
  readonly directory: DataDirectory;
  readonly log: FoundLog;
  readonly evidence: { readonly hasBytesAfterEnd: boolean };
}

/**
 * Reads every page of the database from the disk itself, and yields between slices. Returns what is
 * wrong, or undefined.
 */
export function* findDamage(member: StoppedMember): Generator<void, string | undefined> {
  const { disk, directory, log } = member;
  const path = directory.database;
  const { index } = log.snapshot;
  const isCovered = index === 0 || disk.exists(new Snapshotter(disk, directory.snap).databasePath(index));
  // A start creates a missing database, if the log has all entries.
  const canStartWithout = isCovered && (index > 0 || !member.evidence.hasBytesAfterEnd);
  if (!disk.exists(path)) return canStartWithout ? undefined : `${path} is missing`;
  const file = disk.open(path, "read-direct");
  try {
    const database = new DatabaseReader(file);
    const walk = new FreeListWalk(file, database.meta, 0);
    while (!walk.advance(SLICE_BYTES)) yield;
    mustHaveOrderedKeys(file);
    return isCovered || consistentIndexOf(database) >= index
      ? undefined
      : `${path} ends before the snapshot at index ${index} of the WAL`;
  } catch (error) {
    if (isDamage(error)) return error.message;
    throw error;
  } finally {
    file.close();
  }
}

/** The consistent index of a database, or undefined if damage hides it. */
export function readableIndexOf(file: DiskFile): number | undefined {
  try {
    return consistentIndexOf(new DatabaseReader(file));
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

function isDamage(error: unknown): error is Error {
  return error instanceof DatabaseError || (error instanceof DiskError && error.code === "EIO");
}

function consistentIndexOf(database: DatabaseReader): number {
  const value = database.get("meta", "consistent_index");
  return value?.length === 8 ? Number(asBuffer(value).readBigUInt64BE()) : 0;
}
