/**
 * Sends changes to watchers while they are applied. These are the watchers of the front cohort,
 * which have received everything before. If a revision is too large, or has too many watchers, they
 * get it later, in slices.
 */

import { assert, keyString } from "@etcd-ts/base";
import type { ChangeListener, Changes } from "@etcd-ts/mvcc";
import type { Cohorts } from "./watcher-groups.ts";
import type { Delivery } from "./delivery.ts";
import type { DeliveryTimes } from "./delivery-times.ts";
import type { EventLog } from "./event-log.ts";
import { type HistoryReader, wants } from "./history-reader.ts";
import type { WatchLimits } from "./limits.ts";
import { EventEncoder, type WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-set.ts";

export interface LiveDeliveryParts {
  readonly cohorts: Cohorts;
  readonly log: EventLog;
  readonly reader: HistoryReader;
  readonly delivery: Delivery;
  readonly times: DeliveryTimes;
  readonly limits: WatchLimits;
  /** Called when there is work outside of a turn. */
  readonly wake: () => void;
}

export class LiveDelivery implements ChangeListener {
  private readonly parts: LiveDeliveryParts;
  private readonly cohorts: Cohorts;
  private readonly log: EventLog;
  private readonly delivery: Delivery;
  private readonly times: DeliveryTimes;
  private readonly limits: WatchLimits;
  private readonly encoder = new EventEncoder();
  /** Number of watchers that requested previous values. */
  askers = 0;
  private deliveriesOfTurn = 0;
  // The watchers that the current change has found, and for each one the index of its change. Only
  // used during one call.
  private readonly groups: WatcherGroup[] = [];
  private readonly found: Watcher[] = [];
  private readonly foundChange: number[] = [];

  constructor(parts: LiveDeliveryParts) {
    this.parts = parts;
    this.cohorts = parts.cohorts;
    this.log = parts.log;
    this.delivery = parts.delivery;
    this.times = parts.times;
    this.limits = parts.limits;
  }

  /** Called when a turn begins. */
  onTurn(): void {
    this.deliveriesOfTurn = 0;
  }

  onChange(revision: number, changes: Changes): void {
    const { cohorts } = this;
    assert(revision === cohorts.revision + 1, "revisions come one by one");
    if (cohorts.front.index.size === 0 && !cohorts.needsLog) return this.skip(revision);
    const wasBehind = cohorts.isFrontBehind;
    if (wasBehind || changes.length > this.limits.liveChangesMax) {
      cohorts.revision = revision;
      this.logUnseen(revision, changes);
      return;
    }
    if (changes.length === 1) this.onOneChange(revision, changes);
    else this.onManyChanges(revision, changes);
  }

  private onOneChange(revision: number, changes: Changes): void {
    const { groups } = this;
    groups.length = 0;
    const { index } = this.cohorts.front;
    // If there are more, they get the event later.
    index.find(keyString(changes.key(0)), groups, this.limits.liveDeliveriesMax + 1);
    let deliveries = 0;
    for (let i = 0; i < groups.length; i++) deliveries += groups[i]!.size;
    const events = this.begin(revision, changes, deliveries);
    if (events === undefined) return;
    const isTimed = this.times.begin(this.delivery);
    for (let i = 0; i < groups.length; i++) this.deliverToGroup(groups[i]!, revision, events);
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
  private begin(revision: number, changes: Changes, deliveries: number): WatchEvent[] | undefined {
    const { cohorts } = this;
    if (deliveries === 0 && !cohorts.needsLog) {
      this.skip(revision);
      return undefined;
    }
    cohorts.revision = revision;
    const events = this.encode(revision, changes);
    this.deliveriesOfTurn += deliveries;
    if (this.deliveriesOfTurn <= this.limits.liveDeliveriesMax) {
      cohorts.front.main = revision + 1;
      return events;
    }
    this.log.append(revision, events);
    this.parts.wake();
    return undefined;
  }

  /** Called if no watcher needs this revision. */
  private skip(revision: number): void {
    const { cohorts } = this;
    cohorts.revision = revision;
    cohorts.front.main = revision + 1;
    this.log.restart(revision + 1);
  }

  /** Stores the events if some watcher has not received them yet. */
  private afterDelivery(revision: number, events: readonly WatchEvent[]): void {
    if (this.cohorts.needsLog) this.log.append(revision, events);
    else this.log.restart(revision + 1);
  }

  get unservedRevision(): number {
    return this.cohorts.unservedRevision;
  }

  /**
   * Called if the front cohort will read this revision in slices. A large revision is read from the
   * database, and a small one from the log.
   */
  private logUnseen(revision: number, changes: Changes): void {
    if (changes.length > this.limits.liveChangesMax) this.log.restart(revision + 1);
    else this.log.append(revision, this.encode(revision, changes));
    this.parts.wake();
  }

  /** Finds all watchers, or more than can get their events now. */
  private find(changes: Changes): void {
    const { found, foundChange, groups } = this;
    const { index } = this.cohorts.front;
    const { liveDeliveriesMax } = this.limits;
    if (index.size === 0) return;
    for (let i = 0; i < changes.length && found.length <= liveDeliveriesMax; i++) {
      groups.length = 0;
      index.find(keyString(changes.key(i)), groups, liveDeliveriesMax + 1);
      for (const group of groups) group.appendTo(found);
      for (let k = foundChange.length; k < found.length; k++) foundChange.push(i);
    }
  }

  private encode(revision: number, changes: Changes): WatchEvent[] {
    const events: WatchEvent[] = [];
    for (let i = 0; i < changes.length; i++) {
      const key = keyString(changes.key(i));
      const pair = changes.keyValue(i);
      const isDelete = changes.isDelete(i);
      const event = this.encoder.encode(revision, key, isDelete, changes.isCreate(i), pair, 0, pair.length);
      const previous = this.askers > 0 ? changes.previousKeyValue(i) : undefined;
      if (previous !== undefined) event.setPrevious(previous);
      events.push(event);
    }
    return events;
  }

  private deliverToGroup(group: WatcherGroup, revision: number, events: readonly WatchEvent[]): void {
    const { isDelete } = events[0]!;
    let watcher = group.head;
    while (watcher !== undefined) {
      // A watcher leaves the group if its stream does not accept the event.
      const { following }: Watcher = watcher;
      if (wants(watcher, revision, isDelete)) this.deliverOrLag(watcher, revision, events);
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
      if (!wants(watcher, revision, event.isDelete)) continue;
      const list = lists.get(watcher);
      if (list === undefined) lists.set(watcher, [event]);
      else list.push(event);
    }
    for (const [watcher, list] of lists) this.deliverOrLag(watcher, revision, list);
  }

  private deliverOrLag(watcher: Watcher, revision: number, events: readonly WatchEvent[]): void {
    const { stream } = watcher;
    if (stream.closed) return;
    if (stream.blocked) return this.cohorts.park(watcher, revision);
    if (watcher.has(WatchFlag.PREV_KV) && !this.knowPrevious(events)) {
      this.cohorts.fallBehind(watcher, revision);
      return this.parts.wake();
    }
    this.delivery.events(watcher, events, 0, events.length, revision);
    watcher.next = revision + 1;
  }

  private knowPrevious(events: readonly WatchEvent[]): boolean {
    let known = true;
    for (const event of events) known = this.parts.reader.lookUp(event) && known;
    return known;
  }
}
