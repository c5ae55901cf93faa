/**
 * An outgoing `WatchResponse`. One object is filled, measured, written into the connection's output
 * and reused. A response needs no allocation; its events are copied from their encoded form.
 *
 *     1 header · 2 watch_id · 3 created · 4 canceled · 5 compact_revision · 6 cancel_reason
 *     7 fragment · 11 events
 */

import {
  sizeOfBigVarint,
  sizeOfString,
  sizeOfVarint,
  writeBigVarint,
  writeString,
  writeVarint,
} from "@etcd-ts/proto";
import type { WatchEvent } from "./watch-event.ts";
import type { WatchId } from "./watcher.ts";

export const TAG_WATCH_ID = 0x10;
const TAG_CREATED = 0x18;
const TAG_CANCELED = 0x20;
const TAG_COMPACT_REVISION = 0x28;
const TAG_CANCEL_REASON = 0x32;
const TAG_FRAGMENT = 0x38;
/** Shorter chunks are copied with a loop, which is faster than a native call. */
const COPY_LOOP_MAX = 32;

/** An event of this size is queued without a copy. */
export const SHARED_BYTES_MIN = 32 * 1024;

/** The store provides the header: field 1, with this revision and the current term. */
export interface HeaderSource {
  headerSize(revision: number): number;
  writeHeader(target: Uint8Array, position: number, revision: number): number;
}

const NO_EVENTS: readonly WatchEvent[] = [];

export class WatchResponse {
  revision = 0;
  watchId: WatchId = 0;
  created = false;
  canceled = false;
  compactRevision = 0;
  cancelReason = "";
  fragment = false;
  /** The response contains `events[lo, hi)`. */
  events: readonly WatchEvent[] = NO_EVENTS;
  lo = 0;
  hi = 0;
  withPrevious = false;
  constructor(private readonly headers: HeaderSource) {}

  /** Sets header and id, and clears all other fields. */
  begin(revision: number, watchId: WatchId): this {
    this.revision = revision;
    this.watchId = watchId;
    this.created = false;
    this.canceled = false;
    this.compactRevision = 0;
    this.cancelReason = "";
    this.fragment = false;
    this.events = NO_EVENTS;
    this.lo = 0;
    this.hi = 0;
    return this;
  }

  size(): number {
    let size = this.headers.headerSize(this.revision);
    if (this.watchId !== 0) size += 1 + idSize(this.watchId);
    if (this.created) size += 2;
    if (this.canceled) size += 2;
    if (this.compactRevision !== 0) size += 1 + sizeOfVarint(this.compactRevision);
    if (this.cancelReason !== "") size += 1 + sizeOfString(this.cancelReason);
    if (this.fragment) size += 2;
    return size + this.sizeOfEvents();
  }

  writeTo(target: Uint8Array, position: number): number {
    position = this.headers.writeHeader(target, position, this.revision);
    if (this.watchId !== 0) {
      target[position++] = TAG_WATCH_ID;
      position = writeId(target, position, this.watchId);
    }
    if (this.created) position = writeTrue(target, position, TAG_CREATED);
    if (this.canceled) position = writeTrue(target, position, TAG_CANCELED);
    if (this.compactRevision !== 0) {
      target[position++] = TAG_COMPACT_REVISION;
      position = writeVarint(target, position, this.compactRevision);
    }
    if (this.cancelReason !== "") {
      target[position++] = TAG_CANCEL_REASON;
      position = writeString(target, position, this.cancelReason);
    }
    if (this.fragment) position = writeTrue(target, position, TAG_FRAGMENT);
    for (let i = this.lo; i < this.hi; i++) {
      position = copy(target, position, this.events[i]!.bytes(this.withPrevious));
    }
    return position;
  }

  /** Returns the same bytes as {@link writeTo}. They must not be changed. */
  toParts(): Uint8Array[] {
    const { events, lo, hi } = this;
    this.hi = lo;
    const head = new Uint8Array(this.size());
    this.writeTo(head, 0);
    this.hi = hi;
    return [head, ...partsOf(events, lo, hi, this.withPrevious)];
  }

  private sizeOfEvents(): number {
    let size = 0;
    for (let i = this.lo; i < this.hi; i++) size += this.events[i]!.bytes(this.withPrevious).length;
    return size;
  }
}

/** Adapts `writeTo` to the signature that the gRPC engine needs. */
export function writeWatchResponse(response: WatchResponse, target: Uint8Array, position: number): number {
  return response.writeTo(target, position);
}

/** The bytes of `events[lo, hi)`. Only small events are copied. */
export function partsOf(
  events: readonly WatchEvent[],
  lo: number,
  hi: number,
  withPrevious: boolean,
): Uint8Array[] {
  const parts: Uint8Array[] = [];
  let from = lo;
  for (let i = lo; i < hi; i++) {
    const bytes = events[i]!.bytes(withPrevious);
    if (bytes.length < SHARED_BYTES_MIN) continue;
    if (from < i) parts.push(joinEvents(events, from, i, withPrevious));
    parts.push(bytes);
    from = i + 1;
  }
  if (from < hi) parts.push(joinEvents(events, from, hi, withPrevious));
  return parts;
}

export function joinEvents(
  events: readonly WatchEvent[],
  lo: number,
  hi: number,
  withPrevious: boolean,
): Uint8Array {
  let size = 0;
  for (let i = lo; i < hi; i++) size += events[i]!.bytes(withPrevious).length;
  const joined = Buffer.allocUnsafeSlow(size);
  for (let i = lo, position = 0; i < hi; i++)
    position = copy(joined, position, events[i]!.bytes(withPrevious));
  return joined;
}

export function copy(target: Uint8Array, position: number, bytes: Uint8Array): number {
  const length = bytes.length;
  if (length > COPY_LOOP_MAX) target.set(bytes, position);
  else for (let i = 0; i < length; i++) target[position + i] = bytes[i] as number;
  return position + length;
}

function writeTrue(target: Uint8Array, position: number, tag: number): number {
  target[position++] = tag;
  target[position++] = 1;
  return position;
}

export function idSize(id: WatchId): number {
  return typeof id === "number" ? sizeOfVarint(id) : sizeOfBigVarint(id);
}

export function writeId(target: Uint8Array, position: number, id: WatchId): number {
  return typeof id === "number" ? writeVarint(target, position, id) : writeBigVarint(target, position, id);
}
