/**
 * The operating system's disk: synchronous `node:fs`. It is used at start-up and on the storage
 * threads, never on the loop while it serves clients. Every failure becomes a `DiskError` that
 * names the action and the path.
 *
 * `ofd-write` is an open-file-description lock (`F_OFD_SETLK`), which etcd takes on WAL segments.
 * The others are `flock(2)`, which bbolt takes. Both belong to the open file and last until
 * `close`. A defragmentation replaces the database's file, and a `flock` on the old file no longer
 * keeps others out; so such a lock does not count as taken.
 *
 * A descriptor belongs to the process, not to a thread. With `adopt` a worker continues with a
 * file, and its locks, that another thread has opened.
 */

import * as fs from "node:fs";
import {
  adviseWillNeed,
  closeSharedDescriptor,
  ensureDirectory,
  errorMessage,
  shareDescriptor,
  tryFlock,
  tryOpenFileLock,
} from "@etcd-ts/base";
import { type Disk, DiskError, type DiskFile, type LockKind, type OpenMode } from "./disk.ts";

const { O_CREAT, O_DIRECT = 0, O_RDONLY, O_RDWR, O_TRUNC } = fs.constants;

const OPEN_FLAGS: Readonly<Record<OpenMode, number>> = {
  read: O_RDONLY,
  "read-direct": O_RDONLY,
  write: O_RDWR,
  create: O_RDWR | O_CREAT | O_TRUNC,
  "open-or-create": O_RDWR | O_CREAT,
};

const WHAT_CODES_MEAN: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EDQUOT: "disk quota exceeded",
  EEXIST: "file exists",
  EIO: "input/output error",
  EISDIR: "is a directory",
  EMFILE: "too many open files",
  ENOENT: "no such file or directory",
  ENOSPC: "no space left on device",
  ENOTDIR: "not a directory",
  ENOTEMPTY: "directory not empty",
  EPERM: "operation not permitted",
  EROFS: "read-only file system",
};

export class RealDisk implements Disk {
  open(path: string, mode: OpenMode, permissions = 0o600): RealFile {
    const direct = mode === "read-direct" ? DirectFile.maybeOpen(path) : undefined;
    return (
      direct ??
      new RealFile(
        path,
        run("open", path, () => fs.openSync(path, OPEN_FLAGS[mode], permissions)),
      )
    );
  }

  /** Continues with a descriptor from {@link RealFile.detach} in another thread. */
  adopt(path: string, descriptor: number): RealFile {
    return new RealFile(path, descriptor, closeSharedDescriptor);
  }

  rename(from: string, to: string): void {
    run("rename", from, () => fs.renameSync(from, to));
  }

  remove(path: string): void {
    run("remove", path, () => fs.unlinkSync(path));
  }

  removeTree(path: string): void {
    run("remove", path, () => fs.rmSync(path, { recursive: true, force: true }));
  }

  makeDirectory(path: string): void {
    run("make directory", path, () => ensureDirectory(path, 0o700));
  }

  list(path: string): string[] {
    return run("list", path, () => fs.readdirSync(path)).sort();
  }

  exists(path: string): boolean {
    return fs.existsSync(path);
  }

  isDirectory(path: string): boolean {
    return fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
  }

  syncDirectory(path: string): void {
    run("sync directory", path, () => {
      const descriptor = fs.openSync(path, O_RDONLY);
      try {
        fs.fsyncSync(descriptor);
      } finally {
        fs.closeSync(descriptor);
      }
    });
  }

  availableBytes(path: string): number {
    const { bavail, bsize } = run("stat", path, () => fs.statfsSync(path));
    return bavail * bsize;
  }
}

export class RealFile implements DiskFile {
  readonly path: string;
  readonly descriptor: number;
  private readonly closeDescriptor: (descriptor: number) => void;

  constructor(path: string, descriptor: number, closeDescriptor = fs.closeSync) {
    this.closeDescriptor = closeDescriptor;
    this.path = path;
    this.descriptor = descriptor;
  }

  read(target: Uint8Array, offset: number, length: number, position: number): number {
    let done = 0;
    try {
      while (done < length) {
        const count = fs.readSync(this.descriptor, target, offset + done, length - done, position + done);
        if (count === 0) break;
        done += count;
      }
    } catch (error) {
      throw diskError("read", this.path, error);
    }
    return done;
  }

  willRead(position: number, length: number): void {
    adviseWillNeed(this.descriptor, position, length);
  }

  write(source: Uint8Array, offset: number, length: number, position: number): void {
    let done = 0;
    try {
      while (done < length) {
        done += fs.writeSync(this.descriptor, source, offset + done, length - done, position + done);
      }
    } catch (error) {
      throw diskError("write", this.path, error);
    }
  }

  truncate(length: number): void {
    run("truncate", this.path, () => fs.ftruncateSync(this.descriptor, length));
  }

  sync(): void {
    try {
      fs.fdatasyncSync(this.descriptor);
    } catch (error) {
      throw diskError("sync", this.path, error);
    }
  }

  size(): number {
    return run("stat", this.path, () => fs.fstatSync(this.descriptor)).size;
  }

  tryLock(kind: LockKind): boolean {
    return run("lock", this.path, () => {
      if (kind === "ofd-write") return tryOpenFileLock(this.descriptor);
      const how = kind === "flock-exclusive" ? "exclusive" : "shared";
      return tryFlock(this.descriptor, how) && this.hasItsName();
    });
  }

  close(): void {
    run("close", this.path, () => this.closeDescriptor(this.descriptor));
  }

  /** Closes this object, and returns a descriptor for {@link RealDisk.adopt}. Locks stay held. */
  detach(): number {
    const descriptor = run("duplicate", this.path, () => shareDescriptor(this.descriptor));
    this.close();
    return descriptor;
  }

  hasItsName(): boolean {
    const named = fs.statSync(this.path, { throwIfNoEntry: false });
    const own = fs.fstatSync(this.descriptor);
    return named !== undefined && named.ino === own.ino && named.dev === own.dev;
  }
}

const BLOCK_BYTES = 4096;
const DIRECT_BUFFER_BYTES = 1024 * 1024;

/** A file that is read with `O_DIRECT`, for which memory, position and length must be aligned. */
class DirectFile extends RealFile {
  private readonly buffer: Uint8Array;

  /** Undefined if the file cannot be read in this way. */
  static maybeOpen(path: string): DirectFile | undefined {
    let descriptor: number;
    try {
      descriptor = fs.openSync(path, O_RDONLY | O_DIRECT);
    } catch {
      return undefined;
    }
    // JavaScript has no addresses, so the aligned part of the memory is found by trial.
    const memory = Buffer.allocUnsafeSlow(DIRECT_BUFFER_BYTES + BLOCK_BYTES);
    for (let at = 0; at < BLOCK_BYTES; at += 16) {
      try {
        if (fs.readSync(descriptor, memory, at, 2 * BLOCK_BYTES, 0) === 0) break;
        return new DirectFile(path, descriptor, memory.subarray(at, at + DIRECT_BUFFER_BYTES));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== "EINVAL") break;
      }
    }
    fs.closeSync(descriptor);
    return undefined;
  }

  private constructor(path: string, descriptor: number, buffer: Uint8Array) {
    super(path, descriptor);
    this.buffer = buffer;
  }

  override read(target: Uint8Array, offset: number, length: number, position: number): number {
    const { buffer, descriptor, path } = this;
    let done = 0;
    while (done < length) {
      const skipped = (position + done) % BLOCK_BYTES;
      const start = position + done - skipped;
      const wanted = Math.min(
        Math.ceil((skipped + length - done) / BLOCK_BYTES) * BLOCK_BYTES,
        buffer.length,
      );
      const read = run("read", path, () => fs.readSync(descriptor, buffer, 0, wanted, start));
      const count = Math.min(read - skipped, length - done);
      if (count <= 0) break;
      target.set(buffer.subarray(skipped, skipped + count), offset + done);
      done += count;
    }
    return done;
  }
}

function run<T>(what: string, path: string, body: () => T): T {
  try {
    return body();
  } catch (error) {
    throw diskError(what, path, error);
  }
}

function diskError(what: string, path: string, error: unknown): DiskError {
  // All failures of node:fs are Errors with the system's name in `code`. Anything else is shown as
  // it is.
  const code = (error as NodeJS.ErrnoException).code ?? "EIO";
  const meaning = WHAT_CODES_MEAN[code] ?? errorMessage(error);
  return new DiskError(code, path, `${what} ${path}: ${meaning}`, { cause: error });
}
