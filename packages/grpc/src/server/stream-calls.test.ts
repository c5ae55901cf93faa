import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Code } from "@etcd-ts/base";
import { Flag, FrameType } from "../http2/frame.ts";
import { HEAD, STREAM, streamClient } from "../testing/echo-client.ts";
import { frame, message, uint32, WireClient } from "../testing/wire-client.ts";
import { CancelReason, type StreamCall } from "./types.ts";

describe("streams", () => {
  it("a stream carries messages both ways, half-closes, and ends with a status", () => {
    const { client, calls } = streamClient();
    const id = client.openStream(STREAM);
    client.send(client.data(id, Buffer.concat([message("a"), message("bc")])));
    const { call, events } = calls[0]!;
    assert.equal(call.send(Buffer.from("x")), true);
    assert.deepEqual(client.read(), [`HEADERS 1 ${HEAD}`, "DATA 1 000000000178"]);
    client.send(client.data(id, message("d"), true));
    assert.deepEqual(events, ["a", "bc", "d", "half-close"]);
    call.end(Code.Aborted, "enough");
    assert.deepEqual(client.read(), ["HEADERS 1 END_STREAM grpc-status=10 grpc-message=enough"]);
  });

  it("small messages of a turn share a frame", () => {
    const { client, calls } = streamClient();
    client.openStream(STREAM);
    for (const text of ["a", "b"]) calls[0]!.call.send(Buffer.from(text));
    calls[0]!.call.send(Buffer.alloc(16_375));
    calls[0]!.call.send(Buffer.from("c"));
    calls[0]!.call.end();
    assert.deepEqual(client.read(), [
      `HEADERS 1 ${HEAD}`,
      "DATA 1 000000000161000000000162",
      "DATA 1 16380 bytes",
      "DATA 1 000000000163",
      "HEADERS 1 END_STREAM grpc-status=0",
    ]);
  });

  it("a stream can end without a message", () => {
    const { client, calls } = streamClient();
    client.openStream(STREAM, {}, true);
    calls[0]!.call.end();
    assert.deepEqual(client.read(), [`HEADERS 1 END_STREAM ${HEAD} grpc-status=0`]);
  });

  it("trailers of the client end the request", () => {
    const { client, calls } = streamClient();
    const id = client.openStream(STREAM);
    client.send(
      frame(FrameType.HEADERS, Flag.END_HEADERS | Flag.END_STREAM, id, client.block(["foo", "bar"])),
    );
    assert.deepEqual(calls[0]!.events, ["half-close"]);
  });

  it("a malformed message ends the stream and notifies the service", () => {
    const { client, calls } = streamClient({ maxReceiveMessageBytes: 5 });
    const id = client.openStream(STREAM);
    client.send(client.data(id, Buffer.concat([message("ok"), message("too long")])));
    assert.deepEqual(calls[0]!.events, ["ok", `cancel ${CancelReason.REJECTED}`]);
    assert.equal(
      client.read()[0],
      `HEADERS 1 END_STREAM ${HEAD} grpc-status=8 grpc-message=grpc: received message larger than max (8 vs. 5)`,
    );
  });

  it("a paused stream takes no messages and gets no window", () => {
    const { client, calls } = streamClient();
    const id = client.openStream(STREAM);
    const { call, events } = calls[0]!;
    call.pause();
    for (let i = 0; i < 4; i++) client.send(client.data(id, message(Buffer.alloc(16_000))));
    client.send(client.data(id, message("last"), true));
    assert.deepEqual(events, []);
    assert.deepEqual(client.read(), []);
    call.resume();
    assert.deepEqual(events, [
      "16000 bytes",
      "16000 bytes",
      "16000 bytes",
      "16000 bytes",
      "last",
      "half-close",
    ]);
    client.connection.close(CancelReason.CONNECTION_LOST);
  });

  it("a stream that pauses itself at each message receives one at a time", () => {
    const client = new WireClient();
    const events: string[] = [];
    let stream: StreamCall | undefined;
    client.addStream(STREAM, (call) => {
      stream = call;
      const onMessage = (bytes: Buffer) => {
        events.push(bytes.toString());
        call.pause();
      };
      return { onMessage, onHalfClose: () => events.push("end"), onCancel() {}, onDrain() {} };
    });
    client.handshake();
    const id = client.openStream(STREAM);
    client.send(client.data(id, Buffer.concat(["a", "b", "c"].map((text) => message(text))), true));
    assert.deepEqual(events, ["a"]);
    stream!.resume();
    assert.deepEqual(events, ["a", "b"]);
    stream!.resume();
    stream!.resume();
    assert.deepEqual(events, ["a", "b", "c", "end"]);
  });

  it("server streams get their one request when the client has half-closed", () => {
    const client = new WireClient();
    const events: string[] = [];
    client.addServerStream(STREAM, (call, request) => {
      events.push(request.toString());
      call.send(request);
      return { onCancel: (reason) => events.push(`cancel ${reason}`), onDrain() {} };
    });
    client.handshake();
    const id = client.openStream(STREAM);
    client.send(client.data(id, message("go")));
    assert.deepEqual(events, []);
    client.send(client.data(id, Buffer.alloc(0), true));
    client.send(frame(FrameType.RST_STREAM, 0, id, uint32(8)));
    assert.deepEqual(events, ["go", `cancel ${CancelReason.RESET}`]);
    assert.deepEqual(client.read(), [`HEADERS 1 ${HEAD}`, "DATA 1 0000000002676f"]);
  });

  it("a server stream needs exactly one complete request", () => {
    const statusOf = (body: Buffer): string => {
      const client = new WireClient();
      client.addServerStream(STREAM, () => assert.fail("not served"));
      client.handshake();
      const id = client.openStream(STREAM);
      client.send(client.data(id, body, true));
      return client.read()[0]!.replace(`HEADERS 1 END_STREAM ${HEAD} grpc-status=`, "");
    };
    const violation = "13 grpc-message=cardinality violation: received";
    const none = `${violation} no request message from non-client-streaming RPC`;
    assert.equal(statusOf(Buffer.alloc(0)), none);
    assert.equal(statusOf(Buffer.alloc(3)), none);
    assert.equal(statusOf(message("abc").subarray(0, 6)), "13 grpc-message=unexpected EOF");
    const two = Buffer.concat([message("a"), message("b")]);
    assert.equal(statusOf(two), `${violation} multiple request messages for non-client-streaming RPC`);
  });

  it("a stream that ends within a message fails", () => {
    const { client, calls } = streamClient();
    const id = client.openStream(STREAM);
    client.send(client.data(id, message("abc").subarray(0, 6), true));
    assert.deepEqual(calls[0]!.events, [`cancel ${CancelReason.REJECTED}`]);
    assert.ok(client.read()[0]!.endsWith("grpc-status=13 grpc-message=unexpected EOF"));
  });
});
