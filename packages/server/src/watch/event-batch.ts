/**
 * Events that a group has read but not sent yet, together with the sets that need them.
 *
 * A revision cannot be split, so a batch grows beyond its limit until the revision ends. A million
 * events in the lists of thousands of sets would take gigabytes. The rest of such a revision is
 * therefore kept once, as the overflow, and a set selects its events from it when its turn comes.
 */

import type { WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import type { Watcher } from "./watcher.ts";
import type { WatcherSet } from "./watcher-set.ts";

/** Memory of a place in a set's list, which has capacity for more. */
const PLACE_BYTES = 16;
/** A list grows to this length even in a full batch, so that a narrow watch needs no search. */
const LISTED_EVENTS_MIN = 16;

export class EventBatch {
  /**
   * Whether the batch must be sent before the next revision is read: one set has as many events
   * as a response may contain, or all events together are large.
   */
  isFull = false;
  /** Sets with events. Their watchers may have left since. */
  private watcherSets: WatcherSet[] = [];
  private overflow: WatchEvent[] = [];
  private bytes = 0;
  private readonly bytesMax: number;
  private readonly revisionsMax: number;

  constructor(limits: WatchLimits, isForSlow: boolean) {
    this.bytesMax = isForSlow ? limits.slowBatchBytesMax : limits.batchBytesMax;
    this.revisionsMax = limits.responseRevisionsMax;
  }

  get isEmpty(): boolean {
    return this.watcherSets.length === 0;
  }

  /** The sets share the event, and each takes a place in its list. */
  add(watcherSets: readonly WatcherSet[], event: WatchEvent): void {
    for (const watcherSet of watcherSets) this.addTo(watcherSet, event);
    this.bytes += event.plain.length + watcherSets.length * PLACE_BYTES;
    if (this.bytes > this.bytesMax) this.isFull = true;
  }

  private addTo(watcherSet: WatcherSet, event: WatchEvent): void {
    const { events } = watcherSet;
    if (events === undefined) {
      watcherSet.events = [event];
      watcherSet.revisions = 1;
      watcherSet.unsent = undefined;
      watcherSet.overflowLo = watcherSet.overflowHi = 0;
      this.watcherSets.push(watcherSet);
    } else if (this.isFull && events.length >= LISTED_EVENTS_MIN) {
      const { overflow } = this;
      if (overflow[overflow.length - 1] !== event) overflow.push(event);
      if (watcherSet.overflowHi === 0) watcherSet.overflowLo = overflow.length - 1;
      watcherSet.overflowHi = overflow.length;
    } else {
      if (events[events.length - 1]!.revision !== event.revision) watcherSet.revisions++;
      events.push(event);
    }
    if (watcherSet.revisions >= this.revisionsMax) this.isFull = true;
  }

  /**
   * Completes the list of a set before it is sent. `watcher` is any of the set's. Returns the
   * number of events that were searched.
   */
  takeOverflow(watcherSet: WatcherSet, watcher: Watcher): number {
    const { events, overflowLo, overflowHi } = watcherSet;
    for (let i = overflowLo; i < overflowHi; i++) {
      const event = this.overflow[i]!;
      if (watcher.matches(event.key)) events!.push(event);
    }
    watcherSet.overflowLo = watcherSet.overflowHi = 0;
    return overflowHi - overflowLo;
  }

  /** The last set with events. */
  last(): WatcherSet | undefined {
    return this.watcherSets[this.watcherSets.length - 1];
  }

  /** Removes the events of the last set. If it was the only set, the batch is empty again. */
  dropLast(): void {
    const watcherSet = this.watcherSets.pop();
    if (watcherSet !== undefined) watcherSet.events = undefined;
    if (this.watcherSets.length === 0) this.clear();
  }

  /** The first revision in the batch. Infinity if it is empty. */
  firstRevision(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { events } of this.watcherSets) first = Math.min(first, events![0]!.revision);
    return first;
  }

  /** Drops everything. */
  clear(): void {
    for (const watcherSet of this.watcherSets) watcherSet.events = undefined;
    this.watcherSets = [];
    this.overflow = [];
    this.isFull = false;
    this.bytes = 0;
  }
}
