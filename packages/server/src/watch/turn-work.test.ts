/**
 * The work of one turn does not grow with the number of watchers, or with the size of a revision.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { WatchWorld } from "../testing/watch-world.ts";
import { EventBatch } from "./event-batch.ts";
import { DEFAULT_WATCH_LIMITS } from "./limits.ts";
import { WatchEvent } from "./watch-event.ts";
import { NO_END, ONE_KEY, WatchFlag } from "./watcher.ts";
import { WatcherIndex } from "./watcher-index.ts";
import { WatcherSet } from "./watcher-set.ts";

/** Counts how often a property of the objects is read. */
function countReads(objects: Iterable<object>, name: string): { count: number } {
  const reads = { count: 0 };
  for (const object of objects) {
    let value = Reflect.get(object, name);
    const get = () => {
      reads.count++;
      return value;
    };
    Object.defineProperty(object, name, { get, set: (next) => (value = next) });
  }
  return reads;
}

/** The largest increase of a count during the write, or in one of the turns that follow it. */
function largestStep(world: WatchWorld, count: () => number, write: () => void): number {
  let before = count();
  write();
  let largest = count() - before;
  for (let more = true; more; ) {
    before = count();
    more = world.turn();
    largest = Math.max(largest, count() - before);
  }
  return largest;
}

test("a turn visits only a slice of the watchers of one key", () => {
  const world = new WatchWorld({ limits: { turnBudgetRecords: 20, liveDeliveriesMax: 10 } });
  const client = world.client();
  for (let i = 0; i < 1000; i++) client.watch("a");
  const visits = countReads(client.stream.watchers.values(), "following");
  const puts = ["a", "b"].map((key) => ({ kind: "put" as const, key, value: "" }));
  assert.ok(
    largestStep(
      world,
      () => visits.count,
      () => world.apply(puts),
    ) <= 20,
  );
  client.readSome();
  client.assertComplete();
});

test("a sliced delivery continues after the watcher at which it paused is canceled", () => {
  const world = new WatchWorld({ limits: { turnBudgetRecords: 3, liveDeliveriesMax: 1 } });
  const client = world.client();
  for (let i = 0; i < 10; i++) client.watch("a");
  world.put("a");
  for (let id = 8; world.turn(); id -= 4) client.cancel(id);
  client.readSome();
  for (const id of [1, 2, 3, 5, 6, 7, 9, 10]) assert.deepEqual(client.texts(id), ["2 put a="]);
});

test("events that filters discard count toward the work of a turn", () => {
  const world = new WatchWorld({ limits: { turnBudgetRecords: 100 } });
  world.apply(Array.from({ length: 640 }, (_, i) => ({ kind: "put", key: `a${i}`, value: "" })));
  const client = world.client();
  for (let i = 0; i < 100; i++) client.watch("a", NO_END, { flags: WatchFlag.NO_DELETE });
  const watchers = [...client.stream.watchers.values()];
  const served = () => watchers.filter(({ next }) => next > 3).length;
  assert.ok(largestStep(world, served, () => world.delete("a", NO_END)) <= 10);
  assert.equal(served(), 100);
});

test("a large value or previous value goes to only a few watchers in a turn", () => {
  const world = new WatchWorld();
  const client = world.client();
  for (let i = 0; i < 64; i++) client.watch("a", ONE_KEY, { flags: WatchFlag.PREV_KV });
  for (const write of [() => world.put("a", "x".repeat(400_000)), () => world.delete("a")])
    assert.ok(largestStep(world, () => world.hub.eventsSent, write) <= 21);
  assert.equal(world.hub.eventsSent, 128);
});

for (const source of ["log", "database"])
  test(`long keys in the ${source} count toward the work of a turn`, (t) => {
    const liveChangesMax = source === "log" ? 100 : 1;
    const world = new WatchWorld({
      limits: { turnBudgetRecords: 100, liveDeliveriesMax: 0, liveChangesMax },
    });
    const client = world.client();
    client.watch("a");
    const keys = ["a", ...Array.from({ length: 20 }, (_, i) => `${i}`.padEnd(50 * 1024, "k"))];
    world.apply(keys.map((key) => ({ kind: "put", key, value: "" })));
    const { mock } = t.mock.method(WatcherIndex.prototype, "find");
    assert.equal(
      largestStep(
        world,
        () => mock.callCount(),
        () => {},
      ),
      3,
    );
    client.readSome();
    client.assertComplete();
  });

test("a large revision is not listed once for each range that watches it", (t) => {
  const world = new WatchWorld({ limits: { liveChangesMax: 1, batchBytesMax: 100, turnBudgetRecords: 50 } });
  const client = world.client();
  const link = t.mock.method(WatcherSet.prototype, "link");
  for (let i = 0; i < 10; i++)
    client.watch(`k${100 + 3 * i}`, `k${200 - 3 * i}`, { flags: WatchFlag.PREV_KV });
  client.watch("k150");
  const sets = link.mock.calls.map((call) => call.this).filter((set) => set instanceof WatcherSet);
  let listedMax = 0;
  // The keys are out of order, so that the events of a range are not adjacent.
  world.apply(
    Array.from({ length: 100 }, (_, i) => ({ kind: "put", key: `k${100 + ((i * 37) % 100)}`, value: "" })),
  );
  world.delete("k", NO_END);
  while (world.turn()) {
    const listed = sets.reduce((sum, { events }) => sum + (events?.length ?? 0), 0);
    listedMax = Math.max(listedMax, listed);
  }
  assert.ok(listedMax > 0 && listedMax <= 11 * 16 + 100, `${listedMax} events were listed`);
  client.readSome();
  client.assertComplete();
});

test("a progress tick notifies only a slice of a stream's watchers in a turn", () => {
  const world = new WatchWorld({ progressIntervalMs: 100, limits: { turnBudgetRecords: 10 } });
  const client = world.client();
  for (let i = 0; i < 95; i++) client.watch("a", ONE_KEY, { flags: WatchFlag.PROGRESS });
  client.readSome();
  const responses = () => {
    client.readSome();
    return client.read.length;
  };
  assert.equal(
    largestStep(world, responses, () => world.turn(120)),
    10,
  );
  for (const { bookmarks } of client.watches.values()) assert.equal(bookmarks, 1);
});

for (const liveChangesMax of [10, 0]) {
  const source = liveChangesMax > 0 ? "the log" : "the database";
  test(`an event from ${source} is matched with only a slice of its ranges in a turn`, (t) => {
    const world = new WatchWorld({ limits: { turnBudgetRecords: 100, liveChangesMax } });
    const client = world.client();
    const link = t.mock.method(WatcherSet.prototype, "link");
    client.watch("k");
    for (let i = 0; i < 2500; i++) client.watch(`a${i % 50}`, `z${i}`);
    const sets = link.mock.calls.map((call) => call.this).filter((set) => set instanceof WatcherSet);
    const matched = () => sets.filter(({ events }) => events !== undefined).length;
    assert.equal(
      largestStep(world, matched, () => world.put("k")),
      1024,
    );

    // The search continues although the range at which it paused is gone.
    world.put("k");
    world.turn();
    for (const { events, head } of sets) if (events !== undefined) client.cancel(Number(head!.id));
    world.settle();
    client.readSome();
    client.assertComplete();
  });
}

test("the response to a large revision is built over many turns", (t) => {
  const limits = { liveChangesMax: 1, turnBudgetRecords: 20, batchBytesMax: 20_000 };
  const world = new WatchWorld({ limits, maxRequestBytes: 0 });
  for (let i = 0; i < 2000; i++) world.put(`k${i}`, "v".repeat(400));
  const client = world.client();
  const { PREV_KV, FRAGMENT, NO_PUT } = WatchFlag;
  for (const flags of [0, PREV_KV, PREV_KV | FRAGMENT, NO_PUT]) client.watch("k", NO_END, { flags });
  const { mock } = t.mock.method(WatchEvent.prototype, "bytes");
  const operations = [
    { kind: "delete", key: "k", end: "l" },
    { kind: "put", key: "z", value: "" },
  ] as const;
  const visits = largestStep(
    world,
    () => mock.callCount(),
    () => world.apply(operations),
  );
  assert.ok(visits < 2000, `${visits} visits of events`);
  assert.equal(world.hub.eventsSent, 4 * 2001 - 1);
  client.readSome();
  client.assertComplete();
  assert.ok(client.read.some(({ fragment }) => fragment));
});

test("large previous values of one revision are copied a few in a turn", (t) => {
  const world = new WatchWorld({ limits: { liveBytesMax: 100_000, turnBudgetRecords: 30 } });
  for (let i = 0; i < 30; i++) world.put(`k${i}`, "v".repeat(70_000));
  const client = world.client();
  client.watch("k", NO_END, { flags: WatchFlag.PREV_KV });
  const { mock } = t.mock.method(WatchEvent.prototype, "setPrevious");
  assert.ok(
    largestStep(
      world,
      () => mock.callCount(),
      () => world.delete("k", NO_END),
    ) <= 2,
  );
  client.readSome();
  client.assertComplete();
});

test("a compaction cancels only a slice of the watchers in a turn", () => {
  const world = new WatchWorld({ limits: { turnBudgetRecords: 10 } });
  for (let i = 0; i < 5; i++) world.put("a");
  const client = world.client();
  for (let i = 0; i < 95; i++) client.watch("a", ONE_KEY, { start: 2 });
  const survivor = client.watch("a", ONE_KEY, { start: 6 });
  const canceled = () => {
    client.readSome();
    return client.read.filter(({ canceled }) => canceled).length;
  };
  assert.equal(
    largestStep(world, canceled, () => world.compact(5)),
    10,
  );
  assert.equal(canceled(), 95);
  assert.deepEqual(client.texts(survivor), ["6 put a="]);
});

test("a watcher that was slow once reads ever larger batches while its stream accepts them", () => {
  const batch = new EventBatch(
    { ...DEFAULT_WATCH_LIMITS, slowBatchBytesMax: 1000, batchBytesMax: 8000 },
    true,
  );
  const watcherSet = new WatcherSet();
  const counts = Array.from({ length: 5 }, () => {
    let count = 0;
    while (!batch.isFull)
      batch.add([watcherSet], new WatchEvent(++count, "a", false, true, new Uint8Array(1000)));
    batch.dropLast();
    return count;
  });
  assert.deepEqual(counts, [1, 2, 4, 8, 8]);
});
