import assert from "node:assert/strict";
import { once } from "node:events";
import { constants, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { after, before, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Code } from "@etcd-ts/base";
import { GrpcServer } from "../server/grpc-server.ts";
import { CallError, type CallOptions, type ConnectionChange, GrpcChannel } from "./grpc-channel.ts";

const listeners: Server[] = [];

/** Resolves to the port. */
async function listen(grpc: GrpcServer, port = 0): Promise<number> {
  const listener = createServer((socket) => grpc.accept(socket, undefined)).listen(port, "127.0.0.1");
  listeners.push(listener);
  await once(listener, "listening");
  return (listener.address() as AddressInfo).port;
}

const server = new GrpcServer({ maxReceiveMessageBytes: 20_000_000 });
let channel: GrpcChannel;
let address: { readonly host: string; readonly port: number };

before(async () => {
  server.addUnary("/t.S/Echo", (call, request) => call.respond(request));
  server.addUnary("/t.S/Fail", (call) => call.fail(Code.NotFound, "nothing „here“ 100%"));
  server.addUnary("/t.S/Never", () => {});
  server.addServerStream("/t.S/Count", (call, request) => {
    for (let i = 0; i < request[0]!; i++) call.send(Uint8Array.of(i));
    call.end();
    return undefined;
  });
  server.addStream("/t.S/Double", (call) => ({
    onMessage: (message) => call.send(Uint8Array.of(message[0]! * 2)),
    onHalfClose: () => call.end(Code.OutOfRange, "no more"),
    onCancel: () => {},
    onDrain: () => {},
  }));
  address = { host: "127.0.0.1", port: await listen(server) };
  channel = new GrpcChannel({ address });
});

after(async () => {
  channel.close();
  await server.stop(0);
  for (const listener of listeners) listener.close();
});

async function failure(response: Promise<unknown>): Promise<string> {
  const error = await response.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof CallError, "the call fails");
  return `${error.status.code} ${error.status.text}`;
}

/** All messages of a stream, then its status. */
function collect(path: string, requests: readonly Uint8Array[], options?: CallOptions): Promise<string> {
  return new Promise((resolve) => {
    const received: number[] = [];
    const call = channel.open(
      path,
      {
        onMessage: (message) => received.push(message[0]!),
        onStatus: ({ code, text }) => resolve(`${received.join(" ")}; ${code} ${text}`),
      },
      options,
    );
    for (const request of requests) call.send(request);
    call.end();
  });
}

test("a request of any size is echoed", async () => {
  for (const size of [0, 1, 16_384, 1_000_000, 15_000_000]) {
    const request = Buffer.alloc(size, size % 251);
    assert.ok((await channel.unary("/t.S/Echo", request)).equals(request), `${size} bytes`);
  }
});

test("with gzip, requests and responses are sent compressed", async () => {
  const sockets: Socket[] = [];
  const listener = createServer((socket) => {
    sockets.push(socket);
    server.accept(socket, undefined);
  }).listen(0, "127.0.0.1");
  listeners.push(listener);
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const client = new GrpcChannel({ address: { host: "127.0.0.1", port }, gzip: true });
  const request = Buffer.alloc(200_000, "etcd");
  assert.ok((await client.unary("/t.S/Echo", request)).equals(request));
  const { bytesRead, bytesWritten } = sockets[0]!;
  assert.ok(bytesRead < 5000 && bytesWritten < 5000, `${bytesRead} and ${bytesWritten} bytes`);
  client.close();
});

test("concurrent calls get their own responses", async () => {
  const responses = await Promise.all(
    Array.from({ length: 500 }, (_, i) => channel.unary("/t.S/Echo", Buffer.from(String(i)))),
  );
  assert.deepEqual(
    responses.map(String),
    Array.from({ length: 500 }, (_, i) => String(i)),
  );
});

test("a status other than OK is an error with its text", async () => {
  assert.equal(await failure(channel.unary("/t.S/Fail", Buffer.alloc(0))), "5 nothing „here“ 100%");
  assert.match(await failure(channel.unary("/t.S/Gone", Buffer.alloc(0))), /^12 unknown method Gone/);
});

test("a channel supports unidirectional and bidirectional streams", async () => {
  assert.equal(await collect("/t.S/Count", [Uint8Array.of(5)]), "0 1 2 3 4; 0 ");
  const numbers = [1, 2, 3].map((n) => Uint8Array.of(n));
  assert.equal(await collect("/t.S/Double", numbers), "2 4 6; 11 no more");
});

test("a call ends at its deadline, or when it is canceled", async () => {
  const late = channel.unary("/t.S/Never", Buffer.alloc(0), { timeoutMs: 30 });
  assert.equal(await failure(late), "4 context deadline exceeded");
  const stopping = new AbortController();
  const stopped = channel.unary("/t.S/Never", Buffer.alloc(0), { signal: stopping.signal });
  stopping.abort();
  assert.equal(await failure(stopped), "1 context canceled");
});

test("a call that the server resets after its deadline fails with deadline exceeded", async () => {
  const resetting = createHttp2Server().on("stream", (stream) => {
    stream.on("error", () => {}).close(constants.NGHTTP2_CANCEL);
  });
  await once(resetting.listen(0, "127.0.0.1"), "listening");
  const { port } = resetting.address() as AddressInfo;
  const client = new GrpcChannel({ address: { host: "127.0.0.1", port } });
  assert.match(await failure(client.unary("/t.S/Echo", Buffer.alloc(0))), /^1 stream terminated/);
  assert.match(await failure(client.unary("/t.S/Echo", Buffer.alloc(0), { timeoutMs: 0.01 })), /^4 /);
  client.close();
  resetting.close();
});

test("a timeout can be longer than a timer's longest delay", async () => {
  const timeoutMs = 2 ** 40;
  const waiting = new GrpcChannel({ address, connectTimeoutMs: timeoutMs });
  assert.deepEqual(await waiting.unary("/t.S/Echo", Buffer.from("x"), { timeoutMs }), Buffer.from("x"));
  waiting.close();
});

test("without a server a call waits for one, and reports why there was none", async () => {
  const nowhere = new GrpcChannel({ address: { host: "127.0.0.1", port: 1 } });
  const text = await failure(nowhere.unary("/t.S/Echo", Buffer.alloc(0), { timeoutMs: 200 }));
  assert.match(text, /^4 latest balancer error: .*dial tcp 127\.0\.0\.1:1: connect: connection refused/);
  nowhere.close();
});

test("a channel connects through a proxy, or reports why it cannot", async () => {
  const proxy = createServer((client) => {
    client
      .on("error", () => {})
      .once("data", (request) => {
        if (!String(request).includes(`Basic ${Buffer.from("me:secret").toString("base64")}`))
          return client.end("HTTP/1.1 407 Who are you?\r\n\r\n");
        const port = Number(/^CONNECT 192\.0\.2\.1:(\d+) /.exec(String(request))![1]);
        const onward = connect(port, "127.0.0.1", () => {
          client.write("HTTP/1.1 200 OK\r\n\r\n");
          client.pipe(onward).pipe(client);
        });
      });
  }).listen(0, "127.0.0.1");
  listeners.push(proxy);
  await once(proxy, "listening");
  const way = { host: "127.0.0.1", port: (proxy.address() as AddressInfo).port };
  const far = { host: "192.0.2.1", port: address.port };
  const client = new GrpcChannel({ address: far, proxy: { ...way, login: "me:secret" } });
  assert.equal(String(await client.unary("/t.S/Echo", Buffer.from("x"))), "x");
  client.close();
  const unknownClient = new GrpcChannel({ address: far, proxy: way });
  const rejected = unknownClient.unary("/t.S/Echo", Buffer.alloc(0), { connectWaitMs: 20_000 });
  assert.match(await failure(rejected), /failed to do connect handshake, response: .*407/);
  unknownClient.close();
});

test("a channel reports the states of its connection", async () => {
  const states: string[] = [];
  const onState = ({ state }: ConnectionChange) => states.push(state);
  const watched = new GrpcChannel({ address, onState });
  await watched.unary("/t.S/Echo", Buffer.alloc(0));
  watched.close();
  const nowhere = new GrpcChannel({ address: { host: "127.0.0.1", port: 1 }, onState });
  await failure(nowhere.unary("/t.S/Echo", Buffer.alloc(0), { connectWaitMs: 10_000 }));
  nowhere.close();
  assert.deepEqual(states, ["connecting", "ready", "connecting", "failed"]);
});

test("a call reports what was wrong with a server that does not speak HTTP/2", async () => {
  const texts = {
    "": "4 context deadline exceeded while waiting",
    "HTTP/1.1 400 \r\n\r\n": "looked like an HTTP/1",
  };
  for (const [greeting, text] of Object.entries(texts)) {
    const other = createServer((socket) => socket.on("error", () => {}).write(greeting)).listen(
      0,
      "127.0.0.1",
    );
    listeners.push(other);
    await once(other, "listening");
    const client = new GrpcChannel({
      address: { host: "127.0.0.1", port: (other.address() as AddressInfo).port },
    });
    const timeoutMs = greeting === "" ? 50 : 5000;
    const call = client.unary("/t.S/Echo", Buffer.alloc(0), { timeoutMs, connectWaitMs: timeoutMs });
    assert.ok((await failure(call)).includes(text), greeting);
    client.close();
  }
});

test("a program that was busy until the deadline still reports why there was no connection", async () => {
  const nowhere = new GrpcChannel({ address: { host: "127.0.0.1", port: 1 } });
  const call = failure(nowhere.unary("/t.S/Echo", Buffer.alloc(0), { timeoutMs: 5 }));
  const busyUntilMs = performance.now() + 20;
  while (performance.now() < busyUntilMs);
  assert.match(await call, /connection refused/);
  nowhere.close();
});

test("a call never times out early, even if timers fire early", async () => {
  const nowhere = new GrpcChannel({ address: { host: "127.0.0.1", port: 1 } });
  for (let timeoutMs = 5; timeoutMs < 6; timeoutMs += 0.02) {
    const endsMs = performance.now() + timeoutMs;
    await failure(nowhere.unary("/t.S/Echo", Buffer.alloc(0), { timeoutMs }));
    assert.ok(performance.now() >= endsMs, `${timeoutMs} ms`);
  }
  nowhere.close();
});

test("a channel reconnects for the next call after losing its connection", async () => {
  const other = new GrpcServer();
  other.addUnary("/t.S/Echo", (call, request) => call.respond(request));
  other.addUnary("/t.S/Never", () => {});
  const port = await listen(other);
  const client = new GrpcChannel({ address: { host: "127.0.0.1", port } });
  const lost = failure(client.unary("/t.S/Never", Buffer.alloc(0)));
  await client.unary("/t.S/Echo", Buffer.alloc(1));
  listeners.at(-1)!.close();
  await other.stop(0);
  assert.match(await lost, /^14 /);
  const again = new GrpcServer();
  again.addUnary("/t.S/Echo", (call, request) => call.respond(request));
  const next = client.unary("/t.S/Echo", Buffer.from("x"));
  await listen(again, port);
  assert.equal(String(await next), "x");
  client.close();
  await again.stop(0);
});

test("canceled calls do not accumulate while the server reads nothing", async (t) => {
  const emptySettings = Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0);
  const listener = createServer({ pauseOnConnect: true }).listen(0, "127.0.0.1");
  listeners.push(listener);
  await once(listener, "listening");
  const stalled = new GrpcChannel({
    address: { ...address, port: (listener.address() as AddressInfo).port },
  });
  t.after(() => stalled.close());
  const open = (token: string) =>
    stalled.open("/t.S/Never", { onMessage() {}, onStatus() {} }, { metadata: ["token", token] });
  open("first");
  const [socket] = (await once(listener, "connection")) as [Socket];
  t.after(() => socket.destroy());
  socket.write(emptySettings);
  while (!stalled.isReady) await setImmediate();

  // 100 MB of headers, far more than the kernel buffers.
  for (let i = 0; i < 1000; i++) {
    open(String(i).padEnd(100_000, "~")).stop();
    await setImmediate();
  }
  assert.equal(stalled.isReady, false);
  socket.resume();
  while (!stalled.isReady) await setImmediate();
});

test("the authority of an IPv6 address has brackets", async (t) => {
  const authority = await new Promise((resolve) => {
    const address = { host: "::1", port: 1 };
    const channel = new GrpcChannel({ address, onState: ({ server }) => resolve(server) });
    t.after(() => channel.close());
    channel.open("/a.B/C", { onMessage() {}, onStatus() {} });
  });
  assert.equal(authority, "[::1]:1");
});
