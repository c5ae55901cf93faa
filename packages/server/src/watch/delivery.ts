/**
 * Sends responses. Data that a stream does not accept at once waits in its connection's queue, and
 * the stream is blocked meanwhile. Responses with older events are kept small: clients reject large
 * messages, and on a slow connection a large one takes long, so that the client seems dead.
 */

import { switchActivity } from "@etcd-ts/base";
import type { WatchLimits } from "./limits.ts";
import { COPIED_BYTES_MAX, SharedResponse, writeSharedResponse } from "./shared-response.ts";
import type { WatchEvent } from "./watch-event.ts";
import { type HeaderSource, WatchResponse, writeWatchResponse } from "./watch-response.ts";
import { type Watcher, WatchFlag, type WatchId, type WatchStream } from "./watcher.ts";

/**
 * Reading the clock would add a tenth to the cost of a small response, so only one in this many
 * names its stream as the activity. It stands for those that follow.
 */
const RESPONSES_PER_SAMPLE = 16;
const SAMPLED_BYTES_MAX = 4096;

export class Delivery {
  /** Number of events sent since the start. */
  eventsSent = 0;
  /** Number of responses with events. All fragments of a response count as one. */
  responsesSent = 0;
  /** Bytes in the queues of blocked streams. */
  private heldBytes = 0;
  private readonly response: WatchResponse;
  private readonly shared: SharedResponse;
  private readonly fragmentBytes: number;
  private readonly limits: WatchLimits;

  constructor(headers: HeaderSource, fragmentBytes: number, limits: WatchLimits) {
    this.limits = limits;
    this.response = new WatchResponse(headers);
    this.shared = new SharedResponse(headers);
    this.fragmentBytes = fragmentBytes;
  }

  created(stream: WatchStream, id: WatchId, revision: number): void {
    const response = this.response.begin(revision, id);
    response.created = true;
    this.send(stream);
  }

  /** Reports that a watch was not created. */
  rejected(stream: WatchStream, reason: string, revision: number): void {
    const response = this.response.begin(revision, -1);
    response.created = true;
    response.canceled = true;
    response.cancelReason = reason;
    this.send(stream);
  }

  canceled(stream: WatchStream, id: WatchId, revision: number): void {
    this.response.begin(revision, id).canceled = true;
    this.send(stream);
  }

  compacted(watcher: Watcher, compactRevision: number): void {
    const response = this.response.begin(0, watcher.id);
    response.canceled = true;
    response.compactRevision = compactRevision;
    this.send(watcher.stream);
  }

  progress(stream: WatchStream, id: WatchId, revision: number): void {
    this.response.begin(revision, id);
    this.send(stream);
  }

  /**
   * Sends `events[lo, hi)`. They are split if the client requested fragments and they are too large
   * for one response. The caller must restore the activity.
   */
  events(watcher: Watcher, events: readonly WatchEvent[], lo: number, hi: number, revision: number): void {
    for (let i = lo; i < hi; i++) this.eventsSent += events[i]!.count;
    this.responsesSent++;
    watcher.flags &= ~(WatchFlag.QUIET | WatchFlag.FUTURE);
    const { stream } = watcher;
    const withPrevious = watcher.has(WatchFlag.PREV_KV);
    const size = this.shared.prepare(revision, watcher.id, events, lo, hi, withPrevious);
    if (size > SAMPLED_BYTES_MAX || this.responsesSent % RESPONSES_PER_SAMPLE === 0)
      switchActivity(stream.sink);
    if (size >= this.fragmentBytes && hi - lo > 1 && watcher.has(WatchFlag.FRAGMENT)) {
      this.fragments(watcher, events, lo, hi, revision);
    } else {
      const hasRoom = this.sendShared(stream, size);
      if (!hasRoom && !stream.closed) this.onFull(stream);
    }
    // failpoint: beforeSendWatchResponse sleeps failpoints.blockStream(this, stream, ms)
  }

  /** Called when a turn begins, since the contents of the headers may have changed. */
  onTurn(): void {
    this.shared.forget();
  }

  /**
   * Finds the end of the response that starts at `lo`. It lies between two revisions, and after at
   * least one whole revision. A client that accepts fragments gets all events, unless it is slow or
   * much data already waits for clients that do not read.
   */
  endOfResponse(watcher: Watcher, events: readonly WatchEvent[], lo: number): number {
    const takesAll = watcher.has(WatchFlag.FRAGMENT) && !watcher.has(WatchFlag.SLOW);
    if (takesAll && this.heldBytes < this.limits.heldBytesHigh) return events.length;
    const withPrevious = watcher.has(WatchFlag.PREV_KV);
    let bytes = 0;
    let end = lo;
    for (let i = lo; i < events.length; i++) {
      const event = events[i]!;
      if (event.revision !== events[end]!.revision) end = i;
      bytes += event.bytes(withPrevious).length;
      if (bytes > this.limits.responseBytesMax && end > lo) return end;
    }
    return events.length;
  }

  onUnblocked(stream: WatchStream): void {
    this.heldBytes -= stream.heldBytes;
    stream.heldBytes = 0;
    stream.blocked = false;
  }

  /** Each fragment has as many events or blocks as fit, and at least one. */
  private fragments(
    watcher: Watcher,
    events: readonly WatchEvent[],
    lo: number,
    hi: number,
    revision: number,
  ): void {
    const response = this.response.begin(revision, watcher.id);
    response.withPrevious = watcher.has(WatchFlag.PREV_KV);
    response.events = events;
    response.lo = lo;
    response.fragment = true;
    while (response.lo < hi) {
      response.hi = response.lo + 1;
      let size = response.size();
      while (response.hi < hi) {
        const larger = size + events[response.hi]!.bytes(response.withPrevious).length;
        if (larger >= this.fragmentBytes) break;
        size = larger;
        response.hi++;
      }
      response.fragment = response.hi < hi;
      const { stream } = watcher;
      const hasRoom = stream.sink.sendParts(response.toParts());
      if (!hasRoom && !stream.closed) this.onFull(stream);
      response.lo = response.hi;
    }
  }

  private sendShared(stream: WatchStream, size: number): boolean {
    if (size > COPIED_BYTES_MAX) return stream.sink.sendParts(this.shared.toParts());
    return stream.sink.sendInto(size, writeSharedResponse, this.shared);
  }

  private send(stream: WatchStream): void {
    const size = this.response.size();
    const hasRoom = stream.sink.sendInto(size, writeWatchResponse, this.response);
    if (!hasRoom && !stream.closed) this.onFull(stream);
  }

  private onFull(stream: WatchStream): void {
    this.heldBytes -= stream.heldBytes;
    stream.heldBytes = stream.sink.queuedBytes;
    this.heldBytes += stream.heldBytes;
    if (stream.blocked) return;
    stream.blocked = true;
    stream.sink.pause();
  }
}
