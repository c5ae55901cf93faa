/**
 * Recent responses to serializable reads. Only anonymous reads may use it: the proxy cannot know
 * when a token or a permission is revoked. It does not see writes that bypass it either, so it is
 * emptied every second.
 */

import { EMPTY_BYTES, keyString } from "@etcd-ts/base";
import { CACHE_BYTES, CACHE_ENTRIES, CACHED_REQUEST_BYTES } from "./limits.ts";
import type { KeyRange } from "./namespace.ts";

const LIFETIME_MS = 1000;
/** A request with more ranges clears the cache, which bounds the cost of an invalidation. */
const INVALIDATED_RANGES_MAX = 16;
/** Greater than any key, whose characters are bytes. */
const NO_END = "\u0100";

interface Entry {
  readonly lo: string;
  readonly hi: string;
  readonly id: string;
  /** Undefined while the read is in flight, so that a concurrent write invalidates it too. */
  response: Uint8Array | undefined;
}

export class RangeCache {
  hits = 0;
  misses = 0;
  private readonly entries = new Map<string, Entry>();
  /** Reads of one key are listed under it, and reads of ranges under `NO_END`. */
  private readonly index = new Map<string, Set<Entry>>();
  private bytes = 0;
  private expiresMs = 0;

  constructor(private readonly nowMs: () => number) {}

  get size(): number {
    return this.entries.size;
  }

  /** The response to an encoded request. */
  get(request: Uint8Array): Uint8Array | undefined {
    const response = this.size > 0 ? this.entries.get(keyString(request))?.response : undefined;
    if (response === undefined) return undefined;
    const hasExpired = this.maybeExpire();
    if (hasExpired) return undefined;
    this.hits++;
    return response;
  }

  /** Keeps the response to a `request` for `range` that has just been sent, if there is room. */
  async load(request: Uint8Array, range: KeyRange, pending: Promise<Uint8Array>): Promise<Uint8Array> {
    this.misses++;
    if (request.length > CACHED_REQUEST_BYTES) return pending;
    this.maybeExpire();
    const id = keyString(request);
    const entry = this.entries.get(id) ?? this.maybeAdd(id, range);
    const response = await pending;
    if (!entry || entry.response || this.entries.get(id) !== entry) return response;
    const fits = this.maybeGrow(response.length);
    // The response is copied, since a view would retain the socket's whole chunk.
    if (fits) entry.response = new Uint8Array(response);
    return response;
  }

  invalidate(ranges: readonly KeyRange[]): void {
    const hasExpired = this.maybeExpire();
    if (hasExpired || ranges.length > INVALIDATED_RANGES_MAX) return this.clear();
    for (const range of ranges) {
      const { lo, hi } = boundsOf(range);
      for (const key of range.rangeEnd?.length ? this.index.keys() : [lo, NO_END])
        for (const entry of this.index.get(key) ?? [])
          if (lo < entry.hi && entry.lo < hi) this.delete(key, entry);
    }
  }

  clear(): void {
    this.entries.clear();
    this.index.clear();
    this.bytes = 0;
  }

  private maybeExpire(): boolean {
    const nowMs = this.nowMs();
    if (nowMs < this.expiresMs) return false;
    this.expiresMs = nowMs + LIFETIME_MS;
    this.clear();
    return true;
  }

  private maybeAdd(id: string, range: KeyRange): Entry | undefined {
    if (this.size >= CACHE_ENTRIES) return undefined;
    // The request counts twice, since the bounds are a second copy of it.
    const fits = this.maybeGrow(2 * id.length);
    if (!fits) return undefined;
    const { lo, hi } = boundsOf(range);
    const entry: Entry = { lo, hi, id, response: undefined };
    const key = range.rangeEnd?.length ? NO_END : lo;
    this.entries.set(id, entry);
    this.index.set(key, (this.index.get(key) ?? new Set<Entry>()).add(entry));
    return entry;
  }

  private maybeGrow(bytes: number): boolean {
    const fits = this.bytes + bytes <= CACHE_BYTES;
    if (fits) this.bytes += bytes;
    return fits;
  }

  private delete(key: string, entry: Entry): void {
    const listed = this.index.get(key)!;
    listed.delete(entry);
    if (listed.size === 0) this.index.delete(key);
    this.entries.delete(entry.id);
    this.bytes -= 2 * entry.id.length + (entry.response?.length ?? 0);
  }
}

function boundsOf({ key, rangeEnd = EMPTY_BYTES }: KeyRange): { lo: string; hi: string } {
  const [lo, end] = [keyString(key), keyString(rangeEnd)];
  return { lo, hi: end === "" ? `${lo}\0` : end === "\0" ? NO_END : end };
}
