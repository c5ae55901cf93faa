/** The client's helpers and their behavior under faults, from source, on an embedded member. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  AlarmAction,
  AlarmType,
  DELETE,
  KEEP,
  type Leadership,
  LeaseLostError,
  type Lock,
  LockedError,
  RequestError,
} from "@etcd-ts/client";
import { FaultyProxy, until } from "@etcd-ts/harness";
import { abortReason, clientOf, next } from "../fixtures/client-fixtures.ts";
import { startEmbedded } from "../fixtures/embedded.ts";

test("the client's helpers", async (t) => {
  const { clientUrl } = await startEmbedded(t);
  const reports: string[] = [];
  const onError = (error: unknown) => reports.push(String(error));
  const direct = await clientOf(t, clientUrl, { onError });
  const run = (title: string, body: (t: TestContext) => Promise<void>) =>
    t.test(title, async (t) => {
      await direct.deleteRange({ all: true });
      for (const id of await direct.leases.list()) await direct.leases.revoke(id);
      reports.length = 0;
      await body(t);
    });

  /** A client whose requests time out soon, and an outage that outlasts some of them. */
  async function unreliable(t: TestContext) {
    const proxy = await FaultyProxy.start(clientUrl);
    const etcd = await clientOf(t, proxy.url, { timeoutMs: 500, onError });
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
    await direct.leases.revoke(terms[0]!.leadership.leaseId);
    await abortReason(terms[0]!.leadership.signal);
    assert.equal(await direct.count(), 0);
    await duringOutage(async () => terms[0]!.end());
    await until(() => terms.length === 2);
    stop.abort();
    assert.ok(terms[1]!.leadership.signal.aborted);
    assert.equal((await direct.election("e").leader())?.value, "a");
    terms[1]!.end();
    await assert.rejects(running, /interrupted/);
    assert.match(reports.join(), /^LeaseLostError: [^,]*$/);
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
        /too large lease TTL/,
      );
      await Promise.all(["a", "b"].map((name) => election.run(name, () => etcd.close({ timeoutMs: 1 }))));
    },
  );

  await run("a stopped run resolves if its callback throws the abort, and rejects otherwise", async () => {
    const stopDuring = (work: (signal: AbortSignal) => Promise<unknown>) => {
      const stop = new AbortController();
      const body = ({ signal }: Leadership<string>) => Promise.all([work(signal), stop.abort("stop")]);
      return direct.election("e").run("a", body, { signal: stop.signal });
    };
    await stopDuring((signal) => sleep(60_000, undefined, { signal }));
    await stopDuring((signal) => direct.get("k", { signal }));
    const failedFlush = () => direct.put("k", "", { lease: "1" });
    await assert.rejects(stopDuring(failedFlush), { reason: "leaseNotFound" });
    const ownTimeout = () => sleep(60_000, undefined, { signal: AbortSignal.timeout(1) });
    await assert.rejects(stopDuring(ownTimeout), { name: "AbortError" });
    assert.deepEqual([await direct.count(), reports], [0, []]);
  });

  await run("run resolves if close cancels a request of its callback", async (t) => {
    const etcd = await clientOf(t, clientUrl);
    const body = ({ signal }: Leadership<string>) => Promise.all([etcd.get("k", { signal }), etcd.close()]);
    await etcd.election("e").run("a", body);
  });

  await run("close revokes a lease whose grant is in flight", async (t) => {
    const etcd = await clientOf(t, clientUrl);
    await Promise.all([assert.rejects(etcd.session()), etcd.close()]);
    assert.deepEqual(await direct.leases.list(), []);
  });

  await run("a registration reports the loss of its lease, and an alarm that blocks it", async () => {
    await using registration = await direct.register("k", "1");
    const { leader: memberId } = await direct.maintenance.status();
    await direct.raw.maintenance.alarm({ action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberId });
    await direct.leases.revoke((await direct.get("k"))!.leaseId!);
    await until(() => /LeaseLostError/.test(reports.join()) && /space exceeded/.test(reports.join()));
    await direct.maintenance.disarm({ memberId, type: "NOSPACE" });
    await until(() => registration.isRegistered);
  });

  await run("a key without a lease under a lock's name is an error, not an endless wait", async () => {
    await direct.put("jobs/1", "plain");
    const election = direct.election("jobs");
    for (const call of [
      () => direct.lock("jobs"),
      () => election.leader(),
      () => election.run("a", () => {}),
    ])
      await assert.rejects(call, /"jobs\/1" has no lease/);
    assert.equal(await direct.count(), 1);
  });

  await run("the loss of a session or of a lock without a callback is reported", async () => {
    const [session, lock] = [await direct.session({ ttlSeconds: 2 }), await direct.lock("l")];
    for (const { leaseId } of [session, lock]) await direct.leases.revoke(leaseId);
    await until(() => reports.length === 2);
    await (await direct.lock("l")).release();
    assert.equal(reports.length, 2);
  });

  await run("a limit on the start of a registration or a cache does not end it later", async (t) => {
    const { etcd, duringOutage } = await unreliable(t);
    const start = new AbortController();
    await using registration = await etcd.register("k", "1", { signal: start.signal });
    using cache = await etcd.cache({ signal: start.signal });
    start.abort();
    await registration.setValue("2");
    await until(() => cache.get("k")?.value === "2");
    await duringOutage(async () => {
      await assert.rejects(etcd.register("late", "", { timeoutMs: 50 }), { reason: "timeout" });
      await assert.rejects(etcd.cache({ timeoutMs: 50 }), { reason: "timeout" });
    });
    await registration.setValue("3");
    assert.deepEqual([await direct.count(), reports], [1, []]);
  });

  await run("a permanent error that ends a registration is reported", async () => {
    const registration = await direct.register("k", "1");
    await assert.rejects(registration.setValue("x".repeat(3e6)), { reason: "tooLarge" });
    await until(() => reports.length > 0);
    assert.match(reports.join(), /the registration of "k" has ended: .*larger than max/);
  });

  await run("a transaction is immutable, and one that was built in place is rejected", async () => {
    const base = direct.txn().ifAbsent("k");
    const [first] = [base.put("a", ""), base.put("b", "")];
    await first.commit();
    assert.equal(await direct.count(), 1);
    const inPlace = direct.txn();
    inPlace.put("c", "");
    await assert.rejects(inPlace.commit(), /return a new one/);
  });

  await run("a watch needs a key, a range or all", async () => {
    for (const options of [{}, { key: undefined }, { prefix: "" }, { all: false }])
      for (const start of [direct.watch, direct.follow])
        assert.throws(() => Reflect.apply(start, direct, [options]), /needs a key/);
  });

  for (const way of ["withLock", "run"] as const)
    await run(
      `close keeps the lock of ${way} until its callback has ended, even beyond its timeout`,
      async (t) => {
        const etcd = await clientOf(t, clientUrl);
        let held: { lock: Lock | Leadership<string>; end: () => void } | undefined;
        const body = (lock: Lock | Leadership<string>) => new Promise<void>((end) => (held = { lock, end }));
        const working = way === "run" ? etcd.election("l").run("a", body) : etcd.withLock("l", body);
        const watching = etcd.watch({ key: "none" }).next();
        await until(() => held !== undefined);
        const { lock, end } = held!;
        await etcd.close({ timeoutMs: 1 });
        assert.deepEqual(
          [lock.signal.aborted, lock.lossSignal.aborted, (await watching).done],
          [true, false, true],
        );
        await etcd.put("flushed", "", { guard: lock });
        await assert.rejects(direct.lock("l", { ifAvailable: true }), LockedError);
        end();
        await Promise.all([working, etcd.close()]);
        assert.equal(await direct.count({ prefix: "l/" }), 0);
        await assert.rejects(etcd.get("any"), { reason: "closed" });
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
      return entry?.value === value && entry.leaseId !== undefined && registration.isRegistered;
    };
    for (const damage of [
      () => direct.delete("k"),
      () => direct.put("k", "1"),
      () => direct.put("k", "other", { keepLease: true }),
      async () => direct.leases.revoke((await direct.get("k"))!.leaseId!),
    ]) {
      await damage();
      await until(() => isRepaired("1"));
    }
    let updating!: Promise<void>;
    await duringOutage(async () => {
      updating = registration.setValue("2");
      await direct.leases.revoke((await direct.get("k"))!.leaseId!);
    });
    await updating;
    assert.ok(await isRepaired("2"));
    await etcd.close();
    assert.deepEqual([registration.isRegistered, await direct.count()], [false, 0]);
    await assert.rejects(registration.setValue("3"), /closed/);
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

  await run("a cache takes its range among its options, as a watch does", async () => {
    await direct.txn().put("range/a", "1").put("range0", "2").commit();
    const calls: (readonly string[])[] = [];
    using cache = await direct.cache({ prefix: "range/", onChange: (_, keys) => calls.push(keys) });
    assert.deepEqual([cache.size, calls], [1, [["range/a"]]]);
  });

  await run("a cache is stale during an outage, and catches up across a compaction", async (t) => {
    const { etcd, duringOutage } = await unreliable(t);
    await direct.txn().put("m/a", "1").put("m/b", "2").commit();
    const calls: string[] = [];
    using cache = await etcd
      .namespace("m/")
      .json()
      .cache({
        onChange: ({ isStale }, keys) => calls.push(`${isStale ? "stale" : "current"} ${keys}`),
      });
    assert.deepEqual([cache.size, cache.get("a")?.value, calls], [2, 1, ["current a,b"]]);
    const { revision } = await direct.delete("m/b");
    await until(() => cache.revision === revision);
    assert.deepEqual([cache.has("b"), calls.at(-1)], [false, "current b"]);
    await duringOutage(async () => {
      await until(() => calls.at(-1) === "stale ");
      await direct.delete("m/a");
      await direct.maintenance.compact((await direct.put("m/c", "3")).revision);
    });
    await until(() => !cache.isStale);
    assert.deepEqual(
      [...cache].map(({ key }) => key),
      ["c"],
    );
  });

  await run("a cache reports an invalid value, keeps the last valid one, and goes on", async () => {
    await direct.txn().put("a", "1").put("b", "2").commit();
    using cache = await direct
      .json()
      .cache({ onChange: async (_, keys) => assert.notEqual(keys.join(), "a") });
    await direct.txn().put("a", "3").put("b", "invalid").commit();
    const { revision } = await direct.put("c", "4");
    await until(() => cache.revision === revision);
    assert.deepEqual([[...cache].map(({ value }) => value), cache.isStale], [[3, 2, 4], false]);
    assert.match(reports.join(), /AssertionError.*InvalidValueError|InvalidValueError.*AssertionError/s);
    const invalid: string[] = [];
    using later = await direct.json().cache({ onInvalid: ({ key }) => invalid.push(key) });
    assert.deepEqual([later.has("b"), later.size, invalid], [false, 2, ["b"]]);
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
    const transfer = direct.transact(
      async (stm) => stm.put("k", `${await stm.get("k")}${await conflict()}`),
      {
        timeoutMs: 50,
      },
    );
    await assert.rejects(transfer, /deadline exceeded/);
  });

  await run("a guard tells a conflict from its loss, and is checked without a write too", async () => {
    const guard = await direct.lock("l");
    let attempts = 0;
    const conflictOnce = async () => (++attempts === 1 ? String(await direct.put("k", "")) : "held");
    assert.equal((await direct.update("k", conflictOnce, { guard })).value, "held");
    await guard.release();
    await assert.rejects(
      direct.update("k", () => KEEP, { guard }),
      LeaseLostError,
    );
    await assert.rejects(
      direct.transact((view) => view.get("k"), { guard }),
      LeaseLostError,
    );
  });

  await run("a watch's revision follows the loop, and advances while its keys are quiet", async (t) => {
    using watch = (await clientOf(t, clientUrl, { probeIntervalMs: 200 })).watch({ key: "k" });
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
    const ahead = direct.watch({ all: true, fromRevision });
    for (const result of [ahead.ready, ahead.next()]) await assert.rejects(result, { reason: "restored" });
    using waiting = direct.watch({ all: true, fromRevision, allowFutureRevision: true });
    await waiting.ready;
    for (const value of ["1", "2"]) await direct.put("k", value);
    assert.equal((await next(waiting)).revision, fromRevision);
  });

  await run("withLock rejects with LeaseLostError whatever the loss made its callback throw", async () => {
    const held = direct.withLock("l", (lock) =>
      Promise.all([direct.leases.revoke(lock.leaseId), sleep(60_000, undefined, { signal: lock.signal })]),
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
      (options) => direct.list(options).toArray(),
      (options) => direct.update("k", () => "", options),
      (options) => direct.session(options),
      (options) => direct.lock("l", options),
      (options) => direct.watch({ ...options, all: true }).ready,
      (options) => direct.cache(options),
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
    using watch = jobs.watch({ all: true });
    await watch.ready;
    await using lock = await jobs.lock("a");
    await jobs.put("a", 1, { lease: lock.leaseId });
    using cache = await jobs.cache();
    const [listed] = (await jobs.txn().list().commit()).results;
    for (const entries of [await jobs.list().toArray(), listed!, [...cache], (await next(watch)).events])
      assert.deepEqual(
        entries.map(({ key }) => key),
        ["a"],
      );
    await jobs.text().put("b", "", { lease: lock.leaseId });
    await assert.rejects(jobs.list().toArray(), { name: "InvalidValueError" });
  });

  await run("a key that is not UTF-8 can be passed back to its namespace", async () => {
    const store = direct.namespace("é/");
    for (const byte of [0xfe, 0xff]) await store.put(Uint8Array.of(0xc3, 0xa9, byte), "");
    using cache = await store.cache();
    assert.equal(cache.size, 2);
    for (const { key } of cache) assert.equal((await store.delete(key)).deleted, 1);
    await assert.rejects(store.get("\udcc3\udca9"), TypeError); // a second spelling of "é"
  });
});
