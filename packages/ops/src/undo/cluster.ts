/** Reads the keys, history and leases of the live cluster, with calls that upstream has too. */

import { compareBytes, concatBytes, equalBytes } from "@etcd-ts/base";
import { ZERO } from "@etcd-ts/client/keyspace";
import type { RawApi } from "@etcd-ts/client/raw";
import { decodeEvent, decodeKeyValue, EventType, FilterType, type KeyValue } from "@etcd-ts/proto";
import { FIRST_PAGE_KEYS, nextPageKeys } from "../read-pages.ts";

export interface Cluster {
  readonly raw: RawApi;
  /** The options of each call. */
  readonly options: { readonly timeoutMs?: number; readonly signal?: AbortSignal };
  /** A stream carries only one request, as in a browser. */
  readonly isHalfDuplex?: boolean;
}

/** A range of keys, with the fields of a range request. */
export interface Range {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

export type OnEvent = (key: Uint8Array, revision: number, isDelete: boolean) => void;

export const EVERYTHING: Range = { key: ZERO, rangeEnd: ZERO };
const PAGE_SIZE = { bytes: 4_000_000, keysMax: 2000 };
const PROGRESS_MS = 100;
const SILENCE_MS = { range: 3000, everything: 60_000 };

export function inRange({ key: first, rangeEnd }: Range, key: Uint8Array): boolean {
  if (rangeEnd.length === 0) return equalBytes(key, first);
  return compareBytes(key, first) >= 0 && (equalBytes(rangeEnd, ZERO) || compareBytes(key, rangeEnd) < 0);
}

/** Also fails if `revision` cannot be read. */
export async function currentRevision({ raw, options }: Cluster, { key }: Range, revision = 0) {
  return (await raw.kv.range({ key, revision, countOnly: true }, options)).header!.revision;
}

/**
 * In the order of the keys. With revision 0, each page is current when it is read. If `wanted` is
 * given, in order, other keys may be omitted: the two ends of a rename can be a million keys apart.
 */
export async function* readKeys(
  cluster: Cluster,
  { key, rangeEnd }: Range,
  revision: number,
  wanted?: readonly Uint8Array[],
) {
  for (let limit = FIRST_PAGE_KEYS, next = 0; ; ) {
    const { kvs, more } = await cluster.raw.kv.range({ key, rangeEnd, revision, limit }, cluster.options);
    const page: KeyValue[] = kvs.map((kv) => decodeKeyValue(kv));
    yield* page;
    if (!more) return;
    key = concatBytes([page.at(-1)!.key, ZERO]);
    limit = nextPageKeys(limit, page, PAGE_SIZE);
    if (!wanted) continue;
    const first = next;
    while (next < wanted.length && compareBytes(wanted[next]!, key) < 0) next++;
    if (next === wanted.length) return;
    key = wanted[next]!;
    limit = Math.min(limit, Math.max(FIRST_PAGE_KEYS, 2 * (next - first)));
  }
}

export async function leaseExists({ raw, options }: Cluster, id: bigint): Promise<boolean> {
  return (await raw.lease.leaseTimeToLive({ id }, options)).ttl >= 0;
}

/**
 * Reports the events of the revisions `from` to `to` in order. Puts may be omitted
 * unless `needsPuts`. Returns the revision from which none is missing: `from`, the compacted
 * revision if that is later, or infinity.
 *
 * A watch of a range shows that it has reached `to` only in response to a progress request, which
 * a browser cannot send and upstream's proxy ignores. A watch of all keys has an event in every
 * revision, but is more expensive and needs more permissions.
 */
export async function readHistory(
  cluster: Cluster,
  range: Range,
  { from, to, needsPuts = false }: { from: number; to: number; needsPuts?: boolean },
  onEvent: OnEvent,
): Promise<number> {
  let completeFrom = from;
  const scopes: (keyof typeof SILENCE_MS)[] = ["range", "everything"];
  if (cluster.isHalfDuplex) scopes.reverse();
  while (from <= to && scopes.length > 0) {
    const scope = scopes.shift()!;
    const filters = scope === "range" && !needsPuts ? [FilterType.NOPUT] : [];
    const stream = cluster.raw.watch.watch({ signal: cluster.options.signal });
    const watched = scope === "range" ? range : EVERYTHING;
    stream.send({ case: "createRequest", value: { ...watched, startRevision: from, filters } });
    let [silentMs, isCreated] = [0, false];
    const timer = setInterval(() => {
      silentMs += PROGRESS_MS;
      if (silentMs > SILENCE_MS[scope]) stream.cancel();
      else if (isCreated && !cluster.isHalfDuplex) stream.send({ case: "progressRequest", value: {} });
    }, PROGRESS_MS);
    try {
      for await (const { header, created, canceled, compactRevision, events } of stream) {
        if (compactRevision > from) {
          from = completeFrom = compactRevision;
          scopes.unshift(scope);
        }
        if (canceled || compactRevision > 0) break;
        [silentMs, isCreated] = [0, true];
        if (!created && events.length === 0) from = Math.max(from, header!.revision + 1);
        for (const event of events) {
          const { type, kv } = decodeEvent(event);
          const { key, modRevision } = decodeKeyValue(kv!);
          if (modRevision <= to && inRange(range, key)) onEvent(key, modRevision, type === EventType.DELETE);
          from = Math.max(from, modRevision + 1);
        }
        if (from > to) break;
      }
    } catch (error) {
      if (silentMs <= SILENCE_MS[scope]) throw error;
    } finally {
      clearInterval(timer);
    }
  }
  return from > to ? completeFrom : Number.POSITIVE_INFINITY;
}
