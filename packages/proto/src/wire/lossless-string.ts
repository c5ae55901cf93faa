/**
 * Strings that preserve bytes that are not UTF-8. Releases before 3.7 accept such user and role
 * names, and two different names must never become equal.
 *
 * Valid UTF-8 is decoded as usual. In other text, each byte above 0x7f becomes the unpaired
 * surrogate U+DC00 + byte, which no valid text contains. Ordinary encoders write those as U+FFFD.
 */

import { keyBytes, keyString, strictUtf8String, utf8Bytes } from "@etcd-ts/base";

/** With the flag `u`, half of a surrogate pair does not match. */
const ESCAPED_BYTE = /[\udc80-\udcff]/u;

export function losslessString(bytes: Uint8Array): string {
  return (
    strictUtf8String(bytes) ??
    keyString(bytes).replace(/[\x80-\xff]/g, (byte) => String.fromCharCode(0xdc00 + byte.charCodeAt(0)))
  );
}

/** The inverse of {@link losslessString}. */
export function losslessBytes(text: string): Uint8Array {
  // `keyBytes` keeps the low byte of each character.
  return hasEscapedBytes(text) ? keyBytes(text) : utf8Bytes(text);
}

export function hasEscapedBytes(text: string): boolean {
  return ESCAPED_BYTE.test(text);
}
