/**
 * Writes a protobuf message that can contain other messages. The length of an inner message comes
 * before it, but is only known at its end. So lengths are inserted after everything is written, and
 * each byte is moved at most once more, at any depth.
 *
 * If a message becomes larger than `bytesMax`, its bytes are dropped and only its size is computed.
 */

import { BYTES, sizeOfBigVarint, sizeOfVarint, VARINT, writeBigVarint, writeVarint } from "@etcd-ts/proto";

const FIRST_BYTES = 256;
const SHORT_COPY_BYTES = 48;
const NOTHING = Buffer.alloc(0);
/** Memory of an entry in the two lists below. */
const BYTES_OF_INNER = 16;

export class WireMessage {
  /** Size of the whole message so far, including lengths. */
  size = 0;
  private isIncomplete = false;
  /** The first `length` bytes are the message without the lengths of inner messages. */
  private written: Buffer = NOTHING;
  private length = 0;
  /**
   * Inner messages in the order in which they began: the position of each length, and its value.
   */
  private readonly innerAt: number[] = [];
  private readonly innerSize: number[] = [];
  /**
   * Inner messages that are still open, outermost first: their number, and `size` at their
   * beginning.
   */
  private readonly open: number[] = [];

  constructor(private readonly bytesMax: number) {}

  get heldBytes(): number {
    return this.written.length + this.innerAt.length * BYTES_OF_INNER;
  }

  get isTooLarge(): boolean {
    return this.isIncomplete || this.size > this.bytesMax;
  }

  beginInner(field: number): void {
    this.tag(field, BYTES);
    this.open.push(this.innerAt.length, this.size);
    if (this.isTooLarge) return;
    this.innerAt.push(this.length);
    this.innerSize.push(0);
  }

  endInner(): void {
    const size = this.size - this.open.pop()!;
    const inner = this.open.pop()!;
    if (inner < this.innerSize.length) this.innerSize[inner] = size;
    this.grow(sizeOfVarint(size));
  }

  varint(field: number, value: bigint): void {
    this.tag(field, VARINT);
    if (this.extend(sizeOfBigVarint(value))) this.length = writeBigVarint(this.written, this.length, value);
  }

  /**
   * `write` must write `size` bytes at the given place. It is not called if the message is too
   * large.
   */
  bytes(field: number, size: number, write: (target: Buffer, at: number) => void): void {
    this.tag(field, BYTES);
    this.smallVarint(size);
    if (!this.extend(size)) return;
    write(this.written, this.length);
    this.length += size;
  }

  /** Counts bytes that are no longer available. The message can only be rejected then. */
  omit(field: number, size: number): void {
    this.isIncomplete = true;
    this.bytes(field, size, () => {});
  }

  /** The finished message. All inner messages must have ended, and it must not be too large. */
  finish(): Buffer {
    if (this.innerAt.length === 0) return this.written.subarray(0, this.length);
    const whole = Buffer.allocUnsafe(this.size);
    let from = 0;
    let to = 0;
    for (let i = 0; i < this.innerAt.length; i++) {
      const at = this.innerAt[i]!;
      // There can be a million parts, and a call of `copy` costs as much as dozens of bytes.
      if (at - from > SHORT_COPY_BYTES) to += this.written.copy(whole, to, from, at);
      else while (from < at) whole[to++] = this.written[from++]!;
      to = writeVarint(whole, to, this.innerSize[i]!);
      from = at;
    }
    this.written.copy(whole, to, from, this.length);
    return whole;
  }

  private tag(field: number, type: number): void {
    this.smallVarint(field * 8 + type);
  }

  private smallVarint(value: number): void {
    if (this.extend(sizeOfVarint(value))) this.length = writeVarint(this.written, this.length, value);
  }

  /** Counts `count` more bytes and reserves them. Returns false if the message is too large. */
  private extend(count: number): boolean {
    this.grow(count);
    if (this.isTooLarge) return false;
    this.reserve(count);
    return true;
  }

  private grow(count: number): void {
    this.size += count;
    if (this.isTooLarge) this.releaseMemory();
  }

  private releaseMemory(): void {
    this.written = NOTHING;
    this.innerAt.length = 0;
    this.innerSize.length = 0;
  }

  private reserve(count: number): void {
    const needed = this.length + count;
    if (needed <= this.written.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.written.length * 2, FIRST_BYTES));
    this.written.copy(grown, 0, 0, this.length);
    this.written = grown;
  }
}
