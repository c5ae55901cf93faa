import assert from "node:assert/strict";
import { test } from "node:test";
import { createDeleteRangeRequest } from "@etcd-ts/proto";
import { FakeBackend } from "../testing/fake-backend.ts";
import { kvs, openStore, put, range, WHOLE } from "../testing/store-calls.ts";

const LONG_KEYS = Array.from({ length: 20 }, (_, i) => `${i}`.padEnd(30_000, "k"));

for (const what of ["range", "list"])
  test(`the deletion of a ${what} of long keys is sliced by their length`, () => {
    const store = openStore(new FakeBackend());
    for (const key of LONG_KEYS) put(store, key, "v");
    const task =
      what === "range" ? store.deleteRange(createDeleteRangeRequest(WHOLE)) : store.deleteKeys(LONG_KEYS);
    let slices = 1;
    while (task.run(100) === "more") slices++;
    assert.ok(slices >= LONG_KEYS.length, `${slices} slices`);
    assert.deepEqual(kvs(range(store, WHOLE)), []);
  });
