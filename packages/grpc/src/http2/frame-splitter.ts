/**
 * Cuts the byte stream of a connection into frames. A frame that lies whole in a chunk is delivered
 * in place. Only one that spans chunks is copied, into a buffer of its own size. Buffers are never
 * changed after they were delivered.
 *
 * The sink can stop between frames by returning false: the rest of the chunk waits for `resume`.
 */

import { FRAME_HEADER_BYTES, Frame, MAX_FRAME_BYTES, readUint24 } from "./frame.ts";

export interface FrameSink {
  /** Receives a whole frame, which is valid until this returns. Return false to stop. */
  onFrame(frame: Frame): boolean;
  /** Whether a long frame of this type has to wait for `resume`. */
  defers(type: number): boolean;
  /** A frame header announced more than MAX_FRAME_BYTES. No more frames will be delivered. */
  onOversizedFrame(length: number): void;
}

const NOTHING = Buffer.alloc(0);
/** Shorter frames never wait before they are delivered. */
const LONG_FRAME_BYTES = 1024;
/** Position of the type in a frame's header. */
const TYPE = 3;

export class FrameSplitter {
  private readonly frame = new Frame();
  /**
   * The incomplete frame: its first `partialLength` bytes. The buffer has the size of the frame
   * once that is known.
   */
  private partial: Buffer = NOTHING;
  private partialLength = 0;
  /** Chunks that wait because the sink stopped. */
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;
  private stopped = false;
  private closed = false;

  constructor(private readonly sink: FrameSink) {}

  get heldBytes(): number {
    return this.partial.length + this.waitingBytes;
  }

  push(chunk: Buffer): void {
    if (this.closed) return;
    if (!this.stopped) return this.split(chunk);
    this.waiting.push(chunk);
    this.waitingBytes += chunk.length;
  }

  /** Further chunks wait for `resume`. */
  stop(): void {
    this.stopped = true;
  }

  /** Continues after a stop. */
  resume(): void {
    this.stopped = this.closed;
    while (!this.stopped) {
      const chunk = this.waiting.shift();
      if (chunk === undefined) return;
      this.waitingBytes -= chunk.length;
      this.split(chunk);
    }
  }

  /** Drops everything. No frames will be delivered any more. */
  close(): void {
    this.closed = true;
    this.stopped = true;
    this.waiting.length = 0;
    this.waitingBytes = 0;
    this.partial = NOTHING;
    this.partialLength = 0;
  }

  private split(chunk: Buffer): void {
    if (this.partial.length > LONG_FRAME_BYTES && this.sink.defers(this.partial[TYPE]!)) {
      return this.stopAt(chunk, 0);
    }
    let position = this.partialLength > 0 ? this.completePartial(chunk) : 0;
    while (!this.stopped && chunk.length - position >= FRAME_HEADER_BYTES) {
      const length = readUint24(chunk, position);
      if (length > MAX_FRAME_BYTES) {
        this.oversized(length);
        return;
      }
      const end = position + FRAME_HEADER_BYTES + length;
      if (end > chunk.length) break;
      if (length > LONG_FRAME_BYTES && this.sink.defers(chunk[position + TYPE]!)) {
        return this.stopAt(chunk, position);
      }
      this.deliver(chunk, position, length);
      position = end;
    }
    this.frame.clear();
    if (position >= chunk.length || this.closed) return;
    if (this.stopped) this.stopAt(chunk, position);
    else this.keep(chunk, position);
  }

  private stopAt(chunk: Buffer, position: number): void {
    this.stopped = true;
    this.waiting.unshift(chunk.subarray(position));
    this.waitingBytes += chunk.length - position;
  }

  private deliver(bytes: Buffer, position: number, length: number): void {
    this.frame.read(bytes, position, length);
    if (!this.sink.onFrame(this.frame)) this.stopped = true;
  }

  private keep(chunk: Buffer, position: number): void {
    this.partialLength = chunk.length - position;
    const size =
      this.partialLength < FRAME_HEADER_BYTES
        ? FRAME_HEADER_BYTES
        : FRAME_HEADER_BYTES + readUint24(chunk, position);
    this.partial = Buffer.allocUnsafe(size);
    chunk.copy(this.partial, 0, position);
  }

  /** Returns how many bytes of the chunk belonged to the incomplete frame. */
  private completePartial(chunk: Buffer): number {
    let position = 0;
    if (this.partialLength < FRAME_HEADER_BYTES) {
      position = this.fill(chunk, 0, FRAME_HEADER_BYTES);
      if (this.partialLength < FRAME_HEADER_BYTES) return position;
      const length = readUint24(this.partial, 0);
      if (length > MAX_FRAME_BYTES) {
        this.oversized(length);
        return chunk.length;
      }
      const whole = Buffer.allocUnsafe(FRAME_HEADER_BYTES + length);
      this.partial.copy(whole, 0, 0, FRAME_HEADER_BYTES);
      this.partial = whole;
    }
    position = this.fill(chunk, position, this.partial.length);
    if (this.partialLength < this.partial.length) return position;
    const frame = this.partial;
    this.partial = NOTHING;
    this.partialLength = 0;
    this.deliver(frame, 0, frame.length - FRAME_HEADER_BYTES);
    return position;
  }

  private fill(chunk: Buffer, position: number, until: number): number {
    const count = Math.min(chunk.length - position, until - this.partialLength);
    chunk.copy(this.partial, this.partialLength, position, position + count);
    this.partialLength += count;
    return position + count;
  }

  private oversized(length: number): void {
    this.close();
    this.sink.onOversizedFrame(length);
  }
}
