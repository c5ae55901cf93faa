/**
 * When keys were created and deleted: one entry for each change of the number of live keys, in
 * order of revisions. With it, a count at the newest revision is corrected to one at an older
 * revision. Compaction trims the front.
 *
 * An entry names a slot. The slots of all remaining entries are still known to the index, because a
 * key is only removed when all its changes lie below the compacted revision.
 */

import { assert } from "@etcd-ts/base";

const CHUNK = 4096;

export interface GenerationParts {
  readonly revisions: readonly Float64Array<ArrayBuffer>[];
  readonly slots: readonly Int32Array<ArrayBuffer>[];
  readonly first: number;
  readonly end: number;
}

export class GenerationLog {
  private revisions: Float64Array<ArrayBuffer>[] = [];
  private slots: Int32Array<ArrayBuffer>[] = [];
  /**
   * Positions of the first entry, and of the one after the last. Trimming does not change
   * positions.
   */
  private first = 0;
  private endPosition = 0;
  /** Number of chunks removed at the front. */
  private chunksGone = 0;

  get length(): number {
    return this.endPosition - this.first;
  }

  get end(): number {
    return this.endPosition;
  }

  born(revision: number, slot: number): void {
    this.add(revision, slot);
  }

  died(revision: number, slot: number): void {
    this.add(revision, ~slot);
  }

  /** Position of the first entry above `revision`. */
  positionAfter(revision: number): number {
    let lo = this.first;
    let hi = this.endPosition;
    while (lo < hi) {
      const middle = Math.floor((lo + hi) / 2);
      if (this.revisionAt(middle) <= revision) lo = middle + 1;
      else hi = middle;
    }
    return lo;
  }

  revisionAt(position: number): number {
    return (this.revisions[this.chunkOf(position)] as Float64Array)[position % CHUNK] as number;
  }

  /** The slot of a creation, or the complement of the slot of a deletion. */
  entryAt(position: number): number {
    return (this.slots[this.chunkOf(position)] as Int32Array)[position % CHUNK] as number;
  }

  /** Removes the entries below `revision`. */
  trim(revision: number): void {
    this.first = this.positionAfter(revision - 1);
    const chunks = this.chunkOf(this.first);
    if (chunks === 0) return;
    this.revisions = this.revisions.slice(chunks);
    this.slots = this.slots.slice(chunks);
    this.chunksGone += chunks;
  }

  /** Adds many entries in order, in the form of {@link entryAt}. */
  append(revisions: Float64Array, entries: Int32Array): void {
    for (let from = 0; from < entries.length; ) {
      const place = this.endPosition % CHUNK;
      if (place === 0) this.addChunk();
      const to = Math.min(entries.length, from + CHUNK - place);
      (this.revisions.at(-1) as Float64Array).set(revisions.subarray(from, to), place);
      (this.slots.at(-1) as Int32Array).set(entries.subarray(from, to), place);
      this.endPosition += to - from;
      from = to;
    }
  }

  private addChunk(): void {
    this.revisions.push(new Float64Array(CHUNK));
    this.slots.push(new Int32Array(CHUNK));
  }

  /** Returns the memory for another thread. */
  detach(): GenerationParts {
    const { revisions, slots } = this;
    const gone = this.chunksGone * CHUNK;
    return { revisions, slots, first: this.first - gone, end: this.endPosition - gone };
  }

  adopt({ revisions, slots, first, end }: GenerationParts): void {
    assert(this.endPosition === 0, "only a new log takes another's generations");
    this.revisions = [...revisions];
    this.slots = [...slots];
    this.first = first;
    this.endPosition = end;
  }

  private chunkOf(position: number): number {
    return Math.floor(position / CHUNK) - this.chunksGone;
  }

  private add(revision: number, entry: number): void {
    const position = this.endPosition++;
    const chunk = this.chunkOf(position);
    if (chunk === this.revisions.length) this.addChunk();
    assert(
      position === this.first || this.revisionAt(position - 1) <= revision,
      "generations are logged in order",
    );
    (this.revisions[chunk] as Float64Array)[position % CHUNK] = revision;
    (this.slots[chunk] as Int32Array)[position % CHUNK] = entry;
  }
}
