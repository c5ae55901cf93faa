/**
 * A database file that is only read: a snapshot (with or without the digest at its end), or the
 * database of a stopped member.
 */

import {
  DatabaseError,
  DatabaseReader,
  type Disk,
  type DiskFile,
  findMeta,
  type Meta,
  RealDisk,
} from "@etcd-ts/storage";
import { databaseIsLocked, waitFor } from "./locks.ts";

const META_BYTES = 4096;

export class DatabaseFile extends DatabaseReader {
  readonly disk: Disk;
  readonly path: string;

  /** Waits up to `timeout` nanoseconds for the file's lock, and throws if a server keeps it. */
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
    super(file, readMeta(file));
    this.disk = disk;
    this.path = path;
  }

  close(): void {
    this.file.close();
  }
}

/** Returns undefined if another process has the file open for writing. */
function openShared(disk: Disk, path: string): DiskFile | undefined {
  const file = disk.open(path, "read");
  const hasLock = file.tryLock("flock-shared");
  if (hasLock) return file;
  file.close();
  return undefined;
}

export function mustExist(disk: Disk, path: string): void {
  if (!disk.exists(path)) throw new Error(`stat ${path}: no such file or directory`);
}

/** Unlike the server, the commands reject an invalid file with the texts of upstream's tool. */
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
