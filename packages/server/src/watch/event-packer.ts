/**
 * Joins the adjacent events of a revision into blocks. A revision is sent in one turn, and it can
 * have millions of events. Packing them is done in slices; sending then visits only the blocks, and
 * copies none of them.
 *
 * A block is a {@link WatchEvent}. Its events have one revision and one type, so a watcher's
 * position and filters apply to all of them alike.
 */

import { WatchEvent } from "./watch-event.ts";
import { joinEvents, SHARED_BYTES_MIN } from "./watch-response.ts";

/** A block ends when it has this many bytes. */
const BLOCK_BYTES = 2 * SHARED_BYTES_MIN;

export class EventPacker {
  /** Bytes that were copied so far. */
  copiedBytes = 0;
  private readonly packed: WatchEvent[] = [];
  /** The events of the next block. */
  private open: WatchEvent[] = [];
  private openBytes = 0;

  /** `withPrevious`: whether a watcher needs the previous values. */
  constructor(private readonly withPrevious: boolean) {}

  add(event: WatchEvent): void {
    const { length } = (this.withPrevious && event.withPrevious) || event.plain;
    const first = this.open[0];
    const isAlike = first?.revision === event.revision && first.isDelete === event.isDelete;
    if (!isAlike || length >= BLOCK_BYTES || this.openBytes >= BLOCK_BYTES) this.endBlock();
    this.open.push(event);
    this.openBytes += length;
  }

  finish(): WatchEvent[] {
    this.endBlock();
    return this.packed;
  }

  private endBlock(): void {
    const { open } = this;
    if (open.length === 0) return;
    this.packed.push(open.length === 1 ? open[0]! : this.blockOf(open));
    this.open = [];
    this.openBytes = 0;
  }

  private blockOf(events: readonly WatchEvent[]): WatchEvent {
    const { revision, key, isDelete } = events[0]!;
    const block = new WatchEvent(revision, key, isDelete, false, this.join(events, false));
    block.count = events.length;
    // They were not looked up for revisions before the start of the watchers that need them.
    if (this.withPrevious && events.every((event) => event.withPrevious !== undefined))
      block.withPrevious = this.join(events, true);
    return block;
  }

  private join(events: readonly WatchEvent[], withPrevious: boolean): Uint8Array {
    const bytes = joinEvents(events, 0, events.length, withPrevious);
    this.copiedBytes += bytes.length;
    return bytes;
  }
}
