/**
 * The memory of an `Arena`: slabs, whose slots all have the same size.
 *
 *     slab:  | slot | slot | slot | ...          slot:  | owner u32 | length i32 | payload ... |
 *     reference (u32):  slab number << 16 | offset in units of 16 bytes;  0 is no reference
 */

export const SLAB_SHIFT = 16;
export const UNIT_MASK = (1 << SLAB_SHIFT) - 1;
const UNIT_BYTES = 16;
export const SLAB_BYTES = UNIT_BYTES << SLAB_SHIFT;
export const RECORD_HEADER_BYTES = 8;
/**
 * Keys can be as long as requests. They must stay in memory, and there are fewer slab numbers than
 * there could be long keys.
 */
export const SLOT_BYTES_MAX = 512 * 1024;
/** A free slot has this value in place of its length. */
export const FREE = -1;

export interface Slab {
  readonly memory: ArrayBuffer;
  /** The memory as bytes, as words and as doubles. */
  readonly bytes: Buffer;
  readonly words: Int32Array;
  readonly doubles: Float64Array;
  readonly id: number;
  slotBytes: number;
  sizeClass: number;
  /**
   * Index of its list of slabs with space, and of its place among those that new records go to.
   * There is one for each size class, and behind them one for each class of values.
   */
  shelf: number;
  /** Bytes handed out at least once. The rest is unused since the slab got its class. */
  bump: number;
  live: number;
  /** Unit of the first free slot; the owner words link the others. −1: none. */
  freeHead: number;
  /** The slab is in its class's list of slabs with space. */
  listed: boolean;
}

/** A slab on its way to another thread. */
export interface SlabParts {
  readonly memory: ArrayBuffer;
  readonly id: number;
  readonly slotBytes: number;
  readonly sizeClass: number;
  readonly shelf: number;
  readonly bump: number;
  readonly live: number;
  readonly freeHead: number;
}

export function slabOf(parts: SlabParts): Slab {
  const { memory, id, slotBytes, sizeClass, shelf, bump, live, freeHead } = parts;
  return {
    memory,
    bytes: Buffer.from(memory),
    words: new Int32Array(memory),
    doubles: new Float64Array(memory),
    id,
    slotBytes,
    sizeClass,
    shelf,
    bump,
    live,
    freeHead,
    listed: false,
  };
}

/**
 * Slot sizes: steps of 16 bytes up to 1 KiB, of 64 up to 4 KiB, of 512 up to 32 KiB, of 16 KiB up
 * to 512 KiB.
 */
export function sizeClassOf(slotBytes: number): number {
  if (slotBytes <= 1024) return (slotBytes + 15) >> 4;
  if (slotBytes <= 4096) return 64 + ((slotBytes - 1024 + 63) >> 6);
  if (slotBytes <= 32_768) return 112 + ((slotBytes - 4096 + 511) >> 9);
  return 168 + ((slotBytes - 32_768 + 16_383) >> 14);
}

export function slotBytesOf(sizeClass: number): number {
  if (sizeClass <= 64) return sizeClass << 4;
  if (sizeClass <= 112) return 1024 + ((sizeClass - 64) << 6);
  if (sizeClass <= 168) return 4096 + ((sizeClass - 112) << 9);
  return 32_768 + ((sizeClass - 168) << 14);
}

/** The class of slabs with a single, larger slot. */
export const LARGE_CLASS = sizeClassOf(SLOT_BYTES_MAX) + 1;
/** Shelves from this one on have slabs of values. */
export const VALUES = LARGE_CLASS + 1;

/** The references of all records in a slab. */
export function recordsOf(slab: Slab): number[] {
  const references: number[] = [];
  for (let offset = 0; offset < slab.bump; offset += slab.slotBytes) {
    if ((slab.words[(offset >> 2) + 1] as number) === FREE) continue;
    references.push(((slab.id << SLAB_SHIFT) | (offset >> 4)) >>> 0);
  }
  return references;
}
