/** Tests the bundle that is published, which also starts much faster than the separate modules. */

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { promisify } from "node:util";
import { IS_LONG } from "@etcd-ts/base/testing";
import * as client from "@etcd-ts/client/node";
import type * as Library from "@etcd-ts/embed/library";
import { build } from "esbuild";
import { changeValue } from "../fixtures/database-damage.ts";
import { BUNDLE, library } from "../fixtures/embedded.ts";

const { startCluster, startEtcd } = library;

const scratch = mkdtempSync(join(tmpdir(), "etcd-library-"));
process.env.TMPDIR = scratch;
after(() => rmSync(scratch, { recursive: true }));

const portOf = ({ endpoints }: Library.EtcdServer) => Number(new URL(endpoints[0]!).port);

test("three members serve a put and a watch without output, and the process exits by itself", async () => {
  const script = `
    import { startCluster } from ${JSON.stringify(BUNDLE)};
    const cluster = await startCluster();
    const { revision } = await cluster.members[0].client().put("k", "v");
    const watcher = cluster.members[2].client().watch({ key: "k", fromRevision: revision });
    for await (const change of watcher) {
      console.log(change.events[0].value, process.listenerCount("SIGTERM"));
      break;
    }
    await cluster.close();`;
  const env = { ...process.env, ETCD_LOG_LEVEL: "debug" };
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "-e", script],
    { env },
  );
  assert.deepEqual({ stdout, stderr }, { stdout: "v 0\n", stderr: "" });
});

test("--auto-repair rejects a data directory that is in use, and finds a damaged one", async () => {
  const options = { dataDir: join(scratch, "repaired"), flags: { "auto-repair": true } };
  await using etcd = await startEtcd(options);
  await etcd.client().put("k", "intact");
  await assert.rejects(startEtcd(options), /is in use by another member/);
  await etcd.stop();
  changeValue(options, "intact", "broken");
  await assert.rejects(etcd.start(), /is damaged.*not repaired: .* no --backup-url/);
});

test("a data directory outlives a kill and a close, and child processes inherit no port or lock", async (t) => {
  const dataDir = join(scratch, "durable");
  await using first = await startEtcd({ dataDir });
  await first.client().put("k", "v");
  await assert.rejects(startEtcd({ dataDir }), /is in use by another member/);
  const child = spawn("cat");
  t.after(() => child.kill());
  const { endpoints } = first;
  await first.kill();
  await first.start();
  assert.deepEqual(first.endpoints, endpoints);
  await first.close();
  await assert.rejects(first.start(), /is closed/);
  await using second = await startEtcd({ dataDir });
  assert.equal((await second.client().get("k"))?.value, "v");
});

test("the cluster controls work with auth enabled and with fake timers", async (t) => {
  t.mock.timers.enable();
  await using server = await startEtcd({ flags: { "bcrypt-cost": 4 } });
  const { auth } = server.client();
  await auth.addUser("root", "secret");
  await auth.grantRole("root", "root");
  await auth.enable();
  const etcd = server.client({ credentials: { user: "root", password: "secret" } });
  const lease = await etcd.leases.grant(3600);
  const { revision } = await etcd.put("k", "v", { lease });
  await server.expireLease(lease);
  await assert.rejects(server.expireLease(lease), /lease not found/);
  assert.equal(await server.compact(), revision + 1);
  await assert.rejects(etcd.get("k", { revision }), /compacted/);
  const socket = connect(portOf(server), "127.0.0.1");
  socket.write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n");
  await once(socket, "data");
  await Promise.all([once(socket.resume(), "close"), server.dropConnections()]);
  await server.restart();
  assert.equal(await etcd.get("k"), undefined);
});

test("an isolated leader is replaced, and receives nothing until it is healed", async () => {
  await using cluster = await startCluster();
  const old = await cluster.leader();
  await cluster.isolate(old);
  const next = await cluster.leader();
  assert.notEqual(next, old);
  const { revision } = await next.client().put("k", "v");
  const body = JSON.stringify({ key: btoa("k"), serializable: true });
  const readLocally = async () =>
    (await fetch(`${old.endpoints[0]}/v3/kv/range`, { method: "POST", body })).text();
  assert.match(await readLocally(), /"revision":"1"/);
  await next.kill();
  await assert.rejects(cluster.leader(), /no quorum/);
  await cluster.heal();
  await next.start();
  assert.equal(await cluster.compact(), revision);
  assert.match(await readLocally(), /"count":"1"/);
});

test("an in-process client has flow control, and exact outcomes across restarts", async () => {
  await using server = await startEtcd();
  const etcd = server.client({ inProcess: true, timeoutMs: 60_000 });
  const stalled = etcd.watch({ key: "k", fromRevision: 1 });
  await Promise.all([stalled.next(), etcd.put("k", "")]);
  for (let i = 0; i < 40; i++) await etcd.put("k", "x".repeat(500_000));
  const metrics = await (await fetch(`${server.endpoints[0]}/metrics`)).text();
  assert.ok(Number(/^etcd_network_client_grpc_sent_bytes_total (.*)$/m.exec(metrics)![1]) < 10e6);
  const [{ revision }] = await Promise.all([etcd.put("k", "in flight"), server.stop()]);
  await assert.rejects(etcd.put("k", "never", { timeoutMs: 50 }), { outcome: "not-applied" });
  await server.start();
  for (let i = 3; i <= revision; i++) assert.equal((await stalled.next()).value.revision, i);
  await Promise.all([assert.rejects(etcd.put("k", ""), { outcome: "unknown" }), server.kill()]);
});

test("an in-process watch leaves an isolated member", async () => {
  await using cluster = await startCluster();
  const etcd = cluster.client({ inProcess: true, timeoutMs: 60_000 });
  const watch = etcd.watch({ key: "k", fromRevision: 1 });
  await Promise.all([watch.next(), etcd.put("k", "before")]);
  await cluster.isolate(cluster.members[0]!);
  await (await cluster.leader()).client().put("k", "after");
  assert.equal((await watch.next()).value.events[0].value, "after");
});

test("process.exit() during a start ends the process with its code", async () => {
  for (let round = 0; round < (IS_LONG ? 20 : 2); round++) {
    // Exits as soon as the gate counts a thread in native code.
    const script = `
      const threads = require("node:worker_threads");
      let gate;
      threads.Worker = class extends threads.Worker {
        constructor(url, options) { super(url, options); gate = options.workerData.nativeGate; }
      };
      require(${JSON.stringify(BUNDLE)}).startEtcd().then(() => process.exit(7));
      setInterval(() => gate && Atomics.load(gate, 0) > 0 && process.exit(7), 1);`;
    await assert.rejects(promisify(execFile)(process.execPath, ["-e", script]), { code: 7, stderr: "" });
  }
});

test("errors and sessions pass between the library's client and another copy", async () => {
  await using server = await startEtcd();
  const etcd = server.client();
  await assert.rejects(etcd.put("k", "v", { lease: "1" }), client.RequestError);
  await etcd.put("k", "not JSON");
  await assert.rejects(etcd.json().get("k"), client.InvalidValueError);
  assert.ok(new library.WatchGapError("compacted", 1) instanceof client.WatchGapError);
  assert.ok(new library.LeaseLostError("1", "") instanceof client.LeaseLostError);
  class Subclass extends client.LeaseLostError {}
  for (const type of [Subclass, client.RequestError])
    assert.ok(!(new library.LeaseLostError("1", "") instanceof type));
  await using other = await client.connect({ endpoints: server.endpoints });
  await etcd.put("k", "", { lease: await other.session() });
});

test("a member starts in a program that runs under `node --watch`", async () => {
  const script = `require(${JSON.stringify(BUNDLE)}).startEtcd().then((server) => server.close())`;
  const env = { ...process.env, WATCH_REPORT_DEPENDENCIES: "1" };
  await promisify(execFile)(process.execPath, ["-e", script], { env });
});

test("an application that has bundled the library is told to mark it as external", async () => {
  const stdin = {
    contents: `import { startEtcd } from ${JSON.stringify(BUNDLE)}; startEtcd();`,
    resolveDir: scratch,
  };
  for (const [format, name] of [
    ["esm", "app.mjs"],
    ["cjs", "app.cjs"],
  ] as const) {
    const outfile = join(scratch, name);
    await build({ stdin, outfile, format, bundle: true, platform: "node" });
    await assert.rejects(promisify(execFile)(process.execPath, [outfile]), {
      stderr: /^Error: .*mark it as external/m,
    });
  }
});

test("invalid options are TypeErrors", async () => {
  for (const [options, message] of [
    [{ datadir: "x" }, /unknown option "datadir"/],
    [{ port: "1" }, /"port" must be an integer/],
    [{ flags: { "config-file": "x" } }, /"config-file" cannot be used/],
    [{ flags: { "max-wal": 1 } }, /Did you mean --max-wals/],
    [{ flags: { "election-timeout": 1 } }, /should be at least as 5 times/],
  ] as const)
    await assert.rejects(startEtcd(options as object), { name: "TypeError", message });
});

test("a fatal error rejects `closed`, and spares the application", async () => {
  await using server = await startEtcd({ flags: { "snapshot-count": 20 } });
  const closed = assert.rejects(server.closed, /no such file/);
  rmSync(join(server.dataDir, "member/snap"), { recursive: true });
  const etcd = server.client();
  while (server.isRunning) await etcd.put("k", "v").catch(() => {});
  await closed;
  assert.equal(existsSync(server.dataDir), false);
});

test("no thread, descriptor or file remains after a close, a failed start or an abort", {
  skip: process.platform !== "linux" && "needs /proc",
}, async () => {
  const usage = () => ["/proc/self/task", "/proc/self/fd", scratch].map((path) => readdirSync(path).length);
  const before = usage();
  for (let round = 0; round < (IS_LONG ? 20 : 2); round++) {
    await using server = await startEtcd();
    await server.client().put("k", "v");
    if (round === 0) await assert.rejects(startEtcd({ port: portOf(server) }), /address already in use/);
  }
  for (const stage of ["configuring peer listeners", "starting an etcd server", "now serving"]) {
    const controller = new AbortController();
    const onLog = ({ msg }: Library.LogEntry) => msg.startsWith(stage) && controller.abort(new Error(stage));
    await assert.rejects(startCluster({ members: 2, signal: controller.signal, onLog }), { message: stage });
  }
  assert.deepEqual(usage(), before);
});
