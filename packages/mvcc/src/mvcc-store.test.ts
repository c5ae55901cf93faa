import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom, utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeDeleteRangeResponse,
  decodeRangeResponse,
  decodeRangeStreamResponse,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from "@etcd-ts/proto";
import { MISS } from "@etcd-ts/storage";
import { FINISHED_COMPACTION, SCHEDULED_COMPACTION } from "./compaction/compaction.ts";
import { revisionKey } from "./records/key-value.ts";
import type { HashOutcome, LeaseAttachments } from "./state/store-types.ts";
import { FakeBackend } from "./testing/fake-backend.ts";
import {
  bytesOf,
  compact,
  hash,
  kvs,
  openStore,
  put,
  range,
  remove,
  restored,
  runAll,
  WHOLE,
} from "./testing/store-calls.ts";

test("hashes are those of upstream for the same history", () => {
  const store = openStore(new FakeBackend());
  assert.deepEqual(hash(store, 0), {
    hash: 1084519789,
    hashRevision: 1,
    compactRevision: -1,
    currentRevision: 1,
  });
  for (let i = 1; i <= 30; i++) put(store, `k${i}`, `v${i}`);
  remove(store, "k1");
  assert.deepEqual(hash(store, 0), {
    hash: 2570787601,
    hashRevision: 32,
    compactRevision: -1,
    currentRevision: 32,
  });
  assert.equal(hash(store, 33), "ErrGRPCFutureRev");
});

test("a compaction at 0 is possible once, and its hash is remembered", () => {
  const store = openStore(new FakeBackend());
  assert.equal(compact(store, -1), "ErrGRPCCompacted");
  assert.equal(compact(store, 0), undefined);
  assert.equal(compact(store, 0), "ErrGRPCCompacted");
  put(store, "a", "1");
  const ofZero = { hash: 1084519789, hashRevision: 0, compactRevision: -1, currentRevision: 2 };
  assert.deepEqual(hash(store, 0), ofZero);
  assert.deepEqual(hash(store, 2), { ...ofZero, hash: 2587454935, hashRevision: 2, compactRevision: 0 });
});

test("a compaction keeps a tombstone exactly at its revision until the next", () => {
  const backend = new FakeBackend();
  const store = openStore(backend);
  put(store, "a", "1");
  put(store, "b", "1");
  remove(store, "b");
  put(store, "a", "2");
  assert.equal(compact(store, 4), undefined);
  const kept = () => backend.records.map((record) => `${record.main}${record.tombstone ? "t" : ""}`);
  assert.deepEqual(kept(), ["2", "4t", "5"]);
  assert.equal(range(store, { ...WHOLE, revision: 4 }).count, 1);
  assert.equal(compact(store, 5), undefined);
  assert.deepEqual(kept(), ["5"]);
});

test("the revision never decreases after a compaction", () => {
  const backend = new FakeBackend();
  const store = openStore(backend);
  for (let i = 0; i < 5; i++) put(store, `k${i}`, "v");
  remove(store, "\0", "\0");
  put(store, "x", "1");
  remove(store, "x");
  compact(store, 9);
  assert.deepEqual(
    backend.records.map((record) => record.main),
    [9],
  );
  assert.equal(restored(backend).currentRevision, 9);
  assert.equal(put(restored(backend), "y", "1"), 10);
});

test("a compaction of long keys is sliced by their length", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 20; i++) put(store, "k".repeat(200_000), "v");
  assert.equal(store.compact(store.currentRevision), undefined);
  let slices = 0;
  for (; store.compaction !== undefined; slices++) store.compaction.run(100);
  assert.ok(slices >= 20, `${slices} slices`);
});

test("an interrupted compaction resumes, and records no hash", () => {
  const backend = new FakeBackend();
  const store = openStore(backend);
  for (let i = 0; i < 50; i++) put(store, `k${i % 7}`, `v${i}`);
  assert.equal(store.compact(40), undefined);
  store.compaction?.run(10);
  const again = restored(backend);
  assert.equal(again.compactRevision, 40);
  assert.equal(again.range(createRangeRequest({ ...WHOLE, revision: 39 })).run(1), "done");
  while (again.compaction !== undefined) again.compaction.run(10);
  assert.deepEqual(backend.get("meta", FINISHED_COMPACTION), revisionKey(40, 0, false));
  assert.equal((hash(again, 40) as HashOutcome).compactRevision, 40);
  again.invariants();
});

test("a record without a value raises the revision", () => {
  const backend = new FakeBackend();
  put(openStore(backend), "a", "1");
  backend.putRecord(1_000_000, 0, false, new Uint8Array(0), 0, 0);
  backend.put("meta", SCHEDULED_COMPACTION, revisionKey(1_000_000, 0, false));
  const store = restored(backend);
  assert.equal(store.currentRevision, 1_000_000);
  assert.equal(store.compactRevision, 1_000_000);
  while (store.compaction !== undefined) store.compaction.run(10);
  assert.deepEqual(kvs(range(store, WHOLE)), ["a=1"]);
  // Upstream treats the record as a key with an empty name: compactions keep it and hashes
  // include it.
  assert.equal(backend.records.length, 2);
  assert.equal(restored(backend).currentRevision, 1_000_000);
  assert.equal(put(store, "a", "2"), 1_000_001);
  // A second raise replaces it.
  backend.putRecord(2_000_000, 0, false, new Uint8Array(0), 0, 0);
  backend.put("meta", SCHEDULED_COMPACTION, revisionKey(2_000_000, 0, false));
  const again = restored(backend);
  while (again.compaction !== undefined) again.compaction.run(10);
  assert.equal(backend.records.length, 2);
});

test("a put attaches the key to a lease that was granted again, even if the key-value already has that lease", () => {
  const attached = new Set<string>();
  let isKnown = true;
  const store = openStore(new FakeBackend(), {
    exists: () => isKnown,
    attach: (id, key) => attached.add(`${id} ${utf8String(key)}`),
    detach: (id, key) => attached.delete(`${id} ${utf8String(key)}`),
  });
  store.putOne(utf8Bytes("a"), utf8Bytes("1"), 7n);
  assert.deepEqual([...attached], ["7 a"]);
  attached.clear();
  store.putOne(utf8Bytes("a"), utf8Bytes("2"), 7n);
  assert.deepEqual([...attached], ["7 a"]);
  // A put that keeps the lease of a key may find the lease gone.
  attached.clear();
  isKnown = false;
  const keep = createPutRequest({ key: utf8Bytes("a"), ignoreLease: true });
  runAll(store.put(keep));
  assert.equal(attached.size, 0);
});

test("at startup, only current key-values are attached to their leases", () => {
  const backend = new FakeBackend();
  const attached = new Map<string, bigint>();
  const leases: LeaseAttachments = {
    exists: (id) => id !== 9n,
    attach: (id, key) => attached.set(utf8String(key), id),
    detach: (_id, key) => attached.delete(utf8String(key)),
  };
  const store = openStore(backend, leases);
  store.putOne(utf8Bytes("a"), utf8Bytes("1"), 5n);
  store.putOne(utf8Bytes("b"), utf8Bytes("1"), -6n);
  store.putOne(utf8Bytes("c"), utf8Bytes("1"), 7n);
  store.putOne(utf8Bytes("c"), utf8Bytes("2"), 0n);
  store.putOne(utf8Bytes("d"), utf8Bytes("1"), 7n);
  remove(store, "d");
  assert.equal(store.putOne(utf8Bytes("e"), utf8Bytes("1"), 9n), 0);
  const expected = new Map([
    ["a", 5n],
    ["b", -6n],
  ]);
  assert.deepEqual(attached, expected);
  attached.clear();
  restored(backend, leases);
  assert.deepEqual(attached, expected);
});

test("readers see all keys until a large delete completes", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 1000; i++) put(store, `k${i}`, "v");
  const before = store.currentRevision;
  const task = store.deleteRange(createDeleteRangeRequest({ ...WHOLE, prevKv: true }));
  let slices = 0;
  while (task.run(60) !== "done") {
    slices++;
    store.reclaim();
    assert.equal(store.currentRevision, before);
    assert.equal(range(store, { ...WHOLE, countOnly: true }).count, 1000);
    assert.deepEqual(kvs(range(store, { ...WHOLE, limit: 2 })), ["k0=v", "k1=v"]);
  }
  assert.ok(slices > 20);
  assert.equal(task.revision, before + 1);
  const response = decodeDeleteRangeResponse(bytesOf(task.outcome?.response));
  assert.equal(response.deleted, 1000);
  assert.equal(response.prevKvs.length, 1000);
  assert.equal(range(store, WHOLE).count, 0);
  assert.equal(range(store, { ...WHOLE, revision: before }).count, 1000);
  store.invariants();
});

test("a range in slices shows one revision, and a compaction waits for it", () => {
  const store = openStore(new FakeBackend(new SeededRandom(1)));
  for (let i = 0; i < 500; i++) put(store, `k${i}`, "old");
  const task = store.range(createRangeRequest(WHOLE));
  assert.equal(task.run(10), "more");
  for (let i = 0; i < 500; i += 2) put(store, `k${i}`, "new");
  remove(store, "k1");
  store.reclaim();
  assert.equal(store.compact(store.currentRevision), undefined);
  assert.equal(store.compaction?.run(1000), "more");
  runAll(task, 10);
  const whole = bytesOf(task.outcome?.response);
  assert.deepEqual(Buffer.concat(task.outcome?.response?.chunks?.() ?? []), Buffer.from(whole));
  const response = decodeRangeResponse(whole);
  assert.equal(response.header?.revision, 501);
  assert.equal(response.count, 500);
  assert.ok(kvs(response).every((kv) => kv.endsWith("=old")));
  while (store.compaction !== undefined) store.compaction.run(1000);
  store.invariants();
});

test("paginated ranges at a pinned revision have the right count during writes", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 300; i++) put(store, `k${String(i).padStart(3, "0")}`, "v");
  const revision = store.currentRevision;
  let key = WHOLE.key;
  const seen: string[] = [];
  for (let page = 0; ; page++) {
    const response = range(store, { key, rangeEnd: WHOLE.rangeEnd, limit: 25, revision });
    assert.equal(response.count, 300 - seen.length);
    seen.push(...kvs(response));
    if (!response.more) break;
    key = utf8Bytes(`${(seen.at(-1) as string).slice(0, 4)}\0`);
    put(store, `k${page}-new`, "v");
    remove(store, `k${String(page * 9).padStart(3, "0")}`);
  }
  assert.equal(seen.length, 300);
});

test("a count inside a txn is not cached as the count of the txn's revision", () => {
  const store = openStore(new FakeBackend());
  for (const key of ["a", "b", "c"]) put(store, key, "1");
  const page = createRangeRequest({ ...WHOLE, limit: 1 });
  const later = createPutRequest({ key: utf8Bytes("d"), value: utf8Bytes("1") });
  const first = createPutRequest({ key: utf8Bytes("a"), value: utf8Bytes("2") });
  const txn = createTxnRequest({
    success: [
      { case: "requestPut", value: first },
      { case: "requestRange", value: page },
      { case: "requestPut", value: later },
    ],
  });
  runAll(store.txn(txn));
  const { count } = range(store, {
    key: utf8Bytes("a\0"),
    rangeEnd: WHOLE.rangeEnd,
    revision: store.currentRevision,
  });
  assert.equal(count, 3);
});

test("a key with very many revisions is read, put and compacted like any other", () => {
  const backend = new FakeBackend();
  const store = openStore(backend);
  for (let i = 0; i < 5000; i++) put(store, "k", `v${i}`);
  assert.deepEqual(kvs(range(store, { key: utf8Bytes("k"), revision: 1234 })), ["k=v1232"]);
  compact(store, 4990);
  assert.equal(backend.records.length, 12);
  assert.deepEqual(kvs(range(store, { key: utf8Bytes("k"), revision: 4990 })), ["k=v4988"]);
  assert.deepEqual(kvs(range(store, { key: utf8Bytes("k") })), ["k=v4999"]);
  assert.equal(put(store, "k", "x"), 5002);
});

test("a stored record that is not a key-value fails startup with a clear error", () => {
  const backend = new FakeBackend();
  backend.putRecord(2, 0, false, utf8Bytes("junk"), 0, 4);
  assert.throws(() => restored(backend), /the record of revision 2\.0 .* no key-value pair/);
});

test("a slice of a range is bounded in bytes as well as in keys", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 20; i++) put(store, `large${10 + i}`, "x".repeat(400_000));
  const task = store.range(createRangeRequest(WHOLE));
  assert.ok(runAll(task, 500).length >= 3);
  const response = task.outcome?.response;
  assert.equal(decodeRangeResponse(bytesOf(response)).kvs.length, 20);
  assert.deepEqual(Buffer.concat(response?.chunks?.() ?? []), Buffer.from(bytesOf(response)));
});

test("a sort slice compares few long values with a common prefix", () => {
  const store = openStore(new FakeBackend());
  const ends = ["2", "", "1", "22", "12"];
  for (let i = 0; i < 40; i++) put(store, `k${i}`, "v".repeat(8192 * 50) + ends[i % 5]);
  const task = store.range(createRangeRequest({ ...WHOLE, sortTarget: SortTarget.VALUE }));
  const slices = runAll(task, 1000).length;
  // To load and to return them takes 27 slices.
  assert.ok(slices >= 80, `${slices} slices`);
  const sorted = kvs(decodeRangeResponse(bytesOf(task.outcome?.response)));
  const order = sorted.map((kv) => kv.replace(/.*v/, ""));
  assert.deepEqual(
    order,
    ["", "1", "12", "2", "22"].flatMap((end) => Array(8).fill(end)),
  );
});

test("a sorted range with limit 1 retains no other keys", () => {
  const store = openStore(new FakeBackend());
  for (const key of ["c", "a", "d", "b"]) put(store, key, "v");
  put(store, "a", "v");
  for (let i = 0; i < 1000; i++) put(store, `x${i}`, "v");
  for (const [sortTarget, sortOrder, first] of [
    [SortTarget.CREATE, SortOrder.ASCEND, "c=v"],
    [SortTarget.CREATE, SortOrder.DESCEND, "x999=v"],
    [SortTarget.MOD, SortOrder.ASCEND, "c=v"],
    [SortTarget.VERSION, SortOrder.DESCEND, "a=v"],
    [SortTarget.VERSION, SortOrder.ASCEND, "b=v"],
    [SortTarget.KEY, SortOrder.DESCEND, "x999=v"],
  ] as const) {
    const task = store.range(createRangeRequest({ ...WHOLE, sortTarget, sortOrder, limit: 1 }));
    while (task.run(100) !== "done") assert.ok(task.heldBytes < 5000);
    const response = decodeRangeResponse(bytesOf(task.outcome?.response));
    assert.deepEqual([kvs(response), response.more, Number(response.count)], [[first], true, 1004]);
  }
});

test("a range stream not sorted by key has each key once", () => {
  const store = openStore(new FakeBackend());
  for (let i = 1; i <= 12; i++) put(store, `k${10 + i}`, `v${10 + ((i * 7) % 13)}`);
  const task = store.rangeStream(createRangeRequest({ ...WHOLE, sortTarget: SortTarget.VALUE }), 1_000_000);
  runAll(task);
  assert.equal(task.ended, true);
  const chunk = decodeRangeStreamResponse(bytesOf(task.outcome?.response)).rangeResponse;
  const values = kvs(chunk as RangeResponse).map((kv) => kv.replace(/.*v/, ""));
  assert.deepEqual(
    values,
    Array.from({ length: 12 }, (_, i) => `${11 + i}`),
  );
});

test("a compaction that is requested while a hash is computed does not change it", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 20; i++) put(store, "k", `v${i}`);
  const expected = hash(store, 0);
  const task = store.hashKv(0);
  assert.equal(task.run(5), "more");
  assert.equal(store.compact(15), undefined);
  assert.equal(store.compaction?.run(1000), "more");
  runAll(task, 5);
  assert.deepEqual(task.outcome, { error: undefined, result: expected });
  assert.equal(store.compaction?.run(1000), "done");
});

test("a hash visits few large values in a slice", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 20; i++) put(store, `k${i}`, "v".repeat(100_000));
  const task = store.hashKv(0);
  let slices = 1;
  while (task.run(1000) === "more") slices++;
  assert.ok(slices >= 10);
  assert.deepEqual(task.outcome, { error: undefined, result: hash(store, 0) });
});

for (const sortTarget of [SortTarget.KEY, SortTarget.VALUE])
  test(`a range sorted by ${sortTarget} does not wait for many large values at once`, () => {
    const backend = new FakeBackend();
    const store = openStore(backend);
    for (let i = 0; i < 60; i++) put(store, `k${i}`, "v".repeat(400_000));
    const revision = store.currentRevision;
    for (let i = 0; i < 60; i++) put(store, `k${i}`, "new");
    const fetched = new Set<number>();
    const missing = new Set<number>();
    const record = backend.record.bind(backend);
    backend.record = (main, sub, tombstone) => {
      if (fetched.has(main)) return record(main, sub, tombstone);
      missing.add(main);
      return MISS;
    };
    const request = createRangeRequest({
      key: utf8Bytes("k"),
      rangeEnd: utf8Bytes("l"),
      revision,
      sortTarget,
    });
    const task = store.range(request);
    const counts: number[] = [];
    while (task.run(2000) !== "done") {
      counts.push(missing.size);
      for (const main of missing) fetched.add(main);
      missing.clear();
    }
    assert.ok(task.readBytes > 60 * 400_000);
    assert.ok(Math.max(...counts) < 10, String(counts));
  });
