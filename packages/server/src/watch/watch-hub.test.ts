import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes } from "@etcd-ts/base";
import type { WatchResponse } from "@etcd-ts/proto";
import { type WatchClient, WatchWorld } from "../testing/watch-world.ts";
import { NO_END, ONE_KEY, WatchFlag } from "./watcher.ts";

const last = <T>(items: readonly T[]): T => items.at(-1)!;

function shape(response: ReturnType<WatchWorld["client"]>["read"][number]): object {
  const { watchId, created, canceled, compactRevision, cancelReason, fragment, events } = response;
  return {
    revision: response.header?.revision,
    watchId: Number(watchId),
    ...(created ? { created } : {}),
    ...(canceled ? { canceled } : {}),
    ...(compactRevision === 0 ? {} : { compactRevision }),
    ...(cancelReason === "" ? {} : { cancelReason }),
    ...(fragment ? { fragment } : {}),
    ...(events.length === 0 ? {} : { events: events.length }),
  };
}

// Requests.

test("a watch gets its created response first, then one response per revision with that header", () => {
  const world = new WatchWorld();
  const client = world.client();
  client.watch("a", ONE_KEY, { id: 7 });
  world.put("a", "1");
  world.put("b", "1");
  world.delete("a");
  client.readSome();
  assert.deepEqual(client.read.map(shape), [
    { revision: 1, watchId: 7, created: true },
    { revision: 2, watchId: 7, events: 1 },
    { revision: 4, watchId: 7, events: 1 },
  ]);
  assert.deepEqual(client.texts(7), ["2 put a=1", "4 delete a"]);
});

test("watch IDs are assigned sequentially, skipping those that clients chose", () => {
  const world = new WatchWorld();
  const client = world.client();
  const spec = { key: "a", end: ONE_KEY, startRevision: 0, flags: 0 };
  for (const id of [1, 0, 0, 0]) world.hub.create(client.stream, { ...spec, id });
  world.hub.cancel(client.stream, 0);
  world.hub.create(client.stream, { ...spec, id: 0 });
  world.hub.create(client.stream, { ...spec, id: -5 });
  world.hub.create(client.stream, { ...spec, id: 2n ** 62n });
  client.readSome();
  const ids = client.read.map((response) => response.watchId);
  assert.deepEqual(ids, [1n, 0n, 2n, 3n, 0n, 4n, -5n, 2n ** 62n]);
});

test("a watch with a negative revision, an empty range or a duplicate ID is rejected", () => {
  const world = new WatchWorld();
  const client = world.client();
  const spec = { key: "b", end: ONE_KEY, startRevision: 0, id: 0, flags: 0 };
  world.hub.create(client.stream, { ...spec, startRevision: -1 });
  world.hub.create(client.stream, { ...spec, end: "a" });
  world.hub.create(client.stream, { ...spec, id: 3 });
  world.hub.create(client.stream, { ...spec, id: 3 });
  client.readSome();
  const rejected = { revision: 1, watchId: -1, created: true, canceled: true };
  assert.deepEqual(client.read.map(shape), [
    { ...rejected, cancelReason: "etcdserver: mvcc: required revision has been compacted" },
    { ...rejected, cancelReason: "mvcc: watcher range is empty" },
    { revision: 1, watchId: 3, created: true },
    { ...rejected, cancelReason: "mvcc: duplicate watch ID provided on the WatchStream" },
  ]);
  assert.equal(world.hub.watcherCount, 1);
});

test("a cancelled watch is silent and its id is free", () => {
  const world = new WatchWorld();
  const client = world.client();
  client.watch("a", ONE_KEY, { id: 1 });
  client.cancel(1);
  client.cancel(1);
  world.put("a");
  client.readSome();
  assert.deepEqual(client.read.map(shape), [
    { revision: 1, watchId: 1, created: true },
    { revision: 1, watchId: 1, canceled: true },
  ]);
  client.watches.clear();
  client.watch("a", ONE_KEY, { id: 1 });
  client.readSome();
  assert.deepEqual(shape(last(client.read)), { revision: 2, watchId: 1, created: true });
});

test("filters drop puts or deletes, and a response that they empty is not sent", () => {
  const world = new WatchWorld();
  const client = world.client();
  const puts = client.watch("a", NO_END, { flags: WatchFlag.NO_DELETE });
  const deletes = client.watch("a", NO_END, { flags: WatchFlag.NO_PUT });
  const nothing = client.watch("a", NO_END, { flags: WatchFlag.NO_PUT | WatchFlag.NO_DELETE });
  world.put("a", "1");
  world.apply([
    { kind: "put", key: "b", value: "1" },
    { kind: "delete", key: "a", end: ONE_KEY },
  ]);
  client.readSome();
  assert.deepEqual(client.texts(puts), ["2 put a=1", "3 put b=1"]);
  assert.deepEqual(client.texts(deletes), ["3 delete a"]);
  assert.deepEqual(client.texts(nothing), []);
});

test("a catching-up watch gets 1,000 revisions per response, each with the current revision", () => {
  const world = new WatchWorld();
  for (let n = 0; n < 1101; n++) world.put("h", `${n}`);
  const client = world.client();
  client.watch("h", ONE_KEY, { id: 1, start: 2 });
  world.settle();
  client.readSome();
  assert.deepEqual(client.read.map(shape), [
    { revision: 1102, watchId: 1, created: true },
    { revision: 1102, watchId: 1, events: 1000 },
    { revision: 1102, watchId: 1, events: 101 },
  ]);
  client.assertComplete();
});

test("watch fragments have the maximum size, and all but the last are flagged", () => {
  const world = new WatchWorld({ maxRequestBytes: -512 * 1024 + 250 });
  const client = world.client();
  client.watch("k", NO_END, { id: 1, flags: WatchFlag.FRAGMENT });
  client.watch("k", NO_END, { id: 2 });
  world.apply(["k1", "k2", "k3", "k4", "k5"].map((key) => ({ kind: "put", key, value: "x".repeat(70) })));
  client.readSome();
  const events = { revision: 2, watchId: 1 };
  const sent = client.read.slice(2).map(shape);
  assert.deepEqual(
    sent.filter((response) => "watchId" in response && response.watchId === 1),
    [
      { ...events, fragment: true, events: 2 },
      { ...events, fragment: true, events: 2 },
      { ...events, events: 1 },
    ],
  );
  assert.ok(sent.some((response) => "events" in response && response.events === 5));
  client.assertComplete();
});

// Progress.

test("idle watches get a progress notification once a period, and one period after events", () => {
  const world = new WatchWorld({ progressIntervalMs: 1000 });
  const client = world.client();
  const { progressPeriodMs } = client.stream;
  assert.ok(progressPeriodMs >= 1000 && progressPeriodMs <= 1100);
  client.watch("a", ONE_KEY, { id: 1, flags: WatchFlag.PROGRESS });
  client.watch("b", ONE_KEY, { id: 2, flags: WatchFlag.PROGRESS });
  client.watch("c", ONE_KEY, { id: 3 });
  client.watch("d", ONE_KEY, { id: 4, start: 1000, flags: WatchFlag.PROGRESS });
  client.readSome();
  assert.equal(world.hub.nextWakeMs(), progressPeriodMs);
  world.put("a");
  world.turn(progressPeriodMs);
  client.readSome();
  assert.deepEqual(client.read.slice(4).map(shape), [
    { revision: 2, watchId: 1, events: 1 },
    { revision: 2, watchId: 2 },
  ]);
  world.turn(progressPeriodMs);
  client.readSome();
  assert.deepEqual(client.read.slice(6).map(shape), [
    { revision: 2, watchId: 1 },
    { revision: 2, watchId: 2 },
  ]);
  world.turn(progressPeriodMs - 1);
  assert.equal(client.readSome(), 0);
});

test("progress intervals below 100 ms are raised, and a stream without progress watches has no timer", () => {
  const world = new WatchWorld({ progressIntervalMs: 1 });
  const client = world.client();
  assert.ok(client.stream.progressPeriodMs >= 100);
  assert.equal(world.hub.nextWakeMs(), Number.POSITIVE_INFINITY);
  client.watch("a", ONE_KEY, { id: 1, flags: WatchFlag.PROGRESS });
  client.cancel(1);
  world.turn(1000);
  assert.equal(world.hub.nextWakeMs(), Number.POSITIVE_INFINITY);
});

test("a progress request is served for all watches of the stream or not at all", () => {
  const world = new WatchWorld();
  const client = world.client();
  client.requestProgress();
  assert.equal(client.readSome(), 0, "nobody watches");
  client.watch("a", ONE_KEY, { id: 1 });
  client.requestProgress();
  client.readSome();
  assert.deepEqual(shape(last(client.read)), { revision: 1, watchId: -1 });
  client.watch("b", ONE_KEY, { id: 2, start: 2 });
  client.readSome();
  client.requestProgress();
  assert.equal(client.readSome(), 0, "one waits for the next revision");
  world.put("c");
  client.requestProgress();
  client.readSome();
  assert.deepEqual(shape(last(client.read)), { revision: 2, watchId: -1 });
});

test("requested progress comes directly after the first event of a watch that waited for it", () => {
  const world = new WatchWorld();
  const client = world.client();
  client.watch("a", ONE_KEY, { start: 2 });
  for (const revision of [2, 3]) {
    world.put("a");
    client.requestProgress();
    client.readSome();
    assert.deepEqual(shape(last(client.read)), { revision, watchId: -1 });
  }
});

test("a progress request does not scan the watches of the stream", (t) => {
  const world = new WatchWorld();
  const client = world.client();
  for (let id = 1; id <= 40; id++) client.watch("a", ONE_KEY, { id, start: id % 2 === 0 ? 2 ** 50 : 0 });
  const walk = t.mock.method(client.stream.watchers, "values");
  client.readSome();
  client.requestProgress();
  for (let id = 2; id <= 38; id += 2) client.cancel(id);
  client.readSome();
  client.requestProgress();
  assert.equal(client.readSome(), 0, "one still waits");
  client.cancel(40);
  client.readSome();
  client.requestProgress();
  client.readSome();
  assert.deepEqual(shape(last(client.read)), { revision: 1, watchId: -1 });
  assert.equal(walk.mock.callCount(), 0);
});

test("watchers of a large event share its memory, and each response has its own id", () => {
  const world = new WatchWorld();
  const [client, other] = [world.client(), world.client()];
  client.watch("a", ONE_KEY, { id: 7 });
  other.watch("a", NO_END, { id: 300, flags: WatchFlag.PREV_KV });
  const sent: Uint8Array[] = [];
  for (const sink of [client, other]) {
    const { sendParts } = sink;
    sink.sendParts = (parts) => sent.push(parts[1]!) > 0 && sendParts.call(sink, parts);
  }
  world.put("a", "v".repeat(600_000));
  for (const sink of [client, other]) sink.readSome();
  assert.deepEqual(
    [client.read, other.read].map((read) => shape(last(read))),
    [
      { revision: 2, watchId: 7, events: 1 },
      { revision: 2, watchId: 300, events: 1 },
    ],
  );
  assert.equal(sent[0], sent[1]);
});

test("the previous KeyValue is the one before the revision, even if that writes the key more than once", () => {
  const world = new WatchWorld();
  const client = world.client();
  client.watch("a", NO_END, { id: 1, flags: WatchFlag.PREV_KV });
  world.put("a", "old");
  const write = (key: string) => ({ kind: "put", key, value: "new" }) as const;
  const remove = (key: string) => ({ kind: "delete", key, end: ONE_KEY }) as const;
  world.apply([write("a"), remove("a"), write("b"), remove("b")]);
  world.apply([write("a")]);
  world.apply([remove("a"), write("a"), remove("a")]);
  world.settle();
  client.readSome();
  // The client compares its events with the model.
  client.assertComplete();
  client.watch("a", NO_END, { id: 2, flags: WatchFlag.PREV_KV, start: 2 });
  world.settle();
  client.readSome();
  client.assertComplete();
});

test("a record without a value, which a restore leaves to raise the revision, is no event", () => {
  const world = new WatchWorld();
  world.put("a", "1");
  world.backend.putRecord(world.revision, 1, false, new Uint8Array(0), 0, 0);
  world.put("b", "1");
  const client = world.client();
  client.watch("\0", NO_END, { id: 1, start: 2 });
  world.settle();
  client.readSome();
  assert.deepEqual(client.texts(1), ["2 put a=1", "3 put b=1"]);
});

// Clients that do not read.

test("a full stream queues no more events, and its watchers keep only their positions", () => {
  const world = new WatchWorld();
  const slow = world.client(0);
  slow.watch("a", ONE_KEY, { id: 1 });
  assert.ok(slow.isPaused, "no more requests are read");
  const queued = slow.queuedBytes;
  for (let n = 0; n < 100; n++) world.put("a", `${n}`);
  world.settle();
  assert.equal(slow.queuedBytes, queued);
  assert.equal(world.hub.slowWatcherCount, 1);
  slow.readSome();
  assert.ok(world.wakes > 0, "the drain asks for a turn");
  for (world.settle(); slow.readSome() > 0; world.settle());
  assert.equal(slow.isPaused, false);
  slow.assertComplete();
});

test("a slow stream delays no other", () => {
  const world = new WatchWorld();
  const slow = world.client(0);
  const quick = world.client();
  slow.watch("a", ONE_KEY, { id: 1 });
  quick.watch("a", ONE_KEY, { id: 1 });
  for (let n = 0; n < 10; n++) {
    world.put("a", `${n}`);
    quick.readSome();
    assert.equal(quick.texts(1).length, n + 1);
  }
});

/** Reads one response at a time until no more arrive. */
function readAll(world: WatchWorld, client: WatchClient): void {
  for (world.settle(); client.readSome(1) > 0; world.settle());
}

const bytesOf = ({ events }: WatchResponse): number => events.reduce((sum, event) => sum + event.length, 0);

test("catch-up responses are bounded in size, including previous values", () => {
  const world = new WatchWorld();
  for (let n = 0; n < 20; n++) world.put(`k${n}`, "x".repeat(300_000));
  for (let n = 0; n < 20; n++) world.delete(`k${n}`);
  const client = world.client();
  client.watch("k", NO_END, { id: 1, start: 2 });
  client.watch("k", NO_END, { id: 2, start: 22, flags: WatchFlag.PREV_KV });
  readAll(world, client);
  assert.ok(client.read.every((response) => bytesOf(response) < 400_000));
  client.assertComplete();
});

for (const flags of [0, WatchFlag.FRAGMENT]) {
  test(`a slow reader catches up in small responses, with flags ${flags}`, () => {
    const world = new WatchWorld();
    const slow = world.client(0);
    slow.watch("a", ONE_KEY, { id: 1, flags });
    for (let n = 0; n < 500; n++) world.put("a", "x".repeat(2000));
    readAll(world, slow);
    assert.ok(slow.read.every((response) => bytesOf(response) < 33_000));
    slow.assertComplete();
  });
}

test("a fast reader gets catch-up events in fragments of the maximum request size", () => {
  const world = new WatchWorld();
  for (let n = 0; n < 6; n++) world.put("a", "x".repeat(700_000));
  const client = world.client();
  client.watch("a", ONE_KEY, { id: 1, start: 2, flags: WatchFlag.FRAGMENT });
  readAll(world, client);
  const chunks = client.read.slice(1).map(({ fragment, events }) => [fragment, events.length]);
  assert.deepEqual(chunks, [
    [true, 2],
    [true, 2],
    [false, 2],
  ]);
});

test("catch-up fragments are throttled while much is queued for clients that do not read", () => {
  const world = new WatchWorld({ limits: { heldBytesHigh: 1000 } });
  const full = world.client(0);
  full.watch("z", ONE_KEY, { id: 1 });
  full.readSome();
  world.put("z", "x".repeat(2000));
  for (let n = 0; n < 6; n++) world.put("a", "x".repeat(700_000));
  const client = world.client(0);
  client.watch("a", ONE_KEY, { id: 1, start: 2, flags: WatchFlag.FRAGMENT });
  client.readSome();
  world.settle();
  assert.ok(client.queuedBytes < 1_000_000);
  readAll(world, client);
  client.assertComplete();
});

test("watches and their keys are accounted to their client until they are cancelled", () => {
  const client = new WatchWorld().client();
  const id = client.watch("k".repeat(10_000));
  assert.ok(client.heldBytes > 10_000);
  client.cancel(id);
  assert.equal(client.heldBytes, 0);
});

test("a closed watch stream leaks no state", () => {
  const world = new WatchWorld();
  const client = world.client(0);
  for (let n = 0; n < 10; n++) client.watch("a", n % 2 === 0 ? ONE_KEY : NO_END, { id: n + 1 });
  world.put("a");
  client.end();
  world.put("a");
  world.settle();
  assert.deepEqual([world.hub.watcherCount, world.hub.slowWatcherCount, world.hub.streamCount], [0, 0, 0]);
  world.hub.invariants();
});

test("a huge delete is delivered completely in slices, before later writes", () => {
  const world = new WatchWorld({ limits: { liveChangesMax: 10, turnBudgetRecords: 20 } });
  for (let n = 0; n < 100; n++) world.put(`k${n}`);
  const client = world.client();
  client.watch("k", NO_END, { id: 1, flags: WatchFlag.PREV_KV });
  client.readSome();
  world.delete("k", NO_END);
  world.put("k", "behind");
  assert.equal(client.readSome(), 0, "nothing within the apply");
  client.requestProgress();
  assert.equal(client.readSome(), 0, "no progress before the events");
  world.turn();
  assert.equal(client.readSome(), 0, "not all of it is read");
  world.settle();
  client.readSome();
  assert.equal(client.texts(1).length, 101);
  client.assertComplete();
});

test("events of many watched ranges are read a few per turn", () => {
  const world = new WatchWorld({ limits: { liveDeliveriesMax: 1, turnBudgetRecords: 1000 } });
  const client = world.client();
  const ranges = 10_000;
  for (let n = 0; n < ranges; n++) client.watch("k", `l${n}`, { id: n + 1 });
  client.readSome();
  for (let n = 0; n < 20; n++) world.put("k");
  client.readSome();
  let turns = 0;
  for (; client.queuedBytes === 0; turns++) world.turn();
  assert.ok(turns >= 15, `${turns} turns`);
  world.settle();
  client.readSome();
  client.assertComplete();
});

test("an unwatched change costs one lookup and is not encoded", () => {
  const world = new WatchWorld();
  world.client().watch("a", ONE_KEY, { id: 1 });
  const unread = (): never => {
    throw new Error("nobody asked for it");
  };
  world.hub.live.onChange(world.revision + 1, {
    length: 1,
    key: () => keyBytes("b"),
    isDelete: unread,
    isCreate: unread,
    keyValue: unread,
    previousKeyValue: unread,
  });
});
