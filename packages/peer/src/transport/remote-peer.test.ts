import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { SILENT_LOGGER, TIMER_MS_MAX } from "@etcd-ts/base";
import { until } from "@etcd-ts/harness";
import { Message, MessageType } from "@etcd-ts/proto";
import { ServerMetrics } from "@etcd-ts/server";
import { PeerClient } from "./peer-client.ts";
import { RemotePeer } from "./remote-peer.ts";
import { MESSAGES } from "./stream-kind.ts";

/** A peer whose two streams are open. `dialed` resolves after several further dials. */
async function connected(t: TestContext, { otherUrls = [] as string[], readTimeoutMs = 60_000 } = {}) {
  const responses = new Map<string | undefined, ServerResponse>();
  const server = createServer(({ url }, response) => {
    responses.set(url, response);
    response.flushHeaders();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const urls = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`, ...otherUrls];
  const dialing = { tlsOptions: () => ({}), dialTimeoutMs: 10_000, localAddress: undefined };
  const client = new PeerClient(dialing);
  const local = { ...dialing, id: 1n, clusterId: 9n, version: "", peerUrls: [], log: SILENT_LOGGER };
  const events = new EventTarget();
  const onRefused = t.mock.fn();
  const peer = new RemotePeer({
    id: 2n,
    urls,
    local: { ...local, readTimeoutMs },
    client,
    counters: new ServerMetrics().peer(2n),
    onActive: () => events.dispatchEvent(new Event("active")),
    onRefused,
    onMessages() {
      throw new Error("panic");
    },
    onUnreachable() {},
    onSnapshotSent() {},
    onRemoved() {},
  });
  const close = () => server.close().closeAllConnections();
  t.after(() => {
    peer.stop();
    client.close();
    close();
  });
  await once(events, "active");
  const { open } = client;
  client.open = (...parameters) => {
    setImmediate(() => events.dispatchEvent(new Event("dial")));
    return open.apply(client, parameters);
  };
  const dialed = async () => {
    for (let i = 0; i < 8; i++) await once(events, "dial");
  };
  return { peer, server, responses, close, dialed, reports: () => onRefused.mock.callCount() };
}

test("a peer whose streams have ended and whose port refuses is reported once", async (t) => {
  const { close, dialed, reports } = await connected(t);
  close();
  await dialed();
  assert.equal(reports(), 1);
});

test("an exception while a message is handled is not taken for a broken stream", async (t) => {
  const { responses } = await connected(t);
  await until(() => responses.size === 2);
  const thrown = new Promise((resolve) => process.setUncaughtExceptionCaptureCallback(resolve));
  t.after(() => process.setUncaughtExceptionCaptureCallback(null));
  const frames = MESSAGES.newEncoder().encode([new Message(MessageType.Heartbeat, 1n, 2n)]);
  responses.get(`/raft/stream/${MESSAGES.path}/1`)!.write(frames);
  assert.match(String(await thrown), /panic/);
});

test("a silent stream is opened again", async (t) => {
  const { responses } = await connected(t, { readTimeoutMs: 500 });
  await until(() => responses.size === 2);
  responses.clear();
  await until(() => responses.size === 2);
});

test("a read timeout beyond the range of timers does not make a timer fire at once", async (t) => {
  const timers = t.mock.method(globalThis, "setTimeout");
  await connected(t, { readTimeoutMs: 2 * TIMER_MS_MAX });
  assert.equal(Math.max(...timers.mock.calls.map((call) => Number(call.arguments[1] ?? 0))), TIMER_MS_MAX);
});

test("a peer that still reads a stream is not reported as refusing", async (t) => {
  const { peer, close, dialed, reports } = await connected(t);
  peer.attach(MESSAGES, { queuedBytes: 0, write() {}, close() {}, onClosed() {} });
  close();
  await dialed();
  assert.equal(reports(), 0);
});

test("a peer that accepts and resets connections is not reported as refusing", async (t) => {
  const { server, dialed, reports } = await connected(t);
  server.on("connection", (socket) => socket.resetAndDestroy()).closeAllConnections();
  await dialed();
  assert.equal(reports(), 0);
});

test("a peer is not reported as refusing if one of its URLs fails in another way", async (t) => {
  const { close, dialed, reports } = await connected(t, { otherUrls: ["unix://missing.sock:0"] });
  close();
  await dialed();
  assert.equal(reports(), 0);
});

test("a peer that ends each stream at once is not dialed more often for opening its own", async (t) => {
  const { peer, server, dialed } = await connected(t);
  server.on("request", (_, response) => response.end()).closeAllConnections();
  const stream = { queuedBytes: 0, write() {}, close() {}, onClosed() {} };
  const timer = setInterval(() => peer.attach(MESSAGES, stream), 1);
  t.after(() => clearInterval(timer));
  await dialed();
  const startMs = performance.now();
  await dialed();
  // Two readers need at least three intervals of 100 ms for eight dials.
  assert.ok(performance.now() - startMs > 250);
});
