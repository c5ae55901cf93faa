/**
 * Removes records after a compaction at revision C (`disk-formats.md` 5.1). Of each key's changes
 * at or below C only the newest stays, and a tombstone stays only if it lies exactly at C. Removals
 * run one at a time, in order.
 *
 * A slice reads records of the database in order of revisions, asks the index which ones are kept,
 * adds all to the compaction's hash, and deletes the others from database and index together. The
 * oldest records of a key go first. So index and database agree after every slice, and a restart,
 * which rebuilds the index from the database, is safe after each.
 *
 * The mark `scheduledCompactRev` is committed no later than the first deletion, because batches
 * keep the order of writes. After a crash the compaction is therefore found, and starts again from
 * the first record.
 */

import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import { MISS, type VisitRecord } from "@etcd-ts/storage";
import { LIVE } from "../index/key-slots.ts";
import { CountScan } from "../read/count-scan.ts";
import { keyIn, revisionKey } from "../records/key-value.ts";
import { RevisionHash } from "../records/revision-hash.ts";
import type { StoreState } from "../state/store-state.ts";
import type { CompactionHash, FinishedCompaction, Progress, Task } from "../state/store-types.ts";

/** The most records in one slice. */
export const COMPACTION_BATCH_RECORDS = 1000;
/**
 * So many bytes of a key, which is looked up, or of a record, which is hashed, count as a record.
 */
const KEY_BYTES_PER_RECORD = 1024;
const BYTES_PER_RECORD = 16 * 1024;
export const SCHEDULED_COMPACTION = Buffer.from("scheduledCompactRev");
export const FINISHED_COMPACTION = Buffer.from("finishedCompactRev");

export class Removal implements Task, FinishedCompaction {
  /** Set when the removal is done, if this compaction's hash is to be kept. */
  hash: CompactionHash | undefined;
  removed = 0;
  private hashing: RevisionHash | undefined;
  private counting: CountScan | undefined;
  private hasBegun = false;

  // The next slice begins behind this record.
  private main = -1;
  private sub = 0;

  // The present slice.
  private visited = 0;
  private budget = 0;
  private readonly dropped: Dropped[] = [];

  /**
   * `previousRevision`: the compaction before. `isHashed`: that one was finished when this one was
   * requested.
   */
  constructor(
    private readonly state: StoreState,
    readonly revision: number,
    private readonly previousRevision: number,
    private readonly isHashed: boolean,
  ) {}

  run(budget: number): Progress {
    if (this.state.isWriting || this.state.isReadBelow(this.revision)) return "more";
    this.state.removedRevision = this.revision;
    if (!this.hasBegun) {
      const isPrepared = this.begin(budget);
      if (!isPrepared) return "more";
    }
    this.visited = 0;
    this.budget = Math.min(budget, COMPACTION_BATCH_RECORDS);
    const view = this.state.backend.current();
    const missed = view.scanRecords(Math.max(this.main, 0), this.sub, this.revision + 1, this.visit);
    this.drop();
    if (missed === MISS) return "miss";
    if (this.visited >= this.budget) return "more";
    this.finish();
    return "done";
  }

  /**
   * Prepares the hash and the index. Returns false while keys are still being counted: if no key
   * lives at the revision and no tombstone lies exactly there, the compaction keeps nothing.
   */
  private begin(budget: number): boolean {
    const { index } = this.state;
    if (this.isHashed) {
      this.counting ??= new CountScan(index, EMPTY_BYTES, undefined, this.revision);
      const isCounted = this.counting.run(budget);
      if (!isCounted) return false;
      const keepsNothing = this.counting.count === 0 && !this.hasTombstoneAt(this.revision);
      this.hashing = new RevisionHash(this.previousRevision, keepsNothing);
    }
    index.generations.trim(this.revision + 1);
    index.generationsFrom = this.revision + 1;
    this.hasBegun = true;
    return true;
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

  private readonly visit: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const { index } = this.state;
    this.main = main;
    this.sub = sub + 1;
    const isRaise = end === start;
    const key = isRaise ? EMPTY_BYTES : keyIn(bytes, start);
    const slot = isRaise ? -1 : index.find(key);
    const isKept = isRaise
      ? main === index.raisedRevision
      : slot >= 0 &&
        (!tombstone || main === this.revision) &&
        index.isNewestAt(slot, main, sub, this.revision);
    this.hashing?.add(main, sub, tombstone, isKept, bytes, start, end);
    if (!isKept) this.dropped.push({ slot, main, sub, tombstone });
    this.visited += Math.floor(key.length / KEY_BYTES_PER_RECORD + (end - start) / BYTES_PER_RECORD);
    this.visited++;
    return this.visited < this.budget;
  };

  private drop(): void {
    const { index, backend, counters } = this.state;
    counters.compactedRecords += this.dropped.length;
    for (const { slot, main, sub, tombstone } of this.dropped) {
      backend.deleteRecord(main, sub, tombstone);
      if (slot < 0) continue;
      assert(index.isOldest(slot, main, sub), "changes are forgotten oldest first");
      index.forgetOldest(slot);
    }
    this.removed += this.dropped.length;
    this.dropped.length = 0;
  }

  private finish(): void {
    // failpoint: compactBeforeSetFinishedCompact
    this.state.backend.put("meta", FINISHED_COMPACTION, revisionKey(this.revision, 0, false));
    // failpoint: compactAfterSetFinishedCompact
    this.state.finishedMark = this.revision;
    if (this.hashing === undefined) return;
    const { revision, previousRevision } = this;
    this.hash = { revision, compactRevision: previousRevision, hash: this.hashing.value };
  }
}

interface Dropped {
  readonly slot: number;
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
}
