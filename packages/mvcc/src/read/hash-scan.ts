/**
 * HashKV as a task (`api-semantics.md`): reads the database's records in slices, and asks the
 * index which ones are kept. If another thread can read the file instead, the task only lists the
 * records that it must leave out.
 */

import { MISS, packRevision, type VisitRecord } from "@etcd-ts/storage";
import { type KeyIndex, ResolvedChange } from "../index/key-index.ts";
import { keyIn } from "../records/key-value.ts";
import { RevisionHash } from "../records/revision-hash.ts";
import type { StoreState } from "../state/store-state.ts";
import type { HashFile, HashOutcome, HashTask, Progress, RecordHasher } from "../state/store-types.ts";
import { CountScan } from "./count-scan.ts";

/** Hashing this many bytes costs as much of the budget as one record. */
const BYTES_PER_RECORD = 128;
/** The thread sorts the list at once, while fetches of pages wait. */
const SUPERSEDED_MAX = 1_000_000;
const EVERYTHING = new Uint8Array(0);
const change = new ResolvedChange();

type HashResult = NonNullable<HashTask["outcome"]>;

/** How much of the budget it costs to hash a record of this size. */
export function hashCost(bytes: number): number {
  return 1 + Math.floor(bytes / BYTES_PER_RECORD);
}

/** A hash that is already known, from a compaction. */
export class KnownHash implements HashTask {
  readonly outcome: HashResult;

  constructor(result: HashOutcome) {
    this.outcome = { error: undefined, result };
  }

  run(): Progress {
    return "done";
  }

  close(): void {
    // There is nothing to release.
  }
}

export class HashScan implements HashTask {
  outcome: HashResult | undefined;
  /** The requested revision. The first slice replaces it by the real one. */
  private revision: number;
  /**
   * The hash includes superseded records too, so later compactions must wait, whatever revision is
   * hashed.
   */
  private readonly pin = { revision: 0 };
  private readonly state: StoreState;
  private compactRevision = 0;
  private currentRevision = 0;
  private counting: CountScan | undefined;
  private hashing: IndexedHasher | undefined;
  private hashFile: HashFile | undefined;
  private isDelegated = false;
  private readonly superseded: number[] = [];
  private slot = 0;
  private main = 0;
  private sub = 0;
  private left = 0;

  constructor(state: StoreState, revision: number, hashFile?: HashFile) {
    this.state = state;
    this.hashFile = hashFile;
    this.revision = revision;
  }

  run(budget: number): Progress {
    const progress = this.runSlice(budget);
    if (progress === "done") this.close();
    else this.state.readers.add(this.pin);
    return progress;
  }

  close(): void {
    this.state.readers.delete(this.pin);
  }

  private runSlice(budget: number): Progress {
    if (this.hashing === undefined) {
      this.counting ??= this.begin();
      if (this.counting === undefined) return "done";
      const isCounted = this.counting.run(budget);
      if (!isCounted) return "more";
      this.hashing = new IndexedHasher(
        this.state.index,
        this.compactRevision,
        this.revision,
        this.counting.count,
      );
    }
    this.left = budget;
    if (this.hashFile !== undefined) {
      const isListed = this.listSuperseded(this.hashing.visibleAt);
      if (!isListed) return "more";
      this.maybeDelegate();
    }
    if (this.isDelegated) return this.outcome === undefined ? "more" : "done";
    const view = this.state.backend.current();
    const missed = view.scanRecords(this.main, this.sub, this.revision + 1, this.visit);
    if (missed === MISS) return "miss";
    if (this.left <= 0) return "more";
    this.finish(this.hashing.value);
    return "done";
  }

  /**
   * Lists the puts at or below the compact revision that a later change hides at `visibleAt`.
   * Between slices, writes add none, and a removal only takes records that the file will not have
   * either. Returns true at the end. Gives up `hashFile` if the list cannot hold them.
   */
  private listSuperseded(visibleAt: number): boolean {
    const { index } = this.state;
    const { slots, history } = index;
    const { superseded, compactRevision } = this;
    for (; compactRevision > 0 && this.slot < slots.end; this.slot++) {
      if (this.left <= 0) return false;
      this.left--;
      const { slot } = this;
      const count = slots.isUsed(slot) ? history.positionAfter(slot, compactRevision) : 0;
      const isVisible = count > 0 && index.resolve(slot, visibleAt, change);
      this.left -= count;
      for (let i = 0; i < count; i++) {
        history.read(slot, i);
        const { main, sub, tombstone } = history;
        if (tombstone || (isVisible && change.main === main && change.sub === sub)) continue;
        const packed = packRevision(main, sub);
        superseded.push(packed);
        if (superseded.length <= SUPERSEDED_MAX && !Number.isNaN(packed)) continue;
        this.hashFile = undefined;
        return true;
      }
    }
    return true;
  }

  private maybeDelegate(): void {
    const { revision, compactRevision } = this;
    const { raisedRevision } = this.state.index;
    const options = {
      revision,
      compactRevision,
      superseded: new Float64Array(this.superseded),
      raisedRevision,
    };
    this.isDelegated = this.hashFile?.(options, (hash) => this.finish(hash)) ?? false;
    this.hashFile = undefined;
    this.superseded.length = 0;
  }

  private finish(hash: number): void {
    const { currentRevision, compactRevision, revision: hashRevision } = this;
    this.outcome = { error: undefined, result: { hash, hashRevision, compactRevision, currentRevision } };
  }

  private begin(): CountScan | undefined {
    const { currentRevision, compactRevision, index } = this.state;
    if (this.revision > currentRevision) this.outcome = { error: "ErrGRPCFutureRev" };
    else if (this.revision > 0 && this.revision < compactRevision)
      this.outcome = { error: "ErrGRPCCompacted" };
    if (this.outcome !== undefined) return undefined;
    this.currentRevision = currentRevision;
    this.compactRevision = compactRevision;
    this.pin.revision = compactRevision;
    if (this.revision === 0) this.revision = currentRevision;
    return new CountScan(index, EVERYTHING, undefined, this.revision);
  }

  private readonly visit: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    this.main = main;
    this.sub = sub + 1;
    this.hashing!.add(main, sub, tombstone, bytes, start, end);
    this.left -= hashCost(end - start);
    return this.left > 0;
  };
}

/** Hashes the records up to a revision. The progress of a compaction does not affect the result. */
export class IndexedHasher implements RecordHasher {
  private readonly index: KeyIndex;
  private readonly hash: RevisionHash;
  /** A record at or below the compact revision counts only if it is visible at this revision. */
  readonly visibleAt: number;

  /** `keyCount`: the number of live keys at `revision`. */
  constructor(index: KeyIndex, compactRevision: number, revision: number, keyCount: number) {
    this.index = index;
    this.hash = new RevisionHash(compactRevision);
    // Without live keys, upstream hashes every record that the finished compaction leaves.
    this.visibleAt = keyCount === 0 && index.raisedRevision === 0 ? compactRevision : revision;
  }

  get value(): number {
    return this.hash.value;
  }

  readonly add: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const isKept =
      this.hash.needsKeepCheck(main) &&
      (end === start
        ? main === this.index.raisedRevision
        : !tombstone && this.isKept(main, sub, bytes, start));
    this.hash.add(main, sub, tombstone, isKept, bytes, start, end);
    return true;
  };

  private isKept(main: number, sub: number, bytes: Uint8Array, start: number): boolean {
    const slot = this.index.find(keyIn(bytes, start));
    // The file was changed after the index checkpoint was written. The hash must show that.
    if (slot < 0) return true;
    return this.index.resolve(slot, this.visibleAt, change) && change.main === main && change.sub === sub;
  }
}
