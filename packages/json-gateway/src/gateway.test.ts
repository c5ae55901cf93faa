import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { Code, GrpcServer, type StreamCall, type UnaryCall } from "@etcd-ts/grpc";
import { parseTarget } from "@etcd-ts/http";
import { FakeExchange, type FakeRequest } from "@etcd-ts/http/testing";
import {
  decodeRangeRequest,
  encodeLeaseKeepAliveResponse,
  encodeRangeResponse,
  KVService,
  LeaseService,
} from "@etcd-ts/proto";
import { Gateway } from "./gateway.ts";
import { JsonScanner } from "./json-scanner.ts";

// On a busy machine the time slice would run out, and defer work that these tests expect at once.
mock.method(performance, "now", () => 0);

class Bench {
  readonly faults: unknown[] = [];
  readonly server: GrpcServer;
  readonly gateway: Gateway;
  turns = 0;
  lastUnary: UnaryCall | undefined;

  constructor(maxReceiveMessageBytes = 64) {
    const onUnexpected = (error: unknown) => this.faults.push(error);
    this.server = new GrpcServer({ maxReceiveMessageBytes, onUnexpected });
    this.server.expectTurnEnd = () => {
      this.turns++;
    };
    this.gateway = new Gateway({
      server: this.server,
      tlsHeaders: [["Grpc-Metadata-Trailer", "x"]],
    });
  }

  send(request: FakeRequest): FakeExchange {
    const exchange = new FakeExchange({ method: "POST", target: "/v3/kv/range", ...request });
    this.gateway.serve(exchange, parseTarget(exchange.target)!);
    return exchange;
  }

  /** Adds a Range that returns the size of the key as the count. */
  withRange(): this {
    this.server.addUnary(KVService.methods.range.path, (call, bytes) => {
      this.lastUnary = call;
      const { key } = decodeRangeRequest(bytes);
      if (key.length === 0) return call.fail(Code.InvalidArgument, "etcdserver: key is not provided");
      if (key[0] === 0x77) return;
      call.respond(encodeRangeResponse({ header: undefined, kvs: [], more: false, count: key.length }));
    });
    return this;
  }

  withKeepAlive(listen: (call: StreamCall, message: Buffer) => void): this {
    this.server.addStream(LeaseService.methods.leaseKeepAlive.path, (call) => ({
      onMessage: (message) => listen(call, message),
      onHalfClose: () => call.end(),
      onCancel() {},
      onDrain() {},
    }));
    this.server.markOpenEnded(LeaseService.methods.leaseKeepAlive.path);
    return this;
  }

  /** Adds a stream that stays open and silent after the end of its requests, like a watch. */
  withSilentStream(): this {
    const silent = { onMessage() {}, onHalfClose() {}, onCancel() {}, onDrain() {} };
    this.server.addStream(LeaseService.methods.leaseKeepAlive.path, () => silent);
    return this;
  }
}

test("a unary gateway call runs in process and responds with one line", () => {
  const bench = new Bench().withRange();
  const exchange = bench.send({ body: '{"key":"YWI="}' });
  assert.deepEqual([exchange.status, exchange.body], [200, '{"count":"2"}']);
  assert.equal(exchange.headers["Grpc-Metadata-Content-Type"], "application/grpc");
  assert.equal(bench.turns, 1);
  const [counters] = bench.server.counters();
  assert.deepEqual([counters?.started, counters?.handled[0], counters?.sent], [1, 1, 1]);
});

test("gRPC codes are mapped to HTTP statuses", () => {
  const bench = new Bench().withRange();
  const rejected = bench.send({ body: "" });
  assert.deepEqual(
    [rejected.status, rejected.body],
    [400, '{"code":3,"message":"etcdserver: key is not provided"}'],
  );
  assert.deepEqual(
    [bench.send({ target: "/v3/nothing" }).status, bench.send({ method: "GET" }).status],
    [404, 501],
  );
  assert.equal(
    bench.send({ target: "/v3/kv/put", body: "{}" }).body,
    '{"code":12,"message":"unknown method Put for service etcdserverpb.KV"}',
  );
});

test("request bodies and messages have size limits", () => {
  const bench = new Bench().withRange();
  assert.equal(bench.send({ body: " ".repeat(32 * 64 + 1) }).status, 429);
  const key = Buffer.alloc(100).toString("base64");
  assert.match(
    bench.send({ body: `{"key":"${key}"}` }).body,
    /received message larger than max \(102 vs. 64\)/,
  );
});

test("the gateway passes tokens, prefixed headers and the request's origin as metadata", () => {
  const bench = new Bench().withRange();
  bench.send({
    body: '{"key":"YQ=="}',
    headers: { Authorization: "t", "Grpc-Metadata-Hasleader": "true", Accept: "*/*", Token: "no" },
  });
  const { metadata } = bench.lastUnary!;
  assert.equal(metadata.get("authorization"), "t");
  assert.equal(metadata.get("hasleader"), "true");
  assert.equal(metadata.get("grpcgateway-accept"), "*/*");
  assert.equal(metadata.get("x-forwarded-for"), "192.0.2.7");
  assert.equal(metadata.has("token"), false);
  const broken = bench.send({ headers: { "Grpc-Metadata-Some-Bin": "!!" } });
  assert.match(
    broken.body,
    /invalid binary header Grpc-Metadata-Some-Bin: illegal base64 data at input byte 0/,
  );
});

test("a client that disconnects cancels its call", () => {
  const bench = new Bench().withRange();
  const exchange = bench.send({ body: '{"key":"d2FpdA=="}' });
  assert.equal(bench.lastUnary?.cancelled, false);
  exchange.leave();
  assert.equal(bench.lastUnary?.cancelled, true);
  assert.equal(bench.server.counters()[0]?.handled[Code.Canceled], 1);
});

test("a call with an expired deadline is not started", () => {
  const bench = new Bench().withRange();
  const late = bench.send({ body: '{"key":"YQ=="}', headers: { "Grpc-Timeout": "1n" } });
  assert.deepEqual([late.status, late.body], [504, '{"code":4,"message":"context deadline exceeded"}']);
  assert.equal(bench.send({ body: '{"key":"YQ=="}', headers: { "Grpc-Timeout": "0S" } }).status, 200, "none");
  assert.equal(
    bench.send({ headers: { "Grpc-Timeout": "5x" } }).body,
    '{"code":3,"message":"invalid grpc-timeout: 5x"}',
  );
});

test("a stream takes all requests of the body and responds line by line", () => {
  const response = encodeLeaseKeepAliveResponse({ header: undefined, id: 7n, ttl: 5 });
  const bench = new Bench().withKeepAlive((call) => call.send(response));
  const exchange = bench.send({
    target: "/v3/lease/keepalive",
    body: '{"ID":7} {"ID":"7"} nonsense {"ID":7}',
  });
  const line = '{"result":{"ID":"7","TTL":"5"}}\n';
  assert.deepEqual([exchange.status, exchange.body, exchange.ended], [200, line + line, true]);
});

test("a stream error is the HTTP status before the first message, and an error line after it", () => {
  const response = encodeLeaseKeepAliveResponse({ header: undefined, id: 7n, ttl: 5 });
  const failing = new Bench().withKeepAlive((call) => call.end(Code.Unavailable, "a < b"));
  const first = failing.send({ target: "/v3/lease/keepalive", body: "{}" });
  assert.deepEqual([first.status, first.body], [503, '{"error":{"code":14,"message":"a \\u003c b"}}\n']);
  const later = new Bench().withKeepAlive((call) => {
    call.send(response);
    call.end(Code.Unavailable, "gone");
  });
  const second = later.send({ target: "/v3/lease/keepalive", body: "{}" });
  assert.equal(second.status, 200);
  assert.match(second.body, /\n\{"error":\{"code":14,"message":"gone"\}\}\n$/);
});

test("requests of a stream are served as they come", () => {
  const response = encodeLeaseKeepAliveResponse({ header: undefined, id: 7n, ttl: 5 });
  const bench = new Bench().withKeepAlive((call) => call.send(response));
  const exchange = bench.send({
    target: "/v3/lease/keepalive",
    body: '{"ID":7}\n{"ID"',
    bodyStaysOpen: true,
  });
  const line = '{"result":{"ID":"7","TTL":"5"}}\n';
  assert.deepEqual([exchange.body, exchange.ended], [line, false]);
  exchange.sendBody(":7}");
  assert.equal(exchange.body, line + line);
  exchange.endBody();
  assert.equal(exchange.ended, true);
});

test("a stream without any request that has no response reports the error in its body", async () => {
  for (const body of ["x", '{"ID":']) {
    const bench = new Bench().withSilentStream();
    const exchange = bench.send({ target: "/v3/lease/keepalive", body });
    assert.equal(exchange.status, 0);
    while (!exchange.ended) await new Promise((resolve) => setImmediate(resolve));
    assert.equal(exchange.status, 400);
    assert.match(exchange.body, /^\{"error":\{"code":3,"message":"(invalid character|unexpected EOF)/);
  }
});

test("a stream that ends without any request, at the end of the turn, has nothing to report", async () => {
  const bench = new Bench();
  bench.server.addStream(LeaseService.methods.leaseKeepAlive.path, (call) => ({
    onMessage() {},
    onHalfClose: () => setImmediate(() => call.end()),
    onCancel() {},
    onDrain() {},
  }));
  // Others have used the gateway in this turn.
  bench.gateway.scheduler.time(() => {});
  const exchange = bench.send({ target: "/v3/lease/keepalive", body: "[}" });
  while (!exchange.ended) await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual([exchange.status, exchange.body], [200, ""]);
});

test("thousands of requests in one chunk are read over many turns", async () => {
  let requests = 0;
  const bench = new Bench().withKeepAlive(() => requests++);
  const exchange = bench.send({ target: "/v3/lease/keepalive", body: "{}".repeat(5000) });
  assert.ok(requests < 100 && exchange.bodyPaused);
  while (!exchange.ended) await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual([requests, exchange.bodyPaused, exchange.account.heldBytes], [5000, false, 0]);
});

test("a long request is read over many turns", async () => {
  let requests = 0;
  const bench = new Bench(1_000_000).withKeepAlive(() => requests++);
  const exchange = bench.send({ target: "/v3/lease/keepalive", body: `{"ID":${" ".repeat(1_000_000)}7}` });
  let turns = 1;
  for (; exchange.bodyPaused; turns++) await new Promise((resolve) => setImmediate(resolve));
  assert.ok(turns > 10, `${turns} turns`);
  assert.deepEqual([requests, exchange.ended], [1, true]);
});

test("requests are paused while the client does not read responses", () => {
  const response = encodeLeaseKeepAliveResponse({ header: undefined, id: 7n, ttl: 5 });
  let requests = 0;
  const bench = new Bench().withKeepAlive((call) => {
    requests++;
    call.send(response);
  });
  const exchange = bench.send({ target: "/v3/lease/keepalive", body: "{}{}", queuedBytes: 2 ** 40 });
  assert.equal(requests, 0);
  exchange.queuedBytes = 0;
  exchange.onDrain();
  assert.deepEqual([requests, exchange.ended], [2, true]);
});

test("long-lived streams get a last line when the server stops", () => {
  const bench = new Bench().withKeepAlive(() => {});
  const exchange = bench.send({ target: "/v3/lease/keepalive", body: "{}", bodyStaysOpen: true });
  bench.gateway.endStreams();
  assert.equal(exchange.body, '{"error":{"code":14,"message":"error reading from server: EOF"}}\n');
  assert.deepEqual([exchange.status, exchange.ended], [503, true]);
});

test("an exception fails only its call, and is reported once", () => {
  const fault = new Error("a fault of ours");
  const fail = (): never => {
    throw fault;
  };
  const endingBadly = (send: () => FakeExchange): FakeExchange => {
    const end = mock.method(JsonScanner.prototype, "end", fail);
    try {
      return send();
    } finally {
      end.mock.restore();
    }
  };
  const faulty: Record<string, (bench: Bench) => FakeExchange> = {
    "a response that cannot be printed": (bench) => {
      bench.server.addUnary(KVService.methods.range.path, (call) =>
        call.respond(Buffer.from([0x0d, 1, 2, 3, 4])),
      );
      return bench.send({ body: "{}" });
    },
    "a service with one response": (bench) => {
      bench.server.addUnary(KVService.methods.range.path, fail);
      return bench.send({ body: "{}" });
    },
    "a service with a stream": (bench) =>
      bench.withKeepAlive(fail).send({ target: "/v3/lease/keepalive", body: "{}" }),
    "the end of a request": (bench) => endingBadly(() => bench.withRange().send({ body: "{" })),
    "the end of a stream's requests": (bench) =>
      endingBadly(() => bench.withSilentStream().send({ target: "/v3/lease/keepalive", body: "{" })),
  };
  for (const [name, run] of Object.entries(faulty)) {
    const bench = new Bench();
    const exchange = run(bench);
    assert.deepEqual([exchange.status, exchange.ended, bench.faults.length], [500, true, 1], name);
    assert.match(exchange.body, /\{"code":13,"message":"internal error"\}/);
  }
});

test("text mode is selected by a query parameter or a header", () => {
  const bench = new Bench().withRange();
  assert.equal(
    bench.send({ target: "/v3/kv/range?encoding=utf8", body: '{"key":"abc"}' }).body,
    '{"count":"3"}',
  );
  assert.equal(
    bench.send({ headers: { "Etcd-Encoding": "utf8" }, body: '{"key":"ab"}' }).body,
    '{"count":"2"}',
  );
  const misspelt = bench.send({ target: "/v3/kv/range?encoding=utf-8", body: '{"key":"abcd"}' });
  assert.deepEqual(
    [misspelt.status, misspelt.body],
    [400, '{"code":3,"message":"unknown encoding: it is utf8 or base64"}'],
  );
});

test("over TLS the response carries the headers of upstream's inner call", () => {
  const exchange = new Bench().withRange().send({ tls: true, body: '{"key":"YQ=="}' });
  assert.equal(exchange.headers["Grpc-Metadata-Trailer"], "x");
});
