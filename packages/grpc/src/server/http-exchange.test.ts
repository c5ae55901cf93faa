import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ByteBudget } from "@etcd-ts/base";
import { FrameType } from "../http2/frame.ts";
import { frame, uint32, WireClient } from "../testing/wire-client.ts";
import type { GrpcServerOptions, HttpRequestHandler } from "./types.ts";

function httpClient(onHttpRequest: HttpRequestHandler, options: Partial<GrpcServerOptions> = {}): WireClient {
  return new WireClient(options, { onHttpRequest }).handshake();
}

describe("HTTP requests over HTTP/2", () => {
  it("an HTTP request with a body gets a response without HTTP/1 connection headers", () => {
    const seen: string[] = [];
    const client = httpClient((request) => {
      seen.push(request.method, request.path, request.authority);
      request.onData = (bytes) => seen.push(bytes.toString());
      request.onEnd = () => {
        request.respond(200, [
          ["Content-Type", "application/json"],
          ["Connection", "close"],
        ]);
        request.write(Buffer.from("{}"));
        request.end();
      };
    });
    const id = client.openStream("/v3/kv/range", { "content-type": "application/json" });
    client.send(client.data(id, Buffer.from("{")), client.data(id, Buffer.from("}"), true));
    assert.deepEqual(seen, ["POST", "/v3/kv/range", "test", "{", "}"]);
    assert.deepEqual(client.read(), [
      "HEADERS 1 :status=200 content-type=application/json",
      "DATA 1 7b7d",
      "DATA 1 END_STREAM ",
    ]);
  });

  it("a request with a malformed gRPC content type is not passed to the HTTP handler", () => {
    const client = httpClient(() => assert.fail("not HTTP"));
    client.openStream("/version", { "content-type": "application/grpcx" });
    assert.ok(client.read()[0]!.includes(":status=415"));
  });

  it("a handler is notified until nothing is queued, also if its writes were accepted", () => {
    const queued: number[] = [];
    const client = httpClient(
      (request) => {
        request.onDrain = () => queued.push(request.queuedBytes);
        request.respond(200, []);
        assert.equal(request.write(Buffer.alloc(70_000)), true);
      },
      { streamHighWaterBytes: 100_000 },
    );
    const id = client.openStream("/x", { "content-type": undefined });
    client.read();
    assert.deepEqual(queued, [], "what leaves during the write is not reported");
    client.send(
      frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000)),
      frame(FrameType.WINDOW_UPDATE, 0, id, uint32(10_000)),
    );
    client.read();
    assert.equal(queued.at(-1), 0);
  });

  it("an HTTP exchange supports backpressure and cancellation", () => {
    const seen: string[] = [];
    const client = httpClient(
      (request) => {
        request.pause();
        request.onData = (bytes) => seen.push(`${bytes.length}`);
        request.onCancel = () => seen.push("cancel");
        request.onDrain = () => {
          seen.push("drain");
          request.resume();
        };
        request.respond(200, []);
        seen.push(String(request.write(Buffer.alloc(70_000))));
      },
      { streamHighWaterBytes: 1000 },
    );
    const id = client.openStream("/x", { "content-type": undefined });
    client.send(client.data(id, Buffer.alloc(10)));
    client.send(
      frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000)),
      frame(FrameType.WINDOW_UPDATE, 0, id, uint32(10_000)),
    );
    client.read();
    client.send(frame(FrameType.RST_STREAM, 0, id, uint32(8)));
    assert.deepEqual(seen, ["false", "drain", "10", "cancel"]);
  });

  it("a response that allows no body sends none, whatever is written", () => {
    const response = (method: string, status: number): string[] => {
      const client = httpClient((request) => {
        request.respond(status, [["content-length", "3"]]);
        assert.equal(request.write(Buffer.from("abc")), true);
        request.end();
      });
      client.openStream("/metrics", { ":method": method, "content-type": undefined }, true);
      return client.read();
    };
    assert.deepEqual(response("HEAD", 200), ["HEADERS 1 END_STREAM :status=200 content-length=3"]);
    assert.deepEqual(response("GET", 204), ["HEADERS 1 END_STREAM :status=204 content-length=3"]);
    assert.deepEqual(response("GET", 304), ["HEADERS 1 END_STREAM :status=304 content-length=3"]);
    assert.equal(response("GET", 200).length, 3);
  });

  it("a body that does not match Content-Length resets its stream, with or without a response", () => {
    for (const responses of [true, false]) {
      const send = (...sizes: number[]): string | undefined => {
        const client = httpClient((request) => {
          if (!responses) return;
          request.respond(200, []);
          request.end();
        });
        const id = client.openStream("/x", { "content-type": undefined, "content-length": "5" });
        for (const [i, size] of sizes.entries()) {
          client.send(client.data(id, Buffer.alloc(size), i === sizes.length - 1));
        }
        return client.read().at(-1);
      };
      assert.equal(send(6), "RST_STREAM 1 PROTOCOL_ERROR");
      assert.equal(send(4), "RST_STREAM 1 PROTOCOL_ERROR");
      assert.notEqual(send(5), "RST_STREAM 1 PROTOCOL_ERROR");
    }
  });

  it("a malformed HTTP/2 request is rejected", () => {
    for (const changes of [
      { ":path": "" },
      { ":path": undefined },
      { ":method": undefined },
      { ":scheme": undefined },
      { te: "gzip" },
      { "transfer-encoding": "chunked" },
      { "content-length": "x" },
    ]) {
      const client = httpClient(() => assert.fail("malformed"));
      client.openStream("/x", { "content-type": undefined, ...changes });
      assert.deepEqual(client.read(), ["RST_STREAM 1 PROTOCOL_ERROR"], JSON.stringify(changes));
    }
  });

  it("an HTTP-only port passes gRPC requests to its handler too", () => {
    const paths: string[] = [];
    const client = new WireClient(
      {},
      { servesGrpc: false, onHttpRequest: (request) => void paths.push(request.path) },
    );
    client.addUnary("/test.Echo/Unary", () => assert.fail("not served"));
    client.handshake().call("/test.Echo/Unary", "");
    assert.deepEqual(paths, ["/test.Echo/Unary"]);
  });

  it("what a handler holds for its client counts toward the budget until the exchange ends", () => {
    const budget = new ByteBudget(1_000_000);
    const client = httpClient((request) => request.account.hold(1000), { budget });
    const before = budget.heldBytes;
    const id = client.openStream("/x", { "content-type": undefined }, true);
    assert.equal(budget.heldBytes, before + 1000);
    client.send(frame(FrameType.RST_STREAM, 0, id, uint32(8)));
    assert.equal(budget.heldBytes, before);
  });
});

it("where there is no HTTP, a browser's GET gets a plain-text explanation", () => {
  const client = new WireClient().handshake();
  client.openStream("/", { ":method": "GET", "content-type": undefined }, true);
  const [head, body, end] = client.read();
  assert.match(head!, /^HEADERS 1 :status=415 content-type=application.grpc grpc-status=3 /);
  assert.equal(body, `DATA 1 ${Buffer.from('invalid gRPC request content-type ""\n').toString("hex")}`);
  assert.equal(end, "DATA 1 END_STREAM ");
});
