import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { AuthService, Code, ERRORS, KVService, type Status } from "@etcd-ts/proto";
import { noop, nowMs } from "../runtime/timers.ts";
import type { Channel } from "./channel.ts";
import { isRecoverable } from "./recovery.ts";
import { RequestError } from "./request-error.ts";
import { RpcClient, type RpcClientOptions } from "./rpc-client.ts";

const credentials = { user: "ann", password: "secret" };

/** A client of a member that rejects the first three attempts. */
function setUp(t: TestContext, rejection: Status, options: Partial<RpcClientOptions>) {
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
  return { client, attempts: () => attempts };
}

async function put(t: TestContext, rejection: Status, options: Partial<RpcClientOptions>) {
  const { client, attempts } = setUp(t, rejection, options);
  const [{ status }] = await Promise.allSettled([
    client.unary(KVService.methods.put, { key: Uint8Array.of(1) }),
  ]);
  return [status, attempts()];
}

test("a write is repeated while changes of users outdate its identity", async (t) => {
  for (const options of [{}, { credentials }, { requireLeader: true }])
    assert.deepEqual(await put(t, ERRORS.authOldRevision, options), ["fulfilled", 4]);
});

test("a write is not repeated with a token that cannot be renewed, or that a login does not mend", async (t) => {
  assert.deepEqual(await put(t, ERRORS.authOldRevision, { token: "given" }), ["rejected", 1]);
  assert.deepEqual(await put(t, ERRORS.invalidAuthToken, { credentials }), ["rejected", 2]);
});

test("a single attempt reports the member's error, but still logs in again", async (t) => {
  for (const [rejection, expected] of [
    [ERRORS.noLeader, 1],
    [ERRORS.invalidAuthToken, 2],
  ] as const) {
    const { client, attempts } = setUp(t, rejection, { credentials, requireLeader: true });
    const read = client.unary(KVService.methods.range, { key: Uint8Array.of(1) }, { isSingleAttempt: true });
    await assert.rejects(read, { message: rejection.message });
    assert.equal(attempts(), expected);
  }
});

test("a connection failure just before the deadline is reported, although endpoints remain", async (t) => {
  const channel: Channel = {
    isReady: false,
    open(_path, listener, { timeoutMs }) {
      const failsAtMs = nowMs() + timeoutMs - 0.9;
      const end = () => {
        if (timeoutMs <= 1)
          return listener.onStatus({ code: Code.DeadlineExceeded, text: "context deadline exceeded" }, true);
        // No timer is precise enough.
        while (nowMs() < failsAtMs);
        listener.onStatus({ code: Code.Unavailable, text: 'connection error: desc = "refused"' }, true);
      };
      return { send: noop, end: () => queueMicrotask(end), stop: noop, pause: noop, resume: noop };
    },
    close: noop,
  };
  const client = new RpcClient({ endpoints: ["a", "b"], channel: () => channel, requireLeader: true });
  t.after(() => client.close());
  // The first calls are too slow to hit the last millisecond.
  for (let i = 0; i < 10; i++) {
    const read = client.unary(KVService.methods.range, { key: Uint8Array.of(1) }, { timeoutMs: 20 });
    await assert.rejects(read, { reason: "unreachable" });
  }
});

test("a write is not repeated after a pause that leaves it little time", async (t) => {
  const { client, attempts } = setUp(t, ERRORS.noLeader, { requireLeader: true });
  const write = () => client.unary(KVService.methods.put, { key: Uint8Array.of(1) }, { timeoutMs: 32 });
  // The first call can be too slow to have any time left.
  for (let calls = 1; calls <= 3; calls++) {
    await assert.rejects(write(), { outcome: "not-applied" });
    assert.equal(attempts(), calls);
  }
});

test("a persistent call outlasts a leader change whose code a proxy has replaced", async (t) => {
  for (const { message } of [ERRORS.leaderChanged, ERRORS.noLeader, ERRORS.timeout]) {
    const { client, attempts } = setUp(t, { code: Code.Unknown, message }, {});
    await client.persist(KVService.methods.range, { key: Uint8Array.of(1) });
    assert.equal(attempts(), 4);
  }
});

test("helpers wait out a rejected login only if it has worked before and can change", async (t) => {
  const recovers = (client: RpcClient) =>
    [ERRORS.authFailed, ERRORS.invalidAuthToken].map((it) =>
      isRecoverable(client, new RequestError(it, false)),
    );
  for (const [options, expected] of [
    [{ token: "given" }, [false, false]],
    [{ credentials }, [false, true]],
    [{ credentials: () => credentials }, [true, true]],
  ] as const) {
    const { client } = setUp(t, ERRORS.authFailed, options);
    assert.deepEqual(recovers(client), [false, false]);
    await client.logIn();
    assert.deepEqual(recovers(client), expected);
  }
});
