/**
 * The log as raft sees it: the entries of storage, overlaid by the unstable ones, and three
 * watermarks.
 *
 *     applied <= applying <= committed <= lastIndex
 *
 * committed: on the disks of a quorum, as far as this member knows. applying: handed out to be
 * applied. applied: done. Entries that are handed out and not yet applied are limited in bytes
 * (`applyingBytesMax`), so a slow state machine delays only itself.
 */

import { assert } from "@etcd-ts/base";
import type { Entry, Snapshot } from "@etcd-ts/proto";
import { type Logger, panic } from "../logger.ts";
import { countWithin, encodedSizeOf } from "../storage/entry-size.ts";
import { type Storage, TERM_COMPACTED, TERM_UNAVAILABLE } from "../storage/storage.ts";
import { TERM_NOT_HERE, Unstable } from "./unstable.ts";

export class RaftLog {
  readonly unstable: Unstable;
  committed: number;
  applying: number;
  applied: number;
  private applyingBytes = 0;
  private applyingPaused = false;

  constructor(
    readonly storage: Storage,
    private readonly logger: Logger,
    readonly applyingBytesMax: number,
  ) {
    this.unstable = new Unstable(storage.lastIndex() + 1, logger);
    const base = storage.firstIndex() - 1;
    this.committed = base;
    this.applying = base;
    this.applied = base;
  }

  firstIndex(): number {
    const snapshot = this.unstable.snapshot;
    return snapshot === undefined ? this.storage.firstIndex() : snapshot.metadata.index + 1;
  }

  lastIndex(): number {
    const last = this.unstable.maybeLastIndex();
    return last >= 0 ? last : this.storage.lastIndex();
  }

  /** The term of the entry at `index`, or `TERM_COMPACTED` or `TERM_UNAVAILABLE`. */
  term(index: number): number {
    const term = this.unstable.maybeTerm(index);
    if (term !== TERM_NOT_HERE) return term;
    if (index + 1 < this.firstIndex()) return TERM_COMPACTED;
    if (index > this.lastIndex()) return TERM_UNAVAILABLE;
    return this.storage.term(index);
  }

  /** The term at `index`; 0 if it is unknown. */
  termOrZero(index: number): number {
    const term = this.term(index);
    return term < 0 ? 0 : term;
  }

  lastTerm(): number {
    const term = this.term(this.lastIndex());
    assert(term >= 0, "raft: the term of the last entry is known");
    return term;
  }

  matchTerm(term: number, index: number): boolean {
    return this.term(index) === term;
  }

  /**
   * Whether a candidate whose log ends at (term, index) may lead this member without losing a
   * committed entry.
   */
  isUpToDate(term: number, index: number): boolean {
    const own = this.lastTerm();
    return term > own || (term === own && index >= this.lastIndex());
  }

  append(entries: readonly Entry[]): number {
    if (entries.length === 0) return this.lastIndex();
    const after = entries[0]!.index - 1;
    if (after < this.committed) {
      panic(this.logger, `after(${after}) is out of range [committed(${this.committed})]`);
    }
    this.unstable.truncateAndAppend(entries);
    return this.lastIndex();
  }

  /**
   * Appends what a leader sent behind the entry (prevTerm, prevIndex). Returns the index of the
   * last new entry, or -1 if that previous entry is not in the log.
   */
  maybeAppend(prevTerm: number, prevIndex: number, entries: readonly Entry[], committed: number): number {
    if (!this.matchTerm(prevTerm, prevIndex)) return -1;
    const lastNew = prevIndex + entries.length;
    const conflict = this.findConflict(entries);
    if (conflict > 0) {
      if (conflict <= this.committed) {
        panic(this.logger, `entry ${conflict} conflict with committed entry [committed(${this.committed})]`);
      }
      const skip = conflict - prevIndex - 1;
      this.append(skip === 0 ? entries : entries.slice(skip));
    }
    this.commitTo(Math.min(committed, lastNew));
    return lastNew;
  }

  /**
   * The index of the first of `entries` that the log lacks or has with another term; 0 if it has
   * all.
   */
  private findConflict(entries: readonly Entry[]): number {
    for (let i = 0; i < entries.length; i++) {
      const { index, term } = entries[i]!;
      if (this.matchTerm(term, index)) continue;
      if (index <= this.lastIndex()) {
        const existing = this.termOrZero(index);
        this.logger.info(
          `found conflict at index ${index} [existing term: ${existing}, conflicting term: ${term}]`,
        );
      }
      return index;
    }
    return 0;
  }

  /**
   * The largest index up to `index` whose term is not above `term`: beyond it, the other log cannot
   * match this one. An entry of unknown term ends the search; {@link termOrZero} gives 0 for it.
   */
  findConflictByTerm(index: number, term: number): number {
    let at = index;
    while (at > 0) {
      const own = this.term(at);
      if (own < 0 || own <= term) return at;
      at--;
    }
    return 0;
  }

  commitTo(index: number): void {
    if (index <= this.committed) return;
    const last = this.lastIndex();
    if (index > last) {
      const range = `tocommit(${index}) is out of range [lastIndex(${last})]`;
      panic(this.logger, `${range}. Was the raft log corrupted, truncated, or lost?`);
    }
    this.committed = index;
  }

  /** Entries from `index` on, up to `bytesMax`. Undefined if they are compacted. */
  entriesFrom(index: number, bytesMax: number): Entry[] | undefined {
    const end = this.lastIndex() + 1;
    return index >= end ? [] : this.slice(index, end, bytesMax);
  }

  /**
   * A copy of the entries in [lo, hi), up to `bytesMax` but at least one. Undefined if `lo` is
   * compacted.
   */
  slice(lo: number, hi: number, bytesMax: number): Entry[] | undefined {
    if (lo < this.firstIndex()) return undefined;
    const { offset } = this.unstable;
    if (lo >= offset) return limited(this.unstable.slice(lo, hi), bytesMax);
    const stableEnd = Math.min(hi, offset);
    const stable = this.storage.entries(lo, stableEnd, bytesMax);
    if (stable === undefined || hi <= offset || stable.length < stableEnd - lo) return stable;
    return this.extend(stable, hi, bytesMax);
  }

  /** Adds to `stable` the unstable entries below `hi` that still fit. */
  private extend(stable: Entry[], hi: number, bytesMax: number): Entry[] {
    const capacity = bytesMax - (bytesMax === Number.POSITIVE_INFINITY ? 0 : encodedSizeOf(stable));
    if (capacity <= 0) return stable;
    const more = limited(this.unstable.slice(this.unstable.offset, hi), capacity);
    if (more.length === 1 && encodedSizeOf(more) > capacity) return stable;
    for (let i = 0; i < more.length; i++) stable.push(more[i]!);
    return stable;
  }

  /** The last index that may be handed out. Without `unstable`, only entries that storage has. */
  private maxAppliable(unstable: boolean): number {
    return unstable ? this.committed : Math.min(this.committed, this.unstable.offset - 1);
  }

  hasNextCommitted(unstable: boolean): boolean {
    if (this.applyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.applying < this.maxAppliable(unstable);
  }

  nextCommitted(unstable: boolean): Entry[] {
    if (!this.hasNextCommitted(unstable)) return [];
    const capacity = this.applyingBytesMax - this.applyingBytes;
    assert(capacity > 0, "raft: applying is not paused though it is at its limit");
    const entries = this.slice(this.applying + 1, this.maxAppliable(unstable) + 1, capacity);
    if (entries === undefined) panic(this.logger, "committed entries are compacted before they are applied");
    return entries;
  }

  /** Call when the entries up to `index`, with an encoded size of `bytes`, were handed out. */
  acceptApplying(index: number, bytes: number, unstable: boolean): void {
    assert(index <= this.committed, "raft: applying beyond the commit index");
    this.applying = index;
    this.applyingBytes += bytes;
    // If more was available, the page was full: the rest waits until some of it is applied.
    this.applyingPaused = this.applyingBytes >= this.applyingBytesMax || index < this.maxAppliable(unstable);
  }

  appliedTo(index: number, bytes: number): void {
    if (index > this.committed || index < this.applied) {
      const bounds = `[prevApplied(${this.applied}), committed(${this.committed})]`;
      panic(this.logger, `applied(${index}) is out of range ${bounds}`);
    }
    this.applied = index;
    this.applying = Math.max(this.applying, index);
    this.applyingBytes = Math.max(0, this.applyingBytes - bytes);
    this.applyingPaused = this.applyingBytes >= this.applyingBytesMax;
  }

  /** The snapshot for a follower that lags. Undefined if it is not ready. */
  snapshot(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.storage.snapshot();
  }

  restore(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    this.logger.info(`log [${this.positions()}] starts to restore snapshot [index: ${index}, term: ${term}]`);
    this.committed = index;
    this.unstable.restore(snapshot);
  }

  private positions(): string {
    const { offset, offsetInProgress, entries } = this.unstable;
    const own = `committed=${this.committed}, applied=${this.applied}, applying=${this.applying}`;
    const rest = `unstable.offset=${offset}, unstable.offsetInProgress=${offsetInProgress}`;
    return `${own}, ${rest}, len(unstable.Entries)=${entries.length}`;
  }

  describe(): string {
    return `log first=${this.firstIndex()} last=${this.lastIndex()} ${this.positions()}`;
  }

  invariants(): void {
    assert(this.applied <= this.applying, "log: applied <= applying");
    assert(this.applying <= this.committed, "log: applying <= committed");
    assert(this.committed <= this.lastIndex(), "log: committed <= lastIndex");
    assert(
      this.firstIndex() <= this.applied + 1 || this.unstable.snapshot !== undefined,
      "log: compacted only what is applied",
    );
    this.unstable.invariants();
  }
}

function limited(entries: Entry[], bytesMax: number): Entry[] {
  const count = countWithin(entries, 0, entries.length, bytesMax);
  return count === entries.length ? entries : entries.slice(0, count);
}
