/**
 * This package as a bundler sees it under the `browser` condition: the part that `proto` and
 * `client` need, with the functions of `bytes.ts` implemented without Node's `Buffer`.
 */

import type * as node from "./bytes.ts";

export * from "./assert.ts";
export * from "./clock.ts";
export * from "./errors.ts";
export * from "./human-text.ts";
export * from "./status-code.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** Stays below the engines' limits on the number of arguments. */
const CHUNK_BYTES = 8192;

export const EMPTY_BYTES = new Uint8Array(0);
export const allocateBytes: typeof node.allocateBytes = (length) => new Uint8Array(length);
export const setBytes: typeof node.setBytes = (target, source, position) => target.set(source, position);
export const utf8Bytes: typeof node.utf8Bytes = (text) => encoder.encode(text);
export const utf8String: typeof node.utf8String = (bytes) => decoder.decode(bytes);
export const utf8Length: typeof node.utf8Length = (text) => utf8Bytes(text).length;
export const writeUtf8: typeof node.writeUtf8 = (target, position, _, text) =>
  target.set(utf8Bytes(text), position);
export const equalBytes: typeof node.equalBytes = (a, b) => compareBytes(a, b) === 0;
export const keyBytes: typeof node.keyBytes = (text) => {
  const bytes = allocateBytes(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
};

export const strictUtf8String: typeof node.strictUtf8String = (bytes, start, end) => {
  const part = bytes.subarray(start, end);
  const text = utf8String(part);
  return text.includes("\ufffd") && !equalBytes(utf8Bytes(text), part) ? undefined : text;
};

export const compareBytes: typeof node.compareBytes = (a, b) => {
  for (let i = 0; i < a.length && i < b.length; i++) if (a[i] !== b[i]) return a[i]! - b[i]!;
  return a.length - b.length;
};

export const keyString: typeof node.keyString = (key) => {
  let text = "";
  for (let i = 0; i < key.length; i += CHUNK_BYTES)
    text += Reflect.apply(String.fromCharCode, null, key.subarray(i, i + CHUNK_BYTES));
  return text;
};

export const concatBytes: typeof node.concatBytes = (parts) => {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let position = 0;
  for (const part of parts) {
    joined.set(part, position);
    position += part.length;
  }
  return joined;
};
