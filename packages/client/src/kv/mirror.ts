/** A local copy of a range. It always equals the range at one revision. */

import { decodeEvent, decodeKeyValue, EventType, type WatchResponse } from "@etcd-ts/proto";
import { repeatUntilAborted } from "../rpc/recovery.ts";
import { childController, noop, nowMs, waitFor } from "../runtime/timers.ts";
import {
  PROGRESS_INTERVAL_MS,
  ResumableWatch,
  throwIfCanceled,
  WatchGapError,
} from "../watch/resumable-watch.ts";
import type { ByteRange, Entry, KeyRange, Keyspace } from "./keyspace.ts";
import { readPages } from "./listing.ts";
import type { InvalidValueError } from "./value-codec.ts";

/** The options of `mirror`. Without a range, it covers the whole namespace. */
export interface MirrorOptions<V> extends KeyRange {
  /** Closes the mirror, at any time. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Called after the first load, after changes, and when `isStale` changes. `keys` were written or
   * deleted since the last call. An exception ends the mirror.
   */
  readonly onChange?: ((mirror: Mirror<V>, keys: readonly string[]) => void) | undefined;
  /** Receives invalid values, whose keys then count as absent. By default they end the mirror. */
  readonly onInvalid?: ((error: InvalidValueError) => void) | undefined;
}

/** A live map of entries, in no particular order. During an outage it keeps the last ones. */
export class Mirror<V> implements Iterable<Entry<V>> {
  /** Aborts when the mirror has ended: by `close`, or with a permanent error as its reason. */
  readonly signal: AbortSignal;
  private readonly keyspace: Keyspace<V>;
  private readonly range: ByteRange;
  private readonly options: MirrorOptions<V>;
  private readonly controller: AbortController;
  private entries = new Map<string, Entry<V>>();
  private appliedRevision = 0;
  private watch: ResumableWatch | undefined;
  /** What `isStale` was at the last call of `onChange`. */
  private wasStale = true;
  private onLoaded = noop;

  /** @internal */
  constructor(keyspace: Keyspace<V>, options: MirrorOptions<V>) {
    this.keyspace = keyspace;
    this.range = keyspace.range(options);
    this.options = options;
    this.controller = childController(keyspace.client.draining, options.signal);
    this.signal = this.controller.signal;
  }

  /** The revision whose state this is. It decreases only if the cluster is restored. */
  get revision(): number {
    return this.appliedRevision;
  }

  /**
   * False only while the mirror is connected, and a linearizable read that began in the last 15
   * seconds has shown it to be current.
   */
  get isStale(): boolean {
    return this.signal.aborted || this.watch?.isCurrent !== true;
  }

  /** The number of keys. */
  get size(): number {
    return this.entries.size;
  }

  /** `key` is relative to the namespace. */
  get(key: string): Entry<V> | undefined {
    return this.entries.get(key);
  }

  has(key: string): boolean {
    return this.entries.has(key);
  }

  [Symbol.iterator](): IterableIterator<Entry<V>> {
    return this.entries.values();
  }

  /** Stops the updates. The entries remain, and are stale. */
  close(): void {
    this.controller.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** @internal Resolves after the first load. */
  async start(): Promise<this> {
    const { signal } = this;
    const loaded = new Promise<void>((resolve) => {
      this.onLoaded = resolve;
    });
    const isGap = (error: unknown) => error instanceof WatchGapError;
    repeatUntilAborted(this.keyspace.client, signal, () => this.loadAndFollow(), isGap).catch((error) =>
      this.controller.abort(error),
    );
    await waitFor(loaded, Number.POSITIVE_INFINITY, signal);
    signal.throwIfAborted();
    return this;
  }

  private async loadAndFollow(): Promise<void> {
    const { keyspace, range, signal } = this;
    const observedAtMs = nowMs();
    const entries = new Map<string, Entry<V>>();
    let observed!: NonNullable<WatchResponse["header"]>;
    for await (const { header, pairs } of readPages(keyspace.client, range, { signal })) {
      observed = header;
      for (const pair of pairs) {
        const entry = keyspace.validEntry(pair, this.options.onInvalid);
        if (entry !== undefined) entries.set(entry.key, entry);
      }
    }
    signal.throwIfAborted();
    // After a restore, equal revisions would not imply equal values, so every key counts as
    // written.
    const keys = new Set([...this.entries.keys(), ...entries.keys()]);
    this.entries = entries;
    this.appliedRevision = observed.revision;
    const request = { ...range, startRevision: observed.revision + 1, progressNotify: true, fragment: true };
    const onStale = () => this.maybeNotify([]);
    const options = { signal, observed, observedAtMs, onStale, progressIntervalMs: PROGRESS_INTERVAL_MS };
    const following = this.follow(new ResumableWatch(keyspace.client, request, options));
    this.notify([...keys]);
    this.onLoaded();
    await following;
  }

  private async follow(watch: ResumableWatch): Promise<void> {
    this.watch = watch;
    try {
      for await (const response of watch.responses()) {
        this.signal.throwIfAborted();
        throwIfCanceled(response);
        this.maybeNotify(this.apply(response));
      }
    } finally {
      this.watch = undefined;
      this.maybeNotify([]);
    }
  }

  /** Returns the affected keys. Decodes first, so that an invalid value leaves no half revision. */
  private apply({ header, events }: WatchResponse): string[] {
    const { keyspace, entries } = this;
    const changes = new Map<string, Entry<V> | undefined>();
    let revision = header?.revision ?? 0;
    for (const bytes of events) {
      const { type, kv } = decodeEvent(bytes);
      const pair = decodeKeyValue(kv!);
      const entry = type === EventType.DELETE ? undefined : keyspace.validEntry(pair, this.options.onInvalid);
      changes.set((entry ?? keyspace.info(pair)).key, entry);
      revision = pair.modRevision;
    }
    for (const [key, entry] of changes)
      if (entry !== undefined) entries.set(key, entry);
      else if (!entries.delete(key)) changes.delete(key);
    this.appliedRevision = Math.max(this.appliedRevision, revision);
    return [...changes.keys()];
  }

  private maybeNotify(keys: readonly string[]): void {
    if (keys.length > 0 || this.isStale !== this.wasStale) this.notify(keys);
  }

  private notify(keys: readonly string[]): void {
    if (this.signal.aborted) return;
    this.wasStale = this.isStale;
    try {
      this.options.onChange?.(this, keys);
    } catch (error) {
      this.controller.abort(error);
    }
  }
}
