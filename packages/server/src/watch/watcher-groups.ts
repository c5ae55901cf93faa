/**
 * Keeps track of where every watcher is: in the front cohort, in a cohort that is catching up, or
 * parked at its stream. Catching up is done in slices.
 *
 * After its turn, a cohort that catches up moves to the end of the queue, or joins a waiting cohort
 * that is at nearly the same position. Its watchers move to the front cohort when they have reached
 * the end of the history. The front cohort itself falls behind if a revision is too large, or has
 * too many watchers, to be delivered while it is applied. It then catches up like the others.
 */

import { assert } from "@etcd-ts/base";
import { Cohort } from "./watcher-group.ts";
import type { Delivery } from "./delivery.ts";
import type { HistoryReader, HistoryState } from "./history-reader.ts";
import type { WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import { type WatchStream, type Watcher, WatchFlag, WatchState } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-set.ts";


/** Sending this many bytes costs as much of the budget as one record. */
const BYTES_PER_RECORD = 4096;

export class Cohorts {
  readonly front: Cohort;
  /** The store's revision. It has been delivered to all watchers that are not behind. */
  revision: number;
  /** Number of watchers that are catching up or parked. */
  laggingCount = 0;
  /** Cohorts that are catching up. */
  private readonly queue: CohortQueue;
  /** Streams that accept data again and have parked watchers. */
  private returning: WatchStream[] = [];
  private readonly reader: HistoryReader;
  private readonly delivery: Delivery;
  private readonly state: HistoryState;
  private readonly limits: WatchLimits;

  constructor(
    revision: number,
    reader: HistoryReader,
    delivery: Delivery,
    state: HistoryState,
    limits: WatchLimits,
  ) {
    this.revision = revision;
    this.limits = limits;
    this.front = new Cohort(revision + 1, limits);
    this.queue = new CohortQueue(limits);
    this.reader = reader;
    this.delivery = delivery;
    this.state = state;
  }

  /** Whether a watcher in the front cohort still misses events. */
  get isFrontBehind(): boolean {
    return this.front.main <= this.revision || !this.front.isClear;
  }

  /** The first revision that must still be read for live watchers. Infinity if there is none. */
  get unservedRevision(): number {
    return this.front.main <= this.revision ? this.front.main : Number.POSITIVE_INFINITY;
  }

  /** Whether a watcher may need the events of the next revision later. */
  get needsLog(): boolean {
    return this.laggingCount > 0 || this.isFrontBehind;
  }

  get waitsForPages(): boolean {
    return this.front.waitsForPages || this.queue.all.some((cohort) => cohort.waitsForPages);
  }

  /** Whether the watcher has been sent all events up to the store's revision. */
  isSynced(watcher: Watcher): boolean {
    return watcher.state === WatchState.LIVE && !this.isFrontBehind;
  }

  // ---- the place of each watcher ----------------------------------------------------------------

  /** Puts a new watcher into the right cohort for its first revision. */
  add(watcher: Watcher): void {
    if (watcher.next > this.revision) this.moveToFront(watcher);
    else this.joinWaiting(watcher);
  }

  /** Removes a watcher from wherever it is. */
  remove(watcher: Watcher, state: WatchState): void {
    this.leave(watcher);
    watcher.state = state;
  }

  /** Parks a watcher whose stream is full. It will need everything from `revision` on. */
  park(watcher: Watcher, revision: number): void {
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, revision);
    watcher.state = WatchState.PARKED;
    watcher.flags |= WatchFlag.SLOW;
    this.laggingCount++;
    watcher.stream.parked.push(watcher);
  }

  /**
   * Moves a watcher out of the front cohort although its stream accepts data. It will need
   * everything from `revision` on.
   */
  fallBehind(watcher: Watcher, revision: number): void {
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, revision);
    this.joinWaiting(watcher);
  }

  onUnblocked(stream: WatchStream): void {
    if (stream.parked.length > 0) this.returning.push(stream);
  }

  private leave(watcher: Watcher): void {
    const { cohort, state } = watcher;
    if (cohort !== undefined) {
      cohort.index.remove(watcher);
      watcher.cohort = undefined;
    }
    if (state === WatchState.LIVE) watcher.stream.liveCount--;
    else if (state === WatchState.CATCHING_UP || state === WatchState.PARKED) this.laggingCount--;
  }

  private moveToFront(watcher: Watcher): void {
    this.front.index.add(watcher);
    watcher.cohort = this.front;
    watcher.state = WatchState.LIVE;
    watcher.flags &= ~WatchFlag.SLOW;
    watcher.stream.liveCount++;
  }

  private joinWaiting(watcher: Watcher): void {
    const isSlow = watcher.has(WatchFlag.SLOW);
    let cohort = this.queue.withRoom(watcher.next, isSlow, 1);
    if (cohort === undefined) {
      cohort = new Cohort(watcher.next, this.limits, isSlow);
      this.queue.add(cohort);
    }
    this.join(cohort, watcher);
  }

  private join(cohort: Cohort, watcher: Watcher): void {
    cohort.main = Math.min(cohort.main, watcher.next);
    cohort.index.add(watcher);
    watcher.cohort = cohort;
    watcher.state = WatchState.CATCHING_UP;
    this.laggingCount++;
  }

  // ---- catching up ------------------------------------------------------------------------------

  /** Reads and sends at most `budget` records. Returns whether more can be done now. */
  run(budget: number): boolean {
    let left = this.takeReturning(budget);
    if (this.isFrontBehind) left = this.advance(this.front, left);
    for (let i = 0; left > 0; ) {
      const cohort = this.queue.reading(i);
      if (cohort === undefined) break;
      this.queue.begin(cohort);
      left = this.advance(cohort, left);
      if (this.queue.reading(i) === cohort) i++;
    }
    const frontIsRunnable = this.isFrontBehind && !this.front.waitsForPages;
    return this.returning.length > 0 || frontIsRunnable || this.queue.isRunnable;
  }

  /** Called when pages have arrived. */
  onPages(): void {
    this.front.waitsForPages = false;
    for (const cohort of this.queue.all) cohort.waitsForPages = false;
  }

  /**
   * Called when another store has replaced the current one, at `revision`. What was not sent is
   * read again from it.
   */
  rewind(revision: number): void {
    this.revision = revision;
    this.front.rewind();
    for (const cohort of this.queue.all) cohort.rewind();
  }

  private takeReturning(budget: number): number {
    while (this.returning.length > 0 && budget > 0) {
      const stream = this.returning[this.returning.length - 1]!;
      const watcher = stream.blocked || stream.closed ? undefined : stream.parked.pop();
      if (watcher === undefined) this.returning.pop();
      else if (watcher.state === WatchState.PARKED) {
        this.leave(watcher);
        this.add(watcher);
        budget--;
      }
    }
    return budget;
  }

  /**
   * Reads and sends until the budget is used, pages are missing, the cohort's turn is over, or the
   * end is reached.
   */
  private advance(cohort: Cohort, budget: number): number {
    while (budget > 0 && !cohort.waitsForPages) {
      if (cohort.isSending) budget = this.send(cohort, budget);
      else if (this.mustSend(cohort)) cohort.isSending = true;
      else if (cohort.isClear && this.isThrough(cohort)) return this.conclude(cohort, budget);
      else if (!this.canRead(cohort)) budget = this.cancelCompacted(cohort, budget);
      else budget = this.reader.read(cohort, this.revision, budget);
    }
    return budget;
  }

  private mustSend(cohort: Cohort): boolean {
    if (!cohort.isBetweenRevisions || cohort.batch.isEmpty || cohort.unknown.length > 0) return false;
    return cohort.batch.isFull || this.isThrough(cohort) || !this.canRead(cohort);
  }

  private canRead(cohort: Cohort): boolean {
    return this.reader.canRead(cohort, cohort === this.front);
  }

  /** Whether the cohort has read everything, has no watchers left, or has finished its turn. */
  private isThrough(cohort: Cohort): boolean {
    if (cohort.main > this.revision) return true;
    if (cohort === this.front) return false;
    const isTurnOver = cohort.recordsOfTurn > this.limits.cohortTurnRecords && this.queue.isLong;
    return cohort.index.size === 0 || isTurnOver;
  }

  private conclude(cohort: Cohort, budget: number): number {
    if (cohort === this.front) return budget;
    if (cohort.main <= this.revision && cohort.index.size > 0) {
      this.endTurn(cohort);
      return budget;
    }
    let watcher = cohort.index.first();
    for (; watcher !== undefined && budget > 0; watcher = cohort.index.first()) {
      const next = cohort.positionOf(watcher);
      this.leave(watcher);
      watcher.next = next;
      this.moveToFront(watcher);
      budget--;
    }
    if (watcher === undefined) this.queue.remove(cohort);
    return budget;
  }

  /**
   * Moves the cohort to the end of the queue, or its watchers into a waiting cohort at a near
   * position.
   */
  private endTurn(cohort: Cohort): void {
    this.queue.remove(cohort);
    const other = this.queue.withRoom(cohort.main, cohort.isSlow, cohort.index.size);
    if (other === undefined) return this.queue.add(cohort);
    for (const watcher of cohort.index.all()) {
      const next = cohort.positionOf(watcher);
      this.leave(watcher);
      watcher.next = next;
      this.join(other, watcher);
    }
  }

  // ---- sending ----------------------------------------------------------------------------------

  private send(cohort: Cohort, budget: number): number {
    const { batch } = cohort;
    for (let group = batch.last(); group !== undefined; group = batch.last()) {
      budget = this.sendToGroup(cohort, group, budget);
      if (budget <= 0) return budget;
      batch.dropLast();
    }
    cohort.isSending = false;
    return budget;
  }

  /** A watcher whose `next` has reached the cohort's position already has its events. */
  private sendToGroup(cohort: Cohort, group: WatcherGroup, budget: number): number {
    const events = group.events!;
    let watcher = group.head;
    while (watcher !== undefined && budget > 0) {
      const { following }: Watcher = watcher;
      if (watcher.next < cohort.main) budget -= this.sendTo(cohort, watcher, events);
      watcher = following;
    }
    return budget;
  }

  /**
   * Sends as much as the stream accepts, and parks the watcher if events are left. Returns the
   * cost.
   */
  private sendTo(cohort: Cohort, watcher: Watcher, found: readonly WatchEvent[]): number {
    const { stream } = watcher;
    const events = filtered(watcher, found);
    let lo = firstFrom(events, watcher.next);
    let bytes = 0;
    if (lo === events.length) {
      watcher.next = cohort.main;
      watcher.flags &= ~WatchFlag.FUTURE;
    }
    while (lo < events.length && !stream.closed) {
      if (stream.blocked) {
        this.park(watcher, events[lo]!.revision);
        break;
      }
      const hi = this.delivery.endOfResponse(watcher, events, lo);
      this.delivery.events(watcher, events, lo, hi, this.revision);
      for (; lo < hi; lo++) bytes += events[lo]!.plain.length;
      watcher.next = hi < events.length ? events[hi]!.revision : cohort.main;
    }
    return 1 + Math.floor(bytes / BYTES_PER_RECORD);
  }

  /** Compaction has overtaken the cohort. Cancels the watchers that need removed revisions. */
  private cancelCompacted(cohort: Cohort, budget: number): number {
    const { compactRevision } = this.state.store;
    const watchers = cohort.index.all();
    // A revision that was only partly read must not be sent.
    cohort.batch.clear();
    cohort.unknown = [];
    for (const watcher of watchers) {
      if (cohort.positionOf(watcher) < compactRevision) this.cancel(cohort, watcher, compactRevision);
    }
    cohort.main = compactRevision;
    cohort.sub = 0;
    return budget - watchers.length;
  }

  private cancel(cohort: Cohort, watcher: Watcher, compactRevision: number): void {
    const { stream } = watcher;
    if (stream.blocked) return this.park(watcher, cohort.positionOf(watcher));
    this.remove(watcher, WatchState.COMPACTED);
    if (!stream.closed) this.delivery.compacted(watcher, compactRevision);
  }

  /** Slow checks, for tests. */
  invariants(): void {
    let catchingUp = 0;
    for (const cohort of [this.front, ...this.queue.all]) {
      cohort.index.invariants();
      for (const watcher of cohort.index.all()) {
        assert(watcher.cohort === cohort, "a watcher knows its cohort");
        assert((watcher.state === WatchState.LIVE) === (cohort === this.front), "the front cohort is live");
        if (cohort !== this.front) catchingUp++;
      }
    }
    assert(catchingUp <= this.laggingCount, "who catches up is counted");
  }
}

/** The events that pass the watcher's filters. */
function filtered(watcher: Watcher, events: readonly WatchEvent[]): readonly WatchEvent[] {
  if (!watcher.has(WatchFlag.NO_PUT | WatchFlag.NO_DELETE)) return events;
  return events.filter((event) => !watcher.has(event.isDelete ? WatchFlag.NO_DELETE : WatchFlag.NO_PUT));
}

/** Index of the first event of `revision` or later. */
function firstFrom(events: readonly WatchEvent[], revision: number): number {
  let lo = 0;
  let hi = events.length;
  if (hi > 0 && events[0]!.revision >= revision) return 0;
  while (lo < hi) {
    const middle = (lo + hi) >>> 1;
    if (events[middle]!.revision < revision) lo = middle + 1;
    else hi = middle;
  }
  return lo;
}

/**
 * The cohorts that catch up, in the order of their turns. The first few are reading. Until its turn
 * begins, a cohort takes in other watchers that are at nearly the same position.
 */
class CohortQueue {
  private readonly cohorts: Cohort[] = [];
  /** Cohorts whose turn has not begun, by window. */
  private readonly waiting = new Map<number, Cohort>();
  private readonly limits: WatchLimits;

  constructor(limits: WatchLimits) {
    this.limits = limits;
  }

  get all(): readonly Cohort[] {
    return this.cohorts;
  }

  /** The cohort that is reading as number `i`. Undefined if there are not so many. */
  reading(i: number): Cohort | undefined {
    return i < this.limits.activeCohortsMax ? this.cohorts[i] : undefined;
  }

  /** Whether a cohort that is reading has the pages for it. */
  get isRunnable(): boolean {
    return this.cohorts.slice(0, this.limits.activeCohortsMax).some((cohort) => !cohort.waitsForPages);
  }

  /** Whether some cohorts must wait for their turn. */
  get isLong(): boolean {
    return this.cohorts.length > this.limits.activeCohortsMax;
  }

  /** A waiting cohort near this revision that has room for so many watchers. */
  withRoom(revision: number, isSlow: boolean, watchers: number): Cohort | undefined {
    const cohort = this.waiting.get(this.windowOf(revision, isSlow));
    const hasRoom = cohort !== undefined && cohort.index.size + watchers <= this.limits.cohortWatchersMax;
    return hasRoom ? cohort : undefined;
  }

  /** Adds a cohort at the end, where others can join it. */
  add(cohort: Cohort): void {
    cohort.recordsOfTurn = 0;
    this.cohorts.push(cohort);
    this.waiting.set(this.windowOf(cohort.main, cohort.isSlow), cohort);
  }

  /** Called when the cohort reads. From now on, no other watcher joins it. */
  begin(cohort: Cohort): void {
    const window = this.windowOf(cohort.main, cohort.isSlow);
    if (this.waiting.get(window) === cohort) this.waiting.delete(window);
  }

  remove(cohort: Cohort): void {
    const at = this.cohorts.indexOf(cohort);
    assert(at >= 0, "a cohort that is through was in the queue");
    this.cohorts.splice(at, 1);
  }

  /** Slow readers have their own windows, because they take little at a time. */
  private windowOf(revision: number, isSlow: boolean): number {
    const window = Math.floor(revision / this.limits.windowRevisions);
    return isSlow ? ~window : window;
  }
}
