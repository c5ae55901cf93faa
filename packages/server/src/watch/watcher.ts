/**
 * Watchers, and the streams that own them.
 *
 * A watcher is a key range and a position. There can be a million, so this is one small
 * object with a fixed shape. All other information belongs to its stream or its group.
 *
 * Keys are latin1 strings (one character for each byte, see `keyString`). They sort like the bytes,
 * and the key map and the interval tree use the same string.
 *
 * Invariant: every matching event before `next` has been sent, and none after it. Events after it
 * can be in the group's batch.
 */

import { ClientIdMap, mapKey } from "@etcd-ts/base";
import type { Call, EncodeInto } from "@etcd-ts/grpc";

/**
 * A signed 64-bit integer. It is a bigint only if it is not a safe integer, so that equal ids are
 * equal values.
 */
export type WatchId = number | bigint;

/** Value of `end` for a watch of one key. */
export const ONE_KEY = "";
/** Value of `end` for every key from `key` on. It sorts after all keys. */
export const NO_END = "\uffff";

/** A client's options, and bits of state. */
export const WatchFlag = {
  NO_PUT: 1,
  NO_DELETE: 2,
  PREV_KV: 4,
  FRAGMENT: 8,
  PROGRESS: 16,
  /** No events since the last tick of the stream's progress timer. */
  QUIET: 32,
  /**
   * The start revision has not been reached. Cleared later than it could be: when events are sent,
   * or when the flag is needed.
   */
  FUTURE: 64,
  /** The watcher's stream was full, and the watcher has not caught up since. */
  SLOW: 128,
} as const;

export const WatchState = {
  /** The watcher is in the synced group, and gets events when they happen. */
  SYNCED: 0,
  /** The watcher is in another group, and gets events from the log or from history. */
  UNSYNCED: 1,
  /** The watcher's stream is full. The watcher is in no group until the stream drains. */
  VICTIM: 2,
  /** Cancelled by compaction. The id is in use until the client cancels it. */
  COMPACTED: 3,
  REMOVED: 4,
} as const;
export type WatchState = (typeof WatchState)[keyof typeof WatchState];

/** Memory of a watcher besides its keys, with its places in maps and sets. */
const WATCHER_BYTES = 200;

/** The part of a `WatcherGroup` that is needed to leave it. */
interface WatcherOwner {
  readonly index: { remove(watcher: Watcher): void };
}

export class Watcher {
  /** Finds a watcher of one key. Kept, because thousands change their group in one turn. */
  readonly mapKey: string;
  /**
   * The first revision that the watcher still needs. Changes when events are sent, and when the
   * watcher leaves a group that has read further.
   */
  next: number;
  state: WatchState = WatchState.REMOVED;
  /** The group that can find it by key. Defined while the watcher is live or catching up. */
  group: WatcherOwner | undefined = undefined;
  /** The neighbours in its set. */
  following: Watcher | undefined = undefined;
  previous: Watcher | undefined = undefined;

  constructor(
    readonly stream: WatchStream,
    readonly id: WatchId,
    readonly key: string,
    readonly end: string,
    next: number,
    public flags: number,
  ) {
    this.mapKey = end === ONE_KEY ? mapKey(key) : key;
    this.next = next;
  }

  /** The watcher holds this much memory. */
  get heldBytes(): number {
    return WATCHER_BYTES + this.key.length + this.end.length;
  }

  matches(key: string): boolean {
    return this.end === ONE_KEY ? key === this.key : key >= this.key && key < this.end;
  }

  has(flag: number): boolean {
    return (this.flags & flag) !== 0;
  }

  /** Whether it still waits for its start revision. `revision`: the store's. */
  isFuture(revision: number): boolean {
    if (this.next <= revision) this.flags &= ~WatchFlag.FUTURE;
    return this.has(WatchFlag.FUTURE) && this.state !== WatchState.REMOVED;
  }
}

/**
 * How much data may wait in a stream's queue (beyond the windows of flow control and one response)
 * before its watchers become victims. It is small because there can be thousands of streams that
 * are never read. Streams that are only slow catch up with large responses.
 */
export const STREAM_HIGH_WATER_BYTES = 4 * 1024;

/** A stream remembers at most this many more watchers than twice those that it has. */
const FUTURE_EXTRA = 16;

/** Receives the responses. A stream call of the gRPC engine. */
export interface WatchSink extends Partial<Pick<Call, "caller" | "path" | "peer">> {
  /** Returns false if the stream is full; wait for the drain then. */
  sendInto<T>(size: number, encode: EncodeInto<T>, message: T): boolean;
  /** Sends a large response without copying it. */
  sendParts(parts: readonly Uint8Array[]): boolean;
  /** Bytes that were sent but are still in this process. */
  readonly queuedBytes: number;
  pause(): void;
  resume(): void;
  /** Counts memory that the hub holds for the stream; negative: that it holds less. */
  hold(bytes: number): void;
}

/**
 * The hub's state of one Watch stream: its watchers by id, whether it accepts data, and its
 * progress timer.
 *
 * A stream is `blocked` from a send that returned false until the drain. Meanwhile it only gets
 * responses to requests that were already read, and no more requests are read.
 */
export class WatchStream {
  readonly sink: WatchSink;
  readonly watchers = new ClientIdMap<Watcher>();
  /** Number of watchers in the synced group. */
  syncedCount = 0;
  /** All watchers that wait for their start revision, and some that no longer do. */
  private future: Watcher[] = [];
  /** Number of watchers with the flag PROGRESS. */
  progressCount = 0;
  blocked = false;
  closed = false;
  /** Bytes in the sink when it became blocked. They are part of the hub's total. */
  heldBytes = 0;
  /** Watchers that missed something while the stream was blocked. Some may be gone. */
  victims: Watcher[] = [];
  /** Chosen once at random; see `api-semantics.md` on progress. */
  readonly progressPeriodMs: number;
  readonly openedAtMs: number;
  /** Whether the stream is in the hub's heap of timers. */
  hasTimer = false;
  private nextId = 0;

  constructor(sink: WatchSink, openedAtMs: number, progressPeriodMs: number) {
    this.sink = sink;
    this.openedAtMs = openedAtMs;
    this.progressPeriodMs = progressPeriodMs;
  }

  /** Returns the next free id. */
  takeId(): WatchId {
    while (this.watchers.has(this.nextId)) this.nextId++;
    return this.nextId++;
  }

  /** Called when a watcher is created whose start revision has not been reached. */
  addFuture(watcher: Watcher): void {
    this.future.push(watcher);
  }

  /** Removes a watcher that is gone. `revision`: the store's. */
  remove(watcher: Watcher, revision: number): void {
    this.watchers.delete(watcher.id);
    if (this.future.length <= 2 * this.watchers.size + FUTURE_EXTRA) return;
    this.future = this.future.filter((other) => other.isFuture(revision));
  }

  /**
   * Whether a watcher waits for its start revision. Those that no longer do are dropped, so that
   * many requests for progress do not look at the same ones again.
   */
  waitsForFuture(revision: number): boolean {
    const { future } = this;
    while (future.length > 0 && !future[future.length - 1]!.isFuture(revision)) future.pop();
    return future.length > 0;
  }

  /** When the timer fires next after `nowMs`. */
  nextTickMs(nowMs: number): number {
    const ticks = Math.floor((nowMs - this.openedAtMs) / this.progressPeriodMs) + 1;
    return this.openedAtMs + ticks * this.progressPeriodMs;
  }
}
