/**
 * Keys and values are bytes, but arguments are text. A byte that is not valid UTF-8 is represented
 * in a word by a lone surrogate, U+DC80 to U+DCFF, and becomes that byte again when the word is
 * used as a key. Otherwise the command would write another key than the one that was given.
 */

import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";
import { utf8Bytes, utf8String } from "@etcd-ts/base";

const STRAY = 0xdc00;
const STRAY_BYTES = /([\udc80-\udcff]+)/u;

export function strayByte(byte: number): string {
  return String.fromCharCode(STRAY + byte);
}

export function wordBytes(word: string): Uint8Array {
  if (!STRAY_BYTES.test(word)) return utf8Bytes(word);
  // The separated parts have odd indexes.
  const parts = word
    .split(STRAY_BYTES)
    .map((part, i) =>
      i % 2 === 0 ? utf8Bytes(part) : Uint8Array.from(part, (stray) => stray.charCodeAt(0) - STRAY),
    );
  return Buffer.concat(parts);
}

export function wordOf(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return utf8String(bytes);
  let word = "";
  for (let at = 0; at < bytes.length; ) {
    const length = characterLength(bytes, at);
    if (length > 1) word += utf8String(bytes.subarray(at, at + length));
    else word += length === 1 ? String.fromCharCode(bytes[at]!) : strayByte(bytes[at]!);
    at += Math.max(length, 1);
  }
  return word;
}

/** Length of the UTF-8 character that begins here. 0 if there is no valid one. */
function characterLength(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return 1;
  if (first < 0xc2) return 0;
  const length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  return isUtf8(bytes.subarray(at, at + length)) ? length : 0;
}

/**
 * Returns the arguments after the program's name. Node has replaced their invalid bytes, but on
 * Linux the kernel still has them.
 */
export function programWords(): readonly string[] {
  const words = process.argv.slice(2);
  if (process.platform !== "linux" || !words.some((word) => word.includes("\ufffd"))) return words;
  const raw = readFileSync("/proc/self/cmdline", "latin1").split("\0").slice(0, -1);
  return raw.slice(-words.length).map((word) => wordOf(Buffer.from(word, "latin1")));
}
