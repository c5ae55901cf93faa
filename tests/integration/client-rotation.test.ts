/** Passwords and certificates that change while a client holds a lock. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { scratch, until } from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import { library, startEmbedded } from "../fixtures/embedded.ts";

async function startWithUser(t: TestContext) {
  const { server } = await startEmbedded(t);
  const root = server.client({ credentials: { user: "root", password: "root" } });
  for (const user of ["root", "app"]) {
    await root.auth.addUser(user, user);
    await root.auth.grantRole(user, "root");
  }
  await root.auth.enable();
  return { server, root };
}

test("a lock, its waiter and a watch outlast a password that the client learns late", async (t) => {
  const { server, root } = await startWithUser(t);
  let password = "app";
  let loads = 0;
  let rejections = 0;
  const etcd = server.client({
    credentials: async () => {
      loads++;
      return { user: "app", password };
    },
    onFailedAttempt: ({ error }) => void (error.reason === "authFailed" && rejections++),
  });
  const watch = etcd.watch({ key: "k" });
  await watch.ready;
  const lock = await etcd.lock("l");
  const waiter = etcd.lock("l");
  await root.auth.changePassword("app", "new");
  await server.dropConnections();
  await until(() => rejections > 0);
  await assert.rejects(etcd.put("k", "early", { timeoutMs: 1500 }), { reason: "authFailed" });
  const reads = Array.from({ length: 100 }, () => etcd.get("other"));
  // The first load was accepted, and one may be in flight.
  await until(() => loads > rejections + 2, { failure: "a rejected password is sent at every opportunity" });
  password = "new";
  await Promise.all(reads);
  assert.ok(loads < 20, "the calls share their logins");
  await etcd.put("k", "late", { guard: lock });
  assert.equal((await watch.next()).value.events[0].value, "late");
  assert.equal(lock.signal.aborted, false);
  await root.delete(lock.fullKey);
  await Promise.all([until(() => lock.signal.aborted), waiter]);
  assert.match(lock.signal.reason.message, /no longer holds its key/);
});

test("a client logs in with its last password while the function fails", async (t) => {
  const { server, root } = await startWithUser(t);
  const results = [{ user: "app", password: "app" }];
  const etcd = server.client({ credentials: () => results.pop() ?? Promise.reject(new Error("sealed")) });
  await etcd.put("k", "v");
  await root.auth.changePassword("app", "app"); // invalidates the token
  assert.equal((await etcd.get("k"))?.value, "v");
});

test("a lock is not reported as lost while a fixed password is rejected for less than its TTL", async (t) => {
  const { server, root } = await startWithUser(t);
  let rejections = 0;
  const etcd = server.client({
    credentials: { user: "app", password: "app" },
    onFailedAttempt: ({ error }) => void (error.reason === "authFailed" && rejections++),
  });
  const lock = await etcd.lock("l");
  await root.auth.changePassword("app", "new");
  await server.dropConnections();
  await until(() => rejections >= 2 || lock.signal.aborted);
  assert.equal(lock.signal.reason, undefined);
  await root.auth.changePassword("app", "app");
});

test("a lock outlasts the replacement of the authority and all certificates", async (t) => {
  const directory = scratch();
  const files = {
    "trusted-ca-file": join(directory, "ca"),
    "cert-file": join(directory, "cert"),
    "key-file": join(directory, "key"),
  };
  const rotate = (name: string) => {
    const authority = new TestAuthority(name);
    const { cert, key } = authority.issue({ names: ["127.0.0.1"], usage: "both" });
    writeFileSync(files["trusted-ca-file"], authority.cert);
    writeFileSync(files["cert-file"], cert);
    writeFileSync(files["key-file"], key);
    return { ca: authority.cert, ...authority.issue({ commonNames: ["app"] }) };
  };
  const first = rotate("first");
  const flags = { ...files, "client-cert-auth": true, "listen-client-urls": "https://127.0.0.1:0" };
  const { server } = await startEmbedded(t, { flags });
  await assert.rejects(
    library.connect({ endpoints: server.endpoints, timeoutMs: 200, tls: () => ({ cert: first.cert }) }),
    /the tls function returned an invalid value: tls needs both cert and key/,
  );
  let tls = first;
  const errors: string[] = [];
  const etcd = server.client({
    tls: async () => tls,
    onFailedAttempt: ({ error }) => errors.push(error.message),
  });
  const lock = await etcd.lock("l");
  const second = rotate("second");
  tls = { ...second, key: first.key }; // only one of the files is new
  await server.restart();
  const write = etcd.txn().put("k", "v").commit({ guard: lock, timeoutMs: 20_000 });
  await until(() => errors.some((message) => message.includes("invalid value")));
  tls = second;
  assert.equal((await write).succeeded, true);
  assert.equal(lock.signal.aborted, false);
});
