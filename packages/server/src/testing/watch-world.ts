/**
 * A world for tests of watches: the real store over a database in memory, the hub, and a model,
 * which is a list of everything that happened. Clients compare what they read with it.
 */

import assert from "node:assert/strict";
import { keyBytes, keyString, SeededRandom } from "@etcd-ts/base";
import type { EncodeInto } from "@etcd-ts/grpc";
import { MvccStore, type Task } from "@etcd-ts/mvcc";
import { FakeBackend } from "@etcd-ts/mvcc/testing";
import {
  createDeleteRangeRequest,
  createPutRequest,
  createTxnRequest,
  decodeEvent,
  decodeKeyValue,
  decodeWatchResponse,
  type RequestOp,
  type WatchResponse,
} from "@etcd-ts/proto";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { WatchLimits } from "../watch/limits.ts";
import { WatchHub } from "../watch/watch-hub.ts";
import { NO_END, ONE_KEY, WatchFlag, type WatchSink, type WatchStream } from "../watch/watcher.ts";

export interface ModelKeyValue {
  readonly key: string;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly value: string;
}

/** A change in the model. */
export interface ModelEvent {
  readonly revision: number;
  readonly isDelete: boolean;
  readonly kv: ModelKeyValue;
  readonly previous: ModelKeyValue | undefined;
  /** Whether the same revision changed the key again. */
  isSuperseded: boolean;
}

export type Operation =
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | { readonly kind: "delete"; readonly key: string; readonly end: string };

export interface WorldOptions {
  readonly seed?: number;
  /** Whether pages of the database are sometimes missing. */
  readonly missing?: boolean;
  /** Limit of the values in memory. Default: no limit. */
  readonly valueBytesMax?: number;
  readonly limits?: Partial<WatchLimits>;
  readonly progressIntervalMs?: number;
  readonly maxRequestBytes?: number;
}

export class WatchWorld {
  readonly random: SeededRandom;
  readonly backend: FakeBackend;
  readonly store: MvccStore;
  readonly hub: WatchHub;
  readonly history: ModelEvent[] = [];
  nowMs = 0;
  /** Number of calls of `wake` since the last turn. */
  wakes = 0;
  /** Whether the last turn has requested another one. */
  wantsTurn = false;
  private readonly live = new Map<string, ModelKeyValue>();

  constructor(options: WorldOptions = {}) {
    this.random = new SeededRandom(options.seed ?? 1);
    this.backend = new FakeBackend(options.missing ? new SeededRandom((options.seed ?? 1) + 1) : undefined);
    this.store = new MvccStore(this.backend, {
      clusterId: 0x1001n,
      memberId: 0x2002n,
      leases: { exists: () => false, attach() {}, detach() {} },
      valueBytesMax: options.valueBytesMax ?? Number.POSITIVE_INFINITY,
    });
    this.hub = new WatchHub({
      state: this,
      random: this.random,
      progressIntervalMs: options.progressIntervalMs ?? 600_000,
      maxRequestBytes: options.maxRequestBytes ?? 1_572_864,
      histograms: new ServerMetrics(),
      wake: () => {
        this.wakes++;
      },
      ...(options.limits === undefined ? {} : { limits: options.limits }),
    });
  }

  get revision(): number {
    return this.store.currentRevision;
  }

  put(key: string, value = ""): number {
    return this.apply([{ kind: "put", key, value }]);
  }

  delete(key: string, end = ONE_KEY): number {
    return this.apply([{ kind: "delete", key, end }]);
  }

  /**
   * Makes one write, as a put, a delete or a txn, also in the model. Returns the revision after it.
   */
  apply(operations: readonly Operation[]): number {
    const task =
      operations.length === 1
        ? this.taskOf(operations[0]!)
        : this.store.txn(
            createTxnRequest({
              success: operations.map(requestOpOf),
            }),
          );
    // The model must change first, because the hub delivers events during the write.
    this.happen(operations);
    runTask(task);
    this.store.reclaim();
    return this.revision;
  }

  compact(revision: number): void {
    assert.equal(this.store.compact(revision), undefined);
  }

  /** Removes compacted records, except for those that live watchers still need. */
  finishCompaction(): void {
    for (let task = this.store.compaction; task !== undefined; task = this.store.compaction) {
      if (this.hub.live.unservedRevision < this.store.compactRevision) {
        assert.equal(task.run(1), "more", "a removal waits for live watches");
        return;
      }
      runTask(task);
    }
  }

  turn(elapsedMs = 1): boolean {
    this.nowMs += elapsedMs;
    this.wakes = 0;
    this.hub.onPages(0);
    this.wantsTurn = this.hub.onTurn(this.nowMs) || this.hub.waitsForPages;
    return this.wantsTurn;
  }

  /** Runs turns until nothing is left to do. */
  settle(turnsMax = 20_000): void {
    for (let n = 0; this.turn(0); n++) assert.ok(n < turnsMax, "the hub comes to rest");
  }

  client(capacityBytes = Number.POSITIVE_INFINITY): WatchClient {
    return new WatchClient(this, capacityBytes);
  }

  private taskOf(operation: Operation): Task {
    if (operation.kind === "put") return this.store.put(putRequestOf(operation));
    return this.store.deleteRange(deleteRequestOf(operation));
  }

  private happen(operations: readonly Operation[]): void {
    const revision = this.revision + 1;
    // The previous value is the one before the revision, even if the revision writes the key
    // several times.
    const before = new Map(this.live);
    for (const operation of operations) {
      if (operation.kind === "put") this.happenPut(revision, operation.key, operation.value, before);
      else for (const key of this.keysIn(operation)) this.happenDelete(revision, key, before.get(key));
    }
  }

  private happenPut(
    revision: number,
    key: string,
    value: string,
    before: ReadonlyMap<string, ModelKeyValue>,
  ): void {
    const { create, version } = this.live.get(key) ?? { create: revision, version: 0 };
    const kv = { key, create, mod: revision, version: version + 1, value };
    this.live.set(key, kv);
    const previous = create === revision ? undefined : before.get(key);
    this.add({ revision, isDelete: false, kv, previous, isSuperseded: false });
  }

  private happenDelete(revision: number, key: string, previous: ModelKeyValue | undefined): void {
    this.live.delete(key);
    const kv = { key, create: 0, mod: revision, version: 0, value: "" };
    this.add({ revision, isDelete: true, kv, previous, isSuperseded: false });
  }

  private add(modelEvent: ModelEvent): void {
    const { revision, kv } = modelEvent;
    for (let i = this.history.length - 1; this.history[i]?.revision === revision; i--)
      if (this.history[i]!.kv.key === kv.key) this.history[i]!.isSuperseded = true;
    this.history.push(modelEvent);
  }

  private keysIn({ key, end }: { readonly key: string; readonly end: string }): string[] {
    return [...this.live.keys()].filter((name) => isWithin(name, key, end)).sort();
  }
}

function rangeEndOf(end: string): Uint8Array {
  return keyBytes(end === NO_END ? "\0" : end);
}

function putRequestOf({ key, value }: { readonly key: string; readonly value: string }) {
  return createPutRequest({ key: keyBytes(key), value: keyBytes(value) });
}

function deleteRequestOf({ key, end }: { readonly key: string; readonly end: string }) {
  return createDeleteRangeRequest({ key: keyBytes(key), rangeEnd: rangeEndOf(end) });
}

function requestOpOf(operation: Operation): RequestOp {
  return operation.kind === "put"
    ? { case: "requestPut", value: putRequestOf(operation) }
    : { case: "requestDeleteRange", value: deleteRequestOf(operation) };
}

function runTask(task: Task): void {
  for (let n = 0; task.run(1000) !== "done"; n++) assert.ok(n < 100_000, "a task ends");
}

export interface WatchOptions {
  readonly start?: number;
  readonly id?: number;
  readonly flags?: number;
}

/** A watch as its client sees it. */
class ClientWatch {
  /** It must get every matching event from this revision on. */
  readonly start: number;
  readonly got: ModelEvent[] = [];
  created = false;
  compactRevision = 0;
  canceled = false;
  /** Whether another fragment of the last response must follow. */
  inFragments = false;
  /** The revision up to which it is certain to have everything. */
  through: number;
  bookmarks = 0;

  constructor(
    readonly key: string,
    readonly end: string,
    readonly flags: number,
    start: number,
  ) {
    this.start = start;
    this.through = start - 1;
  }

  wants(modelEvent: ModelEvent): boolean {
    const filter = modelEvent.isDelete ? WatchFlag.NO_DELETE : WatchFlag.NO_PUT;
    return (
      modelEvent.revision >= this.start &&
      (this.flags & filter) === 0 &&
      isWithin(modelEvent.kv.key, this.key, this.end)
    );
  }
}

/**
 * A client of watches, for tests. It reads when the test says so, and compares what it reads with
 * the model, which is the world's list of everything that happened:
 *
 * - ordered and unique: the revisions of a watch ascend, and the sub revisions within each;
 * - complete: a watch misses no event between two that it got, or before a progress response;
 * - atomic: no revision is split over several responses, unless they are fragments of one;
 * - bookmarkable: a progress response for revision R comes after all events up to R;
 * - only compaction cancels a watch, and only one that is behind it.
 */
export class WatchClient implements WatchSink {
  readonly stream: WatchStream;
  readonly watches = new Map<number, ClientWatch>();
  /** The responses that were read, in order. */
  readonly read: WatchResponse[] = [];
  isPaused = false;
  private readonly queue: Buffer[] = [];
  private owesDrain = false;
  queuedBytes = 0;
  /** What the hub holds for this client. */
  heldBytes = 0;
  ended = false;

  constructor(
    private readonly world: WatchWorld,
    private readonly capacityBytes: number,
  ) {
    this.stream = world.hub.openStream(this);
  }

  /**
   * Opens a watch with an id that the client chooses, so that it can match the response. Returns
   * the id.
   */
  watch(key: string, end: string = ONE_KEY, options: WatchOptions = {}): number {
    const id = options.id ?? this.watches.size + 1;
    const startRevision = options.start ?? 0;
    const flags = options.flags ?? 0;
    const start = startRevision === 0 ? this.world.revision + 1 : startRevision;
    this.watches.set(id, new ClientWatch(key, end, flags, start));
    this.world.hub.create(this.stream, { key, end, startRevision, id, flags });
    return id;
  }

  cancel(id: number): void {
    this.world.hub.cancel(this.stream, id);
  }

  requestProgress(): void {
    this.world.hub.requestProgress(this.stream);
  }

  end(): void {
    this.ended = true;
    this.world.hub.close(this.stream);
  }

  /** Reads at most `count` of the responses that have arrived. */
  readSome(count = Number.POSITIVE_INFINITY): number {
    let n = 0;
    while (n < count && this.queue.length > 0) {
      const bytes = this.queue.shift()!;
      this.queuedBytes -= bytes.length;
      this.onResponse(decodeWatchResponse(bytes), bytes.length);
      n++;
      if (this.owesDrain && this.queuedBytes <= this.capacityBytes) {
        this.owesDrain = false;
        this.world.hub.onDrain(this.stream);
      }
    }
    return n;
  }

  /** The events of a watch as short texts: `5 put a=1`. */
  texts(id: number): string[] {
    return this.watches.get(id)!.got.map(textOf);
  }

  /**
   * Checks that each watch has all its events. The hub must be idle, and everything must have been
   * read.
   */
  assertComplete(): void {
    assert.equal(this.queue.length, 0, "everything was read");
    for (const watch of this.watches.values()) {
      if (!watch.canceled) this.assertThrough(watch, this.world.revision);
    }
  }

  sendInto<T>(size: number, encode: EncodeInto<T>, message: T): boolean {
    if (this.ended) return false;
    const bytes = Buffer.alloc(size);
    assert.equal(encode(message, bytes, 0), size, "a response is as long as its size says");
    return this.keep(bytes);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return !this.ended && this.keep(Buffer.concat(parts));
  }

  private keep(response: Buffer): boolean {
    this.queue.push(response);
    this.queuedBytes += response.length;
    if (this.queuedBytes <= this.capacityBytes) return true;
    this.owesDrain = true;
    return false;
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  hold(bytes: number): void {
    this.heldBytes += bytes;
  }

  private onResponse(response: WatchResponse, size: number): void {
    this.read.push(response);
    const id = Number(response.watchId);
    if (id === -1 && !response.created) return this.onBookmark([...this.watches.values()], response);
    const watch = this.watches.get(id);
    if (watch === undefined) return;
    if (response.created) {
      assert.equal(watch.created, false, "a watch is created once");
      assert.equal(response.events.length, 0);
      watch.created = !response.canceled;
    } else if (response.canceled) this.onCanceled(watch, response);
    else if (response.events.length > 0) this.onEvents(watch, response, size);
    else this.onBookmark([watch], response);
  }

  private onCanceled(watch: ClientWatch, response: WatchResponse): void {
    assert.equal(watch.inFragments, false, "no watch ends between fragments");
    watch.canceled = true;
    watch.compactRevision = response.compactRevision;
    if (response.compactRevision === 0) return;
    assert.equal(response.header?.revision, 0);
    const last = watch.got.at(-1)?.revision ?? 0;
    assert.ok(
      Math.max(last, watch.through) < response.compactRevision,
      "only who is behind compaction is cancelled",
    );
  }

  private onEvents(watch: ClientWatch, response: WatchResponse, size: number): void {
    assert.ok(watch.created, "created comes before events");
    assert.equal(watch.canceled, false, "nothing comes after the end of a watch");
    const before = watch.got.at(-1)?.revision ?? 0;
    const got = response.events.map((event) => this.modelEventOf(event, watch));
    const first = got[0]!.revision;
    assert.ok(watch.inFragments ? first >= before : first > before, "a revision comes whole and once");
    assert.ok(first > watch.through, "nothing comes that was promised to be over");
    watch.got.push(...got);
    watch.inFragments = response.fragment;
    assert.ok(
      size > 0 && got.at(-1)!.revision <= response.header!.revision,
      "no event is ahead of its header",
    );
    if (!response.fragment) this.assertThrough(watch, got.at(-1)!.revision);
  }

  private onBookmark(watches: readonly ClientWatch[], response: WatchResponse): void {
    const revision = response.header!.revision;
    for (const watch of watches) {
      if (!watch.created || watch.canceled) continue;
      assert.ok(revision >= watch.start - 1, "no progress is reported for a watch of the future");
      this.assertThrough(watch, revision);
      watch.through = revision;
      watch.bookmarks++;
    }
  }

  /**
   * Checks that the watch got exactly its events up to `revision`. For the compacted revision, only
   * the last change of each key is certain.
   */
  private assertThrough(watch: ClientWatch, revision: number): void {
    const { compactRevision } = this.world.store;
    const isCertain = (h: ModelEvent) => !h.isSuperseded || h.revision > compactRevision;
    const wanted = this.world.history.filter((h) => h.revision <= revision && watch.wants(h));
    assert.deepEqual(watch.got.filter(isCertain).map(textOf), wanted.filter(isCertain).map(textOf));
  }

  /** Also checks the previous value. */
  private modelEventOf(bytes: Uint8Array, watch: ClientWatch): ModelEvent {
    const event = decodeEvent(bytes);
    const kv = keyValueOf(event.kv!);
    const isDelete = event.type === 1;
    const modelEvent = this.world.history.find(
      (h) => h.revision === kv.mod && h.kv.key === kv.key && h.isDelete === isDelete,
    );
    assert.ok(modelEvent !== undefined, "what comes has happened");
    assert.deepEqual(kv, modelEvent.kv);
    const previous = event.prevKv === undefined ? undefined : keyValueOf(event.prevKv);
    const wanted = (watch.flags & WatchFlag.PREV_KV) === 0 ? undefined : modelEvent.previous;
    const isCompacted = modelEvent.revision - 1 < this.world.store.compactRevision;
    if (previous !== undefined || !isCompacted) assert.deepEqual(previous, wanted);
    return modelEvent;
  }
}

function textOf({ revision, isDelete, kv }: ModelEvent): string {
  return isDelete ? `${revision} delete ${kv.key}` : `${revision} put ${kv.key}=${kv.value}`;
}

type EncodedKeyValue = NonNullable<ReturnType<typeof decodeEvent>["kv"]>;

function keyValueOf(encoded: EncodedKeyValue): ModelKeyValue {
  const kv = encoded instanceof Uint8Array ? decodeKeyValue(encoded) : encoded;
  return {
    key: keyString(kv.key),
    create: kv.createRevision,
    mod: kv.modRevision,
    version: kv.version,
    value: keyString(kv.value),
  };
}

function isWithin(name: string, key: string, end: string): boolean {
  if (end === ONE_KEY) return name === key;
  return name >= key && (end === NO_END || name < end);
}
