/**
 * Failures that have broken other etcd clients, on our server and upstream. The numbers are those
 * of "Tested failures" in the client's README. `CLIENT_OUTAGE_SECONDS` lengthens scenario 11.
 */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import dns from "node:dns/promises";
import { once } from "node:events";
import { cpSync, renameSync, rmSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { IS_LONG } from "@etcd-ts/base/testing";
import { connect, type Etcd, type Leadership, LeaseLostError, ResumableWatch } from "@etcd-ts/client";
import {
  CertificateDirectory,
  Cluster,
  FaultyProxy,
  freePort,
  LONG_TIMEOUTS,
  Member,
  mustRun,
  ours,
  ROOT,
  until,
} from "@etcd-ts/harness";
import { TestAuthority } from "@etcd-ts/transport/testing";
import {
  abortReason,
  clientOf,
  concurrently,
  next,
  proxied,
  SERVERS,
} from "../../fixtures/client-fixtures.ts";

const OUTAGE_MS = Number(process.env.CLIENT_OUTAGE_SECONDS ?? 5) * 1000;
const WATCHERS = "etcd_debugging_mvcc_watcher_total";
const FAST_PINGS = { keepaliveIntervalMs: 1000, keepaliveTimeoutMs: 3000 };

const queued = (etcd: Etcd, name: string, count: number) =>
  until(async () => (await etcd.count({ prefix: `${name}/` })) === count);

/** Runs a program in a process of its own, which must exit by itself. */
function runProgram({ clientUrl }: Member, body: string, beforeImport = ""): Promise<string> {
  const source = `${beforeImport} const { connect } = await import("@etcd-ts/client");
    const etcd = await connect({ endpoints: "${clientUrl}", timeoutMs: 60000 }); ${body}`;
  return mustRun(process.execPath, [...process.execArgv, "--input-type=module", "-e", source], { cwd: ROOT });
}

async function watchScenarios(t: TestContext, program: string): Promise<void> {
  const member = await Member.startIn(t, { program });

  await t.test("1: cuts while catching up lose no event", async (t) => {
    const { etcd, direct, proxy } = await proxied(t, member);
    await concurrently(3000, () => direct.put("1", "x".repeat(2000)));
    let version = 0;
    for await (const { events } of etcd.watch({ key: "1", fromRevision: 1 })) {
      assert.equal(events[0]?.type === "put" && events[0].version, ++version);
      if (version % 1000 === 1) proxy.cut();
      if (version === 3000) break;
    }
    assert.equal(version, 3000);
  });

  await t.test("2: a write during a disconnection before the first event is delivered", async (t) => {
    const { etcd, direct, whileDisconnected } = await proxied(t, member, { probeIntervalMs: 200 });
    const watch = etcd.watch({ key: "2" });
    await watch.ready;
    for (const value of ["a", "b", "c"]) {
      const change = next(watch);
      await direct.put("elsewhere", "");
      await until(async () => (await member.metric(WATCHERS)) === 1);
      await whileDisconnected(() => direct.put("2", value));
      assert.equal((await change).events[0]?.value, value);
    }
  });

  await t.test("3: progress carries a quiet watch past a compaction; a real gap is reported", async (t) => {
    const { etcd, direct, whileDisconnected } = await proxied(t, member, { probeIntervalMs: 200 });
    const { revision: first } = await direct.put("elsewhere", "");
    const request = { key: Buffer.from("3"), startRevision: first };
    const quiet = new ResumableWatch(etcd.keyspace.client, request, { requestsProgress: true }).responses();
    const { revision } = await direct.put("elsewhere", "");
    while ((await next(quiet)).header!.revision < revision);
    await whileDisconnected(() => direct.maintenance.compact(revision).then(() => direct.put("3", "a")));
    while ((await next(quiet)).events.length === 0);

    const [watch, follow] = [etcd.watch({ key: "3" }), etcd.follow({ key: "3" })];
    await Promise.all([watch.ready, follow.next()]);
    await whileDisconnected(async () => {
      await direct.put("3", "b");
      await direct.maintenance.compact((await direct.put("3", "c")).revision);
    });
    await assert.rejects(watch.next(), { name: "WatchGapError", reason: "compacted" });
    const reset = await next(follow);
    assert.equal(reset.type === "reset" && reset.entries[0]?.value, "c");
  });

  await t.test("8: a stalled reader delays nobody; abandoned loops leave no watcher", async (t) => {
    const etcd = await clientOf(t, member.clientUrl);
    const { revision: fromRevision } = await etcd.put("8", "");
    const [stalled, active] = [
      etcd.watch({ key: "8", fromRevision }),
      etcd.watch({ key: "8", fromRevision }),
    ];
    await Promise.all([stalled.next(), active.next()]);
    await concurrently(100, () => etcd.put("8", "x".repeat(120_000)));
    for (const watch of [active, stalled]) {
      for (let i = 1; i <= 100; i++) assert.equal((await next(watch)).revision, fromRevision + i);
      watch.close();
    }
    const { revision } = await etcd.put("8", "");
    await concurrently(500, async () => {
      for (let i = 0; i < (IS_LONG ? 20 : 2); i++)
        for await (const _ of etcd.watch({ key: "8", fromRevision: revision })) break;
    });
    await until(async () => (await member.metric(WATCHERS)) === 0);
  });

  await t.test("4, 6: a watch outlasts a graceful restart, and reports a rollback", async (t) => {
    const etcd = await clientOf(t, member.clientUrl);
    const [watch, follow] = [etcd.watch({ key: "4" }), etcd.follow({ key: "4" })];
    await Promise.all([watch.ready, follow.next()]);
    const changes = Promise.all([next(watch), next(follow)]);
    await member.stop();
    cpSync(member.dataDir, `${member.dataDir}.old`, { recursive: true });
    await member.start();
    await etcd.put("4", "rolled back");
    await changes;
    await member.end();
    rmSync(member.dataDir, { recursive: true });
    renameSync(`${member.dataDir}.old`, member.dataDir);
    await member.start();
    await assert.rejects(watch.next(), { name: "WatchGapError", reason: "restored" });
    const reset = await next(follow);
    assert.deepEqual(reset.type === "reset" && reset.entries, []);
  });
}

async function lockScenarios(t: TestContext, program: string, etcdctl: string): Promise<void> {
  const member = await Member.startIn(t, { program });

  await t.test("12: an acquisition that is canceled at any step leaves no key", async (t) => {
    const { etcd, direct, proxy, whileDisconnected } = await proxied(t, member);
    const held = await direct.lock("12");
    proxy.delayMs = 2;
    for (let timeoutMs = 1; timeoutMs < 40; timeoutMs += 2)
      await assert.rejects(etcd.lock("12", { timeoutMs, ttlSeconds: 3600 }), /deadline exceeded/);
    await queued(direct, "12", 1);
    const waiting = etcd.lock("12");
    await queued(direct, "12", 2);
    await whileDisconnected(async () => {
      await held.release();
      await direct.maintenance.compact((await direct.put("elsewhere", "")).revision);
    });
    assert.ok((await waiting).fencingToken > held.fencingToken);
  });

  await t.test("9: when packets vanish, the holder is notified before its successor starts", async (t) => {
    const { etcd, direct, proxy } = await proxied(t, member);
    const { signal } = await etcd.lock("9", { ttlSeconds: 4 });
    proxy.mode = "blackhole";
    proxy.blackhole();
    await direct.lock("9");
    assert.ok(signal.reason instanceof LeaseLostError);
  });

  await t.test("9: a guarded write fails after the event loop was blocked beyond the TTL", async () => {
    const args = JSON.stringify([
      ...LONG_TIMEOUTS,
      `--endpoints=${member.clientUrl}`,
      "lock",
      "blocked",
      "true",
    ]);
    const body = `const lock = await etcd.lock("blocked", { ttlSeconds: 4 });
      (await import("node:child_process")).execFileSync(${JSON.stringify(etcdctl)}, ${args});
      console.log(lock.signal.aborted, await etcd.put("a", "", { guard: lock }).then(() => true, () => false));
      await etcd.close();`;
    assert.equal(await runProgram(member, body), "true false\n");
  });

  await t.test(
    "9: a holder learns at once of a suspend beyond its TTL, and ignores a step back",
    async () => {
      // During a suspend, only the wall clock advances.
      const before = "const { now } = Date; let stepMs = 0; Date.now = () => now() + stepMs;";
      const body = `const { signal } = await etcd.lock("suspended", { ttlSeconds: 3600 });
      stepMs = -1e7;
      await etcd.withLock("other", () => console.log(signal.aborted));
      stepMs += 3600_000;
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      console.log(signal.reason.name);
      await etcd.close();`;
      assert.equal(await runProgram(member, body, before), "false\nLeaseLostError\n");
    },
  );

  await t.test("10: a waiting candidate that loses its lease fails at once", async (t) => {
    const etcd = await clientOf(t, member.clientUrl);
    const leader = await etcd.election("10").campaign("a");
    const failed = assert.rejects(etcd.election("10").campaign("b", { ttlSeconds: 36_000 }), LeaseLostError);
    await queued(etcd, "10", 2);
    for await (const { leaseId } of etcd.list({ prefix: "10/" }))
      if (leaseId !== leader.leaseId) await etcd.leases.revoke(leaseId!);
    await failed;
  });

  await t.test("etcdctl keeps its lock under a running command, whatever signals it gets", async (t) => {
    const etcd = await clientOf(t, member.clientUrl);
    const script = `process.on("SIGHUP", () => console.log("hangup")).on("SIGQUIT", () => process.exit(7));
      console.log("running"); setTimeout(() => {}, 60000);`;
    const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
    const child = spawn(ours("etcdctl"), [...flags, "lock", "signals", "--", process.execPath, "-e", script]);
    t.after(() => child.kill("SIGKILL"));
    const exit = once(child, "exit");
    await once(child.stdout, "data");
    for (const signal of ["SIGINT", "SIGINT", "SIGTERM", "SIGTERM", "SIGUSR2", "SIGALRM"] as const) {
      child.kill(signal);
      child.kill("SIGHUP");
      assert.equal(String(await Promise.race([once(child.stdout, "data"), exit])), "hangup\n", signal);
    }
    await assert.rejects(etcd.lock("signals", { ifAvailable: true }), { name: "LockedError" });
    child.kill("SIGQUIT");
    assert.deepEqual([await exit, await etcd.count({ prefix: "signals/" })], [[7, null], 0]);
  });

  for (const cause of ["a hangup", "a loss", "a signal to its group"])
    await t.test(
      `after ${cause}, etcdctl lock waits until the worker of its shell has stopped`,
      async (t) => {
        const etcd = await clientOf(t, member.clientUrl);
        const script = `const stop = () => setTimeout(() => (console.log("stopped"), process.exit()), 200);
        process.on("SIGHUP", stop).on("SIGTERM", stop); console.log("running"); setTimeout(() => {}, 60000);`;
        const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
        const shell = ["sh", "-c", '"$0" -e "$1"; true', process.execPath, script];
        const child = spawn(ours("etcdctl"), [...flags, "lock", "tree", "--", ...shell], { detached: true });
        t.after(() => child.kill("SIGKILL"));
        const exit = once(child, "exit").then(() => "exited");
        await once(child.stdout, "data");
        const stopped = once(child.stdout, "data");
        if (cause === "a hangup") child.kill("SIGHUP");
        else if (cause === "a loss") await etcd.deleteRange({ prefix: "tree/" });
        else process.kill(-child.pid!, "SIGTERM");
        assert.equal(String(await Promise.race([stopped, exit])), "stopped\n");
        await exit;
      },
    );

  await t.test(
    "13: a lock excludes etcdctl, the Lock service and its own client, and their tokens rise",
    async (t) => {
      const etcd = await clientOf(t, member.clientUrl);
      const session = await etcd.session();
      const lock = await etcd.lock("13");
      await assert.rejects(etcd.lock("13", { ifAvailable: true }), { name: "LockedError" });
      const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
      const other = mustRun(etcdctl, [...flags, "lock", "13", "printenv", "ETCD_LOCK_REV"]);
      await queued(etcd, "13", 2);
      const last = etcd.withLock("13", ({ fencingToken }) => fencingToken);
      await queued(etcd, "13", 3);
      await lock.release();
      assert.ok(lock.fencingToken < Number(await other) && Number(await other) < (await last));
      await etcd.raw.lock.lock({ name: Buffer.from("13"), lease: BigInt(`0x${session.leaseId}`) });
      await assert.rejects(etcd.lock("13", { ifAvailable: true }), { name: "LockedError" });
    },
  );
}

async function callScenarios(t: TestContext, program: string): Promise<void> {
  const member = await Member.startIn(t, { program });

  await t.test("14: a write whose response is lost is sent once, with an unknown outcome", async (t) => {
    const { etcd, direct, proxy, whileDisconnected } = await proxied(t, member);
    const update = etcd.update("14", () => {
      proxy.blackhole("responses");
      return "once";
    });
    await until(async () => (await direct.get("14")) !== undefined);
    await whileDisconnected(async () => {
      await assert.rejects(update, { outcome: "unknown" });
      await assert.rejects(etcd.put("14", "never", { timeoutMs: 200 }), { outcome: "not-applied" });
    });
    assert.equal((await etcd.get("14"))?.version, 1);
  });

  await t.test("15: failover verifies the name of each endpoint", async (t) => {
    const [authority, directory] = [new TestAuthority("test"), new CertificateDirectory()];
    t.after(() => directory.remove());
    const { cert, key } = authority.issue({ names: ["localhost"], usage: "both" });
    const flags = [
      `--cert-file=${directory.write("cert", cert)}`,
      `--key-file=${directory.write("key", key)}`,
    ];
    const { clientUrl } = await Member.startIn(t, { program, flags, clientScheme: "https" });
    const tls = { ca: authority.cert };
    const endpoints = [
      `127.0.0.1:${await freePort()}`,
      clientUrl,
      clientUrl.replace("127.0.0.1", "localhost"),
    ];
    const changes: string[] = [];
    await clientOf(t, endpoints, {
      tls,
      onConnectionChange: (c) => changes.push(`${c.endpoint} ${c.state} ${c.reason}`),
    });
    await until(() =>
      changes.some((text) => text.startsWith(`${clientUrl} failed`) && text.includes("x509")),
    );
  });

  await t.test(
    "16: an idle connection dies silently, and the endpoint moves to another server",
    async (t) => {
      const { etcd, proxy } = await proxied(t, member, { keepaliveIntervalMs: 3_600_000 });
      await etcd.put("16", "old address");
      proxy.blackhole();
      proxy.target = (await Member.startIn(t, { program })).clientUrl;
      await assert.rejects(etcd.get("16", { timeoutMs: 600 }), /deadline exceeded/);
      assert.equal(await etcd.get("16"), undefined);
    },
  );

  await t.test("17: a session outlives the timeout and signal of its grant", async (t) => {
    const etcd = await clientOf(t, member.clientUrl);
    const controller = new AbortController();
    const session = await etcd.session({ ttlSeconds: 8, timeoutMs: 5000, signal: controller.signal });
    controller.abort();
    const longer = await etcd.leases.grant(9);
    await until(async () => (await etcd.leases.get(longer)) === undefined);
    assert.ok(!session.signal.aborted && (await etcd.leases.get(session)));
    await etcd.leases.revoke(session);
    assert.match(String(await abortReason(session.signal)), /revoked/);
  });

  await t.test("18: close settles every promise, and the process exits", async () => {
    await assert.rejects(connect({ endpoints: "127.0.0.1:1", timeoutMs: 100 }), { name: "RequestError" });
    const body = `await connect({ endpoints: "127.0.0.1:1", timeoutMs: 100 }).catch(() => {});
      await etcd.lock("18");
      etcd.watch({ all: true });
      const all = Promise.allSettled([etcd.lock("18"), etcd.watch({ key: "none" }).next(),
        etcd.maintenance.status({ endpoint: "127.0.0.1:1", timeoutMs: Infinity })]);
      await etcd.close();
      console.log((await all).map(({ status }) => status).join(), await etcd.get("a").catch(String));`;
    assert.equal(
      await runProgram(member, body),
      "rejected,fulfilled,rejected RequestError: the client is closed\n",
    );
  });
}

async function clusterScenarios(t: TestContext, program: string): Promise<void> {
  const cluster = await Cluster.startIn(t, 3, { program, flags: ["--grpc-keepalive-min-time=100ms"] });
  const { members } = cluster;
  const urls = members.map(({ clientUrl }) => clientUrl);

  await t.test("discovery adds the other members", async (t) => {
    const etcd = await clientOf(t, urls[0]!, { discoveryIntervalMs: 100 });
    await until(() => urls.every((url) => etcd.endpoints.includes(url)));
  });

  await t.test("5: a watch leaves a frozen member", async (t) => {
    const lost: string[] = [];
    const etcd = await clientOf(t, urls, {
      ...FAST_PINGS,
      onConnectionChange: (c) => c.state === "lost" && lost.push(c.endpoint),
    });
    const watch = etcd.watch({ key: "5" });
    const change = next(watch);
    // Seconds later, a probe would move the watch before the pings end its connection.
    await watch.ready;
    const index = urls.indexOf(etcd.keyspace.client.pool.current);
    process.kill(members[index]!.pid, "SIGSTOP");
    t.after(() => process.kill(members[index]!.pid, "SIGCONT"));
    const writer = await clientOf(t, urls.toSpliced(index, 1));
    await until(() => writer.put("5", "a", { timeoutMs: 2000 }).then(Boolean, () => false));
    assert.equal((await change).events[0]?.value, "a");
    assert.ok(lost.includes(urls[index]!));
  });

  await t.test("11: across an outage, at most one of three candidates leads", async (t) => {
    const stop = new AbortController();
    t.after(() => stop.abort());
    const terms: AbortSignal[] = [];
    let overlaps = 0;
    const lead = ({ signal }: Leadership<string>) => {
      overlaps += terms.filter(({ aborted }) => !aborted).length;
      terms.push(signal);
      return abortReason(signal);
    };
    for (const url of urls)
      void (await clientOf(t, url)).election("11").run("", lead, { ttlSeconds: 4, signal: stop.signal });
    await until(() => terms.length > 0);
    await Promise.all(members.map((member) => member.end()));
    await sleep(OUTAGE_MS);
    assert.ok(terms.every(({ aborted }) => aborted));
    await cluster.start();
    await until(() => terms.some(({ aborted }) => !aborted));
    assert.equal(overlaps, 0);
  });

  await t.test("5: a member without a leader rejects writes as not applied", async (t) => {
    const etcd = await clientOf(t, urls[0]!);
    await Promise.all(members.slice(1).map((member) => member.end()));
    await until(async () => (await etcd.maintenance.status()).leader === 0n);
    await assert.rejects(etcd.put("5", "b", { timeoutMs: 1000 }), { outcome: "not-applied" });
    assert.equal((await etcd.get("5", { serializable: true }))?.value, "a");
  });
}

async function partitionScenario(t: TestContext, program: string): Promise<void> {
  const cluster = await Cluster.createIn(t, 3, { program });
  const { members } = cluster;
  const proxies = await Promise.all(members.map(({ peerUrl }) => FaultyProxy.start(peerUrl)));
  for (const [i, member] of members.entries()) {
    t.after(() => proxies[i]!.close());
    member.flags.push(`--initial-advertise-peer-urls=${proxies[i]!.url}`);
    member.initialCluster = members.map(({ name }, j) => `${name}=${proxies[j]!.url}`).join();
  }
  await cluster.start();
  const [first, ...others] = members.map(({ clientUrl }) => clientUrl);
  // The unreachable endpoint lies between the partitioned member and the healthy ones.
  const etcd = await clientOf(t, [first!, "127.0.0.1:1", ...others]);
  const change = next(etcd.watch({ key: "5", fromRevision: 1 }));
  let index = -1;
  await until(async () => {
    index = (await Promise.all(members.map((member) => member.metric(WATCHERS)))).indexOf(1);
    return index >= 0;
  });
  const { header } = await etcd.maintenance.status({ endpoint: members[index]!.clientUrl });
  proxies[index]!.mode = "reject";
  for (const proxy of proxies) {
    proxy.rejectedRequests = new RegExp(`x-server-from: ${header!.memberId.toString(16)}`, "i");
    proxy.cut();
  }
  const writer = await clientOf(t, members[(index + 1) % 3]!.clientUrl);
  await until(() => writer.put("5", "a", { timeoutMs: 2000 }).then(Boolean, () => false));
  assert.equal((await change).events[0]?.value, "a");
  const partitioned = await clientOf(t, members[index]!.clientUrl);
  assert.equal(await partitioned.get("5", { serializable: true }), undefined);
}

async function addressScenario(t: TestContext, program: string): Promise<void> {
  let address = "127.0.0.1";
  const lookup = t.mock.method(dns, "lookup", async () => [{ address, family: 4 }]);
  syncBuiltinESMExports();
  t.after(() => {
    lookup.mock.restore();
    syncBuiltinESMExports();
  });
  const member = await Member.startIn(t, { program });
  const { port } = new URL(member.clientUrl);
  await using etcd = await connect({ endpoints: `localhost:${port}`, timeoutMs: 60_000 });
  const session = await etcd.session({ ttlSeconds: 600 });
  const watch = etcd.watch({ key: "16", fromRevision: 1 });
  await Promise.all([next(watch), etcd.put("16", address)]);
  const change = next(watch);
  await member.end();
  member.flags.push(`--listen-client-urls=http://127.0.0.2:${port}`);
  await member.start();
  await assert.rejects(etcd.get("16", { timeoutMs: 200 }));
  address = "127.0.0.2";
  await etcd.put("16", address, { lease: session });
  assert.equal((await change).events[0]?.value, address);
}

// These replace the resolver of the process, so they run alone.
for (const { name, program, skip } of SERVERS)
  test(
    `16: a name resolves to a new address, on ${name}`,
    { skip: skip || (process.platform !== "linux" && "needs 127.0.0.2") },
    (t) => addressScenario(t, program),
  );

// The watch scenarios load the event loop, so they do not run beside those with short leases.
describe("watches", { concurrency: true }, () => {
  for (const { name, program, skip } of SERVERS)
    test(`watches survive faults on ${name}`, { skip }, (t) => watchScenarios(t, program));
});

describe("locks, calls and clusters", { concurrency: true }, () => {
  for (const { name, program, etcdctl, skip } of SERVERS) {
    test(`locks survive faults on ${name}`, { skip }, (t) => lockScenarios(t, program, etcdctl));
    test(`calls survive faults on ${name}`, { skip }, (t) => callScenarios(t, program));
    test(`5: a watch leaves a partitioned member of ${name}`, { skip }, (t) => partitionScenario(t, program));
    test(`the client survives faults in a cluster of ${name}`, { skip }, (t) => clusterScenarios(t, program));
  }
});
