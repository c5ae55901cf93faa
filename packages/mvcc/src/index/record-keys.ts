/**
 * Keys inside records, and their heads: the four bytes that a node compares. A record begins with
 * the key field of a `KeyValue`.
 */

import { compareBytes } from "@etcd-ts/base";
import { keyLengthAt, keyStartAt } from "../records/key-value.ts";
import type { Arena } from "./arena.ts";

/** The four bytes of the key after `prefix`, as a signed word that sorts like the bytes. */
export function headOf(bytes: Uint8Array, start: number, end: number, prefix: number): number {
  const at = start + prefix;
  if (at + 4 <= end) {
    return (
      ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | (bytes[at + 3] as number)) ^
      0x80000000
    );
  }
  let head = 0;
  for (let i = 0; i < 4; i++) head = (head << 8) | (at + i < end ? (bytes[at + i] as number) : 0);
  return head ^ 0x80000000;
}

export function recordHead(arena: Arena, reference: number, prefix: number): number {
  const bytes = arena.bytes(reference);
  const start = arena.start(reference);
  const keyStart = keyStartAt(bytes, start);
  return headOf(bytes, keyStart, keyStart + keyLengthAt(bytes, start), prefix);
}

/** The key of a record, as a view. */
export function recordKey(arena: Arena, reference: number): Uint8Array {
  const bytes = arena.bytes(reference);
  const start = arena.start(reference);
  const keyStart = keyStartAt(bytes, start);
  // `subarray` of a buffer costs several times as much.
  return new Uint8Array(bytes.buffer, bytes.byteOffset + keyStart, keyLengthAt(bytes, start));
}

/**
 * Compares the key of the record at `start` with `key`, whose first `from` bytes are known to be
 * equal.
 */
export function compareRecordKey(bytes: Uint8Array, start: number, key: Uint8Array, from: number): number {
  const length = bytes[start + 1] as number;
  if (length >= 0x80) return compareLongKey(bytes, start, key, from);
  const at = start + 2;
  const shared = length < key.length ? length : key.length;
  for (let i = from; i < shared; i++) {
    const difference = (bytes[at + i] as number) - (key[i] as number);
    if (difference !== 0) return difference;
  }
  return length - key.length;
}

/** Compares in native code: keys can be as long as a request, and differ only at their ends. */
function compareLongKey(bytes: Uint8Array, start: number, key: Uint8Array, from: number): number {
  const at = keyStartAt(bytes, start);
  return compareBytes(bytes.subarray(at + from, at + keyLengthAt(bytes, start)), key.subarray(from));
}

export function sharedLength(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  let i = 0;
  while (i < length && a[i] === b[i]) i++;
  return i;
}

/** The shortest key above `low` and not above `high`. */
export function shortestBetween(low: Uint8Array, high: Uint8Array): Uint8Array {
  return high.subarray(0, sharedLength(low, high) + 1);
}
