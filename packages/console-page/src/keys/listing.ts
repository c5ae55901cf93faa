/**
 * One page of the keys of a prefix, in one of three orders. The keys are found first, without
 * values. A value is then read only if its row is new, and only its preview is kept.
 */

import { keyBytes, keyString } from "@etcd-ts/base";
import { Code, EtcdError, type KeyValue } from "@etcd-ts/proto";
import { etcd, generation, identity, keyReader } from "../session.ts";
import { END, EVERYTHING, intersect, type Key, prefixSpan } from "./key.ts";
import type { KeyReader } from "./key-reader.ts";
import { type Preview, previewOf } from "./value-preview.ts";

export interface Query {
  readonly prefix: Key;
  readonly order: "name" | "recent" | "largest";
  /** The revision to read, or 0 for the current one. */
  readonly revision: number;
  /** The first key of the page, or its index in the other orders. */
  readonly from: string;
  /** Ranks by reading every key, however many there are. */
  readonly isThorough: boolean;
}

export interface Row {
  readonly key: Key;
  readonly modRevision: number;
  size?: number;
  lease?: bigint;
  preview?: Preview;
  /** A write that happened while the list was open. */
  readonly change?: { readonly atMs: number; readonly isNew: boolean };
  /** For a past revision: what has happened to the key since. */
  since?: "changed" | "deleted" | undefined;
}

/** The first keys in an order that etcd does not store. */
interface Ranking {
  readonly rows: readonly Row[];
  /** How the order was found. Only "sorted" is cheap enough to repeat. */
  readonly method: "sorted" | "estimating" | "estimated" | "scanning" | "scanned";
  readonly keysRead?: number;
}

export interface Listing {
  readonly revision: number;
  readonly generation: number;
  readonly count: number;
  readonly rows: readonly Row[];
  /** The number of keys on earlier pages. */
  readonly offset: number;
  /** The `from` of the next page. */
  readonly next?: string | undefined;
  readonly ranking?: Ranking;
}

export const PAGE_ROWS = 50;
const RANKED_ROWS = 2 * PAGE_ROWS;
/** How many bytes of values one refresh reads. Later refreshes read the rest. */
const VALUE_BYTES_MAX = 8_000_000;
/** Upstream loads a whole range to sort it, and the size of a value is known only by reading it. */
const SMALL_PREFIX_KEYS = 2000;
const SCAN_MAX = { keys: 20_000, bytes: 32_000_000 };
/** In its estimate of sizes, the member shortens keys that are longer than this. */
const ESTIMATED_KEY_BYTES_MAX = 511;
const PAINT_INTERVAL_MS = 250;

let isOurServer: boolean | undefined;

export async function readListing(
  query: Query,
  signal: AbortSignal,
  show: (partial: Listing) => void,
  previous: Listing | undefined,
): Promise<Listing> {
  const spans = intersect(identity.value!.readable, prefixSpan(query.prefix));
  const reader = keyReader(signal, spans);
  reader.revision = query.revision;
  let paintAtMs = performance.now() + PAINT_INTERVAL_MS;
  function paint(partial: Listing): void {
    if (performance.now() < paintAtMs && partial.ranking?.method !== "estimating") return;
    paintAtMs = performance.now() + PAINT_INTERVAL_MS;
    show(partial);
  }
  const rowOf = ({ key, modRevision, createRevision }: KeyValue): Row => ({
    key: keyString(key),
    modRevision,
    ...(previous &&
      modRevision > previous.revision && {
        change: { atMs: Date.now(), isNew: createRevision > previous.revision },
      }),
  });
  const page = await (query.order === "name" ? readByName : readRanked)({
    ...query,
    reader,
    signal,
    previous,
    rowOf,
    paint,
  });

  const known = new Map(previous?.rows.map((row) => [row.key, row]));
  const rows = page.rows.map((row) => {
    const old = known.get(row.key);
    return { ...(old?.modRevision === row.modRevision ? old : row) };
  });
  const listing = { ...page, rows };
  const byKey = new Map(rows.map((row) => [row.key, row]));
  if (query.revision > 0) {
    for (const row of rows) row.since = "deleted";
    for await (const pairs of keyReader(signal, spans).lookup([...byKey.keys()], true))
      for (const { key, modRevision } of pairs) {
        const row = byKey.get(keyString(key))!;
        row.since = modRevision === row.modRevision ? undefined : "changed";
      }
  }
  let bytes = 0;
  for await (const pairs of reader.lookup(rows.flatMap(({ key, preview }) => (preview ? [] : key)))) {
    for (const { key, value, lease } of pairs) {
      Object.assign(byKey.get(keyString(key))!, {
        size: value.length,
        lease,
        preview: previewOf(keyString(key), value),
      });
      bytes += value.length;
    }
    if (bytes > VALUE_BYTES_MAX) break;
    paint(listing);
  }
  if (query.order === "largest") rows.sort(bySize);
  return listing;
}

interface Context extends Query {
  readonly reader: KeyReader;
  readonly signal: AbortSignal;
  readonly previous: Listing | undefined;
  rowOf(pair: KeyValue): Row;
  paint(partial: Listing): void;
}

async function readByName({ reader, from, rowOf }: Context): Promise<Listing> {
  const { count, pairs } = await reader.preview([from, END], PAGE_ROWS + 1);
  const offset = await reader.count(["", from]);
  const rows = pairs.map(rowOf);
  return {
    revision: reader.revision,
    generation: generation.peek(),
    count: offset + count,
    offset,
    rows: rows.slice(0, PAGE_ROWS),
    next: rows[PAGE_ROWS]?.key,
  };
}

async function readRanked(context: Context): Promise<Listing> {
  const { reader, from, previous, paint } = context;
  const method = previous?.generation === generation.peek() ? previous.ranking?.method : undefined;
  const kept = method === "estimated" || method === "scanned" ? previous : undefined;
  if (kept) reader.revision = kept.revision;
  const count = kept?.count ?? (await reader.count(EVERYTHING));
  const offset = Math.max(0, Math.floor(Number(from)) || 0);
  const end = offset + PAGE_ROWS;
  const pageOf = (ranking: Ranking): Listing => ({
    revision: reader.revision,
    generation: generation.peek(),
    count,
    offset,
    rows: ranking.rows.slice(offset, end),
    next: end < ranking.rows.length && ranking.method !== "scanning" ? String(end) : undefined,
    ranking,
  });
  return pageOf(kept?.ranking ?? (await rank(context, count, (partial) => paint(pageOf(partial)))));
}

async function rank(context: Context, count: number, onProgress: (partial: Ranking) => void) {
  const { order, revision, isThorough, reader, signal, rowOf } = context;
  const isSmall = count <= SMALL_PREFIX_KEYS;
  if (order === "recent" && (isSmall || (await isOurs(signal))))
    return await sortByRevision(context, isSmall);
  const mayEstimate = order === "largest" && revision === 0 && identity.value!.isRoot;
  if (mayEstimate && !isSmall && !isThorough && (await isOurs(signal))) {
    onProgress({ rows: [], method: "estimating" });
    return await estimateSizes(context);
  }

  let [rows, keysRead, bytes] = [[] as Row[], 0, 0];
  for await (const pairs of reader.scan(EVERYTHING, order === "recent")) {
    for (const pair of pairs) {
      rows.push(order === "recent" ? rowOf(pair) : { ...rowOf(pair), size: pair.value.length });
      bytes += pair.key.length + pair.value.length;
    }
    rows = rows.sort(order === "recent" ? byRevision : bySize).slice(0, RANKED_ROWS);
    keysRead += pairs.length;
    if (!isThorough && (keysRead >= SCAN_MAX.keys || bytes >= SCAN_MAX.bytes)) break;
    onProgress({ rows, method: "scanning", keysRead });
  }
  return { rows, method: "scanned", keysRead } as const;
}

/** In a large prefix, a lower bound for the revision leaves the member few keys to sort. */
async function sortByRevision({ reader, previous, rowOf }: Context, isSmall: boolean): Promise<Ranking> {
  const last = previous?.ranking?.rows[RANKED_ROWS - 1]?.modRevision;
  const bounds = isSmall ? [] : [last ?? reader.revision - RANKED_ROWS, reader.revision - 10_000];
  let pairs: KeyValue[] = [];
  for (const bound of [...bounds.filter((bound) => bound > 0), 0])
    if (pairs.length < RANKED_ROWS) pairs = await reader.newest(RANKED_ROWS, bound);
  return { rows: pairs.map(rowOf), method: "sorted" };
}

/** The member ranks keys together with their history, so this requests many more than it needs. */
async function estimateSizes({ prefix, reader, signal, rowOf }: Context): Promise<Ranking> {
  const request = { prefix: keyBytes(prefix), depth: 0, limit: 1000 };
  const { prefixes } = await etcd.raw.usage.prefixes(request, { signal });
  const sizes = new Map(
    prefixes
      .filter(({ prefix, keys }) => keys > 0 && prefix.length <= ESTIMATED_KEY_BYTES_MAX)
      .sort((a, b) => b.liveBytes - a.liveBytes)
      .slice(0, RANKED_ROWS)
      .map(({ prefix, liveBytes }) => [keyString(prefix), liveBytes - prefix.length]),
  );
  const rows: Row[] = [];
  for await (const pairs of reader.lookup([...sizes.keys()], true))
    for (const row of pairs.map(rowOf)) rows.push({ ...row, size: sizes.get(row.key)! });
  return { rows: rows.sort(bySize), method: "estimated" };
}

/**
 * Whether the member runs this server, which rejects the request without doing any work. Upstream
 * does not know the method.
 */
async function isOurs(signal: AbortSignal): Promise<boolean> {
  isOurServer ??= await etcd.raw.usage.prefixes({ limit: 0 }, { signal }).then(
    () => true,
    (error) => {
      const code = error instanceof EtcdError ? error.code : undefined;
      if (code === Code.InvalidArgument || code === Code.PermissionDenied) return true;
      if (code === Code.Unimplemented || code === Code.NotFound) return false;
      throw error;
    },
  );
  return isOurServer;
}

const bySize = (a: Row, b: Row) => b.size! - a.size!;
const byRevision = (a: Row, b: Row) => b.modRevision - a.modRevision;
