/**
 * 64-bit integers as two 32-bit words, to take varints apart without a `bigint` for every shift. A
 * shared cell of eight bytes converts between words and `bigint`. It is written and read within one
 * call.
 */

const cell = new ArrayBuffer(8);
const signed = new BigInt64Array(cell);
const unsigned = new BigUint64Array(cell);
const words = new Int32Array(cell);
const LITTLE_ENDIAN = new Uint8Array(new Uint32Array([1]).buffer)[0] === 1;
const LO = LITTLE_ENDIAN ? 0 : 1;
const HI = LITTLE_ENDIAN ? 1 : 0;

export function int64FromWords(lo: number, hi: number): bigint {
  words[LO] = lo;
  words[HI] = hi;
  return signed[0] as bigint;
}

export function uint64FromWords(lo: number, hi: number): bigint {
  words[LO] = lo;
  words[HI] = hi;
  return unsigned[0] as bigint;
}

/** The low word (signed) of a 64-bit integer, signed or unsigned. */
export function loWord(value: bigint): number {
  signed[0] = value;
  return words[LO] as number;
}

/** The high word (signed) of a 64-bit integer, signed or unsigned. */
export function hiWord(value: bigint): number {
  signed[0] = value;
  return words[HI] as number;
}

/** A 64-bit integer as a number, with the sign of `hi`. Inexact beyond the safe integers. */
export function joinWords(lo: number, hi: number): number {
  // In unoptimized code the product is a heap number, and so is each sum with it.
  return hi === 0 ? lo >>> 0 : hi * 2 ** 32 + (lo >>> 0);
}

/**
 * A signed 64-bit integer as a number. Values beyond the safe integers become the nearest safe one.
 */
export function int64Number(lo: number, hi: number): number {
  const value = joinWords(lo, hi);
  if (value > Number.MAX_SAFE_INTEGER) return Number.MAX_SAFE_INTEGER;
  return Math.max(value, Number.MIN_SAFE_INTEGER);
}

/**
 * An unsigned 64-bit integer as a number. Values beyond the safe integers become the largest safe
 * one.
 */
export function uint64Number(lo: number, hi: number): number {
  const value = joinWords(lo, hi >>> 0);
  return Math.min(value, Number.MAX_SAFE_INTEGER);
}
