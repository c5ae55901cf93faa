/**
 * Hashes over the database: CRC-32C as upstream computes them, on committed pages and in
 * slices.
 *
 * - `BackendHash`: for each bucket in the order of names, its name, then every key and value. What
 *   differs between equal members (consistent index, term, storage version, marks of logs) is left
 *   out.
 * - `RecordHash` (HashKV): the name `key`, then key and value of those records up to a revision
 *   that a compaction would keep.
 */

import { crc32cUpdate, EMPTY_BYTES, equalBytes, utf8Bytes } from "@etcd-ts/base";
import type { CommittedRoot } from "./backend-types.ts";
import type { NodeFile } from "./node-file.ts";
import { recordMain, recordMinor } from "./record-key.ts";
import { TreeWalk } from "./tree-walk.ts";

const META = utf8Bytes("meta");
const LEFT_OUT = ["consistent_index", "term", "storageVersion"].map(utf8Bytes);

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
  private entered = 0;
  private isMeta = false;

  constructor(file: NodeFile, root: CommittedRoot) {
    this.walk = new TreeWalk(file, root);
    this.names = this.walk.bucketNames();
  }

  run(): boolean {
    const { windowsRead } = this.walk;
    while (this.walk.windowsRead === windowsRead) {
      if (this.entered > 0 && this.walk.step()) this.addKeyValue();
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
      if (LEFT_OUT.some((name) => equalBytes(name, key))) return;
    }
    this.hash = crc32cUpdate(this.hash, node, keyStart, valueEnd);
  }
}

/**
 * The revisions that a compaction keeps, ascending. `subs` holds the sub revision for each main
 * one.
 */
export interface KeptRevisions {
  readonly mains: Float64Array;
  readonly subs: Uint32Array;
}

export interface RecordHashOptions {
  readonly revision: number;
  /** -1 if there was no compaction. */
  readonly compactRevision: number;
  /**
   * Of the records at or below the compacted revision, only these count. Or else all puts count
   * `except` some, given by {@link packRevision} in any order, and of the records without a value
   * only the one at `raisedRevision`.
   */
  readonly kept: KeptRevisions | { readonly except: Float64Array; readonly raisedRevision: number };
}

/** A revision as one number, in the same order. NaN if it does not fit. */
export function packRevision(main: number, sub: number): number {
  return main < 2 ** 37 && sub < 2 ** 16 ? main * 2 ** 16 + sub : Number.NaN;
}

export class RecordHash implements HashJob {
  hash: number;
  private readonly walk: TreeWalk;
  private readonly options: RecordHashOptions;
  private readonly exists: boolean;
  /** Position in the list of the options. */
  private next = 0;
  /**
   * Adjacent records of one leaf that are not hashed yet: long inputs are faster. They must end at
   * the cursor, because a step may overwrite every other leaf.
   */
  private node = EMPTY_BYTES;
  private start = 0;
  private end = 0;

  constructor(file: NodeFile, root: CommittedRoot, options: RecordHashOptions) {
    const name = utf8Bytes("key");
    this.options = options;
    if ("except" in options.kept) options.kept.except.sort();
    this.walk = new TreeWalk(file, root);
    this.exists = this.walk.enter(name);
    this.hash = crc32cUpdate(0, name);
  }

  run(): boolean {
    const isDone = this.walkWindow();
    this.flush();
    return isDone;
  }

  private walkWindow(): boolean {
    const { windowsRead } = this.walk;
    while (this.walk.windowsRead === windowsRead) {
      if (!this.exists || !this.walk.step()) return true;
      const { node, keyStart, keyEnd, valueEnd } = this.walk.cursor;
      const main = recordMain(node, keyStart);
      if (main > this.options.revision) return true;
      if (!this.counts(main, recordMinor(node, keyStart, keyEnd - keyStart), valueEnd === keyEnd)) {
        this.flush();
        continue;
      }
      if (node !== this.node || keyStart !== this.end) {
        this.flush();
        this.node = node;
        this.start = keyStart;
      }
      this.end = valueEnd;
    }
    return false;
  }

  private flush(): void {
    this.hash = crc32cUpdate(this.hash, this.node, this.start, this.end);
    this.start = this.end;
  }

  /** Must be called in ascending order. */
  private counts(main: number, minor: number, isEmpty: boolean): boolean {
    const { compactRevision, kept } = this.options;
    if (main > compactRevision) return true;
    const isTombstone = (minor & 1) === 1;
    const sub = minor >>> 1;
    if ("except" in kept) {
      if (isEmpty) return main === kept.raisedRevision;
      const packed = packRevision(main, sub);
      while (kept.except[this.next]! < packed) this.next++;
      return !isTombstone && kept.except[this.next] !== packed;
    }
    const { mains, subs } = kept;
    while (mains[this.next]! < main || (mains[this.next] === main && subs[this.next]! < sub)) this.next++;
    return mains[this.next] === main && subs[this.next] === sub;
  }
}
