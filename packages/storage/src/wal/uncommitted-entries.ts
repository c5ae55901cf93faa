/**
 * Tells the committed entries of a WAL from those that are overwritten later. A reader passes its
 * records in order. An entry waits here until something proves it committed, since a later entry or
 * a leader's snapshot can replace it until then.
 *
 * Invariant: the waiting entries are consecutive, and each was written after the one before it.
 */

import type { WalPosition } from "./wal-reader.ts";

export class UncommittedEntries<T extends WalPosition> {
  private entries: T[] = [];

  /** `commit`: the commit index before the first record, as far as it is known. */
  constructor(private commit = 0) {}

  add(entry: T): void {
    while (this.entries.length > 0 && this.entries.at(-1)!.index >= entry.index) this.entries.pop();
    if (this.entries.at(-1)?.index !== entry.index - 1) this.entries = [];
    this.entries.push(entry);
  }

  /**
   * Returns whether the snapshot replaces the log, as a leader's does. What it replaces may never
   * have been committed.
   */
  onSnapshot({ index, term }: WalPosition): boolean {
    if (index <= this.commit || this.entries.some((it) => it.index === index && it.term === term))
      return false;
    this.entries = [];
    return true;
  }

  /** Returns the entries that become committed. They need not follow those of the last call. */
  commitTo(index: number): T[] {
    this.commit = index;
    return this.entries.splice(0, index + 1 - (this.entries[0]?.index ?? Infinity));
  }
}
