/**
 * All watches of a member. {@link LiveDelivery.onChange} is called while a change is applied. Each
 * matching watcher is at once sent a header, its id and the shared bytes of its events, as long as
 * its stream accepts data.
 *
 *     create ──> synced group ── onChange: found by key, sent ──┐
 *        │            ^    │ the stream is full                 v
 *        │            │    └──> victim of the stream ── drain ──┤
 *        │            │ caught up                               v
 *        └─ past ─> groups: one scan of the log or of history each, in slices, round-robin
 *
 * Guarantees: a watcher gets its events in the order of revisions, each one once, without gaps, and
 * all events of a revision together. Progress is reported only for revisions whose events were sent
 * before. A client that does not read needs only the memory of its connection's queue: for its
 * watchers, the hub remembers a revision and buffers nothing. Only compaction cancels a watch.
 *
 * Not responsible for: decoding requests and checking permissions (the watch service does it), and
 * when a turn happens (the member decides).
 */

import { assert, DeadlineHeap, type Random, switchActivity } from "@etcd-ts/base";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import { Delivery } from "./delivery.ts";
import { type DeliveryHistograms, DeliveryTimes } from "./delivery-times.ts";
import { EventLog } from "./event-log.ts";
import { type HistoryBackend, HistoryReader } from "./history-reader.ts";
import { DEFAULT_WATCH_LIMITS, type WatchLimits } from "./limits.ts";
import { LiveDelivery } from "./live-delivery.ts";
import type { HeaderSource } from "./watch-response.ts";
import {
  NO_END,
  ONE_KEY,
  Watcher,
  WatchFlag,
  type WatchId,
  type WatchSink,
  WatchState,
  WatchStream,
} from "./watcher.ts";
import { WATCH_DELIVERY, WatcherGroups } from "./watcher-groups.ts";

const PROGRESS_INTERVAL_MS_MIN = 100;

export type WatchedStore = HeaderSource &
  Pick<KeyValueStore, "currentRevision" | "compactRevision" | "removedRevision" | "keyValueAt" | "listener">;

/**
 * Store and database of the current state machine. Read them again at each use, because they can be
 * replaced.
 */
export interface WatchedState {
  readonly store: WatchedStore;
  readonly backend: HistoryBackend;
}

export interface WatchHubOptions {
  readonly state: WatchedState;
  readonly random: Random;
  /** `--watch-progress-notify-interval`. */
  readonly progressIntervalMs: number;
  /** `--max-request-bytes`. A fragment is smaller than this plus half a MiB. */
  readonly maxRequestBytes: number;
  /** Receive the times that sending takes. */
  readonly histograms: DeliveryHistograms;
  /** Called when there is work outside of a turn. `onTurn` must be called soon. */
  readonly wake: () => void;
  /** In a large database, the log of recent events may grow to this size. */
  readonly spareBytes?: number | undefined;
  readonly limits?: Partial<WatchLimits>;
}

/** A client's request for a watch. `key` and `end` are those of {@link Watcher}. */
export interface WatchSpec {
  readonly key: string;
  readonly end: string;
  /** 0: from the next revision on. */
  readonly startRevision: number;
  /** The hub chooses the id if this is 0. */
  readonly id: WatchId;
  /** The bits of {@link WatchFlag} that a client can request. */
  readonly flags: number;
}

const LOG_SHARE = 1 / 32;
const FRAGMENT_EXTRA_BYTES = 512 * 1024;

const REASON_COMPACTED = "etcdserver: mvcc: required revision has been compacted";
const REASON_EMPTY_RANGE = "mvcc: watcher range is empty";
const REASON_DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";

export class WatchHub {
  private readonly limits: WatchLimits;
  private readonly eventLog: EventLog;
  private readonly reader: HistoryReader;
  private readonly delivery: Delivery;
  private readonly times: DeliveryTimes;
  private readonly groups: WatcherGroups;
  /** The store reports its changes to this listener. */
  readonly live: LiveDelivery;
  private readonly timers = new DeadlineHeap<WatchStream>();
  /** Ended streams whose watchers are not removed yet. */
  private closing: WatchStream[] = [];
  /** Streams whose progress timer has fired, with the watchers that were not visited yet. */
  private readonly ticking = new Map<WatchStream, Iterator<Watcher>>();
  private nowMs = 0;
  private readonly streams = new Set<WatchStream>();
  private watchers = 0;

  constructor(private readonly options: WatchHubOptions) {
    const { state } = options;
    const { currentRevision } = state.store;
    const limits = { ...DEFAULT_WATCH_LIMITS, ...options.limits };
    this.limits = limits;
    this.eventLog = new EventLog(currentRevision + 1, () => this.logBytesMax);
    this.reader = new HistoryReader(this.eventLog, state);
    this.delivery = new Delivery(headersOf(state), options.maxRequestBytes + FRAGMENT_EXTRA_BYTES, limits);
    this.times = new DeliveryTimes(options.histograms);
    this.groups = new WatcherGroups(currentRevision, this.reader, this.delivery, state, limits);
    const { groups, eventLog, reader, delivery, times } = this;
    this.live = new LiveDelivery({ groups, eventLog, reader, delivery, times, limits, wake: options.wake });
    state.store.listener = this.live;
  }

  /** A large database is written at a high rate, and its history is slow to read. */
  private get logBytesMax(): number {
    const { state, spareBytes = 0 } = this.options;
    return Math.max(this.limits.logBytesMax, Math.min(state.backend.sizeInUse * LOG_SHARE, spareBytes));
  }

  get streamCount(): number {
    return this.streams.size;
  }

  get openStreams(): ReadonlySet<WatchStream> {
    return this.streams;
  }

  get watcherCount(): number {
    return this.watchers;
  }

  /** Number of watchers that are behind the store. */
  get slowWatcherCount(): number {
    return this.groups.laggingCount;
  }

  /** Number of events sent since the start. */
  get eventsSent(): number {
    return this.delivery.eventsSent;
  }

  // ---- requests ---------------------------------------------------------------------------------

  openStream(sink: WatchSink): WatchStream {
    const interval = Math.max(this.options.progressIntervalMs, PROGRESS_INTERVAL_MS_MIN);
    const jitter = this.options.random.below(Math.floor(interval / 10) + 1);
    const stream = new WatchStream(sink, this.nowMs, interval + jitter);
    this.streams.add(stream);
    return stream;
  }

  /** Rejects the creation of a watch, with the reason. */
  reject(stream: WatchStream, reason: string): void {
    this.times.control(() => this.delivery.rejected(stream, reason, this.groups.revision));
  }

  create(stream: WatchStream, spec: WatchSpec): void {
    const { revision } = this.groups;
    const rejected = rejectionReason(stream, spec);
    if (rejected !== undefined) return this.reject(stream, rejected);
    const id = spec.id === 0 ? stream.takeId() : spec.id;
    const isFuture = spec.startRevision > revision;
    const next = spec.startRevision === 0 ? revision + 1 : spec.startRevision;
    const flags = spec.flags | WatchFlag.QUIET | (isFuture ? WatchFlag.FUTURE : 0);
    const watcher = new Watcher(stream, id, spec.key, spec.end, next, flags);
    stream.watchers.set(id, watcher);
    stream.sink.hold(watcher.heldBytes);
    this.watchers++;
    if (watcher.has(WatchFlag.PREV_KV)) this.live.prevKvCount++;
    if (isFuture) stream.addFuture(watcher);
    if (watcher.has(WatchFlag.PROGRESS)) this.addProgress(stream);
    this.times.control(() => this.delivery.created(stream, id, revision));
    this.groups.add(watcher);
    if (watcher.state === WatchState.UNSYNCED) this.options.wake();
  }

  /** An unknown id gets no response. */
  cancel(stream: WatchStream, id: WatchId): void {
    const watcher = stream.watchers.get(id);
    if (watcher === undefined) return;
    this.forget(watcher);
    this.times.control(() => this.delivery.canceled(stream, id, this.groups.revision));
  }

  /**
   * Responds only if every watcher of the stream has received everything so far, and has reached
   * its start revision.
   */
  requestProgress(stream: WatchStream): void {
    const count = stream.watchers.size;
    if (count === 0 || stream.syncedCount !== count || this.groups.isSyncedGroupBehind || stream.blocked)
      return;
    if (stream.waitsForFuture(this.groups.revision)) return;
    this.times.progress(() => this.delivery.progress(stream, -1, this.groups.revision));
  }

  /** Called when the stream accepts data again. */
  onDrain(stream: WatchStream): void {
    if (!stream.blocked) return;
    this.delivery.onUnblocked(stream);
    this.groups.onUnblocked(stream);
    stream.sink.resume();
    this.options.wake();
  }

  /** Called when the stream has ended. Its watchers are removed in slices. */
  close(stream: WatchStream): void {
    if (stream.closed) return;
    stream.closed = true;
    this.streams.delete(stream);
    this.delivery.onUnblocked(stream);
    this.closing.push(stream);
    this.options.wake();
  }

  private forget(watcher: Watcher): void {
    const { stream } = watcher;
    this.groups.remove(watcher, WatchState.REMOVED);
    stream.remove(watcher, this.groups.revision);
    if (!stream.closed) stream.sink.hold(-watcher.heldBytes);
    this.watchers--;
    if (watcher.has(WatchFlag.PREV_KV)) this.live.prevKvCount--;
    if (watcher.has(WatchFlag.PROGRESS)) stream.progressCount--;
  }

  /**
   * Called when another store, at a later revision, has replaced the current one, because a
   * snapshot was received. The changes in between are read from it. Nothing is sent twice.
   */
  onStoreReplaced(): void {
    const { store } = this.options.state;
    const { currentRevision } = store;
    assert(currentRevision >= this.groups.revision, "a store that takes another's place is not older");
    this.eventLog.restart(currentRevision + 1);
    this.groups.rewind(currentRevision);
    store.listener = this.live;
    this.options.wake();
  }

  // ---- turns ------------------------------------------------------------------------------------

  /** Runs a slice of the waiting work. Returns whether more can be done now. */
  onTurn(nowMs: number): boolean {
    this.nowMs = nowMs;
    this.live.onTurn();
    this.settleTimes();
    this.delivery.onTurn();
    const isIdle = this.closing.length + this.ticking.size === 0 && this.groups.isIdle;
    if (isIdle && nowMs < this.nextWakeMs()) return false;
    const outer = switchActivity(this.watchers > 0 ? WATCH_DELIVERY : undefined);
    this.tickTimers();
    this.notifyTicking(this.limits.turnBudgetRecords);
    const left = this.takeOutClosed(this.limits.turnBudgetRecords);
    const isTimed = this.times.begin(this.delivery);
    const more = this.groups.run(left);
    if (isTimed) this.times.end(this.delivery);
    if (!this.groups.needsLog) this.eventLog.restart(this.groups.revision + 1);
    else this.eventLog.dropBefore(this.groups.neededRevision);
    switchActivity(outer);
    return more || this.closing.length > 0 || this.ticking.size > 0;
  }

  /** Must be called before the metrics are read. */
  settleTimes(): void {
    this.times.settle(this.delivery);
  }

  /** Whether watchers need missing pages, which the backend has noted. */
  get waitsForPages(): boolean {
    return this.groups.waitsForPages;
  }

  /** Called when pages have arrived. `onTurn` must be called afterwards. */
  onPages(fetch: number): void {
    this.groups.onPages(fetch);
  }

  /** When `onTurn` must be called at the latest. Infinity: only after an event. */
  nextWakeMs(): number {
    return this.timers.peek()?.atMs ?? Number.POSITIVE_INFINITY;
  }

  /** Checks the invariants. It is slow, so only tests call it. */
  invariants(): void {
    this.groups.invariants();
  }

  private takeOutClosed(budget: number): number {
    while (this.closing.length > 0 && budget > 0) {
      const stream = this.closing[this.closing.length - 1]!;
      for (const watcher of stream.watchers.values()) {
        if (budget <= 0) break;
        this.forget(watcher);
        budget--;
      }
      if (stream.watchers.size === 0) this.closing.pop();
    }
    return budget;
  }

  private addProgress(stream: WatchStream): void {
    stream.progressCount++;
    if (stream.hasTimer) return;
    stream.hasTimer = true;
    this.timers.push(stream.nextTickMs(this.nowMs), stream);
  }

  private tickTimers(): void {
    for (
      let top = this.timers.peek();
      top !== undefined && top.atMs <= this.nowMs;
      top = this.timers.peek()
    ) {
      this.timers.pop();
      const stream = top.item;
      stream.hasTimer = !stream.closed && stream.progressCount > 0;
      if (!stream.hasTimer) continue;
      this.timers.push(stream.nextTickMs(this.nowMs), stream);
      if (!this.ticking.has(stream)) this.ticking.set(stream, stream.watchers.values());
    }
  }

  /** Visits at most `budget` watchers. A stream that has more lets the others go first. */
  private notifyTicking(budget: number): void {
    for (const [stream, watchers] of this.ticking) {
      this.ticking.delete(stream);
      while (!stream.closed) {
        if (budget <= 0) {
          this.ticking.set(stream, watchers);
          return;
        }
        budget--;
        const next = watchers.next();
        if (next.done) break;
        this.notifyProgress(next.value);
      }
    }
  }

  /**
   * Sends the current revision if the watcher received no events since the last tick and is not
   * behind.
   */
  private notifyProgress(watcher: Watcher): void {
    if (!watcher.has(WatchFlag.PROGRESS)) return;
    const { revision } = this.groups;
    const { stream } = watcher;
    const isDue =
      watcher.has(WatchFlag.QUIET) && this.groups.isSynced(watcher) && !watcher.isFuture(revision);
    watcher.flags |= WatchFlag.QUIET;
    if (isDue && !stream.blocked)
      this.times.progress(() => this.delivery.progress(stream, watcher.id, revision));
  }
}

function headersOf(state: WatchedState): HeaderSource {
  return {
    headerSize: (revision) => state.store.headerSize(revision),
    writeHeader: (target, position, revision) => state.store.writeHeader(target, position, revision),
  };
}

function rejectionReason(stream: WatchStream, spec: WatchSpec): string | undefined {
  if (spec.startRevision < 0) return REASON_COMPACTED;
  if (spec.end !== ONE_KEY && spec.end !== NO_END && spec.key >= spec.end) return REASON_EMPTY_RANGE;
  return spec.id !== 0 && stream.watchers.has(spec.id) ? REASON_DUPLICATE_ID : undefined;
}
