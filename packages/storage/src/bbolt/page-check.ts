/**
 * Checks a whole database file: everything that bbolt's own check reports, and what that cannot see
 * because the file stores no free list. It reports as many problems as possible, and reads every
 * page that a tree uses.
 *
 * 1. There is a valid meta page, and the file is as long as its high-water mark.
 * 2. Every node: checksum, id, flags, elements inside the node, keys ascending and not empty,
 * limits of
 *    lengths and counts.
 * 3. The keys of a child are at or after its key in the parent, and before the next key there.
 * 4. Every page below the mark is exactly one of: meta, stored free list, used once, free. With an
 *    open database: the free and pending pages of its list are disjoint, and exactly the pages that
 *    no tree uses (none is lost, none in use is handed out).
 */

import { compareBytes } from "@etcd-ts/base";
import type { Disk, DiskFile } from "../disk/disk.ts";
import {
  childChecksum,
  childReference,
  hasChecksums,
  NO_CHECKSUM,
  type NodeReference,
  OUTDATED,
  storedChecksum,
} from "./checksum.ts";
import { findMeta, META_BYTES, type Meta, readMeta } from "./meta-page.ts";
import { PageBits } from "./page-bits.ts";
import {
  BUCKET_HEADER_BYTES,
  branchKeyBytes,
  branchKeyStart,
  DatabaseError,
  describePage,
  ELEMENT_BUCKET,
  ELEMENTS_MAX,
  elementCount,
  isLeaf,
  KEY_BYTES_MAX,
  leafFlags,
  leafKeyBytes,
  leafKeyStart,
  leafValueBytes,
  pageOverflow,
  readUint64,
} from "./page-layout.ts";
import { nodeReader } from "./page-store.ts";
import { readStoredFreeList } from "./stored-free-list.ts";
import { DEPTH_MAX } from "./tree-cursor.ts";

/** A problem. The text names the file, the page and its offset. */
export interface PageProblem {
  readonly page: number;
  readonly text: string;
}

export interface PageCheckReport {
  readonly problems: readonly PageProblem[];
  readonly pages: number;
  readonly reachedPages: number;
  readonly records: number;
}

/** The lists of an open database that the check needs. */
export interface PageLists {
  readonly freeListReady: boolean;
  forEachFreeRun(visit: (page: number, pages: number) => void): void;
  forEachPendingRun(visit: (page: number, pages: number) => void): void;
}

/** `lists`: the open database whose last commit is in the file. */
export function checkDatabase(disk: Disk, path: string, lists?: PageLists): PageCheckReport {
  const file = disk.open(path, "read");
  try {
    return new PageCheck(file).run(lists);
  } finally {
    file.close();
  }
}

/**
 * Throws a {@link DatabaseError} if a file without checksums has a key out of order. A search would
 * miss the keys beside it, or a whole bucket. Upstream checks this whenever it opens a file.
 */
export function mustHaveOrderedKeys(file: DiskFile): void {
  if (hasChecksums(readMeta(file))) return;
  const check = new PageCheck(file);
  const { problems } = check.run(undefined);
  if (check.disorder !== undefined) throw new DatabaseError(check.disorder.text);
  // The check has stopped early, so the order of the remaining keys is unknown.
  if (check.isIncomplete) throw new DatabaseError(problems[0]!.text);
}

const PROBLEMS_MAX = 100;

/** The keys that a subtree may hold: from `lo` on, and before `hi`. */
interface KeyBounds {
  readonly lo: Uint8Array | undefined;
  readonly hi: Uint8Array | undefined;
}

class PageCheck {
  /** The first key that is out of order. */
  disorder: PageProblem | undefined;
  /** Whether the tree has so many problems that further ones were not recorded. */
  isIncomplete = false;
  private readonly problems: PageProblem[] = [];
  private pageBytes = 0;
  private highWaterMark = 0;
  private reached = new PageBits(0);
  private reachedPages = 0;
  private records = 0;
  private hasChecksums = false;
  private read!: (page: number) => Uint8Array;

  constructor(private readonly file: DiskFile) {}

  run(lists: PageLists | undefined): PageCheckReport {
    const bytes = new Uint8Array(META_BYTES);
    const meta = findMeta((at) => bytes.subarray(0, this.file.read(bytes, 0, META_BYTES, at)));
    if (typeof meta === "string") this.problem(0, meta);
    else this.checkPages(meta, lists);
    const { problems, highWaterMark: pages, reachedPages, records } = this;
    return { problems, pages, reachedPages, records };
  }

  private checkPages(meta: Meta, lists: PageLists | undefined): void {
    this.pageBytes = meta.pageBytes;
    this.highWaterMark = meta.highWaterMark;
    if (this.file.size() < meta.highWaterMark * meta.pageBytes) {
      // A mark that is far too high would require as much memory.
      this.problem(meta.highWaterMark - 1, "the file ends before its high-water mark");
      return;
    }
    this.reached = new PageBits(meta.highWaterMark);
    this.hasChecksums = hasChecksums(meta);
    this.read = nodeReader(this.file, meta.pageBytes, meta);
    this.reach(0, 0);
    this.reach(1, 1);
    this.checkTree(meta.root, { lo: undefined, hi: undefined }, 0);
    this.isIncomplete = this.problems.length >= PROBLEMS_MAX;
    if (meta.freeList !== undefined) this.checkStoredFreeList(meta, meta.freeList);
    if (lists?.freeListReady === true) this.checkLists(lists);
  }

  private checkTree(reference: NodeReference, bounds: KeyBounds, depth: number): void {
    const { page, checksum } = reference;
    if (this.problems.length >= PROBLEMS_MAX) return;
    const node = this.readNode(page);
    if (node === undefined) return;
    if (this.hasChecksums && checksum !== storedChecksum(node)) return this.problem(page, OUTDATED);
    if (depth > DEPTH_MAX) {
      this.problem(page, "the tree is deeper than any file can hold");
      return;
    }
    for (let i = 0; i <= pageOverflow(node); i++) {
      const isFirstVisit = this.reach(page, page + i);
      if (!isFirstVisit) return;
    }
    if (isLeaf(node)) this.checkLeaf(page, node, bounds);
    else this.checkBranch(reference, node, bounds, depth);
  }

  private readNode(page: number): Uint8Array | undefined {
    try {
      return this.read(page);
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      this.problems.push({ page, text: error.message });
      return undefined;
    }
  }

  private checkLeaf(page: number, leaf: Uint8Array, bounds: KeyBounds): void {
    const count = elementCount(leaf);
    if (count > ELEMENTS_MAX) this.problem(page, `${count} elements are too many`);
    let previous: Uint8Array | undefined;
    for (let i = 0; i < count; i++) {
      const start = leafKeyStart(leaf, i);
      const valueStart = start + leafKeyBytes(leaf, i);
      const key = leaf.subarray(start, valueStart);
      this.checkKey(page, i, key, previous, bounds);
      previous = key;
      const flags = leafFlags(leaf, i);
      if (flags === ELEMENT_BUCKET) {
        const checksum = this.hasChecksums ? childChecksum(leaf, i) : NO_CHECKSUM;
        this.checkBucket(page, leaf.subarray(valueStart, valueStart + leafValueBytes(leaf, i)), checksum);
      } else if (flags === 0) this.records++;
      else this.problem(page, `element ${i} has unknown flags`);
    }
  }

  private checkBucket(page: number, value: Uint8Array, checksum: number): void {
    const root = readUint64(value, 0);
    const everything = { lo: undefined, hi: undefined };
    if (root === 0) this.checkLeaf(page, value.subarray(BUCKET_HEADER_BYTES), everything);
    else if (value.length !== BUCKET_HEADER_BYTES) this.problem(page, "a bucket's header has a wrong length");
    else this.checkTree({ page: root, checksum }, everything, 0);
  }

  private checkBranch(reference: NodeReference, branch: Uint8Array, bounds: KeyBounds, depth: number): void {
    const { page } = reference;
    const count = elementCount(branch);
    const keys = Array.from({ length: count }, (_, i) => {
      const start = branchKeyStart(branch, i);
      return branch.subarray(start, start + branchKeyBytes(branch, i));
    });
    if (count > ELEMENTS_MAX) this.problem(page, `${count} elements are too many`);
    for (const [i, key] of keys.entries()) {
      this.checkKey(page, i, key, keys[i - 1], bounds);
      this.checkTree(
        childReference(branch, i, reference),
        { lo: key, hi: keys[i + 1] ?? bounds.hi },
        depth + 1,
      );
    }
  }

  private checkKey(
    page: number,
    index: number,
    key: Uint8Array,
    previous: Uint8Array | undefined,
    bounds: KeyBounds,
  ): void {
    if (key.length > KEY_BYTES_MAX) this.problem(page, `the key of element ${index} is too long`);
    const count = this.problems.length;
    if (previous !== undefined && compareBytes(previous, key) >= 0) {
      this.problem(page, `the key of element ${index} is not after the one before it`);
    }
    if (bounds.lo !== undefined && compareBytes(key, bounds.lo) < 0) {
      this.problem(page, `the key of element ${index} is before the page's key in its parent`);
    }
    if (bounds.hi !== undefined && compareBytes(key, bounds.hi) >= 0) {
      this.problem(page, `the key of element ${index} is not before the following key in the parent`);
    }
    this.disorder ??= this.problems[count];
  }

  private checkStoredFreeList(meta: Meta, page: number): void {
    try {
      const stored = readStoredFreeList(this.file, meta, page);
      for (let i = 0; i < stored.ownPages; i++) this.reach(page, page + i);
      for (const free of stored.pages) {
        const isFirstVisit = this.reach(free, free);
        if (isFirstVisit) this.reachedPages--;
      }
      this.checkAllReached("neither reached nor in the stored free list");
    } catch (error) {
      if (!(error instanceof DatabaseError)) throw error;
      this.problems.push({ page, text: error.message });
    }
  }

  private checkLists(lists: PageLists): void {
    const claim = (kind: string) => (first: number, pages: number) => {
      for (let page = first; page < first + pages; page++) {
        if (page >= this.highWaterMark) this.problem(page, `listed as ${kind}, above the high-water mark`);
        else if (this.reached.has(page)) this.problem(page, `listed as ${kind}, and in use or listed twice`);
        else this.reached.add(page);
      }
    };
    lists.forEachFreeRun(claim("free"));
    lists.forEachPendingRun(claim("pending"));
    this.checkAllReached("leaked: neither reached nor free nor pending");
  }

  private checkAllReached(text: string): void {
    for (let page = 0; page < this.highWaterMark; page++) {
      if (!this.reached.has(page)) this.problem(page, text);
    }
  }

  private reach(node: number, page: number): boolean {
    if (page >= this.highWaterMark) this.problem(node, "it reaches beyond the high-water mark");
    else if (this.reached.has(page)) this.problem(node, `page ${page} is used twice`);
    else {
      this.reached.add(page);
      this.reachedPages++;
      return true;
    }
    return false;
  }

  private problem(page: number, text: string): void {
    if (this.problems.length >= PROBLEMS_MAX) return;
    this.problems.push({ page, text: `${this.file.path}: ${describePage(page, this.pageBytes)}: ${text}` });
  }
}
