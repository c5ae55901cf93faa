/**
 * Events that a group has read but not sent yet, together with the sets that need them.
 *
 * A revision cannot be split, so a batch grows beyond its limit until the revision ends. A million
 * events in the lists of thousands of sets would take gigabytes. The rest of such a revision is
 * therefore kept once, as the overflow, and a set selects its events from it when it is served.
 * A long list is packed into blocks at the same time.
 */

import { EventPacker } from "./event-packer.ts";
import { BYTES_PER_RECORD, type WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import type { Watcher } from "./watcher.ts";
import type { WatcherSet } from "./watcher-set.ts";

/** Memory of a place in a set's list, which has capacity for more. */
const PLACE_BYTES = 16;
/** A list grows to this length even in a full batch, so that a narrow watch needs no search. */
const LISTED_EVENTS_MIN = 16;

/** Selecting and packing this many events costs as much of the budget as one record. */
const PACKED_PER_RECORD = 8;

export class EventBatch {
  /**
   * Whether the batch must be sent before the next revision is read: one set has as many events
   * as a response may contain, or all events together are large.
   */
  isFull = false;
  /** The first revision that was added since the batch was empty. Infinity: none. */
  revision = Number.POSITIVE_INFINITY;
  /** Sets with events. Their watchers may have left since. */
  private watcherSets: WatcherSet[] = [];
  private overflow: WatchEvent[] = [];
  private bytes = 0;
  /** How far the list of the last set is prepared. */
  private packing: { readonly packer: EventPacker; position: number } | "done" | undefined;
  private readonly unpackedEventsMax: number;
  private bytesMax: number;
  private readonly grownBytesMax: number;
  private readonly revisionsMax: number;

  constructor(limits: WatchLimits, isForSlow: boolean) {
    this.bytesMax = isForSlow ? limits.slowBatchBytesMax : limits.batchBytesMax;
    this.grownBytesMax = limits.batchBytesMax;
    this.unpackedEventsMax = limits.unpackedEventsMax;
    this.revisionsMax = limits.responseRevisionsMax;
  }

  get isEmpty(): boolean {
    return this.watcherSets.length === 0;
  }

  /** The sets share the event, and each takes a place in its list. */
  add(watcherSets: readonly WatcherSet[], event: WatchEvent): void {
    for (const watcherSet of watcherSets) this.addTo(watcherSet, event);
    this.revision = Math.min(this.revision, event.revision);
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
   * Completes the list of the last set before it is sent. `watcher` is any of the set's. Returns
   * what is left of the budget. If something is left, the list is ready.
   */
  prepare(watcherSet: WatcherSet, watcher: Watcher, budget: number): number {
    const { overflowLo, overflowHi } = watcherSet;
    const events = watcherSet.events!;
    if (this.packing === "done" || (overflowHi === 0 && events.length <= this.unpackedEventsMax))
      return budget;
    this.packing ??= { packer: new EventPacker(watcherSet.prevKvCount > 0), position: 0 };
    const { packing } = this;
    const { packer } = packing;
    const [positionBefore, bytesBefore] = [packing.position, packer.copiedBytes];
    const cost = () =>
      Math.floor(
        (packing.position - positionBefore) / PACKED_PER_RECORD +
          (packer.copiedBytes - bytesBefore) / BYTES_PER_RECORD,
      );
    for (; packing.position < events.length + overflowHi - overflowLo; packing.position++) {
      if (cost() >= budget) return 0;
      const beyond = packing.position - events.length;
      if (beyond < 0) packer.add(events[packing.position]!);
      else if (watcher.matches(this.overflow[overflowLo + beyond]!.key))
        packer.add(this.overflow[overflowLo + beyond]!);
    }
    watcherSet.events = packer.finish();
    this.packing = "done";
    return budget - cost();
  }

  /** The last set with events. */
  last(): WatcherSet | undefined {
    return this.watcherSets[this.watcherSets.length - 1];
  }

  /** Removes the events of the last set. If it was the only set, the batch is empty again. */
  dropLast(): void {
    this.packing = undefined;
    const watcherSet = this.watcherSets.pop();
    if (watcherSet !== undefined) watcherSet.events = undefined;
    if (this.watcherSets.length > 0) return;
    if (this.isFull) this.bytesMax = Math.max(this.bytesMax, Math.min(2 * this.bytesMax, this.grownBytesMax));
    this.clear();
  }

  /** Drops everything. */
  clear(): void {
    for (const watcherSet of this.watcherSets) watcherSet.events = undefined;
    this.watcherSets = [];
    this.overflow = [];
    this.packing = undefined;
    this.revision = Number.POSITIVE_INFINITY;
    this.isFull = false;
    this.bytes = 0;
  }
}
