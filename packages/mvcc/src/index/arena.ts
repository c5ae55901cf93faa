/**
 * Memory for many small records. Each slab holds slots of one size class, so a freed slot serves
 * the next record of that size, and an empty slab can serve any class. Growth adds slabs and copies
 * nothing.
 *
 * Responses that are not yet written may still refer to a record, so `retire` keeps its bytes until
 * the next `reclaim`. The owner is any number by which the user finds its reference again when a
 * slab is evacuated. A record larger than {@link SLOT_BYTES_MAX}, or a value larger than {@link
 * VALUE_SLOT_BYTES_MAX}, gets its own slab.
 *
 * Values can be dropped from memory, so they have separate slabs: {@link Arena.nextValue} visits
 * only those, and a slab is free as soon as its values are gone.
 */

import { assert } from "@etcd-ts/base";
import { copyBytes, SHORT_BYTES } from "../records/key-value.ts";
import {
  FREE,
  LARGE_CLASS,
  RECORD_HEADER_BYTES,
  SLAB_BYTES,
  SLAB_SHIFT,
  SLOT_BYTES_MAX,
  type Slab,
  type SlabParts,
  sizeClassOf,
  slabOf,
  slotBytesOf,
  UNIT_MASK,
  VALUES,
} from "./slab.ts";

const VALUE_SLOT_BYTES_MAX = 32 * 1024;
/**
 * The first slab of a size class is small: real data has a hundred classes, and most of them hold
 * only a few records.
 */
const FIRST_SLAB_BYTES = 64 * 1024;
const SPARE_SLABS_MAX = 2;
const CACHE_LINE_WORDS = 16;
/** Limit of records freed by one {@link Arena.reclaim}. */
const RECLAIM_MAX = 16_384;
/** There are 65,535 slab numbers. The rest is for keys, retired records and gaps. */
const REACH_BYTES_MAX = 49_152 * SLAB_BYTES;

/** A detached arena: its memory moves to another thread without a copy. */
export interface ArenaParts {
  readonly slabs: readonly SlabParts[];
}

const SHELF_COUNT = 2 * VALUES;

export class Arena {
  /** The slabs by their number. Number 0 is not used, so that no reference is 0. */
  readonly slabs: (Slab | undefined)[] = [undefined];
  /** Bytes of slots in use, including retired ones. */
  usedBytes = 0;
  /** Total size of all slabs. */
  slabBytes = 0;
  /** Bytes of slots with values, without retired ones. */
  valueBytes = 0;
  /**
   * Limit for values, where each value with its own slab counts at least {@link SLAB_BYTES}. Lower
   * in tests.
   */
  reachBytesMax = REACH_BYTES_MAX;
  /** The bytes that count toward `reachBytesMax` in addition to those of values. */
  private paddingBytes = 0;
  private readonly hand = new ClockHand(this.slabs);

  private readonly current: (Slab | undefined)[] = new Array(SHELF_COUNT).fill(undefined);
  private readonly roomy: Slab[][] = Array.from({ length: SHELF_COUNT }, () => []);
  private readonly spare: Slab[] = [];
  private readonly freeIds: number[] = [];
  /** References that wait for {@link reclaim}. */
  private readonly retired = new ReferenceQueue();

  /**
   * Allocates a record of `length` payload bytes with undefined contents. A value must be freed
   * with {@link retire}.
   */
  allocate(length: number, owner: number, isValue = false): number {
    const slotBytes = length + RECORD_HEADER_BYTES;
    const sharedBytesMax = isValue ? VALUE_SLOT_BYTES_MAX : SLOT_BYTES_MAX;
    if (slotBytes > sharedBytesMax) return this.allocateLarge(length, owner, isValue);
    const shelf = isValue ? VALUES + sizeClassOf(slotBytes) : sizeClassOf(slotBytes);
    let slab = this.current[shelf];
    if (slab === undefined || isFull(slab)) {
      slab = this.slabWithSpace(shelf);
    }
    let unit = slab.freeHead;
    if (unit >= 0) {
      slab.freeHead = slab.words[unit << 2] as number;
    } else {
      unit = slab.bump >> 4;
      slab.bump += slab.slotBytes;
    }
    slab.live++;
    slab.words[unit << 2] = owner;
    slab.words[(unit << 2) + 1] = length;
    this.usedBytes += slab.slotBytes;
    if (isValue) this.valueBytes += slab.slotBytes;
    return ((slab.id << SLAB_SHIFT) | unit) >>> 0;
  }

  /** Frees a record at once. Nothing may refer to it. */
  free(reference: number): void {
    const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    const unit = reference & UNIT_MASK;
    const word = unit << 2;
    assert((slab.words[word + 1] as number) >= 0, "a record is freed once");
    this.usedBytes -= slab.slotBytes;
    slab.live--;
    if (slab.sizeClass === LARGE_CLASS) {
      this.dropSlab(slab);
      return;
    }
    slab.words[word] = slab.freeHead;
    slab.words[word + 1] = FREE;
    slab.freeHead = unit;
    if (slab === this.current[slab.shelf]) return;
    if (slab.live === 0) this.releaseSlab(slab);
    else if (!slab.listed) {
      slab.listed = true;
      (this.roomy[slab.shelf] as Slab[]).push(slab);
    }
  }

  /** Frees a record at the next {@link reclaim}. */
  retire(reference: number): void {
    const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    if (slab.shelf >= VALUES) {
      this.valueBytes -= slab.slotBytes;
      if (slab.sizeClass === LARGE_CLASS) this.paddingBytes -= SLAB_BYTES - slab.slotBytes;
    }
    this.retired.push(reference);
  }

  /**
   * Frees retired records, oldest first, but at most `most`: a million at once would block the
   * event loop.
   */
  reclaim(most = RECLAIM_MAX): void {
    for (let left = Math.min(this.retired.length, most); left > 0; left--) this.free(this.retired.shift());
    this.retired.trim();
  }

  get retiredRecords(): number {
    return this.retired.length;
  }

  bytes(reference: number): Buffer {
    return (this.slabs[reference >>> SLAB_SHIFT] as Slab).bytes;
  }

  /** Offset of the payload in {@link bytes}. */
  start(reference: number): number {
    return ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES;
  }

  length(reference: number): number {
    const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    return slab.words[((reference & UNIT_MASK) << 2) + 1] as number;
  }

  /**
   * Reads the lengths of many records whose bytes will be copied next. One tight loop touches all
   * their cache lines, so the processor waits for them together and not one after the other.
   */
  lengths(references: Float64Array, lengths: Int32Array, from: number, to: number): void {
    let touched = 0;
    for (let i = from; i < to; i++) {
      const reference = references[i] as number;
      const { words } = this.slabs[reference >>> SLAB_SHIFT] as Slab;
      const at = (reference & UNIT_MASK) << 2;
      const length = words[at + 1] as number;
      lengths[i] = length;
      const end = at + 2 + (length >> 2);
      for (let word = at + CACHE_LINE_WORDS; word < end; word += CACHE_LINE_WORDS)
        touched ^= words[word] as number;
    }
    // Use the result, or the compiler could drop the loop.
    if (touched === 0x5bd1e995) this.sparseCursor ^= 0;
  }

  view(reference: number): Uint8Array {
    const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    const unit = reference & UNIT_MASK;
    const start = (unit << 4) + RECORD_HEADER_BYTES;
    return new Uint8Array(slab.memory, start, slab.words[(unit << 2) + 1] as number);
  }

  /** Copies the first `length` bytes of a record. Returns the position behind them. */
  copyTo(target: Uint8Array, position: number, reference: number, length: number): number {
    const { memory, bytes } = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    const start = ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES;
    if (length <= SHORT_BYTES) return copyBytes(target, position, bytes, start, length);
    target.set(new Uint8Array(memory, start, length), position);
    return position + length;
  }

  /** Whether values take more than `bytesMax`, or more than there are slab numbers for. */
  hasMoreValuesThan(bytesMax: number): boolean {
    return this.valueBytes > bytesMax || this.valueBytes + this.paddingBytes > this.reachBytesMax;
  }

  /**
   * The next record on an endless round through all values, including retired ones. At least one
   * must not be retired.
   */
  nextValue(): number {
    return this.hand.next();
  }

  /**
   * A slab worth evacuating: at most a quarter full, of a class with much space elsewhere, and not
   * the one that new records go to. Undefined if the arena is dense enough. Looks at `step` slabs
   * per call.
   */
  sparseSlab(step: number): Slab | undefined {
    for (let i = 0; i < step; i++) {
      this.sparseCursor = (this.sparseCursor + 1) % this.slabs.length;
      const slab = this.slabs[this.sparseCursor];
      if (slab === undefined || slab.sizeClass === LARGE_CLASS) continue;
      if (slab === this.current[slab.shelf]) continue;
      if (slab.live * slab.slotBytes * 4 <= slab.bytes.length) return slab;
    }
    return undefined;
  }

  private sparseCursor = 0;

  /** Whether the record is a value, which can be dropped from memory. */
  isValue(reference: number): boolean {
    return (this.slabs[reference >>> SLAB_SHIFT] as Slab).shelf >= VALUES;
  }

  owner(reference: number): number {
    const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
    return slab.words[(reference & UNIT_MASK) << 2] as number;
  }

  /** Takes the arena apart, which must not be used afterwards. No record may be retired. */
  detach(): ArenaParts {
    assert(this.retiredRecords === 0, "an arena is taken apart when nothing is retired");
    const slabs: SlabParts[] = [];
    for (const slab of this.slabs) {
      if (slab === undefined || slab.sizeClass < 0) continue;
      const { memory, id, slotBytes, sizeClass, shelf, bump, live, freeHead } = slab;
      slabs.push({ memory, id, slotBytes, sizeClass, shelf, bump, live, freeHead });
    }
    return { slabs };
  }

  /** Takes over a detached arena. This one must be new. */
  adopt({ slabs }: ArenaParts): void {
    assert(this.slabBytes === 0, "only a new arena takes another's memory");
    for (const part of slabs) this.adoptSlab(part);
    for (let id = 1; id < this.slabs.length; id++) {
      // Unused numbers are filled in, because holes would make the array slower.
      if (this.slabs[id] !== undefined) continue;
      this.slabs[id] = undefined;
      this.freeIds.push(id);
    }
  }

  private adoptSlab(parts: SlabParts): void {
    const slab = slabOf(parts);
    this.slabs[slab.id] = slab;
    this.slabBytes += slab.bytes.length;
    this.usedBytes += slab.live * slab.slotBytes;
    if (slab.shelf >= VALUES) this.valueBytes += slab.live * slab.slotBytes;
    if (slab.sizeClass === LARGE_CLASS) {
      if (slab.shelf >= VALUES) this.paddingBytes += SLAB_BYTES - slab.slotBytes;
      return;
    }
    if (isFull(slab)) return;
    slab.listed = true;
    (this.roomy[slab.shelf] as Slab[]).push(slab);
  }

  /** Checks that free lists, counts and lists of slabs agree with the slots. */
  invariants(): void {
    let used = 0;
    let total = 0;
    for (const slab of this.slabs) {
      if (slab === undefined) continue;
      total += slab.bytes.length;
      if (slab.sizeClass < 0) continue;
      used += slab.live * slab.slotBytes;
      if (slab.sizeClass === LARGE_CLASS) continue;
      let free = 0;
      for (let unit = slab.freeHead; unit >= 0; unit = slab.words[unit << 2] as number) free++;
      assert(free + slab.live === slab.bump / slab.slotBytes, "every slot used before is live or free");
      const hasCapacity = free > 0;
      const reachable = slab.listed || slab === this.current[slab.shelf];
      assert(!hasCapacity || reachable, "a slab with space is found by its class");
    }
    assert(used === this.usedBytes, "used bytes are the live slots'");
    assert(this.valueBytes === this.countedValueBytes(), "value bytes are the values' that are not retired");
    assert(total === this.slabBytes, "slab bytes are counted");
  }

  private countedValueBytes(): number {
    let bytes = 0;
    for (const slab of this.slabs)
      if (slab !== undefined && slab.shelf >= VALUES) bytes += slab.live * slab.slotBytes;
    for (const reference of this.retired.waiting()) {
      const slab = this.slabs[reference >>> SLAB_SHIFT] as Slab;
      if (slab.shelf >= VALUES) bytes -= slab.slotBytes;
    }
    return bytes;
  }

  private slabWithSpace(shelf: number): Slab {
    const previous = this.current[shelf];
    const list = this.roomy[shelf] as Slab[];
    let slab = list.pop();
    while (slab !== undefined && slab.shelf !== shelf) {
      // The slab was released after it was listed, and may serve another class now.
      slab = list.pop();
    }
    if (slab === undefined) slab = this.takeSlab(shelf, previous === undefined);
    slab.listed = false;
    this.current[shelf] = slab;
    assert(previous === undefined || previous.freeHead < 0, "a slab is left when it is full");
    return slab;
  }

  private takeSlab(shelf: number, isFirst: boolean): Slab {
    const slotBytes = slotBytesOf(shelf % VALUES);
    const slab = isFirst
      ? this.newSlab(Math.max(FIRST_SLAB_BYTES, slotBytes))
      : (this.spare.pop() ?? this.newSlab(SLAB_BYTES));
    slab.shelf = shelf;
    slab.sizeClass = shelf % VALUES;
    slab.slotBytes = slotBytes;
    slab.bump = 0;
    slab.live = 0;
    slab.freeHead = -1;
    return slab;
  }

  private newSlab(byteLength: number): Slab {
    const id = this.freeIds.pop() ?? this.slabs.length;
    if (id >= 1 << (32 - SLAB_SHIFT)) throw new RangeError("the keys exceed the capacity of the index");
    const unused = { slotBytes: 0, sizeClass: -1, shelf: -1, bump: 0, live: 0, freeHead: -1 };
    // Clearing the memory would make all of it resident. The buffer is not pooled, and not shared.
    const memory = Buffer.allocUnsafeSlow(byteLength).buffer as ArrayBuffer;
    const slab = slabOf({ memory, id, ...unused });
    this.slabs[id] = slab;
    this.slabBytes += byteLength;
    return slab;
  }

  private releaseSlab(slab: Slab): void {
    if (slab.listed) this.unlist(slab);
    if (this.spare.length >= SPARE_SLABS_MAX || slab.bytes.length < SLAB_BYTES) {
      this.dropSlab(slab);
      return;
    }
    slab.sizeClass = -1;
    slab.shelf = -1;
    this.spare.push(slab);
  }

  private unlist(slab: Slab): void {
    const list = this.roomy[slab.shelf] as Slab[];
    const at = list.lastIndexOf(slab);
    const last = list.pop() as Slab;
    if (last !== slab) list[at] = last;
    slab.listed = false;
  }

  private dropSlab(slab: Slab): void {
    this.slabs[slab.id] = undefined;
    this.freeIds.push(slab.id);
    this.slabBytes -= slab.bytes.length;
  }

  private allocateLarge(length: number, owner: number, isValue: boolean): number {
    const slotBytes = (length + RECORD_HEADER_BYTES + 7) & ~7;
    const slab = this.newSlab(slotBytes);
    slab.sizeClass = LARGE_CLASS;
    slab.shelf = isValue ? VALUES + LARGE_CLASS : LARGE_CLASS;
    if (isValue) {
      this.valueBytes += slotBytes;
      this.paddingBytes += SLAB_BYTES - slotBytes;
    }
    slab.slotBytes = slotBytes;
    slab.live = 1;
    slab.bump = slotBytes;
    slab.words[0] = owner;
    slab.words[1] = length;
    this.usedBytes += slotBytes;
    return (slab.id << SLAB_SHIFT) >>> 0;
  }
}

function isFull(slab: Slab): boolean {
  return slab.freeHead < 0 && slab.bump + slab.slotBytes > slab.bytes.length;
}

/**
 * Goes round through all values of an arena again and again, to find those that can be dropped from
 * memory.
 */
class ClockHand {
  /** Where it continues: a slab, and an offset in it for slots of this size. */
  private slab = 0;
  private offset = 0;
  private slotBytes = 0;

  constructor(private readonly slabs: readonly (Slab | undefined)[]) {}

  /** The reference of the next value. There must be one. */
  next(): number {
    for (;;) {
      const slab = this.slabs[this.slab];
      const reference = slab === undefined || slab.shelf < VALUES ? 0 : this.nextIn(slab);
      if (reference !== 0) return reference;
      this.slab = (this.slab + 1) % this.slabs.length;
      this.offset = 0;
    }
  }

  /** The next record in the present slab; 0 if there is none. */
  private nextIn({ slotBytes, words, bump, id }: Slab): number {
    if (slotBytes !== this.slotBytes) {
      // The slab serves another class since the round entered it.
      this.slotBytes = slotBytes;
      this.offset = 0;
    }
    while (this.offset < bump) {
      const { offset } = this;
      this.offset += slotBytes;
      if (words[(offset >> 2) + 1] !== FREE) return ((id << SLAB_SHIFT) | (offset >> 4)) >>> 0;
    }
    return 0;
  }
}

const LENGTH_MIN = 256;
/** An empty queue keeps space for this many. */
const LENGTH_KEPT = 65_536;

/** A queue of numbers in one typed array. */
class ReferenceQueue {
  private buffer = new Float64Array(LENGTH_MIN);
  private first = 0;
  private end = 0;

  get length(): number {
    return this.end - this.first;
  }

  push(reference: number): void {
    if (this.end === this.buffer.length) this.ensureCapacity();
    this.buffer[this.end++] = reference;
  }

  /** Removes and returns the first reference. The queue must not be empty. */
  shift(): number {
    return this.buffer[this.first++] as number;
  }

  /** Releases unused memory if the queue is empty. */
  trim(): void {
    if (this.first < this.end) return;
    this.first = 0;
    this.end = 0;
    if (this.buffer.length > LENGTH_KEPT) this.buffer = new Float64Array(LENGTH_MIN);
  }

  waiting(): Float64Array {
    return this.buffer.subarray(this.first, this.end);
  }

  private ensureCapacity(): void {
    const waiting = this.waiting();
    const isHalfFree = waiting.length <= this.buffer.length >> 1;
    const buffer = isHalfFree ? this.buffer : new Float64Array(this.buffer.length * 2);
    buffer.set(waiting);
    this.buffer = buffer;
    this.end = waiting.length;
    this.first = 0;
  }
}
