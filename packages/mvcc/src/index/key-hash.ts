/**
 * Finds the slot of a key without a search in the ordered tree, for gets and puts of known keys.
 * This is extendible hashing: the first bits of the hash choose a segment, and a full segment
 * splits. So growth moves the entries of one segment at a time.
 *
 *     segment entry (2 words):  hash | slot + 1, 0: free
 *     linear probing from the last bits of the hash, at most PROBES_MAX entries
 *
 * Keys that find no place go to a plain map, so the cost of a look-up stays bounded.
 */

import { assert, keyString } from "@etcd-ts/base";
import { keyLengthAt, keyStartAt } from "../records/key-value.ts";
import type { Arena } from "./arena.ts";
import type { KeySlots } from "./key-slots.ts";
import { compareRecordKey, recordKey } from "./record-keys.ts";
import { RECORD_HEADER_BYTES, SLAB_SHIFT, type Slab, UNIT_MASK } from "./slab.ts";

const SEGMENT_SHIFT = 12;
const SEGMENT_ENTRIES = 1 << SEGMENT_SHIFT;
const SEGMENT_MASK = SEGMENT_ENTRIES - 1;
const FILL_MAX = (SEGMENT_ENTRIES * 3) >> 2;
/** Average fill of segments that are built at once. Most can take some more keys. */
const FILL_BUILT = SEGMENT_ENTRIES >> 1;
/** A segment with fewer entries has its keys in clusters, which a split would not part. */
const FILL_WORTH_SPLITTING = SEGMENT_ENTRIES >> 3;
const PROBES_MAX = 64;
const DEPTH_MAX = 20;

export interface Segment {
  readonly words: Int32Array<ArrayBuffer>;
  /** Number of leading hash bits that all its entries share. */
  readonly depth: number;
  count: number;
  /** Some of its keys are in the overflow map. */
  overflows: boolean;
}

export interface HashParts {
  readonly segments: readonly Segment[];
  /** Each place of the directory holds the index of its segment. */
  readonly directory: Int32Array<ArrayBuffer>;
  readonly depth: number;
  readonly overflow: ReadonlyMap<string, number>;
  readonly seed: number;
}

export class KeyHash {
  private directory: Segment[] = [newSegment(0)];
  private depth = 0;
  private overflow = new Map<string, number>();
  private readonly slots: KeySlots;
  private readonly arena: Arena;
  /** The seed of the hash, which clients must not learn. An adopted index brings its own. */
  seed: number;

  constructor(slots: KeySlots, arena: Arena, seed: number) {
    this.slots = slots;
    this.arena = arena;
    this.seed = seed;
  }

  /** The slot of a key; −1 if it is unknown. */
  find(key: Uint8Array): number {
    const hash = hashBytes(key, 0, key.length, this.seed);
    const segment = this.segmentOf(hash);
    const { words } = segment;
    let at = (hash & SEGMENT_MASK) << 1;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const entry = words[at + 1] as number;
      if (entry === 0) break;
      if (words[at] === hash && this.isKeyOf(entry - 1, key)) return entry - 1;
      at = (at + 2) & (2 * SEGMENT_ENTRIES - 1);
    }
    return segment.overflows ? (this.overflow.get(keyString(key)) ?? -1) : -1;
  }

  /** Adds a new key. The slot's record must hold it. */
  insert(key: Uint8Array, slot: number): void {
    const hash = hashBytes(key, 0, key.length, this.seed);
    for (;;) {
      const segment = this.segmentOf(hash);
      if (segment.count < FILL_MAX) {
        const isPlaced = place(segment, hash, slot);
        if (isPlaced) return;
      }
      if (segment.count < FILL_WORTH_SPLITTING || segment.depth >= DEPTH_MAX) {
        return this.overflowTo(segment, slot);
      }
      this.split(segment, hash);
    }
  }

  /** Adds all keys of a new index at once: `hashes[slot]` for slots from 0 on. */
  build(hashes: Int32Array): void {
    const crowded: number[] = [];
    this.depth = depthFor(hashes.length);
    this.directory = [...buildSegments(hashes, this.depth, crowded)];
    for (const slot of crowded) this.insert(recordKey(this.arena, this.slots.record(slot)), slot);
  }

  remove(key: Uint8Array, slot: number): void {
    const hash = hashBytes(key, 0, key.length, this.seed);
    const segment = this.segmentOf(hash);
    let at = hash & SEGMENT_MASK;
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const entry = segment.words[2 * at + 1] as number;
      if (entry === 0) break;
      if (entry === slot + 1) {
        close(segment, at);
        return;
      }
      at = (at + 1) & SEGMENT_MASK;
    }
    const isGone = this.overflow.delete(keyString(key));
    assert(isGone, "a key that is removed was there");
  }

  /** Returns the table's memory, for a transfer to another thread. */
  detach(): HashParts {
    const segments = [...new Set(this.directory)];
    const numbers = new Map(segments.map((segment, i) => [segment, i]));
    const directory = Int32Array.from(this.directory, (segment) => numbers.get(segment) as number);
    return { segments, directory, depth: this.depth, overflow: this.overflow, seed: this.seed };
  }

  adopt({ segments, directory, depth, overflow, seed }: HashParts): void {
    this.seed = seed;
    this.directory = Array.from(directory, (number) => segments[number] as Segment);
    this.depth = depth;
    this.overflow = new Map(overflow);
  }

  invariants(count: number): void {
    let total = this.overflow.size;
    for (const segment of new Set(this.directory)) {
      let found = 0;
      for (let at = 0; at < SEGMENT_ENTRIES; at++) {
        const entry = segment.words[2 * at + 1] as number;
        if (entry === 0) continue;
        found++;
        const reference = this.slots.record(entry - 1);
        const bytes = this.arena.bytes(reference);
        const start = keyStartAt(bytes, this.arena.start(reference));
        const end = start + keyLengthAt(bytes, this.arena.start(reference));
        assert(
          hashBytes(bytes, start, end, this.seed) === segment.words[2 * at],
          "an entry has its key's hash",
        );
        assert(this.find(bytes.subarray(start, end)) === entry - 1, "an entry is found by its key");
      }
      assert(found === segment.count, "a segment counts its entries");
      total += found;
    }
    assert(total === count, "every key has an entry");
  }

  private segmentOf(hash: number): Segment {
    // Two shifts, because a shift by 32 (at depth 0) would do nothing.
    return this.directory[(hash >>> 1) >>> (31 - this.depth)] as Segment;
  }

  private isKeyOf(slot: number, key: Uint8Array): boolean {
    const reference = this.slots.record(slot);
    const { bytes } = this.arena.slabs[reference >>> SLAB_SHIFT] as Slab;
    const start = ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES;
    const length = key.length;
    if (length >= 0x80) return compareRecordKey(bytes, start, key, 0) === 0;
    if (bytes[start + 1] !== length) return false;
    for (let i = 0; i < length; i++) if (bytes[start + 2 + i] !== key[i]) return false;
    return true;
  }

  /** Puts a slot that finds no place in its segment into the overflow map. */
  private overflowTo(segment: Segment, slot: number): void {
    segment.overflows = true;
    this.overflow.set(keyString(recordKey(this.arena, this.slots.record(slot))), slot);
  }

  private split(segment: Segment, hash: number): void {
    if (segment.depth === this.depth) {
      this.directory = this.directory.flatMap((entry) => [entry, entry]);
      this.depth++;
    }
    const depth = segment.depth + 1;
    const halves = [newSegment(depth), newSegment(depth)] as const;
    halves[0].overflows = halves[1].overflows = segment.overflows;
    // All places of the directory that share the segment's bits.
    const span = 1 << (this.depth - segment.depth);
    const from = ((hash >>> 1) >>> (31 - this.depth)) & ~(span - 1);
    for (let i = 0; i < span; i++) this.directory[from + i] = halves[i < span >> 1 ? 0 : 1];
    for (let at = 0; at < SEGMENT_ENTRIES; at++) {
      const entry = segment.words[2 * at + 1] as number;
      if (entry === 0) continue;
      const other = segment.words[2 * at] as number;
      const half = halves[(other >>> (32 - depth)) & 1 ? 1 : 0];
      // Clusters are filled in a new order, so an entry can end up farther from its place.
      const isPlaced = place(half, other, entry - 1);
      if (!isPlaced) this.overflowTo(half, entry - 1);
    }
  }
}

/** Number of leading hash bits that distinguish the segments when all are built at once. */
function depthFor(keys: number): number {
  let depth = 0;
  while (FILL_BUILT << depth < keys && depth < DEPTH_MAX) depth++;
  return depth;
}

/**
 * Builds the segments of all keys, in the order of the directory: `hashes[slot]` for slots from 0
 * on. The entries are sorted by segment first, because a million writes to random places would each
 * wait for memory. Slots that find no place are added to `crowded`.
 */
function* buildSegments(hashes: Int32Array, depth: number, crowded: number[]): Generator<Segment> {
  const { kvs, ends } = bySegment(hashes, depth);
  let at = 0;
  for (const segmentEnd of ends) {
    const segment = newSegment(depth);
    for (const end = 2 * segmentEnd; at < end; at += 2) {
      const slot = kvs[at + 1] as number;
      if (segment.count < FILL_MAX) {
        const isPlaced = place(segment, kvs[at] as number, slot);
        if (isPlaced) continue;
      }
      crowded.push(slot);
    }
    yield segment;
  }
}

/** Pairs of hash and slot, sorted by segment, and where each segment ends. */
function bySegment(hashes: Int32Array, depth: number): { kvs: Int32Array; ends: Int32Array } {
  const shift = 31 - depth;
  const ends = new Int32Array(1 << depth);
  for (let slot = 0; slot < hashes.length; slot++) {
    const number = ((hashes[slot] as number) >>> 1) >>> shift;
    ends[number] = (ends[number] as number) + 1;
  }
  let sum = 0;
  for (let number = 0; number < ends.length; number++) {
    const count = ends[number] as number;
    ends[number] = sum;
    sum += count;
  }
  const kvs = new Int32Array(2 * hashes.length);
  for (let slot = 0; slot < hashes.length; slot++) {
    const hash = hashes[slot] as number;
    const number = (hash >>> 1) >>> shift;
    const at = ends[number] as number;
    ends[number] = at + 1;
    kvs[2 * at] = hash;
    kvs[2 * at + 1] = slot;
  }
  return { kvs, ends };
}

function newSegment(depth: number): Segment {
  return { words: new Int32Array(2 * SEGMENT_ENTRIES), depth, count: 0, overflows: false };
}

/** Returns false if no probed place is free. */
function place(segment: Segment, hash: number, slot: number): boolean {
  const { words } = segment;
  let at = hash & SEGMENT_MASK;
  for (let probe = 0; probe < PROBES_MAX; probe++) {
    if (words[2 * at + 1] === 0) {
      words[2 * at] = hash;
      words[2 * at + 1] = slot + 1;
      segment.count++;
      return true;
    }
    at = (at + 1) & SEGMENT_MASK;
  }
  return false;
}

/** Empties a place, and moves later entries of the cluster back so that no probe ends too early. */
function close(segment: Segment, hole: number): void {
  const { words } = segment;
  let free = hole;
  let at = hole;
  for (;;) {
    at = (at + 1) & SEGMENT_MASK;
    const entry = words[2 * at + 1] as number;
    if (entry === 0) break;
    const home = (words[2 * at] as number) & SEGMENT_MASK;
    if (((at - home) & SEGMENT_MASK) < ((at - free) & SEGMENT_MASK)) continue;
    words[2 * free] = words[2 * at] as number;
    words[2 * free + 1] = entry;
    free = at;
  }
  words[2 * free + 1] = 0;
  segment.count--;
}

/**
 * Steps after the last whole word: the remaining bytes with their count, and three that only mix.
 */
const LAST_STEPS = 4;

/**
 * HalfSipHash-1-3 of `bytes[start, end)`; signed. The secret seed enters every step, so nobody can
 * choose keys that collide.
 */
export function hashBytes(bytes: Uint8Array, start: number, end: number, seed: number): number {
  let a = seed | 0;
  let b = Math.imul(seed, 0x9e3779b1);
  let c = a ^ 0x6c796765;
  let d = b ^ 0x74656462;
  let at = start;
  for (let step = ((end - start) >>> 2) + LAST_STEPS; step > 0; step--) {
    let word = 0;
    if (step > LAST_STEPS) {
      word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
      at += 4;
    } else if (step === LAST_STEPS) {
      word = (end - start) << 24;
      for (let shift = 0; at < end; at++, shift += 8) word |= bytes[at]! << shift;
    } else if (step === LAST_STEPS - 1) c ^= 0xff;
    d ^= word;
    a = (a + b) | 0;
    b = ((b << 5) | (b >>> 27)) ^ a;
    a = (a << 16) | (a >>> 16);
    c = (c + d) | 0;
    d = ((d << 8) | (d >>> 24)) ^ c;
    a = (a + d) | 0;
    d = ((d << 7) | (d >>> 25)) ^ a;
    c = (c + b) | 0;
    b = ((b << 13) | (b >>> 19)) ^ c;
    c = (c << 16) | (c >>> 16);
    a ^= word;
  }
  return b ^ d;
}
