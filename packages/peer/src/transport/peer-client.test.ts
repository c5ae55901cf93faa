import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import { type AddressInfo, Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { failureText, isConnectionRefused, PEER_CONNECTIONS, PeerClient } from "./peer-client.ts";

test("a peer with an unusable address is reported as unreachable, without other effects", async () => {
  const client = new PeerClient({ tlsOptions: () => ({}), localAddress: undefined, dialTimeoutMs: 2000 });
  const urls = ["http://127.0.0.1:99999", "http://a%zz:1", "http://[1:2]:5", "http://a\x01b:1", "x", ""];
  for (const scheme of ["http", "https"]) urls.push(`${scheme}://:1`, `${scheme}://ü<\u{1f600}:65536`);
  for (const url of [...urls, "unix://a<b", "unixs://"]) {
    assert.equal((await client.request(url, { path: "/raft/probing", timeoutMs: 2000 })).ok, false, url);
    await new Promise<void>((resolve) => {
      client
        .open(url, "GET", "/raft/stream", {})
        .on("error", () => resolve())
        .end();
    });
  }
  client.close();
});

test("a closed port counts as a refused connection, but a DNS error or a timeout does not", async (t) => {
  const client = new PeerClient({ tlsOptions: () => ({}), localAddress: undefined, dialTimeoutMs: 500 });
  t.after(() => client.close());
  const dial = async (url: string) => {
    const [error] = await once(client.open(url, "GET", "/raft/stream", {}).end(), "error");
    return [failureText(error), isConnectionRefused(error)];
  };
  assert.deepEqual(await dial("http://127.0.0.1:1"), [
    "dial tcp 127.0.0.1:1: connect: connection refused",
    true,
  ]);

  // A label of this length is rejected without a query.
  const name = `${"a".repeat(64)}.test`;
  assert.deepEqual(await dial(`http://${name}:1`), [`dial tcp: lookup ${name}: no such host`, false]);

  t.mock.method(Socket.prototype, "connect", function (this: Socket) {
    return this;
  });
  assert.deepEqual(await dial("http://127.0.0.1:1"), ["dial tcp 127.0.0.1:1: i/o timeout", false]);
});

async function serve(t: TestContext, listener: RequestListener) {
  // On a busy machine, the default timeout closes connections that the client is about to reuse.
  const server = createServer({ keepAliveTimeout: 0 }, listener).listen(0, "127.0.0.1");
  const client = new PeerClient({ tlsOptions: () => ({}), localAddress: undefined, dialTimeoutMs: 60_000 });
  t.after(() => {
    client.close();
    server.close();
  });
  await once(server, "listening");
  return { client, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test("a burst of requests shares a bounded number of connections", async (t) => {
  const sockets = new Set();
  const held: ServerResponse[] = [];
  const { client, url } = await serve(t, ({ socket }, response) => {
    held.push(response);
    if (sockets.add(socket).size >= PEER_CONNECTIONS) for (const it of held.splice(0)) it.end(it.req.url);
  });
  const paths = Array.from({ length: 2 * PEER_CONNECTIONS }, (_, i) => `/${i}`);
  const results = await Promise.all(paths.map((path) => client.request(url, { path, timeoutMs: 60_000 })));
  assert.deepEqual(
    results.map((result) => result.ok && String(result.body)),
    paths,
  );
  assert.equal(sockets.size, PEER_CONNECTIONS);
});

test("requests to a silent peer time out, queued or not, and leave the pool usable", async (t) => {
  const { client, url } = await serve(t, (request, response) => request.url === "/up" && response.end());
  const requests = Array.from({ length: PEER_CONNECTIONS + 50 }, () =>
    client.request(url, { path: "/", timeoutMs: 200 }),
  );
  for (const result of await Promise.all(requests))
    assert.deepEqual(result, { ok: false, reason: "i/o timeout" });
  assert.ok((await client.request(url, { path: "/up", timeoutMs: 60_000 })).ok);
});

test("plain requests go to HTTP_PROXY with an absolute URL", async (t) => {
  const { client, url } = await serve(t, (request, response) => response.end(request.url));
  const { env } = process;
  process.env = { HTTP_PROXY: url };
  const pending = client.request("http://far.invalid:2380", { path: "/version", timeoutMs: 60_000 });
  process.env = env;
  const result = await pending;
  assert.equal(result.ok && String(result.body), "http://far.invalid:2380/version");
});

test("a request that spent its timeout waiting for a connection does not close it", async (t) => {
  const arrivals = new EventEmitter();
  const { client, url } = await serve(t, (_, response) => arrivals.emit("request", response));
  const destroy = t.mock.method(Socket.prototype, "destroy");
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const result = client.request(url, { path: "/", timeoutMs: 1000 });
  t.mock.timers.tick(999);
  const [{ socket }] = await once(arrivals, "request");
  const isClosed = () => destroy.mock.callCount() > 0;
  destroy.mock.resetCalls();
  t.mock.timers.tick(1);
  assert.equal(isClosed(), false);
  assert.deepEqual(await result, { ok: false, reason: "i/o timeout" });
  t.mock.timers.tick(999);
  assert.equal(isClosed(), true);
  await once(socket, "close");
});
