import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { connect, createServer, type Socket } from "node:net";
import { describe, it } from "node:test";
import { ByteBudget } from "@etcd-ts/base";
import { PREFACE } from "../http2/frame.ts";
import { FrameSplitter } from "../http2/frame-splitter.ts";
import {
  call,
  cert,
  closers,
  ECHO,
  echoServer,
  key,
  listen,
  raw,
  STREAM,
  serve,
  session,
  start,
  staysPaused,
  tlsListener,
} from "../testing/started-server.ts";
import { frame, message, requestFields, settings, WireClient } from "../testing/wire-client.ts";
import { GrpcServer } from "./grpc-server.ts";
import type { HttpRequestHandler, UnaryCall } from "./types.ts";

describe("with another HTTP/2 client", () => {
  it("the server handles unary calls of every size", async () => {
    const { port } = await start({ maxReceiveMessageBytes: 8_000_000 });
    const client = session(`http://127.0.0.1:${port}`);
    for (const size of [0, 1, 100, 16_379, 16_380, 70_000, 3_000_000]) {
      const sent = message(Buffer.alloc(size, size % 251));
      const { body: got, status } = await call(client, ECHO, sent);
      assert.equal(status, "0");
      assert.ok(got.equals(sent), `${size} bytes come back`);
    }
  });

  it("the server handles concurrent calls on several connections", async () => {
    const { server, port } = await start();
    const clients = [1, 2, 3].map(() => session(`http://127.0.0.1:${port}`));
    const responses = await Promise.all(
      Array.from({ length: 600 }, (_, i) =>
        call(clients[i % 3]!, ECHO, message(`${i}`), { "x-number": `${i}` }),
      ),
    );
    for (const [i, response] of responses.entries())
      assert.equal(response.body.subarray(5).toString(), `${i}`);
    assert.equal(server.counters()[0]!.handled[0], 600);
    assert.equal(server.connectionCount, 3);
  });

  it("the server decodes header values of every byte from another HPACK encoder", async () => {
    const server = echoServer();
    let seen: string | undefined;
    server.addUnary("/test.Echo/Header", (unary) => {
      seen = unary.metadata.get("x-bytes");
      unary.respond(Buffer.alloc(0));
    });
    const client = session(`http://127.0.0.1:${await serve(server)}`);
    const bytes = Array.from({ length: 256 }, (_, i) => String.fromCharCode(i));
    const value = bytes.filter((c) => c === "\t" || (c > "\x20" && c !== "\x7f")).join("");
    assert.equal((await call(client, "/test.Echo/Header", message(""), { "x-bytes": value })).status, "0");
    assert.equal(seen, value);
  });

  it("the server streams 20 MB both ways, with backpressure", async () => {
    const { port } = await start({ streamHighWaterBytes: 100_000, maxReceiveMessageBytes: 1_000_000 });
    const client = session(`http://127.0.0.1:${port}`);
    const stream = client.request({
      ":method": "POST",
      ":path": STREAM,
      "content-type": "application/grpc",
      te: "trailers",
    });
    let received = 0;
    stream.on("data", (part: Buffer) => {
      received += part.length;
    });
    const one = message(Buffer.alloc(200_000, 9));
    const ended = new Promise<http2.IncomingHttpHeaders>((resolve) => stream.on("trailers", resolve));
    for (let i = 0; i < 100; i++) {
      if (!stream.write(one)) await once(stream, "drain");
    }
    stream.end();
    const trailers = await ended;
    assert.equal(trailers["grpc-status"], "0");
    assert.equal(received, 100 * one.length);
  });

  it("the server ends a call at its deadline", async () => {
    const server = echoServer();
    let cancelled: UnaryCall | undefined;
    server.addUnary(
      "/test.Echo/Never",
      () => {},
      (unary) => {
        cancelled = unary;
      },
    );
    const client = session(`http://127.0.0.1:${await serve(server)}`);
    const response = await call(client, "/test.Echo/Never", message(""), { "grpc-timeout": "20m" });
    assert.deepEqual([response.status, response.text], ["4", "context deadline exceeded"]);
    assert.equal(cancelled?.cancelled, true);
  });

  it("a call whose connection is lost is cancelled", async () => {
    const server = echoServer();
    const lost = new Promise<number>((resolve) => {
      server.addUnary(
        "/test.Echo/Never",
        () => client.destroy(),
        (_call, reason) => resolve(reason),
      );
    });
    const client = session(`http://127.0.0.1:${await serve(server)}`);
    call(client, "/test.Echo/Never", message("")).catch(() => {});
    assert.equal(await lost, 2);
  });

  it("a large response is abandoned when its connection is lost", async () => {
    const server = echoServer();
    let accepted: Socket | undefined;
    const listener = createServer((socket) => {
      accepted = socket;
      server.accept(socket, undefined);
    });
    closers.push(() => listener.close());
    server.addUnary("/test.Echo/Large", (call) => {
      call.respond(Buffer.alloc(4_000_000));
      accepted?.destroy();
    });
    const url = `http://127.0.0.1:${await listen(listener)}`;
    const leaving = http2.connect(url, { settings: { initialWindowSize: 10_000_000 } });
    leaving.on("error", () => {});
    await once(leaving, "connect");
    leaving.setLocalWindowSize(10_000_000);
    assert.equal((await call(leaving, ECHO, message("before"))).status, "0");
    const closed = once(leaving, "close");
    call(leaving, "/test.Echo/Large", message("")).catch(() => {});
    await closed;
    assert.equal((await call(session(url), ECHO, message("after"))).status, "0");
  });

  it("the server takes over a socket that was read up to the middle of the preface", async () => {
    const server = echoServer();
    const listener = createServer({ pauseOnConnect: true });
    closers.push(() => listener.close());
    const client = connect(await listen(listener), "127.0.0.1");
    closers.push(() => client.destroy());
    const [accepted] = (await once(listener, "connection")) as [Socket];
    server.accept(accepted, PREFACE.subarray(0, 10));
    client.write(Buffer.concat([PREFACE.subarray(10), settings(), frame(6, 0, 0, Buffer.from("whatever"))]));
    let response = Buffer.alloc(0);
    while (!response.includes("whatever")) {
      const [part] = (await once(client, "data")) as [Buffer];
      response = Buffer.concat([response, part]);
    }
    assert.equal(server.connectionCount, 1);
  });

  it("responses produced outside a turn are sent by flush", async () => {
    const server = echoServer();
    const calls: UnaryCall[] = [];
    let turns = 0;
    const host = new GrpcServer({
      onTurnEnd() {
        turns++;
        for (const waiting of calls.splice(0)) waiting.respond(Buffer.from("end of turn"));
      },
    });
    closers.push(() => void host.stop(0));
    host.addUnary(ECHO, (unary) => calls.push(unary));
    server.addUnary("/test.Echo/Timer", (unary) => {
      setTimeout(() => {
        unary.respond(Buffer.from("timer"));
        server.flush();
      }, 1);
    });
    const a = session(`http://127.0.0.1:${await serve(host)}`);
    assert.equal((await call(a, ECHO, message(""))).body.subarray(5).toString(), "end of turn");
    assert.ok(turns > 0);
    const b = session(`http://127.0.0.1:${await serve(server)}`);
    assert.equal((await call(b, "/test.Echo/Timer", message(""))).body.subarray(5).toString(), "timer");
  });
});

describe("a connection", () => {
  it("a lost connection cancels its calls and then ends the turn", async () => {
    let isCanceled = false;
    let endTurn = () => {};
    const ended = new Promise<void>((resolve) => {
      endTurn = resolve;
    });
    const { server, port } = await start({ onTurnEnd: () => isCanceled && endTurn() });
    const begun = new Promise<void>((resolve) => {
      const onCancel = () => {
        isCanceled = true;
      };
      server.addUnary("/test.Echo/Wait", () => resolve(), onCancel);
    });
    const client = session(`http://127.0.0.1:${port}`);
    const lost = call(client, "/test.Echo/Wait", message(""));
    await begun;
    client.destroy();
    await Promise.all([ended, lost]);
  });

  it("an HTTP/1.1 client gets an HTTP/2 error and is disconnected", async () => {
    const { port } = await start();
    const response = await raw(port, "GET /version HTTP/1.1\r\nHost: x\r\n\r\n");
    assert.equal(response[3], 4, "a SETTINGS frame");
    assert.ok(response.includes("not HTTP/2"));
  });

  it("a connection that does not complete its handshake times out", async () => {
    const { port } = await start({ handshakeTimeoutMs: 30 });
    for (const bytes of ["", "PRI * HT", PREFACE]) {
      assert.ok((await raw(port, bytes)).length > 0, "our SETTINGS, then the end");
    }
  });

  it("a protocol error causes GOAWAY before the connection closes", async () => {
    const { port } = await start();
    const response = await raw(port, PREFACE, settings(), frame(6, 0, 1, Buffer.alloc(8)));
    assert.ok(response.includes("PING on a stream"));
  });

  it("the server stops reading from a client that does not read its responses", async () => {
    const server = echoServer({ budget: new ByteBudget(100_000_000) });
    const listener = createServer();
    const port = await listen(listener);
    const client = connect(port, "127.0.0.1");
    closers.push(() => client.destroy());
    client.on("error", () => {});
    const [accepted] = (await once(listener, "connection")) as [Socket];
    server.accept(accepted, undefined);
    let paused = false;
    const pausing = staysPaused(accepted).then(() => {
      paused = true;
    });
    // A request for an unknown method gets its response regardless of flow control.
    client.write(Buffer.concat([PREFACE, settings()]));
    const block = new WireClient().block(requestFields("/test.Echo/None"));
    let calls = 0;
    const flood = (): Buffer => {
      const heads: Buffer[] = [];
      for (let i = 0; i < 10_000; i++, calls++) heads.push(frame(1, 5, 2 * calls + 1, block));
      return Buffer.concat(heads);
    };
    while (!paused) {
      await Promise.race([pausing, new Promise((resolve) => client.write(flood(), resolve))]);
    }
    assert.ok(server.options.budget.heldBytes < 4_000_000);
    let responses = 0;
    const frames = new FrameSplitter({
      onFrame: ({ type }) => {
        if (type === 1) responses++;
        return true;
      },
      defers: () => false,
      onOversizedFrame: () => assert.fail("no frame is that long"),
    });
    client.on("data", (bytes: Buffer) => frames.push(bytes));
    while (responses < calls) await once(client, "data");
    assert.equal(responses, calls);
  });
});

describe("TLS", () => {
  it("a TLS port serves gRPC calls, and passes HTTP requests to their handler", async () => {
    const server = echoServer();
    const onHttpRequest: HttpRequestHandler = (request) => {
      request.respond(200, [["content-type", "text/plain"]]);
      request.write(Buffer.from(`over HTTP/2: ${request.path} ${request.peer.tls}`));
      request.end();
    };
    const port = await serve(server, { onHttpRequest }, tlsListener());
    const client = session(`https://localhost:${port}`);
    const big = message(Buffer.alloc(1_000_000, 3));
    const { status, body: got } = await call(client, ECHO, big);
    assert.equal(status, "0");
    assert.ok(got.equals(big));
    const stream = client.request({ ":path": "/version" });
    stream.setEncoding("utf8");
    let text = "";
    for await (const part of stream) text += part;
    assert.equal(text, "over HTTP/2: /version true");
  });

  it("the server identifies a client by its certificate", async () => {
    const server = echoServer();
    const names: unknown[] = [];
    server.addUnary("/test.Echo/Who", (unary) => {
      names.push(unary.peer.certificate()?.subject.CN);
      unary.respond(Buffer.alloc(0));
    });
    const port = await serve(
      server,
      {},
      tlsListener({ ca: cert, requestCert: true, rejectUnauthorized: false }),
    );
    for (const own of [{ key, cert }, {}]) {
      const client = http2.connect(`https://localhost:${port}`, { ca: cert, ...own });
      closers.push(() => client.destroy());
      await call(client, "/test.Echo/Who", message(""));
    }
    assert.deepEqual(names, ["localhost", undefined]);
  });
});

it("an idle client is pinged, and disconnected if it does not respond", async () => {
  const { port } = await start({ keepaliveIntervalMs: 20, keepaliveTimeoutMs: 20 });
  const response = await raw(port, PREFACE, settings());
  assert.ok(response.includes("alive?.."));
});

it("an idle client that responds is pinged again", async () => {
  const { port } = await start({ keepaliveIntervalMs: 20, keepaliveTimeoutMs: 200 });
  const living = session(`http://127.0.0.1:${port}`);
  for (let pings = 0; pings < 3; pings++) await once(living, "ping");
});
