/**
 * A local copy of a range. Apart from invalid values, it always equals the range at one revision.
 */

import { utf8String } from "@etcd-ts/base";
import { decodeEvent, decodeKeyValue, EventType, type KeyValue, type WatchResponse } from "@etcd-ts/proto";
import { loadTimeoutMs, startTask } from "../rpc/recovery.ts";
import type { WaitOptions } from "../rpc/time-budget.ts";
import { childController, noop, nowMs } from "../runtime/timers.ts";
import { ResumableWatch, throwIfCanceled, WatchGapError } from "../watch/resumable-watch.ts";
import type { ByteRange, Entry, KeyRange, Keyspace } from "./keyspace.ts";
import { readPages } from "./listing.ts";
import type { InvalidValueError } from "./value-codec.ts";

/** The options of `cache`. Without a range, it covers the whole namespace. */
export interface CacheOptions<V> extends KeyRange, WaitOptions {
  /**
   * Called after the first load, after changes, and when `isStale` changes. `keys` were written or
   * deleted since the last call. An exception goes to the client's `onError`.
   */
  readonly onChange?: ((cache: Cache<V>, keys: readonly string[]) => void) | undefined;
  /**
   * Receives invalid values. Such a key keeps its last valid entry, or is absent if the cache has
   * seen none. Default: the client's `onError`.
   */
  readonly onInvalid?: ((error: InvalidValueError) => void) | undefined;
}

/** A live map of entries, in no particular order. During an outage it keeps the last ones. */
export class Cache<V> implements Iterable<Entry<V>> {
  /** Aborts when the cache has ended: by `close`, or with a permanent error as its reason. */
  readonly signal: AbortSignal;
  private readonly keyspace: Keyspace<V>;
  private readonly range: ByteRange;
  private readonly options: CacheOptions<V>;
  private readonly controller: AbortController;
  private entries = new Map<string, Entry<V>>();
  private appliedRevision = 0;
  private watch: ResumableWatch | undefined;
  /** What `isStale` was at the last call of `onChange`. */
  private wasStale = true;
  private onLoaded = noop;
  private failedLoads = 0;

  /** @internal */
  constructor(keyspace: Keyspace<V>, options: CacheOptions<V>) {
    this.keyspace = keyspace;
    this.range = keyspace.range(options);
    this.options = options;
    this.controller = childController(keyspace.client.draining);
    this.signal = this.controller.signal;
  }

  /** The revision whose state this is. It decreases only if the cluster is restored. */
  get revision(): number {
    return this.appliedRevision;
  }

  /**
   * False only while the cache is connected, and a linearizable read that began in the last three
   * probe intervals (15 seconds) has shown it to be current.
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
    const task = {
      description: `the cache of ${JSON.stringify(utf8String(this.range.key))}`,
      controller: this.controller,
      started: new Promise<void>((resolve) => {
        this.onLoaded = resolve;
      }),
      attempt: () => this.loadAndFollow(),
      isExpected: (error: unknown) => error instanceof WatchGapError,
    };
    await startTask(this.keyspace.client, task, this.options);
    return this;
  }

  private async loadAndFollow(): Promise<void> {
    const { keyspace, range, signal } = this;
    const observedAtMs = nowMs();
    const entries = new Map<string, Entry<V>>();
    let observed!: NonNullable<WatchResponse["header"]>;
    const timeoutMs = loadTimeoutMs(this.failedLoads++);
    for await (const { header, pairs } of readPages(keyspace.client, range, { signal, timeoutMs })) {
      observed = header;
      for (const pair of pairs) {
        const entry = this.entryOf(pair);
        if (entry !== undefined) entries.set(entry.key, entry);
      }
    }
    signal.throwIfAborted();
    // After a restore, equal revisions would not imply equal values, so every key counts as
    // written.
    const keys = new Set([...this.entries.keys(), ...entries.keys()]);
    this.failedLoads = 0;
    this.entries = entries;
    this.appliedRevision = observed.revision;
    const request = { ...range, startRevision: observed.revision + 1, progressNotify: true, fragment: true };
    const onStale = () => this.maybeNotify([]);
    const options = { signal, observed, observedAtMs, onStale };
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

  /** Returns the affected keys. */
  private apply({ header, events }: WatchResponse): string[] {
    const { keyspace, entries } = this;
    const keys = new Set<string>();
    let revision = header?.revision ?? 0;
    for (const bytes of events) {
      const { type, kv } = decodeEvent(bytes);
      const pair = decodeKeyValue(kv!);
      const entry = type === EventType.DELETE ? undefined : this.entryOf(pair);
      const { key } = entry ?? keyspace.info(pair);
      if (entry !== entries.get(key)) keys.add(key);
      if (entry === undefined) entries.delete(key);
      else entries.set(key, entry);
      revision = pair.modRevision;
    }
    this.appliedRevision = Math.max(this.appliedRevision, revision);
    return [...keys];
  }

  /**
   * Decodes a pair. An invalid value yields the previous entry, so that a bad edit does not remove
   * a setting.
   */
  private entryOf(pair: KeyValue): Entry<V> | undefined {
    const { keyspace } = this;
    const { onInvalid = (error) => keyspace.client.report(error) } = this.options;
    // The callback must not see half a revision, and its exception must not end the cache.
    const entry = keyspace.validEntry(pair, (error) => queueMicrotask(() => this.callBack(onInvalid, error)));
    if (entry !== undefined) return entry;
    const last = this.entries.get(keyspace.info(pair).key);
    return last?.createRevision === pair.createRevision ? last : undefined;
  }

  private maybeNotify(keys: readonly string[]): void {
    if (keys.length > 0 || this.isStale !== this.wasStale) this.notify(keys);
  }

  private notify(keys: readonly string[]): void {
    if (this.signal.aborted) return;
    this.wasStale = this.isStale;
    void this.callBack(this.options.onChange ?? noop, this, keys);
  }

  private async callBack<Arguments extends unknown[]>(
    callback: (...args: Arguments) => unknown,
    ...args: Arguments
  ): Promise<void> {
    try {
      await callback(...args);
    } catch (error) {
      this.keyspace.client.report(error);
    }
  }
}
