/**
 * Writes frames into a connection's output buffer. It knows frame formats and header compression
 * but not flow control: the caller makes sure that the frame may be sent.
 */

import { SpareBuffers } from "@etcd-ts/base";
import { LONG_TURN_BYTES_MAX } from "../limits.ts";
import {
  type ErrorCode,
  Flag,
  FRAME_HEADER_BYTES,
  FrameType,
  MAX_FRAME_BYTES,
  writeFrameHeader,
  writeFrameLength,
  writeUint32,
} from "./frame.ts";
import { fieldBytesMax, HpackEncoder } from "./hpack-encoder.ts";

/** Space that the frame of a `HeadersTemplate` may need, even when it is not compressed yet. */
export const TEMPLATE_BYTES_MAX = 96;

const NO_FRAME = Buffer.alloc(0);

export class FrameWriter {
  readonly out = new OutputBuffer();
  readonly encoder = new HpackEncoder();
  /** Counts HEADERS and DATA frames, the only ones that advance the peer's calls. */
  progress = 0;
  /** Where the last DATA frame begins and ends. The end is -1 if nothing can join the frame. */
  private openDataStart = 0;
  private openDataEnd = -1;
  private openDataStream = 0;

  /**
   * Reserves space for DATA of at most one frame, and returns its position. The data joins the
   * frame just before if that belongs to the same stream and has space.
   */
  shortData(streamId: number, length: number): number {
    this.progress++;
    const { out } = this;
    out.ensure(FRAME_HEADER_BYTES + length);
    let position = out.length;
    const joined = position - this.openDataStart - FRAME_HEADER_BYTES + length;
    if (this.openDataEnd === position && this.openDataStream === streamId && joined <= MAX_FRAME_BYTES) {
      writeFrameLength(out.bytes, this.openDataStart, joined);
    } else {
      this.openDataStream = streamId;
      this.openDataStart = position;
      position = writeFrameHeader(out.bytes, position, length, FrameType.DATA, 0, streamId);
    }
    out.length = position + length;
    this.openDataEnd = out.length;
    return position;
  }

  /**
   * Writes the header of a DATA frame; the caller puts `length` bytes behind it. Returns their
   * position.
   */
  dataHeader(streamId: number, length: number, endStream: boolean): number {
    this.progress++;
    return this.frame(length, FrameType.DATA, endStream ? Flag.END_STREAM : 0, streamId);
  }

  /**
   * Like `headers`, for a request. Returns the block if `repeatHeaders` can send it again, which
   * holds until the encoder's table changes.
   */
  requestHeaders(streamId: number, fields: readonly string[], indexedFields: number): Uint8Array | undefined {
    const { out, encoder } = this;
    const { settled } = encoder;
    const { generation } = encoder.table;
    const length = this.headers(streamId, fields, false, indexedFields);
    if (!settled || generation !== encoder.table.generation || length > MAX_FRAME_BYTES) return undefined;
    return Buffer.from(out.bytes.subarray(out.length - length, out.length));
  }

  repeatHeaders(streamId: number, block: Uint8Array): void {
    this.progress++;
    const position = this.frame(block.length, FrameType.HEADERS, Flag.END_HEADERS, streamId);
    this.out.bytes.set(block, position);
  }

  /** The first `indexedFields` fields enter the dynamic table. Returns the length of the block. */
  headers(streamId: number, fields: readonly string[], endStream: boolean, indexedFields = 0): number {
    this.progress++;
    const { out, encoder } = this;
    let size = FRAME_HEADER_BYTES + 16;
    for (let i = 0; i < fields.length; i += 2) size += fieldBytesMax(fields[i]!, fields[i + 1]!);
    out.ensure(size);
    const start = out.length;
    let end = encoder.begin(out.bytes, start + FRAME_HEADER_BYTES);
    for (let i = 0; i < fields.length; i += 2) {
      end = encoder.field(out.bytes, end, fields[i]!, fields[i + 1]!, i < 2 * indexedFields);
    }
    const length = end - start - FRAME_HEADER_BYTES;
    const endFlag = endStream ? Flag.END_STREAM : 0;
    if (length > MAX_FRAME_BYTES) {
      this.longHeaders(streamId, start + FRAME_HEADER_BYTES, end, endFlag);
      return length;
    }
    writeFrameHeader(out.bytes, start, length, FrameType.HEADERS, Flag.END_HEADERS | endFlag, streamId);
    out.length = end;
    return length;
  }

  /** Writes a block that needs several frames: HEADERS first, then CONTINUATION. */
  private longHeaders(streamId: number, start: number, end: number, endFlag: number): void {
    const { out } = this;
    const block = Buffer.from(out.bytes.subarray(start, end));
    for (let at = 0; at < block.length; at += MAX_FRAME_BYTES) {
      const chunk = block.subarray(at, at + MAX_FRAME_BYTES);
      const last = at + chunk.length === block.length ? Flag.END_HEADERS : 0;
      const position =
        at === 0
          ? this.frame(chunk.length, FrameType.HEADERS, last | endFlag, streamId)
          : this.frame(chunk.length, FrameType.CONTINUATION, last, streamId);
      chunk.copy(out.bytes, position);
    }
  }

  template(template: HeadersTemplate, streamId: number): void {
    this.progress++;
    const { out } = this;
    out.ensure(TEMPLATE_BYTES_MAX);
    out.length = template.put(this.encoder, out.bytes, out.length, streamId);
  }

  resetStream(streamId: number, code: ErrorCode): void {
    const position = this.frame(4, FrameType.RST_STREAM, 0, streamId);
    writeUint32(this.out.bytes, position, code);
  }

  windowUpdate(streamId: number, increment: number): void {
    const position = this.frame(4, FrameType.WINDOW_UPDATE, 0, streamId);
    writeUint32(this.out.bytes, position, increment);
  }

  settings(settings: readonly (readonly [id: number, value: number])[]): void {
    let position = this.frame(settings.length * 6, FrameType.SETTINGS, 0, 0);
    for (const [id, value] of settings) {
      this.out.bytes[position] = id >>> 8;
      this.out.bytes[position + 1] = id;
      writeUint32(this.out.bytes, position + 2, value);
      position += 6;
    }
  }

  settingsAck(): void {
    this.frame(0, FrameType.SETTINGS, Flag.ACK, 0);
  }

  ping(payload: Uint8Array, start: number, ack: boolean): void {
    const position = this.frame(8, FrameType.PING, ack ? Flag.ACK : 0, 0);
    for (let i = 0; i < 8; i++) this.out.bytes[position + i] = payload[start + i]!;
  }

  goAway(lastStreamId: number, code: ErrorCode, debug: string): void {
    const position = this.frame(8 + debug.length, FrameType.GOAWAY, 0, 0);
    writeUint32(this.out.bytes, position, lastStreamId);
    writeUint32(this.out.bytes, position + 4, code);
    this.out.bytes.write(debug, position + 8, "latin1");
  }

  /** Returns the output and starts a new one. */
  take(): Buffer {
    this.openDataEnd = -1;
    return this.out.take();
  }

  private frame(length: number, type: number, flags: number, streamId: number): number {
    this.out.ensure(length + FRAME_HEADER_BYTES);
    const position = writeFrameHeader(this.out.bytes, this.out.length, length, type, flags, streamId);
    this.out.length = position + length;
    return position;
  }
}

/**
 * A HEADERS frame that is sent again and again; only the stream number differs. Its bytes are kept
 * as soon as encoding it no longer changes the encoder's table, which is usually the second time.
 */
export class HeadersTemplate {
  private frame: Buffer = NO_FRAME;
  /** The encoder's generation for which `frame` is valid. */
  private generation = -1;

  constructor(
    private readonly flags: number,
    private readonly fields: readonly (readonly [name: string, value: string])[],
  ) {}

  /** Writes at most TEMPLATE_BYTES_MAX. Returns the position behind. */
  put(encoder: HpackEncoder, bytes: Buffer, position: number, streamId: number): number {
    const { generation } = encoder.table;
    if (this.generation !== generation || !encoder.settled)
      return this.encode(encoder, bytes, position, streamId);
    const { frame } = this;
    for (let i = 0; i < frame.length; i++) bytes[position + i] = frame[i]!;
    writeUint32(bytes, position + 5, streamId);
    return position + frame.length;
  }

  private encode(encoder: HpackEncoder, bytes: Buffer, position: number, streamId: number): number {
    const { generation } = encoder.table;
    const start = position + FRAME_HEADER_BYTES;
    let end = encoder.begin(bytes, start);
    const resized = end > start;
    for (const [name, value] of this.fields) end = encoder.field(bytes, end, name, value, true);
    writeFrameHeader(bytes, position, end - start, FrameType.HEADERS, this.flags, streamId);
    if (encoder.table.generation === generation && !resized) {
      this.frame = Buffer.from(bytes.subarray(position, end));
      this.generation = generation;
    }
    return end;
  }
}

const SMALL_BYTES = 65_536;
/**
 * A turn rarely writes more than this: it exceeds its limit by one frame or header block at most.
 */
const LARGE_BYTES = 1_048_576;
/** Long turns write more. */
const HUGE_BYTES = LONG_TURN_BYTES_MAX + SMALL_BYTES;
const SMALL_KEPT_MAX = 256;
const LARGE_KEPT_MAX = 64;

const EMPTY = Buffer.alloc(0);
const small: Buffer[] = [];
/** Held weakly, so that a garbage collection after a burst frees them. */
const large: WeakRef<Buffer>[] = [];
const huge = new SpareBuffers<Buffer>(8 * HUGE_BYTES);

export function recycle(buffer: Buffer): void {
  if (buffer.length === SMALL_BYTES && small.length < SMALL_KEPT_MAX) small.push(buffer);
  else if (buffer.length === LARGE_BYTES && large.length < LARGE_KEPT_MAX) large.push(new WeakRef(buffer));
  else if (buffer.length === HUGE_BYTES) huge.give(buffer);
}

function bufferFor(count: number): Buffer {
  if (count <= SMALL_BYTES) return small.pop() ?? Buffer.allocUnsafeSlow(SMALL_BYTES);
  if (count <= LARGE_BYTES) return large.pop()?.deref() ?? Buffer.allocUnsafeSlow(LARGE_BYTES);
  if (count <= HUGE_BYTES) return huge.take(HUGE_BYTES) ?? Buffer.allocUnsafeSlow(HUGE_BYTES);
  return Buffer.allocUnsafeSlow(count * 2);
}

/**
 * The output of a connection in one turn: one buffer, into which frames are encoded in place.
 * Buffers have three sizes and come from pools that all connections share. They return there once the
 * socket has accepted them, so an idle connection holds none.
 */
class OutputBuffer {
  bytes: Buffer = EMPTY;
  /** Number of bytes in use. */
  length = 0;

  /** Makes space for `count` more bytes. The caller writes them at `length` and then moves it. */
  ensure(count: number): void {
    if (this.length + count > this.bytes.length) this.grow(this.length + count);
  }

  /** Returns the buffer. The caller passes it to `recycle` when nobody reads it any more. */
  take(): Buffer {
    const taken = this.bytes;
    this.bytes = EMPTY;
    this.length = 0;
    return taken;
  }

  private grow(needed: number): void {
    const larger = bufferFor(needed);
    this.bytes.copy(larger, 0, 0, this.length);
    recycle(this.bytes);
    this.bytes = larger;
  }
}
