/**
 * Deadlines of calls: a hashed timing wheel. Adding and removing take constant time and allocate
 * nothing, since most calls complete long before their deadline. A slot holds all entries whose
 * tick maps to it, in this round or a later one.
 *
 * The wheel reads no clock: `advanceTo` gets the time and fires each entry that is due.
 */

export const WHEEL_TICK_MS = 10;
const SLOTS = 1024;
/** A client can give any number of calls the same deadline. This many take about 10 ms. */
export const FIRED_AT_ONCE = 1024;

/** An entry of the wheel and its links. A call is its own entry. */
export interface WheelEntry {
  readonly deadline: number;
  /** -1 while the entry is in no wheel. */
  wheelSlot: number;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  onDeadline(): void;
}

/** The owner of a wheel and of the clock that advances it. */
export interface DeadlineHost {
  nowMs(): number;
  addDeadline(entry: WheelEntry): void;
  removeDeadline(entry: WheelEntry): void;
}

export class DeadlineWheel {
  length = 0;
  private readonly slots: (WheelEntry | undefined)[] = new Array(SLOTS).fill(undefined);
  private tick: number;

  constructor(nowMs: number) {
    this.tick = Math.floor(nowMs / WHEEL_TICK_MS);
  }

  /** Returns the time by which the wheel must be advanced, at most one round ahead. */
  add(entry: WheelEntry): number {
    const tick = Math.max(Math.ceil(entry.deadline / WHEEL_TICK_MS), this.tick + 1);
    const slot = tick % SLOTS;
    const first = this.slots[slot];
    entry.wheelSlot = slot;
    entry.wheelNext = first;
    entry.wheelPrevious = undefined;
    if (first !== undefined) first.wheelPrevious = entry;
    this.slots[slot] = entry;
    this.length++;
    return Math.min(tick, this.tick + SLOTS) * WHEEL_TICK_MS;
  }

  remove(entry: WheelEntry): void {
    if (entry.wheelSlot < 0) return;
    if (entry.wheelPrevious === undefined) this.slots[entry.wheelSlot] = entry.wheelNext;
    else entry.wheelPrevious.wheelNext = entry.wheelNext;
    if (entry.wheelNext !== undefined) entry.wheelNext.wheelPrevious = entry.wheelPrevious;
    entry.wheelSlot = -1;
    entry.wheelNext = undefined;
    entry.wheelPrevious = undefined;
    this.length--;
  }

  /** The time of the next occupied slot, before which nothing is due. Infinity if there is none. */
  nextAdvanceMs(): number {
    if (this.length === 0) return Number.POSITIVE_INFINITY;
    let tick = this.tick + 1;
    while (this.slots[tick % SLOTS] === undefined) tick++;
    return tick * WHEEL_TICK_MS;
  }

  /**
   * Fires the entries that are due at `nowMs`. If some remain, {@link nextAdvanceMs} has passed.
   */
  advanceTo(nowMs: number): void {
    const target = Math.floor(nowMs / WHEEL_TICK_MS);
    const due: WheelEntry[] = [];
    this.tick = Math.max(this.tick, target - SLOTS);
    while (this.tick < target && due.length < FIRED_AT_ONCE) {
      let entry = this.slots[(this.tick + 1) % SLOTS];
      for (; entry !== undefined && due.length < FIRED_AT_ONCE; entry = entry.wheelNext)
        if (entry.deadline <= nowMs) due.push(entry);
      if (entry === undefined) this.tick++;
    }
    for (const entry of due) {
      if (entry.wheelSlot < 0) continue;
      this.remove(entry);
      entry.onDeadline();
    }
  }
}
