/**
 * A disk in memory that behaves as badly as a real one can, for simulation and tests.
 *
 * Every file and directory has two states, what the running process sees and what is durable, and a
 * list of the changes between them. `sync` makes a file's changes durable, `syncDirectory` a
 * directory's. `crash` keeps the durable state and a random subset of the changes. Any write can be
 * lost or torn at 512-byte sectors; each sector is left as it was at some moment, independent of
 * the others. Any name that was created, renamed or removed can be back as it was. `kill` only ends
 * the process: everything written stays.
 *
 * `intercept` sees each change before it happens. It can skip the change (a planted bug), throw a
 * `DiskError` (a failing device), or throw anything else (the end of the process at exactly that
 * point). If `record` is on, changes are kept in `operations`, and `replay` repeats them on another
 * disk.
 *
 * Invariants: an open file is independent of its name, as in POSIX. Handles from before a crash are
 * dead. There are no links, permissions, or paths with `.` or `..`.
 */

import { assert, type Random } from "@etcd-ts/base";
import { type Disk, DiskError, type DiskFile, type LockKind, type OpenMode } from "../disk/disk.ts";
import { type CrashPolicy, Directory, Inode, PAGE_SIZE_BYTES } from "./faulty-tree.ts";

/**
 * A change, as `intercept` and the record get it. `file` numbers the files in order of creation.
 */
export type DiskOperation =
  | { readonly kind: "create"; readonly path: string; readonly file: number }
  | { readonly kind: "write"; readonly file: number; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: "truncate"; readonly file: number; readonly length: number }
  | { readonly kind: "sync"; readonly file: number }
  | { readonly kind: "rename"; readonly from: string; readonly to: string }
  | { readonly kind: "remove"; readonly path: string }
  | { readonly kind: "make-directory"; readonly path: string }
  | { readonly kind: "sync-directory"; readonly path: string };

/**
 * Return "skip" to pretend that the change happened. If it throws, the caller gets the error and
 * nothing has changed.
 */
export type Intercept = (operation: DiskOperation, index: number) => "skip" | undefined;

export interface FaultyDiskOptions {
  readonly record?: boolean;
  /**
   * Space for files in pages of 4,096 bytes, counting only pages that were written. Beyond it,
   * writes fail with `ENOSPC`.
   */
  readonly capacityBytes?: number;
}

export class FaultyDisk implements Disk {
  /** Number of changes so far. Tests use it to crash at any operation. */
  operationCount = 0;
  readonly operations: DiskOperation[] = [];
  intercept: Intercept | undefined;
  /** Can be changed at any time, as if others filled or emptied the device. */
  capacityBytes: number;

  private readonly record: boolean;
  private root = new Directory();
  private files: Inode[] = [];
  /** Increased by every crash and kill. Handles of an earlier epoch are dead. */
  private epoch = 0;

  constructor(options: FaultyDiskOptions = {}) {
    this.record = options.record ?? false;
    this.capacityBytes = options.capacityBytes ?? Number.POSITIVE_INFINITY;
  }

  open(path: string, mode: OpenMode): DiskFile {
    const [directory, name] = this.parent("open", path);
    let inode = directory.entries.get(name);
    if (inode instanceof Directory) throw failure("EISDIR", "open", path);
    if (inode === undefined) {
      if (mode !== "create" && mode !== "open-or-create") throw failure("ENOENT", "open", path);
      const made = new Inode(this.files.length);
      this.change({ kind: "create", path, file: made.number }, () => {
        directory.link(name, made);
        this.files.push(made);
      });
      inode = made;
    } else if (mode === "create" && inode.length > 0) {
      this.truncate(inode, 0);
    }
    const hasItsName = () => this.find(path) === inode;
    return new OpenFile(this.host, path, inode, !mode.startsWith("read"), this.epoch, hasItsName);
  }

  rename(from: string, to: string): void {
    const [fromDirectory, fromName] = this.parent("rename", from);
    const [toDirectory, toName] = this.parent("rename", to);
    const entry = fromDirectory.entries.get(fromName);
    if (entry === undefined) throw failure("ENOENT", "rename", from);
    const target = toDirectory.entries.get(toName);
    if (target instanceof Directory && target.entries.size > 0) throw failure("ENOTEMPTY", "rename", to);
    this.change({ kind: "rename", from, to }, () => {
      if (fromDirectory === toDirectory) fromDirectory.move(fromName, toName, entry);
      else {
        fromDirectory.unlink(fromName);
        toDirectory.link(toName, entry);
      }
    });
  }

  remove(path: string): void {
    const [directory, name] = this.parent("remove", path);
    const entry = directory.entries.get(name);
    if (entry === undefined) throw failure("ENOENT", "remove", path);
    if (entry instanceof Directory && entry.entries.size > 0) throw failure("ENOTEMPTY", "remove", path);
    this.change({ kind: "remove", path }, () => directory.unlink(name));
  }

  removeTree(path: string): void {
    if (!this.exists(path)) return;
    if (this.isDirectory(path)) for (const name of this.list(path)) this.removeTree(`${path}/${name}`);
    this.remove(path);
  }

  makeDirectory(path: string): void {
    let directory = this.root;
    let prefix = path.startsWith("/") ? "" : ".";
    for (const name of partsOf(path)) {
      prefix = prefix === "." ? name : `${prefix}/${name}`;
      const entry = directory.entries.get(name);
      if (entry instanceof Inode) throw failure("ENOTDIR", "make directory", path);
      if (entry === undefined) {
        const made = new Directory();
        const parent = directory;
        this.change({ kind: "make-directory", path: prefix }, () => parent.link(name, made));
        directory = made;
      } else directory = entry;
    }
  }

  list(path: string): string[] {
    const entry = this.find(path);
    if (entry === undefined) throw failure("ENOENT", "list", path);
    if (entry instanceof Inode) throw failure("ENOTDIR", "list", path);
    return [...entry.entries.keys()].sort();
  }

  exists(path: string): boolean {
    return this.find(path) !== undefined;
  }

  isDirectory(path: string): boolean {
    return this.find(path) instanceof Directory;
  }

  syncDirectory(path: string): void {
    const entry = this.find(path);
    if (!(entry instanceof Directory)) throw failure("ENOENT", "sync directory", path);
    this.change({ kind: "sync-directory", path }, () => entry.sync());
  }

  availableBytes(_path: string): number {
    return Math.max(0, this.capacityBytes - this.usedBytes());
  }

  /**
   * Cuts the power: what was not synced is randomly lost, kept or torn. All handles and locks are
   * gone.
   */
  crash(random: Random): void {
    this.crashWith(chanceOf(random));
  }

  /** Cuts the power. The device has kept only what was synced. */
  crashForgettingAll(): void {
    this.crashWith(LOSES);
  }

  /**
   * Cuts the power. Of the changes that were not synced, each file and directory keeps only the
   * last.
   */
  crashKeepingLast(): void {
    this.crashWith({ keeps: (isLast) => isLast, tears: () => false });
  }

  /** Cuts the power. Of what was not synced, names are kept and bytes lost, or the reverse. */
  crashSparing(what: "names" | "bytes"): void {
    if (what === "names") this.crashWith(LOSES, KEEPS);
    else this.crashWith(KEEPS, LOSES);
  }

  /**
   * An independent copy of the disk with the same history. Handles, locks and the record are not
   * copied.
   */
  fork(options: FaultyDiskOptions = {}): FaultyDisk {
    const copy = new FaultyDisk({ capacityBytes: this.capacityBytes, ...options });
    copy.files = this.files.map((inode) => inode.fork());
    const directories = new Map<Directory, Directory>();
    const copyOf = (entry: Inode | Directory): Inode | Directory => {
      if (entry instanceof Inode) return copy.files[entry.number]!;
      const known = directories.get(entry) ?? entry.fork(copyOf);
      directories.set(entry, known);
      return known;
    };
    copy.root = this.root.fork(copyOf);
    return copy;
  }

  /** Kills the process but not the machine: nothing is lost, but all handles and locks are gone. */
  kill(): void {
    this.epoch++;
    for (const inode of this.files) inode.locks.clear();
  }

  /** Repeats recorded changes. Equal disks stay equal. */
  replay(operations: readonly DiskOperation[]): void {
    for (const operation of operations) this.replayOne(operation);
  }

  /** The whole contents of a file, for tests. */
  readFile(path: string): Uint8Array {
    const entry = this.find(path);
    if (!(entry instanceof Inode)) throw failure("ENOENT", "read", path);
    const bytes = new Uint8Array(entry.length);
    bytes.set(entry.bytes.subarray(0, entry.length));
    return bytes;
  }

  /**
   * For tests: creates a file that is durable at once, with zeros up to `length`, and its missing
   * directories.
   */
  writeFile(path: string, bytes: Uint8Array, length = bytes.length): void {
    const parts = partsOf(path);
    const name = parts.pop();
    assert(name !== undefined, "a file has a name");
    let directory = this.root;
    for (const part of parts) {
      const entry = directory.entries.get(part) ?? new Directory();
      assert(entry instanceof Directory, "a file's parents are directories");
      directory.place(part, entry);
      directory = entry;
    }
    const inode = new Inode(this.files.length);
    this.files.push(inode);
    inode.write(bytes, 0);
    inode.truncate(length);
    inode.sync();
    directory.place(name, inode);
  }

  /** Size of all written pages of files that have a name. */
  usedBytes(): number {
    return this.root.pageCount() * PAGE_SIZE_BYTES;
  }

  private readonly host: OpenFileHost = {
    epoch: () => this.epoch,
    write: (inode, path, source, position) => this.write(inode, path, source, position),
    truncate: (inode, length) => this.truncate(inode, length),
    sync: (inode) => this.change({ kind: "sync", file: inode.number }, () => inode.sync()),
  };

  private write(inode: Inode, path: string, source: Uint8Array, position: number): void {
    if (this.capacityBytes !== Number.POSITIVE_INFINITY) {
      const wanted = inode.newPages(position, source.length) * PAGE_SIZE_BYTES;
      if (wanted > 0 && this.usedBytes() + wanted > this.capacityBytes)
        throw failure("ENOSPC", "write", path);
    }
    const bytes = source.slice();
    this.change({ kind: "write", file: inode.number, position, bytes }, () => inode.write(bytes, position));
  }

  private truncate(inode: Inode, length: number): void {
    this.change({ kind: "truncate", file: inode.number, length }, () => inode.truncate(length));
  }

  private change(operation: DiskOperation, apply: () => void): void {
    const index = this.operationCount++;
    const verdict = this.intercept?.(operation, index);
    if (verdict === "skip") return;
    if (this.record) this.operations.push(operation);
    apply();
  }

  private crashWith(ofBytes: CrashPolicy, ofNames = ofBytes): void {
    this.kill();
    this.root.crash(ofNames);
    for (const inode of this.files) inode.crash(ofBytes);
  }

  private replayOne(operation: DiskOperation): void {
    switch (operation.kind) {
      case "create":
        this.open(operation.path, "create");
        return;
      case "write":
        this.write(this.numbered(operation.file), "", operation.bytes, operation.position);
        return;
      case "truncate":
        this.truncate(this.numbered(operation.file), operation.length);
        return;
      case "sync":
        this.host.sync(this.numbered(operation.file));
        return;
      case "rename":
        this.rename(operation.from, operation.to);
        return;
      case "remove":
        this.remove(operation.path);
        return;
      case "make-directory":
        this.makeDirectory(operation.path);
        return;
      case "sync-directory":
        this.syncDirectory(operation.path);
        return;
    }
  }

  private numbered(file: number): Inode {
    const inode = this.files[file];
    assert(inode !== undefined, "a replayed change is of a file that was created");
    return inode;
  }

  private find(path: string): Inode | Directory | undefined {
    let entry: Inode | Directory | undefined = this.root;
    for (const name of partsOf(path)) {
      if (!(entry instanceof Directory)) return undefined;
      entry = entry.entries.get(name);
    }
    return entry;
  }

  private parent(what: string, path: string): [Directory, string] {
    const parts = partsOf(path);
    const name = parts.pop();
    assert(name !== undefined, "the root is no file");
    let directory = this.root;
    for (const part of parts) {
      const entry = directory.entries.get(part);
      if (entry === undefined) throw failure("ENOENT", what, path);
      if (entry instanceof Inode) throw failure("ENOTDIR", what, path);
      directory = entry;
    }
    return [directory, name];
  }
}

/**
 * Each crash has its own probabilities, so that "all but one lost" and "all but one kept" both
 * happen often.
 */
const KEEPS: CrashPolicy = { keeps: () => true, tears: () => false };
const LOSES: CrashPolicy = { keeps: () => false, tears: () => false };

function chanceOf(random: Random): CrashPolicy {
  const keepPercent = [0, 10, 50, 90, 100][random.below(5)]!;
  const tearPercent = [0, 0, 10, 50][random.below(4)]!;
  return {
    keeps: () => random.below(100) < keepPercent,
    tears: () => tearPercent > 0 && random.below(100) < tearPercent,
  };
}

function partsOf(path: string): string[] {
  return path.split("/").filter((part) => part !== "");
}

/** The disk, as its open files see it. */
export interface OpenFileHost {
  /** Increased by every crash and kill. Files that were opened before are dead. */
  epoch(): number;
  write(inode: Inode, path: string, source: Uint8Array, position: number): void;
  truncate(inode: Inode, length: number): void;
  sync(inode: Inode): void;
}

/** An open file of the disk in memory. It reads for itself; changes go through the disk. */
export class OpenFile implements DiskFile {
  private closed = false;

  constructor(
    private readonly host: OpenFileHost,
    readonly path: string,
    private readonly inode: Inode,
    private readonly writable: boolean,
    private readonly epoch: number,
    readonly hasItsName: () => boolean,
  ) {}

  read(target: Uint8Array, offset: number, length: number, position: number): number {
    this.mustBeOpen();
    const { bytes, length: size } = this.inode;
    const count = Math.max(0, Math.min(length, size - position));
    const written = bytes.subarray(position, position + count);
    target.set(written, offset);
    target.fill(0, offset + written.length, offset + count);
    return count;
  }

  write(source: Uint8Array, offset: number, length: number, position: number): void {
    this.mustBeWritable("write");
    this.host.write(this.inode, this.path, source.subarray(offset, offset + length), position);
  }

  truncate(length: number): void {
    this.mustBeWritable("truncate");
    this.host.truncate(this.inode, length);
  }

  sync(): void {
    this.mustBeOpen();
    this.host.sync(this.inode);
  }

  size(): number {
    this.mustBeOpen();
    return this.inode.length;
  }

  tryLock(kind: LockKind): boolean {
    this.mustBeOpen();
    const { locks } = this.inode;
    for (const [holder, held] of locks) if (holder !== this && conflicts(kind, held)) return false;
    locks.set(this, kind);
    return true;
  }

  close(): void {
    this.mustBeOpen();
    this.closed = true;
    this.inode.locks.delete(this);
  }

  private mustBeOpen(): void {
    if (this.closed || this.epoch !== this.host.epoch()) throw failure("EBADF", "use", this.path);
  }

  private mustBeWritable(what: string): void {
    this.mustBeOpen();
    if (!this.writable) throw failure("EBADF", what, this.path);
  }
}

/** The two families of locks ignore each other, as on Linux. */
function conflicts(a: LockKind, b: LockKind): boolean {
  if ((a === "ofd-write") !== (b === "ofd-write")) return false;
  return a === "ofd-write" || a === "flock-exclusive" || b === "flock-exclusive";
}

const MEANINGS: Readonly<Record<string, string>> = {
  EBADF: "bad file descriptor",
  EISDIR: "is a directory",
  ENOENT: "no such file or directory",
  ENOSPC: "no space left on device",
  ENOTDIR: "not a directory",
  ENOTEMPTY: "directory not empty",
};

export function failure(code: string, what: string, path: string): DiskError {
  return new DiskError(code, path, `${what} ${path}: ${MEANINGS[code] ?? code}`);
}
