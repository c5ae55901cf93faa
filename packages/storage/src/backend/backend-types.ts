/**
 * The database as the core sees it: buckets of byte keys and values. The commit thread writes them
 * in batches; reads also see an overlay of what is applied but not yet committed.
 *
 * A read never blocks on the disk. If a page is not in the loop's cache, the read returns {@link
 * MISS} and the missing pages are noted. The core asks the host for them, and repeats the read when
 * they have arrived.
 */

import type { Tree } from "../bbolt/checksum.ts";

/**
 * Upstream's ten buckets, in the order of their names in the file. Permanent: the names are on
 * disk.
 */
export const BUCKETS = [
  "alarm",
  "auth",
  "authRoles",
  "authUsers",
  "cluster",
  "key",
  "lease",
  "members",
  "members_removed",
  "meta",
] as const;

export type BucketName = (typeof BUCKETS)[number];

/** Returned by a read that needs pages which are not in memory. */
export const MISS: unique symbol = Symbol("page miss");
export type Miss = typeof MISS;

/** Return false to stop. Must not write to the backend. */
export type Visit = (key: Uint8Array, value: Uint8Array) => boolean;

/**
 * Visits a record of bucket `key`. Its stored value is `bytes[start, end)`, which is valid only
 * during the call: copy what you keep. Return false to stop. Must not write to the backend.
 */
export type VisitRecord = (
  main: number,
  sub: number,
  tombstone: boolean,
  bytes: Uint8Array,
  start: number,
  end: number,
) => boolean;

export type ScanResult = { readonly done: true } | { readonly done: false; readonly resumeKey: Uint8Array };

/**
 * The database at one moment: a root, and the overlay parts of that moment. It pins pages, so it
 * must be closed.
 *
 * Bytes from `get`, `record` and `scan` never change, whatever is committed later. They can keep a
 * whole page in memory, so copy what is kept for long.
 */
export interface BackendView {
  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined | Miss;
  /**
   * The stored value of the record of bucket `key` at this revision. Like `get`, without the need
   * to build the key.
   */
  record(main: number, sub: number, tombstone: boolean): Uint8Array | undefined | Miss;
  /**
   * Visits the keys in `[lo, hi)` in ascending order until `visit` returns false. `hi` undefined:
   * to the end of the bucket. If a page is missing, the result is not done, and the scan can
   * continue at `resumeKey`.
   */
  scan(bucket: BucketName, lo: Uint8Array, hi: Uint8Array | undefined, visit: Visit): ScanResult;
  /**
   * Visits the records of bucket `key` from revision (`main`, `sub`) up to, but without, main
   * revision `mainEnd` (`Infinity`: to the end), until `visit` returns false. Returns MISS if a
   * page is missing: continue behind the last record visited (with `sub + 1`). Allocates nothing
   * per record.
   */
  scanRecords(main: number, sub: number, mainEnd: number, visit: VisitRecord): Miss | undefined;
  close(): void;
}

/**
 * The interface for the core. Writes go to the open batch, and reads see them at once. Their bytes
 * are copied.
 *
 * To write, the core calls `beginEntry`, some writes and `endEntry`, any number of times. Every 100
 * ms or 10,000 operations (or earlier, for a snapshot or a hash) it calls `takeBatch`, posts the
 * result to the commit thread, and passes the report to `onCommitted`.
 *
 * After the reads of a step, the core calls `takeMisses`, posts the result to the reader thread,
 * and passes the response to `onPages`. It must repeat the waiting reads before the next
 * `takeMisses`: until then all pages that they have read stay in the cache, so that every read
 * finishes at last.
 */
export interface Backend {
  /** Number of views that pin a version of the database. */
  readonly openReaders: number;
  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void;
  delete(bucket: BucketName, key: Uint8Array): void;
  /**
   * Puts a record into bucket `key`; its stored value is `source[start, end)`. This is the hot
   * path, and fastest if revisions ascend.
   */
  putRecord(
    main: number,
    sub: number,
    tombstone: boolean,
    source: Uint8Array,
    start: number,
    end: number,
  ): void;
  deleteRecord(main: number, sub: number, tombstone: boolean): void;

  /**
   * Begins the writes of one raft entry. Until `endEntry` no batch is closed, however many steps
   * the entry takes.
   */
  beginEntry(): void;
  /**
   * Ends the entry. Index and term of the last entry go into `meta`, in the batch with its writes.
   */
  endEntry(index: number, term: number): void;
  /** The index passed to the last {@link endEntry}, or else the stored one; 0 if there is none. */
  readonly consistentIndex: number;
  /** The term of the same entry. */
  readonly consistentTerm: number;
  /**
   * Index of the entry up to which everything is durable. Worker threads see the database up to
   * here.
   */
  readonly committedIndex: number;

  /** A view of the present state. For one short read, {@link current} is cheaper. */
  view(): BackendView;
  /** The present state, for use only within this call of `step`. Never close or keep it. */
  current(): BackendView;
  /**
   * Pins the committed root for work on another thread (snapshot, hash), which sees everything
   * committed so far.
   */
  pinCommitted(): PinnedRoot;

  /**
   * Pages that reads have missed since the last call, for the host to fetch. Undefined if there are
   * none.
   */
  takeMisses(): PageFetch | undefined;
  /** Whether this fetch has no response yet. */
  awaits(fetch: number): boolean;
  /** The source of fetch numbers. The backend that replaces this one continues with it. */
  readonly fetchIds: FetchIds;
  /**
   * Delivers the nodes of a fetch. The reader thread has checked them, and they are complete, with
   * their overflow pages.
   */
  onPages(fetch: number, nodes: readonly PageNode[]): void;

  /** Memory of what is applied but not yet committed. The core stops applying above its limit. */
  readonly overlayBytes: number;
  /** Number of operations in the open batch. */
  readonly pendingOperations: number;
  /**
   * Closes the open batch. Returns undefined if one is in flight, an entry is open, or nothing is
   * pending. With `force`, an applied index that is not committed yet also counts as pending:
   * before a snapshot, there may be entries without writes.
   */
  takeBatch(force?: boolean): CommitBatch | undefined;
  /**
   * Takes the report of the commit thread: moves to the new root, and drops the batch's part of the
   * overlay.
   */
  onCommitted(report: CommitReport): void;
  /**
   * Moves to a defragmented file that has replaced the old one. Open views keep the file that they
   * began with.
   */
  onMoved(report: MoveReport): void;
  /**
   * Call when another database replaces this one. It is never written again, and its files are
   * released after their last readers.
   */
  retire(): void;
  /** Whether anything still reads a file that was replaced. */
  readonly isReadOn: boolean;
  /** Files that became unused since the last call. The reader thread may close them. */
  takeEndedFiles(): readonly number[];

  /**
   * Size of the pages below the high-water mark, which upstream reports as `dbSize`. The file
   * itself grows in steps.
   */
  readonly size: number;
  /** Size of the pages in use, which upstream reports as `dbSizeInUse`. */
  readonly sizeInUse: number;
  /** Throws if the internal structures are inconsistent. For tests and the simulator. */
  invariants?(): void;
}

/** A durable meta page, from which a tree is read. */
export interface CommittedRoot extends Tree {
  /** Number of the file, from 1: a defragmentation replaces the database's file by a new one. */
  readonly file: number;
  readonly transaction: number;
}

export interface PinnedRoot extends CommittedRoot {
  release(): void;
}

export interface PageNode {
  readonly id: number;
  readonly bytes: Uint8Array;
}

export interface FetchIds {
  last: number;
}

/**
 * Pages to read, by id. A fetch counts as a reader until it is completed, so its pages are not
 * reused before.
 */
export interface PageFetch extends Tree {
  readonly id: number;
  readonly file: number;
  readonly pages: readonly number[];
}

/** Packed operations for the commit thread, in order. This format never reaches the disk. */
export interface CommitBatch {
  readonly id: number;
  /** Whole operations in shared memory. Neither side changes them any more. */
  readonly chunks: readonly Uint8Array[];
  /**
   * All transactions of `file` that anything still reads: the loop, a view, a fetch or a pinned
   * root. The pages of any other tree may be overwritten, even if an older one is read.
   */
  readonly readers: readonly number[];
  /** The file that the loop reads. */
  readonly file: number;
  /** The member whose commit this is. */
  readonly writerId?: bigint | undefined;
}

/** A defragmented file, with the state of the last reported commit. */
export interface MoveReport extends CommittedRoot {
  readonly size: number;
  readonly sizeInUse: number;
}

export interface CommitTimes {
  /** Time to take in the operations. */
  readonly takeMs: number;
  /** Time to sort them and to rebuild the changed nodes, including merges and splits. */
  readonly treesMs: number;
  /** Time to write and sync the pages and the meta page. */
  readonly writeMs: number;
}

export interface CommitReport extends CommittedRoot {
  /** The id of the batch. */
  readonly id: number;
  /** First pages of the nodes that were written. The loop drops them from its cache. */
  readonly writtenPages: readonly number[];
  /** Those written nodes that reads begin with. The loop puts them into its cache. */
  readonly branches: readonly PageNode[];
  readonly size: number;
  readonly sizeInUse: number;
  /** Times of the parts of the commit. Undefined if nothing was written. */
  readonly times?: CommitTimes;
}
