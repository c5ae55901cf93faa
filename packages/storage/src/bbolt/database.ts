/**
 * The database: a file in bbolt's format, version 2, with a single writer and commits in place.
 * Synchronous, on a `Disk`.
 *
 *     apply (any number of batches)
 *     commit: changed nodes to free places · sync · meta page · sync -> report
 *
 * Invariants: the durable tree is never overwritten, so a crash at any moment leaves the tree of
 * the last reported commit or of the one in progress. The free list decides which pages may be
 * overwritten. After a failure (a `DiskError` or `DatabaseError`) the object rejects all further
 * calls; nothing is retried.
 *
 * Others read committed pages by themselves (`TreeCursor`), and decide when to commit. This class
 * knows neither the overlay nor threads.
 */

import { assert, compareBytes, utf8Bytes } from "@etcd-ts/base";
import type { Disk, DiskFile } from "../disk/disk.ts";
import { hasChecksums, NO_CHECKSUM, type NodeReference, type Tree } from "./checksum.ts";
import { ElementList } from "./element-list.ts";
import { FreeListWalk } from "./free-list-walk.ts";
import { encodeMeta, META_BYTES, type Meta, readMeta } from "./meta-page.ts";
import { OperationReader } from "./operation-batch.ts";
import { OperationQueue } from "./operation-queue.ts";
import { PageStore, type PageStoreOptions } from "./page-store.ts";
import { readStoredFreeList } from "./stored-free-list.ts";
import { type Bucket, FOUND, rootBucket, TreeCursor } from "./tree-cursor.ts";
import { FLAGS_SHIFT, TreeWriter } from "./tree-writer.ts";

export interface BucketOptions {
  readonly name: string;
  /** How full pages are after a split: 0.9 if keys only ascend, otherwise 0.5. Below half of it, they merge. */
  readonly fill: number;
}

export interface DatabaseOptions extends PageStoreOptions {
  /** Operations name a bucket by its index here. */
  readonly buckets: readonly BucketOptions[];
  /** If false, commits do not wait for the disk (`--unsafe-no-fsync`). */
  readonly sync?: boolean;
  /** Clock for the durations in reports. Without it they are 0. */
  readonly nowMs?: () => number;
}

/** What a commit has made durable. */
export interface Commit extends Tree {
  readonly transaction: number;
  /** First pages of the nodes that were written. */
  readonly writtenPages: readonly number[];
  readonly size: number;
  readonly sizeInUse: number;
  /** Time for the trees and for the file. Undefined if nothing was written. */
  readonly times?: { readonly treesMs: number; readonly writeMs: number };
}

export class Database {
  /** The member that had made the last commit when the file was opened. 0: unknown. */
  readonly writerId: bigint;
  private readonly store: PageStore;
  private readonly writer: TreeWriter;
  private readonly names: readonly Uint8Array[];
  private readonly queues: readonly OperationQueue[];
  private readonly metaPage: Uint8Array;
  /** The durable meta. */
  private meta: Meta;
  /** Searches for the free pages. Undefined once they are known. */
  private walk: FreeListWalk | undefined;
  private state: "open" | "failed" | "closed" = "open";

  /**
   * Opens an existing file. Returns undefined while another process has its lock. Throws
   * DatabaseError if it is damaged.
   */
  static open(disk: Disk, path: string, options: DatabaseOptions): Database | undefined {
    const file = disk.open(path, "write");
    try {
      const hasLock = file.tryLock("flock-exclusive");
      if (hasLock) return new Database(file, options);
    } catch (error) {
      file.close();
      throw error;
    }
    file.close();
    return undefined;
  }

  private constructor(
    private readonly file: DiskFile,
    private readonly options: DatabaseOptions,
  ) {
    const meta = readMeta(file);
    this.meta = meta;
    this.store = new PageStore(file, meta.pageBytes, meta, options);
    this.writer = new TreeWriter(this.store);
    this.names = options.buckets.map((bucket) => utf8Bytes(bucket.name));
    this.queues = options.buckets.map(() => new OperationQueue());
    this.metaPage = new Uint8Array(meta.pageBytes);
    file.read(this.metaPage, 0, meta.pageBytes, (meta.transaction % 2) * meta.pageBytes);
    this.writerId = new DataView(this.metaPage.buffer).getBigUint64(META_BYTES, true);
    this.metaPage.fill(0);
    this.walk = new FreeListWalk(file, meta, this.releaseStoredFreeList());
  }

  get transaction(): number {
    return this.meta.transaction;
  }

  get root(): NodeReference {
    return this.meta.root;
  }

  get pageBytes(): number {
    return this.meta.pageBytes;
  }

  get highWaterMark(): number {
    return this.meta.highWaterMark;
  }

  /**
   * Upstream's `dbSize`: the pages below the high-water mark. The file itself is longer,
   * because it grows in steps.
   */
  get size(): number {
    return this.meta.highWaterMark * this.meta.pageBytes;
  }

  /**
   * Upstream's `dbSizeInUse`: the size without pages that no tree uses, even if they cannot be
   * reused yet. Until the free pages of an opened file are known, they count as used.
   */
  get sizeInUse(): number {
    const { freeCount, pendingCount } = this.store.freeList;
    return this.size - (freeCount + pendingCount) * this.meta.pageBytes;
  }

  /**
   * Whether the free pages are known. Until then, commits take pages beyond the high-water mark.
   */
  get freeListReady(): boolean {
    return this.walk === undefined;
  }

  /** Reads about this many more bytes in search of free pages. Returns true when they are known. */
  findFreePages(bytes: number): boolean {
    return this.guarded(() => {
      if (this.walk === undefined) return true;
      const isDone = this.walk.advance(bytes);
      if (!isDone) return false;
      const walk = this.walk;
      this.walk = undefined;
      this.store.freeList.becomeReady((visit) => walk.forEachFree(visit));
      return true;
    });
  }

  /** Visits free and pending pages, for the page check. */
  forEachFreeRun(visit: (page: number, pages: number) => void): void {
    this.store.freeList.forEachFree(visit);
  }

  forEachPendingRun(visit: (page: number, pages: number) => void): void {
    this.store.freeList.forEachPending(visit);
  }

  /**
   * Adds the operations of a batch ({@link OperationPacker}) to the next commit. The bytes must not
   * change until then. Any operation on a missing bucket creates it.
   */
  apply(batch: Uint8Array): void {
    assert(this.state === "open", "database is closed or has failed");
    const reader = new OperationReader(batch);
    let bucket = -1;
    let queue: OperationQueue | undefined;
    let source = 0;
    while (reader.next()) {
      if (reader.bucket !== bucket || queue === undefined) {
        bucket = reader.bucket;
        queue = this.queues[bucket];
        assert(queue !== undefined, "operation on a bucket that the database does not know");
        source = queue.addSource(batch);
      }
      queue.add(source, reader.keyAt, reader.keyBytes, reader.valueBytes, reader.kind);
    }
  }

  /**
   * Makes everything durable that was applied. `readers` are the transactions of all roots that are
   * still read; the last commit's need not be among them. If nothing was applied, nothing is
   * written, and the report is that of the last commit.
   */
  commit(options: { readonly readers: readonly number[]; readonly writerId?: bigint | undefined }): Commit {
    return this.guarded(() => {
      const buckets = this.changedBucketsByName();
      if (buckets.length === 0) return this.report([]);
      const { nowMs = noClock } = this.options;
      const transaction = this.meta.transaction + 1;
      this.store.transaction = transaction;
      this.store.freeList.release(this.meta.transaction, options.readers);
      const beganAtMs = nowMs();
      const root = this.writeTrees(buckets);
      const treesAtMs = nowMs();
      const highWaterMark = this.store.highWaterMark;
      this.store.flush();
      // failpoint: beforeSyncDataPages
      this.sync();
      this.writeMeta(
        { ...this.meta, root, transaction, highWaterMark, freeList: undefined },
        options.writerId,
      );
      // failpoint: beforeSyncMetaPage
      this.sync();
      const times = { treesMs: treesAtMs - beganAtMs, writeMs: nowMs() - treesAtMs };
      return { ...this.report(this.takeWritten()), times };
    });
  }

  /** Gives the older meta page the current tree too, so that no earlier commit can come back. */
  forgetPreviousCommit(): void {
    this.guarded(() => {
      const { meta } = this;
      this.writeMeta({ ...meta, transaction: meta.transaction - 1 });
      this.meta = meta;
      this.sync();
    });
  }

  /** Closes the file and releases its lock. Uncommitted operations are lost. */
  close(): void {
    if (this.state !== "closed") this.file.close();
    this.state = "closed";
  }

  private report(writtenPages: readonly number[]): Commit {
    const { transaction, root, highWaterMark } = this.meta;
    return { transaction, root, highWaterMark, writtenPages, size: this.size, sizeInUse: this.sizeInUse };
  }

  /** Writes the changed buckets and above them the root bucket. Returns its root. */
  private writeTrees(buckets: readonly number[]): NodeReference {
    const cursor = new TreeCursor({ node: (page) => this.store.read(page) });
    const headers = new ElementList();
    for (const index of buckets) {
      const name = this.names[index]!;
      const bucket = findBucket(cursor, this.meta.root, name);
      const operations = this.queues[index]!;
      const root = this.writer.rewrite(bucket, operations.sorted(), this.options.buckets[index]!.fill, true);
      operations.clear();
      headers.addBucket(name, root, bucket?.sequence ?? 0, FLAGS_SHIFT);
    }
    const root = this.writer.rewrite(rootBucket(this.meta.root), headers, 0.5, false);
    assert("page" in root, "the root bucket is never inline");
    return hasChecksums(this.meta) ? root : { page: root.page, checksum: NO_CHECKSUM };
  }

  private changedBucketsByName(): number[] {
    const changed = [...this.queues.keys()].filter((index) => this.queues[index]!.count > 0);
    return changed.sort((a, b) => compareBytes(this.names[a]!, this.names[b]!));
  }

  private writeMeta(meta: Meta, writerId = 0n): void {
    const page = meta.transaction % 2 === 0 ? 0 : 1;
    encodeMeta(this.metaPage, 0, page, meta);
    if (hasChecksums(meta)) new DataView(this.metaPage.buffer).setBigUint64(META_BYTES, writerId, true);
    this.file.write(this.metaPage, 0, this.metaPage.length, page * meta.pageBytes);
    this.meta = meta;
  }

  private takeWritten(): number[] {
    const written = Array.from(this.store.written);
    this.store.written.clear();
    this.store.freeList.onCommitted(written);
    return written;
  }

  private sync(): void {
    if (this.options.sync !== false) this.file.sync();
  }

  /**
   * A free list stored in the file is not trusted: if it were wrong, a page in use could be
   * overwritten. Its own pages are freed by the next commit, which stores no list. Returns how many
   * there are.
   */
  private releaseStoredFreeList(): number {
    const page = this.meta.freeList;
    if (page === undefined) return 0;
    const { ownPages } = readStoredFreeList(this.file, this.meta, page);
    this.store.transaction = this.meta.transaction + 1;
    this.store.releasePages(page, ownPages);
    return ownPages;
  }

  /** Runs `work`. If it throws, the database has failed. */
  private guarded<T>(work: () => T): T {
    assert(this.state === "open", "database is closed or has failed");
    this.state = "failed";
    const result = work();
    this.state = "open";
    return result;
  }
}

function findBucket(cursor: TreeCursor, root: NodeReference, name: Uint8Array): Bucket | undefined {
  return cursor.get(rootBucket(root), name) === FOUND ? cursor.bucketHere() : undefined;
}

function noClock(): number {
  return 0;
}
