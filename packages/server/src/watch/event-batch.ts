/** Events that a cohort has read but not sent yet, together with the groups that need them. */

import type { WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import type { WatcherGroup } from "./watcher-set.ts";

/** Memory of a place in a group's list, which has room for more. */
const PLACE_BYTES = 16;

export class EventBatch {
  /**
   * Whether the batch must be sent before the next revision is read: one group has as many events
   * as a response may contain, or all events together are large.
   */
  isFull = false;
  /** Groups with events. Their watchers may have left since. */
  private groups: WatcherGroup[] = [];
  private bytes = 0;
  private readonly bytesMax: number;
  private readonly revisionsMax: number;

  constructor(limits: WatchLimits, isForSlow: boolean) {
    this.bytesMax = isForSlow ? limits.slowBatchBytesMax : limits.batchBytesMax;
    this.revisionsMax = limits.responseRevisionsMax;
  }

  get isEmpty(): boolean {
    return this.groups.length === 0;
  }

  /** The groups share the event, and each takes a place in its list. */
  add(groups: readonly WatcherGroup[], event: WatchEvent): void {
    for (const group of groups) this.addTo(group, event);
    this.bytes += event.plain.length + groups.length * PLACE_BYTES;
    if (this.bytes > this.bytesMax) this.isFull = true;
  }

  private addTo(group: WatcherGroup, event: WatchEvent): void {
    const { events } = group;
    if (events === undefined) {
      group.events = [event];
      group.revisions = 1;
      this.groups.push(group);
    } else {
      if (events[events.length - 1]!.revision !== event.revision) group.revisions++;
      events.push(event);
    }
    if (group.revisions >= this.revisionsMax) this.isFull = true;
  }

  /** The last group with events. */
  last(): WatcherGroup | undefined {
    return this.groups[this.groups.length - 1];
  }

  /** Removes the events of the last group. If it was the only group, the batch is empty again. */
  dropLast(): void {
    const group = this.groups.pop();
    if (group !== undefined) group.events = undefined;
    if (this.groups.length === 0) this.clear();
  }

  /** The first revision in the batch. Infinity if it is empty. */
  firstRevision(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { events } of this.groups) first = Math.min(first, events![0]!.revision);
    return first;
  }

  /** Drops everything. */
  clear(): void {
    for (const group of this.groups) group.events = undefined;
    this.groups = [];
    this.isFull = false;
    this.bytes = 0;
  }
}
