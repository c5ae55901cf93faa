import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes, keyBytes } from "@etcd-ts/base";
import { createLeaseTimeToLiveResponse, encodeLeaseInternalResponse } from "@etcd-ts/proto";
import { FailoverUrls } from "@etcd-ts/transport";
import { sendPeerRequest } from "./peer-requests.ts";
import type { PeerClient } from "./transport/peer-client.ts";

test("the keys of a lease come in parts, and other work runs between them", async () => {
  const part = (fields: Parameters<typeof createLeaseTimeToLiveResponse>[0]) =>
    encodeLeaseInternalResponse({ leaseTimeToLiveResponse: createLeaseTimeToLiveResponse(fields) });
  const [a, b, c] = ["a", "b", "c"].map(keyBytes) as [Uint8Array, Uint8Array, Uint8Array];
  const body = concatBytes([part({ ttl: 5, grantedTtl: 9, keys: [a, b] }), part({ keys: [c] })]);
  const client = {
    request: async () => ({ ok: true, status: 200, headers: {}, body }),
  } as unknown as PeerClient;
  let isOtherWorkDone = false;
  setImmediate(() => {
    isOtherWorkDone = true;
  });
  const response = await sendPeerRequest(
    client,
    new FailoverUrls(["url"]),
    { kind: "time-to-live", lease: 7n, withKeys: true },
    1000,
  );
  const status = { ttlSeconds: 9, remainingSeconds: 5 };
  assert.deepEqual(response, { kind: "time-to-live", status, keys: [a, b, c] });
  assert.ok(isOtherWorkDone);
});
