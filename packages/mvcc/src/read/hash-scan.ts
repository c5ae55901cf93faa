/**
 * HashKV as a task (`api-semantics.md` 14): reads the database's records in slices, and asks the
 * index which ones are kept.
 */

import { MISS, type VisitRecord } from "@etcd-ts/storage";
import { ResolvedChange } from "../index/key-index.ts";
import { keyIn } from "../records/key-value.ts";
import { RevisionHash } from "../records/revision-hash.ts";
import type { StoreState } from "../state/store-state.ts";
import type { HashOutcome, HashTask, Progress } from "../state/store-types.ts";
import { CountScan } from "./count-scan.ts";

/** Hashing this many bytes costs as much of the budget as one record. */
const BYTES_PER_RECORD = 128;
const EVERYTHING = new Uint8Array(0);
const change = new ResolvedChange();

type HashResult = NonNullable<HashTask["outcome"]>;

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
  private hashing: RevisionHash | undefined;
  private main = 0;
  private sub = 0;
  private left = 0;

  constructor(state: StoreState, revision: number) {
    this.state = state;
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
      if (!this.counting.run(budget)) return "more";
      this.hashing = new RevisionHash(this.compactRevision, this.counting.count === 0);
    }
    this.left = budget;
    const view = this.state.backend.current();
    const missed = view.scanRecords(this.main, this.sub, this.revision + 1, this.visit);
    if (missed === MISS) return "miss";
    if (this.left <= 0) return "more";
    const { currentRevision, compactRevision, revision, hashing } = this;
    const result = { hash: hashing.value, hashRevision: revision, compactRevision, currentRevision };
    this.outcome = { error: undefined, result };
    return "done";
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
    const hashing = this.hashing as RevisionHash;
    // A record without a value marks a raised revision. Upstream treats it as a key that stays
    // live.
    const isKept = hashing.needsKeepCheck(main) && (end === start || this.isKept(main, sub, bytes, start));
    hashing.add(main, sub, tombstone, isKept, bytes, start, end);
    this.left -= 1 + Math.floor((end - start) / BYTES_PER_RECORD);
    return this.left > 0;
  };

  private isKept(main: number, sub: number, bytes: Uint8Array, start: number): boolean {
    const { index } = this.state;
    const slot = index.find(keyIn(bytes, start));
    return (
      slot >= 0 && index.resolve(slot, this.revision, change) && change.main === main && change.sub === sub
    );
  }
}
