/** Finds out whether a stopped member needs a repair. */

import { asBuffer, utf8Bytes } from "@etcd-ts/base";
import type { FoundLog } from "@etcd-ts/server";
import {
  DatabaseError,
  type DataDirectory,
  type Disk,
  DiskError,
  type DiskFile,
  FOUND,
  FreeListWalk,
  type Meta,
  mustHaveOrderedKeys,
  readMeta,
  readNode,
  rootBucket,
  Snapshotter,
  TreeCursor,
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
    const meta = readMeta(file);
    const walk = new FreeListWalk(file, meta, 0);
    while (!walk.advance(SLICE_BYTES)) yield;
    mustHaveOrderedKeys(file);
    return isCovered || consistentIndexOf(file, meta) >= index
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
    return consistentIndexOf(file, readMeta(file));
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

function isDamage(error: unknown): error is Error {
  return error instanceof DatabaseError || (error instanceof DiskError && error.code === "EIO");
}

function consistentIndexOf(file: DiskFile, meta: Meta): number {
  const cursor = new TreeCursor({ node: (page) => readNode(file, page, meta.pageBytes, meta) });
  const bucket = cursor.get(rootBucket(meta.root), utf8Bytes("meta")) === FOUND && cursor.bucketHere();
  const value = bucket && cursor.get(bucket, utf8Bytes("consistent_index")) === FOUND && cursor.valueCopy();
  return value && value.length === 8 ? Number(asBuffer(value).readBigUInt64BE()) : 0;
}
