import assert from "node:assert/strict";
import { describe, it } from "node:test";
import fc from "fast-check";
import { Flag, FrameType, Setting } from "../http2/frame.ts";
import { ECHO, echoClient, responseTo, STREAM, streamClient } from "../testing/echo-client.ts";
import { frame, message, requestFields, settings, uint32, WireClient } from "../testing/wire-client.ts";
import { CancelReason } from "./types.ts";

describe("frames", () => {
  const openTwo = (): WireClient => {
    const client = new WireClient();
    client.addUnary(ECHO, () => {});
    return client.handshake();
  };

  it("padding and priority are stripped", () => {
    const client = echoClient();
    const block = client.block(requestFields(ECHO));
    const headers = Buffer.concat([Buffer.from([3, 0, 0, 0, 0, 9]), block, Buffer.alloc(3)]);
    const flags = Flag.END_HEADERS | Flag.PADDED | Flag.PRIORITY;
    const data = Buffer.concat([Buffer.from([2]), message("a"), Buffer.alloc(2)]);
    client.send(frame(FrameType.HEADERS, flags, 1, headers));
    client.send(frame(FrameType.DATA, Flag.PADDED | Flag.END_STREAM, 1, data));
    assert.equal(client.read()[1], "DATA 1 000000000161");
  });

  it("a header block may span many frames", () => {
    const client = echoClient();
    const block = client.block(requestFields(ECHO, { filler: "x".repeat(300) }));
    client.send(frame(FrameType.HEADERS, 0, 1, block.subarray(0, 1)));
    for (let at = 1; at < block.length - 1; at++) {
      if (at % 64 === 1)
        client.send(
          frame(FrameType.CONTINUATION, 0, 1, block.subarray(at, Math.min(at + 64, block.length - 1))),
        );
    }
    client.send(frame(FrameType.CONTINUATION, Flag.END_HEADERS, 1, block.subarray(block.length - 1)));
    client.send(client.data(1, message("a"), true));
    assert.equal(client.read()[1], "DATA 1 000000000161");
  });

  it("an endless header block is rejected", () => {
    const client = new WireClient({ maxHeaderListBytes: 1000 }).handshake();
    client.send(frame(FrameType.HEADERS, 0, 1, Buffer.alloc(600)));
    client.send(frame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(600)));
    assert.deepEqual(client.read(), ["GOAWAY 1 ENHANCE_YOUR_CALM header block too long"]);
    const small = new WireClient({ maxHeaderListBytes: 1000 }).handshake();
    small.send(frame(FrameType.HEADERS, 0, 1));
    for (let i = 0; i < 20; i++) small.send(frame(FrameType.CONTINUATION, 0, 1));
    assert.deepEqual(small.read(), ["GOAWAY 1 ENHANCE_YOUR_CALM header block too long"]);
  });

  it("an oversized header list fails only its stream", () => {
    const client = echoClient({ maxHeaderListBytes: 1000 });
    client.openStream(ECHO, { filler: "x".repeat(1000) });
    client.call(ECHO, "a");
    const lines = client.read();
    assert.equal(lines[0], "RST_STREAM 1 FRAME_SIZE_ERROR");
    assert.equal(lines[2], "DATA 3 000000000161");
  });

  it("streams beyond the concurrency limit are refused", () => {
    const client = new WireClient({ maxConcurrentStreams: 1 });
    client.addUnary(ECHO, () => {});
    client.handshake();
    client.call(ECHO, "a");
    client.call(ECHO, "b");
    assert.deepEqual(client.read(), ["RST_STREAM 3 REFUSED_STREAM"]);
  });

  it("unknown frames and settings, PRIORITY, GOAWAY and frames of closed streams are ignored", () => {
    const client = echoClient();
    client.call(ECHO, "a");
    client.read();
    client.send(
      frame(0x20, 0xff, 1, Buffer.alloc(10)),
      frame(FrameType.PRIORITY, 0, 3, Buffer.alloc(5)),
      frame(FrameType.GOAWAY, 0, 0, Buffer.alloc(8)),
      frame(FrameType.SETTINGS, Flag.ACK, 0),
      frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(5)),
      frame(FrameType.RST_STREAM, 0, 1, uint32(8)),
    );
    assert.deepEqual(client.read(), []);
    client.send(settings([99, 5], [Setting.MAX_FRAME_SIZE, 100_000]));
    assert.deepEqual(client.read(), ["SETTINGS ACK"]);
  });

  it("invalid frames are connection errors", () => {
    const table: [number, number, number, Buffer, string][] = [
      [FrameType.DATA, 0, 0, Buffer.alloc(1), "PROTOCOL_ERROR DATA on a stream that was never opened"],
      [FrameType.DATA, 0, 7, Buffer.alloc(1), "PROTOCOL_ERROR DATA on a stream that was never opened"],
      [FrameType.HEADERS, 4, 2, Buffer.alloc(0), "PROTOCOL_ERROR received an illegal stream id: 2"],
      [FrameType.HEADERS, 4, 0, Buffer.alloc(0), "PROTOCOL_ERROR received an illegal stream id: 0"],
      [FrameType.PRIORITY, 0, 3, Buffer.alloc(4), "FRAME_SIZE_ERROR PRIORITY of wrong length"],
      [
        FrameType.RST_STREAM,
        0,
        9,
        Buffer.alloc(4),
        "PROTOCOL_ERROR RST_STREAM on a stream that was never opened",
      ],
      [
        FrameType.RST_STREAM,
        0,
        0,
        Buffer.alloc(4),
        "PROTOCOL_ERROR RST_STREAM on a stream that was never opened",
      ],
      [FrameType.RST_STREAM, 0, 0, Buffer.alloc(3), "FRAME_SIZE_ERROR RST_STREAM of wrong length"],
      [FrameType.SETTINGS, 0, 1, Buffer.alloc(0), "PROTOCOL_ERROR SETTINGS on a stream"],
      [FrameType.SETTINGS, 0, 0, Buffer.alloc(5), "FRAME_SIZE_ERROR SETTINGS of wrong length"],
      [FrameType.SETTINGS, 1, 0, Buffer.alloc(6), "FRAME_SIZE_ERROR SETTINGS of wrong length"],
      [
        FrameType.SETTINGS,
        0,
        0,
        Buffer.from("000200000002", "hex"),
        "PROTOCOL_ERROR ENABLE_PUSH is neither 0 nor 1",
      ],
      [
        FrameType.SETTINGS,
        0,
        0,
        Buffer.from("0004ffffffff", "hex"),
        "FLOW_CONTROL_ERROR initial window too large",
      ],
      [
        FrameType.SETTINGS,
        0,
        0,
        Buffer.from("000500000001", "hex"),
        "PROTOCOL_ERROR MAX_FRAME_SIZE out of range",
      ],
      [FrameType.PUSH_PROMISE, 4, 1, Buffer.alloc(4), "PROTOCOL_ERROR unexpected PUSH_PROMISE"],
      [FrameType.PING, 0, 1, Buffer.alloc(8), "PROTOCOL_ERROR PING on a stream"],
      [FrameType.PING, 0, 0, Buffer.alloc(7), "FRAME_SIZE_ERROR PING of wrong length"],
      [FrameType.GOAWAY, 0, 1, Buffer.alloc(8), "PROTOCOL_ERROR GOAWAY on a stream"],
      [FrameType.WINDOW_UPDATE, 0, 0, Buffer.alloc(3), "FRAME_SIZE_ERROR WINDOW_UPDATE of wrong length"],
      [
        FrameType.WINDOW_UPDATE,
        0,
        9,
        uint32(1),
        "PROTOCOL_ERROR WINDOW_UPDATE on a stream that was never opened",
      ],
      [FrameType.CONTINUATION, 4, 1, Buffer.alloc(4), "PROTOCOL_ERROR CONTINUATION without HEADERS"],
    ];
    for (const [type, flags, id, payload, text] of table) {
      assert.deepEqual(responseTo(frame(type, flags, id, payload)), [`GOAWAY 0 ${text}`]);
    }
    assert.deepEqual(responseTo(Buffer.from("004001000000000001", "hex")), [
      "GOAWAY 0 FRAME_SIZE_ERROR frame of 16385 bytes",
    ]);
    assert.deepEqual(responseTo(frame(FrameType.HEADERS, 4, 1, Buffer.from("80", "hex"))), [
      "GOAWAY 1 COMPRESSION_ERROR index 0",
    ]);
    const padded = Flag.PADDED | Flag.END_HEADERS;
    assert.deepEqual(responseTo(frame(FrameType.HEADERS, padded, 1, Buffer.from([9, 0x82]))), [
      "GOAWAY 1 PROTOCOL_ERROR more padding than payload",
    ]);
  });

  it("invalid frames on open streams are connection errors", () => {
    const cases: [(client: WireClient) => Buffer, string][] = [
      [
        (client) => frame(FrameType.DATA, Flag.PADDED, client.openStream(ECHO), Buffer.from([200, 1])),
        "PROTOCOL_ERROR more padding than payload",
      ],
      [
        (client) => {
          client.openStream(ECHO);
          client.openStream(ECHO);
          client.call(ECHO, "a");
          client.send(frame(FrameType.RST_STREAM, 0, 1, uint32(8)));
          return frame(FrameType.HEADERS, 4, 1, client.block(["a", "b"]));
        },
        "PROTOCOL_ERROR received an illegal stream id: 1",
      ],
      [
        () => Buffer.concat([frame(FrameType.HEADERS, 0, 1), frame(FrameType.DATA, 0, 1)]),
        "PROTOCOL_ERROR header block interrupted",
      ],
      [
        () => Buffer.concat([frame(FrameType.HEADERS, 0, 1), frame(FrameType.CONTINUATION, 4, 3)]),
        "PROTOCOL_ERROR header block interrupted",
      ],
    ];
    for (const [build, text] of cases) {
      const client = openTwo();
      client.send(build(client));
      const lines = client.read();
      assert.equal(lines.at(-1)?.replace(/^GOAWAY \d+ /, ""), text);
    }
  });

  it("DATA after END_STREAM resets the stream", () => {
    const client = openTwo();
    const id = client.call(ECHO, "a");
    client.send(client.data(id, message("b"), true));
    assert.deepEqual(client.read(), ["RST_STREAM 1 STREAM_CLOSED"]);
  });

  it("no frame is handled after the connection has ended", () => {
    const client = echoClient();
    client.send(frame(FrameType.PING, 0, 1, Buffer.alloc(8)));
    client.read();
    client.call(ECHO, "a");
    assert.deepEqual(client.read(), []);
  });

  it("frames per turn are bounded, and the rest is deferred", () => {
    const client = echoClient();
    const parts: Buffer[] = [];
    for (let i = 0; i < 1000; i++) {
      const { id, frame: head } = client.headers(requestFields(ECHO));
      parts.push(head, client.data(id, message("a"), true));
    }
    client.send(...parts);
    assert.equal(client.resumes, true);
    const responses = (): number => client.read().filter((line) => line.startsWith("DATA")).length;
    client.resumes = false;
    assert.equal(responses(), 512);
    client.connection.resume();
    assert.equal(responses(), 488);
    assert.equal(client.resumes, false);
  });

  it("the frame parser survives arbitrary bytes", () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), (bytes) => {
        const client = echoClient();
        client.send(bytes);
        client.read();
      }),
      { numRuns: 300 },
    );
    const anyFrame = fc
      .tuple(
        fc.integer({ min: 0, max: 10 }),
        fc.integer({ min: 0, max: 255 }),
        fc.integer({ min: 0, max: 7 }),
        fc.uint8Array({ maxLength: 60 }),
      )
      .map(([type, flags, id, payload]) => frame(type, flags, id, payload));
    fc.assert(
      fc.property(fc.array(anyFrame, { maxLength: 30 }), (frames) => {
        const { client } = streamClient();
        client.openStream(STREAM);
        client.send(...frames);
        client.read();
        client.connection.close(CancelReason.CONNECTION_LOST);
      }),
      { numRuns: 1000 },
    );
  });
});
