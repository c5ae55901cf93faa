/**
 * The synchronous work of the commit thread: it owns the database's writer, applies packed batches,
 * commits, and reports. Between batches it searches for free pages in slices, and defragments on
 * request. The real host runs it on a thread, a simulation inline.
 */

import { assert, utf8Bytes, utf8String } from "@etcd-ts/base";
import { type ScanPosition, scanStep } from "../bbolt/checksum-scan.ts";
import {
  type Commit,
  createDatabase,
  Database,
  DatabaseError,
  FOUND,
  mustHaveOrderedKeys,
  readNode,
  rootBucket,
  TreeCursor,
} from "../bbolt/index.ts";
import { branchChild, elementCount, isLeaf } from "../bbolt/page-layout.ts";
import { type Disk, DiskError, parentOf } from "../disk/disk.ts";
import {
  BUCKETS,
  type BucketName,
  type CommitBatch,
  type CommitReport,
  type CommittedRoot,
  type MoveReport,
  type PageNode,
} from "./backend-types.ts";
import { Defragmentation, databaseBuckets } from "./defragmentation.ts";
import { NodeFile } from "./node-file.ts";
import type { BackendStart } from "./paged-backend.ts";
import { TreeWalk } from "./tree-walk.ts";

/** How much one slice of the search for free pages reads. */
const SLICE_BYTES = 2 * 1024 * 1024;

export interface CommitterOptions {
  /** If false, commits do not wait for the disk (`--unsafe-no-fsync`). */
  readonly sync: boolean;
  /** Defragments first if at least this many bytes of pages are free. 0 or undefined: never. */
  readonly defragmentBytesMin?: number;
  /** How much one slice of a defragmentation copies. */
  readonly sliceBytes?: number;
  /** Clock for the durations in reports. Without it they are 0. */
  readonly nowMs?: () => number;
  /**
   * Path of a received database, complete and synced. Before anything else it replaces the database
   * file, if there is one.
   */
  readonly received?: string | undefined;
  /** Number of the file, above those of all earlier files of the database. 1 at a start. */
  readonly file?: number;
  /** How much more than necessary the file grows each time. */
  readonly growthBytes?: number;
}

/** The result of a defragmentation: the new file, or why there is none. */
export type DefragmentationEnd = { readonly moved: MoveReport } | { readonly failure: string };

export interface SmallEntry {
  readonly bucket: BucketName;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** What the loop needs to know about a database that was opened. */
export interface OpenedDatabase extends BackendStart {
  readonly path: string;
  readonly pageBytes: number;
  /** The member that made the last commit. 0: unknown, such as upstream or a tool. */
  readonly writerId: bigint;
  /** The file was created just now. */
  readonly created: boolean;
  /**
   * All key-values of the nine small buckets, in order. Whoever has restored a state from them
   * empties the list: there can be a million leases.
   */
  readonly small: SmallEntry[];
  /** Buckets that an old file lacks. The first write to one creates it, even a deletion. */
  readonly missingBuckets: readonly BucketName[];
}

export class Committer {
  private fileNumber: number;
  private defragmentation: Defragmentation | undefined;
  private defragmentationEnd: DefragmentationEnd | undefined;

  /**
   * Opens the database, or creates one with the ten buckets. Returns undefined while another
   * process has its lock. Throws DatabaseError if the file is damaged; nothing was written then.
   */
  static open(disk: Disk, path: string, options: CommitterOptions): Committer | undefined {
    if (options.received !== undefined) {
      disk.rename(options.received, path);
      disk.syncDirectory(parentOf(path));
    }
    const created = !disk.exists(path);
    if (created) {
      const isOurs = createDatabase(disk, path, BUCKETS);
      if (!isOurs) return undefined;
    }
    const database = Database.open(disk, path, { ...options, buckets: databaseBuckets() });
    if (database === undefined) return undefined;
    const file = new NodeFile(disk.open(path, "read"), database.pageBytes);
    try {
      mustHaveOrderedKeys(file.file);
      Defragmentation.removeLeftovers(disk, path);
      const current = defragmentedAtStart(disk, path, { database, file }, options);
      return new Committer(
        disk,
        path,
        options,
        current,
        describe(current, created, options.file ?? FIRST_FILE),
      );
    } catch (error) {
      file.close();
      database.close();
      throw error;
    }
  }

  private constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly options: CommitterOptions,
    private current: CurrentFile,
    readonly opened: OpenedDatabase,
  ) {
    this.fileNumber = opened.file;
  }

  commit(batch: CommitBatch): CommitReport {
    const { database, file } = this.current;
    const { nowMs = () => 0 } = this.options;
    const beganAtMs = nowMs();
    // failpoint: beforeStartDBTxn
    for (const chunk of batch.chunks) database.apply(chunk);
    // failpoint: afterStartDBTxn
    const takeMs = nowMs() - beganAtMs;
    // A batch of the replaced file is the first in this one, so the loop can read only the last
    // commit here.
    const ofLoop = batch.file === this.fileNumber ? batch.readers : [];
    const readers = [...ofLoop, ...(this.defragmentation?.readers ?? [])];
    // failpoint: beforeCommit
    const { times, ...commit } = database.commit({ readers, writerId: batch.writerId });
    // failpoint: afterCommit
    const report = {
      id: batch.id,
      file: this.fileNumber,
      ...commit,
      branches: writtenBranches(file, commit),
    };
    return times === undefined ? report : { ...report, times: { takeMs, ...times } };
  }

  /**
   * Starts a defragmentation, which runs in the next slices of {@link work}. {@link
   * takeDefragmentationEnd} returns its result. Only one at a time.
   */
  defragment(): void {
    assert(this.defragmentation === undefined, "one defragmentation at a time");
    const { database } = this.current;
    const failure = Defragmentation.rejection(this.disk, this.path, database.sizeInUse);
    if (failure === undefined) this.unlessDiskFails(() => this.beginDefragmentation());
    else this.defragmentationEnd = { failure };
  }

  /** Verifies about `bytes` bytes of pages as they are on the disk. See {@link scanStep}. */
  scan(from: ScanPosition, bytes: number): ScanPosition | undefined {
    const file = this.disk.open(this.path, "read-direct");
    try {
      return scanStep(file, this.current.database, from, bytes);
    } finally {
      file.close();
    }
  }

  /** Runs one slice of background work. Returns false if there is none left. */
  work(): boolean {
    const knowsFreePages = this.current.database.findFreePages(SLICE_BYTES);
    if (!knowsFreePages) return true;
    if (this.defragmentation !== undefined) this.advance(this.defragmentation);
    return this.defragmentation !== undefined;
  }

  /** A defragmentation is still copying, and there is no hurry yet. */
  get isCopying(): boolean {
    return this.defragmentation?.isCopying === true;
  }

  /** Returns the result of a defragmentation once, after it has ended. */
  takeDefragmentationEnd(): DefragmentationEnd | undefined {
    const end = this.defragmentationEnd;
    this.defragmentationEnd = undefined;
    return end;
  }

  close(): void {
    this.defragmentation?.abandon();
    closeCurrent(this.current);
  }

  /** The writer of the present file, for checks. */
  get database(): Database {
    return this.current.database;
  }

  private beginDefragmentation(): void {
    this.defragmentation = newDefragmentation(this.disk, this.path, this.current, this.options);
  }

  private advance(defragmentation: Defragmentation): void {
    let isWhole = false;
    this.unlessDiskFails(() => {
      const { disk, path, current } = this;
      const isCopied = defragmentation.advance(rootOf(current.database, this.fileNumber));
      // A member has no lock while it installs a leader's snapshot, so a tool can hold the former file.
      if (isCopied && disk.exists(path) && !current.file.file.hasItsName())
        throw new DiskError("EBUSY", path, `${path} was replaced by another process`);
      isWhole = isCopied;
    });
    if (!isWhole) return;
    this.current = move(this.disk, this.path, this.current, defragmentation);
    this.defragmentation = undefined;
    const { database } = this.current;
    const { size, sizeInUse } = database;
    this.fileNumber++;
    this.defragmentationEnd = { moved: { ...rootOf(database, this.fileNumber), size, sizeInUse } };
  }

  /**
   * The disk may be full, or the directory closed to this user. Only the defragmentation ends then,
   * since the present file is unchanged.
   */
  private unlessDiskFails(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.defragmentation?.abandon();
      this.defragmentation = undefined;
      this.defragmentationEnd = { failure: error.message };
    }
  }
}

const FIRST_FILE = 1;

/** The present file: its writer, and what reads its committed pages here. */
interface CurrentFile {
  readonly database: Database;
  readonly file: NodeFile;
}

function closeCurrent({ database, file }: CurrentFile): void {
  file.close();
  database.close();
}

function rootOf({ transaction, root, highWaterMark }: Database, file: number): CommittedRoot {
  return { file, transaction, root, highWaterMark };
}

function newDefragmentation(
  disk: Disk,
  path: string,
  { database, file }: CurrentFile,
  options: CommitterOptions,
): Defragmentation {
  const from = { file: file.file, pageBytes: database.pageBytes, root: rootOf(database, FIRST_FILE) };
  return new Defragmentation(disk, path, from, options);
}

/** Replaces the old file, which others may still read, by the new one. */
function move(disk: Disk, path: string, old: CurrentFile, defragmentation: Defragmentation): CurrentFile {
  const database = defragmentation.takePlace();
  const file = new NodeFile(disk.open(path, "read"), database.pageBytes);
  closeCurrent(old);
  return { database, file };
}

/** Defragments all at once, before anything reads the database. */
function defragmentedAtStart(
  disk: Disk,
  path: string,
  current: CurrentFile,
  options: CommitterOptions,
): CurrentFile {
  const { defragmentBytesMin = 0 } = options;
  const { database } = current;
  if (defragmentBytesMin === 0) return current;
  while (!database.findFreePages(SLICE_BYTES));
  if (database.size - database.sizeInUse < defragmentBytesMin) return current;
  if (Defragmentation.rejection(disk, path, database.sizeInUse) !== undefined) return current;
  const defragmentation = newDefragmentation(disk, path, current, options);
  while (!defragmentation.advance(rootOf(database, FIRST_FILE)));
  return move(disk, path, current, defragmentation);
}

function describe({ database, file }: CurrentFile, created: boolean, number: number): OpenedDatabase {
  const { size, sizeInUse, pageBytes, writerId } = database;
  const { path } = file.file;
  const root = rootOf(database, number);
  const { small, missingBuckets } = readSmallBuckets(new TreeWalk(file, root));
  const consistentIndex = metaNumber(path, small, "consistent_index");
  const term = metaNumber(path, small, "term");
  return {
    ...root,
    path,
    size,
    sizeInUse,
    pageBytes,
    writerId,
    created,
    small,
    missingBuckets,
    consistentIndex,
    term,
  };
}

function readSmallBuckets(walk: TreeWalk): { small: SmallEntry[]; missingBuckets: BucketName[] } {
  const small: SmallEntry[] = [];
  const missingBuckets: BucketName[] = [];
  for (const bucket of BUCKETS) {
    const hasBucket = walk.enter(utf8Bytes(bucket));
    if (!hasBucket) missingBuckets.push(bucket);
    else if (bucket !== "key") {
      while (walk.step()) small.push({ bucket, key: walk.cursor.keyCopy(), value: walk.cursor.valueCopy() });
    }
  }
  return { small, missingBuckets };
}

/** Reads a number from bucket `meta`, u64 big-endian. 0 if it is missing. */
function metaNumber(path: string, small: readonly SmallEntry[], name: string): number {
  const pair = small.find(({ bucket, key }) => bucket === "meta" && utf8String(key) === name);
  if (pair === undefined) return 0;
  const { value } = pair;
  const number = value.length === 8 ? readUint64BigEndian(value) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  throw new DatabaseError(`${path}: ${name} in bucket "meta" is not a 64-bit number within 2^53`);
}

function readUint64BigEndian(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, 8);
  return view.getUint32(0) * 2 ** 32 + view.getUint32(4);
}

/** A report carries at most this many nodes. Readers must fetch the others. */
const NODES_MAX = 64;

/**
 * The upper nodes that a commit wrote: those of the root bucket, and the branches of bucket `key`.
 * A commit makes the loop drop exactly these from its cache, and every read begins with them.
 * Sending them with the report saves the first reads after a commit one fetch per level.
 */
function writtenBranches(file: NodeFile, commit: Commit): PageNode[] {
  const written = new Set(commit.writtenPages);
  const nodes: PageNode[] = [];
  const read = (page: number): Uint8Array => readNode(file.file, page, file.pageBytes, commit);
  const cursor = new TreeCursor({
    node: (page) => {
      const bytes = read(page);
      if (written.has(page)) nodes.push({ id: page, bytes });
      return bytes;
    },
  });
  if (cursor.get(rootBucket(commit.root), utf8Bytes("key")) !== FOUND) return nodes;
  const bucket = cursor.bucketHere();
  if (bucket === undefined || bucket.inline !== undefined) return nodes;
  for (let level = [bucket.root.page]; level.length > 0; ) level = readLevel(level, written, nodes, read);
  return nodes;
}

/**
 * Adds the written branches of a level. Returns their written children, or nothing if these are
 * leaves.
 */
function readLevel(
  pages: readonly number[],
  written: ReadonlySet<number>,
  nodes: PageNode[],
  read: (page: number) => Uint8Array,
): number[] {
  const children: number[] = [];
  for (const id of pages) {
    if (!written.has(id) || nodes.length >= NODES_MAX) continue;
    const bytes = read(id);
    if (isLeaf(bytes)) return [];
    nodes.push({ id, bytes });
    for (let i = 0; i < elementCount(bytes); i++) {
      const child = branchChild(bytes, i);
      if (written.has(child)) children.push(child);
    }
  }
  return children;
}
