/**
 * Cheap frames that cause useless work: a client that sends too many is cut off, and others do not
 * wait for it.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { Flag, FrameType, Setting } from "../http2/frame.ts";
import { TURN_WORK } from "../limits.ts";
import { streamClient } from "../testing/echo-client.ts";
import { frame, message, requestFields, settings, uint32, WireClient } from "../testing/wire-client.ts";
import { CancelReason } from "./types.ts";

const ECHO = "/test.Echo/Unary";
const STREAM = "/test.Echo/Stream";

function echoClient(options = {}): WireClient {
  const client = new WireClient(options, { enforcesKeepalive: false });
  client.addUnary(ECHO, (call, request) => call.respond(request));
  client.addStream(STREAM, () => ({ onMessage() {}, onHalfClose() {}, onCancel() {}, onDrain() {} }));
  return client.handshake();
}

/** Returns after how many such frames the client is cut off, and with which text. */
function endOf(client: WireClient, flood: (n: number) => Uint8Array, framesMax = 110_000): [number, string] {
  for (let i = 0; i < framesMax; i++) {
    client.send(flood(i));
    if (client.connection.ended) return [i + 1, client.read().at(-1)!];
    if (i % 500 === 0) client.readBytes();
  }
  return [framesMax, "never"];
}

describe("frames that make no progress", () => {
  const floods: Record<string, (client: WireClient, id: number) => (n: number) => Buffer> = {
    PING: () => () => frame(FrameType.PING, 0, 0, Buffer.alloc(8)),
    "PING responses": () => () => frame(FrameType.PING, Flag.ACK, 0, Buffer.alloc(8)),
    SETTINGS: () => (n) => settings([Setting.INITIAL_WINDOW_SIZE, 70_000 + (n % 2)]),
    "SETTINGS responses": () => () => frame(FrameType.SETTINGS, Flag.ACK, 0),
    PRIORITY: () => (n) => frame(FrameType.PRIORITY, 0, 2 * n + 1, Buffer.alloc(5)),
    "empty DATA": (client, id) => () => client.data(id, Buffer.alloc(0)),
    "padding alone": (_client, id) => () => frame(FrameType.DATA, Flag.PADDED, id, Buffer.from([2, 0, 0])),
    "WINDOW_UPDATE of the connection": () => () => frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1)),
    "WINDOW_UPDATE of a stream": (_client, id) => () => frame(FrameType.WINDOW_UPDATE, 0, id, uint32(1)),
    "RST_STREAM of what is over": (client) => {
      const id = client.call(ECHO, "a");
      return () => frame(FrameType.RST_STREAM, 0, id, uint32(8));
    },
    GOAWAY: () => () => frame(FrameType.GOAWAY, 0, 0, Buffer.alloc(8)),
    "unknown ones": () => () => frame(0x42, 0, 0),
  };

  for (const [name, flood] of Object.entries(floods)) {
    it(`a flood of ${name} closes the connection`, () => {
      const client = echoClient();
      const id = client.openStream(STREAM);
      const [frames, end] = endOf(client, flood(client, id));
      assert.match(end, /ENHANCE_YOUR_CALM too_many_idle_frames/);
      assert.ok(frames >= 99_990 && frames <= 100_001, String(frames));
    });
  }

  it("a client that receives much data may send proportionally many control frames", () => {
    const client = echoClient();
    const updates = (id: number): Buffer[] => [
      frame(FrameType.PING, 0, 0, Buffer.alloc(8)),
      frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(6)),
      frame(FrameType.WINDOW_UPDATE, 0, id, uint32(6)),
    ];
    for (let i = 0; i < 40_000; i++) {
      client.send(...updates(client.call(ECHO, "a")));
      if (i % 100 === 0) client.readBytes();
    }
    assert.equal(client.connection.ended, false);
  });
});

describe("streams that are reset", () => {
  const provoked: Record<string, (client: WireClient) => Buffer[]> = {
    "for a WINDOW_UPDATE of 0": (client) => [
      frame(FrameType.WINDOW_UPDATE, 0, client.openStream(STREAM), uint32(0)),
    ],
    "for a window that overflows": (client) => [
      frame(FrameType.WINDOW_UPDATE, 0, client.openStream(STREAM), uint32(2 ** 31 - 1)),
    ],
    "for DATA behind the end": (client) => {
      const id = client.openStream(STREAM, {}, true);
      return [client.data(id, Buffer.alloc(1))];
    },
    "for depending on themselves": (client) => {
      const id = client.openStream(STREAM);
      return [frame(FrameType.PRIORITY, 0, id, Buffer.concat([uint32(id), Buffer.alloc(1)]))];
    },
    "for headers that are malformed": (client) => [
      client.headers([...requestFields(STREAM), "A", "b"]).frame,
    ],
    "for trailers without an end": (client) => {
      const id = client.openStream(STREAM);
      return [frame(FrameType.HEADERS, Flag.END_HEADERS, id, client.block(["a", "b"]))];
    },
  };

  for (const [name, provoke] of Object.entries(provoked)) {
    it(`the stream reset limit counts every cause: ${name}`, () => {
      const client = echoClient({ resetBurstMax: 100, resetsPerSecond: 1 });
      const [resets, end] = endOf(client, () => Buffer.concat(provoke(client)), 1000);
      assert.match(end, /ENHANCE_YOUR_CALM too_many_resets/);
      assert.equal(resets, 101);
    });
  }
});

describe("headers", () => {
  it("an HPACK bomb is rejected", () => {
    const client = echoClient({ maxHeaderListBytes: 100_000 });
    const { id, frame: head } = client.headers(requestFields(ECHO, { filler: "x".repeat(3000) }));
    client.send(head, client.data(id, message("a"), true));
    const bomb = Buffer.alloc(16_000, 0x80 | 62); // the same filler again and again
    client.send(frame(FrameType.HEADERS, Flag.END_HEADERS, id + 2, bomb));
    assert.match(client.read().at(-1)!, /ENHANCE_YOUR_CALM header list without end/);
  });

  it("long header lists exhaust a turn's budget sooner", () => {
    const client = new WireClient();
    let served = 0;
    client.addUnary(ECHO, () => void served++);
    client.handshake();
    const long = Buffer.concat([client.block(requestFields(ECHO)), Buffer.alloc(10_000, 0x80 | 16)]);
    for (let i = 0; i < 20; i++) {
      const { id } = client.headers([]);
      client.send(frame(FrameType.HEADERS, Flag.END_HEADERS, id, long), client.data(id, message(""), true));
    }
    for (let turn = 0; turn <= 20; turn++) {
      assert.ok(served <= turn + 1, `${served} in turn ${turn}`);
      client.read();
    }
    assert.equal(served, 20);
  });
});

describe("decompression and expensive requests", () => {
  const bomb = message(gzipSync(Buffer.alloc(1_900_000)), 1);
  const gzip = { "grpc-encoding": "gzip" };

  it("a turn decompresses one large request", () => {
    const client = new WireClient();
    let served = 0;
    client.addUnary(ECHO, () => void served++);
    client.handshake();
    for (let i = 0; i < 10; i++) {
      const { id, frame: head } = client.headers(requestFields(ECHO, gzip));
      client.send(head, client.data(id, bomb, true));
    }
    for (let turn = 1; turn < 10; turn++) {
      assert.ok(served <= 2 * turn, `${served} in turn ${turn}`);
      client.read();
    }
    client.read();
    assert.equal(served, 10);
  });

  it("stream messages are decompressed over several turns, even within one frame", () => {
    const client = new WireClient();
    const events: string[] = [];
    client.addStream(STREAM, () => ({
      onMessage: (bytes) => events.push(String(bytes.length)),
      onHalfClose: () => events.push("end"),
      onCancel() {},
      onDrain() {},
    }));
    client.handshake();
    const id = client.openStream(STREAM, gzip);
    client.send(client.data(id, Buffer.concat([bomb, bomb, bomb, bomb]), true));
    for (let turn = 1; turn < 4; turn++) {
      assert.ok(events.length <= 2 * turn, `${events.length} in turn ${turn}`);
      client.read();
    }
    assert.deepEqual(events, ["1900000", "1900000", "1900000", "1900000", "end"]);
  });
});

it("small messages are read over many turns, even within one frame", () => {
  const client = new WireClient();
  let events = 0;
  const listener = { onMessage: () => void events++, onHalfClose() {}, onCancel() {}, onDrain() {} };
  client.addStream(STREAM, () => listener);
  client.handshake();
  const id = client.openStream(STREAM);
  client.send(client.data(id, Buffer.concat(Array(3000).fill(message("")))));
  for (let turn = 1; turn <= 3; turn++) {
    assert.ok(events <= turn * TURN_WORK, `${events} in turn ${turn}`);
    client.read();
  }
  assert.equal(events, 3000);
});

it("a turn that has taken long handles little more of each connection", () => {
  const client = new WireClient();
  let served = 0;
  client.addUnary(ECHO, (call) => {
    served++;
    call.respond(Buffer.alloc(0));
  });
  client.handshake();
  client.turnIsLong = true;
  const calls = Array.from({ length: 100 }, () => client.headers(requestFields(ECHO)));
  client.send(...calls.flatMap(({ id, frame }) => [frame, client.data(id, message(""), true)]));
  assert.equal(served, 32);
  client.read();
  assert.equal(served, 64);
});

it("a turn that is overrun handles nothing more of any connection", () => {
  const client = new WireClient();
  let served = 0;
  client.addUnary(ECHO, () => served++);
  client.handshake();
  client.turnIsOverrun = true;
  client.call(ECHO, "short");
  assert.equal(served, 0);
  client.read();
  assert.equal(served, 1);
});

it("long messages, compressed messages and long header lists are deferred during a long turn", () => {
  const client = new WireClient();
  const served: number[] = [];
  client.addUnary(ECHO, (call, request) => {
    served.push(request.length);
    call.respond(Buffer.alloc(0));
  });
  client.handshake();
  client.turnIsLong = true;
  const gzip = { "grpc-encoding": "gzip" };
  const { id: compressed, frame: head } = client.headers(requestFields(ECHO, gzip));
  client.send(head, client.data(compressed, message(gzipSync(Buffer.alloc(2000)), 1), true));
  const long = client.openStream(ECHO);
  const body = message(Buffer.alloc(40_000));
  for (let at = 0; at < body.length; at += 10_000) {
    client.send(client.data(long, body.subarray(at, at + 10_000), at + 10_000 >= body.length));
  }
  client.call(ECHO, "short");
  client.call(ECHO, "long head", { key: "v".repeat(5000) });
  client.read();
  assert.deepEqual(served, [5]);
  client.turnIsLong = false;
  for (let turn = 0; turn < 4; turn++) client.read();
  assert.deepEqual(served.toSorted(), [2000, 40_000, 5, 9]);
});

it("large responses that the client's window holds back are made over many turns", () => {
  const client = new WireClient();
  let served = 0;
  client.addUnary(ECHO, (call) => {
    served++;
    call.respond(Buffer.alloc(1_000_000));
  });
  client.handshake([Setting.INITIAL_WINDOW_SIZE, 0]);
  const calls = Array.from({ length: 10 }, () => client.headers(requestFields(ECHO)));
  client.send(...calls.flatMap(({ id, frame }) => [frame, client.data(id, message(""), true)]));
  for (let turn = 1; turn <= 5; turn++) {
    assert.ok(served <= 3 * turn, `${served} in turn ${turn}`);
    client.read();
  }
  assert.equal(served, 10);
});

it("requests that waited for the client's window are served over many turns", () => {
  const client = new WireClient({ connectionQueueBytesMax: 1000 });
  let served = 0;
  client.addUnary(ECHO, (call) => {
    served++;
    call.respond(Buffer.alloc(served === 1 ? 10_000 : 1));
  });
  client.handshake([Setting.INITIAL_WINDOW_SIZE, 0]);
  for (let i = 0; i < 5000; i++) {
    client.call(ECHO, "");
    if (i % 100 === 0) client.readBytes();
  }
  assert.equal(served, 1);
  client.send(settings([Setting.INITIAL_WINDOW_SIZE, 100_000]));
  client.readBytes();
  for (let before = served; served < 5000; before = served) {
    client.readBytes();
    assert.ok(served > before && served - before <= 1024, `${served - before} in a turn`);
  }
});

it("only a limited number of responses is compressed in a turn", () => {
  const { client, calls } = streamClient();
  client.openStream(STREAM, { "grpc-encoding": "gzip" });
  for (let turn = 0; turn < 2; turn++) {
    client.read();
    for (let i = 0; i < 300; i++) calls[0]!.call.send(Buffer.from("plain text"));
    assert.equal(client.readBytes().toString("latin1").split("plain text").length - 1, 300 - 256);
  }
});

it("the calls of a lost connection are cancelled over many turns", async () => {
  const client = new WireClient();
  let cancelled = 0;
  client.addStream(STREAM, () => ({
    onMessage() {},
    onHalfClose() {},
    onCancel: () => cancelled++,
    onDrain() {},
  }));
  client.handshake();
  for (let i = 0; i < 2000; i++) {
    client.openStream(STREAM);
    if (i % 100 === 0) client.readBytes();
  }
  client.connection.close(CancelReason.CONNECTION_LOST);
  assert.equal(cancelled, 256);
  for (let before = cancelled; cancelled < 2000; before = cancelled) {
    await nextTurn();
    assert.ok(cancelled > before && cancelled - before <= 256, `${cancelled - before} in a turn`);
  }
});
