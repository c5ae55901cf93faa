/**
 * What the raftpb codecs need beyond `wire/writer.ts`. Their reader is stricter than that of client
 * messages: it rejects an index or term beyond the safe integers instead of clamping it. It never
 * reads past its end, and throws {@link RaftpbError} if anything is malformed.
 */

import { BYTES, FIXED32, FIXED64, sizeOfVarint, VARINT, writeBytes } from "../wire/writer.ts";

export class RaftpbError extends Error {
  override readonly name = "RaftpbError";
}

const UNEXPECTED_END = "raftpb: unexpected EOF";
const TWO_32 = 2 ** 32;

/**
 * Ids repeat in all messages. A small direct-mapped cache avoids creating them again, and makes
 * equal ids identical, which is the fastest case of a comparison. It only holds constants, so it
 * has no visible effect.
 */
const ID_SLOTS = 64;
const idHigh = new Uint32Array(ID_SLOTS);
const idLow = new Uint32Array(ID_SLOTS);
const ids: bigint[] = new Array(ID_SLOTS).fill(0n);

function idOf(high: number, low: number): bigint {
  const slot = (low ^ (low >>> 16) ^ high ^ (high >>> 11)) & (ID_SLOTS - 1);
  if (idHigh[slot] === high && idLow[slot] === low) return ids[slot]!;
  const id = (BigInt(high) << 32n) | BigInt(low);
  idHigh[slot] = high;
  idLow[slot] = low;
  ids[slot] = id;
  return id;
}

/** A cursor over the bytes of one message. */
export class WireReader {
  readonly bytes: Uint8Array;
  position: number;
  end: number;

  constructor(bytes: Uint8Array, position = 0, end = bytes.length) {
    this.bytes = bytes;
    this.position = position;
    this.end = end;
  }

  done(): boolean {
    return this.position >= this.end;
  }

  /** Reads a varint that must be a safe integer. */
  varint(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 10; count++) {
      if (this.position >= this.end) throw new RaftpbError(UNEXPECTED_END);
      const byte = this.bytes[this.position++]!;
      if (byte < 0x80 && count === 0) return byte;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (value > Number.MAX_SAFE_INTEGER) throw new RaftpbError("raftpb: integer out of range");
        return value;
      }
      scale *= 128;
    }
    throw new RaftpbError("raftpb: integer overflow");
  }

  /** Reads a varint of 64 bits. */
  id(): bigint {
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.position >= this.end) throw new RaftpbError(UNEXPECTED_END);
      const byte = this.bytes[this.position++]!;
      if (shift < 28) low |= (byte & 0x7f) << shift;
      else if (shift === 28) {
        low |= (byte & 0x0f) << 28;
        high = (byte & 0x7f) >>> 4;
      } else high |= (byte & 0x7f) << (shift - 32);
      if (byte < 0x80) return idOf(high >>> 0, low >>> 0);
    }
    throw new RaftpbError("raftpb: integer overflow");
  }

  bool(): boolean {
    return this.id() !== 0n;
  }

  /** Reads a tag: field number times eight, plus wire type. */
  tag(): number {
    // All known tags take one byte.
    const first = this.position < this.end ? this.bytes[this.position]! : 0x80;
    if (first < 0x80) this.position++;
    const tag = first < 0x80 ? first : this.varint();
    if (tag < 8 || tag >= TWO_32) throw new RaftpbError("raftpb: illegal tag");
    return tag;
  }

  /** Reads the length of a length-delimited field, which must end within this message. */
  length(): number {
    const length = this.varint();
    if (length > this.end - this.position) throw new RaftpbError(UNEXPECTED_END);
    return length;
  }

  /** Reads a length-delimited field. Returns a view, not a copy. */
  view(): Uint8Array {
    const length = this.length();
    const start = this.position;
    this.position += length;
    return this.bytes.subarray(start, this.position);
  }

  /** Returns a reader for an embedded message, and skips the message here. */
  embedded(): WireReader {
    const length = this.length();
    const start = this.position;
    this.position += length;
    return new WireReader(this.bytes, start, this.position);
  }

  /** Reads repeated ids in either form: one tag each, or packed. */
  idsInto(tag: number, list: bigint[]): void {
    if ((tag & 7) === VARINT) {
      list.push(this.id());
      return;
    }
    const packed = this.embedded();
    while (!packed.done()) list.push(packed.id());
  }

  /** Skips an unknown field. These messages have no groups. */
  skip(tag: number): void {
    switch (tag & 7) {
      case VARINT:
        this.id();
        return;
      case FIXED64:
        this.advance(8);
        return;
      case BYTES:
        this.advance(this.length());
        return;
      case FIXED32:
        this.advance(4);
        return;
      default:
        throw new RaftpbError("raftpb: illegal wire type");
    }
  }

  private advance(length: number): void {
    if (length > this.end - this.position) throw new RaftpbError(UNEXPECTED_END);
    this.position += length;
  }
}

/** Size of a length-delimited field with `length` bytes, if its tag takes one byte. */
export function sizeOfDelimited(length: number): number {
  return 1 + sizeOfVarint(length) + length;
}

export function writeBytesField(tag: number, bytes: Uint8Array, out: Uint8Array, position: number): number {
  out[position] = tag;
  return writeBytes(out, position + 1, bytes);
}
