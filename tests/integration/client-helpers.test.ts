/** The client's helpers and their behavior under faults, from source, on an embedded member. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { DELETE, KEEP, type Leadership, LeaseLostError, type Lock, RequestError } from "@etcd-ts/client";
import { FaultyProxy, until } from "@etcd-ts/harness";
import { abortReason, clientOf, next } from "../fixtures/client-fixtures.ts";
import { startEmbedded } from "../fixtures/embedded.ts";

test("the client's helpers", async (t) => {
  const { clientUrl } = await startEmbedded(t);
  const direct = await clientOf(t, clientUrl);
  const leaseCount = async () => (await direct.leases.list()).length;
  const run = (title: string, body: (t: TestContext) => Promise<void>) =>
    t.test(title, async (t) => {
      await direct.deleteRange({ all: true });
      for (const id of await direct.leases.list()) await direct.leases.revoke(id);
      await body(t);
    });

  /** A client whose requests time out soon, and an outage that outlasts some of them. */
  async function unreliable(t: TestContext) {
    const proxy = await FaultyProxy.start(clientUrl);
    const etcd = await clientOf(t, proxy.url, { timeoutMs: 500 });
    t.after(() => proxy.close());
    const duringOutage = async (action: () => Promise<unknown>) => {
      proxy.mode = "reject";
      proxy.cut();
      await action();
      await assert.rejects(etcd.get("any"), RequestError);
      proxy.mode = "forward";
    };
    return { etcd, duringOutage };
  }

  await run("run leads again after a loss and an outage, once the callback has ended", async (t) => {
    const { etcd, duringOutage } = await unreliable(t);
    const stop = new AbortController();
    const terms: { leadership: Leadership<string>; end: () => void }[] = [];
    const body = (leadership: Leadership<string>) =>
      new Promise((_, reject) => terms.push({ leadership, end: () => reject(new Error("interrupted")) }));
    const running = etcd.election("e").run("a", body, { signal: stop.signal });
    await until(() => terms.length === 1);
    await direct.leases.revoke(terms[0]!.leadership);
    await abortReason(terms[0]!.leadership.signal);
    assert.equal(await direct.count(), 0);
    await duringOutage(async () => terms[0]!.end());
    await until(() => terms.length === 2);
    stop.abort();
    assert.ok(terms[1]!.leadership.signal.aborted);
    assert.equal((await direct.election("e").leader())?.value, "a");
    terms[1]!.end();
    await running;
    assert.equal(await direct.count(), 0);
  });

  await run(
    "run rejects after a bug or a permanent error, and resolves when the client closes",
    async (t) => {
      const etcd = await clientOf(t, clientUrl);
      const election = etcd.election("e");
      await assert.rejects(
        election.run("a", () => JSON.parse("")),
        SyntaxError,
      );
      await assert.rejects(
        election.run("a", () => {}, { ttlSeconds: 1e10 }),
        { reason: "leaseTtlTooLarge" },
      );
      await Promise.all(["a", "b"].map((name) => election.run(name, () => etcd.close({ timeoutMs: 1 }))));
    },
  );

  for (const way of ["withLock", "run"] as const)
    await run(
      `close keeps the lock of ${way} until its callback has ended, even beyond its timeout`,
      async (t) => {
        const etcd = await clientOf(t, clientUrl);
        let held: { lock: Lock; end: () => void } | undefined;
        const body = (lock: Lock) => new Promise<void>((end) => (held = { lock, end }));
        const working = way === "run" ? etcd.election("l").run("a", body) : etcd.withLock("l", body);
        const watching = etcd.watch({ key: "none" }).next();
        await until(() => held !== undefined);
        const { lock, end } = held!;
        await etcd.close({ timeoutMs: 1 });
        assert.deepEqual([lock.signal.aborted, (await watching).done], [true, true]);
        assert.ok((await etcd.txn().check(lock).put("flushed", "").commit()).succeeded);
        assert.equal(await direct.tryLock("l"), undefined);
        end();
        await Promise.all([working, etcd.close()]);
        assert.equal(await direct.count({ prefix: "l/" }), 0);
        await assert.rejects(etcd.get("any"), /closed/);
      },
    );

  await run("close leaves a lock without a callback to expire, and removes a waiter", async (t) => {
    const etcd = await clientOf(t, clientUrl);
    const lock = await etcd.lock("l");
    const waiting = assert.rejects(etcd.lock("l"), /closed/);
    await until(async () => (await direct.count()) === 2);
    await Promise.all([etcd.close(), waiting]);
    const keys = (await direct.keys().toArray()).map(({ fullKey }) => fullKey);
    assert.deepEqual([lock.signal.aborted, keys], [true, [lock.fullKey]]);
  });

  await run("a registration repairs its key, and ends with its client", async (t) => {
    const { etcd, duringOutage } = await unreliable(t);
    const registration = await etcd.register("k", "1");
    const isRepaired = async (value: string) => {
      const entry = await direct.get("k");
      return entry?.value === value && entry.lease !== 0n && registration.isRegistered;
    };
    for (const damage of [
      () => direct.delete("k"),
      () => direct.put("k", "1"),
      () => direct.put("k", "other", { keepLease: true }),
      async () => direct.leases.revoke((await direct.get("k"))!),
    ]) {
      await damage();
      await until(() => isRepaired("1"));
    }
    let updating!: Promise<void>;
    await duringOutage(async () => {
      updating = registration.update("2");
      await direct.leases.revoke((await direct.get("k"))!);
    });
    await updating;
    assert.ok(await isRepaired("2"));
    await etcd.close();
    assert.deepEqual([registration.isRegistered, await direct.count()], [false, 0]);
    await assert.rejects(registration.update("3"), /closed/);
  });

  await run("of two registrations of one key, the earlier waits for the later to end", async () => {
    await using earlier = await direct.register("k", "1");
    const later = await direct.register("k", "2");
    await until(() => !earlier.isRegistered);
    await later.close();
    await until(() => earlier.isRegistered);
    assert.equal((await direct.get("k"))?.value, "1");
    await assert.rejects(direct.register("big", "x".repeat(3e6)), /larger than max/);
  });

  await run("a mirror takes its range among its options, as a watch does", async () => {
    await direct.txn().put("range/a", "1").put("range0", "2").commit();
    const calls: (readonly string[])[] = [];
    using mirror = await direct.mirror({ prefix: "range/", onChange: (_, keys) => calls.push(keys) });
    assert.deepEqual([mirror.size, calls], [1, [["range/a"]]]);
  });

  await run("a mirror is stale during an outage, and catches up across a compaction", async (t) => {
    const { etcd, duringOutage } = await unreliable(t);
    await direct.txn().put("m/a", "1").put("m/b", "2").commit();
    const calls: string[] = [];
    using mirror = await etcd
      .namespace("m/")
      .json()
      .mirror({
        onChange: ({ isStale }, keys) => calls.push(`${isStale ? "stale" : "current"} ${keys}`),
        onInvalid() {},
      });
    assert.deepEqual([mirror.size, mirror.get("a")?.value, calls], [2, 1, ["current a,b"]]);
    const { revision } = await direct.put("m/b", "invalid");
    await until(() => mirror.revision === revision);
    assert.deepEqual([mirror.has("b"), calls.at(-1)], [false, "current b"]);
    await duringOutage(async () => {
      await until(() => calls.at(-1) === "stale ");
      await direct.delete("m/a");
      await direct.maintenance.compact((await direct.put("m/c", "3")).revision);
    });
    await until(() => !mirror.isStale);
    assert.deepEqual(
      [...mirror].map(({ key }) => key),
      ["c"],
    );
  });

  await run("an invalid value ends a mirror without onInvalid, and leaves it stale", async () => {
    const mirror = await direct.json().mirror();
    await direct.txn().put("a", "1").put("b", "invalid").commit();
    assert.match(String(await abortReason(mirror.signal)), /InvalidValueError/);
    assert.deepEqual([mirror.isStale, mirror.size], [true, 0]);
    await assert.rejects(direct.json().mirror(), { name: "InvalidValueError" });
  });

  await run("a put with a TTL has its own lease, and leaves none behind if it is rejected", async () => {
    await assert.rejects(direct.put("k", "x".repeat(1.8e6), { ttlSeconds: 60 }), { outcome: "not-applied" });
    await until(async () => (await leaseCount()) === 0);
    await direct.put("k", "v", { ttlSeconds: 60 });
    assert.equal((await direct.leases.get((await direct.get("k"))!))?.ttlSeconds, 60);
    await assert.rejects(direct.put("k", "v", { ttlSeconds: 60, keepLease: true }), TypeError);
  });

  await run("update can delete and decline, and its timeout covers all attempts", async () => {
    const { revision } = await direct.put("k", "v");
    assert.deepEqual(await direct.update("k", () => KEEP), { value: "v", revision, changed: false });
    const deletion = await direct.update("k", (value) => (value === "v" ? DELETE : "other"));
    assert.deepEqual(deletion, { value: undefined, revision: revision + 1, changed: true });
    assert.equal((await direct.update("k", async () => DELETE)).changed, false);
    const typed = direct.json<{ state: "a" | "b" }>();
    assert.equal((await typed.update("k", async () => ({ state: "a" }))).value.state, "a");
    const conflict = () => direct.put("k", "theirs").then(() => "ours");
    await assert.rejects(direct.update("k", conflict, { timeoutMs: 50 }), /deadline exceeded/);
    const transfer = direct.stm(async (stm) => stm.put("k", `${await stm.get("k")}${await conflict()}`), {
      timeoutMs: 50,
    });
    await assert.rejects(transfer, /deadline exceeded/);
  });

  await run("update and stm commit only while their lock is held", async () => {
    const lock = await direct.lock("l");
    let attempts = 0;
    await direct.update("k", async () => (++attempts === 1 ? String(await direct.put("k", "")) : "held"), {
      lock,
    });
    await direct.delete(lock.fullKey);
    for (const call of [
      () => direct.update("k", () => "lost", { lock }),
      () => direct.update("k", () => KEEP, { lock }),
      () => direct.stm((stm) => stm.delete("k"), { lock }),
      () => direct.stm((stm) => stm.get("k"), { lock }),
    ])
      await assert.rejects(call, LeaseLostError);
    assert.equal((await direct.get("k"))?.value, "held");
  });

  await run("a watch's revision follows the loop, and advances while its keys are quiet", async () => {
    using watch = direct.watch({ key: "k", progressIntervalMs: 10 });
    await watch.ready;
    const [first, second] = [await direct.put("k", "1"), await direct.put("k", "2")];
    assert.equal(watch.revision, first.revision - 1);
    for (const { revision } of [first, second])
      assert.deepEqual([(await next(watch)).revision, watch.revision], [revision, revision]);
    void watch.next();
    const { revision } = await direct.put("elsewhere", "");
    await until(() => watch.revision === revision);
  });

  await run("a watch from a future revision reports a gap, unless that is allowed", async () => {
    const fromRevision = (await direct.put("k", "")).revision + 2;
    const ahead = direct.watch({ fromRevision });
    for (const result of [ahead.ready, ahead.next()]) await assert.rejects(result, { reason: "restored" });
    using waiting = direct.watch({ fromRevision, allowFuture: true });
    await waiting.ready;
    for (const value of ["1", "2"]) await direct.put("k", value);
    assert.equal((await next(waiting)).revision, fromRevision);
  });

  await run("withLock rejects with LeaseLostError whatever the loss made its callback throw", async () => {
    const held = direct.withLock("l", (lock) =>
      Promise.all([direct.leases.revoke(lock), sleep(60_000, undefined, { signal: lock.signal })]),
    );
    await assert.rejects(
      held,
      (error) => error instanceof LeaseLostError && /AbortError/.test(`${error.cause}`),
    );
    await assert.rejects(
      direct.withLock("l", () => JSON.parse("")),
      SyntaxError,
    );
  });

  await run("every call rejects with the reason of its aborted signal", async () => {
    const calls: ((options: { signal: AbortSignal }) => Promise<unknown>)[] = [
      (options) => direct.get("k", options),
      (options) => direct.put("k", "", options),
      (options) => direct.put("k", "", { ...options, ttlSeconds: 5 }),
      (options) => direct.list(options).toArray(),
      (options) => direct.update("k", () => "", options),
      (options) => direct.session(options),
      (options) => direct.lock("l", options),
      (options) => direct.watch(options).ready,
      (options) => direct.mirror(options),
      (options) => direct.register("k", "", options),
      (options) => direct.members.list(options),
      (options) => direct.maintenance.snapshot(options)[Symbol.asyncIterator]().next(),
    ];
    const reason = new Error("stop");
    const isReason = (error: unknown) => error === reason;
    for (const call of calls) {
      await assert.rejects(call({ signal: AbortSignal.abort(reason) }), isReason, String(call));
      const controller = new AbortController();
      const pending = call({ signal: controller.signal });
      controller.abort(reason);
      await assert.rejects(pending, isReason, String(call));
    }
  });

  await run("the readers of a JSON store skip its locks", async () => {
    const jobs = direct.namespace("jobs/").json();
    using watch = jobs.watch();
    await watch.ready;
    await using lock = await jobs.lock("a");
    await jobs.put("a", 1, { lease: lock });
    using mirror = await jobs.mirror();
    const [listed] = (await jobs.txn().list().commit()).results;
    for (const entries of [await jobs.list().toArray(), listed!, [...mirror], (await next(watch)).events])
      assert.deepEqual(
        entries.map(({ key }) => key),
        ["a"],
      );
    await jobs.text().put("b", "", { lease: lock });
    await assert.rejects(jobs.list().toArray(), { name: "InvalidValueError" });
  });

  await run("a key that is not UTF-8 can be passed back to its namespace", async () => {
    const store = direct.namespace("é/");
    for (const byte of [0xfe, 0xff]) await store.put(Uint8Array.of(0xc3, 0xa9, byte), "");
    using mirror = await store.mirror();
    assert.equal(mirror.size, 2);
    for (const { key } of mirror) assert.equal((await store.delete(key)).deleted, 1);
    await assert.rejects(store.get("\udcc3\udca9"), TypeError); // a second spelling of "é"
  });
});
