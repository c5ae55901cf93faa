/**
 * The cheapest linearizable read. Proxies with a leasing cache answer such reads of single keys,
 * with an old header, but not those of ranges. So this is a range that holds one key.
 */

import { concatBytes } from "@etcd-ts/base";

const ZERO = Uint8Array.of(0);

/** It needs only the permission to read the key. Default: the lowest key. */
export function tinyRange(given?: Uint8Array) {
  const key = given?.length ? given : ZERO;
  return { key, rangeEnd: concatBytes([key, ZERO]), countOnly: true };
}
