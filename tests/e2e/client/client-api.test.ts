/** The features of the client library, over each transport, on our server and upstream. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { inspect } from "node:util";
import {
  type ConnectOptions,
  decodeKeyValue,
  type Etcd,
  gateway,
  LeaseLostError,
  type ListOptions,
  type Schema,
} from "@etcd-ts/client";
import { startEtcd } from "@etcd-ts/embed";
import { Cluster, upstreamOf } from "@etcd-ts/harness";
import { abortReason, clientOf, concurrently, next, SERVERS, startMember, until } from "./client-fixtures.ts";

function untilAccepted(request: () => Promise<unknown>): Promise<void> {
  return until(() =>
    request().then(
      () => true,
      () => false,
    ),
  );
}

const COUNT: Schema<number> = {
  "~standard": {
    validate: (value) => (typeof value === "number" ? { value } : { issues: [{ message: "not a number" }] }),
  },
};

const CASES: Record<
  string,
  (etcd: Etcd, another: (options: ConnectOptions) => Promise<Etcd>) => Promise<void>
> = {
  async "keys and values round-trip as text and bytes"(etcd) {
    const store = etcd.namespace("é/");
    const { revision } = await store.put("k", "\ufeff✓");
    const metadata = { createRevision: revision, modRevision: revision, version: 1, lease: 0n };
    assert.deepEqual(await store.get("k"), { key: "k", fullKey: "é/k", value: "\ufeff✓", ...metadata });
    assert.equal((await store.delete("k")).deleted, 1);
    assert.equal(await store.get("k"), undefined);
    assert.equal((await store.get("k", { revision }))?.version, 1);
    const binary = Uint8Array.of(0xff, 0);
    await etcd.bytes().put(binary, binary);
    const entry = await etcd.bytes().get(binary);
    assert.deepEqual([entry?.fullKey, entry?.value], [binary, binary]);
    await assert.rejects(etcd.get(binary), { name: "InvalidValueError" });
    assert.equal(decodeKeyValue((await etcd.raw.kv.range({ key: binary })).kvs[0]!).version, 1);
  },
  async "lists stay inside their namespace and at one revision"(etcd) {
    for (const key of ["n", "n/a", "n/b", "n/ba", "n/c", "n0"]) await etcd.put(key, "");
    const store = etcd.namespace("n/");
    const keys = async (options: ListOptions) =>
      (await store.keys(options).toArray()).map(({ key }) => key).join();
    assert.equal(await keys({ pageSize: 3 }), "a,b,ba,c");
    assert.equal(await keys({ pageSize: 2, reverse: true, limit: 3 }), "c,ba,b");
    assert.equal(await keys({ from: "b" }), "b,ba,c");
    assert.equal(await keys({ prefix: "b", to: "z" }), "b,ba");
    assert.equal(await etcd.count({ to: "\0" }), 0);
    const pages = store.list({ pageSize: 1 })[Symbol.asyncIterator]();
    await next(pages);
    const { revision, deleted } = await store.deleteRange({ all: true });
    assert.equal(deleted, 4);
    assert.equal((await next(pages)).key, "b");
    await etcd.maintenance.compact(revision);
    await assert.rejects(pages.next(), { reason: "compacted" });
  },
  async "transactions have typed results across stores"(etcd) {
    const counts = etcd.namespace("c/").json(COUNT);
    const create = () =>
      etcd
        .txn()
        .ifAbsent("a")
        .put("a", "x")
        .in(counts)
        .put("n", 1)
        .else((t) => t.get("n"))
        .commit();
    assert.ok((await create()).succeeded);
    const again = await create();
    assert.ok(!again.succeeded);
    const entry = again.results[0]!;
    assert.equal(entry.value satisfies number, 1);
    const nested = await etcd
      .txn()
      .check(entry)
      .txn((t) => t.if("a", "value", "==", "x").delete("c/n"))
      .commit();
    assert.deepEqual(nested.results[0]?.results, [1]);
    assert.equal((await etcd.txn().check(entry).commit()).succeeded, false);
  },
  async "concurrent updates and STM transfers lose nothing"(etcd) {
    const counts = etcd.json(COUNT);
    const lease = await etcd.leases.grant(600);
    await counts.put("a", 0, { lease });
    await concurrently(6, () => counts.update("a", (n = 0) => n + 1));
    assert.equal((await counts.get("a"))?.lease, lease.id);
    await concurrently(6, () =>
      counts.stm(async (stm) => {
        const [a = 0, b = 0] = await Promise.all([stm.get("a"), stm.get("b")]);
        assert.equal(a + b, 6);
        stm.put("a", a - 1);
        stm.put("b", b + 1);
        assert.equal(await stm.get("b"), b + 1);
      }),
    );
    assert.equal((await counts.get("b"))?.value, 6);
  },
  async "a watch groups events by revision and can skip invalid values"(etcd) {
    const invalid: string[] = [];
    const watch = etcd.json(COUNT).watch({ previous: true, onInvalid: ({ key }) => invalid.push(key) });
    await watch.ready;
    await etcd.txn().put("a", "1").put("b", "true").put("c", "3").commit();
    await etcd.delete("a");
    assert.deepEqual(
      (await next(watch)).events.map(({ value }) => value),
      [1, 3],
    );
    const [deletion] = (await next(watch)).events;
    assert.deepEqual([deletion?.type, deletion?.previous?.value, invalid], ["delete", 1, ["b"]]);
    const waiting = watch.next();
    watch.close();
    assert.ok((await waiting).done);
    await assert.rejects(etcd.watch({ signal: AbortSignal.timeout(1) }).next(), { name: "TimeoutError" });
  },
  async "a session's keys and locks end with it"(etcd) {
    const { id, lock } = await etcd.withSession(async (session) => {
      await etcd.put("a", "", { lease: session });
      assert.ok((await etcd.leases.list()).includes(session.id));
      assert.equal((await etcd.leases.renew(session.id)).ttlSeconds, 30);
      assert.deepEqual((await etcd.leases.get(session.id, { keys: true }))?.keys, ["a"]);
      return { id: session.id, lock: await etcd.lock("l", { session }) };
    });
    assert.ok(lock.signal.aborted);
    await until(async () => (await etcd.count()) === 0);
    assert.equal(await etcd.leases.get(id), undefined);
    await assert.rejects(etcd.put("a", "", { lease: id }), {
      reason: "leaseNotFound",
      outcome: "not-applied",
    });
  },
  async "withLock rejects if the lock was lost"(etcd, another) {
    const held = etcd.withLock("l", async (lock) => {
      await etcd.delete(lock.fullKey);
      await abortReason(lock.signal);
    });
    await assert.rejects(held, LeaseLostError);
    await assert.rejects(
      etcd.withLock("l", ({ lease }) => etcd.leases.revoke(lease)),
      LeaseLostError,
    );
    const session = await etcd.session();
    await assert.rejects(
      etcd.withLock("l", () => session.close(), { session }),
      LeaseLostError,
    );
    const closing = await another({});
    await assert.rejects(
      closing.withLock("l", () => closing.close()),
      LeaseLostError,
    );
    await etcd.withLock("l", (lock) => lock.release());
  },
  async "an election is visible to observers and to the server's Election service"(etcd) {
    const election = etcd.election("e");
    const leaders = election.observe();
    assert.equal(await next(leaders), undefined);
    const leadership = await election.campaign("one");
    assert.equal((await next(leaders))?.value, "one");
    await leadership.proclaim("two");
    assert.equal((await next(leaders))?.value, "two");
    const { kv } = await etcd.raw.election.leader({ name: Buffer.from("e") });
    assert.equal(decodeKeyValue(kv!).createRevision, leadership.fencingToken);
    await leadership.release();
    assert.equal(await next(leaders), undefined);
    await assert.rejects(leadership.proclaim("three"), LeaseLostError);
  },
  async "membership and maintenance"({ members, maintenance, raw }) {
    const { leader } = await maintenance.status();
    const learner = await members.add(["http://127.0.0.1:1"], { learner: true });
    assert.equal((await members.list()).find(({ isLearner }) => isLearner)?.id, learner.id);
    await members.update(learner.id, ["http://127.0.0.1:2"]);
    const listed = await members.list({ serializable: true });
    assert.deepEqual(listed.find(({ id }) => id === learner.id)?.peerUrls, ["http://127.0.0.1:2"]);
    await members.remove(learner.id);
    await maintenance.moveLeader(leader);
    await raw.maintenance.alarm({ action: 1, alarm: 1, memberId: leader });
    assert.deepEqual(await maintenance.alarms(), [{ memberId: leader, type: "NOSPACE" }]);
    await maintenance.disarm({ memberId: leader, type: "NOSPACE" });
    assert.deepEqual(await maintenance.alarms(), []);
    await maintenance.defragment();
    const chunks = [];
    for await (const chunk of maintenance.snapshot()) chunks.push(chunk);
    const file = Buffer.concat(chunks);
    assert.deepEqual(createHash("sha256").update(file.subarray(0, -32)).digest(), file.subarray(-32));
  },
  async "hashes cover the keys up to a revision"(etcd) {
    const { maintenance } = etcd;
    const { revision } = await etcd.put("a", "1");
    const [whole, { hash }] = [await maintenance.hash(), await maintenance.hashKv()];
    await etcd.put("a", "2");
    assert.notEqual(await maintenance.hash(), whole);
    assert.notEqual((await maintenance.hashKv()).hash, hash);
    assert.equal((await maintenance.hashKv({ revision })).hash, hash);
  },
  async "users, roles and permissions can be listed and removed"({ auth }) {
    await auth.addUser("u", null);
    await auth.addRole("r");
    await auth.grantRole("u", "r");
    assert.deepEqual(
      [await auth.users(), await auth.roles(), await auth.rolesOf("u")],
      [["u"], ["r"], ["r"]],
    );
    for (const range of [
      { key: "a" },
      { from: "a", to: "c" },
      { all: true },
      { all: true, from: "b" },
    ] as const) {
      await auth.grantPermission("r", "write", range);
      assert.deepEqual(await auth.permissionsOf("r"), [{ access: "write", range }]);
      await auth.revokePermission("r", range);
    }
    await auth.revokeRole("u", "r");
    assert.deepEqual(await auth.rolesOf("u"), []);
    await auth.deleteUser("u");
    await auth.deleteRole("r");
    assert.deepEqual([await auth.users(), await auth.roles()], [[], []]);
  },
  async "a rejected watch fails alone, and an invalid token is refreshed (scenarios 6, 7)"(_, another) {
    const root = await another({ credentials: { user: "root", password: "secret" } });
    const { auth } = root;
    for (const name of ["root", "app"]) {
      await auth.addUser(name, "secret");
      await auth.addRole(name);
      await auth.grantRole(name, name);
    }
    await auth.grantPermission("app", "readwrite", { prefix: "app/" });
    await auth.enable();
    assert.deepEqual(await auth.permissionsOf("app"), [{ access: "readwrite", range: { prefix: "app/" } }]);
    await assert.rejects(another({ credentials: { user: "app", password: "x" } }), { reason: "authFailed" });
    const app = await another({ credentials: { user: "app", password: "secret" } });
    assert.doesNotMatch(inspect(app, { depth: null }), /secret/);
    const watch = app.watch({ prefix: "app/" });
    await watch.ready;
    await auth.changePassword("app", "secret"); // invalidates the token before the stream opens
    await root.put("app/a", "1");
    assert.equal((await next(watch)).events[0]?.value, "1");
    await assert.rejects(app.watch({ from: "app/" }).next(), { reason: "permissionDenied" });
    await auth.changePassword("app", "secret");
    await app.put("app/a", "2");
    assert.equal((await next(watch)).events[0]?.value, "2");
    assert.equal((await auth.status()).enabled, true);
    await auth.disable();
    assert.equal((await auth.status()).enabled, false);
    await app.put("elsewhere", "");
  },
};

const OLDER_SERVERS = (["3.5", "3.6"] as const).map((minor) => ({
  name: `upstream ${minor}`,
  program: upstreamOf(minor),
  skip: !existsSync(upstreamOf(minor)) && `upstream ${minor} is not installed (npm run upstream)`,
}));

for (const { name, program, skip } of [...SERVERS, ...OLDER_SERVERS])
  for (const [transport, options] of Object.entries({ gRPC: {}, gateway: { channel: gateway() } }))
    test(`the client over ${transport}, on ${name}`, { skip }, async (t) => {
      const { clientUrl } = await startMember(t, { program, flags: ["--bcrypt-cost=4"] });
      for (const [title, run] of Object.entries(CASES))
        await t.test(title, async (t) => {
          const etcd = await clientOf(t, clientUrl, options);
          await etcd.deleteRange({ all: true });
          await run(etcd, (more) => clientOf(t, clientUrl, { ...options, ...more }));
        });
    });

test("the client in process, on an embedded member", async (t) => {
  await using server = await startEtcd({ flags: { "bcrypt-cost": 4 } });
  const open = async (options: ConnectOptions) => {
    const etcd = server.client({ inProcess: true, timeoutMs: 60_000, ...options });
    await etcd.leases.get(1n); // logs in, as `connect` does
    return etcd;
  };
  for (const [title, run] of Object.entries(CASES))
    await t.test(title, async () => {
      await using etcd = await open({});
      await etcd.deleteRange({ all: true });
      await run(etcd, open);
    });
});

for (const { name, program, skip } of SERVERS)
  test(`promotion, leadership transfer and downgrade, on ${name}`, { skip }, async (t) => {
    const cluster = await Cluster.create(1, { program, flags: ["--strict-reconfig-check=false"] });
    t.after(() => cluster.dispose());
    await cluster.start();
    const learner = await cluster.extend();
    const { members, maintenance } = await clientOf(
      t,
      cluster.members.map(({ clientUrl }) => clientUrl),
    );
    const { leader } = await maintenance.status();
    const { id } = await members.add([learner.peerUrl], { learner: true });
    await assert.rejects(members.promote(id), { reason: "learnerNotReady", outcome: "not-applied" });
    await learner.start();
    await untilAccepted(() => members.promote(id));
    // A member ignores a leadership transfer until it has applied its promotion. Only then does it
    // accept writes.
    const promoted = await clientOf(t, [learner.clientUrl]);
    await untilAccepted(() => promoted.put("promoted", "yes"));
    for (const target of [id, leader]) {
      await maintenance.moveLeader(target);
      await until(async () => (await maintenance.status()).leader === target);
    }
    await assert.rejects(maintenance.validateDowngrade("3.1"), /invalid downgrade target version/);
    await maintenance.validateDowngrade("3.6");
    await maintenance.enableDowngrade("3.6");
    assert.equal((await maintenance.status()).downgradeInfo?.enabled, true);
    await maintenance.cancelDowngrade();
    assert.equal((await maintenance.status()).downgradeInfo?.enabled, false);
  });
