/**
 * A world for tests of watches: the real store over a database in memory, the hub, and a model,
 * which is a list of everything that happened. Clients compare what they read with it.
 */

import assert from "node:assert/strict";
import { keyBytes, SeededRandom } from "@etcd-ts/base";
import { MvccStore, type Task } from "@etcd-ts/mvcc";
import { FakeBackend } from "@etcd-ts/mvcc/testing";
import { createDeleteRangeRequest, createPutRequest, createTxnRequest, type RequestOp } from "@etcd-ts/proto";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import type { WatchLimits } from "../watch/limits.ts";
import { WatchHub } from "../watch/watch-hub.ts";
import { NO_END, ONE_KEY } from "../watch/watcher.ts";
import { isWithin, WatchClient } from "./watch-client.ts";

export interface Pair {
  readonly key: string;
  readonly create: number;
  readonly mod: number;
  readonly version: number;
  readonly value: string;
}

/** A change in the model. */
export interface Happening {
  readonly revision: number;
  readonly isDelete: boolean;
  readonly pair: Pair;
  readonly previous: Pair | undefined;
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
  readonly requestBytesMax?: number;
}

export class WatchWorld {
  readonly random: SeededRandom;
  readonly backend: FakeBackend;
  readonly store: MvccStore;
  readonly hub: WatchHub;
  readonly history: Happening[] = [];
  nowMs = 0;
  /** Number of calls of `wake` since the last turn. */
  wakes = 0;
  /** Whether the last turn has asked for another one. */
  wantsTurn = false;
  private readonly live = new Map<string, Pair>();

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
      requestBytesMax: options.requestBytesMax ?? 1_572_864,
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
    this.hub.onPages();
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

  private happenPut(revision: number, key: string, value: string, before: ReadonlyMap<string, Pair>): void {
    const { create, version } = this.live.get(key) ?? { create: revision, version: 0 };
    const pair = { key, create, mod: revision, version: version + 1, value };
    this.live.set(key, pair);
    const previous = create === revision ? undefined : before.get(key);
    this.add({ revision, isDelete: false, pair, previous, isSuperseded: false });
  }

  private happenDelete(revision: number, key: string, previous: Pair | undefined): void {
    this.live.delete(key);
    const pair = { key, create: 0, mod: revision, version: 0, value: "" };
    this.add({ revision, isDelete: true, pair, previous, isSuperseded: false });
  }

  private add(happening: Happening): void {
    const { revision, pair } = happening;
    for (let i = this.history.length - 1; this.history[i]?.revision === revision; i--)
      if (this.history[i]!.pair.key === pair.key) this.history[i]!.isSuperseded = true;
    this.history.push(happening);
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
