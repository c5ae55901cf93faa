/**
 * The number of keys in a range at a revision. At the newest revision it takes two descents of the
 * tree. For an older one it is corrected by the creations and deletions since, in slices if there
 * are many.
 */

import type { KeyIndex } from "../index/key-index.ts";

/** How many entries of the generation log cost one unit of the budget. */
const ENTRIES_PER_UNIT = 4;

export class CountScan {
  count: number;
  private position: number;
  private readonly end: number;
  private readonly isEverything: boolean;

  constructor(
    private readonly index: KeyIndex,
    private readonly low: Uint8Array,
    private readonly high: Uint8Array | undefined,
    revision: number,
  ) {
    this.isEverything = high === undefined && (low.length === 0 || (low.length === 1 && low[0] === 0));
    this.count = index.countLive(low, high);
    this.end = index.generations.end;
    this.position = revision >= index.newestRevision ? this.end : index.generations.positionAfter(revision);
  }

  /** Returns true when the count is known. */
  run(budget: number): boolean {
    const stop = Math.min(this.end, this.position + budget * ENTRIES_PER_UNIT);
    const { generations } = this.index;
    for (let position = this.position; position < stop; position++) {
      const entry = generations.entryAt(position);
      if (entry >= 0) {
        if (this.isInRange(entry)) this.count--;
      } else if (this.isInRange(~entry)) this.count++;
    }
    this.position = stop;
    return stop === this.end;
  }

  private isInRange(slot: number): boolean {
    if (this.isEverything) return true;
    const { tree } = this.index;
    return (
      tree.compareSlot(slot, this.low) >= 0 &&
      (this.high === undefined || tree.compareSlot(slot, this.high) < 0)
    );
  }
}
