import assert from "node:assert/strict";
import { once } from "node:events";
import { mock, test } from "node:test";
import { TestServer } from "../testing/http1-client.ts";
import type { RequestHandler } from "./http1-server.ts";
import { TURN_SHARE_MS } from "./limits.ts";
import { RequestReader } from "./request-reader.ts";
import type { ServedRequest } from "./served-request.ts";

const GET = "GET /get HTTP/1.1\r\nHost: h\r\n\r\n";
const POST = "POST /post HTTP/1.1\r\nHost: h\r\n";

/** Responds to each request with its target, and a POST with its body. */
const echo: RequestHandler = (request) => {
  if (request.head.method !== "POST") return request.respond(200, [], request.head.target);
  let body = "";
  request.receiveBody({
    onData: (bytes) => {
      body += bytes;
    },
    onEnd: () => request.respond(200, [], body),
    onBroken: (reason) => request.respond(400, [], reason),
  });
};

/** Keeps requests until the test responds to them. */
class Waiting {
  readonly requests: ServedRequest[] = [];
  private onRequest: () => void = () => {};
  readonly handler: RequestHandler = (request) => {
    this.requests.push(request);
    this.onRequest();
  };

  async next(): Promise<ServedRequest> {
    while (this.requests.length === 0)
      await new Promise<void>((resolve) => {
        this.onRequest = resolve;
      });
    return this.requests.shift()!;
  }
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

test("pipelined requests are served in order", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(GET + GET.replace("/get", "/second"));
  const first = await waiting.next();
  for (let i = 0; i < 10; i++) await turn();
  assert.equal(waiting.requests.length, 0);
  first.respond(200, [], "one");
  const second = await waiting.next();
  assert.equal(second.head.target, "/second");
  second.respond(200, [], "two");
  const text = await client.received(/two$/);
  assert.match(text, /^HTTP\/1\.1 200 OK\r\nDate: .*\r\nContent-Length: 3\r\n\r\noneHTTP\/1\.1 200 OK\r\n/);
});

test("a client that reads no responses buffers only one response and few requests", async () => {
  let begun = 0;
  const response = Buffer.alloc(20_000_000);
  using server = await TestServer.open((request) => {
    begun++;
    request.respond(200, [], response);
  });
  const client = await server.connect();
  client.socket.pause();
  client.send(GET.repeat(100_000));
  while (begun === 0) await turn();
  for (let i = 0; i < 100; i++) await turn();
  assert.equal(begun, 1);
  assert.ok(server.budget.heldBytes < response.length + 200_000, `${server.budget.heldBytes} bytes`);
  client.socket.destroy();
  while (server.http.connectionCount > 0) await turn();
  assert.equal(server.budget.heldBytes, 0);
});

test("a stop does not wait for the rest of a body whose request has its response", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(`${POST}Content-Length: 10\r\n\r\nabc`);
  const request = await waiting.next();
  const drained = server.http.drain();
  request.respond(200, [], "served");
  assert.match(await client.end(), /\r\nConnection: close\r\n.*served$/s);
  client.socket.end();
  await drained;
});

test("an exception in a handler closes only that client's connection", async () => {
  const fail = (): never => {
    throw new Error("a fault of ours");
  };
  const handlers: Readonly<Record<string, readonly [RequestHandler, response: RegExp]>> = {
    "/at-once": [fail, /^HTTP\/1\.1 500 .*internal error\n$/s],
    "/at-the-end": [
      (request) => request.receiveBody({ onData() {}, onEnd: fail, onBroken() {} }),
      /^HTTP\/1\.1 500 /,
    ],
    "/late": [
      (request) => {
        request.begin(200, []);
        fail();
      },
      /^(?!.*500)/,
    ],
    "/as-it-may-write-on": [
      (request) => {
        request.onDrain = fail;
        request.begin(200, []);
      },
      /^HTTP\/1\.1 200 /,
    ],
  };
  using server = await TestServer.open((request) => {
    const [handler] = handlers[request.head.target] ?? [echo];
    handler(request);
  });
  const other = await server.connect();
  for (const [target, [, response]] of Object.entries(handlers)) {
    const client = await server.connect();
    client.send(GET.replace("/get", target) + GET);
    assert.match(await client.end(), response, target);
    client.socket.destroy();
    other.send(GET);
    await other.received(/\/get$/);
    other.text = "";
  }
  assert.equal(server.faults.length, Object.keys(handlers).length);
});

test("a client that half-closes gets its response before the connection closes", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.socket.end(GET);
  const request = await waiting.next();
  for (let i = 0; i < 10; i++) await turn();
  assert.equal(request.gone, false);
  request.respond(200, [], "here");
  assert.match(await client.end(), /here$/);
});

test("a client that closes long after its request, and before any response, has disconnected", async (t) => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.socket.write(GET);
  const request = await waiting.next();
  await turn();
  const laterMs = performance.now() + 1000;
  t.mock.method(performance, "now", () => laterMs);
  client.socket.end();
  while (!request.socket.readableEnded && !request.socket.destroyed) await turn();
  assert.equal(request.socket.destroyed, true);
});

test("a half-closed client that is sent nothing for long is treated as disconnected", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    const client = await server.connect();
    client.socket.end(GET);
    const request = await waiting.next();
    const gone = new Promise<void>((resolve) => {
      request.onDisconnect = resolve;
    });
    await turn();
    request.begin(200, []);
    while (request.queuedBytes > 0) await turn();
    mock.timers.tick(9_000);
    request.write("still there");
    await client.received(/still there/);
    mock.timers.tick(9_000);
    assert.equal(request.gone, false);
    mock.timers.tick(1_000);
    await gone;
  } finally {
    mock.timers.reset();
  }
});

test("each write is one chunk, and the writer is notified of the drain", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(GET);
  const request = await waiting.next();
  request.begin(200, [["Content-Type", "text/plain"]]);
  request.write("a\n");
  request.write("bc\n");
  const text = await client.received(/bc\n\r\n/);
  assert.match(text, /\r\nTransfer-Encoding: chunked\r\n\r\n2\r\na\n\r\n3\r\nbc\n\r\n$/);
  for (const size of [3_000, 17_000, 70_000, 5_000_000]) {
    const drained = new Promise<void>((resolve) => {
      request.onDrain = resolve;
    });
    request.write("x".repeat(size));
    assert.ok(request.queuedBytes >= size);
    await drained;
  }
  request.end();
  assert.match((await client.received(/0\r\n\r\n$/)).slice(-10), /x\r\n0\r\n\r\n$/);
});

test("a response waits for the end of the body, unless the client expects 100 Continue", async () => {
  const listen: RequestHandler = (request) => {
    let begun = false;
    request.receiveBody({
      onData(bytes) {
        if (!begun) request.begin(200, []);
        begun = true;
        request.write(`got ${bytes}`);
      },
      onEnd: () => request.end(),
      onBroken: assert.fail,
    });
  };
  using server = await TestServer.open(listen);
  const chunked = `${POST}Transfer-Encoding: chunked\r\n`;
  const waiting = await server.connect();
  waiting.send(`${chunked}\r\n3\r\none\r\n`);
  const requesting = await server.connect();
  requesting.send(`${chunked}Expect: 100-continue\r\n\r\n3\r\none\r\n`);
  const begun = await requesting.received(/got one/);
  assert.match(begun, /^HTTP\/1\.1 100 Continue\r\n\r\nHTTP\/1\.1 200 OK\r\nDate.*\r\nConnection: close\r\n/);
  assert.equal(waiting.text, "");
  requesting.send("3\r\ntwo\r\n0\r\n\r\n");
  assert.match(await requesting.end(), /got two\r\n0\r\n\r\n$/);
  waiting.send("3\r\ntwo\r\n0\r\n\r\n");
  assert.match(await waiting.received(/got two\r\n0\r\n\r\n$/), /^HTTP\/1\.1 200 OK\r\nDate.*\r\nTransfer/);
});

test("an unread body is discarded up to a limit, beyond which the connection closes after the response", async () => {
  using server = await TestServer.open((request) => request.respond(404, [], "no"));
  const small = await server.connect();
  small.send(`${POST}Content-Length: 262143\r\n\r\n`);
  small.send("x".repeat(262_143) + GET);
  assert.doesNotMatch(await small.received(/noHTTP.*no$/s), /Connection/);
  const large = await server.connect();
  large.send(`${POST}Content-Length: 262144\r\n\r\n`);
  assert.match(await large.end(), /\r\nConnection: close\r\n\r\nno$/);
  const chunked = await server.connect();
  chunked.send(`${POST}Transfer-Encoding: chunked\r\n\r\n40001\r\n${"x".repeat(0x40001)}`);
  assert.match(await chunked.end(), /\r\nConnection: close\r\n\r\nno$/);
});

test("a paused body is not read", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(`${POST}Content-Length: 30000000\r\n\r\n${"x".repeat(30_000_000)}`);
  const request = await waiting.next();
  let bytesRead = 0;
  const end = new Promise<void>((resolve) => {
    request.receiveBody({
      onData(bytes) {
        bytesRead += bytes.length;
        if (bytesRead < 100_000) request.pauseBody();
      },
      onEnd: resolve,
      onBroken: assert.fail,
    });
  });
  for (let i = 0; i < 100; i++) await turn();
  assert.ok(bytesRead < 100_000);
  assert.ok(server.budget.heldBytes < 200_000, `${server.budget.heldBytes} bytes`);
  while (bytesRead < 100_000) {
    request.resumeBody();
    await turn();
  }
  await end;
  request.respond(200, [], "");
  assert.equal(bytesRead, 30_000_000);
});

test("nothing after a malformed request is served, and earlier responses are completed", async () => {
  const targets: string[] = [];
  using server = await TestServer.open((request) => {
    targets.push(request.head.target);
    setImmediate(() => request.respond(200, [], "fine"));
  });
  const client = await server.connect();
  client.send(`${GET}GET /bad HTTP/1.1\r\n\r\n${GET}`);
  assert.match(
    await client.end(),
    /fineHTTP\/1\.1 400 Bad Request: missing .*\r\n400 Bad Request: missing required Host header$/s,
  );
  assert.deepEqual(targets, ["/get"]);
});

test("a drain ends idle connections at once and busy ones after their response", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const idle = await server.connect();
  idle.send(GET);
  (await waiting.next()).respond(200, [], "idle");
  await idle.received(/idle/);
  const busy = await server.connect();
  busy.send(GET + GET);
  const request = await waiting.next();
  const streaming = await server.connect();
  streaming.send(GET);
  const stream = await waiting.next();
  stream.begin(200, []);
  let gone = false;
  const drained = server.http.drain().then(() => {
    gone = true;
  });
  await idle.end();
  assert.equal(gone, false);
  request.respond(200, [], "busy");
  assert.match(await busy.end(), /\r\nConnection: close\r\n\r\nbusy$/);
  stream.write("last");
  stream.end();
  assert.match(await streaming.end(), /last\r\n0\r\n\r\n$/);
  for (const client of [idle, busy, streaming]) client.socket.end();
  await drained;
  assert.equal(waiting.requests.length, 0);
});

test("the connection that holds most memory is closed when the budget is full", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler, 40_000_000);
  const large = await server.connect();
  large.socket.pause();
  large.send(GET);
  (await waiting.next()).respond(200, [], Buffer.alloc(30_000_000));
  const small = await server.connect();
  small.send(GET);
  (await waiting.next()).respond(200, [], Buffer.alloc(20_000_000));
  large.socket.resume();
  await large.end();
  assert.ok(large.text.length < 30_000_000);
  while (small.text.length < 20_000_000) await turn();
});

test("incomplete request headers time out, and idle keep-alive connections do not", async () => {
  using server = await TestServer.open(echo);
  mock.timers.enable({ apis: ["setTimeout"] });
  try {
    const silent = await server.connect();
    const slow = await server.connect();
    slow.send("GET / HTTP/1.1\r\nA:");
    const resting = await server.connect();
    resting.send(GET);
    await resting.received(/\/get$/);
    while (server.budget.heldBytes === 0) await turn();
    mock.timers.tick(300_000);
    await Promise.all([silent.end(), slow.end()]);
    resting.send(GET);
    await resting.received(/\/get.*\/get$/s);
  } finally {
    mock.timers.reset();
  }
});

test("a hijacked socket delivers the bytes after the request, buffered or not", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(`${GET}${GET}early `);
  (await waiting.next()).respond(200, [], "first");
  const request = await waiting.next();
  const { socket, firstBytes } = request.hijack();
  assert.equal(String(firstBytes), "early ");
  client.send("late");
  socket.resume();
  const [bytes] = (await once(socket, "data")) as [Buffer];
  socket.end(`switched: ${bytes}`);
  assert.match(await client.end(), /switched: late$/);
  client.socket.end();
  while (server.budget.heldBytes > 0 || !socket.destroyed) await turn();
  assert.equal(server.http.connectionCount, 0);
});

test("a client's disconnect is reported once", async () => {
  const waiting = new Waiting();
  using server = await TestServer.open(waiting.handler);
  const client = await server.connect();
  client.send(GET);
  const request = await waiting.next();
  const gone = new Promise<void>((resolve) => {
    request.onDisconnect = resolve;
  });
  client.socket.resetAndDestroy();
  await gone;
  assert.equal(request.gone, true);
  request.respond(200, [], "too late");
  while (server.http.connectionCount > 0) await turn();
});

test("an internal error on a client's input closes only that connection", async () => {
  using server = await TestServer.open(echo);
  const [unlucky, other] = [await server.connect(), await server.connect()];
  const fault = new Error("planted");
  const next = mock.method(RequestReader.prototype, "next", () => {
    throw fault;
  });
  unlucky.send(GET);
  await unlucky.end();
  next.mock.restore();
  assert.deepEqual(server.faults, [fault]);
  other.send(GET);
  await other.received(/\/get$/);
});

test("input that takes long is handled over many turns", async () => {
  let turns = 0;
  const seenIn: number[] = [];
  using server = await TestServer.open((request) =>
    request.receiveBody({
      onData: () => {
        seenIn.push(turns);
        const endsAtMs = performance.now() + TURN_SHARE_MS;
        while (performance.now() < endsAtMs);
      },
      onEnd: () => request.respond(200, [], "read"),
      onBroken() {},
    }),
  );
  const client = await server.connect();
  client.send(`${POST}Content-Length: 1000000\r\n\r\n${"x".repeat(1_000_000)}`);
  for (; !client.text.endsWith("read"); turns++) await turn();
  assert.ok(seenIn.length > 10);
  // All connections together have 5 ms of a turn.
  const inOne = Math.max(...seenIn.map((seen) => seenIn.filter((other) => other === seen).length));
  assert.ok(inOne <= 5 / TURN_SHARE_MS, `${inOne} chunks in a turn`);
});
