/**
 * Reads a range in pages of about a given size. A range request can limit only the number of keys,
 * so the first page is small, and each page predicts the size of the next one's values.
 */

import { concatBytes } from "@etcd-ts/base";
import { ZERO } from "@etcd-ts/client/keyspace";
import { decodeKeyValue, type KeyValue, type RangeResponse } from "@etcd-ts/proto";

export interface PageSize {
  readonly bytes: number;
  /** Bounds the page in which small values are followed by large ones. */
  readonly keysMax: number;
}

export const FIRST_PAGE_KEYS = 8;
const GROWTH_MAX = 4;

/**
 * Yields each response with its decoded `pairs`, from the key `first` on. `read` adds the rest of
 * the request, and so decides whether all pages have one revision. It may lower the limit.
 */
export async function* readPages(
  first: Uint8Array,
  size: PageSize,
  read: (page: { key: Uint8Array; limit: number }) => Promise<RangeResponse>,
): AsyncGenerator<RangeResponse & { readonly pairs: KeyValue[] }> {
  for (let key = first, limit = FIRST_PAGE_KEYS; ; ) {
    const response = await read({ key, limit });
    const pairs = response.kvs.map((kv) => decodeKeyValue(kv));
    yield { ...response, pairs };
    if (!response.more) return;
    key = concatBytes([pairs.at(-1)!.key, ZERO]);
    limit = nextPageKeys(pairs.length, pairs, size);
  }
}

/** The limit of the next request, after one with the limit `keys` has returned `pairs`. */
export function nextPageKeys(keys: number, pairs: readonly KeyValue[], size: PageSize): number {
  const bytes = pairs.reduce((sum, { key, value }) => sum + key.length + value.length, 1);
  return Math.min(GROWTH_MAX * keys, size.keysMax, Math.ceil((keys * size.bytes) / bytes));
}
