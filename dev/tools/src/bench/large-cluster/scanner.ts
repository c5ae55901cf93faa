/**
 * Reads a stream of gRPC messages in pieces of any size, and skips what nobody asked for without
 * touching it. A field is named by its path, with one hexadecimal digit per field number: 0xb23 is
 * field 3 of field 2 of field 11. The path of the whole message is 0.
 */
import assert from "node:assert/strict";

export interface Visitor {
  /** Receives each varint field of the entered messages. It is exact up to 2^53. */
  onNumber(path: number, value: number): void;
  /** Receives the beginning of a captured field. The next capture overwrites it. */
  onBytes(path: number, bytes: Buffer, length: number): void;
  /** Is called at the end of each entered message. */
  onLeave(path: number): void;
}

/** For each path: `ENTER`, or the number of bytes to capture. */
export type Layout = Uint8Array;

const ENTER = 255;
const PREFIX_BYTES = 5;
const [PREFIX, TAG, NUMBER, LENGTH, BYTES] = [0, 1, 2, 3, 4];

/** Entered messages are at most three deep, and at most 254 bytes of a field are captured. */
export function layoutOf(entered: number[], captured: [path: number, bytes: number][] = []): Layout {
  const layout = new Uint8Array(0x10000);
  for (const path of entered) layout[path] = ENTER;
  for (const [path, bytes] of captured) layout[path] = bytes;
  return layout;
}

export class Scanner {
  private state = PREFIX;
  /** The bytes of the current gRPC message that have been read, with its prefix. */
  private position = 0;
  /** The positions at which the entered messages end. */
  private readonly ends = [0, 0, 0, 0];
  private depth = 0;
  private message = 0;
  private field = 0;
  private value = 0;
  private scale = 1;
  /** The unread bytes of the current field. */
  private rest = 0;
  private readonly captured = Buffer.allocUnsafe(ENTER);
  private capturedBytes = 0;

  constructor(
    private readonly layout: Layout,
    private readonly visitor: Visitor,
  ) {}

  /** Forgets an incomplete message. */
  reset() {
    this.state = PREFIX;
    this.position = this.depth = this.message = this.value = 0;
    this.scale = 1;
  }

  push(data: Buffer, lo: number, hi: number) {
    for (let at = lo; at < hi; ) {
      if (this.state === BYTES) {
        at += this.readBytes(data, at, hi);
        continue;
      }
      const byte = data[at++]!;
      this.position++;
      if (this.state === PREFIX) {
        this.value = this.value * 256 + byte;
        if (this.position < PREFIX_BYTES) continue;
        this.ends[0] = PREFIX_BYTES + this.value;
        this.value = 0;
        this.endField();
      } else if (this.state === TAG) {
        assert(byte < 0x80 && (byte & 5) === 0, "unsupported field number or wire type");
        this.field = (this.message << 4) | (byte >> 3);
        this.state = byte & 2 ? LENGTH : NUMBER;
      } else {
        this.value += (byte & 0x7f) * this.scale;
        this.scale *= 128;
        if (byte < 0x80) this.endVarint();
      }
    }
  }

  private readBytes(data: Buffer, at: number, hi: number) {
    const count = Math.min(this.rest, hi - at);
    const wanted = Math.min(this.layout[this.field]! - this.capturedBytes, count);
    for (let i = 0; i < wanted; i++) this.captured[this.capturedBytes++] = data[at + i]!;
    this.position += count;
    this.rest -= count;
    if (this.rest === 0) {
      if (this.capturedBytes > 0) this.visitor.onBytes(this.field, this.captured, this.capturedBytes);
      this.endField();
    }
    return count;
  }

  private endVarint() {
    const value = this.value;
    this.value = 0;
    this.scale = 1;
    if (this.state === NUMBER) {
      this.visitor.onNumber(this.field, value);
    } else if (this.layout[this.field] === ENTER) {
      this.message = this.field;
      this.ends[++this.depth] = this.position + value;
    } else if (value > 0) {
      this.state = BYTES;
      this.rest = value;
      this.capturedBytes = 0;
      return;
    }
    this.endField();
  }

  private endField() {
    this.state = TAG;
    while (this.position === this.ends[this.depth]) {
      this.visitor.onLeave(this.message);
      if (this.depth === 0) return this.reset();
      this.depth--;
      this.message >>= 4;
    }
  }
}
