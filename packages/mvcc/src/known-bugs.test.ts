/** Scenarios in which upstream's store once had a bug. The numbers are those of its issues. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  decodeTxnResponse,
  type TxnRequest,
} from "@etcd-ts/proto";
import type { MvccStore } from "./mvcc-store.ts";
import { FakeBackend } from "./testing/fake-backend.ts";
import {
  bytesOf,
  compact,
  hash,
  kvs,
  openStore,
  put,
  remove,
  restored,
  runAll,
} from "./testing/store-calls.ts";

test("17780: the revision survives a compaction by an older release that removed all its records", () => {
  const backend = new FakeBackend();
  const store = openStore(backend);
  for (const key of ["a", "b", "c"]) put(store, key, "1");
  remove(store, "b", "\0");
  compact(store, 5);
  // Upstream also dropped tombstones at the compacted revision.
  for (const { main, sub, tombstone } of backend.records.slice(1)) backend.deleteRecord(main, sub, tombstone);
  assert.deepEqual(
    backend.records.map(({ main }) => main),
    [2],
  );
  assert.equal(restored(backend).currentRevision, 5);
});

const COMPACTED = 12;
const NEWEST = 21;

/**
 * Replays the log up to a compaction, and runs this many slices of its removal. That is where
 * members can differ.
 */
function memberWith(slices: number): MvccStore {
  const store = openStore(new FakeBackend());
  for (let revision = 2; revision <= NEWEST; revision++) put(store, `k${revision % 3}`, `${revision}`);
  assert.equal(store.compact(COMPACTED), undefined);
  for (let slice = 0; slice < slices; slice++) store.compaction?.run(2);
  return store;
}

function txnReading(revision: number): TxnRequest {
  const range = createRangeRequest({ key: utf8Bytes("k"), rangeEnd: utf8Bytes("l"), revision });
  const value = createPutRequest({ key: utf8Bytes("other"), value: utf8Bytes("1") });
  return createTxnRequest({
    success: [
      { case: "requestPut", value },
      { case: "requestRange", value: range },
    ],
  });
}

/** The removal continues between the slices of the txn, as far as it may. */
function apply(store: MvccStore, request: TxnRequest): string {
  const task = store.txn(request);
  while (task.run(1) !== "done") store.compaction?.run(2);
  if (task.outcome?.error !== undefined) return task.outcome.error;
  const response = decodeTxnResponse(bytesOf(task.outcome?.response)).responses[1];
  assert.ok(response?.case === "responseRange");
  return kvs(response.value).join();
}

test("18667: a txn reads an old revision identically at any stage of a compaction", () => {
  const members = [0, 1, 4, 100].map(memberWith);
  assert.equal(members.at(-1)?.compaction, undefined);
  for (let revision = 1; revision <= NEWEST; revision++) {
    const responses = members.map((store) => apply(store, txnReading(revision)));
    const expected = revision < COMPACTED ? "ErrGRPCCompacted" : valuesAt(revision);
    assert.deepEqual(new Set(responses), new Set([expected]), `revision ${revision}`);
  }
  const hashes = members.map((store) => hash(store, 0));
  for (const other of hashes) assert.deepEqual(other, hashes[0]);
});

/** Each of the three keys was put at every third revision. */
function valuesAt(revision: number): string {
  const newest = [0, 1, 2].map((key) => revision - ((revision - key) % 3));
  return newest.map((value, key) => `k${key}=${value}`).join();
}

test("15919: the hash is the same at every step of a compaction, also after a restart", () => {
  for (const deletedFrom of ["a", "c"]) {
    const backend = new FakeBackend();
    const store = openStore(backend);
    for (const key of "abcabc") put(store, key, "1");
    remove(store, "b");
    put(store, "c", "2");
    remove(store, deletedFrom, "\0");
    store.compact(9);
    const first = store.hashKv(0);
    runAll(first);
    assert.ok(first.outcome !== undefined && first.outcome.error === undefined);
    while (store.compaction !== undefined) {
      store.compaction.run(1);
      assert.deepEqual(hash(store, 0), first.outcome.result);
      const hasher = restored(backend).recordHasher();
      backend.current().scanRecords(0, 0, Infinity, hasher.add);
      assert.equal(hasher.value, first.outcome.result.hash);
    }
  }
});
