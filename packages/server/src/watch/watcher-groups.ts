/**
 * Keeps track of where every watcher is: in the synced group, in a group that is catching up, or
 * a victim of its blocked stream. Catching up is done in slices.
 *
 * After its share, a group that catches up moves to the end of the queue, or joins a waiting group
 * that is at nearly the same position. Its watchers move to the synced group when they have reached
 * the end of the history. The synced group itself falls behind if a revision is too large, or has
 * too many watchers, to be delivered while it is applied. It then catches up like the others.
 */

import { assert, switchActivity } from "@etcd-ts/base";
import type { Delivery } from "./delivery.ts";
import type { HistoryReader, HistoryState } from "./history-reader.ts";
import { BYTES_PER_RECORD, type WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag, WatchState, type WatchStream } from "./watcher.ts";
import { WatcherGroup } from "./watcher-group.ts";
import type { WatcherSet } from "./watcher-set.ts";

/** Filtering this many events costs as much of the budget as one record. */
const FILTERED_PER_RECORD = 64;

export const WATCH_DELIVERY = { path: "watch delivery" };

export class WatcherGroups {
  readonly synced: WatcherGroup;
  /** The store's revision. It has been delivered to all watchers that are not behind. */
  revision: number;
  /** Number of watchers that are unsynced or victims. */
  laggingCount = 0;
  private wasIdle = false;
  /** Groups that are catching up. */
  private readonly queue: UnsyncedQueue;
  /** Streams that accept data again and have victims. */
  private returning: WatchStream[] = [];

  constructor(
    revision: number,
    private readonly reader: HistoryReader,
    private readonly delivery: Delivery,
    private readonly state: HistoryState,
    private readonly limits: WatchLimits,
  ) {
    this.revision = revision;
    this.synced = new WatcherGroup(revision + 1, limits);
    this.queue = new UnsyncedQueue(limits);
  }

  /** Whether a watcher in the synced group still misses events. */
  get isSyncedGroupBehind(): boolean {
    return this.synced.main <= this.revision || !this.synced.isClear;
  }

  /** The first revision that must still be read for live watchers. Infinity if there is none. */
  get unservedRevision(): number {
    return this.synced.main <= this.revision ? this.synced.main : Number.POSITIVE_INFINITY;
  }

  /** Whether a watcher may need the events of the next revision later. */
  get needsLog(): boolean {
    return this.laggingCount > 0 || this.isSyncedGroupBehind;
  }

  /** No watcher needs an earlier revision. 0 if that would take long to find out. */
  get neededRevision(): number {
    if (this.queue.isLong) return 0;
    let needed = this.synced.sentRevision;
    let catchingUp = 0;
    for (const group of this.queue.all) {
      needed = Math.min(needed, group.sentRevision);
      catchingUp += group.index.size;
    }
    return catchingUp < this.laggingCount ? 0 : needed;
  }

  /** Whether the last `run` left nothing to do, and no watcher has fallen behind since. */
  get isIdle(): boolean {
    return this.wasIdle && this.returning.length === 0 && !this.needsLog;
  }

  get waitsForPages(): boolean {
    return this.synced.waitsForPages || this.queue.all.some((group) => group.waitsForPages);
  }

  /** Whether the watcher has been sent all events up to the store's revision. */
  isSynced(watcher: Watcher): boolean {
    return watcher.state === WatchState.SYNCED && !this.isSyncedGroupBehind;
  }

  // ---- the place of each watcher ----------------------------------------------------------------

  /** Puts a new watcher into the right group for its first revision. */
  add(watcher: Watcher): void {
    if (watcher.next > this.revision) this.moveToSynced(watcher);
    else this.joinWaiting(watcher);
  }

  /** Removes a watcher from wherever it is. */
  remove(watcher: Watcher, state: WatchState): void {
    this.leave(watcher);
    watcher.state = state;
  }

  /**
   * Makes a victim of a watcher whose stream is full. It will need everything from `revision` on.
   */
  moveToVictims(watcher: Watcher, revision: number): void {
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, revision);
    watcher.state = WatchState.VICTIM;
    watcher.flags |= WatchFlag.SLOW;
    this.laggingCount++;
    watcher.stream.victims.push(watcher);
  }

  /**
   * Moves a watcher out of the synced group although its stream accepts data. It will need
   * everything from `revision` on.
   */
  fallBehind(watcher: Watcher, revision: number): void {
    this.leave(watcher);
    watcher.next = Math.max(watcher.next, revision);
    this.joinWaiting(watcher);
  }

  onUnblocked(stream: WatchStream): void {
    if (stream.victims.length > 0) this.returning.push(stream);
  }

  private leave(watcher: Watcher): void {
    const { group, state } = watcher;
    if (group !== undefined) {
      group.index.remove(watcher);
      watcher.group = undefined;
    }
    if (state === WatchState.SYNCED) watcher.stream.syncedCount--;
    else if (state === WatchState.UNSYNCED || state === WatchState.VICTIM) this.laggingCount--;
  }

  private moveToSynced(watcher: Watcher): void {
    this.synced.index.add(watcher);
    watcher.group = this.synced;
    watcher.state = WatchState.SYNCED;
    watcher.flags &= ~WatchFlag.SLOW;
    watcher.stream.syncedCount++;
  }

  private joinWaiting(watcher: Watcher): void {
    const isSlow = watcher.has(WatchFlag.SLOW);
    let group = this.queue.withCapacity(watcher.next, isSlow, 1);
    if (group === undefined) {
      group = new WatcherGroup(watcher.next, this.limits, isSlow);
      this.queue.add(group);
    }
    this.join(group, watcher);
  }

  private join(group: WatcherGroup, watcher: Watcher): void {
    group.main = Math.min(group.main, watcher.next);
    group.index.add(watcher);
    watcher.group = group;
    watcher.state = WatchState.UNSYNCED;
    this.laggingCount++;
  }

  // ---- catching up ------------------------------------------------------------------------------

  /** Reads and sends at most `budget` records. Returns whether more can be done now. */
  run(budget: number): boolean {
    let left = this.takeReturning(budget);
    if (this.isSyncedGroupBehind) left = this.advance(this.synced, left);
    for (let i = 0; left > 0; ) {
      const group = this.queue.reading(i);
      if (group === undefined) break;
      this.queue.begin(group);
      left = this.advance(group, left);
      if (this.queue.reading(i) === group) i++;
    }
    this.wasIdle = !this.needsLog && this.queue.all.length === 0;
    const isSyncedGroupRunnable = this.isSyncedGroupBehind && !this.synced.waitsForPages;
    return this.returning.length > 0 || isSyncedGroupRunnable || this.queue.isRunnable;
  }

  /** Called when pages have arrived. A group that waits for a later fetch would miss again. */
  onPages(fetch: number): void {
    const { last } = this.state.backend.fetchIds;
    for (const group of [this.synced, ...this.queue.all]) {
      if (group.awaitedFetch <= fetch || group.awaitedFetch > last) group.waitsForPages = false;
    }
  }

  /**
   * Called when another store has replaced the current one, at `revision`. What was not sent is
   * read again from it.
   */
  rewind(revision: number): void {
    this.revision = revision;
    this.synced.rewind();
    for (const group of this.queue.all) group.rewind();
  }

  private takeReturning(budget: number): number {
    while (this.returning.length > 0 && budget > 0) {
      const stream = this.returning[this.returning.length - 1]!;
      const watcher = stream.blocked || stream.closed ? undefined : stream.victims.pop();
      if (watcher === undefined) this.returning.pop();
      else if (watcher.state === WatchState.VICTIM) {
        this.leave(watcher);
        this.add(watcher);
        budget--;
      }
    }
    return budget;
  }

  /**
   * Reads and sends until the budget is used, pages are missing, the group's share is read, or the
   * end is reached.
   */
  private advance(group: WatcherGroup, budget: number): number {
    while (budget > 0 && !group.waitsForPages) {
      switchActivity(WATCH_DELIVERY);
      if (group.isSending) budget = this.send(group, budget);
      else if (this.mustSend(group)) group.isSending = true;
      else if (group.isClear && this.isThrough(group)) return this.conclude(group, budget);
      else if (group.overtaken !== undefined || !this.canRead(group))
        budget = this.cancelCompacted(group, budget);
      else budget = this.reader.read(group, this.revision, budget);
    }
    return budget;
  }

  private mustSend(group: WatcherGroup): boolean {
    if (!group.isBetweenRevisions || group.batch.isEmpty || group.unknown.length > 0) return false;
    return group.batch.isFull || this.isThrough(group) || !this.canRead(group);
  }

  private canRead(group: WatcherGroup): boolean {
    return this.reader.canRead(group, group === this.synced);
  }

  /** Whether the group has read everything, has no watchers left, or has read its share. */
  private isThrough(group: WatcherGroup): boolean {
    if (group.main > this.revision) return true;
    if (group === this.synced) return false;
    const isShareRead = group.recordsOfShare > this.limits.groupShareRecords && this.queue.isLong;
    return group.index.size === 0 || isShareRead;
  }

  private conclude(group: WatcherGroup, budget: number): number {
    if (group === this.synced) return budget;
    if (group.main <= this.revision && group.index.size > 0) {
      this.endShare(group);
      return budget;
    }
    let watcher = group.index.first();
    for (; watcher !== undefined && budget > 0; watcher = group.index.first()) {
      const next = group.positionOf(watcher);
      this.leave(watcher);
      watcher.next = next;
      this.moveToSynced(watcher);
      budget--;
    }
    if (watcher === undefined) this.queue.remove(group);
    return budget;
  }

  /**
   * Moves the group to the end of the queue, or its watchers into a waiting group at a near
   * position.
   */
  private endShare(group: WatcherGroup): void {
    this.queue.remove(group);
    const other = this.queue.withCapacity(group.main, group.isSlow, group.index.size);
    if (other === undefined) return this.queue.add(group);
    for (const watcher of group.index.all()) {
      const next = group.positionOf(watcher);
      this.leave(watcher);
      watcher.next = next;
      this.join(other, watcher);
    }
  }

  // ---- sending ----------------------------------------------------------------------------------

  private send(group: WatcherGroup, budget: number): number {
    const { batch } = group;
    for (let watcherSet = batch.last(); watcherSet !== undefined; watcherSet = batch.last()) {
      budget = this.sendToSet(group, watcherSet, budget);
      if (watcherSet.unsent !== undefined) return budget;
      batch.dropLast();
      if (budget <= 0 && !batch.isEmpty) return budget;
    }
    group.isSending = false;
    return budget;
  }

  /** A watcher whose `next` has reached the group's position already has its events. */
  private sendToSet(group: WatcherGroup, watcherSet: WatcherSet, budget: number): number {
    let watcher = watcherSet.unsent ?? watcherSet.head;
    if (watcher !== undefined) budget = group.batch.prepare(watcherSet, watcher, budget);
    const events = watcherSet.events!;
    while (watcher !== undefined && budget > 0) {
      const { following }: Watcher = watcher;
      if (watcher.next < group.main) budget -= this.sendTo(group, watcher, events);
      watcher = following;
    }
    watcherSet.unsent = watcher;
    return budget;
  }

  /**
   * Sends as much as the stream accepts, and makes the watcher a victim if events are left. Returns
   * the cost.
   */
  private sendTo(group: WatcherGroup, watcher: Watcher, found: readonly WatchEvent[]): number {
    const { stream } = watcher;
    const events = filtered(watcher, found);
    let lo = firstFrom(events, watcher.next);
    let bytes = 0;
    if (lo === events.length) {
      watcher.next = group.main;
      watcher.flags &= ~WatchFlag.FUTURE;
    }
    while (lo < events.length && !stream.closed) {
      if (stream.blocked) {
        this.moveToVictims(watcher, events[lo]!.revision);
        break;
      }
      const hi = this.delivery.endOfResponse(watcher, events, lo);
      this.delivery.events(watcher, events, lo, hi, this.revision);
      for (; lo < hi; lo++) bytes += events[lo]!.bytes(watcher.has(WatchFlag.PREV_KV)).length;
      watcher.next = hi < events.length ? events[hi]!.revision : group.main;
    }
    const filterCost = events === found ? 0 : found.length / FILTERED_PER_RECORD;
    return 1 + Math.floor(bytes / BYTES_PER_RECORD + filterCost);
  }

  /** Compaction has overtaken the group. Cancels the watchers that need removed revisions. */
  private cancelCompacted(group: WatcherGroup, budget: number): number {
    const { compactRevision } = this.state.store;
    group.overtaken ??= { watchers: group.index.all().reverse(), revision: compactRevision };
    const { watchers, revision } = group.overtaken;
    // A revision that was only partly read must not be sent.
    group.batch.clear();
    group.unknown = [];
    group.unfinished = undefined;
    for (; watchers.length > 0; budget--) {
      if (budget <= 0) return budget;
      const watcher = watchers.pop()!;
      if (watcher.group === group && group.positionOf(watcher) < revision)
        this.cancel(group, watcher, compactRevision);
    }
    group.overtaken = undefined;
    group.main = revision;
    group.sub = 0;
    return budget;
  }

  private cancel(group: WatcherGroup, watcher: Watcher, compactRevision: number): void {
    const { stream } = watcher;
    if (stream.blocked) return this.moveToVictims(watcher, group.positionOf(watcher));
    this.remove(watcher, WatchState.COMPACTED);
    if (!stream.closed) this.delivery.compacted(watcher, compactRevision);
  }

  /** Checks the invariants. It is slow, so only tests call it. */
  invariants(): void {
    let catchingUp = 0;
    for (const group of [this.synced, ...this.queue.all]) {
      group.index.invariants();
      for (const watcher of group.index.all()) {
        assert(watcher.group === group, "a watcher knows its group");
        assert(
          (watcher.state === WatchState.SYNCED) === (group === this.synced),
          "the synced group holds synced watchers",
        );
        if (group !== this.synced) catchingUp++;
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
 * The groups that catch up, in the order of their shares. The first few are reading. Until its
 * share begins, a group takes in other watchers that are at nearly the same position.
 */
class UnsyncedQueue {
  private readonly groups: WatcherGroup[] = [];
  /** Maps each window to the groups whose share has not begun. */
  private readonly waiting = new Map<number, WatcherGroup>();

  constructor(private readonly limits: WatchLimits) {}

  get all(): readonly WatcherGroup[] {
    return this.groups;
  }

  /** The group that is reading as number `i`. Undefined if there are not so many. */
  reading(i: number): WatcherGroup | undefined {
    return i < this.limits.activeGroupsMax ? this.groups[i] : undefined;
  }

  /** Whether a group that is reading has the pages for it. */
  get isRunnable(): boolean {
    return this.groups.slice(0, this.limits.activeGroupsMax).some((group) => !group.waitsForPages);
  }

  /** Whether some groups must wait for their share. */
  get isLong(): boolean {
    return this.groups.length > this.limits.activeGroupsMax;
  }

  /** A waiting group near this revision that has capacity for so many watchers. */
  withCapacity(revision: number, isSlow: boolean, watchers: number): WatcherGroup | undefined {
    const group = this.waiting.get(this.windowOf(revision, isSlow));
    const hasCapacity = group !== undefined && group.index.size + watchers <= this.limits.groupWatchersMax;
    return hasCapacity ? group : undefined;
  }

  /** Adds a group at the end, where others can join it. */
  add(group: WatcherGroup): void {
    group.recordsOfShare = 0;
    this.groups.push(group);
    this.waiting.set(this.windowOf(group.main, group.isSlow), group);
  }

  /** Called when the group reads. From now on, no other watcher joins it. */
  begin(group: WatcherGroup): void {
    const window = this.windowOf(group.main, group.isSlow);
    if (this.waiting.get(window) === group) this.waiting.delete(window);
  }

  remove(group: WatcherGroup): void {
    const at = this.groups.indexOf(group);
    assert(at >= 0, "a finished group was in the queue");
    this.groups.splice(at, 1);
  }

  /** Slow readers have their own windows, because they take little at a time. */
  private windowOf(revision: number, isSlow: boolean): number {
    const window = Math.floor(revision / this.limits.windowRevisions);
    return isSlow ? ~window : window;
  }
}
