/**
 * Defragmentation: writes the database again into a new file, packed and without free pages, while
 * commits to the old file go on.
 *
 *     copying ──> finding free pages ──> following the old file ──> equal: replace the old file
 *     (the tree of the start)            (what commits have changed, in ever shorter rounds)
 *
 * Everything except the last round runs in slices between commits. The new file is durable and
 * locked before it gets the database's name, and the directory is synced before any later commit
 * counts. A crash before that leaves the old file, and one to remove.
 *
 * The caller closes the old file; readers keep it open as long as they need it.
 */

import { assert } from "@etcd-ts/base";
import { CompactedCopy, Database, OperationPacker, readNode, TreeDifference } from "../bbolt/index.ts";
import { type Disk, DiskError, type DiskFile, parentOf } from "../disk/disk.ts";
import { BUCKETS, type CommittedRoot } from "./backend-types.ts";

/** The prefix of the names of unfinished files. Those of an earlier run are removed. */
const PREFIX = "db.tmp.";
/** Default for how much one slice copies or reads. */
const SLICE_BYTES = 512 * 1024;
/**
 * One step of a comparison is a record or a node. A slice makes one step for each this many bytes.
 */
const STEP_BYTES = 64;
/**
 * The copy is synced in steps of this size, so that no single sync takes long: others wait for the
 * same disk.
 */
const SYNC_BYTES = 2 * 1024 * 1024;
/** How many bytes of operations are applied to the new file at once. */
const BATCH_BYTES = 4 * 1024 * 1024;
/** After this many rounds the rest is done at once, however much it is. */
const ROUNDS_MAX = 10;
/** If no more commits than this happened in a round, the rest is done at once. */
const COMMITS_AT_ONCE = 2;
/**
 * Free space that must remain on the file system beside the copy, unless the copy is smaller.
 * Others write too: the log allocates 4 MiB in advance.
 */
const SPARE_BYTES_MAX = 5 * 1024 * 1024;

/** The open database, as a defragmentation sees it. */
export interface FragmentedDatabase {
  /** The defragmentation only reads this file. */
  readonly file: DiskFile;
  readonly pageBytes: number;
  readonly root: CommittedRoot;
}

export interface DefragmentationOptions {
  readonly sync: boolean;
  readonly sliceBytes?: number;
  readonly growthBytes?: number;
}

export class Defragmentation {
  private readonly sliceBytes: number;
  private readonly temporaryPath: string;
  private readonly target: DiskFile;
  private readonly copy: CompactedCopy;
  private bytesUnsynced = 0;
  private bytesSynced = 0;
  /** The new database, once the copy is complete. */
  private database: Database | undefined;
  /** The root of the old file that the new file equals so far. */
  private base: CommittedRoot;
  private round: { readonly difference: TreeDifference; readonly end: CommittedRoot } | undefined;
  private rounds = 0;
  private readonly packer = new OperationPacker();

  /** Returns why a defragmentation would fail. Undefined if there is enough space. */
  static rejection(disk: Disk, path: string, sizeInUse: number): string | undefined {
    const needed = sizeInUse + Math.min(sizeInUse, SPARE_BYTES_MAX);
    const available = disk.availableBytes(parentOf(path));
    if (available >= needed) return undefined;
    return `etcdserver: no space to defragment: it takes ${needed} bytes, ${available} are available`;
  }

  /** Removes files that earlier runs left. Requires the database's lock. */
  static removeLeftovers(disk: Disk, path: string): void {
    const directory = parentOf(path);
    for (const name of disk.list(directory)) if (name.startsWith(PREFIX)) disk.remove(`${directory}/${name}`);
  }

  constructor(
    private readonly disk: Disk,
    private readonly path: string,
    private readonly from: FragmentedDatabase,
    private readonly options: DefragmentationOptions,
  ) {
    this.sliceBytes = options.sliceBytes ?? SLICE_BYTES;
    this.base = from.root;
    this.temporaryPath = `${parentOf(path)}/${PREFIX}${from.root.transaction}`;
    // failpoint: defragOpenFileError then throw new DiskError("EIO", path, value)
    this.target = disk.open(this.temporaryPath, "create");
    // failpoint: defragBeforeCopy
    const meta = { ...from.root, pageBytes: from.pageBytes, sequence: 0, freeList: undefined };
    this.copy = new CompactedCopy(from.file, meta, this.target);
  }

  /** The transactions of the old file whose trees must not be overwritten. */
  get readers(): number[] {
    const { base, round } = this;
    return round === undefined ? [base.transaction] : [base.transaction, round.end.transaction];
  }

  /**
   * The copy of the first tree is not complete. Afterwards the old file is followed, which should
   * not wait.
   */
  get isCopying(): boolean {
    return this.database === undefined;
  }

  /**
   * Runs one slice. Returns true when the new file equals the tree of `now`: then call {@link
   * takePlace} before any other commit.
   */
  advance(now: CommittedRoot): boolean {
    if (this.database === undefined) {
      this.advanceCopy();
      return false;
    }
    return this.database.findFreePages(this.sliceBytes) && this.follow(this.database, now);
  }

  /** Renames the new file to the database's name. The caller closes the old file. */
  takePlace(): Database {
    assert(this.database !== undefined && this.round === undefined, "the new file is whole");
    // failpoint: defragBeforeRename
    this.disk.rename(this.temporaryPath, this.path);
    this.disk.syncDirectory(parentOf(this.path));
    return this.database;
  }

  /** Removes the new file, or leaves it to the next start. The old one was never changed. */
  abandon(): void {
    if (this.database === undefined) this.target.close();
    else this.database.close();
    try {
      this.disk.remove(this.temporaryPath);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  private advanceCopy(): void {
    // failpoint: defragdbFail then throw new DiskError("EIO", this.path, value)
    const isWhole = this.copy.advance(this.sliceBytes);
    this.bytesUnsynced += this.sliceBytes;
    if (isWhole) this.finishCopy();
    else if (this.bytesUnsynced >= SYNC_BYTES) this.syncCopy();
  }

  private syncCopy(): void {
    if (this.options.sync) this.target.sync();
    this.bytesSynced += this.bytesUnsynced;
    this.bytesUnsynced = 0;
    // Others write to this disk too, and would fail for good if it were full.
    const spareBytes = Math.min(this.bytesSynced, SPARE_BYTES_MAX);
    if (this.disk.availableBytes(parentOf(this.path)) >= spareBytes) return;
    throw new DiskError("ENOSPC", this.temporaryPath, `write ${this.temporaryPath}: little space is left`);
  }

  private finishCopy(): void {
    this.copy.finish(this.base.transaction);
    const options = { ...this.options, buckets: databaseBuckets() };
    const database = Database.open(this.disk, this.temporaryPath, options);
    assert(database !== undefined, "nobody else locks a file that is being written");
    this.target.close();
    this.database = database;
  }

  private follow(database: Database, now: CommittedRoot): boolean {
    if (this.round === undefined) {
      if (now.transaction === this.base.transaction) return true;
      this.round = { difference: this.differenceTo(now), end: now };
    }
    const { difference, end } = this.round;
    const atOnce = this.rounds >= ROUNDS_MAX || end.transaction - this.base.transaction <= COMMITS_AT_ONCE;
    let isWhole = false;
    do {
      isWhole = difference.advance(this.packer, BATCH_BYTES, this.sliceBytes / STEP_BYTES);
      if (isWhole || this.packer.dataBytes >= BATCH_BYTES) this.commitTo(database);
    } while (!isWhole && atOnce);
    if (!isWhole) return false;
    // A commit within a round has records without their consistent index. If damage to the newer
    // meta page brought it back, their entries would be applied twice.
    database.forgetPreviousCommit();
    this.base = end;
    this.round = undefined;
    this.rounds++;
    return end.transaction === now.transaction;
  }

  private differenceTo(now: CommittedRoot): TreeDifference {
    const { file, pageBytes } = this.from;
    const read = (page: number) => readNode(file, page, pageBytes, now);
    return new TreeDifference(read, this.base.root, now.root, BUCKETS);
  }

  private commitTo(database: Database): void {
    if (this.packer.count === 0) return;
    database.apply(this.packer.finish());
    database.commit({ readers: [] });
  }
}

/**
 * Fill of split pages, as in upstream etcd. Keys of bucket `key` only ascend, so its pages are left
 * fuller.
 */
export function databaseBuckets(): { readonly name: string; readonly fill: number }[] {
  return BUCKETS.map((name) => ({ name, fill: name === "key" ? 0.9 : 0.5 }));
}
