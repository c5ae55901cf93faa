import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Flag, FrameType } from "../http2/frame.ts";
import { frame, message, requestFields, uint32, WireClient } from "../testing/wire-client.ts";

const ECHO = "/test.Echo/Unary";

function echoClient(options = {}): WireClient {
  const client = new WireClient(options);
  client.addUnary(ECHO, (call, request) => call.respond(request));
  return client.handshake();
}

/** A call that gets its response before the client has ended its side. */
function respondedEarly(client: WireClient): number {
  const id = client.openStream(ECHO);
  client.send(client.data(id, message("a")));
  client.read();
  return id;
}

describe("a call that is responded to before the client half-closes", () => {
  it("an early response waits half a second for the client's half-close", () => {
    const client = echoClient();
    respondedEarly(client);
    client.pass(400);
    assert.deepEqual(client.read(), []);
    client.pass(100);
    assert.deepEqual(client.read(), ["RST_STREAM 1 NO_ERROR"]);
    assert.equal(client.connection.openStreams, 0);
  });

  it("a stream with an early response gets no more window", () => {
    const client = echoClient();
    const id = respondedEarly(client);
    client.send(client.data(id, Buffer.alloc(16_000)), client.data(id, Buffer.alloc(16_000)));
    assert.deepEqual(client.read(), []);
  });

  it("a stream with an early response is reset to admit a new one at the stream limit", () => {
    const client = echoClient({ maxConcurrentStreams: 1 });
    respondedEarly(client);
    client.call(ECHO, "b");
    const lines = client.read();
    assert.equal(lines[0], "RST_STREAM 1 NO_ERROR");
    assert.equal(lines[2], "DATA 3 000000000162");
  });

  it("streams that linger after an early response are limited to a few hundred", () => {
    const client = echoClient();
    for (let i = 0; i < 257; i++) respondedEarly(client);
    assert.equal(client.connection.openStreams, 0);
  });
});

describe("frames on a closed stream", () => {
  it("DATA and trailers in flight when the server reset the stream are ignored", () => {
    const client = echoClient();
    const id = respondedEarly(client);
    client.pass(1000);
    client.read();
    client.send(client.data(id, Buffer.alloc(5)));
    const flags = Flag.END_HEADERS | Flag.END_STREAM;
    client.send(frame(FrameType.HEADERS, flags, id, client.block(["foo", "bar"])));
    assert.deepEqual(client.read(), []);
  });

  it("DATA on a stream that the client has closed is a stream error", () => {
    const client = echoClient();
    const id = client.call(ECHO, "a");
    client.read();
    client.send(client.data(id, Buffer.alloc(5)));
    assert.deepEqual(client.read(), ["RST_STREAM 1 STREAM_CLOSED"]);
    const reset = client.openStream(ECHO);
    client.send(frame(FrameType.RST_STREAM, 0, reset, uint32(8)), client.data(reset, Buffer.alloc(5)));
    assert.deepEqual(client.read(), ["RST_STREAM 3 STREAM_CLOSED"]);
  });

  it("a zero WINDOW_UPDATE on a closed stream is a stream error", () => {
    const client = echoClient();
    const id = client.call(ECHO, "a");
    client.read();
    client.send(frame(FrameType.WINDOW_UPDATE, 0, id, uint32(0)));
    assert.deepEqual(client.read(), ["RST_STREAM 1 PROTOCOL_ERROR"]);
  });
});

it("a stream cannot depend on itself", () => {
  const client = echoClient();
  const block = client.block(requestFields(ECHO));
  const flags = Flag.END_HEADERS | Flag.PRIORITY;
  client.send(frame(FrameType.HEADERS, flags, 1, Buffer.concat([uint32(1), Buffer.from([9]), block])));
  client.send(frame(FrameType.PRIORITY, 0, 5, Buffer.concat([uint32(5), Buffer.from([9])])));
  assert.deepEqual(client.read(), ["RST_STREAM 1 PROTOCOL_ERROR", "RST_STREAM 5 PROTOCOL_ERROR"]);
  const next = frame(FrameType.HEADERS, Flag.END_HEADERS, 7, client.block(requestFields(ECHO)));
  client.send(next, client.data(7, message("a"), true));
  assert.equal(client.read()[1], "DATA 7 000000000161", "the first block was decoded all the same");
});
