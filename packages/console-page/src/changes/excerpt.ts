/** The difference between two values, in a line. */

import { utf8String } from "@etcd-ts/base";

export type Excerpt = readonly [before: string, removed: string, added: string, after: string];

const CONTEXT_BYTES = 28;
const CHANGED_BYTES = 70;
const WORD_BYTES = 16;

/** Covers the first to the last changed word, as far as they fit. Undefined unless it is text. */
export function excerptOf(old: Uint8Array, value: Uint8Array): Excerpt | undefined {
  const shorter = Math.min(old.length, value.length);
  let [start, tail] = [0, 0];
  while (start < shorter && old[start] === value[start]) start++;
  while (start + tail < shorter && old[old.length - 1 - tail] === value[value.length - 1 - tail]) tail++;
  if (start < Math.max(old.length, value.length)) {
    for (let i = 0; i < WORD_BYTES && isInWord(value[start - 1]); i++) start--;
    for (let i = 0; i < WORD_BYTES && isInWord(value[value.length - tail]); i++) tail--;
  }
  const cut = (bytes: Uint8Array, limit: number) =>
    utf8String(bytes.subarray(0, limit)) + (bytes.length > limit ? "…" : "");
  const parts = [
    (start > CONTEXT_BYTES ? "…" : "") +
      utf8String(value.subarray(Math.max(0, start - CONTEXT_BYTES), start)),
    cut(old.subarray(start, old.length - tail), CHANGED_BYTES),
    cut(value.subarray(start, value.length - tail), CHANGED_BYTES),
    cut(value.subarray(value.length - tail), CONTEXT_BYTES),
    // A cut can split a character.
  ].map((part) => part.replace(/^(…?)\ufffd{1,3}|\ufffd(…?)$/g, "$1$2").replace(/\s+/g, " "));
  if (/[\p{Cc}\ufffd]/u.test(parts.join(""))) return undefined;
  return parts.map((part) => part.replace(/\p{C}/gu, "·")) as unknown as Excerpt;
}

const isInWord = (byte = 0) => byte >= 0x80 || /[\w.]/.test(String.fromCharCode(byte));
