/**
 * A database file that is only read: a snapshot (with or without the digest at its end), or the
 * database of a stopped member.
 */

import { EMPTY_BYTES, utf8Bytes } from "@etcd-ts/base";
import {
  type Bucket,
  DatabaseError,
  type Disk,
  type DiskFile,
  FOUND,
  findMeta,
  type Meta,
  type PageSource,
  RealDisk,
  readNode,
  rootBucket,
  TreeCursor,
} from "@etcd-ts/storage";
import { databaseIsLocked, waitFor } from "./locks.ts";

const META_BYTES = 4096;

export class DatabaseFile {
  readonly disk: Disk;
  readonly path: string;
  readonly file: DiskFile;
  readonly meta: Meta;
  readonly pages: PageSource;

  /** Waits for the file's lock. If a server keeps it, `onLocked` makes the error. */
  static open(path: string, timeout: number): DatabaseFile {
    const disk = new RealDisk();
    mustExist(disk, path);
    const file = waitFor(timeout, () => openShared(disk, path));
    if (file === undefined) throw databaseIsLocked(path);
    return new DatabaseFile(disk, path, file);
  }

  /** Opens a file whose lock the caller holds. */
  static openLocked(path: string): DatabaseFile {
    const disk = new RealDisk();
    return new DatabaseFile(disk, path, disk.open(path, "read"));
  }

  private constructor(disk: Disk, path: string, file: DiskFile) {
    this.disk = disk;
    this.path = path;
    this.file = file;
    const meta = readMeta(file);
    this.meta = meta;
    this.pages = { node: (page) => readNode(file, page, meta.pageBytes, meta) };
  }

  /** Undefined if the file has no such bucket. */
  bucket(name: string): Bucket | undefined {
    const cursor = new TreeCursor(this.pages);
    return cursor.get(rootBucket(this.meta.root), utf8Bytes(name)) === FOUND
      ? cursor.bucketHere()
      : undefined;
  }

  get(bucketName: string, key: string): Uint8Array | undefined {
    const bucket = this.bucket(bucketName);
    const cursor = new TreeCursor(this.pages);
    if (bucket === undefined || cursor.get(bucket, utf8Bytes(key)) !== FOUND) return undefined;
    return cursor.valueCopy();
  }

  /** Visits all records of a bucket in order. The cursor is on the record. */
  forEach(bucketName: string, visit: (cursor: TreeCursor) => void): void {
    const bucket = this.bucket(bucketName);
    if (bucket === undefined) return;
    const cursor = new TreeCursor(this.pages);
    for (let at = cursor.seek(bucket, EMPTY_BYTES); at === FOUND; at = cursor.next()) visit(cursor);
  }

  /** A cursor on the last record of the bucket. Undefined if the bucket is empty. */
  last(bucketName: string): TreeCursor | undefined {
    const bucket = this.bucket(bucketName);
    const cursor = new TreeCursor(this.pages);
    return bucket !== undefined && cursor.last(bucket) === FOUND ? cursor : undefined;
  }

  close(): void {
    this.file.close();
  }
}

/** Undefined if another process has the file open for writing. */
function openShared(disk: Disk, path: string): DiskFile | undefined {
  const file = disk.open(path, "read");
  if (file.tryLock("flock-shared")) return file;
  file.close();
  return undefined;
}

export function mustExist(disk: Disk, path: string): void {
  if (!disk.exists(path)) throw new Error(`stat ${path}: no such file or directory`);
}

function readMeta(file: DiskFile): Meta {
  // Upstream takes an empty file for a new database, and fails with this text when it writes to
  // it.
  if (file.size() === 0) throw new DatabaseError(`write ${file.path}: bad file descriptor`);
  const bytes = new Uint8Array(META_BYTES);
  const meta = findMeta((position) => bytes.subarray(0, file.read(bytes, 0, META_BYTES, position)));
  if (typeof meta === "string") throw new DatabaseError("invalid database");
  const needed = meta.highWaterMark * meta.pageBytes;
  if (file.size() < needed) {
    throw new DatabaseError(`${file.path} is cut off: ${file.size()} bytes instead of at least ${needed}`);
  }
  return meta;
}
