/**
 * The operations that turn the tree of one commit into that of a later one of the same file, bucket
 * by bucket. Both trees share all unchanged pages. Everything below a shared page is skipped
 * without reading it, so the work depends only on the size of the change.
 *
 *     old:   A ── B  C* D      C*, D*: the same pages.   Both sides walk in key order. If both are
 *     new:   a ── b  C* d D*                             at the same page, they skip it; otherwise
 *                                                        the higher one goes down a level.
 *
 * The pages of both trees must not be overwritten meanwhile. A key in a branch is a lower bound of
 * what is below it.
 */

import { compareBytes, equalBytes, utf8Bytes } from "@etcd-ts/base";
import { childReference, mustHaveChecksum, NO_CHECKSUM, type NodeReference } from "./checksum.ts";
import type { OperationPacker } from "./operation-batch.ts";
import {
  branchKeyBytes,
  branchKeyStart,
  elementCount,
  isLeaf,
  leafKeyBytes,
  leafKeyStart,
  leafValueBytes,
} from "./page-layout.ts";
import { type Bucket, DEPTH_MAX, FOUND, rootBucket, TreeCursor, tooDeep } from "./tree-cursor.ts";

/** Returns the complete node of a page. Throws if it is damaged. */
export type ReadNode = (page: number) => Uint8Array;

export class TreeDifference {
  private readonly cursor: TreeCursor;
  private readonly old: Side;
  private readonly fresh: Side;
  private bucket = -1;

  /** `buckets`: the buckets to compare. Operations name them by their index here. */
  constructor(
    read: ReadNode,
    private readonly oldRoot: NodeReference,
    private readonly newRoot: NodeReference,
    private readonly buckets: readonly string[],
  ) {
    this.cursor = new TreeCursor({ node: read });
    this.old = new Side(read);
    this.fresh = new Side(read);
  }

  /**
   * Adds operations up to about `bytesMax` bytes, in at most `stepsMax` steps. Returns true at the
   * end.
   */
  advance(packer: OperationPacker, bytesMax: number, stepsMax: number): boolean {
    for (let steps = 0; steps < stepsMax && packer.dataBytes < bytesMax; steps++) {
      if (!this.old.atEnd || !this.fresh.atEnd) this.step(packer);
      else {
        const hasBucket = this.nextBucket();
        if (!hasBucket) return true;
      }
    }
    return false;
  }

  private nextBucket(): boolean {
    const name = this.buckets[++this.bucket];
    if (name === undefined) return false;
    this.old.begin(this.find(this.oldRoot, name));
    this.fresh.begin(this.find(this.newRoot, name));
    return true;
  }

  private find(root: NodeReference, name: string): Bucket | undefined {
    const { cursor } = this;
    return cursor.get(rootBucket(root), utf8Bytes(name)) === FOUND ? cursor.bucketHere() : undefined;
  }

  private step(packer: OperationPacker): void {
    const { old, fresh } = this;
    if (old.atEnd) this.takeFresh(packer);
    else if (fresh.atEnd) this.dropOld(packer);
    else if (old.isRecord && fresh.isRecord) this.stepRecords(packer);
    else if (!old.isRecord && !fresh.isRecord) this.stepBranches();
    else if (old.isRecord) {
      if (compareBytes(old.key(), fresh.key()) < 0) this.dropOld(packer);
      else fresh.enter();
    } else if (compareBytes(fresh.key(), old.key()) < 0) this.takeFresh(packer);
    else old.enter();
  }

  private stepRecords(packer: OperationPacker): void {
    const { old, fresh } = this;
    const order = compareBytes(old.key(), fresh.key());
    if (order < 0) this.dropOld(packer);
    else if (order > 0) this.takeFresh(packer);
    else {
      if (!equalBytes(old.value(), fresh.value())) packer.put(this.bucket, fresh.key(), fresh.value());
      old.next();
      fresh.next();
    }
  }

  private stepBranches(): void {
    const { old, fresh } = this;
    if (old.child.page === fresh.child.page) {
      old.next();
      fresh.next();
    } else if (old.level !== fresh.level) (old.level > fresh.level ? old : fresh).enter();
    else (compareBytes(old.key(), fresh.key()) <= 0 ? old : fresh).enter();
  }

  private takeFresh(packer: OperationPacker): void {
    const { fresh } = this;
    if (!fresh.isRecord) return fresh.enter();
    packer.put(this.bucket, fresh.key(), fresh.value());
    fresh.next();
  }

  private dropOld(packer: OperationPacker): void {
    const { old } = this;
    if (!old.isRecord) return old.enter();
    packer.delete(this.bucket, old.key());
    old.next();
  }
}

/** A walk over one tree. It is either before a subtree or at a record. */
class Side {
  atEnd = true;
  /** If false, it is before the subtree of {@link child}. */
  isRecord = false;
  child: NodeReference = { page: 0, checksum: NO_CHECKSUM };
  private readonly nodes: Uint8Array[] = [];
  private readonly indexes: number[] = [];
  private height = 0;
  private keyStart = 0;
  private keyEnd = 0;

  constructor(private readonly read: ReadNode) {}

  /** Levels of nodes below it, including the child itself. */
  get level(): number {
    return this.height - this.nodes.length;
  }

  /** The key of the record, or the lower bound of the subtree. */
  key(): Uint8Array {
    const node = this.nodes.at(-1);
    return node === undefined ? new Uint8Array(0) : node.subarray(this.keyStart, this.keyEnd);
  }

  value(): Uint8Array {
    const node = this.nodes.at(-1)!;
    return node.subarray(this.keyEnd, this.keyEnd + leafValueBytes(node, this.indexes.at(-1)!));
  }

  begin(bucket: Bucket | undefined): void {
    this.nodes.length = 0;
    this.indexes.length = 0;
    this.atEnd = bucket === undefined;
    this.isRecord = false;
    if (bucket === undefined) return;
    if (bucket.inline !== undefined) {
      this.height = 1;
      this.push(bucket.inline);
      return;
    }
    this.child = bucket.root;
    this.height = this.heightOf(bucket.root);
  }

  /** Goes down into the subtree. */
  enter(): void {
    if (this.nodes.length === DEPTH_MAX) throw tooDeep();
    this.push(this.nodeAt(this.child));
  }

  /** Skips the record or the subtree. */
  next(): void {
    while (this.nodes.length > 0) {
      const index = this.indexes.at(-1)! + 1;
      this.indexes[this.indexes.length - 1] = index;
      if (index < elementCount(this.nodes.at(-1)!)) return this.stand();
      this.nodes.pop();
      this.indexes.pop();
    }
    this.atEnd = true;
  }

  private push(node: Uint8Array): void {
    this.nodes.push(node);
    this.indexes.push(0);
    if (elementCount(node) > 0) this.stand();
    else this.next();
  }

  private stand(): void {
    const node = this.nodes.at(-1)!;
    const index = this.indexes.at(-1)!;
    this.isRecord = isLeaf(node);
    this.keyStart = this.isRecord ? leafKeyStart(node, index) : branchKeyStart(node, index);
    this.keyEnd = this.keyStart + (this.isRecord ? leafKeyBytes(node, index) : branchKeyBytes(node, index));
    if (!this.isRecord) this.child = childReference(node, index, this.child);
  }

  /** All leaves of a tree have the same depth. */
  private heightOf(root: NodeReference): number {
    let node = this.nodeAt(root);
    let height = 1;
    for (; !isLeaf(node); height++) {
      if (height > DEPTH_MAX) throw tooDeep();
      node = this.nodeAt(childReference(node, 0, root));
    }
    return height;
  }

  private nodeAt({ page, checksum }: NodeReference): Uint8Array {
    const node = this.read(page);
    mustHaveChecksum(node, checksum);
    return node;
  }
}
