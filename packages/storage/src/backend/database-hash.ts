/**
 * Hashes over the database: CRC-32C as upstream computes them, on committed pages and in
 * slices.
 *
 * - `BackendHash`: for each bucket in the order of names, its name, then every key and value.
 * - `RecordHash` (HashKV): the name `key`, then key and value of those records up to a revision
 *   that a compaction would keep.
 */

import { crc32cUpdate, EMPTY_BYTES, equalBytes, utf8Bytes } from "@etcd-ts/base";
import type { Tree } from "../bbolt/index.ts";
import type { DiskFile } from "../disk/disk.ts";
import { NodeFile } from "./node-file.ts";
import { DigestCursor, type RecordDigests } from "./record-digests.ts";
import { recordMain, recordMinor } from "./record-key.ts";
import { TreeWalk } from "./tree-walk.ts";

const META = utf8Bytes("meta");
/** These keys of bucket `meta` differ between members with equal data. */
const MEMBER_SPECIFIC = ["consistent_index", "term", "storageVersion"].map(utf8Bytes);

/**
 * Work in slices. `run` reads at most one window of pages, and returns true when everything is
 * done.
 */
export interface HashJob {
  readonly hash: number;
  run(): boolean;
}

export class BackendHash implements HashJob {
  hash = 0;
  private readonly walk: TreeWalk;
  private readonly names: readonly Uint8Array[];
  /** The keys of bucket `meta` that are not hashed. */
  private readonly leftOut: readonly Uint8Array[];
  private entered = 0;
  private isMeta = false;

  constructor(file: NodeFile, root: Tree, leftOut = MEMBER_SPECIFIC) {
    this.leftOut = leftOut;
    this.walk = new TreeWalk(file, root);
    this.names = this.walk.bucketNames();
  }

  run(): boolean {
    const { windowsRead } = this.walk;
    while (this.walk.windowsRead === windowsRead) {
      const hasRecord = this.entered > 0 ? this.walk.step() : false;
      if (hasRecord) this.addKeyValue();
      else if (this.entered === this.names.length) return true;
      else this.enterNext();
    }
    return false;
  }

  private enterNext(): void {
    const name = this.names[this.entered++]!;
    this.walk.enter(name);
    this.isMeta = equalBytes(name, META);
    this.hash = crc32cUpdate(this.hash, name);
  }

  private addKeyValue(): void {
    const { node, keyStart, keyEnd, valueEnd } = this.walk.cursor;
    if (this.isMeta) {
      const key = node.subarray(keyStart, keyEnd);
      if (this.leftOut.some((name) => equalBytes(name, key))) return;
    }
    this.hash = crc32cUpdate(this.hash, node, keyStart, valueEnd);
  }
}

/** Returns the hash that `etcdutl snapshot status` prints, which leaves out nothing. */
export function hashOfFile(file: DiskFile, tree: Tree & { readonly pageBytes: number }): number {
  const job = new BackendHash(new NodeFile(file, tree.pageBytes), tree, []);
  while (!job.run());
  return job.hash;
}

export interface RecordHashOptions {
  readonly revision: number;
  /** The compacted revision, or -1 if there was no compaction. */
  readonly compactRevision: number;
  /**
   * The puts at or below the compacted revision that are left out, given by {@link packRevision} in
   * any order.
   */
  readonly superseded: Float64Array;
  /** At or below the compacted revision, a record without a value counts only at this revision. */
  readonly raisedRevision: number;
  /** Records that the file no longer has, and that are hashed all the same. */
  readonly removed?: RecordDigests;
}

/** A revision as one number, in the same order. NaN if it does not fit. */
export function packRevision(main: number, sub: number): number {
  return main < 2 ** 37 && sub < 2 ** 16 ? main * 2 ** 16 + sub : Number.NaN;
}

/** A slice takes in this many digests, in a few milliseconds. */
const SLICE_DIGESTS = 10_000;

export class RecordHash implements HashJob {
  hash: number;
  private readonly walk: TreeWalk;
  private readonly options: RecordHashOptions;
  private readonly removed: DigestCursor;
  /** The walk is at a record that is not hashed yet. */
  private hasRecord: boolean;
  /** The position in `superseded` that the walk has reached. */
  private next = 0;
  /**
   * Adjacent records of one leaf that are not hashed yet: long inputs are faster. They must end at
   * the cursor, because a step may overwrite every other leaf.
   */
  private node = EMPTY_BYTES;
  private start = 0;
  private end = 0;

  constructor(file: NodeFile, root: Tree, options: RecordHashOptions) {
    const name = utf8Bytes("key");
    this.options = options;
    options.superseded.sort();
    this.walk = new TreeWalk(file, root);
    this.removed = new DigestCursor(options.removed ?? { chunks: [], count: 0 });
    this.hasRecord = this.walk.enter(name) && this.walk.step();
    this.hash = crc32cUpdate(0, name);
  }

  run(): boolean {
    const isDone = this.walkWindow();
    this.flush();
    return isDone;
  }

  private walkWindow(): boolean {
    const { windowsRead, cursor } = this.walk;
    for (let digests = 0; this.walk.windowsRead === windowsRead && digests < SLICE_DIGESTS; ) {
      const { node, keyStart, keyEnd } = cursor;
      const main = this.hasRecord ? recordMain(node, keyStart) : Number.POSITIVE_INFINITY;
      const minor = this.hasRecord ? recordMinor(node, keyStart, keyEnd - keyStart) : 0;
      if (this.removed.isBefore(main, minor)) {
        this.flush();
        this.hash = this.removed.appendTo(this.hash);
        digests++;
      } else if (main > this.options.revision) return true;
      else {
        this.addRecord(main, minor);
        this.hasRecord = this.walk.step();
      }
    }
    return false;
  }

  private addRecord(main: number, minor: number): void {
    const { node, keyStart, keyEnd, valueEnd } = this.walk.cursor;
    if (!this.counts(main, minor, valueEnd === keyEnd)) return this.flush();
    if (node !== this.node || keyStart !== this.end) {
      this.flush();
      this.node = node;
      this.start = keyStart;
    }
    this.end = valueEnd;
  }

  private flush(): void {
    this.hash = crc32cUpdate(this.hash, this.node, this.start, this.end);
    this.start = this.end;
  }

  /** Whether a record is hashed. The caller must ask in ascending order. */
  private counts(main: number, minor: number, isEmpty: boolean): boolean {
    const { compactRevision, superseded, raisedRevision } = this.options;
    if (main > compactRevision) return true;
    if (isEmpty) return main === raisedRevision;
    const isTombstone = (minor & 1) === 1;
    const packed = packRevision(main, minor >>> 1);
    while (superseded[this.next]! < packed) this.next++;
    return !isTombstone && superseded[this.next] !== packed;
  }
}
