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
import { addDigest, MISS, minorOf } from "@etcd-ts/storage";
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
/** A slice of the hash may do this many times as many of its own units of work. */
const HASH_UNITS_PER_RECORD = 16;
export const SCHEDULED_COMPACTION = Buffer.from("scheduledCompactRev");
export const FINISHED_COMPACTION = Buffer.from("finishedCompactRev");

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
  private group: ObsoleteChange[] = [];
  /** How many of the group were removed, and the bytes that were read for them. */
  private groupCount = 0;
  private groupBytes = 0;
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
      if (this.group.length === 0) this.takeGroup(obsolete);
      if (this.group.length === 0) return "done";
      const isInMemory = this.removeGroup();
      if (!isInMemory) return "miss";
    }
    return "more";
  }

  private takeGroup(obsolete: ObsoleteChanges): void {
    if (this.groupCount > 0) this.fetchSize.onFetched(this.groupCount, this.groupBytes);
    this.groupCount = 0;
    this.groupBytes = 0;
    for (let count = Math.min(this.fetchSize.kvs, this.left); count > 0; count--) {
      const change = obsolete.take();
      if (change === undefined) return;
      this.group.push(change);
    }
  }

  /**
   * Removes changes of the group as far as the budget goes. Returns false if a record is not in
   * memory; the pages of all later ones are then requested too.
   */
  private removeGroup(): boolean {
    const { group } = this;
    let count = 0;
    for (; count < group.length && this.left > 0; count++) {
      const record = this.hashedRecord(group[count]!);
      if (record === MISS) break;
      this.removeChange(group[count]!, record);
    }
    this.group = group.slice(count);
    if (this.left <= 0 || this.group.length === 0) return true;
    for (let i = 1; i < this.group.length; i++) this.hashedRecord(this.group[i]!);
    return false;
  }

  /** The stored value of a change. Undefined if the hash does not cover it. */
  private hashedRecord({ main, sub, tombstone }: ObsoleteChange): Uint8Array | undefined | typeof MISS {
    const { previousRevision } = this;
    if (!this.isHashed || (tombstone && main === previousRevision)) return undefined;
    if (main <= previousRevision && !this.keepsNothing) return undefined;
    const record = this.state.backend.current().record(main, sub, tombstone);
    if (record === undefined) throw damaged(main, sub, "it is not there");
    return record;
  }

  private removeChange({ main, sub, tombstone, slot }: ObsoleteChange, record: Uint8Array | undefined): void {
    const { index, backend, counters } = this.state;
    assert(main <= this.revision, "nothing above the compaction is removed");
    if (record !== undefined) addDigest(this.incompleteHash!.removed, main, minorOf(sub, tombstone), record);
    const bytes = record?.length ?? 0;
    this.groupCount++;
    this.groupBytes += bytes;
    this.left -= 1 + Math.floor(bytes / BYTES_PER_RECORD);
    backend.deleteRecord(main, sub, tombstone);
    counters.compactedRecords++;
    this.removed++;
    if (slot < 0) return void index.obsoleteRaises.shift();
    assert(index.isOldest(slot, main, sub), "changes are forgotten oldest first");
    this.left -= Math.floor(index.records.keyLength(slot) / KEY_BYTES_PER_RECORD);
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
