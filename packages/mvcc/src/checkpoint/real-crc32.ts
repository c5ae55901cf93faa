/**
 * CRC-32 from Node: native, and ten times as fast as a table. Its result depends only on its
 * arguments, so the core may call it. Upstream's formats use CRC-32C, which is in `base`.
 */

import { crc32 as crc32OfRuntime } from "node:zlib";

/** Without bytes, Node's function ignores `before`. */
export function crc32(bytes: Uint8Array, before: number): number {
  return bytes.length === 0 ? before : crc32OfRuntime(bytes, before);
}
