import assert from "node:assert/strict";
import dns from "node:dns/promises";
import { once } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { Worker } from "node:worker_threads";
import { dial } from "./dial.ts";

const host = "127.0.0.1";
const OPTIONS = {
  connectTimeoutMs: 60_000,
  handshakeTimeoutMs: 60_000,
  signal: new AbortController().signal,
};

async function listen(t: TestContext, onSocket: (socket: Socket) => void) {
  const server = createServer((socket) => onSocket(socket.on("error", () => {}).resume())).listen(0, host);
  t.after(() => server.close());
  await once(server, "listening");
  return { host, port: (server.address() as AddressInfo).port };
}

test("connecting to an address that drops packets times out", async (t) => {
  // The kernel drops connection requests once the queue of a blocked listener is full.
  const listener = new Worker(
    `const server = require("net").createServer().listen(0, "${host}", 1, () => {
      require("worker_threads").parentPort.postMessage(server.address().port);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`,
    { eval: true },
  );
  t.after(() => listener.terminate());
  const [port] = await once(listener, "message");
  await assert.rejects(
    async () => {
      for (let i = 0; i < 10; i++) (await dial({ host, port }, { ...OPTIONS, connectTimeoutMs: 50 })).unref();
    },
    { message: `dial tcp ${host}:${port}: i/o timeout` },
  );
});

test("connections with a history take turns among the addresses of a name", {
  skip: process.platform !== "linux" && "needs a second loopback address",
}, async (t) => {
  const ips = [host, "127.0.0.2"];
  const lookup = t.mock.method(dns, "lookup", async () => ips.map((address) => ({ address })));
  syncBuiltinESMExports();
  const server = createServer().listen(0, "0.0.0.0");
  t.after(() => {
    server.close();
    lookup.mock.restore();
    syncBuiltinESMExports();
  });
  await once(server, "listening");
  const address = { host: "cluster.test", port: (server.address() as AddressInfo).port };
  const history: string[] = [];
  for (const ip of [...ips, ...ips]) {
    const socket = await dial(address, { ...OPTIONS, history });
    assert.equal(socket.remoteAddress, ip);
    socket.destroy();
  }
});

test("a silent TLS server or proxy times out", async (t) => {
  const address = await listen(t, () => {});
  for (const options of [{ tls: () => ({}) }, { proxy: address }])
    await assert.rejects(dial(address, { ...OPTIONS, ...options, handshakeTimeoutMs: 20 }), /i\/o timeout/);
});

test("an abort ends a connection attempt", async (t) => {
  const controller = new AbortController();
  const address = await listen(t, () => controller.abort());
  await assert.rejects(dial(address, { ...OPTIONS, tls: () => ({}), signal: controller.signal }), /canceled/);
});

test("a closed port costs no TLS setup", async () => {
  await assert.rejects(dial({ host, port: 1 }, { ...OPTIONS, tls: () => assert.fail() }), {
    message: "dial tcp 127.0.0.1:1: connect: connection refused",
  });
});

test("bytes that arrive with the proxy's response are kept", async (t) => {
  const proxy = await listen(t, (socket) => socket.end("HTTP/1.1 200 OK\r\n\r\nhello"));
  const socket = await dial({ host: "far.invalid", port: 1 }, { ...OPTIONS, proxy });
  assert.equal(String(await once(socket, "data")), "hello");
  socket.destroy();
});
