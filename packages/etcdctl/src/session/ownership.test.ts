import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "@etcd-ts/client";
import type { Method } from "@etcd-ts/proto";
import { whileOwning } from "./ownership.ts";

test("a lost lease is reported at once, without trying to delete its key", async () => {
  const calls: string[] = [];
  const client = {
    unary: async () => ({ id: 1n, ttl: 3 }),
    invoke: async () => ({ ttl: 0 }),
    persist: ({ name }: Method) => new Promise(() => calls.push(name)),
  } as unknown as Client;
  const claim = { name: new Uint8Array(), value: new Uint8Array(), ttlSeconds: 3, expiredText: "expired" };
  await assert.rejects(
    whileOwning(client, claim, () => assert.fail()),
    /expired/,
  );
  assert.deepEqual(calls, ["Txn"]);
});
