/**
 * The events of recent revisions, in memory, for watchers that are a little behind. It is a cache:
 * older events are read from the database.
 *
 * Invariant: it contains all events of all revisions from `completeFrom` to the last one that was
 * appended. If no watcher needs a revision, that revision is not stored, and all earlier ones are
 * dropped.
 */

import { assert } from "@etcd-ts/base";
import type { WatchEvent } from "./watch-event.ts";

/** Memory of an event in addition to its bytes, and of a revision. */
const EVENT_OVERHEAD_BYTES = 250;

export class EventLog {
  /** The first revision in the log. */
  completeFrom: number;
  private revisions: (readonly WatchEvent[])[] = [];
  /** The memory of each revision when it was appended. */
  private sizes: number[] = [];
  /** Index of the first revision that has not been dropped. */
  private head = 0;
  private bytes = 0;

  constructor(
    firstRevision: number,
    private readonly bytesMax: () => number,
  ) {
    this.completeFrom = firstRevision;
  }

  append(revision: number, events: readonly WatchEvent[]): void {
    assert(
      revision === this.completeFrom + this.revisions.length - this.head,
      "revisions are logged one by one",
    );
    this.revisions.push(events);
    const size = sizeInMemory(events);
    this.sizes.push(size);
    this.bytes += size;
    const bytesMax = this.bytesMax();
    while (this.bytes > bytesMax && this.revisions.length - this.head > 1) this.dropFirst();
  }

  /** Drops everything. The next revision will be `revision`. */
  restart(revision: number): void {
    if (this.revisions.length > 0) {
      this.revisions = [];
      this.sizes = [];
      this.head = 0;
      this.bytes = 0;
    }
    this.completeFrom = revision;
  }

  /** Drops the revisions before this one. */
  dropBefore(revision: number): void {
    while (this.completeFrom < revision && this.head < this.revisions.length) this.dropFirst();
  }

  /** The events of a revision, which must be at or after {@link completeFrom}. */
  at(revision: number): readonly WatchEvent[] {
    const events = this.revisions[this.head + revision - this.completeFrom];
    assert(events !== undefined, "the revision is in the log");
    return events;
  }

  private dropFirst(): void {
    this.bytes -= this.sizes[this.head]!;
    this.revisions[this.head++] = NO_EVENTS;
    this.completeFrom++;
    if (this.head < 1024 || this.head * 2 < this.revisions.length) return;
    this.revisions = this.revisions.slice(this.head);
    this.sizes = this.sizes.slice(this.head);
    this.head = 0;
  }
}

const NO_EVENTS: readonly WatchEvent[] = [];

function sizeInMemory(events: readonly WatchEvent[]): number {
  let bytes = EVENT_OVERHEAD_BYTES;
  for (const { plain, withPrevious = plain } of events)
    bytes += plain.length + (withPrevious === plain ? 0 : withPrevious.length) + EVENT_OVERHEAD_BYTES;
  return bytes;
}
