/**
 * An event, encoded once and copied into the responses of all watchers that need it.
 *
 *     field 11 of WatchResponse:  5a length · event
 *     event:                      [ 08 01: a delete ] · 12 length · KeyValue
 *                                 · [ 1a length · previous KeyValue ]
 *
 * The KeyValue of a delete consists of the key and its mod revision. The previous value is looked
 * up only if a watcher requested it, and then once for all watchers. Many events share one chunk of
 * memory, a slab, which lives as long as any of its events.
 */

import { sizeOfVarint, writeVarint } from "@etcd-ts/proto";

const TAG_EVENT = 0x5a;
const TAG_TYPE = 0x08;
const TYPE_DELETE = 1;
const TAG_KV = 0x12;
const TAG_PREV_KV = 0x1a;
const TAG_MOD_REVISION = 0x18;

const SLAB_BYTES = 64 * 1024;
/** A larger event gets its own memory. */
const SLAB_SHARE_BYTES_MAX = SLAB_BYTES / 4;

export class WatchEvent {
  readonly revision: number;
  readonly key: string;
  readonly isDelete: boolean;
  /** The whole field without the previous value. */
  readonly plain: Uint8Array;
  /** The whole field with the previous value. Undefined if it was not looked up yet. */
  withPrevious: Uint8Array | undefined;
  /** More than 1 for a block of events (`event-packer.ts`). */
  count = 1;

  constructor(revision: number, key: string, isDelete: boolean, isCreate: boolean, plain: Uint8Array) {
    this.revision = revision;
    this.key = key;
    this.isDelete = isDelete;
    this.plain = plain;
    this.withPrevious = isCreate ? plain : undefined;
  }

  bytes(withPrevious: boolean): Uint8Array {
    return withPrevious ? this.withPrevious! : this.plain;
  }

  /** Sets the previous value. Undefined if there is none, or if it has been compacted. */
  setPrevious(previous: Uint8Array | undefined): void {
    this.withPrevious = previous === undefined ? this.plain : joinPrevious(this.plain, previous);
  }
}

export class EventEncoder {
  private slab: Buffer = Buffer.alloc(0);
  private used = 0;

  /** `source[start, end)` is the whole KeyValue of the event. */
  encode(
    revision: number,
    key: string,
    isDelete: boolean,
    isCreate: boolean,
    source: Uint8Array,
    start: number,
    end: number,
  ): WatchEvent {
    const length = end - start;
    const position = this.begin(isDelete, length);
    this.slab.set(start === 0 && end === source.length ? source : source.subarray(start, end), position);
    return new WatchEvent(revision, key, isDelete, isCreate, this.finish(position + length));
  }

  /** Encodes a delete from its record, `source[start, end)`, which contains only the key. */
  encodeTombstone(revision: number, key: string, source: Uint8Array, start: number, end: number): WatchEvent {
    const position = this.begin(true, end - start + 1 + sizeOfVarint(revision));
    this.slab.set(source.subarray(start, end), position);
    const modAt = position + end - start;
    this.slab[modAt] = TAG_MOD_REVISION;
    return new WatchEvent(
      revision,
      key,
      true,
      false,
      this.finish(writeVarint(this.slab, modAt + 1, revision)),
    );
  }

  /**
   * Writes everything before the KeyValue, which has `length` bytes. Returns the position of the
   * KeyValue.
   */
  private begin(isDelete: boolean, length: number): number {
    const body = (isDelete ? 2 : 0) + 1 + sizeOfVarint(length) + length;
    this.reserve(1 + sizeOfVarint(body) + body);
    const { slab } = this;
    let position = this.used;
    slab[position++] = TAG_EVENT;
    position = writeVarint(slab, position, body);
    if (isDelete) {
      slab[position++] = TAG_TYPE;
      slab[position++] = TYPE_DELETE;
    }
    slab[position++] = TAG_KV;
    return writeVarint(slab, position, length);
  }

  private finish(end: number): Uint8Array {
    const bytes = this.slab.subarray(this.used, end);
    this.used = end;
    return bytes;
  }

  private reserve(size: number): void {
    if (this.used + size <= this.slab.length) return;
    this.slab = Buffer.allocUnsafeSlow(size > SLAB_SHARE_BYTES_MAX ? size : SLAB_BYTES);
    this.used = 0;
  }
}

let joinedSlab = Buffer.alloc(0);
let joinedUsed = 0;

/** New memory for each small event would cost more than the rest of its delivery. */
function allocateJoined(size: number): Uint8Array {
  if (size > SLAB_SHARE_BYTES_MAX) return Buffer.allocUnsafeSlow(size);
  if (joinedUsed + size > joinedSlab.length) {
    joinedSlab = Buffer.allocUnsafeSlow(SLAB_BYTES);
    joinedUsed = 0;
  }
  joinedUsed += size;
  return joinedSlab.subarray(joinedUsed - size, joinedUsed);
}

function joinPrevious(plain: Uint8Array, previous: Uint8Array): Uint8Array {
  let bodyStart = 1;
  while ((plain[bodyStart] as number) >= 0x80) bodyStart++;
  bodyStart++;
  const body = plain.length - bodyStart + 1 + sizeOfVarint(previous.length) + previous.length;
  const size = 1 + sizeOfVarint(body) + body;
  const bytes = allocateJoined(size);
  bytes[0] = TAG_EVENT;
  let position = writeVarint(bytes, 1, body);
  bytes.set(plain.subarray(bodyStart), position);
  position += plain.length - bodyStart;
  bytes[position++] = TAG_PREV_KV;
  bytes.set(previous, writeVarint(bytes, position, previous.length));
  return bytes;
}
