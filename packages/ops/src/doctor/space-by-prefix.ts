/** Space by prefix, from the member's own scan or, on upstream, from reading the keys. */

import { concatBytes } from "@etcd-ts/base";
import { prefixEnd, ZERO } from "@etcd-ts/client/keyspace";
import type { CallOptions, RawApi } from "@etcd-ts/client/raw";
import {
  Code,
  DEFAULT_PREFIXES,
  decodeKeyValue,
  EtcdError,
  type PrefixesRequest,
  PrefixTable,
  type PrefixUsage,
} from "@etcd-ts/proto";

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

const PAGE_BYTES = 4_000_000;
const PAGE_KEYS_MAX = 1000;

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
  const range = {
    key: prefix.length > 0 ? prefix : ZERO,
    rangeEnd: prefixEnd(prefix),
    revision: 0,
    serializable: true,
  };
  for (let left = keysMax, limit = 8; ; ) {
    const { header, kvs, count, more } = await raw.kv.range({ ...range, limit: Math.min(limit, left) }, call);
    range.revision ||= header!.revision;
    for (const kv of kvs) table.add(decodeKeyValue(kv).key, kv.length, true);
    left -= kvs.length;
    if (!more || left <= 0) {
      const result = table.result();
      const approximate = result.approximate || more;
      return {
        ...result,
        approximate,
        revision: range.revision,
        hasHistory: false,
        keysUnread: count - kvs.length,
      };
    }
    range.key = concatBytes([decodeKeyValue(kvs.at(-1)!).key, ZERO]);
    limit = Math.min(
      2 * limit,
      PAGE_KEYS_MAX,
      Math.ceil(PAGE_BYTES / Math.max(...kvs.map((kv) => kv.length))),
    );
  }
}
