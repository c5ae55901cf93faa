/**
 * Reads prefixes in bounded pages. Every request stays within the user's readable spans, because
 * etcd rejects a range that is only partly permitted. Reads need no quorum.
 */

import { keyString } from "@etcd-ts/base";
import type { RawApi } from "@etcd-ts/client/raw";
import { FIRST_PAGE_KEYS, nextPageKeys, readPages } from "@etcd-ts/ops";
import { decodeKeyValue, type KeyValue, type RangeRequest, SortOrder, SortTarget } from "@etcd-ts/proto";
import { childPrefix, END, encodeSpan, intersect, type Key, keySpan, prefixSpan, type Span } from "./key.ts";

export interface Child {
  readonly path: Key;
  readonly isPrefix: boolean;
  count: number;
}

const PAGE_SIZE = { bytes: 1_000_000, keysMax: 1000 };
/** After a large prefix, the next one is probably large too, and its keys would be discarded. */
const PROBE_KEYS = 8;
const LIST_KEYS_MAX = 256;

/** All reads of one instance see the same revision. */
export class KeyReader {
  /** 0 until the first response. */
  revision = 0;
  private readonly kv: Pick<RawApi["kv"], "range">;
  private readonly readable: readonly Span[];
  private readonly signal: AbortSignal | undefined;

  constructor(kv: Pick<RawApi["kv"], "range">, readable: readonly Span[], signal?: AbortSignal) {
    this.kv = kv;
    this.readable = readable;
    this.signal = signal;
  }

  async get(key: Key, revision: number): Promise<KeyValue | undefined> {
    return (await this.read(keySpan(key), { revision })).pairs[0];
  }

  async has(key: Key, revision: number): Promise<boolean> {
    return (await this.read(keySpan(key), { revision, countOnly: true })).count > 0;
  }

  async count(span: Span): Promise<number> {
    let count = 0;
    for (const part of intersect(this.readable, span))
      count += (await this.read(part, { countOnly: true })).count;
    return count;
  }

  /** The keys that were written last, but not before `minModRevision`, without values. */
  async newest(limit: number, minModRevision: number): Promise<KeyValue[]> {
    const order = { sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND };
    let newest: KeyValue[] = [];
    for (const span of this.readable) {
      const { pairs } = await this.read(span, { ...order, limit, minModRevision, keysOnly: true });
      newest = [...newest, ...pairs].sort((a, b) => b.modRevision - a.modRevision).slice(0, limit);
    }
    return newest;
  }

  /** The number of keys in a span, and the first `limit` of them without values. */
  async preview(span: Span, limit: number) {
    const result = { count: 0, pairs: [] as KeyValue[], spans: intersect(this.readable, span) };
    for (const part of result.spans) {
      const { count, pairs } = await this.read(part, { limit, keysOnly: true });
      result.count += count;
      result.pairs = [...result.pairs, ...pairs].slice(0, limit);
    }
    return { ...result, revision: this.revision };
  }

  /** Yields pages of about a megabyte, as far as the previous page predicts the next. */
  async *scan(span: Span, keysOnly = false): AsyncGenerator<KeyValue[]> {
    for (const part of intersect(this.readable, span)) {
      const read = ({ key, limit }: { key: Uint8Array; limit: number }) =>
        this.range([keyString(key), part[1]], { limit, keysOnly });
      for await (const { pairs } of readPages(encodeSpan(part).key, PAGE_SIZE, read)) yield pairs;
    }
  }

  /**
   * Yields those of the keys that exist, in order. Neighbors are read together for as long as no
   * other keys are between them, so it never takes more requests than keys.
   */
  async *lookup(unsorted: readonly Key[], keysOnly = false): AsyncGenerator<KeyValue[]> {
    for (const [from, to] of this.readable) {
      const keys = unsorted.filter((key) => from <= key && key < to).sort();
      for (let next = 0, limit = FIRST_PAGE_KEYS; next < keys.length; ) {
        const wanted = keys.slice(next, next + limit);
        const span = [wanted[0]!, `${wanted.at(-1)}\0`] as const;
        const { pairs, more } = await this.read(span, { limit: wanted.length, keysOnly });
        const names = new Set(wanted);
        yield pairs.filter(({ key }) => names.has(keyString(key)));
        const last = more ? keyString(pairs.at(-1)!.key) : END;
        const covered = wanted.filter((key) => key <= last).length;
        next += covered;
        limit = Math.min(more ? covered : PAGE_SIZE.keysMax, nextPageKeys(limit, pairs, PAGE_SIZE));
      }
    }
  }

  /**
   * Yields the children of `prefix` that start with `filter`, from `start` on. A child that extends
   * past a page is skipped. The next response tells how many keys remain, and so how many it had.
   */
  async *children(prefix: Key, filter: Key, start: Key): AsyncGenerator<Child> {
    let open: Child | undefined;
    for (let [from, to] of intersect(intersect(this.readable, prefixSpan(filter)), [start, END])) {
      let unread = 0;
      for (let limit = LIST_KEYS_MAX / 2; from < to; ) {
        const { pairs, count } = await this.read([from, to], { limit, keysOnly: true });
        if (unread > 0) open!.count += unread - count;
        limit = unread - count > LIST_KEYS_MAX ? PROBE_KEYS : LIST_KEYS_MAX;
        for (const pair of pairs) {
          const key = keyString(pair.key);
          const child = childPrefix(prefix, key);
          if (open?.isPrefix && open.path === child) open.count++;
          else {
            if (open !== undefined) yield open;
            open = { path: child ?? key, isPrefix: child !== undefined, count: 1 };
          }
        }
        unread = count - pairs.length;
        if (unread === 0) break;
        from = (open!.isPrefix ? prefixSpan : keySpan)(open!.path)[1];
      }
      if (unread > 0) open!.count += unread;
    }
    if (open !== undefined) yield open;
  }

  private async read(span: Span, fields: Partial<RangeRequest>) {
    const { kvs, count, more } = await this.range(span, fields);
    return { pairs: kvs.map((kv) => decodeKeyValue(kv)), count, more };
  }

  private async range(span: Span, fields: Partial<RangeRequest>) {
    const request = { ...encodeSpan(span), revision: this.revision, serializable: true, ...fields };
    const response = await this.kv.range(request, { signal: this.signal });
    this.revision ||= response.header!.revision;
    return response;
  }
}
