/**
 * Sends changes to watchers while they are applied. These are the watchers of the synced group,
 * which have received everything before. If a revision is too large, or has too many watchers, they
 * get it later, in slices.
 */

import { assert, currentActivity, keyString, switchActivity } from "@etcd-ts/base";
import type { ChangeListener, Changes } from "@etcd-ts/mvcc";
import type { Delivery } from "./delivery.ts";
import type { DeliveryTimes } from "./delivery-times.ts";
import type { EventLog } from "./event-log.ts";
import { type HistoryReader, wantsEvent } from "./history-reader.ts";
import type { WatchLimits } from "./limits.ts";
import { EventEncoder, type WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag } from "./watcher.ts";
import type { WatcherGroups } from "./watcher-groups.ts";
import type { WatcherSet } from "./watcher-set.ts";

/** Copying this many bytes counts as another delivery. */
const BYTES_PER_DELIVERY = 32 * 1024;

export interface LiveDeliveryParts {
  readonly groups: WatcherGroups;
  readonly eventLog: EventLog;
  readonly reader: HistoryReader;
  readonly delivery: Delivery;
  readonly times: DeliveryTimes;
  readonly limits: WatchLimits;
  /** Called when there is work outside of a turn. */
  readonly wake: () => void;
}

export class LiveDelivery implements ChangeListener {
  private readonly groups: WatcherGroups;
  private readonly eventLog: EventLog;
  private readonly delivery: Delivery;
  private readonly times: DeliveryTimes;
  private readonly limits: WatchLimits;
  private readonly encoder = new EventEncoder();
  /** Number of watchers that requested previous values. */
  prevKvCount = 0;
  private deliveriesOfTurn = 0;
  // The watchers that the current change has found, and for each one the index of its change. Only
  // used during one call.
  private readonly watcherSets: WatcherSet[] = [];
  private readonly found: Watcher[] = [];
  private readonly foundChange: number[] = [];

  constructor(private readonly parts: LiveDeliveryParts) {
    this.groups = parts.groups;
    this.eventLog = parts.eventLog;
    this.delivery = parts.delivery;
    this.times = parts.times;
    this.limits = parts.limits;
  }

  /** Called when a turn begins. */
  onTurn(): void {
    this.deliveriesOfTurn = 0;
  }

  onChange(revision: number, changes: Changes): void {
    const { groups } = this;
    assert(revision === groups.revision + 1, "revisions come one by one");
    if (groups.synced.index.size === 0 && !groups.needsLog) return this.skip(revision);
    const wasBehind = groups.isSyncedGroupBehind;
    if (wasBehind || changes.length > this.limits.liveChangesMax) {
      groups.revision = revision;
      this.logUnseen(revision, this.encode(revision, changes));
      return;
    }
    const writer = currentActivity();
    if (changes.length === 1) this.onOneChange(revision, changes);
    else this.onManyChanges(revision, changes);
    switchActivity(writer);
  }

  private onOneChange(revision: number, changes: Changes): void {
    const { watcherSets } = this;
    watcherSets.length = 0;
    const { index } = this.groups.synced;
    // If there are more, they get the event later.
    const key = keyString(changes.key(0));
    index.find(key, watcherSets, this.limits.liveDeliveriesMax + 1);
    let deliveries = 0;
    for (let i = 0; i < watcherSets.length; i++) deliveries += watcherSets[i]!.size;
    const events = this.begin(revision, changes, deliveries, key);
    if (events === undefined) return;
    const isTimed = this.times.begin(this.delivery);
    for (let i = 0; i < watcherSets.length; i++) this.deliverToSet(watcherSets[i]!, revision, events);
    if (isTimed) this.times.end(this.delivery);
    this.afterDelivery(revision, events);
  }

  private onManyChanges(revision: number, changes: Changes): void {
    const { found, foundChange } = this;
    this.find(changes);
    const events = this.begin(revision, changes, found.length);
    if (events !== undefined) {
      const isTimed = this.times.begin(this.delivery);
      this.deliverMany(revision, events);
      if (isTimed) this.times.end(this.delivery);
      this.afterDelivery(revision, events);
    }
    found.length = 0;
    foundChange.length = 0;
  }

  /**
   * The events to deliver now. Undefined if there are none, or if they will be delivered in slices.
   */
  private begin(
    revision: number,
    changes: Changes,
    deliveries: number,
    firstKey?: string,
  ): WatchEvent[] | undefined {
    const { groups } = this;
    if (deliveries === 0 && !groups.needsLog) {
      this.skip(revision);
      return undefined;
    }
    groups.revision = revision;
    const events = this.encode(revision, changes, firstKey);
    if (events !== undefined) {
      this.deliveriesOfTurn += deliveries * deliveryCost(events);
      if (this.deliveriesOfTurn <= this.limits.liveDeliveriesMax) {
        groups.synced.main = revision + 1;
        return events;
      }
    }
    this.logUnseen(revision, events);
    return undefined;
  }

  /** Called if no watcher needs this revision. */
  private skip(revision: number): void {
    const { groups } = this;
    groups.revision = revision;
    groups.synced.main = revision + 1;
    this.eventLog.restart(revision + 1);
  }

  /** Stores the events if some watcher has not received them yet. */
  private afterDelivery(revision: number, events: readonly WatchEvent[]): void {
    if (this.groups.needsLog) this.eventLog.append(revision, events);
    else this.eventLog.restart(revision + 1);
  }

  get unservedRevision(): number {
    return this.groups.unservedRevision;
  }

  /**
   * Called if the synced group will read this revision in slices. A large revision is read from the
   * database, and a small one from the log.
   */
  private logUnseen(revision: number, events: WatchEvent[] | undefined): void {
    if (events === undefined) this.eventLog.restart(revision + 1);
    else this.eventLog.append(revision, events);
    this.parts.wake();
  }

  /** Finds all watchers, or more than can get their events now. */
  private find(changes: Changes): void {
    const { found, foundChange, watcherSets } = this;
    const { index } = this.groups.synced;
    const { liveDeliveriesMax } = this.limits;
    if (index.size === 0) return;
    for (let i = 0; i < changes.length && found.length <= liveDeliveriesMax; i++) {
      watcherSets.length = 0;
      index.find(keyString(changes.key(i)), watcherSets, liveDeliveriesMax + 1);
      for (const watcherSet of watcherSets) watcherSet.appendTo(found, liveDeliveriesMax + 1);
      for (let k = foundChange.length; k < found.length; k++) foundChange.push(i);
    }
  }

  /** Undefined if the revision is too large to be encoded while it is applied. */
  private encode(revision: number, changes: Changes, firstKey?: string): WatchEvent[] | undefined {
    if (changes.length > this.limits.liveChangesMax) return undefined;
    const events: WatchEvent[] = [];
    for (let i = 0, bytes = 0; i < changes.length; i++) {
      if (bytes > this.limits.liveBytesMax) return undefined;
      const key = i === 0 && firstKey !== undefined ? firstKey : keyString(changes.key(i));
      const kv = changes.keyValue(i);
      const isDelete = changes.isDelete(i);
      const event = this.encoder.encode(revision, key, isDelete, changes.isCreate(i), kv, 0, kv.length);
      const previous = this.prevKvCount > 0 ? changes.previousKeyValue(i) : undefined;
      if (previous !== undefined) event.setPrevious(previous);
      events.push(event);
      bytes += kv.length + (previous?.length ?? 0);
    }
    return events;
  }

  private deliverToSet(watcherSet: WatcherSet, revision: number, events: readonly WatchEvent[]): void {
    const { isDelete } = events[0]!;
    let watcher = watcherSet.head;
    while (watcher !== undefined) {
      // A watcher leaves the set if its stream does not accept the event.
      const { following }: Watcher = watcher;
      if (wantsEvent(watcher, revision, isDelete)) this.deliverOrLag(watcher, revision, events);
      watcher = following;
    }
  }

  /** Collects for each watcher its events of the revision, in order. */
  private deliverMany(revision: number, events: readonly WatchEvent[]): void {
    const { found, foundChange } = this;
    const lists = new Map<Watcher, WatchEvent[]>();
    for (let i = 0; i < found.length; i++) {
      const event = events[foundChange[i]!]!;
      const watcher = found[i]!;
      if (!wantsEvent(watcher, revision, event.isDelete)) continue;
      const list = lists.get(watcher);
      if (list === undefined) lists.set(watcher, [event]);
      else list.push(event);
    }
    for (const [watcher, list] of lists) this.deliverOrLag(watcher, revision, list);
  }

  private deliverOrLag(watcher: Watcher, revision: number, events: readonly WatchEvent[]): void {
    const { stream } = watcher;
    if (stream.closed) return;
    if (stream.blocked) return this.groups.moveToVictims(watcher, revision);
    const isComplete = watcher.has(WatchFlag.PREV_KV) ? this.lookUpPrevious(events) : true;
    if (!isComplete) {
      this.groups.fallBehind(watcher, revision);
      return this.parts.wake();
    }
    this.delivery.events(watcher, events, 0, events.length, revision);
    watcher.next = revision + 1;
  }

  private lookUpPrevious(events: readonly WatchEvent[]): boolean {
    let known = true;
    let bytes = 0;
    for (const event of events) {
      if (bytes > this.limits.liveBytesMax) return false;
      known = this.parts.reader.lookUp(event) && known;
      bytes += event.withPrevious?.length ?? 0;
    }
    return known;
  }
}

/** How many deliveries of a small event cost as much as one of the largest of these. */
function deliveryCost(events: readonly WatchEvent[]): number {
  let bytes = 0;
  for (const { plain, withPrevious = plain } of events) bytes = Math.max(bytes, withPrevious.length);
  return 1 + Math.floor(bytes / BYTES_PER_DELIVERY);
}
