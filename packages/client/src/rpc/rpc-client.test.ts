import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { AuthService, ERRORS, KVService, type Status } from "@etcd-ts/proto";
import { noop } from "../runtime/timers.ts";
import type { Channel } from "./channel.ts";
import { RpcClient, type RpcClientOptions } from "./rpc-client.ts";

const credentials = { user: "ann", password: "secret" };

/** Puts a key at a member that rejects the first three attempts. */
async function put(t: TestContext, rejection: Status, options: Partial<RpcClientOptions>) {
  let attempts = 0;
  const channel: Channel = {
    isReady: true,
    open(path, listener) {
      const isRejected = path !== AuthService.methods.authenticate.path && ++attempts <= 3;
      const end = () => {
        if (isRejected) return listener.onStatus({ code: rejection.code, text: rejection.message }, false);
        listener.onMessage(new Uint8Array());
        listener.onStatus({ code: 0, text: "" }, false);
      };
      return { send: noop, end: () => queueMicrotask(end), stop: noop, pause: noop, resume: noop };
    },
    close: noop,
  };
  const client = new RpcClient({ endpoints: ["a"], channel: () => channel, ...options });
  t.after(() => client.close());
  const [{ status }] = await Promise.allSettled([
    client.unary(KVService.methods.put, { key: Uint8Array.of(1) }),
  ]);
  return [status, attempts];
}

test("a write is repeated while changes of users outdate its identity", async (t) => {
  for (const options of [{}, { credentials }, { requireLeader: true }])
    assert.deepEqual(await put(t, ERRORS.authOldRevision, options), ["fulfilled", 4]);
});

test("a write is not repeated with a token that cannot be renewed, or that a login does not mend", async (t) => {
  assert.deepEqual(await put(t, ERRORS.authOldRevision, { token: "given" }), ["rejected", 1]);
  assert.deepEqual(await put(t, ERRORS.invalidAuthToken, { credentials }), ["rejected", 2]);
});
