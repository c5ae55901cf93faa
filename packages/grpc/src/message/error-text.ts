/**
 * Texts of errors: quoting and parse errors as clients of upstream etcd know them, and the
 * percent-encoding of `grpc-message`. Header values arrive as latin1 strings (one character a byte)
 * and are shown as UTF-8.
 */

import { goEscape } from "@etcd-ts/base";

/** The UTF-8 text in a latin1 string. */
export function textOf(latin1: string): string {
  return Buffer.from(latin1, "latin1").toString("utf8");
}

/** Puts a header value in double quotes, and escapes its control characters. */
export function quoted(latin1: string): string {
  return `"${textOf(latin1).replace(/["\\\p{Cc}\xa0]/gu, goEscape)}"`;
}

const NEEDS_PERCENT = /[^\x20-\x24\x26-\x7e]/;

/**
 * Encodes `grpc-message`: printable ASCII stays; everything else and the percent sign become `%XX`,
 * one for each UTF-8 byte.
 */
export function percentEncode(text: string): string {
  if (!NEEDS_PERCENT.test(text)) return text;
  let out = "";
  for (const byte of Buffer.from(text, "utf8")) {
    const plain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    out += plain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, "0")}`;
  }
  return out;
}

const BASE64 = /^[A-Za-z0-9+/]$/;

/**
 * Offset of the first error in a base64 value; -1 if it is valid. Padding is required if the length
 * is a multiple of four, and forbidden otherwise.
 */
export function base64ErrorOffset(value: string): number {
  const padded = value.length % 4 === 0;
  for (let i = 0; i < value.length; i++) {
    const character = value[i]!;
    if (BASE64.test(character)) continue;
    if (!padded || character !== "=") return i;
    return paddingBrokenAt(value, i);
  }
  return value.length % 4 === 1 ? value.length - 1 : -1;
}

function paddingBrokenAt(value: string, at: number): number {
  const place = at % 4;
  if (place < 2) return at;
  if (place === 3) return at + 1 < value.length ? at + 1 : -1;
  if (value[at + 1] !== "=") return at;
  return at + 2 < value.length ? at + 2 : -1;
}
