/**
 * The disk as the storage engines see it: synchronous calls on files and directories. There are two
 * implementations: `RealDisk` (the operating system, on the storage threads) and `FaultyDisk`
 * (memory that loses what was not synced, for simulation and tests). WAL, snap and bbolt access
 * files only through this interface.
 *
 * What is durable is the same as in the worst case of a POSIX file system:
 * - Changes by `write` and `truncate` are durable when `sync` of the file has returned.
 * - Changes by `create`, `rename` and `remove` are durable when `syncDirectory` of the directory
 *   has returned.
 *
 * Failures throw `DiskError`. Callers never retry a failed write or sync: the member stops.
 */

export class DiskError extends Error {
  override readonly name = "DiskError";
  /** The operating system's name of the failure: `ENOENT`, `ENOSPC`, `EIO`, `EACCES`, … */
  readonly code: string;
  readonly path: string;

  constructor(code: string, path: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.path = path;
  }
}

/**
 * - `read`: must exist; no writes.
 * - `read-direct`: the same, but reads bypass the page cache if the file system allows that.
 * - `write`: must exist; reads and writes.
 * - `create`: created or emptied; reads and writes.
 * - `open-or-create`: created if it is missing, otherwise kept; reads and writes.
 */
export type OpenMode = "read" | "read-direct" | "write" | "create" | "open-or-create";

/**
 * Kinds of lock: bbolt's `flock(2)` on the database, and open-file-description locks on WAL
 * segments.
 */
export type LockKind = "flock-exclusive" | "flock-shared" | "ofd-write";

export interface DiskFile {
  readonly path: string;
  /** Returns the number of bytes read, which is below `length` only at the end of the file. */
  read(target: Uint8Array, offset: number, length: number, position: number): number;
  /** Says that these bytes will be read soon. It does not wait, and never fails. */
  willRead?(position: number, length: number): void;
  /** Writes all `length` bytes. */
  write(source: Uint8Array, offset: number, length: number, position: number): void;
  /** Sets the length. New bytes are zero. */
  truncate(length: number): void;
  /** fdatasync: bytes and length are durable when it returns. */
  sync(): void;
  size(): number;
  /** Returns false if another process has the lock. `close` releases it. */
  tryLock(kind: LockKind): boolean;
  /** Whether the path by which the file was opened still names it. */
  hasItsName(): boolean;
  close(): void;
}

export interface Disk {
  /** `permissions` (default 0o600) apply if the file is created. */
  open(path: string, mode: OpenMode, permissions?: number): DiskFile;
  /** Replaces `to` if it exists. */
  rename(from: string, to: string): void;
  remove(path: string): void;
  /** Removes a directory with its contents. Does nothing if it is missing. */
  removeTree(path: string): void;
  /** Creates the directory and its missing parents (0o700). */
  makeDirectory(path: string): void;
  /** Names in a directory, sorted as text. */
  list(path: string): string[];
  exists(path: string): boolean;
  isDirectory(path: string): boolean;
  syncDirectory(path: string): void;
  /** How many more bytes files in this directory can take. */
  availableBytes(path: string): number;
}

// POSIX paths for the storage engines, kept as given and only cut at slashes.

export function withoutTrailingSlash(path: string): string {
  return path.length > 1 ? path.replace(/\/+$/, "") : path;
}

/** The directory that holds `path`. It must be synced after a change of the name. */
export function parentOf(path: string): string {
  const trimmed = withoutTrailingSlash(path);
  const slash = trimmed.lastIndexOf("/");
  return slash > 0 ? trimmed.slice(0, slash) : slash === 0 ? "/" : ".";
}
