import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { FrameType, Setting } from "../http2/frame.ts";
import { TURN_WORK } from "../limits.ts";
import { ECHO, echoClient, responseTo, STREAM, streamClient } from "../testing/echo-client.ts";
import { frame, message, settings, uint32, WireClient } from "../testing/wire-client.ts";
import { CancelReason, type UnaryCall } from "./types.ts";

describe("flow control", () => {
  const bytesOf = (lines: string[]): number =>
    lines.reduce((sum, line) => {
      const [kind, , rest = ""] = line.split(" ", 3);
      if (kind !== "DATA") return sum;
      return sum + (line.endsWith("bytes") ? Number(rest) : rest.length / 2);
    }, 0);

  it("a response waits for the stream's window, then for the connection's", () => {
    const client = new WireClient();
    client.addUnary(ECHO, (call) => call.respond(Buffer.alloc(99_995)));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 20_000]);
    client.call(ECHO, "");
    assert.equal(bytesOf(client.read()), 20_000);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(80_000)));
    assert.equal(bytesOf(client.read()), 45_535);
    assert.deepEqual(client.read(), []);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(100_000)));
    const last = client.read();
    assert.equal(bytesOf(last), 34_465);
    assert.equal(last.at(-1), "HEADERS 1 END_STREAM grpc-status=0");
  });

  it("a change of the initial window applies to open streams, also below zero", () => {
    const client = new WireClient();
    client.addUnary(ECHO, (call) => call.respond(Buffer.alloc(10_995)));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 1000]);
    client.call(ECHO, "");
    assert.equal(bytesOf(client.read()), 1000);
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]));
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(900)));
    assert.equal(bytesOf(client.read()), 0);
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 10_000]));
    assert.equal(bytesOf(client.read()), 9900);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(100)));
    assert.equal(client.read().at(-1), "HEADERS 1 END_STREAM grpc-status=0");
  });

  it("streams share the connection round-robin", () => {
    const client = new WireClient();
    const calls: UnaryCall[] = [];
    client.addUnary(ECHO, (call) => calls.push(call));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 0]);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1_000_000)));
    client.call(ECHO, "");
    client.call(ECHO, "");
    for (const call of calls) call.respond(Buffer.alloc(40_000));
    client.read();
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 100_000]));
    const order = client
      .read()
      .filter((line) => line.startsWith("DATA"))
      .map((line) => line[5]);
    assert.deepEqual(order, ["1", "3", "1", "3", "1", "3"]);
  });

  it("a turn writes no more than its share", () => {
    const client = new WireClient();
    client.addUnary(ECHO, (call) => call.respond(Buffer.alloc(2_000_000)));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 10_000_000]);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000_000)));
    client.call(ECHO, "");
    const first = client.readBytes().length;
    assert.ok(first >= 524_288 && first < 600_000, String(first));
    assert.equal(client.connection.outgoing.wantsTurn, true);
  });

  it("a message that is larger than the window gets the window it needs", () => {
    const client = echoClient({ connectionWindowBytes: 4_000_000, maxReceiveMessageBytes: 2_000_000 });
    const id = client.openStream(ECHO);
    const body = message(Buffer.alloc(1_000_000, 7));
    client.send(client.data(id, body.subarray(0, 10)));
    assert.deepEqual(client.read(), ["WINDOW_UPDATE 1 934470"]);
    for (let at = 10; at < body.length; at += 16_384) {
      const end = Math.min(at + 16_384, body.length);
      client.send(client.data(id, body.subarray(at, end), end === body.length));
    }
    const lines = client.read();
    assert.equal(lines.filter((line) => line.startsWith("WINDOW_UPDATE 1")).length, 0);
    assert.equal(bytesOf(lines), 65_535);
  });

  it("exceeding the stream's or the connection's window is a flow-control error", () => {
    const { client, calls } = streamClient({ connectionWindowBytes: 65_535 });
    const id = client.openStream(STREAM);
    calls[0]!.call.pause();
    for (let i = 0; i < 3; i++) client.send(client.data(id, Buffer.alloc(16_384)));
    client.send(client.data(id, Buffer.alloc(16_383)));
    client.read();
    client.send(client.data(id, Buffer.alloc(1)));
    assert.deepEqual(client.read().at(-1), "RST_STREAM 1 FLOW_CONTROL_ERROR");
    assert.deepEqual(calls[0]!.events, [`cancel ${CancelReason.REJECTED}`]);
  });

  it("zero and overflowing window updates are errors", () => {
    const zero = uint32(0);
    const most = uint32(2 ** 31 - 1);
    const update = (id: number, bytes: Buffer) => frame(FrameType.WINDOW_UPDATE, 0, id, bytes);
    assert.deepEqual(responseTo(update(0, zero)), ["GOAWAY 0 PROTOCOL_ERROR WINDOW_UPDATE of 0"]);
    assert.deepEqual(responseTo(update(0, most)), ["GOAWAY 0 FLOW_CONTROL_ERROR connection window overflow"]);
    for (const [bytes, code] of [
      [zero, "PROTOCOL_ERROR"],
      [most, "FLOW_CONTROL_ERROR"],
    ] as const) {
      const { client } = streamClient();
      client.openStream(STREAM);
      client.send(update(1, bytes));
      assert.deepEqual(client.read(), [`RST_STREAM 1 ${code}`]);
    }
  });

  it("send returns false above the high-water mark, and the service is notified of the drain", () => {
    const { client, calls } = streamClient({ streamHighWaterBytes: 100_000 });
    client.openStream(STREAM);
    const { call, events } = calls[0]!;
    const send = () => call.send(Buffer.alloc(60_000));
    assert.deepEqual([send(), send(), send()], [true, true, false]);
    client.read();
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(50_000)));
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(50_000)));
    client.read();
    assert.deepEqual(events, ["drain"]);
  });

  it("requests are paused while too many responses are queued", () => {
    const client = new WireClient({ connectionQueueBytesMax: 100_000 });
    let served = 0;
    client.addUnary(ECHO, (call) => {
      served++;
      call.respond(Buffer.alloc(120_000));
    });
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 1_000_000]);
    for (let i = 0; i < 5; i++) client.call(ECHO, "");
    assert.equal(served, 2);
    client.send(frame(FrameType.RST_STREAM, 0, 7, uint32(8)));
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1_000_000)));
    client.read();
    client.read();
    assert.equal(served, 4, "the one that was cancelled meanwhile is not served");
  });

  it("announced responses count toward the queue limit", () => {
    const client = new WireClient({ connectionQueueBytesMax: 100_000 });
    const calls: UnaryCall[] = [];
    client.addUnary(ECHO, (call) => {
      calls.push(call);
      call.announce(60_000);
    });
    client.handshake();
    for (let i = 0; i < 5; i++) client.call(ECHO, "");
    assert.equal(calls.length, 2);
    for (const call of calls.splice(0)) call.respond(Buffer.alloc(0));
    for (let turn = 0; turn < 2; turn++) client.read();
    assert.equal(calls.length, 2);
  });

  it("requests are paused while the socket is blocked with much output", () => {
    const client = new WireClient();
    let served = 0;
    client.addUnary(ECHO, (call) => {
      served++;
      call.respond(Buffer.alloc(300_000));
    });
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 1_000_000]);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000_000)));
    client.connection.outgoing.socketBusy = true;
    for (let i = 0; i < 3; i++) client.call(ECHO, "");
    client.connection.endTurn();
    assert.equal(served, 1);
    client.connection.outgoing.socketBusy = false;
    for (let turn = 0; turn < 4; turn++) client.read();
    assert.equal(served, 3);
  });

  it("requests beyond a turn's capacity are deferred to the next turn", () => {
    const client = new WireClient();
    let served = 0;
    client.addUnary(ECHO, (call) => {
      served++;
      call.respond(Buffer.alloc(200_000));
    });
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 1_000_000]);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000_000)));
    for (let i = 0; i < 6; i++) client.call(ECHO, "");
    assert.equal(served, 3);
    client.read();
    for (let turn = 0; turn < 3; turn++) client.read();
    assert.equal(served, 6);
  });

  it("small frames caused by one-byte window updates are limited per turn", () => {
    const client = new WireClient();
    client.addUnary(ECHO, (call) => call.respond(Buffer.alloc(10)));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 0]);
    const responses = TURN_WORK + 100;
    for (let i = 0; i < responses; i++) {
      client.call(ECHO, "");
      client.read();
    }
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 1]));
    const sent = () => client.read().filter((line) => line.startsWith("DATA")).length;
    assert.deepEqual([sent(), sent()], [TURN_WORK, 100]);
  });

  it("a large response in parts is sent as their concatenation", () => {
    const client = new WireClient();
    const parts = [Buffer.alloc(400_000, 1), Buffer.alloc(0), Buffer.alloc(300_000, 2)];
    client.addUnary(ECHO, (call) => call.respondParts(parts));
    client.handshake([Setting.INITIAL_WINDOW_SIZE, 1_000_000]);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(10_000_000)));
    client.call(ECHO, "");
    const lines = [...client.read(), ...client.read()];
    assert.equal(bytesOf(lines), 700_005);
    assert.ok(lines.at(-1)!.includes("grpc-status=0"));
  });
});
