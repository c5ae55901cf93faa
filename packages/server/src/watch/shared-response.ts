/**
 * A `WatchResponse` with events that many watchers of a key receive. The bytes are the same for
 * all, except for the watch id.
 *
 *     1 header · [ 2 watch_id ] · 11 events …
 *
 * For the first watcher of some events the response is assembled from its parts. For the second one
 * the whole is kept, and then each further watcher costs one copy and the id. It is kept until
 * other events are sent, or until {@link forget}, because the header contains the term. A large
 * response is sent in parts: a head for each watcher, and the events for all of them.
 */

import type { WatchEvent } from "./watch-event.ts";
import { copy, type HeaderSource, idSize, partsOf, TAG_WATCH_ID, writeId } from "./watch-response.ts";
import type { WatchId } from "./watcher.ts";

/** Larger responses are not copied for each watcher: they share the memory of the events. */
export const COPIED_BYTES_MAX = 512 * 1024;
const SPACE_BYTES = 4096;

const NO_EVENTS: readonly WatchEvent[] = [];

export class SharedResponse {
  // The current events.
  private events = NO_EVENTS;
  private lo = 0;
  private hi = 0;
  private withPrevious = false;
  private revision = -1;
  /** Size of header and events. */
  private bodyBytes = 0;
  private headerBytes = 0;
  // The watch that gets the response.
  private watchId: WatchId = 0;
  /** Size of tag and id; 0 if the id is left out. */
  private idBytes = 0;
  /**
   * The whole response with an id of `keptIdBytes`. Undefined if only one watcher has needed it.
   */
  private kept: Uint8Array | undefined = undefined;
  private keptIdBytes = -1;
  /** The events of a large response. Undefined until it is sent. */
  private parts: readonly Uint8Array[] | undefined = undefined;
  /** Memory for short kept responses. */
  private readonly space = new Uint8Array(SPACE_BYTES);

  constructor(private readonly headers: HeaderSource) {}

  /** Prepares a response with `events[lo, hi)` for this watch. Returns its size. */
  prepare(
    revision: number,
    watchId: WatchId,
    events: readonly WatchEvent[],
    lo: number,
    hi: number,
    withPrevious: boolean,
  ): number {
    const idBytes = watchId === 0 ? 0 : 1 + idSize(watchId);
    this.watchId = watchId;
    this.idBytes = idBytes;
    if (!this.isRun(revision, events, lo, hi, withPrevious)) {
      this.begin(revision, events, lo, hi, withPrevious);
    } else if (idBytes !== this.keptIdBytes && this.isWorthKeeping) {
      this.keep();
    }
    return this.bodyBytes + idBytes;
  }

  /** Must be called after {@link prepare}. */
  writeTo(target: Uint8Array, position: number): number {
    const { kept, idBytes } = this;
    if (kept === undefined || this.keptIdBytes !== idBytes) return this.assemble(target, position);
    target.set(kept, position);
    if (idBytes > 0) writeId(target, position + this.headerBytes + 1, this.watchId);
    return position + kept.length;
  }

  /** Must be called after {@link prepare}. The parts must not be changed. */
  toParts(): readonly Uint8Array[] {
    const head = new Uint8Array(this.headerBytes + this.idBytes);
    this.writeHead(head, 0);
    this.parts ??= partsOf(this.events, this.lo, this.hi, this.withPrevious);
    return [head, ...this.parts];
  }

  /** The next response is assembled again. */
  forget(): void {
    this.events = NO_EVENTS;
    this.revision = -1;
    this.dropKept();
  }

  /** Large events are copied as fast one by one, and keeping them would need new memory. */
  private get isWorthKeeping(): boolean {
    return this.bodyBytes <= Math.min(COPIED_BYTES_MAX, (this.hi - this.lo) * SPACE_BYTES);
  }

  private isRun(
    revision: number,
    events: readonly WatchEvent[],
    lo: number,
    hi: number,
    withPrevious: boolean,
  ): boolean {
    if (revision !== this.revision || withPrevious !== this.withPrevious) return false;
    if (events === this.events) return lo === this.lo && hi === this.hi;
    return hi - lo === this.hi - this.lo && this.equalsRun(events, lo, hi);
  }

  /** Whether the events are the same objects as the current ones. */
  private equalsRun(events: readonly WatchEvent[], lo: number, hi: number): boolean {
    const shift = this.lo - lo;
    for (let i = lo; i < hi; i++) if (events[i] !== this.events[i + shift]) return false;
    return true;
  }

  private begin(
    revision: number,
    events: readonly WatchEvent[],
    lo: number,
    hi: number,
    withPrevious: boolean,
  ): void {
    this.revision = revision;
    this.events = events;
    this.lo = lo;
    this.hi = hi;
    this.withPrevious = withPrevious;
    this.headerBytes = this.headers.headerSize(revision);
    let size = this.headerBytes;
    for (let i = lo; i < hi; i++) size += events[i]!.bytes(withPrevious).length;
    this.bodyBytes = size;
    this.dropKept();
  }

  private dropKept(): void {
    this.kept = undefined;
    this.keptIdBytes = -1;
    this.parts = undefined;
  }

  private keep(): void {
    const size = this.bodyBytes + this.idBytes;
    this.kept = size <= this.space.length ? this.space.subarray(0, size) : new Uint8Array(size);
    this.keptIdBytes = this.idBytes;
    this.assemble(this.kept, 0);
  }

  private assemble(target: Uint8Array, position: number): number {
    return this.writeEvents(target, this.writeHead(target, position));
  }

  private writeHead(target: Uint8Array, position: number): number {
    position = this.headers.writeHeader(target, position, this.revision);
    if (this.idBytes === 0) return position;
    target[position++] = TAG_WATCH_ID;
    return writeId(target, position, this.watchId);
  }

  private writeEvents(target: Uint8Array, position: number): number {
    for (let i = this.lo; i < this.hi; i++) {
      position = copy(target, position, this.events[i]!.bytes(this.withPrevious));
    }
    return position;
  }
}

/** Adapts `writeTo` to the signature that the gRPC engine needs. */
export function writeSharedResponse(response: SharedResponse, target: Uint8Array, position: number): number {
  return response.writeTo(target, position);
}
