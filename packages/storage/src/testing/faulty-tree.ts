/**
 * Files and directories of the faulty disk, each with its visible state, its durable state, and the
 * changes between them. A change of a directory links, unlinks or moves one name; a change of a
 * file is one write or a new length. Invariant: the durable state with all changes applied in order
 * is the visible state.
 */

import type { LockKind } from "../disk/disk.ts";

/** What a device writes atomically. A torn write loses whole sectors. */
export const SECTOR_SIZE_BYTES = 512;
/** The unit in which a file system allocates space. */
export const PAGE_SIZE_BYTES = 4096;

/** Decides about each change that was not synced at a crash. */
export interface CrashPolicy {
  /** `isLast`: the last change of the file or directory. */
  keeps(isLast: boolean): boolean;
  /** Whether one sector of a kept write is lost anyway. */
  tears(): boolean;
}

type FileChange =
  | { readonly kind: "write"; readonly position: number; readonly bytes: Uint8Array }
  | { readonly kind: "truncate"; readonly length: number };

export class Inode {
  /** The written bytes. The rest of the file is zero, and so are bytes here beyond its end. */
  bytes: Uint8Array = new Uint8Array(0);
  length = 0;
  /** Locks by the handle that holds them. */
  readonly locks = new Map<object, LockKind>();
  private durable: Uint8Array = new Uint8Array(0);
  private durableLength = 0;
  private changes: FileChange[] = [];
  /** Another file uses the same array, so copy it before a write. */
  private bytesAreShared = false;
  private durableIsShared = false;
  /** Pages with a written byte, which take space on the device. */
  private readonly pages = new Set<number>();

  constructor(readonly number: number) {}

  get pageCount(): number {
    return this.pages.size;
  }

  newPages(position: number, length: number): number {
    let count = 0;
    for (
      let page = Math.floor(position / PAGE_SIZE_BYTES);
      page * PAGE_SIZE_BYTES < position + length;
      page++
    ) {
      if (!this.pages.has(page)) count++;
    }
    return count;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    this.ownBytes(end);
    this.bytes.set(bytes, position);
    this.length = Math.max(this.length, end);
    for (let page = Math.floor(position / PAGE_SIZE_BYTES); page * PAGE_SIZE_BYTES < end; page++) {
      this.pages.add(page);
    }
    this.changes.push({ kind: "write", position, bytes });
  }

  truncate(length: number): void {
    if (length < this.length) {
      this.ownBytes(0);
      this.bytes.fill(0, length, this.length);
    }
    this.length = length;
    for (const page of this.pages) if (page * PAGE_SIZE_BYTES >= length) this.pages.delete(page);
    this.changes.push({ kind: "truncate", length });
  }

  /** The same file with the same history, but without its locks. */
  fork(): Inode {
    const copy = new Inode(this.number);
    copy.bytes = this.bytes;
    copy.length = this.length;
    copy.durable = this.durable;
    copy.durableLength = this.durableLength;
    for (const inode of [this, copy]) {
      inode.bytesAreShared = true;
      inode.durableIsShared = true;
    }
    copy.changes = [...this.changes];
    for (const page of this.pages) copy.pages.add(page);
    return copy;
  }

  sync(): void {
    for (const change of this.changes) this.persist(change, undefined);
    this.changes = [];
  }

  /**
   * Each sector is left as it was at some moment: if it misses one change, it misses all later
   * ones.
   */
  crash(chance: CrashPolicy): void {
    const stale = new Set<number>();
    const last = this.changes.at(-1);
    for (const change of this.changes) {
      this.persist(change, { chance, stale, isKept: chance.keeps(change === last) });
    }
    this.changes = [];
    this.bytes = this.durable;
    this.length = this.durableLength;
    this.bytesAreShared = true;
    this.durableIsShared = true;
  }

  private ownBytes(length: number): void {
    this.bytes = this.bytesAreShared ? copied(this.bytes, length) : grown(this.bytes, length);
    this.bytesAreShared = false;
  }

  private ownDurable(length: number): void {
    this.durable = this.durableIsShared ? copied(this.durable, length) : grown(this.durable, length);
    this.durableIsShared = false;
  }

  private persist(change: FileChange, effect: CrashEffect | undefined): void {
    if (change.kind === "write") this.persistWrite(change.position, change.bytes, effect);
    else if (effect?.isKept ?? true) this.persistLength(change.length);
  }

  private persistLength(length: number): void {
    if (length < this.durableLength) {
      this.ownDurable(0);
      this.durable.fill(0, length, this.durableLength);
    }
    this.durableLength = length;
  }

  private persistWrite(position: number, bytes: Uint8Array, effect: CrashEffect | undefined): void {
    const end = position + bytes.length;
    if (effect?.isKept ?? true) {
      this.ownDurable(end);
      this.durableLength = Math.max(this.durableLength, end);
    }
    for (let at = position; at < end; ) {
      const sector = Math.floor(at / SECTOR_SIZE_BYTES);
      const next = Math.min(end, (sector + 1) * SECTOR_SIZE_BYTES);
      if (reaches(effect, sector)) this.durable.set(bytes.subarray(at - position, next - position), at);
      at = next;
    }
  }
}

/** What happens to one change in a crash. */
interface CrashEffect {
  readonly chance: CrashPolicy;
  readonly isKept: boolean;
  /** Sectors that have missed a change. */
  readonly stale: Set<number>;
}

function reaches(effect: CrashEffect | undefined, sector: number): boolean {
  if (effect === undefined) return true;
  if (effect.stale.has(sector)) return false;
  if (effect.isKept && !effect.chance.tears()) return true;
  effect.stale.add(sector);
  return false;
}

type DirectoryChange =
  | { readonly kind: "link"; readonly name: string; readonly entry: Inode | Directory }
  | { readonly kind: "unlink"; readonly name: string }
  | { readonly kind: "move"; readonly from: string; readonly to: string; readonly entry: Inode | Directory };

export class Directory {
  entries = new Map<string, Inode | Directory>();
  private durable = new Map<string, Inode | Directory>();
  private changes: DirectoryChange[] = [];

  link(name: string, entry: Inode | Directory): void {
    this.change({ kind: "link", name, entry });
  }

  unlink(name: string): void {
    this.change({ kind: "unlink", name });
  }

  /** A single change, kept or lost as a whole: a rename within a directory is atomic. */
  move(from: string, to: string, entry: Inode | Directory): void {
    this.change({ kind: "move", from, to, entry });
  }

  /** Adds an entry that is durable at once. */
  place(name: string, entry: Inode | Directory): void {
    this.entries.set(name, entry);
    this.durable.set(name, entry);
  }

  /**
   * The same directory with the same history. `copyOf` must return the same copy for the same
   * entry.
   */
  fork(copyOf: (entry: Inode | Directory) => Inode | Directory): Directory {
    const copy = new Directory();
    for (const [name, entry] of this.entries) copy.entries.set(name, copyOf(entry));
    for (const [name, entry] of this.durable) copy.durable.set(name, copyOf(entry));
    copy.changes = this.changes.map((change) =>
      change.kind === "unlink" ? change : { ...change, entry: copyOf(change.entry) },
    );
    return copy;
  }

  sync(): void {
    this.durable = new Map(this.entries);
    this.changes = [];
  }

  crash(chance: CrashPolicy): void {
    const last = this.changes.at(-1);
    for (const change of this.changes) {
      if (chance.keeps(change === last)) applyTo(this.durable, change);
    }
    this.changes = [];
    this.entries = new Map(this.durable);
    for (const entry of this.entries.values()) if (entry instanceof Directory) entry.crash(chance);
  }

  pageCount(): number {
    let count = 0;
    for (const entry of this.entries.values()) {
      count += entry instanceof Directory ? entry.pageCount() : entry.pageCount;
    }
    return count;
  }

  private change(change: DirectoryChange): void {
    applyTo(this.entries, change);
    this.changes.push(change);
  }
}

function applyTo(entries: Map<string, Inode | Directory>, change: DirectoryChange): void {
  switch (change.kind) {
    case "link":
      entries.set(change.name, change.entry);
      return;
    case "unlink":
      entries.delete(change.name);
      return;
    case "move":
      if (entries.get(change.from) === change.entry) entries.delete(change.from);
      entries.set(change.to, change.entry);
      return;
  }
}

function copied(bytes: Uint8Array, length: number): Uint8Array {
  const copy = new Uint8Array(Math.max(bytes.length, length));
  copy.set(bytes);
  return copy;
}

/** The same bytes with space for `length`, and zeros after them. The size doubles when it grows. */
function grown(bytes: Uint8Array, length: number): Uint8Array {
  if (length <= bytes.length) return bytes;
  const wider = new Uint8Array(Math.max(length, Math.min(bytes.length * 2, bytes.length + 16_777_216)));
  wider.set(bytes);
  return wider;
}
