/**
 * The tree below one durable meta page. Buckets are found when they are first needed, and
 * remembered. Reads use the page cache and note missing pages.
 */

import { utf8Bytes } from "@etcd-ts/base";
import {
  ABSENT,
  type Bucket,
  DatabaseError,
  MISSED,
  type NodeReference,
  rootBucket,
  TreeCursor,
} from "../bbolt/index.ts";
import { BUCKETS, type CommittedRoot } from "./backend-types.ts";
import type { PageCache } from "./page-cache.ts";
import type { PageFetches } from "./page-fetches.ts";

const BUCKET_NAMES = BUCKETS.map(utf8Bytes);

export class CommittedTree implements CommittedRoot {
  readonly file: number;
  readonly transaction: number;
  readonly root: NodeReference;
  readonly highWaterMark: number;
  readonly pages: TreePages;
  /** Follows BUCKETS. A bucket is undefined until it is searched, and null if the file lacks it. */
  private readonly buckets: (Bucket | null | undefined)[] = new Array(BUCKETS.length).fill(undefined);

  constructor(root: CommittedRoot, pages: TreePages) {
    this.file = root.file;
    this.transaction = root.transaction;
    this.root = root.root;
    this.highWaterMark = root.highWaterMark;
    this.pages = pages;
  }

  /** Returns the bucket, null if the file does not have it, or undefined if a page is missing. */
  bucket(index: number): Bucket | null | undefined {
    const known = this.buckets[index];
    return known === undefined ? this.findBucket(index) : known;
  }

  /** Call after a cursor's step has returned MISSED. */
  noteMiss(cursor: TreeCursor): void {
    this.pages.fetches.note(cursor.missing, this.transaction);
  }

  notePages(pages: readonly number[]): void {
    for (const page of pages) this.pages.fetches.note(page, this.transaction);
  }

  private findBucket(index: number): Bucket | null | undefined {
    const cursor = this.pages.lookup;
    const outcome = cursor.get(rootBucket(this.root), BUCKET_NAMES[index]!);
    if (outcome === MISSED) {
      this.noteMiss(cursor);
      return undefined;
    }
    const bucket = outcome === ABSENT ? null : cursor.bucketHere();
    if (bucket === undefined) throw new DatabaseError(`"${BUCKETS[index]}" is not a bucket`);
    this.buckets[index] = bucket;
    return bucket;
  }
}

/** Shared by all trees: the cache, the fetches, and cursors for single look-ups and for scans. */
export class TreePages {
  /** All look-ups share this cursor, because each ends before another begins. */
  readonly lookup: TreeCursor;
  private readonly idle: TreeCursor[] = [];

  constructor(
    readonly cache: PageCache,
    readonly fetches: PageFetches,
  ) {
    this.lookup = new TreeCursor(cache);
  }

  /** Returns a cursor for a scan. Give it back afterwards. */
  takeCursor(): TreeCursor {
    return this.idle.pop() ?? new TreeCursor(this.cache);
  }

  giveCursor(cursor: TreeCursor): void {
    this.idle.push(cursor);
  }
}
