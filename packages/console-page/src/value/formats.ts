/** How a value is shown. Only text and hex are edited, because only they preserve every byte. */

import { keyString, strictUtf8String } from "@etcd-ts/base";
import { hexByte } from "../keys/key.ts";
import { isJson } from "./json.ts";

export type Format = "text" | "json" | "yaml" | "kubernetes" | "hex";

/** The formats that suit a value, the best one first. */
export function formatsOf(value: Uint8Array): Format[] {
  if (keyString(value.subarray(0, 4)) === "k8s\0") return ["kubernetes", "text", "hex"];
  const text = strictUtf8String(value);
  if (text === undefined || text.includes("\0")) return ["hex", "text"];
  if (/^\s*[[{]/.test(text) && isJson(text)) return ["json", "yaml", "text", "hex"];
  const isYaml = /^(#.*\n)*(---|- |[\w.-]+:\s)/.test(text.slice(0, 1000)) && text.includes("\n");
  return isYaml ? ["yaml", "text", "hex"] : ["text", "yaml", "hex"];
}

/** Sixteen bytes on each line, optionally followed by their ASCII characters. */
export function formatHex(value: Uint8Array, withText: boolean): string {
  const lines: string[] = [];
  for (let at = 0; at < value.length; at += 16) {
    const bytes = value.subarray(at, at + 16);
    const digits = Array.from(bytes, hexByte).join(" ");
    lines.push(withText ? digits.padEnd(50) + keyString(bytes).replace(/[^ -~]/g, "·") : digits);
  }
  return lines.join("\n");
}

/** Undefined unless the text has only pairs of hexadecimal digits and white space. */
export function parseHex(text: string): Uint8Array | undefined {
  const pairs = text.match(/\S\S?/g) ?? [];
  if (!pairs.every((pair) => /[\da-f]{2}/i.test(pair))) return undefined;
  return Uint8Array.from(pairs, (pair) => Number.parseInt(pair, 16));
}
