/**
 * An export has one line of JSON for each key. Bytes that are not UTF-8 become `{"base64": …}`. A
 * key with a lease has `"leased": true`.
 */

import { keyBytes, keyString, strictUtf8String, utf8Bytes } from "@etcd-ts/base";
import type { Key } from "./key.ts";

export function encodeLine({
  key,
  value,
  lease,
}: {
  key: Uint8Array;
  value: Uint8Array;
  lease?: bigint;
}): string {
  const field = (bytes: Uint8Array) => strictUtf8String(bytes) ?? { base64: btoa(keyString(bytes)) };
  return `${JSON.stringify({ key: field(key), value: field(value), leased: lease ? true : undefined })}\n`;
}

/** Undefined if the line is malformed, or has other fields, which would be ignored. */
export function decodeLine(line: string): { key: Key; value: Uint8Array; wasLeased: boolean } | undefined {
  const bytes = (field: string | { base64: string }) =>
    typeof field === "string" ? utf8Bytes(field) : keyBytes(atob(field.base64.trim()));
  try {
    const { key, value, leased = false, ...others } = JSON.parse(line);
    // Half of a surrogate pair would silently become another character.
    if (typeof leased !== "boolean" || [key, value].some((field) => /\p{Cs}/u.test(field))) return undefined;
    const entry = { key: keyString(bytes(key)), value: bytes(value), wasLeased: leased };
    return entry.key === "" || Object.keys(others).length > 0 ? undefined : entry;
  } catch {
    return undefined;
  }
}
