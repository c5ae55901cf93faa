/**
 * CRC-32C (Castagnoli, reflected polynomial 0x82F63B78), as the write-ahead log, snapshots and
 * hashes use it. The value of no bytes is 0, and `crc32cUpdate(crc32cUpdate(0, a), b)` is the value
 * of `a` followed by `b`.
 *
 * Uses eight tables, and eight bytes a step. Long inputs are folded first (`crc32c-fold.ts`).
 */

import { FOLD_BYTES_MAX, type Fold, maybeCreateFold } from "./crc32c-fold.ts";

const FOLD_BYTES_MIN = 768;
/** The first long input creates the fold. It is null if the runtime cannot provide one. */
let fold: Fold | null | undefined;

const POLYNOMIAL = 0x82f63b78;

const TABLES: readonly Int32Array[] = buildTables();

function buildTables(): Int32Array[] {
  const tables = Array.from({ length: 8 }, () => new Int32Array(256));
  for (let n = 0; n < 256; n++) {
    let c = n;
    for (let k = 0; k < 8; k++) c = c & 1 ? (c >>> 1) ^ POLYNOMIAL : c >>> 1;
    tables[0]![n] = c;
  }
  for (let t = 1; t < 8; t++) {
    for (let n = 0; n < 256; n++) {
      const previous = tables[t - 1]![n]!;
      tables[t]![n] = (previous >>> 8) ^ tables[0]![previous & 0xff]!;
    }
  }
  return tables;
}

const T0 = TABLES[0]!;
const T1 = TABLES[1]!;
const T2 = TABLES[2]!;
const T3 = TABLES[3]!;
const T4 = TABLES[4]!;
const T5 = TABLES[5]!;
const T6 = TABLES[6]!;
const T7 = TABLES[7]!;

/** Continues the checksum `crc` with `bytes[start, end)`. Returns an unsigned 32-bit number. */
export function crc32cUpdate(crc: number, bytes: Uint8Array, start = 0, end = bytes.length): number {
  return (
    ~(end - start < FOLD_BYTES_MIN
      ? byTables(~crc, bytes, start, end)
      : byFolding(~crc, bytes, start, end)) >>> 0
  );
}

function byFolding(register: number, bytes: Uint8Array, start: number, end: number): number {
  if (fold === undefined) fold = maybeCreateFold();
  while (fold !== null && end - start >= FOLD_BYTES_MIN) {
    const length = Math.min(end - start, FOLD_BYTES_MAX) & ~15;
    const remainder = fold(register, bytes.subarray(start, start + length));
    register = byTables(0, remainder, 0, remainder.length);
    start += length;
  }
  return byTables(register, bytes, start, end);
}

function byTables(register: number, bytes: Uint8Array, start: number, end: number): number {
  let c = register;
  let i = start;
  for (; i + 8 <= end; i += 8) {
    c ^= bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24);
    c =
      T7[c & 0xff]! ^
      T6[(c >>> 8) & 0xff]! ^
      T5[(c >>> 16) & 0xff]! ^
      T4[c >>> 24]! ^
      T3[bytes[i + 4]!]! ^
      T2[bytes[i + 5]!]! ^
      T1[bytes[i + 6]!]! ^
      T0[bytes[i + 7]!]!;
  }
  for (; i < end; i++) c = T0[(c ^ bytes[i]!) & 0xff]! ^ (c >>> 8);
  return c;
}

export function crc32c(bytes: Uint8Array): number {
  return crc32cUpdate(0, bytes);
}

/** `BYTE_SHIFTS[k]` is x^(8 · 2^k) modulo the polynomial: the effect of 2^k bytes of zeros. */
const BYTE_SHIFTS = [1 << 23];

/**
 * Continues the checksum `crc` with `length` bytes (below 2^32), of which only their own checksum
 * is known: `crc32cAppend(crc32c(a), crc32c(b), b.length)` is the value of `a` followed by `b`.
 */
export function crc32cAppend(crc: number, appended: number, length: number): number {
  for (let k = 0, rest = length; rest > 0; k++, rest >>>= 1) {
    BYTE_SHIFTS[k] ??= multiply(BYTE_SHIFTS[k - 1]!, BYTE_SHIFTS[k - 1]!);
    if ((rest & 1) === 1) crc = multiply(crc, BYTE_SHIFTS[k]!);
  }
  return (crc ^ appended) >>> 0;
}

/** Multiplies two polynomials modulo the CRC's. The highest bit is the coefficient of x^0. */
function multiply(a: number, b: number): number {
  let product = 0;
  for (let rest = a | 0, term = b | 0; rest !== 0; rest <<= 1) {
    product ^= term & (rest >> 31);
    term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
  }
  return product;
}
