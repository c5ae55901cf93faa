/**
 * The changes that a compaction at revision C removes (`formats.md`), found in the index
 * alone. Of each key's changes at or below C only the newest stays, and a tombstone stays only if
 * it lies exactly at C. So the obsolete changes of a key are its oldest ones.
 *
 * They are handed out in order of revisions, which is the order of the database: each leaf is then
 * rewritten once. A binary heap holds the next one of each key that has any.
 */

import type { KeyIndex } from "../index/key-index.ts";
import { LIVE } from "../index/key-slots.ts";

export interface ObsoleteChange {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  /** −1 for a record without a value, which belongs to no key. */
  readonly slot: number;
}

/** Looking at this many keys costs as much of the budget as one record. */
const SLOTS_PER_RECORD = 16;
/** An entry of the heap: main revision, twice the sub revision plus one for a tombstone, slot. */
const ENTRY = 3;

export class ObsoleteChanges {
  private heap = new Float64Array(64 * ENTRY);
  private size = 0;
  private nextSlot = 0;
  /** Later slots belong to keys that were created after the compaction. */
  private readonly slotEnd: number;

  constructor(
    private readonly index: KeyIndex,
    private readonly revision: number,
  ) {
    this.slotEnd = index.slots.end;
    for (const main of index.obsoleteRaises) this.push(main, 0, -1);
  }

  /** Looks at more keys. Returns what is left of the budget, which is 0 unless all were seen. */
  collect(budget: number): number {
    const end = Math.min(this.slotEnd, this.nextSlot + budget * SLOTS_PER_RECORD);
    const left = budget - Math.ceil((end - this.nextSlot) / SLOTS_PER_RECORD);
    for (let slot = this.nextSlot; slot < end; slot++) {
      if (this.index.slots.isUsed(slot)) this.maybePush(slot, 0);
    }
    this.nextSlot = end;
    return left;
  }

  /** Returns the next change, or undefined at the end. All keys must have been collected. */
  take(): ObsoleteChange | undefined {
    if (this.size === 0) return undefined;
    const { heap } = this;
    const main = heap[0]!;
    const minor = heap[1]!;
    const slot = heap[2]! | 0;
    const sub = minor >>> 1;
    this.removeFirst();
    if (slot >= 0) this.maybePush(slot, this.positionBehind(slot, main, sub));
    return { main, sub, tombstone: (minor & 1) === 1, slot };
  }

  /** The position of the change that follows this one among those of its key. */
  private positionBehind(slot: number, main: number, sub: number): number {
    const { history } = this.index;
    const count = history.count(slot);
    let position = history.positionAfter(slot, main - 1);
    for (; position < count; position++) {
      history.read(slot, position);
      if (history.sub === sub) break;
    }
    return position + 1;
  }

  private maybePush(slot: number, position: number): void {
    const { slots, history } = this.index;
    if (!isObsolete(this.index, slot, position, this.revision)) return;
    if (position === history.count(slot)) return this.push(slots.mod(slot), 2 * slots.sub(slot) + 1, slot);
    history.read(slot, position);
    this.push(history.main, 2 * history.sub + (history.tombstone ? 1 : 0), slot);
  }

  private push(main: number, minor: number, slot: number): void {
    if (this.size * ENTRY === this.heap.length) {
      const larger = new Float64Array(2 * this.heap.length);
      larger.set(this.heap);
      this.heap = larger;
    }
    let at = this.size++;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (this.isBefore(parent, main, minor)) break;
      this.move(parent, at);
      at = parent;
    }
    this.set(at, main, minor, slot);
  }

  private removeFirst(): void {
    const { heap } = this;
    const last = --this.size;
    const main = heap[last * ENTRY]!;
    const minor = heap[last * ENTRY + 1]!;
    let at = 0;
    for (let child = 1; child < last; child = 2 * at + 1) {
      if (child + 1 < last && this.isBefore(child + 1, heap[child * ENTRY]!, heap[child * ENTRY + 1]!))
        child++;
      if (!this.isBefore(child, main, minor)) break;
      this.move(child, at);
      at = child;
    }
    this.move(last, at);
  }

  private isBefore(at: number, main: number, minor: number): boolean {
    const own = this.heap[at * ENTRY]!;
    return own < main || (own === main && this.heap[at * ENTRY + 1]! < minor);
  }

  private move(from: number, to: number): void {
    const { heap } = this;
    this.set(to, heap[from * ENTRY]!, heap[from * ENTRY + 1]!, heap[from * ENTRY + 2]!);
  }

  private set(at: number, main: number, minor: number, slot: number): void {
    this.heap[at * ENTRY] = main;
    this.heap[at * ENTRY + 1] = minor;
    this.heap[at * ENTRY + 2] = slot;
  }
}

/** Removes from the index, at once, what a compaction has already removed from the database. */
export function forgetObsolete(index: KeyIndex, revision: number): void {
  const { slots } = index;
  index.generations.trim(revision + 1);
  for (let slot = 0; slot < slots.end; slot++) {
    while (slots.isUsed(slot) && isObsolete(index, slot, 0, revision)) index.forgetOldest(slot);
  }
}

/** `position` counts a key's changes from the oldest. Its newest change follows its history. */
function isObsolete({ slots, history }: KeyIndex, slot: number, position: number, revision: number): boolean {
  const count = history.count(slot);
  if (position > count) return false;
  if (position === count) return (slots.flags(slot) & LIVE) === 0 && slots.mod(slot) < revision;
  if (slots.mod(slot) <= revision) return true;
  history.read(slot, position);
  if (history.tombstone && history.main < revision) return true;
  if (position + 1 === count) return false;
  history.read(slot, position + 1);
  return history.main <= revision;
}
