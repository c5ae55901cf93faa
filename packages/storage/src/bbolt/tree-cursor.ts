/**
 * Reads a tree in place: look-ups, seeks and forward walks, without any allocation per element. The
 * cursor is at an element of a leaf, and its fields say where key and value lie in `node`.
 *
 * A {@link PageSource} may lack a page. Then a step returns MISSED and {@link TreeCursor.missing}
 * names the page: repeat the step when it has arrived. `next` continues from its place. The cursor
 * keeps the nodes on its path, so it stays on the tree that it began with, as long as the pages of
 * that tree are not reused.
 *
 * Nodes must have passed `damageOf` before a source returns them. The cursor compares their
 * checksums with those in their parents.
 */

import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import {
  childChecksum,
  hasChecksums,
  mustHaveChecksum,
  NO_CHECKSUM,
  type NodeReference,
} from "./checksum.ts";
import {
  BUCKET_HEADER_BYTES,
  branchChild,
  branchChildIndex,
  branchKeyBytes,
  branchKeyStart,
  compareAt,
  DatabaseError,
  describePage,
  ELEMENT_BUCKET,
  elementCount,
  isLeaf,
  leafFlags,
  leafKeyBytes,
  leafKeyStart,
  leafLowerBound,
  leafValueBytes,
  pageId,
  pageOverflow,
  readUint64,
} from "./page-layout.ts";

/** Nodes by the number of their first page. */
export interface PageSource {
  /**
   * The complete node with its overflow pages, as one run of bytes. Undefined if it is not in
   * memory.
   */
  node(page: number): Uint8Array | undefined;
}

/**
 * Where a bucket's tree begins. If its only leaf has no page of its own, `inline` is the image of
 * that leaf.
 */
export interface Bucket {
  readonly root: NodeReference;
  readonly inline: Uint8Array | undefined;
  readonly sequence: number;
}

/** Results of a cursor's step. */
export const FOUND = 1;
export const ABSENT = 0;
export const MISSED = -1;
export type SeekResult = typeof FOUND | typeof ABSENT | typeof MISSED;

/**
 * No valid tree is deeper: 2^48 pages with two children each. A deeper path is a cycle of damaged
 * pages.
 */
export const DEPTH_MAX = 48;

export function tooDeep(): DatabaseError {
  return new DatabaseError("the database is damaged: a tree is deeper than any file can hold");
}

export class TreeCursor {
  /**
   * The present leaf. The element's key is `node[keyStart, keyEnd)`, its value `node[keyEnd,
   * valueEnd)`.
   */
  node: Uint8Array = EMPTY_BYTES;
  keyStart = 0;
  keyEnd = 0;
  valueEnd = 0;
  /** Flags of the element: ELEMENT_BUCKET or 0. */
  flags = 0;
  /** After a step has returned MISSED, this is the page that is not in memory. */
  missing = -1;

  /** The path from the root to the leaf: nodes, and the index taken in each. */
  private readonly path: Uint8Array[] = [];
  private readonly indexes = new Int32Array(DEPTH_MAX);
  private depth = 0;
  private hasChecksums = false;

  constructor(private readonly pages: PageSource) {}

  /** FOUND if the key exists in the bucket. */
  get(bucket: Bucket, key: Uint8Array): SeekResult {
    if (!this.descend(bucket, key)) return MISSED;
    const leaf = this.path[this.depth - 1]!;
    const index = this.indexes[this.depth - 1]!;
    if (index >= elementCount(leaf)) return ABSENT;
    this.stand(leaf, index);
    return compareAt(leaf, this.keyStart, this.keyEnd, key) === 0 ? FOUND : ABSENT;
  }

  /**
   * Moves to the first element at or after `key`; an empty key means the first of all. ABSENT at
   * the end of the bucket.
   */
  seek(bucket: Bucket, key: Uint8Array): SeekResult {
    if (!this.descend(bucket, key)) return MISSED;
    return this.settle();
  }

  /** Moves to the last element of the bucket. ABSENT if it is empty. */
  last(bucket: Bucket): SeekResult {
    let node = this.rootNode(bucket);
    this.depth = 0;
    while (node !== undefined) {
      const count = elementCount(node);
      this.push(node, count - 1);
      if (isLeaf(node)) {
        if (count === 0) return ABSENT;
        this.stand(node, count - 1);
        return FOUND;
      }
      node = this.child(node, count - 1);
    }
    return MISSED;
  }

  /** Moves to the next element. After MISSED, call it again. */
  next(): SeekResult {
    assert(this.depth > 0, "next needs a seek before");
    const leaf = this.path[this.depth - 1]!;
    const index = this.indexes[this.depth - 1]! + 1;
    if (index < elementCount(leaf)) {
      this.indexes[this.depth - 1] = index;
      this.stand(leaf, index);
      return FOUND;
    }
    return this.settle(index);
  }

  /** Copies of the present key and value, for callers that keep them. */
  keyCopy(): Uint8Array {
    return this.node.slice(this.keyStart, this.keyEnd);
  }

  valueCopy(): Uint8Array {
    return this.node.slice(this.keyEnd, this.valueEnd);
  }

  /** The bucket whose header is the present value. Undefined if the element is not a bucket. */
  bucketHere(): Bucket | undefined {
    if ((this.flags & ELEMENT_BUCKET) === 0) return undefined;
    const page = readUint64(this.node, this.keyEnd);
    const root = { page, checksum: this.checksumIn(this.node, this.indexes[this.depth - 1]!) };
    const inline =
      page === 0 ? this.node.subarray(this.keyEnd + BUCKET_HEADER_BYTES, this.valueEnd) : undefined;
    return { root, inline, sequence: readUint64(this.node, this.keyEnd + 8) };
  }

  /**
   * Adds to `missing` the pages, at most `limit` in total, that a walk over `[lo, hi)` will need
   * and that are not in memory, as far as the branches in memory show. So one fetch can request all
   * of them.
   */
  collectMissing(
    bucket: Bucket,
    lo: Uint8Array,
    hi: Uint8Array | undefined,
    limit: number,
    missing: number[],
  ): void {
    if (bucket.inline !== undefined) return;
    this.collectBelow(bucket.root.page, lo, hi, limit, missing, 0);
  }

  private collectBelow(
    page: number,
    lo: Uint8Array,
    hi: Uint8Array | undefined,
    limit: number,
    missing: number[],
    depth: number,
  ): void {
    if (depth === DEPTH_MAX) throw tooDeep();
    const node = this.pages.node(page);
    if (node === undefined) missing.push(page);
    if (node === undefined || isLeaf(node)) return;
    const count = elementCount(node);
    for (let i = branchChildIndex(node, lo); i < count && missing.length < limit; i++) {
      const start = branchKeyStart(node, i);
      if (hi !== undefined && compareAt(node, start, start + branchKeyBytes(node, i), hi) >= 0) return;
      this.collectBelow(branchChild(node, i), lo, hi, limit, missing, depth + 1);
    }
  }

  /**
   * Builds the path to the leaf where `key` belongs. Its index is the first element at or after
   * `key`. Returns false on a miss.
   */
  private descend(bucket: Bucket, key: Uint8Array): boolean {
    let node = this.rootNode(bucket);
    this.depth = 0;
    while (node !== undefined) {
      if (isLeaf(node)) {
        if (this.depth > 0) mustHaveElements(node);
        this.push(node, leafLowerBound(node, key));
        return true;
      }
      const index = branchChildIndex(node, key);
      this.push(node, index);
      node = this.child(node, index);
    }
    return false;
  }

  /**
   * Moves from `index` of the present leaf, which may be past its end, to the element there or in a
   * later leaf.
   */
  private settle(index = this.indexes[this.depth - 1]!): SeekResult {
    for (;;) {
      const leaf = this.path[this.depth - 1]!;
      if (index < elementCount(leaf)) {
        this.indexes[this.depth - 1] = index;
        this.stand(leaf, index);
        return FOUND;
      }
      const outcome = this.nextLeaf();
      if (outcome !== FOUND) return outcome;
      index = 0;
    }
  }

  /**
   * Moves the path to the first element of the next leaf. The path changes only if the result is
   * FOUND.
   */
  private nextLeaf(): SeekResult {
    let level = this.depth - 2;
    while (level >= 0 && this.indexes[level]! + 1 >= elementCount(this.path[level]!)) level--;
    if (level < 0) return ABSENT;
    const fresh: Uint8Array[] = [];
    let node = this.child(this.path[level]!, this.indexes[level]! + 1);
    while (node !== undefined && !isLeaf(node)) {
      if (level + fresh.length === DEPTH_MAX) throw tooDeep();
      fresh.push(node);
      node = this.child(node, 0);
    }
    if (node === undefined) return MISSED;
    mustHaveElements(node);
    this.indexes[level] = this.indexes[level]! + 1;
    this.depth = level + 1;
    for (const branch of fresh) this.push(branch, 0);
    this.push(node, 0);
    return FOUND;
  }

  private rootNode(bucket: Bucket): Uint8Array | undefined {
    this.hasChecksums = hasChecksums(bucket);
    return bucket.inline ?? this.fetch(bucket.root.page, bucket.root.checksum);
  }

  private child(branch: Uint8Array, index: number): Uint8Array | undefined {
    return this.fetch(branchChild(branch, index), this.checksumIn(branch, index));
  }

  private checksumIn(parent: Uint8Array, index: number): number {
    return this.hasChecksums ? childChecksum(parent, index) : NO_CHECKSUM;
  }

  private fetch(page: number, checksum: number): Uint8Array | undefined {
    const node = this.pages.node(page);
    if (node === undefined) this.missing = page;
    else mustHaveChecksum(node, checksum);
    return node;
  }

  private push(node: Uint8Array, index: number): void {
    if (this.depth === DEPTH_MAX) throw tooDeep();
    this.path[this.depth] = node;
    this.indexes[this.depth++] = index;
  }

  private stand(leaf: Uint8Array, index: number): void {
    this.node = leaf;
    this.flags = leafFlags(leaf, index);
    this.keyStart = leafKeyStart(leaf, index);
    this.keyEnd = this.keyStart + leafKeyBytes(leaf, index);
    this.valueEnd = this.keyEnd + leafValueBytes(leaf, index);
  }
}

/** Only the root of a tree may be an empty leaf. */
function mustHaveElements(leaf: Uint8Array): void {
  if (elementCount(leaf) > 0) return;
  const page = describePage(pageId(leaf), leaf.length / (1 + pageOverflow(leaf)));
  throw new DatabaseError(`the database is damaged: ${page} is a leaf without elements`);
}

/** The tree of the root bucket, whose elements are the buckets. A meta page names its root. */
export function rootBucket(root: NodeReference): Bucket {
  return { root, inline: undefined, sequence: 0 };
}
