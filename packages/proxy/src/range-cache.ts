/**
 * Recent responses to serializable reads. Only anonymous reads may use it: the proxy cannot know
 * when a token or a permission is revoked. It does not see writes that bypass it either, so entries
 * expire. They are evicted in the order in which they expire.
 */

import { EMPTY_BYTES, keyString } from "@etcd-ts/base";
import type { KeyRange } from "./namespace.ts";

const ENTRIES_MAX = 2048;
const BYTES_MAX = 64 * 1024 * 1024;
const LIFETIME_MS = 1000;
/** A request with more ranges clears the cache, which bounds the cost of an invalidation. */
const INVALIDATED_RANGES_MAX = 16;
/** Greater than any key, whose characters are bytes. */
const NO_END = "\u0100";

interface Entry {
  readonly lo: string;
  readonly hi: string;
  readonly expiresMs: number;
  /** Undefined while the read is in flight, so that a concurrent write invalidates it too. */
  response: Uint8Array | undefined;
}

export class RangeCache {
  hits = 0;
  misses = 0;
  private readonly entries = new Map<string, Entry>();
  private bytes = 0;
  private readonly nowMs: () => number;

  constructor(nowMs: () => number) {
    this.nowMs = nowMs;
  }

  get size(): number {
    return this.entries.size;
  }

  /** Returns the response to the encoded `request`, which reads `range`. */
  async read(request: Uint8Array, range: KeyRange, load: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const id = keyString(request);
    let entry = this.entries.get(id);
    if (entry === undefined || entry.expiresMs <= this.nowMs()) {
      this.delete(id);
      entry = { ...boundsOf(range), expiresMs: this.nowMs() + LIFETIME_MS, response: undefined };
      this.entries.set(id, entry);
      this.grow(2 * id.length); // The bounds are another copy.
    }
    if (entry.response !== undefined) {
      this.hits++;
      return entry.response;
    }
    this.misses++;
    const response = await load();
    if (this.entries.get(id) === entry && entry.response === undefined) {
      entry.response = new Uint8Array(response); // A view would retain the socket's whole chunk.
      this.grow(response.length);
    }
    return response;
  }

  invalidate(ranges: readonly KeyRange[]): void {
    if (ranges.length > INVALIDATED_RANGES_MAX) return this.clear();
    const nowMs = this.nowMs();
    for (const { lo, hi } of ranges.map(boundsOf))
      for (const [id, entry] of this.entries)
        if (entry.expiresMs <= nowMs || (lo < entry.hi && entry.lo < hi)) this.delete(id);
  }

  clear(): void {
    this.entries.clear();
    this.bytes = 0;
  }

  private grow(bytes: number): void {
    this.bytes += bytes;
    while (this.size > ENTRIES_MAX || this.bytes > BYTES_MAX) this.delete(this.entries.keys().next().value!);
  }

  private delete(id: string): void {
    const responseBytes = this.entries.get(id)?.response?.length ?? 0;
    if (this.entries.delete(id)) this.bytes -= 2 * id.length + responseBytes;
  }
}

function boundsOf({ key, rangeEnd = EMPTY_BYTES }: KeyRange): { lo: string; hi: string } {
  const [lo, end] = [keyString(key), keyString(rangeEnd)];
  return { lo, hi: end === "" ? `${lo}\0` : end === "\0" ? NO_END : end };
}
