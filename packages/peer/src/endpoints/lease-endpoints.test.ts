import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeExchange } from "@etcd-ts/gateway/testing";
import { decodeLeaseInternalResponse } from "@etcd-ts/proto";
import { LeaseKeysResponse } from "./lease-endpoints.ts";

test("another member gets many keys of a lease once each, encoded over several turns", (t) => {
  const keys = Array.from({ length: 10_001 }, (_, i) => `key ${i}`);
  const exchange = new FakeExchange();
  const respond = t.mock.method(exchange, "respond", () => {});
  const read = new LeaseKeysResponse(exchange, { id: 7n, ttl: 5 }, keys);
  let turns = 1;
  while (read.run() === "more") turns++;
  assert.equal(turns, 6);
  const [status, , body] = respond.mock.calls[0]!.arguments;
  const { leaseTimeToLiveResponse: response } = decodeLeaseInternalResponse(body as Uint8Array);
  assert.deepEqual([status, response?.id, response?.ttl], [200, 7n, 5]);
  assert.deepEqual(response?.keys.map(String), keys);
});
