/** The batches that a member keeps until they are archived. Above a limit, the oldest are lost. */

import { assert } from "@etcd-ts/base";
import {
  type AppliedBatch,
  type Batch,
  batchAfter,
  fingerprintAt,
  linkBatch,
  UNKNOWN,
} from "../archive/batch.ts";

const SEGMENT_BYTES = 8 * 1024 * 1024;
/** The memory that a batch takes in addition to its data. */
const OVERHEAD_BYTES = 512;

export class Backlog {
  private readonly batches: Batch[] = [];
  private bytes = 0;
  private archivedIndex = 0;
  /** Bytes of the batches that are not archived. */
  private pendingBytes = 0;
  /** The time of the oldest batch that is not archived, even if it is lost. 0 if there is none. */
  pendingSinceMs = 0;

  constructor(private readonly bytesMax: number) {}

  get lastIndex(): number {
    return this.batches.at(-1)?.last ?? 0;
  }

  /** How many segments the pending batches fill. Segments are smaller if `bytesMax` is low. */
  get pendingSegments(): number {
    return this.pendingBytes / Math.min(SEGMENT_BYTES, this.bytesMax / 16);
  }

  add(batch: AppliedBatch): void {
    // A gap is possible: after a snapshot from the leader, or if the member has dropped a batch.
    assert(batch.first > this.lastIndex, "batches arrive in the order of the log");
    assert(batch.last >= batch.first, "a batch has entries");
    const linked = linkBatch(batch, this.batches.at(-1));
    this.batches.push(linked);
    this.bytes += batch.data.length + OVERHEAD_BYTES;
    this.pendingBytes += batch.data.length;
    if (hasRequests(linked)) this.pendingSinceMs ||= batch.timeMs;
    this.dropWhile(() => this.bytes > this.bytesMax);
  }

  fingerprintAt(index: number): string {
    return fingerprintAt(this.batches, index);
  }

  /** Sets the index at which the archive ends. */
  markArchived(index: number): void {
    if (index === this.archivedIndex) return;
    this.archivedIndex = index;
    const pending = this.batches.filter(({ last }) => last > index);
    this.pendingBytes = pending.reduce((sum, { data }) => sum + data.length, 0);
    this.pendingSinceMs = pending.find(hasRequests)?.timeMs ?? 0;
  }

  dropArchived(): void {
    this.dropWhile(({ last }) => last < this.archivedIndex);
  }

  /** The next consecutive batches to upload. The last one has a known revision and fingerprint. */
  nextSegment(): Batch[] {
    let segment: Batch[] = [];
    let bytes = 0;
    for (const batch of this.batches) {
      if (batch.last <= this.archivedIndex) continue;
      const before = segment.at(-1);
      const follows = before?.last === batch.first - 1;
      if (canEnd(before) && (!follows || bytes >= 2 * SEGMENT_BYTES)) break;
      if (!follows) segment = [];
      // After a restart, archived entries are applied again. They are cut off here, so that the
      // archive keeps the time at which they were first applied.
      segment.push(batchAfter(batch, this.archivedIndex));
      bytes += batch.data.length;
    }
    return canEnd(segment.at(-1)) ? segment : [];
  }

  /** Drops the oldest batches, but never the last: the next batch's fingerprints depend on it. */
  private dropWhile(condition: (oldest: Batch) => boolean): void {
    while (this.batches.length > 1 && condition(this.batches[0]!))
      this.bytes -= this.batches.shift()!.data.length + OVERHEAD_BYTES;
  }
}

function canEnd(batch: Batch | undefined): boolean {
  return batch !== undefined && batch.revision > 0 && hasRequests(batch);
}

/** Before its first request, a log has no write to lose, and no fingerprint. */
function hasRequests({ fingerprint }: Batch): boolean {
  return fingerprint !== UNKNOWN;
}
