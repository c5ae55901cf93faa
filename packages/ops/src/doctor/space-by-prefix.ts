/** Space by prefix, from the member's own scan or, on upstream, from reading the keys. */

import { prefixEnd, ZERO } from "@etcd-ts/client/keyspace";
import type { CallOptions, RawApi } from "@etcd-ts/client/raw";
import {
  Code,
  DEFAULT_PREFIXES,
  EtcdError,
  type PrefixesRequest,
  PrefixTable,
  type PrefixUsage,
} from "@etcd-ts/proto";
import { readPages } from "../read-pages.ts";

export interface Space {
  /** Largest first. */
  readonly prefixes: readonly PrefixUsage[];
  readonly total: PrefixUsage;
  readonly revision: number;
  /** The numbers in `prefixes` are lower bounds. */
  readonly approximate: boolean;
  /** False on upstream, where all history numbers are 0. */
  readonly hasHistory: boolean;
  /** The keys beyond `keysMax`. They are not part of `total`. */
  readonly keysUnread: number;
}

const PAGE_SIZE = { bytes: 4_000_000, keysMax: 1000 };

/**
 * By default, returns the 20 largest prefixes of depth 2. On upstream it downloads at most
 * `keysMax` key-values (default: 100,000). It has no default timeout, and needs no quorum.
 */
export async function spaceByPrefix(
  raw: RawApi,
  partial: Partial<PrefixesRequest> = {},
  { keysMax = 100_000, ...options }: CallOptions & { readonly keysMax?: number } = {},
): Promise<Space> {
  const request = { ...DEFAULT_PREFIXES, ...partial };
  const call = { timeoutMs: Infinity, ...options };
  try {
    const { header, total, ...rest } = await raw.usage.prefixes(request, call);
    return { ...rest, total: total!, revision: header!.revision, hasHistory: true, keysUnread: 0 };
  } catch (error) {
    // Upstream's JSON gateway reports an unknown path as NotFound.
    const isUnknown =
      error instanceof EtcdError && (error.code === Code.Unimplemented || error.code === Code.NotFound);
    if (!isUnknown) throw error;
  }
  return await readKeys(raw, request, keysMax, call);
}

async function readKeys(
  raw: RawApi,
  request: PrefixesRequest,
  keysMax: number,
  call: CallOptions,
): Promise<Space> {
  const table = new PrefixTable(request);
  const { prefix } = request;
  const range = { rangeEnd: prefixEnd(prefix), revision: 0, serializable: true };
  let keysLeft = keysMax;
  let keysUnread = 0;
  const pages = readPages(prefix.length > 0 ? prefix : ZERO, PAGE_SIZE, ({ key, limit }) =>
    raw.kv.range({ ...range, key, limit: Math.min(limit, keysLeft) }, call),
  );
  for await (const { header, kvs, pairs, count } of pages) {
    range.revision ||= header!.revision;
    for (const [i, { key }] of pairs.entries()) table.add(key, kvs[i]!.length, true);
    keysLeft -= pairs.length;
    keysUnread = count - pairs.length;
    if (keysLeft <= 0) break;
  }
  const result = table.result();
  const approximate = result.approximate || keysUnread > 0;
  return { ...result, approximate, revision: range.revision, hasHistory: false, keysUnread };
}
