/**
 * Byte strings: keys, values, pages. They are `Uint8Array`; where Node's `Buffer` is faster, a view
 * is made, never a copy. Keys are ordered by unsigned bytes, a shorter prefix first.
 */

import { isUtf8 } from "node:buffer";

declare global {
  interface Buffer {
    // Missing in Node's type definitions: `toString` without its argument checks.
    latin1Slice(start: number, end: number): string;
    utf8Slice(start: number, end: number): string;
    hexSlice(start: number, end: number): string;
  }
}

export const EMPTY_BYTES: Uint8Array = new Uint8Array(0);

/** A `Buffer` on the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Negative, zero or positive if `a` is before, equal to or after `b`. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  if (length > 64) return Buffer.compare(a, b);
  for (let i = 0; i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/** Converts a key for use in a `Map`: one character a byte. All code must use this function. */
export function keyString(key: Uint8Array): string {
  return asBuffer(key).latin1Slice(0, key.length);
}

/** The inverse of {@link keyString}. */
export function keyBytes(text: string): Uint8Array {
  return Buffer.from(text, "latin1");
}

export function utf8Bytes(text: string): Uint8Array {
  return Buffer.from(text, "utf8");
}

export function utf8String(bytes: Uint8Array): string {
  return asBuffer(bytes).utf8Slice(0, bytes.length);
}

export function hexString(bytes: Uint8Array): string {
  return asBuffer(bytes).hexSlice(0, bytes.length);
}

export function concatBytes(parts: readonly Uint8Array[]): Uint8Array {
  return Buffer.concat(parts);
}

/** The content is arbitrary: the caller must overwrite all of it. */
export function allocateBytes(length: number): Uint8Array {
  return Buffer.allocUnsafe(length);
}

export function utf8Length(text: string): number {
  return Buffer.byteLength(text);
}

/** `length` is the {@link utf8Length} of the text. */
export function writeUtf8(target: Uint8Array, position: number, length: number, text: string): void {
  asBuffer(target).write(text, position, length, "utf8");
}

/** Returns undefined if the bytes are not valid UTF-8. */
export function strictUtf8String(bytes: Uint8Array, start = 0, end = bytes.length): string | undefined {
  const text = asBuffer(bytes).utf8Slice(start, end);
  // Invalid bytes become the replacement character, so only text with one needs the exact check.
  return text.includes("\ufffd") && !isUtf8(bytes.subarray(start, end)) ? undefined : text;
}

/**
 * Copies `bytes[start, end)`. The memory comes from Node's pool, which takes 0.2 us: a new
 * `Uint8Array` of more than 64 bytes takes 0.8, mostly to allocate outside of the heap.
 */
export function copyBytes(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const copy = Buffer.allocUnsafe(end - start);
  copy.set(bytes.subarray(start, end));
  return copy;
}

/**
 * `target.set(source, position)` for arrays that do not overlap and may be in shared memory. There
 * V8 copies byte by byte unless both are aligned alike, ten times slower than `fill`.
 */
export function setBytes(target: Uint8Array, source: Uint8Array, position: number): void {
  if (source.length < 1024) target.set(source, position);
  else asBuffer(target).fill(source, position, position + source.length);
}
