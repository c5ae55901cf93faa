/** Finds out whether a stopped member needs a repair. */

import { asBuffer, utf8Bytes } from "@etcd-ts/base";
import {
  DatabaseError,
  DiskError,
  type DiskFile,
  FOUND,
  FreeListWalk,
  type Meta,
  readMeta,
  readNode,
  rootBucket,
  Snapshotter,
  TreeCursor,
} from "@etcd-ts/storage";
import type { Repair } from "./repair.ts";

const SLICE_BYTES = 8 * 1024 * 1024;

/**
 * Reads every page of the database from the disk itself, and yields between slices. Returns what is
 * wrong, or undefined. A database that is ahead of the WAL is not reported: then the WAL is damaged.
 */
export function* findDamage({ disk, directory, log }: Repair): Generator<void, string | undefined> {
  const path = directory.database;
  const { index } = log.snapshot;
  const isCovered = index === 0 || disk.exists(new Snapshotter(disk, directory.snap).databasePath(index));
  if (!disk.exists(path)) return isCovered ? undefined : `${path} is missing`;
  const file = disk.open(path, "read-direct");
  try {
    const meta = readMeta(file);
    const walk = new FreeListWalk(file, meta, 0);
    while (!walk.advance(SLICE_BYTES)) yield;
    return isCovered || consistentIndexOf(file, meta) >= index
      ? undefined
      : `${path} ends before the snapshot at index ${index} of the WAL`;
  } catch (error) {
    if (error instanceof DatabaseError || (error instanceof DiskError && error.code === "EIO"))
      return error.message;
    throw error;
  } finally {
    file.close();
  }
}

function consistentIndexOf(file: DiskFile, meta: Meta): number {
  const cursor = new TreeCursor({ node: (page) => readNode(file, page, meta.pageBytes, meta) });
  const bucket = cursor.get(rootBucket(meta.root), utf8Bytes("meta")) === FOUND && cursor.bucketHere();
  const value = bucket && cursor.get(bucket, utf8Bytes("consistent_index")) === FOUND && cursor.valueCopy();
  return value && value.length === 8 ? Number(asBuffer(value).readBigUInt64BE()) : 0;
}
