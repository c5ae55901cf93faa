import assert from "node:assert/strict";
import { test } from "node:test";
import type { Handler, Routes } from "@etcd-ts/http";
import { FakeExchange } from "@etcd-ts/http/testing";
import { decodeLeaseInternalResponse } from "@etcd-ts/proto";
import { type Member, MemberHandle } from "@etcd-ts/server";
import type { PeerHttpParts } from "./endpoint-context.ts";
import { addLeaseEndpoints, LeaseKeysResponse } from "./lease-endpoints.ts";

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

/** What a leader with commit index 9 does first with a forwarded renewal. */
function firstStep({ isCertain = true, appliedIndex = 9, exists = true }): string | undefined {
  const steps: string[] = [];
  const member = {
    leadership: { isCertain },
    expiryClock: { timeMs: 0 },
    status: { appliedIndex, committedIndex: 9 },
    lessor: {
      status: () => (exists ? {} : undefined),
      renew: () => steps.push("renewal"),
      hold() {},
      release() {},
    },
    metrics: { leasesRenewed: 0 },
    atTurnEnd: (then: () => void) => then(),
    read: () => steps.push("barrier"),
  };
  const exchange = {
    method: "POST",
    peer: {},
    readBody: (_: number, then: (body: Buffer) => void) => then(Buffer.of(8, 7)),
    respond() {},
  };
  // The doubles have only what a renewal uses.
  const routes = {
    add: (path: string, handler: Handler) =>
      path === "/leases" && Reflect.apply(handler, undefined, [exchange]),
  };
  const handle = new MemberHandle(member as unknown as Member, () => {});
  addLeaseEndpoints(routes as unknown as Routes, { handle } as PeerHttpParts);
  return steps[0];
}

test("a forwarded renewal waits for the read barrier only if the leader may be out of date", () => {
  assert.equal(firstStep({}), "renewal");
  assert.equal(firstStep({ isCertain: false }), "barrier");
  assert.equal(firstStep({ appliedIndex: 8 }), "barrier");
  assert.equal(firstStep({ exists: false }), "barrier");
});
