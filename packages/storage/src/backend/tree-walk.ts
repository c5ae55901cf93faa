/**
 * Reads a whole bucket of a committed tree in the order of keys, with read-ahead: the branches show
 * which leaves come next, and a window of them is read together (they are usually neighbours). Uses
 * the memory of two windows and the branches. For the reader thread: load at a start, hashes.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import {
  ABSENT,
  type Bucket,
  DatabaseError,
  MISSED,
  type PageSource,
  rootBucket,
  type SeekResult,
  type Tree,
  TreeCursor,
} from "../bbolt/index.ts";
import { ELEMENT_BUCKET, isLeaf } from "../bbolt/page-layout.ts";
import type { NodeFile, VisitNode } from "./node-file.ts";

const WINDOW_BYTES = 1024 * 1024;
/**
 * The number of leaves in a window follows from the size of earlier ones. Where large values begin,
 * it is far too high, so reading ahead ends at this size.
 */
const WINDOW_BYTES_MAX = 4 * WINDOW_BYTES;
/** How many branches are kept. Others are read again. */
const BRANCHES_MAX = 4096;

/**
 * Nodes of the window, and branches. There are two buffers, because the cursor may still use a leaf
 * in one while the other is filled.
 */
class Window implements PageSource {
  private readonly branches = new Map<number, Uint8Array>();
  /** Average size of the leaves that were read last. */
  leafBytes = WINDOW_BYTES;
  private leaves = new Map<number, Uint8Array>();
  private readonly buffers: [Uint8Array, Uint8Array] = [new Uint8Array(0), new Uint8Array(0)];

  constructor(
    private readonly file: NodeFile,
    private readonly tree: Tree,
  ) {}

  node(page: number): Uint8Array | undefined {
    return this.leaves.get(page) ?? this.branches.get(page);
  }

  /**
   * Moves the window to the page `needed`, and to as many of those `ahead` as fit. `inUse`, the
   * node at the cursor, is not overwritten.
   */
  read(needed: number, ahead: readonly number[], inUse: Uint8Array): void {
    const pages = ahead.includes(needed) ? ahead : [needed, ...ahead];
    const free = this.buffers[0].buffer === inUse.buffer ? 1 : 0;
    const allocate = (bytes: number) => {
      if (this.buffers[free].length < bytes)
        this.buffers[free] = new Uint8Array(Math.max(bytes, WINDOW_BYTES));
      return this.buffers[free];
    };
    this.leaves = new Map();
    if (this.branches.size > BRANCHES_MAX) this.branches.clear();
    let leavesBytes = 0;
    const visit: VisitNode = (page, node) => {
      if (isLeaf(node)) {
        this.leaves.set(page, node);
        leavesBytes += node.length;
      } else this.branches.set(page, node.slice());
    };
    const isWorthMore = (page: number) => page === needed || leavesBytes < WINDOW_BYTES_MAX;
    this.file.readInto(allocate, pages, this.tree, visit, isWorthMore);
    if (leavesBytes > 0) this.leafBytes = leavesBytes / this.leaves.size;
  }
}

export class TreeWalk {
  /** The cursor is at an element after `step` has returned true. */
  readonly cursor: TreeCursor;
  /** Number of windows read so far. Work in slices stops when it changes. */
  windowsRead = 0;
  private readonly window: Window;
  private readonly root: Tree;
  private bucket: Bucket;
  private outcome: SeekResult = ABSENT;
  private begun = false;
  /**
   * The flags that elements of the bucket must have: elements of the root bucket are buckets, all
   * others are key-values.
   */
  private flagsExpected = 0;
  private readonly path: string;
  /** Where the bucket is entered. */
  private from: Uint8Array = EMPTY_BYTES;

  constructor(file: NodeFile, root: Tree) {
    this.root = root;
    this.path = file.file.path;
    this.window = new Window(file, root);
    this.bucket = rootBucket(root.root);
    this.cursor = new TreeCursor(this.window);
  }

  /**
   * Moves before the first element of the bucket at or behind `from`. Returns false if there is no
   * such bucket.
   */
  enter(name: Uint8Array, from: Uint8Array = EMPTY_BYTES): boolean {
    this.from = from;
    const buckets = rootBucket(this.root.root);
    let outcome = this.cursor.get(buckets, name);
    while (outcome === MISSED) {
      this.window.read(this.cursor.missing, [], EMPTY_BYTES);
      outcome = this.cursor.get(buckets, name);
    }
    this.begun = false;
    if (outcome === ABSENT) return false;
    const bucket = this.cursor.bucketHere();
    if (bucket === undefined)
      throw new DatabaseError(`${this.path}: an element of the root bucket is not a bucket`);
    this.bucket = bucket;
    this.flagsExpected = 0;
    return true;
  }

  /** Names of all buckets, in order. */
  bucketNames(): Uint8Array[] {
    this.bucket = rootBucket(this.root.root);
    this.flagsExpected = ELEMENT_BUCKET;
    this.begun = false;
    this.from = EMPTY_BYTES;
    const names: Uint8Array[] = [];
    while (this.step()) names.push(this.cursor.keyCopy());
    return names;
  }

  /** Moves to the next element. Returns false at the end of the bucket. */
  step(): boolean {
    do {
      if (this.outcome === MISSED) this.readAhead();
      this.outcome = this.begun ? this.cursor.next() : this.cursor.seek(this.bucket, this.from);
      if (this.outcome !== MISSED) this.begun = true;
    } while (this.outcome === MISSED);
    if (this.outcome === ABSENT) return false;
    if (this.cursor.flags !== this.flagsExpected) {
      throw new DatabaseError(`${this.path}: a bucket lies where pairs must be, or a pair among the buckets`);
    }
    return true;
  }

  private readAhead(): void {
    const pages: number[] = [];
    const from = this.begun ? this.cursor.keyCopy() : this.from;
    const count = Math.max(4, Math.floor(WINDOW_BYTES / this.window.leafBytes));
    this.cursor.collectMissing(this.bucket, from, undefined, count, pages);
    const { missing, node } = this.cursor;
    this.window.read(missing, pages, node);
    this.windowsRead++;
  }
}
