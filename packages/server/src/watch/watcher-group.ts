/**
 * Watchers that read history together. A group has one position, and one scan for all its
 * watchers. Each watcher gets the events that match its key and its `next`. The synced group is at
 * the end of the history, and gets events when they happen.
 *
 *     position (main, sub): the next record to read. Sub 0: all revisions before `main` are read.
 *
 * Invariants: no watcher needs events before the position, except for those in the batch. A batch
 * is sent only between revisions, and only when the previous values of its events have been looked
 * up, if a watcher requested them.
 */

import { EventBatch } from "./event-batch.ts";
import type { WatchLimits } from "./limits.ts";
import type { WatchEvent } from "./watch-event.ts";
import type { Watcher } from "./watcher.ts";
import { WatcherIndex } from "./watcher-index.ts";

export class WatcherGroup {
  readonly index = new WatcherIndex();
  main: number;
  sub = 0;
  /** Whether it contains watchers whose streams were full. */
  readonly isSlow: boolean;
  readonly batch: EventBatch;
  /** Events in the batch whose previous value must still be looked up. */
  unknown: WatchEvent[] = [];
  /**
   * The last event that was read, if it matches more sets than one slice could add it to, and a
   * watcher of the last set that has it. The position stays inside its revision meanwhile.
   */
  unfinished: { readonly event: WatchEvent; readonly after: Watcher } | undefined = undefined;
  /**
   * After compaction has overtaken the group: the watchers that were not visited yet, and the
   * revision at which the group continues.
   */
  overtaken: { readonly watchers: Watcher[]; readonly revision: number } | undefined = undefined;
  /** Whether the batch is being sent, in slices. Nothing is read meanwhile. */
  isSending = false;
  /** Whether pages are missing. Reading continues when some have arrived. */
  waitsForPages = false;
  /** The fetch that brings them, unless all were requested before. */
  awaitedFetch = 0;
  /** The group has read this many records of its current share. */
  recordsOfShare = 0;

  constructor(main: number, limits: WatchLimits, isSlow = false) {
    this.main = main;
    this.isSlow = isSlow;
    this.batch = new EventBatch(limits, isSlow);
  }

  get isBetweenRevisions(): boolean {
    return this.sub === 0;
  }

  /** Whether everything before the position has been sent. */
  get isClear(): boolean {
    return this.isBetweenRevisions && this.batch.isEmpty && !this.isSending && this.overtaken === undefined;
  }

  /** The watchers have been sent everything before this revision. */
  get sentRevision(): number {
    return Math.min(this.main, this.batch.revision);
  }

  /** The first revision that a watcher still needs from the store. */
  positionOf(watcher: Watcher): number {
    return Math.max(watcher.next, this.main);
  }

  /**
   * Drops what was read but not sent, so that it is read again: another store may have replaced the
   * one from which it came.
   */
  rewind(): void {
    this.main = Math.min(this.main, this.batch.revision);
    this.batch.clear();
    this.unknown = [];
    this.unfinished = undefined;
    this.overtaken = undefined;
    this.isSending = false;
    this.waitsForPages = false;
    this.sub = 0;
  }
}
