import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createCompare,
  createDeleteRangeRequest,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  type RequestOp,
} from "@etcd-ts/proto";
import type { StoreState } from "../state/store-state.ts";
import { FakeBackend } from "../testing/fake-backend.ts";
import { kvs, openStore, put, range, runAll, WHOLE } from "../testing/store-calls.ts";

test("all comparisons of a txn share the budget of a slice", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 100; i++) put(store, `k${i}`, "v");
  const compare = Array(5).fill(createCompare({ ...WHOLE, targetUnion: "version", version: 1 }));
  const value = createTxnRequest({ compare });
  const txn = createTxnRequest({ compare, success: Array(5).fill({ case: "requestTxn", value }) });
  for (const task of [store.txn(txn), store.readTxn(txn)]) {
    let slices = 1;
    while (task.run(12) === "more") slices++;
    assert.ok(slices >= 30, `${slices} slices`);
  }
});

test("a txn without a waiting client applies its writes and skips its ranges", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 100; i++) put(store, `k${i}`, "v");
  const value = createRangeRequest(WHOLE);
  const success: RequestOp[] = [
    { case: "requestRange", value },
    { case: "requestPut", value: createPutRequest({ key: utf8Bytes("new"), value: utf8Bytes("v") }) },
  ];
  assert.equal(store.txn(createTxnRequest({ success }), () => false).run(10), "done");
  assert.deepEqual(kvs(range(store, { key: utf8Bytes("new") })), ["new=v"]);
});

test("a txn with an oversized response stops reading, but applies its writes", () => {
  const store = openStore(new FakeBackend());
  for (let i = 0; i < 100; i++) put(store, `k${i}`, "v".repeat(1000));
  const ranges = Array(50).fill({ case: "requestRange", value: createRangeRequest(WHOLE) });
  const remove = createDeleteRangeRequest({ ...WHOLE, prevKv: true });
  const success: RequestOp[] = [...ranges, { case: "requestDeleteRange", value: remove }];
  let longest = 0;
  const task = store.txn(createTxnRequest({ success }), (bytes) => {
    longest = bytes;
    return bytes < 250_000;
  });
  runAll(task, 30);
  assert.ok(longest < 300_000, `${longest} bytes`);
  assert.ok(task.outcome!.response!.size < 100);
  assert.deepEqual(kvs(range(store, WHOLE)), []);
});

test("each slice of a txn copies what it has read, so that the last one has little to copy", () => {
  const store = openStore(new FakeBackend());
  put(store, "k", "v".repeat(100_000));
  const get = { case: "requestRange" as const, value: createRangeRequest({ key: utf8Bytes("k") }) };
  const write: RequestOp = { case: "requestPut", value: createPutRequest({ key: utf8Bytes("l") }) };
  const task = store.txn(createTxnRequest({ success: [write, ...Array(50).fill(get)] }));
  runAll(task, 500);
  const { arena } = (store as unknown as { state: StoreState }).state.index;
  const bytes = arena.bytes.bind(arena);
  let copied = 0;
  arena.bytes = (reference) => {
    copied++;
    return bytes(reference);
  };
  assert.ok(task.outcome!.response!.chunks!()!.length > 50);
  assert.ok(copied < 10, `${copied} of 50 key-values`);
});

test("values that a keys-only range reads at an old revision count toward the budget of a slice", () => {
  const store = openStore(new FakeBackend());
  for (const value of ["v".repeat(100_000), ""]) for (let i = 0; i < 20; i++) put(store, `k${i}`, value);
  const task = store.range(createRangeRequest({ ...WHOLE, keysOnly: true, revision: 21 }));
  let slices = 1;
  while (task.run(90) === "more") slices++;
  assert.ok(slices >= 20, `${slices} slices`);
});

test("a slice runs fewer operations of a large txn than it would visit keys", () => {
  const store = openStore(new FakeBackend());
  const get = { case: "requestRange", value: createRangeRequest({ key: utf8Bytes("k") }) };
  const slicesOf = (gets: number) => {
    const task = store.txn(createTxnRequest({ success: Array(gets).fill(get) }));
    let slices = 1;
    while (task.run(2000) === "more") slices++;
    return slices;
  };
  assert.deepEqual([slicesOf(128), slicesOf(10_000)], [1, 45]);
});

test("the small responses of a txn share chunks, and a large one keeps its own", () => {
  const store = openStore(new FakeBackend());
  put(store, "small", "v");
  put(store, "large", "v".repeat(10_000));
  const get = (key: string) => ({ case: "requestRange", value: createRangeRequest({ key: utf8Bytes(key) }) });
  const small = Array(500).fill(get("small"));
  const task = store.txn(createTxnRequest({ success: [...small, get("large"), ...small] }));
  while (task.run(2000) === "more");
  const response = task.outcome!.response!;
  const whole = Buffer.alloc(response.size);
  response.writeTo(whole, 0);
  const chunks = response.chunks!();
  assert.ok(chunks.length < 10, `${chunks.length} chunks`);
  assert.deepEqual(Buffer.concat(chunks), whole);
});
