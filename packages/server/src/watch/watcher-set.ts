/**
 * The watchers of one key or one range in a group. They match the same events, so the group keeps
 * these once for the whole set. When they are sent, each watcher gets the ones that its `next`
 * and its filters allow.
 */

import type { WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag } from "./watcher.ts";

export class WatcherSet {
  head: Watcher | undefined = undefined;
  /** Number of watchers. */
  size = 0;
  /** Number of watchers that requested previous values. */
  prevKvCount = 0;
  /** Events that were read but not sent yet, in order. Undefined if there are none. */
  events: WatchEvent[] | undefined = undefined;
  /** The part of the batch's overflow that contains the events after those. */
  overflowLo = 0;
  overflowHi = 0;
  /** Number of different revisions in `events`. */
  revisions = 0;
  /** Where the sending of `events` continues in the next slice. Undefined: at the head. */
  unsent: Watcher | undefined = undefined;

  get isEmpty(): boolean {
    return this.head === undefined;
  }

  link(watcher: Watcher): void {
    watcher.following = this.head;
    if (this.head !== undefined) this.head.previous = watcher;
    this.head = watcher;
    this.size++;
    if (watcher.has(WatchFlag.PREV_KV)) this.prevKvCount++;
  }

  unlink(watcher: Watcher): void {
    const { following, previous } = watcher;
    if (this.unsent === watcher) this.unsent = following;
    if (following !== undefined) following.previous = previous;
    if (previous !== undefined) previous.following = following;
    else this.head = following;
    watcher.following = undefined;
    watcher.previous = undefined;
    this.size--;
    if (watcher.has(WatchFlag.PREV_KV)) this.prevKvCount--;
  }

  /** Appends the watchers, until `found` has `countMax`. */
  appendTo(found: Watcher[], countMax = Number.POSITIVE_INFINITY): void {
    for (
      let watcher = this.head;
      watcher !== undefined && found.length < countMax;
      watcher = watcher.following
    )
      found.push(watcher);
  }
}
