/**
 * The record of each key, in the arena: its current key-value, or only key and lease if the key is
 * dead or its value is cold. A cold value is only in the database. Values are dropped from memory
 * when they exceed their limit, first those that nobody reads, and come back when they are read.
 */

import { sizeOfBigVarint } from "@etcd-ts/proto";
import {
  copyBytes,
  keyFieldSize,
  keyLengthAt,
  keyPrefixSize,
  keyValueSize,
  leaseOf,
  writeKeyField,
  writeKeyValue,
  writeLeaseField,
} from "../records/key-value.ts";
import type { Arena } from "./arena.ts";
import { COLD, type KeySlots, LEASED, LIVE, RECENTLY_READ } from "./key-slots.ts";
import { recordKey } from "./record-keys.ts";
import { recordsOf } from "./slab.ts";

/** A value stays in memory if dropping it would save fewer bytes than this. */
const COLD_SAVING_MIN = 64;
/**
 * How many recently used values may be passed over before one is dropped anyway. This bounds the
 * time of a write. Small values count less, or one large write would drop dozens of busy ones.
 */
const SECOND_CHANCES = 16;
const SECOND_CHANCE_BYTES = 16 * 1024;
/** While values take less than this share of their limit, reads are not recorded. */
const QUIET_SHARE = 7 / 8;
/** One step of evacuation looks at this many slabs. */
const EVACUATION_LOOK = 4;

export class KeyRecords {
  private readonly quietBytesMax: number;
  /** Whether reads are recorded, because values must leave memory now or soon. */
  notesReads = false;

  constructor(
    private readonly arena: Arena,
    private readonly slots: KeySlots,
    private readonly valueBytesMax: number,
  ) {
    this.quietBytesMax = QUIET_SHARE * valueBytesMax;
  }

  // ---- reading ----------------------------------------------------------------------------------

  /** The key's bytes, as a view of the arena. */
  key(slot: number): Uint8Array {
    return recordKey(this.arena, this.slots.record(slot));
  }

  keyLength(slot: number): number {
    const reference = this.slots.record(slot);
    return keyLengthAt(this.arena.bytes(reference), this.arena.start(reference));
  }

  /** The lease of the current key-value, also if the value is cold. 0n if there is none. */
  lease(slot: number): bigint {
    if ((this.slots.flags(slot) & LEASED) === 0) return 0n;
    const reference = this.slots.record(slot);
    const start = this.arena.start(reference);
    return leaseOf(this.arena.bytes(reference), start, start + this.arena.length(reference));
  }

  isCold(slot: number): boolean {
    return (this.slots.flags(slot) & COLD) !== 0;
  }

  /** Records that the value is in use. It is then passed over once when values are dropped. */
  noteRead(slot: number): void {
    if (this.notesReads) this.slots.setFlags(slot, RECENTLY_READ, 0);
  }

  /** Size of the key-value without value and lease. */
  prefixSize(slot: number): number {
    const { slots } = this;
    return keyPrefixSize(this.keyLength(slot), slots.create(slot), slots.mod(slot), slots.version(slot));
  }

  // ---- writing; the caller retires the previous record ------------------------------------------

  /** Writes the key-value of a live key. */
  setKv(
    slot: number,
    key: Uint8Array,
    create: number,
    mod: number,
    version: number,
    value: Uint8Array,
    lease: bigint,
  ): void {
    const size = keyValueSize(key.length, create, mod, version, value.length, lease);
    const record = this.arena.allocate(size, slot, mayLeave(size, key.length));
    writeKeyValue(
      this.arena.bytes(record),
      this.arena.start(record),
      key,
      create,
      mod,
      version,
      value,
      lease,
    );
    this.slots.setRecord(slot, record);
    this.slots.setFlags(slot, lease === 0n ? LIVE : LIVE | LEASED, LEASED | COLD | RECENTLY_READ);
  }

  /** Copies the key-value `bytes[start, end)`. Does not change the slot's flags. */
  copyKv(slot: number, bytes: Uint8Array, start: number, end: number, keyLength: number): void {
    const record = this.arena.allocate(end - start, slot, mayLeave(end - start, keyLength));
    copyBytes(this.arena.bytes(record), this.arena.start(record), bytes, start, end - start);
    this.slots.setRecord(slot, record);
  }

  /** Writes only key and lease. Does not change the slot's flags. */
  setKey(slot: number, key: Uint8Array, lease: bigint): void {
    const keySize = keyFieldSize(key.length);
    const size = lease === 0n ? keySize : keySize + 1 + sizeOfBigVarint(lease);
    const record = this.arena.allocate(size, slot);
    const bytes = this.arena.bytes(record);
    const position = writeKeyField(bytes, this.arena.start(record), key);
    if (lease !== 0n) writeLeaseField(bytes, position, lease);
    this.slots.setRecord(slot, record);
  }

  // ---- which values are in memory ---------------------------------------------------------------

  /**
   * Makes values cold while they exceed their limit. Bytes that responses or changes refer to stay
   * until the next reclaim.
   */
  keepWithinBound(): void {
    const { arena, valueBytesMax } = this;
    while (arena.hasMoreValuesThan(valueBytesMax)) this.makeCold(this.nextToEvict());
    // The field is written only when it changes: until its first write, V8 treats it as a constant.
    if (this.hasCapacity === this.notesReads) this.notesReads = !this.hasCapacity;
  }

  /** The slot of the next value that was not read since the last round. */
  private nextToEvict(): number {
    const { arena, slots } = this;
    for (let chances = SECOND_CHANCES; ; ) {
      const reference = arena.nextValue();
      const slot = arena.owner(reference);
      if (!slots.isUsed(slot) || slots.record(slot) !== reference) continue;
      if ((slots.flags(slot) & RECENTLY_READ) === 0 || chances <= 0) return slot;
      chances -= Math.min(1, Math.max(arena.length(reference), 512) / SECOND_CHANCE_BYTES);
      slots.setFlags(slot, 0, RECENTLY_READ);
    }
  }

  private makeCold(slot: number): void {
    const reference = this.slots.record(slot);
    this.setKey(slot, recordKey(this.arena, reference), this.lease(slot));
    this.slots.setFlags(slot, COLD, RECENTLY_READ);
    this.arena.retire(reference);
  }

  /** Whether there is space to bring back values that nobody has requested. */
  get hasCapacity(): boolean {
    return this.arena.valueBytes <= this.quietBytesMax;
  }

  /** Whether there is space for a key-value of this size. */
  hasCapacityFor(keyLength: number, size: number): boolean {
    return !mayLeave(size, keyLength) || !this.arena.hasMoreValuesThan(this.valueBytesMax - size);
  }

  /**
   * Brings back a value from a database record, `bytes[start, end)`, if it is the newest key-value
   * of its key, cold, and there is capacity.
   */
  warm(slot: number, bytes: Uint8Array, start: number, end: number, main: number, sub: number): void {
    if (!this.isColdKv(slot, main, sub) || !this.hasCapacityFor(keyLengthAt(bytes, start), end - start))
      return;
    this.bringBack(slot, bytes, start, end);
  }

  /**
   * Called when a client's read has fetched a key-value from the database. If it is cold, it comes
   * back into memory, and others leave.
   */
  keepRead(slot: number, kv: Uint8Array, main: number, sub: number): void {
    if (!this.isColdKv(slot, main, sub) || kv.length > this.valueBytesMax) return;
    this.bringBack(slot, kv, 0, kv.length);
    this.keepWithinBound();
  }

  private isColdKv(slot: number, main: number, sub: number): boolean {
    const { slots } = this;
    return (slots.flags(slot) & COLD) !== 0 && slots.mod(slot) === main && slots.sub(slot) === sub;
  }

  private bringBack(slot: number, bytes: Uint8Array, start: number, end: number): void {
    const previous = this.slots.record(slot);
    this.copyKv(slot, bytes, start, end, keyLengthAt(bytes, start));
    this.arena.retire(previous);
    this.slots.setFlags(slot, 0, COLD | RECENTLY_READ);
  }

  /**
   * Moves the records out of one sparse slab, if there is one, so that its memory can serve others.
   */
  evacuate(): void {
    const { arena, slots } = this;
    const slab = arena.sparseSlab(EVACUATION_LOOK);
    if (slab === undefined) return;
    for (const reference of recordsOf(slab)) {
      const slot = arena.owner(reference);
      // Retired records stay in their slab until the next reclaim.
      if (!slots.isUsed(slot) || slots.record(slot) !== reference) continue;
      const length = arena.length(reference);
      const copy = arena.allocate(length, slot, arena.isValue(reference));
      arena.copyTo(arena.bytes(copy), arena.start(copy), reference, length);
      slots.setRecord(slot, copy);
      arena.retire(reference);
    }
  }
}

/** Whether a key-value of this size is worth dropping from memory and fetching again. */
function mayLeave(size: number, keyLength: number): boolean {
  return size - keyLength >= COLD_SAVING_MIN;
}
