/**
 * Encoded key-values for a response: a repeated field of `mvccpb.KeyValue`. A key-value is a record
 * of the arena, copied when the response is written, or bytes from the database. If its bytes must
 * first be read from disk, it is a gap, to be filled later.
 *
 * Records are valid until the arena's next `reclaim`. So a read that continues in a later turn must
 * call `detach` first, which makes the list independent of the arena.
 */

import { assert } from "@etcd-ts/base";
import { sizeOfVarint, writeVarint } from "@etcd-ts/proto";
import type { Arena } from "../index/arena.ts";
import { COLD, type KeySlots, LEASED } from "../index/key-slots.ts";
import { copyBytes, keyLengthAt, keyPrefixSize } from "../records/key-value.ts";

const FIRST_CAPACITY = 16;
/** Detached key-values are joined into chunks of about this size. */
const CHUNK_BYTES = 256 * 1024;

export class KeyValueList {
  /** Number of key-values, including gaps. */
  count = 0;
  /** Encoded size: tags, lengths and key-values, without gaps. */
  size = 0;
  /** Number of gaps. */
  gaps = 0;
  /** Encoded bytes of the first key-values. */
  private readonly chunks: Uint8Array[] = [];
  private chunkBytes = 0;
  /** The remaining key-values: arena references, or −1 − index into `owned`. */
  private references = new Float64Array(FIRST_CAPACITY);
  private lengths = new Int32Array(FIRST_CAPACITY);
  private loose = 0;
  private owned: (Uint8Array | undefined)[] = [];

  /** `tag` is the byte before each key-value: field number and wire type. */
  constructor(
    private readonly arena: Arena,
    private readonly tag: number,
  ) {}

  /** Adds the first `length` bytes of a record. */
  addRecord(reference: number, length: number): void {
    this.add(reference, length);
    this.size += 1 + sizeOfVarint(length) + length;
  }

  /**
   * Adds the key-values of live slots, whole or without values. Returns false, and adds nothing,
   * if one of them is not a prefix of its record: it is cold, or its lease follows an omitted
   * value.
   */
  addSlots(slots: KeySlots, chosen: Int32Array, count: number, keysOnly: boolean): boolean {
    while (this.loose + count > this.references.length) this.grow();
    const flags = slots.records(chosen, count, this.references, this.loose);
    if ((flags & (keysOnly ? COLD | LEASED : COLD)) !== 0) return false;
    const to = this.loose + count;
    if (keysOnly) this.measurePrefixes(slots, chosen, count);
    else this.arena.lengths(this.references, this.lengths, this.loose, to);
    for (let i = this.loose; i < to; i++) {
      const length = this.lengths[i] as number;
      this.size += 1 + sizeOfVarint(length) + length;
    }
    this.loose = to;
    this.count += count;
    return true;
  }

  private measurePrefixes(slots: KeySlots, chosen: Int32Array, count: number): void {
    const { arena } = this;
    for (let i = 0; i < count; i++) {
      const slot = chosen[i] as number;
      const reference = this.references[this.loose + i] as number;
      const keyLength = keyLengthAt(arena.bytes(reference), arena.start(reference));
      const size = keyPrefixSize(keyLength, slots.create(slot), slots.mod(slot), slots.version(slot));
      this.lengths[this.loose + i] = size;
    }
  }

  addBytes(bytes: Uint8Array): void {
    this.owned.push(bytes);
    this.add(-this.owned.length, bytes.length);
    this.size += 1 + sizeOfVarint(bytes.length) + bytes.length;
  }

  /** Adds a gap, and returns its number. */
  addGap(): number {
    this.owned.push(undefined);
    this.add(-this.owned.length, -1);
    this.gaps++;
    return this.loose - 1;
  }

  fillGap(gap: number, bytes: Uint8Array): void {
    assert(this.lengths[gap] === -1, "a gap is filled once");
    this.owned[-1 - (this.references[gap] as number)] = bytes;
    this.lengths[gap] = bytes.length;
    this.size += 1 + sizeOfVarint(bytes.length) + bytes.length;
    this.gaps--;
    // A cold range always pauses with new gaps. Unless it is joined here, it keeps all pages that
    // it has read, and its last turn copies the whole response.
    if (this.gaps === 0 && this.size - this.chunkBytes >= CHUNK_BYTES) this.joinLoose();
  }

  /** Copies everything out of the arena. The numbers of gaps stay valid. */
  detach(): void {
    if (this.gaps === 0) {
      this.joinLoose();
      return;
    }
    for (let i = 0; i < this.loose; i++) {
      const reference = this.references[i] as number;
      if (reference < 0) continue;
      const bytes = new Uint8Array(this.lengths[i] as number);
      this.arena.copyTo(bytes, 0, reference, bytes.length);
      this.owned.push(bytes);
      this.references[i] = -this.owned.length;
    }
  }

  writeTo(target: Uint8Array, position: number): number {
    assert(this.gaps === 0, "a list is written when it has no gaps");
    for (const chunk of this.chunks) {
      target.set(chunk, position);
      position += chunk.length;
    }
    return this.writeLoose(target, position, 0, this.loose);
  }

  /** The encoded field, in memory of its own. */
  toChunks(): readonly Uint8Array[] {
    this.detach();
    return this.chunks;
  }

  private writeLoose(target: Uint8Array, position: number, from: number, to: number): number {
    const { arena, tag } = this;
    for (let i = from; i < to; i++) {
      const reference = this.references[i] as number;
      const length = this.lengths[i] as number;
      target[position++] = tag;
      position = writeVarint(target, position, length);
      if (reference >= 0) {
        position = arena.copyTo(target, position, reference, length);
      } else {
        position = copyBytes(target, position, this.owned[-1 - reference] as Uint8Array, 0, length);
      }
    }
    return position;
  }

  private joinLoose(): void {
    let from = 0;
    while (from < this.loose) {
      let bytes = 0;
      let to = from;
      while (to < this.loose && (bytes < CHUNK_BYTES || to === from)) {
        const length = this.lengths[to] as number;
        bytes += 1 + sizeOfVarint(length) + length;
        to++;
      }
      const chunk = Buffer.allocUnsafeSlow(bytes);
      this.writeLoose(chunk, 0, from, to);
      this.chunks.push(chunk);
      this.chunkBytes += bytes;
      from = to;
    }
    this.loose = 0;
    this.owned = [];
  }

  private add(reference: number, length: number): void {
    if (this.loose === this.references.length) this.grow();
    this.references[this.loose] = reference;
    this.lengths[this.loose] = length;
    this.loose++;
    this.count++;
  }

  private grow(): void {
    const references = new Float64Array(this.references.length * 2);
    references.set(this.references);
    this.references = references;
    const lengths = new Int32Array(this.lengths.length * 2);
    lengths.set(this.lengths);
    this.lengths = lengths;
  }
}
