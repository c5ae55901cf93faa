/** Events that a group has read but not sent yet, together with the sets that need them. */

import type { WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import type { WatcherSet } from "./watcher-set.ts";

/** Memory of a place in a set's list, which has capacity for more. */
const PLACE_BYTES = 16;

export class EventBatch {
  /**
   * Whether the batch must be sent before the next revision is read: one set has as many events
   * as a response may contain, or all events together are large.
   */
  isFull = false;
  /** Sets with events. Their watchers may have left since. */
  private watcherSets: WatcherSet[] = [];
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
      this.watcherSets.push(watcherSet);
    } else {
      if (events[events.length - 1]!.revision !== event.revision) watcherSet.revisions++;
      events.push(event);
    }
    if (watcherSet.revisions >= this.revisionsMax) this.isFull = true;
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
    this.isFull = false;
    this.bytes = 0;
  }
}
