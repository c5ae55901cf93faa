/** Reads a range page by page, all at the revision of the first page. */

import { compareBytes, concatBytes } from "@etcd-ts/base";
import {
  createRangeRequest,
  decodeKeyValue,
  type KeyValue,
  KVService,
  type RangeRequest,
  type ResponseHeader,
  SortOrder,
} from "@etcd-ts/proto";
import type { RequestOptions, RpcClient } from "../rpc/rpc-client.ts";
import { type KeyRange, ZERO } from "./keyspace.ts";
import type { InvalidValueError } from "./value-codec.ts";

/** The options of a read. */
export interface ReadOptions extends RequestOptions {
  /** Reads the store as it was at this revision. */
  readonly revision?: number | undefined;
  /** Reads one member's state, which may be stale but needs no quorum. Default: linearizable. */
  readonly serializable?: boolean | undefined;
}

/** The options of `list` and `keys`. `timeoutMs` applies to each page. */
export interface ListOptions extends KeyRange, ReadOptions {
  /** The maximum number of keys in total. */
  readonly limit?: number | undefined;
  /** Descending key order. The server reads the rest of the range for each page. */
  readonly reverse?: boolean | undefined;
  /** Keys per request. Default: 1000. */
  readonly pageSize?: number | undefined;
  /** Receives invalid values, which are then skipped. By default they throw. */
  readonly onInvalid?: ((error: InvalidValueError) => void) | undefined;
}

/**
 * A consistent view of a range, fetched while it is iterated. If its revision is compacted before
 * the last page, iteration throws a `RequestError` with the reason `"compacted"`.
 */
export interface Listing<T> extends AsyncIterable<T> {
  /** The revision of the view. Undefined until the first page has arrived. */
  readonly revision: number | undefined;
  /** Reads all pages. */
  toArray(): Promise<T[]>;
}

export interface Page {
  /** The revision of this header is the one at which all pages are read. */
  readonly header: ResponseHeader;
  readonly pairs: readonly KeyValue[];
}

const PAGE_SIZE = 1000;

export async function* readPages(
  client: RpcClient,
  range: Partial<RangeRequest>,
  options: ListOptions,
): AsyncGenerator<Page> {
  const { revision = 0, serializable = false, reverse, pageSize = PAGE_SIZE } = options;
  const sortOrder = reverse ? SortOrder.DESCEND : SortOrder.NONE;
  const request = createRangeRequest({ ...range, revision, serializable, sortOrder });
  for (let remaining = options.limit ?? Number.POSITIVE_INFINITY; remaining > 0; ) {
    request.limit = Math.min(pageSize, remaining);
    const { header, kvs, more } = await client.invoke(KVService.methods.range, request, options);
    request.revision ||= header!.revision;
    const pairs = kvs.map((pair) => decodeKeyValue(pair));
    yield { header: { ...header!, revision: request.revision }, pairs };
    const last = pairs.at(-1)?.key;
    if (!more || last === undefined || (reverse && compareBytes(last, request.key) <= 0)) return;
    remaining -= pairs.length;
    if (reverse) request.rangeEnd = last;
    else request.key = concatBytes([last, ZERO]);
  }
}

export function createListing<T>(
  pages: () => AsyncIterable<Page>,
  convert: (pair: KeyValue) => T | undefined,
): Listing<T> {
  const listing = {
    revision: undefined as number | undefined,
    async *[Symbol.asyncIterator]() {
      for await (const { header, pairs } of pages()) {
        listing.revision = header.revision;
        for (const pair of pairs) {
          const item = convert(pair);
          if (item !== undefined) yield item;
        }
      }
    },
    async toArray() {
      const items: T[] = [];
      for await (const item of listing) items.push(item);
      return items;
    },
  };
  return listing;
}
