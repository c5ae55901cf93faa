/**
 * Reads the blocks of a checkpoint (`formats.md`) into a new index. Values are cold. Blocks with a
 * correct CRC are trusted.
 */

import { hashBytes } from "../index/key-hash.ts";
import type { KeyIndex } from "../index/key-index.ts";
import { COLD, type KeySlots, LEASED, LIVE } from "../index/key-slots.ts";
import { afterVarint, copyBytes, readLease, readVarint } from "../records/key-value.ts";
import {
  type Block,
  BlockKind,
  CHANGE_NUMBERS,
  CheckpointDiscarded,
  GENERATION_ENTRY_BYTES,
  HISTORY_NUMBERS,
} from "./checkpoint-format.ts";

const FIRST_KEYS = 1024;
const FIRST_KEY_BYTES = 1024;

export class IndexReader {
  private readonly index: KeyIndex;
  /** The hash of each slot's key. */
  private hashes: Int32Array;
  /** The last key read. The next one shares its beginning. */
  private key = new Uint8Array(FIRST_KEY_BYTES);

  /** `keys`: the approximate number of keys to come. */
  constructor(index: KeyIndex, keys: number) {
    this.index = index;
    this.hashes = new Int32Array(keys);
  }

  add({ kind, payload }: Block): void {
    switch (kind) {
      case BlockKind.keys:
        return this.addKeys(payload);
      case BlockKind.histories:
        return this.addHistories(payload);
      case BlockKind.generations:
        return this.addGenerations(payload);
      default:
        throw new CheckpointDiscarded(`it has a block of kind ${kind}`);
    }
  }

  /** Call when all blocks are added. `revision` is the one that they show. */
  end(revision: number): void {
    const { index } = this;
    const { hash, slots, tree } = index;
    index.newestRevision = revision;
    hash.build(this.hashes.subarray(0, slots.end));
    // Slots are in the order of their keys.
    tree.build(Int32Array.from({ length: slots.end }, (_, slot) => (isLive(slots, slot) ? slot : ~slot)));
  }

  private addKeys({ buffer, byteOffset }: Uint8Array<ArrayBuffer>): void {
    const bytes = new Uint8Array(buffer);
    const count = new DataView(buffer).getUint32(byteOffset, true);
    const changes = new Float64Array(buffer, byteOffset + 8, count * CHANGE_NUMBERS);
    let at = byteOffset + 8 + changes.byteLength;
    for (let i = 0; i < changes.length; i += CHANGE_NUMBERS) at = this.addKey(changes, i, bytes, at);
  }

  /**
   * Reads the key at `at`, whose newest change is at `change`. Returns where the next key begins.
   */
  private addKey(changes: Float64Array, change: number, bytes: Uint8Array, at: number): number {
    const shared = readVarint(bytes, at);
    const restLengthAt = afterVarint(bytes, at);
    const rest = readVarint(bytes, restLengthAt);
    const restAt = afterVarint(bytes, restLengthAt);
    const leaseAt = restAt + rest;
    const length = shared + rest;
    if (length > this.key.length) this.growKey(length);
    copyBytes(this.key, shared, bytes, restAt, rest);
    const slot = this.addSlot(
      this.key.subarray(0, length),
      changes[change] as number,
      changes[change + 1] as number,
      changes[change + 2] as number,
      changes[change + 3] as number,
      bytes[leaseAt] === 0 ? 0n : readLease(bytes, leaseAt),
    );
    if (slot === this.hashes.length) this.ensureCapacity();
    this.hashes[slot] = hashBytes(this.key, 0, length, this.index.hash.seed);
    return afterVarint(bytes, leaseAt);
  }

  /** Adds a key with its newest change. `sub` is -1 - sub for a tombstone. Returns the slot. */
  private addSlot(
    key: Uint8Array,
    main: number,
    sub: number,
    create: number,
    version: number,
    lease: bigint,
  ): number {
    const { slots, records } = this.index;
    const slot = slots.allocate();
    slots.setChange(slot, create, main, sub < 0 ? -1 - sub : sub, version);
    records.setKey(slot, key, lease);
    if (sub >= 0) slots.setFlags(slot, LIVE | COLD | (lease === 0n ? 0 : LEASED), 0);
    return slot;
  }

  private addHistories({ buffer, byteOffset, length }: Uint8Array<ArrayBuffer>): void {
    const numbers = new Float64Array(buffer, byteOffset, length / 8);
    const { history, slots } = this.index;
    for (let at = 0; at < numbers.length; at += HISTORY_NUMBERS) {
      const slot = numbers[at] as number;
      const sub = numbers[at + 2] as number;
      if (!(slot < slots.end)) throw new CheckpointDiscarded("a change is of no key");
      history.add(
        slot,
        numbers[at + 1] as number,
        sub < 0 ? -1 - sub : sub,
        sub < 0,
        numbers[at + 3] as number,
        numbers[at + 4] as number,
      );
    }
  }

  private addGenerations({ buffer, byteOffset, length }: Uint8Array<ArrayBuffer>): void {
    const count = new DataView(buffer).getUint32(byteOffset, true);
    if (length !== 8 + GENERATION_ENTRY_BYTES * count)
      throw new CheckpointDiscarded("a block is not as long as its generations");
    const revisions = new Float64Array(buffer, byteOffset + 8, count);
    this.index.generations.append(revisions, new Int32Array(buffer, byteOffset + 8 + 8 * count, count));
  }

  private ensureCapacity(): void {
    const wider = new Int32Array(Math.max(2 * this.hashes.length, FIRST_KEYS));
    wider.set(this.hashes);
    this.hashes = wider;
  }

  private growKey(length: number): void {
    const larger = new Uint8Array(length * 2);
    larger.set(this.key);
    this.key = larger;
  }
}

function isLive(slots: KeySlots, slot: number): boolean {
  return (slots.flags(slot) & LIVE) !== 0;
}
