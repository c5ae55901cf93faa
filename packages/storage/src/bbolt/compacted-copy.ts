/**
 * Copies one committed tree of a database into a new file, packed and without free pages, in
 * slices. Defragmentation and compacted snapshots use it. The tree's pages must not be overwritten
 * meanwhile, so the copy counts as a reader of its transaction.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import { BulkWriter } from "./bulk-writer.ts";
import type { Meta } from "./meta-page.ts";
import { DatabaseError, describePage, pageId } from "./page-layout.ts";
import { nodeReader } from "./page-store.ts";
import { FOUND, rootBucket, TreeCursor } from "./tree-cursor.ts";

export class CompactedCopy {
  private readonly from: DiskFile;
  private readonly pageBytes: number;
  private readonly writer: BulkWriter;
  private readonly buckets: TreeCursor;
  private readonly records: TreeCursor;
  /** Whether the cursors are at a bucket, and at a record of it. */
  private inBucket: boolean;
  private inRecord = false;

  /**
   * Copies the tree of `meta` from `from` to `to`, which must be empty. The copy's pages have
   * `pageBytes` (default: the same size).
   */
  constructor(from: DiskFile, meta: Meta, to: DiskFile, pageBytes = meta.pageBytes) {
    const pages = { node: nodeReader(from, meta.pageBytes, meta) };
    this.from = from;
    this.pageBytes = meta.pageBytes;
    this.writer = new BulkWriter(to, pageBytes);
    this.buckets = new TreeCursor(pages);
    this.records = new TreeCursor(pages);
    this.inBucket = this.buckets.seek(rootBucket(meta.root), EMPTY_BYTES) === FOUND;
    this.enterBucket();
  }

  /**
   * Copies about this many bytes of records. Returns true when all are copied: then call `finish`.
   */
  advance(bytes: number): boolean {
    let rest = bytes;
    while (rest > 0 && this.inBucket) {
      if (!this.inRecord) this.nextBucket();
      else rest -= this.copyRecord();
    }
    return !this.inBucket;
  }

  /** Writes the meta pages and syncs the copy. */
  finish(transaction: number): Meta {
    return this.writer.finish(transaction);
  }

  private copyRecord(): number {
    const { records } = this;
    if (records.flags !== 0) throw new DatabaseError(`${this.from.path}: a bucket within a bucket`);
    const { node, keyStart, keyEnd, valueEnd } = records;
    const isInOrder = this.writer.append(node, keyStart, keyEnd, valueEnd);
    if (!isInOrder) {
      const id = pageId(node);
      const page = id === 0 ? "an inline bucket" : describePage(id, this.pageBytes);
      throw new DatabaseError(`${this.from.path}: ${page} is damaged: its keys are out of order`);
    }
    const bytes = records.valueEnd - records.keyStart;
    this.inRecord = records.next() === FOUND;
    return bytes;
  }

  private nextBucket(): void {
    this.inBucket = this.buckets.next() === FOUND;
    this.enterBucket();
  }

  private enterBucket(): void {
    if (!this.inBucket) return;
    const bucket = this.buckets.bucketHere();
    if (bucket === undefined) throw new DatabaseError(`${this.from.path}: a record outside of a bucket`);
    this.writer.startBucket(this.buckets.keyCopy(), bucket.sequence);
    this.inRecord = this.records.seek(bucket, EMPTY_BYTES) === FOUND;
  }
}
