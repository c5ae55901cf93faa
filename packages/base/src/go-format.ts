/** Quotes text as Go does. Outputs, logs and errors must match upstream's byte for byte. */

import { keyBytes, keyString, strictUtf8String } from "./bytes.ts";

const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  "\x07": "\\a",
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\v": "\\v",
  "\\": "\\\\",
  '"': '\\"',
};

/** Matches the quote, the backslash, and every character that is not printable. */
const NEEDS_ESCAPE = /["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;

/** Matches the bytes that have the shape of one UTF-8 sequence, or else a single byte. */
const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|./gs;

/** Go's `%q`: printable characters stay, and other characters and invalid bytes are escaped. */
export function goQuote(bytes: Uint8Array): string {
  return `"${escapeUtf8(bytes) ?? keyString(bytes).replace(SEQUENCE, escapeSequence)}"`;
}

/** Returns the escape sequence with which `%q` writes a character. */
export function goEscape(character: string): string {
  const short = SHORT_ESCAPES[character];
  if (short !== undefined) return short;
  const code = character.codePointAt(0)!;
  if (code < 0x80) return `\\x${hex(code, 2)}`;
  return code > 0xffff ? `\\U${hex(code, 8)}` : `\\u${hex(code, 4)}`;
}

/** Escapes what `encoding/json` escapes beyond `JSON.stringify`, so that JSON is safe in HTML. */
export function escapeForHtml(json: string): string {
  return json.replace(/[<>&\u2028\u2029]/g, (character) => `\\u${hex(character.charCodeAt(0), 4)}`);
}

/** Returns undefined if the bytes are not valid UTF-8. */
function escapeUtf8(bytes: Uint8Array): string | undefined {
  return strictUtf8String(bytes)?.replace(NEEDS_ESCAPE, goEscape);
}

function escapeSequence(sequence: string): string {
  const bytes = keyBytes(sequence);
  return escapeUtf8(bytes) ?? Array.from(bytes, (byte) => `\\x${hex(byte, 2)}`).join("");
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, "0");
}
