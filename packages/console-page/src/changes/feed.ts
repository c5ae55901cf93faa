/**
 * The latest changes in some ranges of keys. It keeps excerpts and not values, and reads a limited
 * number of bytes each second. Between `since` and the newest entry, whatever it has not read is
 * marked by a gap.
 */

import { keyString } from "@etcd-ts/base";
import type { RawApi } from "@etcd-ts/client/raw";
import { decodeEvent, decodeKeyValue, EventType } from "@etcd-ts/proto";
import { encodeSpan, type Key, keySpan, type Span } from "../keys/key.ts";
import { watchSpans } from "../keys/watch.ts";
import { isSecret } from "../value/secret.ts";
import { type Excerpt, excerptOf } from "./excerpt.ts";

export interface FeedChange {
  readonly key: Key;
  readonly kind: "created" | "changed" | "deleted";
  /** Undefined if the key was missing, or if its previous value has been compacted. */
  readonly sizeBefore: number | undefined;
  readonly size: number;
  readonly excerpt: Excerpt | undefined;
}

export interface Entry {
  readonly revision: number;
  /** When the page received it. Undefined if it was in the past by then. */
  readonly seenAtMs: number | undefined;
  /** The first few of `count`. */
  readonly changes: FeedChange[];
  readonly spans: Set<Span>;
  count: number;
  /** The revision has more changes than were read. */
  isPartial: boolean;
}

/** Changes in the revisions from `from` to `revision` may be missing. */
export interface Gap {
  readonly revision: number;
  readonly from: number;
  readonly reason: "compacted" | "skipped";
}

export interface Clock {
  now(): number;
  pause(ms: number): Promise<unknown>;
}

export const ITEMS_MAX = 100;
const CHANGES_MAX = 5;
/** How many revisions it catches up after an interruption, at least. */
const BACKLOG_REVISIONS = 10_000;
const ROUND_MS = 1000;
const ROUND_BYTES = 4_000_000;
const EVENT_OVERHEAD_BYTES = 500;

export class Feed {
  /** The newest comes first. */
  items: (Entry | Gap)[] = [];
  /** The first revision that was read, or 0. */
  since = 0;
  /** Why nothing is listed before the last item. */
  end: "window" | "start" | "compacted" | "full" | "rolledBack" = "window";
  isWatching = false;
  /** For each span, the first revision that is neither listed nor in a gap. */
  private next: number[] = [];

  /** It starts `window` revisions in the past. */
  constructor(
    private readonly spans: readonly Span[],
    private readonly window: number,
    private readonly clock: Clock,
  ) {}

  /** Continues where the previous call stopped, until the signal aborts or the connection fails. */
  async follow(raw: Pick<RawApi, "kv" | "watch">, signal: AbortSignal, onChange: () => void): Promise<never> {
    const request = { ...encodeSpan(keySpan(this.spans[0]![0])), countOnly: true, serializable: true };
    const currentRevision = async () => (await raw.kv.range(request, { signal })).header!.revision;
    this.isWatching = false;
    const present = await currentRevision();
    const first = Math.max(1, present + 1 - this.window);
    const isRolledBack = Math.max(...this.next) > present + 1;
    if (this.since === 0 || isRolledBack) {
      [this.items, this.since, this.next] = [[], first, this.spans.map(() => first)];
      this.end = isRolledBack ? "rolledBack" : first === 1 ? "start" : "window";
    }
    this.skipTo(Math.min(first, present + 1 - BACKLOG_REVISIONS), "skipped");
    for (;;) {
      const isOverloaded = await this.watch(raw, present, signal, onChange);
      if (!isOverloaded) continue;
      await this.clock.pause(ROUND_MS);
      // Only part of the backlog is skipped: after a single large revision, the rest may be small.
      const end = (await currentRevision()) + 1;
      this.skipTo(end - Math.ceil((end - Math.max(...this.next)) / 4), "skipped");
    }
  }

  /** Returns true if the changes are too many, and false after a compaction. */
  private async watch(
    raw: Pick<RawApi, "watch">,
    present: number,
    signal: AbortSignal,
    onChange: () => void,
  ) {
    const starts = [...this.next];
    const options = { prevKv: true, fragment: true, progressNotify: true };
    const watches = this.spans.map((span, i) => ({ span, ...options, startRevision: starts[i]! }));
    let [bytes, roundEndMs] = [0, 0];
    let unfinished: Entry | undefined;
    for await (const response of watchSpans(raw, watches, signal)) {
      const { header, watchId, created, compactRevision, fragment, events } = response;
      if (compactRevision > 0) {
        if (this.items.length === 0) [this.since, this.end] = [compactRevision, "compacted"];
        this.skipTo(compactRevision, "compacted");
        break;
      }
      const [i, nowMs] = [Number(watchId), this.clock.now()];
      if (nowMs >= roundEndMs) [bytes, roundEndMs] = [0, nowMs + ROUND_MS];
      this.isWatching = true;
      if (!created && events.length === 0) this.next[i] = Math.max(this.next[i]!, header!.revision + 1);
      if (unfinished) unfinished.isPartial = false;
      for (const encoded of events) {
        bytes += encoded.length + EVENT_OVERHEAD_BYTES;
        const event = decodeEvent(encoded);
        const { key, value, version, modRevision } = decodeKeyValue(event.kv!);
        if (modRevision < starts[i]!) continue;
        this.next[i] = modRevision + 1;
        unfinished = this.entryAt(modRevision, modRevision > present ? nowMs : undefined);
        unfinished.spans.add(this.spans[i]!);
        unfinished.count++;
        if (unfinished.count > CHANGES_MAX) continue;
        const before = event.prevKv && decodeKeyValue(event.prevKv).value;
        const name = keyString(key);
        const isMasked = [before, value].some((bytes) => bytes && isSecret(name, bytes));
        unfinished.changes.push({
          key: name,
          kind: event.type === EventType.DELETE ? "deleted" : version === 1 ? "created" : "changed",
          sizeBefore: before?.length,
          size: value.length,
          excerpt: isMasked ? undefined : excerptOf(before ?? new Uint8Array(), value),
        });
      }
      if (!fragment) unfinished = undefined;
      if (unfinished) unfinished.isPartial = true;
      onChange();
      if (bytes > ROUND_BYTES) return true;
    }
    return false;
  }

  private entryAt(revision: number, seenAtMs: number | undefined): Entry {
    const found = this.items.find((item) => item.revision <= revision && "changes" in item);
    if (found?.revision === revision) return found as Entry;
    return this.insert({ revision, seenAtMs, changes: [], spans: new Set(), count: 0, isPartial: false });
  }

  private skipTo(revision: number, reason: Gap["reason"]): void {
    const from = Math.max(this.since, Math.min(...this.next));
    this.next = this.next.map((next) => Math.max(next, revision));
    if (from < revision) this.insert({ revision: revision - 1, from, reason });
  }

  /** Inserts in order of revision, because the watches of several spans do not advance together. */
  private insert<Item extends Entry | Gap>(item: Item): Item {
    const at = this.items.findIndex(({ revision }) => revision <= item.revision);
    this.items.splice(at < 0 ? this.items.length : at, 0, item);
    const dropped = this.items.splice(ITEMS_MAX);
    if (dropped.length > 0) this.end = "full";
    return item;
  }
}
