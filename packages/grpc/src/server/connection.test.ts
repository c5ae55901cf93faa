import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Flag, FrameType, Setting } from "../http2/frame.ts";
import { ECHO, echoClient, HEAD, STREAM, streamClient } from "../testing/echo-client.ts";
import { frame, settings, WireClient } from "../testing/wire-client.ts";
import type { UnaryCall } from "./types.ts";

describe("connection setup", () => {
  it("the server sends SETTINGS and a larger connection window, and acknowledges the client's", () => {
    const client = new WireClient({ connectionWindowBytes: 1_000_000 });
    assert.deepEqual(client.read(), ["SETTINGS 000500004000", "WINDOW_UPDATE 0 934465"]);
    assert.equal(client.ready, false);
    client.send(settings());
    assert.deepEqual(client.read(), ["SETTINGS ACK"]);
    assert.equal(client.ready, true);
  });

  it("the server announces non-default limits in SETTINGS", () => {
    const client = new WireClient({
      maxConcurrentStreams: 2,
      streamWindowBytes: 100_000,
      connectionWindowBytes: 65_535,
    });
    assert.deepEqual(client.read(), ["SETTINGS 00050000400000030000000200040001" + "86a0"]);
  });

  it("the next response signals a change of the client's header table size", () => {
    const client = echoClient();
    const response = (id: number) => [
      `HEADERS ${id} ${HEAD}`,
      `DATA ${id} 000000000161`,
      `HEADERS ${id} END_STREAM grpc-status=0`,
    ];
    client.call(ECHO, "a");
    client.call(ECHO, "a");
    client.read();
    client.send(settings([Setting.HEADER_TABLE_SIZE, 0], [Setting.HEADER_TABLE_SIZE, 100_000]));
    client.call(ECHO, "a");
    assert.deepEqual(client.read(), ["SETTINGS ACK", ...response(5)]);
    client.send(settings([Setting.HEADER_TABLE_SIZE, 50]));
    client.call(ECHO, "a");
    client.call(ECHO, "a");
    assert.deepEqual(client.read(), ["SETTINGS ACK", ...response(7), ...response(9)]);
    client.send(settings([Setting.HEADER_TABLE_SIZE, 0]));
    client.call(ECHO, "a");
    assert.equal(client.readBytes().toString("hex").includes("2088"), true, "a size update leads the block");
  });

  it("a client whose first frame is not SETTINGS gets GOAWAY", () => {
    const client = new WireClient({ connectionWindowBytes: 65_535 });
    client.read();
    client.send(frame(FrameType.PING, 0, 0, Buffer.alloc(8)));
    assert.deepEqual(client.read(), ["GOAWAY 0 PROTOCOL_ERROR SETTINGS expected first"]);
    assert.equal(client.connection.ended, true);
  });
});

describe("pings and shutdown", () => {
  const ping = frame(FrameType.PING, 0, 0, Buffer.from("abcdefgh"));
  const response = "PING ACK 6162636465666768";

  it("the third early ping exceeds the keepalive policy", () => {
    const client = echoClient();
    client.read();
    for (let i = 0; i < 3; i++) {
      client.send(ping);
      client.time += 6000;
      assert.deepEqual(client.read(), [response]);
    }
    client.send(ping);
    assert.deepEqual(client.read(), [response, "GOAWAY 0 ENHANCE_YOUR_CALM too_many_pings"]);
  });

  it("pings at the permitted rate are accepted while a call is open", () => {
    const { client } = streamClient();
    client.openStream(STREAM);
    for (let i = 0; i < 10; i++) {
      client.time += 5000;
      client.send(ping);
    }
    assert.equal(client.read().length, 10);
    for (let i = 0; i < 3; i++) client.send(ping);
    assert.ok(client.read().at(-1)!.startsWith("GOAWAY"));
  });

  it("a response resets the ping strikes", () => {
    const client = echoClient();
    for (let i = 0; i < 10; i++) {
      client.call(ECHO, "a");
      client.send(ping);
      client.send(ping);
    }
    assert.ok(!client.read().some((line) => line.startsWith("GOAWAY")));
  });

  it("graceful shutdown finishes open calls, and serves new ones until the client has seen GOAWAY", () => {
    const client = new WireClient();
    const calls: UnaryCall[] = [];
    client.addUnary(ECHO, (call) => calls.push(call));
    client.handshake();
    client.call(ECHO, "a");
    client.connection.drain();
    const graceful = Buffer.from("graceful");
    assert.deepEqual(client.read(), [
      "GOAWAY 2147483647 NO_ERROR graceful_stop",
      `PING ${graceful.toString("hex")}`,
    ]);
    client.call(ECHO, "b");
    client.send(frame(FrameType.PING, Flag.ACK, 0, graceful));
    assert.deepEqual(client.read(), ["GOAWAY 3 NO_ERROR "]);
    client.call(ECHO, "c");
    assert.equal(calls.length, 2);
    for (const call of calls) {
      assert.equal(client.connection.drained, false);
      call.respond(Buffer.alloc(0));
    }
    assert.equal(client.connection.drained, true);
  });
});
