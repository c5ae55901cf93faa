/**
 * Reads protobuf's wire format. The generated decoders share one {@link Reader}: decoding is
 * synchronous and never nested, so one is enough, and only the result is allocated.
 *
 * Invariants: `pos <= end <= buf.length`. Every read checks its length against `end`, the end of
 * the innermost message, before it reads. Invalid input always causes a {@link ProtoError} and
 * nothing else.
 *
 *     message := { tag value }          tag := varint(field number << 3 | wire type)
 *     value   := varint (0) | 8 bytes (1) | varint length, bytes (2)
 *              | { tag value } end tag (3 .. 4) | 4 bytes (5)
 */

import { assert, concatBytes, EMPTY_BYTES, strictUtf8String } from "@etcd-ts/base";
import { losslessString } from "./lossless-string.ts";
import {
  failInvalid,
  failTooManyFields,
  INVALID_UTF8,
  NESTED_TOO_DEEPLY,
  ProtoError,
} from "./proto-error.ts";
import { int64FromWords, int64Number, uint64FromWords, uint64Number } from "./words.ts";
import { BYTES } from "./writer.ts";

/**
 * Limit on nested messages. It is low enough that neither decoding nor using the result exhausts
 * the stack.
 */
export const NESTING_DEPTH_MAX = 500;

const ASCII_LOOP_MAX = 24;
/** Stands for no limit: no buffer has this many fields, and it is still a small integer for V8. */
const ANY_NUMBER = 2 ** 30 - 1;

export class Reader {
  buf: Uint8Array = EMPTY_BYTES;
  pos = 0;
  /** End of the message that is being read. */
  end = 0;
  private depth = 0;
  /** How many more fields may be read. */
  private fieldsLeft = ANY_NUMBER;
  private fieldsMax = ANY_NUMBER;
  /** The two words of the last varint, as signed 32-bit integers. */
  lo = 0;
  hi = 0;

  /** A reader that throws `ProtoError` at more fields than this, on all levels together. */
  static limitedTo(fieldsMax: number): Reader {
    const reader = new Reader();
    reader.fieldsMax = fieldsMax;
    return reader;
  }

  open(buf: Uint8Array, start: number, end: number): void {
    assert(0 <= start && start <= end && end <= buf.length, "decoded range lies within the buffer");
    this.buf = buf;
    this.pos = start;
    this.end = end;
    this.depth = 0;
    this.fieldsLeft = this.fieldsMax;
  }

  /** Reads the next tag. Requires `pos < end`. */
  tag(): number {
    if (--this.fieldsLeft < 0) failTooManyFields();
    const first = this.buf[this.pos] as number;
    if (first < 0x80) {
      this.pos++;
      return first;
    }
    this.varint();
    if (this.hi !== 0) failInvalid();
    return this.lo >>> 0;
  }

  /** Reads a varint into `lo` and `hi`. */
  varint(): void {
    if (this.pos >= this.end) failInvalid();
    const first = this.buf[this.pos] as number;
    if (first < 0x80) {
      this.pos++;
      this.lo = first;
      this.hi = 0;
    } else {
      this.longVarint();
    }
  }

  bool(): boolean {
    this.varint();
    return (this.lo | this.hi) !== 0;
  }

  /** Also reads enums: numbers that the schema does not know are kept. */
  int32(): number {
    this.varint();
    return this.lo;
  }

  uint32(): number {
    this.varint();
    return this.lo >>> 0;
  }

  int64(): number {
    this.varint();
    return this.hi === 0 ? this.lo >>> 0 : int64Number(this.lo, this.hi);
  }

  uint64(): number {
    this.varint();
    return this.hi === 0 ? this.lo >>> 0 : uint64Number(this.lo, this.hi);
  }

  bigInt64(): bigint {
    this.varint();
    return (this.lo | this.hi) === 0 ? 0n : int64FromWords(this.lo, this.hi);
  }

  bigUint64(): bigint {
    this.varint();
    return (this.lo | this.hi) === 0 ? 0n : uint64FromWords(this.lo, this.hi);
  }

  /** Returns a view, not a copy. */
  bytes(): Uint8Array {
    const length = this.length();
    if (length === 0) return EMPTY_BYTES;
    const start = this.pos;
    this.pos = start + length;
    return this.buf.subarray(start, this.pos);
  }

  string(): string {
    const length = this.length();
    const start = this.pos;
    this.pos = start + length;
    if (length <= ASCII_LOOP_MAX) {
      const text = this.ascii(start, this.pos);
      if (text !== undefined) return text;
    }
    const text = strictUtf8String(this.buf, start, this.pos);
    if (text === undefined) throw new ProtoError(INVALID_UTF8);
    return text;
  }

  /** Reads a string that need not be UTF-8. */
  losslessString(): string {
    const length = this.length();
    const start = this.pos;
    this.pos = start + length;
    const text = length <= ASCII_LOOP_MAX ? this.ascii(start, this.pos) : undefined;
    return text ?? losslessString(this.buf.subarray(start, this.pos));
  }

  /** Reads a submessage into `message`, and returns it. */
  nested<T>(message: T, read: (reader: Reader, message: T) => void): T {
    const outer = this.enter();
    read(this, message);
    this.leave(outer);
    return message;
  }

  /**
   * Reads a submessage that stays encoded. If it occurs twice, both are merged by appending the
   * encodings.
   */
  encoded(before: Uint8Array | undefined): Uint8Array {
    const bytes = this.bytes();
    return before === undefined ? bytes : concatBytes([before, bytes]);
  }

  /** Enters a submessage. Returns a value for {@link leave}. */
  enter(): number {
    const length = this.length();
    if (++this.depth > NESTING_DEPTH_MAX) throw new ProtoError(NESTED_TOO_DEEPLY);
    const outer = this.end;
    this.end = this.pos + length;
    return outer;
  }

  /** Enters packed numbers, which do not count as nested. Each byte counts as a field. */
  enterPacked(): number {
    const length = this.length();
    this.fieldsLeft -= length;
    if (this.fieldsLeft < 0) failTooManyFields();
    const outer = this.end;
    this.end = this.pos + length;
    this.depth++;
    return outer;
  }

  leave(outer: number): void {
    this.end = outer;
    this.depth--;
  }

  /** Skips the value of an unknown field, or of a known one with an unexpected wire type. */
  skip(tag: number): void {
    if (tag >>> 3 === 0) failInvalid();
    switch (tag & 7) {
      case 0:
        this.varint();
        break;
      case 1:
        this.advance(8);
        break;
      case 2:
        this.advance(this.length());
        break;
      case 3:
        this.skipGroup(tag >>> 3);
        break;
      case 5:
        this.advance(4);
        break;
      default:
        failInvalid();
    }
  }

  private skipGroup(number: number): void {
    if (++this.depth > NESTING_DEPTH_MAX) failInvalid();
    for (;;) {
      if (this.pos >= this.end) failInvalid();
      const tag = this.tag();
      if ((tag & 7) === 4) {
        if (tag >>> 3 !== number) failInvalid();
        this.depth--;
        return;
      }
      this.skip(tag);
    }
  }

  private advance(length: number): void {
    if (length > this.end - this.pos) failInvalid();
    this.pos += length;
  }

  /** Reads a length that fits before `end`. */
  private length(): number {
    this.varint();
    const length = this.lo >>> 0;
    if (this.hi !== 0 || length > this.end - this.pos) failInvalid();
    return length;
  }

  /** The fifth byte holds bits of both words. The tenth has only one bit left. */
  private longVarint(): void {
    const { buf, end } = this;
    let pos = this.pos;
    let lo = 0;
    let hi = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (pos >= end) failInvalid();
      const byte = buf[pos++] as number;
      const bits = byte & 0x7f;
      if (shift < 28) {
        lo |= bits << shift;
      } else if (shift === 28) {
        lo |= bits << 28;
        hi = bits >>> 4;
      } else {
        hi |= bits << (shift - 32);
      }
      if (byte < 0x80) {
        if (shift === 63 && byte > 1) this.onVarintOverflow();
        this.pos = pos;
        this.lo = lo;
        this.hi = hi;
        return;
      }
    }
    failInvalid();
  }

  /** Called for a varint with more than 64 bits. If it returns, the extra bits are dropped. */
  protected onVarintOverflow(): void {
    failInvalid();
  }

  /** Reads short ASCII text without a call into native code. Returns undefined for other text. */
  private ascii(start: number, end: number): string | undefined {
    const buf = this.buf;
    let text = "";
    for (let i = start; i < end; i++) {
      const byte = buf[i] as number;
      if (byte >= 0x80) return undefined;
      text += String.fromCharCode(byte);
    }
    return text;
  }
}

let shared = new Reader();

/** The shared reader, positioned at `buf[start, end)`. */
export function openReader(buf: Uint8Array, start: number, end: number): Reader {
  shared.open(buf, start, end);
  return shared;
}

/** Makes the generated decoders use `reader` during `decode`. */
export function withReader<T>(reader: Reader, decode: () => T): T {
  const previous = shared;
  shared = reader;
  try {
    return decode();
  } finally {
    shared = previous;
  }
}

/**
 * Sets the value of a message that is one oneof. The union type does not allow to set its two
 * properties separately.
 */
export function setCase(
  message: { case: string | undefined; value: unknown },
  name: string,
  value: unknown,
): void {
  message.case = name;
  message.value = value;
}

/**
 * Calls `visit` with the number and wire type of each field. The reader is at the value, which goes
 * to `reader.end`; `visit` may read it or not. Returns false if `visit` has returned false, which
 * ends the search. Malformed bytes end it too.
 */
export function eachField(reader: Reader, visit: (field: number, type: number) => boolean): boolean {
  const { end } = reader;
  try {
    while (reader.pos < end) {
      const tag = reader.tag();
      const valueAt = reader.pos;
      reader.skip(tag);
      const next = reader.pos;
      reader.pos = valueAt;
      if ((tag & 7) === BYTES) reader.varint(); // the length
      reader.end = next;
      const goesOn = visit(tag >>> 3, tag & 7);
      reader.pos = next;
      reader.end = end;
      if (!goesOn) return false;
    }
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    reader.end = end;
  }
  return true;
}
