/**
 * Reads protobuf from several parts of memory as if they were one. Parts that have been read are
 * released, so a long answer frees its memory while it is sent.
 */

import { asBuffer, assert } from "@etcd-ts/base";

const NOTHING = Buffer.alloc(0);
/** The first bytes of a varint, whose value is exact as a number. */
const LOW_BYTES = 7;
const LOW_BITS = 49n;

export class PartReader {
  /** Number of bytes that were read. */
  position = 0;
  readonly length: number;
  private readonly parts: Uint8Array[];
  private nextPart = 0;
  private part: Buffer = NOTHING;
  private at = 0;

  constructor(parts: readonly Uint8Array[]) {
    this.parts = parts.slice();
    let length = 0;
    for (const part of parts) length += part.length;
    this.length = length;
  }

  /** Returns a number if that is exact. */
  varint(): number | bigint {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < LOW_BYTES; i++) {
      const byte = this.byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
      scale *= 128;
    }
    return this.wideVarint(value);
  }

  /** Returns the next bytes. Copies them only if they are in several parts. */
  take(length: number): Buffer {
    if (this.at === this.part.length && length > 0) this.goOn();
    const end = this.at + length;
    if (end > this.part.length) return this.gather(length);
    const bytes = this.part.subarray(this.at, end);
    this.at = end;
    this.position += length;
    return bytes;
  }

  private byte(): number {
    if (this.at === this.part.length) this.goOn();
    this.position++;
    return this.part[this.at++]!;
  }

  private wideVarint(low: number): bigint {
    let high = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = this.byte();
      high += (byte & 0x7f) * scale;
      if (byte < 0x80) return BigInt.asUintN(64, (BigInt(high) << LOW_BITS) | BigInt(low));
    }
  }

  private gather(length: number): Buffer {
    assert(length <= this.length - this.position, "a field ends within its message");
    const bytes = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length; ) {
      if (this.at === this.part.length) this.goOn();
      const count = this.part.copy(bytes, filled, this.at, this.at + length - filled);
      this.at += count;
      this.position += count;
      filled += count;
    }
    return bytes;
  }

  private goOn(): void {
    do {
      assert(this.nextPart < this.parts.length, "a message ends within its parts");
      this.part = asBuffer(this.parts[this.nextPart]!);
      this.parts[this.nextPart++] = NOTHING;
    } while (this.part.length === 0);
    this.at = 0;
  }
}
