/** Tests what all listeners of a member have in common. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { freePort, mustRun, ours, upstream, withMember, withoutUpstream } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

/** `/proc/net/tcp` counts in hundredths of a second. */
const TICKS_A_SECOND = 100;

test("an idle connection gets TCP keepalive probes every 30 seconds", {
  skip: process.platform !== "linux" && "only Linux reports socket timers",
}, async () => {
  const [metrics, http] = [await freePort(), await freePort()];
  const flags = [
    `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
    `--listen-client-http-urls=http://127.0.0.1:${http}`,
  ];
  await withMember({ flags }, async (member) => {
    await member.start();
    const [grpc, peer] = [member.clientUrl, member.peerUrl].map((url) => Number(new URL(url).port));
    for (const port of [grpc!, peer!, metrics, http]) {
      // On a port with only gRPC, the server speaks first.
      const socket = await greeted(port, port === grpc ? "" : "GET /version HTTP/1.1\r\nHost: h\r\n\r\n");
      const seconds = await probeIn(port);
      socket.destroy();
      assert.ok(seconds > 20 && seconds <= 30, `port ${port}: ${seconds} s`);
    }
  });
});

/** Opens a connection and waits for the server's first response. */
async function greeted(port: number, greeting: string): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  socket.write(greeting);
  await once(socket, "data");
  return socket;
}

/**
 * How many seconds remain until the server sends a keep-alive probe on the only connection to this
 * port. NaN if it sends none.
 */
async function probeIn(port: number): Promise<number> {
  const local = `:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  const ESTABLISHED = "01";
  for (const line of readFileSync("/proc/net/tcp", "utf8").split("\n")) {
    const [, address, , state, , timer = ""] = line.trim().split(/\s+/);
    if (address?.endsWith(local) !== true || state !== ESTABLISHED) continue;
    const [kind, ticks = ""] = timer.split(":");
    if (kind === "02") return Number.parseInt(ticks, 16) / TICKS_A_SECOND;
    // Until the response is acknowledged, the timer is for sending it again.
    const isAwaited = kind === "01";
    if (!isAwaited) return Number.NaN;
    await new Promise(setImmediate);
    return probeIn(port);
  }
  return Number.NaN;
}

test("0.0.0.0 is served on both families, on every listener", async () => {
  const [metrics, client] = [await freePort(), await freePort()];
  const flags = [
    `--listen-client-urls=http://0.0.0.0:${client}`,
    `--listen-metrics-urls=http://0.0.0.0:${metrics}`,
  ];
  await withMember({ flags, peerHost: "0.0.0.0" }, async (member) => {
    await member.start();
    const peer = new URL(member.peerUrl).port;
    for (const host of ["127.0.0.1", "[::1]"]) {
      for (const [port, path] of [
        [client, "version"],
        [metrics, "health"],
        [peer, "version"],
      ]) {
        const response = await fetch(`http://${host}:${port}/${path}`);
        assert.equal(response.status, 200, `${host}:${port}`);
      }
    }
  });
});

test("idle connections cannot exhaust the file descriptors that the WAL needs", async () => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const program = join(directory, "etcd");
  writeFileSync(program, `#!/bin/sh\nulimit -n 200\nexec '${ours("etcd")}' "$@"\n`);
  chmodSync(program, 0o755);
  const metrics = await freePort();
  const flags = [`--listen-metrics-urls=http://127.0.0.1:${metrics}`];
  const idle: Socket[] = [];
  try {
    await withMember({ program, flags }, async (member) => {
      await member.start();
      const client = new KvClient(member.clientUrl);
      assert.ok(await client.put("first", "value"));
      const port = Number(new URL(member.clientUrl).port);
      for (let i = 0; i < 400; i++) {
        const socket = connect(port, "127.0.0.1");
        idle.push(socket.on("error", () => {}));
        await once(socket, "connect");
      }
      // More than fits into one segment of the log.
      for (let i = 0; i < 70; i++) assert.ok(await client.put("large", "x".repeat(1_000_000)));
      assert.equal((await fetch(`http://127.0.0.1:${metrics}/health`)).status, 200);
      for (const socket of idle) socket.destroy();
      assert.equal((await fetch(`${member.clientUrl}/health`)).status, 200);
      client.close();
    });
  } finally {
    for (const socket of idle) socket.destroy();
    rmSync(directory, { recursive: true });
  }
});

test("startup reports too low a file descriptor limit", async () => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const program = join(directory, "etcd");
  writeFileSync(program, `#!/bin/sh\nulimit -n 150\nexec '${ours("etcd")}' "$@"\n`);
  chmodSync(program, 0o755);
  await withMember({ program }, async (member) => {
    member.launch();
    assert.equal((await member.ended()).code, 1);
    assert.match(member.log, /file descriptor limit of etcd process is too low; please set higher/);
    assert.equal(existsSync(member.dataDir), false);
  });
  rmSync(directory, { recursive: true });
});

test("a Unix socket in a missing directory fails startup before any file is created", async () => {
  const missing = join(tmpdir(), "etcd-e2e-missing", "socket");
  await withMember({ flags: [`--listen-client-urls=unix://${missing}`] }, async (member) => {
    member.launch();
    assert.equal((await member.ended()).code, 1);
    assert.ok(member.log.includes(`listen unix ${missing}: bind: no such file or directory`), member.log);
    assert.equal(existsSync(member.dataDir), false);
  });
});

test("clients are served on Unix sockets, plain and with TLS", async () => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const [plain, secure] = [`unix://${directory}/plain`, `unixs://${directory}/secure`];
  const flags = ["--auto-tls", `--listen-client-urls=${plain},${secure}`];
  const programs = withoutUpstream("etcdctl") ? [ours("etcdctl")] : [ours("etcdctl"), upstream("etcdctl")];
  await withMember({ flags }, async (member) => {
    await member.start();
    for (const program of programs) {
      await mustRun(program, [`--endpoints=${plain}`, "put", "key", program]);
      const read = await mustRun(program, [
        `--endpoints=${secure}`,
        "--insecure-skip-tls-verify",
        "get",
        "key",
      ]);
      assert.equal(read, `key\n${program}\n`);
    }
  });
  rmSync(directory, { recursive: true });
});

test("over TLS, HTTP and metrics are served by HTTP/2, too, and a client may ping as it likes", async () => {
  const metrics = await freePort();
  const flags = ["--auto-tls", `--listen-metrics-urls=https://127.0.0.1:${metrics}`];
  await withMember({ clientScheme: "https", flags }, async (member) => {
    await member.start();
    for (const [url, path] of [
      [member.clientUrl, "/version"],
      [`https://127.0.0.1:${metrics}`, "/health"],
    ]) {
      const session = connectHttp2(url!, { rejectUnauthorized: false });
      const [headers] = await once(session.request({ ":path": path }).resume(), "response");
      assert.equal(headers[":status"], 200);
      for (let i = 0; i < 10; i++) {
        await new Promise<void>((resolve, reject) =>
          session.ping((error) => (error === null ? resolve() : reject(error))),
        );
      }
      session.close();
    }
    // The port has only metrics. A client that can reach it must not read keys.
    const untrusted = connectHttp2(`https://127.0.0.1:${metrics}`, { rejectUnauthorized: false });
    const call = { ":method": "POST", ":path": "/etcdserverpb.KV/Range", "content-type": "application/grpc" };
    const [headers] = await once(untrusted.request(call).resume().end(), "response");
    assert.equal(headers[":status"], 404);
    untrusted.close();
  });
});
