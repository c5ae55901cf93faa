/** `watch` and `follow`: turns watch responses into one change for each revision. */

import {
  decodeEvent,
  decodeKeyValue,
  EventType,
  FilterType,
  type ResponseHeader,
  type WatchCreateRequest,
  type WatchResponse,
} from "@etcd-ts/proto";
import { isRecoverable, loadTimeoutMs } from "../rpc/recovery.ts";
import { backoffMs, noop, sleep } from "../runtime/timers.ts";
import { currentHeader, ResumableWatch, throwIfCanceled, WatchGapError } from "../watch/resumable-watch.ts";
import { type Subscription, subscribe } from "../watch/subscription.ts";
import type { Entry, Key, KeyRange, Keyspace } from "./keyspace.ts";
import { readPages } from "./listing.ts";
import type { InvalidValueError } from "./value-codec.ts";

/** The options of `follow`. It needs a key, a range, or `all`. */
export interface FollowOptions extends KeyRange {
  /** A single key, instead of a range. */
  readonly key?: Key | undefined;
  /** The whole namespace. */
  readonly all?: boolean | undefined;
  /** Includes the previous entry in events, unless it has been compacted. */
  readonly includePrevious?: boolean | undefined;
  /** Stops the watch. The loop throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Receives invalid values, which are then skipped. By default they throw. */
  readonly onInvalid?: ((error: InvalidValueError) => void) | undefined;
}

/** The options of `watch`. */
export interface WatchOptions extends FollowOptions {
  /**
   * The first revision to deliver. Default: the one after the current revision. A later one is a
   * gap, because a checkpoint is ahead of the cluster only after a restore.
   */
  readonly fromRevision?: number | undefined;
  /** Waits for a `fromRevision` in the future, instead of reporting a gap. */
  readonly allowFutureRevision?: boolean | undefined;
  /** Delivers only events of this type. */
  readonly eventType?: "put" | "delete" | undefined;
}

/** A key was written. */
export interface PutEvent<V> extends Entry<V> {
  readonly type: "put";
  /** Set with the option `includePrevious`, if the key existed. */
  readonly previous: Entry<V> | undefined;
}

/** A key was deleted, or its lease ended. */
export interface DeleteEvent<V> {
  readonly type: "delete";
  readonly key: string;
  readonly fullKey: Key;
  readonly value?: undefined;
  /** Set with the option `includePrevious`. */
  readonly previous: Entry<V> | undefined;
}

/** The events of one revision: all that one transaction did to the watched keys. */
export interface Change<V> {
  readonly type: "change";
  readonly revision: number;
  readonly events: readonly (PutEvent<V> | DeleteEvent<V>)[];
}

/** The complete state of the followed keys. It replaces everything delivered before. */
export interface Reset<V> {
  readonly type: "reset";
  readonly revision: number;
  readonly entries: readonly Entry<V>[];
}

/** A running watch. */
export interface Watcher<V> extends Subscription<Change<V>> {
  /** Resolves when the start revision is fixed. Every later write will be delivered. */
  readonly ready: Promise<void>;
  /**
   * The loop has received every change up to this revision; resume with `fromRevision` one higher.
   * It also advances while the loop waits on quiet keys. Undefined until `ready`.
   */
  readonly revision: number | undefined;
}

interface Position {
  revision: number | undefined;
}

export function watch<V>(keyspace: Keyspace<V>, options: WatchOptions): Watcher<V> {
  const { client } = keyspace;
  const range = rangeOf(keyspace, options);
  const position: Position = { revision: undefined };
  let ready!: Promise<void>;
  const subscription = subscribe(client.draining, options.signal, (signal) => {
    // The creation response cannot define "now": it may be lost, or come from a lagging member.
    const header = currentHeader(client, range.key, signal).then((current) => {
      const { fromRevision = current.revision + 1, allowFutureRevision } = options;
      if (fromRevision > current.revision + 1 && !allowFutureRevision)
        throw new WatchGapError("restored", current.revision);
      position.revision = fromRevision - 1;
      return current;
    });
    ready = header.then(noop);
    ready.catch(noop); // the loop throws the same error
    return changesAfter(keyspace, range, header, { ...options, signal, avoidsGaps: true }, position);
  });
  return {
    ...subscription,
    ready,
    get revision() {
      return position.revision;
    },
  };
}

export function follow<V>(keyspace: Keyspace<V>, options: FollowOptions): Subscription<Reset<V> | Change<V>> {
  const { client } = keyspace;
  const range = rangeOf(keyspace, options);
  return subscribe<Reset<V> | Change<V>>(client.draining, options.signal, async function* (signal) {
    for (let failures = 0; ; failures++) {
      try {
        const entries: Entry<V>[] = [];
        let header!: ResponseHeader;
        for await (const page of readPages(client, range, { signal, timeoutMs: loadTimeoutMs(failures) })) {
          header = page.header;
          entries.push(...page.pairs.flatMap((pair) => keyspace.validEntry(pair, options.onInvalid) ?? []));
        }
        failures = 0;
        yield [{ type: "reset", revision: header.revision, entries }];
        yield* changesAfter(keyspace, range, header, { ...options, signal });
      } catch (error) {
        if (signal.aborted || !(error instanceof WatchGapError || isRecoverable(client, error))) throw error;
      }
      await sleep(backoffMs(failures), signal);
    }
  });
}

function rangeOf<V>(keyspace: Keyspace<V>, options: FollowOptions): { readonly key: Uint8Array } {
  const { key, prefix, from, to, all } = options;
  if (key === undefined) {
    if (all || prefix?.length || from?.length || to?.length) return keyspace.range(options);
    throw new TypeError("a watch needs a key, a non-empty prefix, from or to, or { all: true }");
  }
  if ((prefix ?? from ?? to) === undefined && !all) return { key: keyspace.key(key) };
  throw new TypeError("key cannot be combined with prefix, from, to or all");
}

async function* changesAfter<V>(
  keyspace: Keyspace<V>,
  range: Partial<WatchCreateRequest>,
  header: ResponseHeader | Promise<ResponseHeader>,
  options: WatchOptions & { readonly avoidsGaps?: boolean },
  position: Position = { revision: undefined },
): AsyncGenerator<Iterable<Change<V>>> {
  const { signal, eventType, includePrevious = false, avoidsGaps } = options;
  const observed = await header;
  const request = {
    ...range,
    startRevision: options.fromRevision ?? observed.revision + 1,
    prevKv: includePrevious,
    progressNotify: true,
    fragment: true, // otherwise upstream sends up to 1,000 revisions in one message
    filters: eventType === undefined ? [] : [eventType === "put" ? FilterType.NODELETE : FilterType.NOPUT],
  };
  const source = new ResumableWatch(keyspace.client, request, {
    signal,
    observed,
    requestsProgress: true,
    avoidsGaps,
  });
  for await (const response of source.responses()) {
    throwIfCanceled(response);
    yield groupByRevision(keyspace, response, options, position);
  }
}

/**
 * Yields changes lazily, so that the revisions before an invalid value are delivered before it
 * throws.
 */
function* groupByRevision<V>(
  keyspace: Keyspace<V>,
  response: WatchResponse,
  { onInvalid, signal }: FollowOptions,
  position: Position,
): Generator<Change<V>> {
  const advance = (revision: number) => {
    signal?.throwIfAborted(); // the loop of a closed watch would not receive the change
    position.revision = Math.max(position.revision ?? 0, revision);
  };
  let events: (PutEvent<V> | DeleteEvent<V>)[] = [];
  let revision = response.header?.revision ?? 0; // stands only in a progress notification
  for (const bytes of response.events) {
    const { type, kv, prevKv } = decodeEvent(bytes);
    const pair = decodeKeyValue(kv!);
    if (pair.modRevision !== revision && events.length > 0) {
      advance(revision);
      yield { type: "change", revision, events };
      events = [];
    }
    revision = pair.modRevision;
    const previous = prevKv && keyspace.validEntry(decodeKeyValue(prevKv), onInvalid);
    if (type === EventType.DELETE) {
      const { key, fullKey } = keyspace.info(pair);
      events.push({ type: "delete", key, fullKey, previous });
      continue;
    }
    const entry = keyspace.validEntry(pair, onInvalid);
    if (entry === undefined) continue;
    // Spreading the entry takes several times as long.
    const { key, value, fullKey, createRevision, modRevision, version, leaseId } = entry;
    events.push({
      type: "put",
      key,
      value,
      fullKey,
      createRevision,
      modRevision,
      version,
      leaseId,
      previous,
    });
  }
  advance(revision);
  if (events.length > 0) yield { type: "change", revision, events };
}
