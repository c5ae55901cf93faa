import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Code } from "@etcd-ts/base";
import fc from "fast-check";
import { FrameType } from "../http2/frame.ts";
import { ECHO, echoClient, HEAD } from "../testing/echo-client.ts";
import { frame, message, requestFields, uint32, WireClient } from "../testing/wire-client.ts";
import { CancelReason, type UnaryCall } from "./types.ts";

describe("unary calls", () => {
  it("unary response headers are HPACK-indexed from the second response on", () => {
    const client = echoClient();
    const response = [`HEADERS 1 ${HEAD}`, "DATA 1 00000000026869", "HEADERS 1 END_STREAM grpc-status=0"];
    client.call(ECHO, "hi");
    assert.deepEqual(client.read(), response);
    client.call(ECHO, "hi");
    assert.deepEqual(
      client.read(),
      response.map((line) => line.replace(" 1", " 3")),
    );
    client.call(ECHO, "hi");
    assert.equal(client.readBytes().length, 9 + 2 + 9 + 7 + 9 + 1);
  });

  it("a unary call can arrive byte by byte", () => {
    const client = echoClient();
    const { id, frame: head } = client.headers(requestFields(ECHO));
    const bytes = Buffer.concat([head, client.data(id, message("hello"), true)]);
    for (const byte of bytes) client.send(Buffer.from([byte]));
    assert.deepEqual(client.read(), [
      `HEADERS 1 ${HEAD}`,
      "DATA 1 000000000568656c6c6f",
      "HEADERS 1 END_STREAM grpc-status=0",
    ]);
  });

  it("responses do not depend on how the calls are split into chunks", () => {
    const whole = (client: WireClient): Buffer => {
      const parts: Buffer[] = [];
      for (const text of ["", "a", "x".repeat(20_000), "b"]) {
        const { id, frame: head } = client.headers(requestFields(ECHO));
        const body = message(text);
        parts.push(head);
        for (let at = 0; at < body.length; at += 16_384) {
          parts.push(client.data(id, body.subarray(at, at + 16_384), at + 16_384 >= body.length));
        }
      }
      return Buffer.concat(parts);
    };
    const reference = echoClient();
    reference.send(whole(reference));
    const expected = reference.read();
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 30_000 }), { minLength: 1, maxLength: 40 }), (sizes) => {
        const client = echoClient();
        let rest = whole(client);
        for (let i = 0; rest.length > 0; i++) {
          client.send(rest.subarray(0, sizes[i % sizes.length]!));
          rest = rest.subarray(sizes[i % sizes.length]!);
        }
        assert.deepEqual(
          client.read().filter((line) => !line.startsWith("WINDOW_UPDATE")),
          expected.filter((line) => !line.startsWith("WINDOW_UPDATE")),
        );
      }),
      { numRuns: 100 },
    );
  });

  it("a unary call is served when its message is complete, before the client half-closes", () => {
    const client = echoClient();
    const id = client.openStream(ECHO);
    client.send(client.data(id, message("a")));
    assert.deepEqual(client.read(), [
      `HEADERS 1 ${HEAD}`,
      "DATA 1 000000000161",
      "HEADERS 1 END_STREAM grpc-status=0",
    ]);
    client.send(client.data(id, Buffer.alloc(0), true));
    client.pass(1000);
    assert.deepEqual(client.read(), []);
  });

  it("a unary call uses only its first message", () => {
    const client = echoClient();
    const id = client.openStream(ECHO);
    client.send(client.data(id, Buffer.concat([message("a"), message("b")]), true));
    assert.equal(client.read().length, 3);
  });

  it("a unary call may complete in a later turn, in parts or in place", () => {
    const client = new WireClient();
    const calls: UnaryCall[] = [];
    client.addUnary(ECHO, (call) => calls.push(call));
    client.handshake();
    client.call(ECHO, "");
    client.call(ECHO, "");
    assert.deepEqual(client.read(), []);
    calls[0]!.respondParts([Buffer.from("ab"), Buffer.from("c")]);
    calls[1]!.respondInto(2, (text, target, position) => position + target.write(text, position), "xy");
    const lines = client.read();
    assert.equal(lines[1], "DATA 1 0000000003616263");
    assert.equal(lines[4], "DATA 3 00000000027879");
    calls[0]!.respond(Buffer.from("again"));
    calls[0]!.fail(Code.Internal, "again");
    assert.deepEqual(client.read(), []);
  });

  it("a failure is a trailers-only response with a percent-encoded message", () => {
    const client = new WireClient();
    client.addUnary(ECHO, (call) => call.fail(Code.NotFound, "100 % weg: ä\n"));
    client.handshake();
    client.call(ECHO, "");
    assert.deepEqual(client.read(), [
      `HEADERS 1 END_STREAM ${HEAD} grpc-status=5 grpc-message=100 %25 weg: %C3%A4%0A`,
    ]);
  });

  it("a call exposes its metadata, path and peer", () => {
    const client = new WireClient();
    const seen: unknown[] = [];
    client.addUnary(ECHO, (call) => {
      const { metadata } = call;
      seen.push(
        metadata.get("token"),
        metadata.get("none"),
        metadata.has("hasleader"),
        call.path,
        call.peer.address,
      );
      seen.push(Buffer.from(metadata.getBinary("some-bin") ?? []).toString());
      metadata.memo = ((metadata.memo as number | undefined) ?? 0) + 1;
      seen.push(metadata.memo);
      call.respond(Buffer.alloc(0));
    });
    client.handshake();
    for (let i = 0; i < 3; i++) client.call(ECHO, "", { token: "t", hasleader: "true", "some-bin": "YWI" });
    assert.deepEqual(seen.slice(0, 7), ["t", undefined, true, ECHO, "test:1", "ab", 1]);
    assert.equal(seen.at(-1), 2, "the third block was the second over again");
  });

  it("calls that differ in their timeout alone are validated alike", () => {
    const client = new WireClient();
    const seen: string[] = [];
    client.addUnary(ECHO, (call) => {
      call.metadata.memo = `${call.metadata.memo ?? ""}x`;
      const { fields } = call.metadata;
      const timeout = fields[fields.indexOf("grpc-timeout") + 1];
      seen.push(`${call.deadline} ${timeout} ${call.metadata.get("token")} ${call.metadata.memo}`);
      call.respond(Buffer.alloc(0));
    });
    client.handshake();
    const call = (timeout: string, token = "t") => client.call(ECHO, "", { "grpc-timeout": timeout, token });
    call("1S");
    call("2S");
    call("3S", "u");
    call("4S");
    assert.deepEqual(seen, ["2000 1S t x", "3000 2S t xx", "4000 3S u x", "5000 4S t xxx"]);
    client.read();
    call("bad");
    assert.ok(client.read()[0]!.includes("malformed grpc-timeout"));
  });

  it("per-method counters record calls and messages", () => {
    const client = new WireClient();
    const { counters } = client.addUnary(ECHO, (call, request) => {
      if (request.length === 0) call.fail(Code.Unavailable, "no");
      else call.respond(Buffer.alloc(10));
    });
    client.handshake();
    client.call(ECHO, "abc");
    client.call(ECHO, "");
    assert.deepEqual([counters.started, counters.received, counters.sent], [2, 2, 1]);
    assert.deepEqual([counters.receivedBytes, counters.sentBytes], [3, 10]);
    assert.deepEqual([counters.handled[0], counters.handled[14]], [1, 1]);
  });
});

describe("cancelling", () => {
  function pending(): { client: WireClient; calls: UnaryCall[]; reasons: CancelReason[] } {
    const client = new WireClient();
    const calls: UnaryCall[] = [];
    const reasons: CancelReason[] = [];
    client.addUnary(
      ECHO,
      (call) => calls.push(call),
      (_call, reason) => reasons.push(reason),
    );
    return { client: client.handshake(), calls, reasons };
  }

  it("RST_STREAM cancels a call", () => {
    const { client, calls, reasons } = pending();
    client.call(ECHO, "a");
    client.send(frame(FrameType.RST_STREAM, 0, 1, uint32(8)));
    assert.deepEqual(reasons, [CancelReason.RESET]);
    assert.equal(calls[0]!.cancelled, true);
    calls[0]!.respond(Buffer.from("late"));
    assert.deepEqual(client.read(), []);
  });

  it("an expired deadline cancels a call", () => {
    const { client, calls, reasons } = pending();
    client.call(ECHO, "a", { "grpc-timeout": "50m" });
    assert.equal(calls[0]!.deadline, 1050);
    client.pass(50);
    assert.deepEqual(reasons, [CancelReason.DEADLINE]);
    assert.deepEqual(client.read(), [
      `HEADERS 1 END_STREAM ${HEAD} grpc-status=4 grpc-message=context deadline exceeded`,
    ]);
  });

  it("a timely response clears the deadline", () => {
    const { client, calls } = pending();
    client.call(ECHO, "a", { "grpc-timeout": "50m" });
    calls[0]!.respond(Buffer.alloc(0));
    assert.equal(client.deadlines.size, 0);
    assert.equal(calls[0]!.cancelled, false);
  });

  it("a lost connection cancels its calls", () => {
    const { client, calls, reasons } = pending();
    client.call(ECHO, "a");
    client.connection.close(CancelReason.CONNECTION_LOST);
    assert.deepEqual(reasons, [CancelReason.CONNECTION_LOST]);
    assert.equal(calls[0]!.finished, true);
  });

  it("a client may cancel any number of calls", () => {
    const client = new WireClient({ resetBurstMax: 3, resetsPerSecond: 1 });
    client.addUnary(ECHO, () => {});
    client.handshake();
    for (let i = 0; i < 100; i++)
      client.send(frame(FrameType.RST_STREAM, 0, client.call(ECHO, "a"), uint32(8)));
    assert.deepEqual(client.read(), []);
  });
});
