/**
 * Text for standard output. Keys and values can contain any bytes and are written unchanged, so a
 * text is a list of strings and bytes.
 */

export { goQuote as quoted } from "@etcd-ts/base";

export type Text = readonly (string | Uint8Array)[];

export function textBytes(text: Text): Buffer {
  return Buffer.concat(text.map((part) => (typeof part === "string" ? Buffer.from(part) : part)));
}

/** A line with the bytes unchanged, or each one as `\x61`. */
export function byteLine(bytes: Uint8Array, hex: boolean): Text {
  return [hex ? hexBytes(bytes) : bytes, "\n"];
}

function hexBytes(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
}
