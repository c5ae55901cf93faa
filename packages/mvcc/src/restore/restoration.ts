/**
 * Builds index and revisions at a start: from all records of bucket `key` in order, or from an
 * index that is ready (of a checkpoint); and from the marks of compactions.
 *
 *     current revision = max(1, last record, finishedCompactRev, scheduledCompactRev)
 *
 * The last record can be empty, if a restored snapshot raised the revision. A compaction that was
 * scheduled but not finished starts again. Keys are attached to their leases at the end, when it is
 * known which key-values are current.
 */

import { assert } from "@etcd-ts/base";
import { DatabaseError, type VisitRecord } from "@etcd-ts/storage";
import type { IndexParts } from "../index/key-index.ts";
import { LEASED, LIVE } from "../index/key-slots.ts";
import { mainOf } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import { IndexRestore } from "./index-restore.ts";

/** Values of `finishedCompactRev` and `scheduledCompactRev` in bucket `meta`. */
export interface CompactionMarks {
  readonly finished: Uint8Array | undefined;
  readonly scheduled: Uint8Array | undefined;
}

/** The marks as revisions; −1 and 0 if there are none. */
export interface MarkedRevisions {
  readonly finished: number;
  readonly scheduled: number;
}

export function markedRevisions({ finished, scheduled }: CompactionMarks): MarkedRevisions {
  return {
    finished: finished === undefined ? -1 : mainOf(finished),
    scheduled: scheduled === undefined ? 0 : mainOf(scheduled),
  };
}

/** Creations and deletions below this revision are not kept. */
export function generationsFromOf({ finished, scheduled }: MarkedRevisions): number {
  return Math.max(finished, scheduled) + 1;
}

/** An index with everything that the database holds. */
export interface ReadyIndex {
  readonly parts: IndexParts;
  /** Main revision of the last record. */
  readonly lastMain: number;
}

export class Restoration {
  private readonly state: StoreState;
  readonly marks: MarkedRevisions;
  private readonly resume: (revision: number) => void;
  private readonly records: IndexRestore;

  /** `resume` starts an unfinished compaction again. */
  constructor(state: StoreState, marks: CompactionMarks, resume: (revision: number) => void) {
    this.state = state;
    this.resume = resume;
    this.marks = markedRevisions(marks);
    this.records = new IndexRestore(state.index);
    state.index.generationsFrom = generationsFromOf(this.marks);
  }

  /** Adds the next record. Can be passed to a scan as it is. */
  get add(): VisitRecord {
    return this.records.add;
  }

  /** The caller must call this after it has added all records. */
  end(): void {
    this.state.index.arena.reclaim();
    this.records.end();
    this.begin(this.records.lastMain);
  }

  /** Takes a ready index, in place of records and `end`. */
  adopt({ parts, lastMain }: ReadyIndex): void {
    assert(this.records.lastMain === 0, "an index is adopted instead of records");
    this.state.index.adopt(parts);
    this.begin(lastMain);
  }

  private begin(lastMain: number): void {
    const { state } = this;
    const { finished, scheduled } = this.marks;
    state.compactRevision = finished;
    // If a crash interrupted a removal, it may have removed some records.
    state.removedRevision = scheduled > finished && scheduled > 0 ? scheduled : finished;
    state.finishedMark = finished;
    state.scheduledMark = scheduled;
    state.currentRevision = Math.max(1, lastMain, finished, scheduled);
    if (!Number.isSafeInteger(state.currentRevision))
      throw new DatabaseError(`the revision of the database is too large: ${state.currentRevision}`);
    this.attachLeases();
    if (scheduled > finished && scheduled > 0) this.resume(scheduled);
  }

  private attachLeases(): void {
    const { index, leases } = this.state;
    for (let slot = 0; slot < index.slots.end; slot++) {
      if ((index.slots.flags(slot) & (LIVE | LEASED)) !== (LIVE | LEASED)) continue;
      const lease = index.records.lease(slot);
      // An older release may have lost the lease from the database. Then the key never expires.
      if (leases.exists(lease)) leases.attach(lease, index.records.key(slot));
    }
  }
}
