/**
 * Removes records after a compaction at revision C. Removals run one at a time, in order.
 *
 * The index says which records are obsolete (`obsolete-changes.ts`), so the records that stay are
 * not read. A slice deletes the next ones from database and index together, and keeps digests of
 * those that the compaction's hash covers (`compaction-hash.ts`). The oldest records of a key go
 * first. So index and database agree after every slice, and a restart, which rebuilds the index
 * from the database, is safe after each.
 *
 * The mark `scheduledCompactRev` is committed no later than the first deletion, because batches
 * keep the order of writes. After a crash the compaction is therefore found, and starts again.
 */

import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import { addDigest, MISS, minorOf, recordKeyBytes, type VisitRecord } from "@etcd-ts/storage";
import { LIVE } from "../index/key-slots.ts";
import { CountScan } from "../read/count-scan.ts";
import { FetchSize } from "../read/key-value-reader.ts";
import { revisionKey } from "../records/key-value.ts";
import { damaged } from "../records/record-check.ts";
import type { StoreState } from "../state/store-state.ts";
import type { CompactionHash, FinishedCompaction, Progress, Task } from "../state/store-types.ts";
import { CompactionHashTask, type IncompleteHash } from "./compaction-hash.ts";
import { type ObsoleteChange, ObsoleteChanges } from "./obsolete-changes.ts";

/** The most records in one slice. */
const COMPACTION_BATCH_RECORDS = 1000;
/** So many bytes of a record, which is read and hashed, count as a record. */
const BYTES_PER_RECORD = 16 * 1024;
/** So many bytes of a key, which may be looked up, count as a record. */
const KEY_BYTES_PER_RECORD = 1024;
/** Changes that are at most this many revisions apart, on average, are read with one scan. */
const DENSE_REVISIONS = 4;
/** Beyond this, a new descent of the tree is cheaper than a scan to the next change. */
const SKIPPED_MAX = 16;
/** A slice of the hash may do this many times as many of its own units of work. */
const HASH_UNITS_PER_RECORD = 16;
export const SCHEDULED_COMPACTION = Buffer.from("scheduledCompactRev");
export const FINISHED_COMPACTION = Buffer.from("finishedCompactRev");

interface AdjacentRecords {
  readonly main: number;
  readonly minor: number;
  readonly bytes: Uint8Array;
  readonly start: number;
  end: number;
}

export class Removal implements Task, FinishedCompaction {
  /** Set when the removal is done, if its hash was completed at once. */
  hash: CompactionHash | undefined;
  /** Undefined if the compaction has no hash. */
  readonly incompleteHash: IncompleteHash | undefined;
  removed = 0;
  /** Undefined until the removal has begun. */
  private obsolete: ObsoleteChanges | undefined;
  private counting: CountScan | undefined;
  /** If the compaction keeps no record at all, upstream hashes those below the previous one too. */
  private keepsNothing = false;
  /** The next changes to remove. Their records are fetched together. */
  private readonly group: ObsoleteChange[] = [];
  /** How many of the group are digested, and the bytes that were read for them. */
  private digested = 0;
  private groupBytes = 0;
  /** Records that follow each other in memory share a digest, since long inputs are faster. */
  private adjacent: AdjacentRecords | undefined;
  /** How many records that stay the scan has passed in a row. */
  private skipped = 0;
  private readonly fetchSize = new FetchSize();
  private hashing: CompactionHashTask | undefined;
  /** What is left of the budget. Slices that end in a miss share one, since no pause follows them. */
  private left = 0;
  private hasMissed = false;

  /**
   * `previousRevision`: the compaction before. `isHashed`: that one was finished when this one was
   * requested. `hashedAtOnceBytesMax`: see `StoreOptions`.
   */
  constructor(
    private readonly state: StoreState,
    readonly revision: number,
    private readonly previousRevision: number,
    readonly isHashed: boolean,
    private readonly hashedAtOnceBytesMax: number,
  ) {
    const removed = { chunks: [], count: 0 };
    if (isHashed) this.incompleteHash = { revision, compactRevision: previousRevision, removed };
  }

  /** Whether the index may lack changes that the previous compaction has left. */
  get hasBegun(): boolean {
    return this.counting !== undefined || this.obsolete !== undefined;
  }

  run(budget: number): Progress {
    const { state } = this;
    if (state.isWriting || state.removalDelays > 0 || state.isReadBelow(this.revision)) return "more";
    state.removedRevision = this.revision;
    if (!this.hasMissed) this.left = Math.min(budget, COMPACTION_BATCH_RECORDS);
    const progress = this.runSlice();
    this.hasMissed = progress === "miss";
    if (progress === "done") this.finish();
    return progress;
  }

  private runSlice(): Progress {
    const budget = this.left;
    if (this.hashing === undefined) {
      this.obsolete ??= this.begin();
      if (this.obsolete === undefined) return "more";
      this.left = this.obsolete.collect(this.left);
      const progress = this.remove(this.obsolete);
      if (progress !== "done") return progress;
      this.hashing = this.maybeBeginHash();
    }
    return this.hashing?.run(budget * HASH_UNITS_PER_RECORD) ?? "done";
  }

  /** Prepares the hash and the index. Returns undefined while keys are still being counted. */
  private begin(): ObsoleteChanges | undefined {
    const { index } = this.state;
    if (this.isHashed) {
      this.counting ??= new CountScan(index, EMPTY_BYTES, undefined, this.revision);
      const isCounted = this.counting.run(this.left);
      if (!isCounted) return undefined;
      this.keepsNothing =
        this.counting.count === 0 && index.raisedRevision === 0 && !this.hasTombstoneAt(this.revision);
    }
    index.generations.trim(this.revision + 1);
    index.generationsFrom = this.revision + 1;
    return new ObsoleteChanges(index, this.revision);
  }

  /** Whether a key was deleted exactly at the revision, with no later change at or below it. */
  private hasTombstoneAt(revision: number): boolean {
    const { index } = this.state;
    const { generations, slots, history } = index;
    for (let position = generations.positionAfter(revision - 1); position < generations.end; position++) {
      if (generations.revisionAt(position) !== revision) break;
      const entry = generations.entryAt(position);
      if (entry >= 0) continue;
      const slot = ~entry;
      const isDead =
        slots.mod(slot) <= revision
          ? (slots.flags(slot) & LIVE) === 0
          : history.find(slot, revision) && history.tombstone;
      if (isDead) return true;
    }
    return false;
  }

  private remove(obsolete: ObsoleteChanges): Progress {
    while (this.left > 0) {
      if (this.digested === this.group.length) this.takeGroup(obsolete);
      if (this.group.length === 0) return "done";
      const from = this.digested;
      const isInMemory = this.digestGroup();
      for (let i = from; i < this.digested; i++) this.removeChange(this.group[i]!);
      if (!isInMemory) return "miss";
    }
    return "more";
  }

  private takeGroup(obsolete: ObsoleteChanges): void {
    const { group } = this;
    if (group.length > 0) this.fetchSize.onFetched(group.length, this.groupBytes);
    group.length = 0;
    this.digested = 0;
    this.groupBytes = 0;
    while (group.length < Math.min(this.fetchSize.kvs, this.left)) {
      const change = obsolete.take();
      if (change === undefined) return;
      group.push(change);
    }
  }

  /** Digests the group's records as far as the budget goes. Returns false if pages are missing. */
  private digestGroup(): boolean {
    const { group } = this;
    const view = this.state.backend.current();
    while (this.digested < group.length && this.left > 0) {
      const from = this.digested;
      const change = group[from]!;
      if (!this.isHashedChange(change)) {
        this.pass(change, 0);
        continue;
      }
      // A scan requests the following pages by itself.
      const isDense = group.at(-1)!.main - change.main < DENSE_REVISIONS * (group.length - from - 1);
      const mainEnd = (isDense ? this.revision : change.main) + 1;
      const missed = view.scanRecords(change.main, change.sub, mainEnd, this.visit);
      this.endRun();
      if (this.digested > from) continue;
      if (missed !== MISS) throw damaged(change.main, change.sub, "it is not there");
      for (let i = from + 1; i < group.length && !isDense; i++)
        view.record(group[i]!.main, group[i]!.sub, group[i]!.tombstone);
      return false;
    }
    return true;
  }

  private readonly visit: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const change = this.group[this.digested]!;
    if (main !== change.main || sub !== change.sub) return main < change.main && this.skipped++ < SKIPPED_MAX;
    const minor = minorOf(sub, tombstone);
    const run = this.adjacent;
    if (run?.bytes === bytes && run.end + recordKeyBytes(minor) === start) run.end = end;
    else {
      this.endRun();
      this.adjacent = { main, minor, bytes, start, end };
    }
    this.pass(change, end - start);
    this.skipped = 0;
    const next = this.group[this.digested];
    return this.left > 0 && next !== undefined && this.isHashedChange(next);
  };

  private endRun(): void {
    if (this.adjacent === undefined) return;
    const { main, minor, bytes, start, end } = this.adjacent;
    addDigest(this.incompleteHash!.removed, main, minor, bytes, start, end);
    this.adjacent = undefined;
  }

  private isHashedChange({ main, tombstone }: ObsoleteChange): boolean {
    if (!this.isHashed || (tombstone && main === this.previousRevision)) return false;
    return main > this.previousRevision || this.keepsNothing;
  }

  /** Moves past the next change of the group, and charges the budget for its removal. */
  private pass({ slot }: ObsoleteChange, recordBytes: number): void {
    const keyBytes = slot < 0 ? 0 : this.state.index.records.keyLength(slot);
    this.left -= 1 + Math.floor(recordBytes / BYTES_PER_RECORD + keyBytes / KEY_BYTES_PER_RECORD);
    this.groupBytes += recordBytes;
    this.digested++;
  }

  private removeChange({ main, sub, tombstone, slot }: ObsoleteChange): void {
    const { index, backend, counters } = this.state;
    assert(main <= this.revision, "nothing above the compaction is removed");
    backend.deleteRecord(main, sub, tombstone);
    counters.compactedRecords++;
    this.removed++;
    if (slot < 0) return void index.obsoleteRaises.shift();
    assert(index.isOldest(slot, main, sub), "changes are forgotten oldest first");
    index.forgetOldest(slot);
  }

  /** A small database is hashed at once, so that the log shows the hash, as upstream's does. */
  private maybeBeginHash(): CompactionHashTask | undefined {
    const { state, incompleteHash } = this;
    if (incompleteHash === undefined || state.backend.sizeInUse > this.hashedAtOnceBytesMax) return undefined;
    return new CompactionHashTask(state, incompleteHash, (hash) => {
      this.hash = hash;
    });
  }

  private finish(): void {
    // failpoint: compactBeforeSetFinishedCompact
    this.state.backend.put("meta", FINISHED_COMPACTION, revisionKey(this.revision, 0, false));
    // failpoint: compactAfterSetFinishedCompact
    this.state.finishedMark = this.revision;
  }
}
