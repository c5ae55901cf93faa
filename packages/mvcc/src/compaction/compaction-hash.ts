/**
 * The hash of a compaction at revision C, which upstream computes while it reads every record: it
 * covers what stays at or below C, and what was removed above the previous compaction.
 *
 * Reading what stays takes as long as reading the whole database. So the removal only keeps digests
 * of what it removes, and the hash is completed when somebody asks for it. That is possible until
 * the next removal begins. See `docs/internals/decisions/large-databases.md`.
 */

import { DigestCursor, MISS, minorOf, type RecordDigests, type VisitRecord } from "@etcd-ts/storage";
import { hashCost } from "../read/hash-scan.ts";
import { RevisionHash } from "../records/revision-hash.ts";
import type { StoreState } from "../state/store-state.ts";
import type { CompactionHash, HashFile, HashTask, Progress } from "../state/store-types.ts";

/** What a finished removal leaves for its hash. */
export interface IncompleteHash {
  readonly revision: number;
  /** The previous compaction. */
  readonly compactRevision: number;
  readonly removed: RecordDigests;
}

export class CompactionHashTask implements HashTask {
  outcome: HashTask["outcome"];
  private readonly currentRevision: number;
  private readonly hash = new RevisionHash(-1);
  private readonly removed: DigestCursor;
  private isDelegated = false;
  private main = 0;
  private sub = 0;
  private left = 0;

  /** No later removal may have begun. The next one waits until the task is done or closed. */
  constructor(
    private readonly state: StoreState,
    private readonly incomplete: IncompleteHash,
    private readonly onComplete: (hash: CompactionHash) => void,
    private hashFile?: HashFile,
  ) {
    this.currentRevision = state.currentRevision;
    this.removed = new DigestCursor(incomplete.removed);
    state.readers.add(this);
  }

  get revision(): number {
    return this.incomplete.revision;
  }

  run(budget: number): Progress {
    this.maybeDelegate();
    if (this.outcome !== undefined) return "done";
    if (this.isDelegated) return "more";
    this.left = budget;
    const missed = this.state.backend
      .current()
      .scanRecords(this.main, this.sub, this.revision + 1, this.visit);
    if (missed === MISS) return "miss";
    const isComplete = this.addRemovedBefore(Number.POSITIVE_INFINITY, 0);
    if (!isComplete) return "more";
    this.finish(this.hash.value);
    return "done";
  }

  close(): void {
    this.state.readers.delete(this);
  }

  private maybeDelegate(): void {
    const { hashFile } = this;
    if (hashFile === undefined) return;
    this.hashFile = undefined;
    const { revision, removed } = this.incomplete;
    const everything = { compactRevision: -1, superseded: new Float64Array(0), raisedRevision: 0 };
    this.isDelegated = hashFile({ ...everything, revision, removed }, (hash) => this.finish(hash));
  }

  private readonly visit: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const isNext = this.addRemovedBefore(main, minorOf(sub, tombstone));
    if (!isNext) return false;
    this.hash.add(main, sub, tombstone, true, bytes, start, end);
    this.main = main;
    this.sub = sub + 1;
    this.left -= hashCost(end - start);
    return true;
  };

  /** Returns false if the budget is used up. */
  private addRemovedBefore(main: number, minor: number): boolean {
    for (; this.left > 0 && this.removed.isBefore(main, minor); this.left--)
      this.hash.addDigest(this.removed);
    return this.left > 0;
  }

  private finish(hash: number): void {
    const { revision, compactRevision } = this.incomplete;
    const { currentRevision } = this;
    this.outcome = {
      error: undefined,
      result: { hash, hashRevision: revision, compactRevision, currentRevision },
    };
    this.close();
    this.onComplete({ revision, compactRevision, hash });
  }
}
