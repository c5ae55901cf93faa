/** What a client makes the process hold is counted, released at once, and limited. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { ByteBudget } from "@etcd-ts/base";
import fc from "fast-check";
import { FrameType, Setting } from "../http2/frame.ts";
import { frame, message, settings, uint32, WireClient } from "../testing/wire-client.ts";
import type { StreamCall, UnaryCall } from "./types.ts";

const LATER = "/test.Books/Later";
const STREAM = "/test.Books/Stream";

/** A service that responds under the test's control. */
class Service {
  readonly unary: UnaryCall[] = [];
  readonly streams: StreamCall[] = [];
  readonly client: WireClient;

  constructor(options = {}) {
    this.client = new WireClient(options);
    this.client.addUnary(LATER, (call) => this.unary.push(call));
    this.client.addStream(STREAM, (call) => {
      this.streams.push(call);
      return { onMessage: (bytes) => void call.send(bytes), onHalfClose() {}, onCancel() {}, onDrain() {} };
    });
    this.client.handshake();
  }

  get heldBytes(): number {
    return this.client.connection.memory.bytes;
  }
}

type Step = (service: Service, size: number) => void;

const STEPS: Record<string, Step> = {
  "a request": ({ client }, size) => void client.call(LATER, Buffer.alloc(size)),
  "half a request": ({ client }, size) => {
    const id = client.openStream(LATER);
    client.send(client.data(id, message(Buffer.alloc(size + 100)).subarray(0, size)));
  },
  "a compressed request": ({ client }, size) => {
    const { id, frame: head } = client.headers(requestOf(LATER));
    client.send(head, client.data(id, message(gzipSync(Buffer.alloc(size)), 1), true));
  },
  "a message on a stream": ({ client }, size) => {
    const id = client.openStream(STREAM);
    client.send(client.data(id, message(Buffer.alloc(size))));
  },
  "the service holds more": ({ streams }, size) => streams.at(-1)?.hold(size),
  "the service pauses": ({ streams }) => streams.at(-1)?.pause(),
  "the service resumes": ({ streams }) => streams.at(-1)?.resume(),
  "a response": ({ unary }, size) => unary.shift()?.respond(Buffer.alloc(size * 10)),
  "a status": ({ unary }) => unary.pop()?.fail(5, "none"),
  "the client resets": ({ client }, size) => reset(client, size),
  "the client has itself reset": ({ client }, size) => {
    client.send(frame(FrameType.WINDOW_UPDATE, 0, streamOf(client, size), uint32(0)));
  },
  "the window closes": ({ client }) => client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0])),
  "the window opens": ({ client }) => {
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 1_000_000]));
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1_000_000)));
  },
  "time passes": ({ client }, size) => client.pass(size),
  "the turn ends": ({ client }) => void client.readBytes(),
};

function requestOf(path: string): string[] {
  return [
    ":method",
    "POST",
    ":scheme",
    "http",
    ":path",
    path,
    "content-type",
    "application/grpc",
    "grpc-encoding",
    "gzip",
  ];
}

function streamOf(client: WireClient, number: number): number {
  return 2 * (number % Math.max(1, client.streamCount)) + 1;
}

function reset(client: WireClient, number: number): void {
  if (client.streamCount > 0)
    client.send(frame(FrameType.RST_STREAM, 0, streamOf(client, number), uint32(8)));
}

it("no memory stays accounted after all calls end, in any order of events", () => {
  const step = fc.tuple(fc.constantFrom(...Object.keys(STEPS)), fc.integer({ min: 0, max: 16_000 }));
  fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 80 }), (steps) => {
      const service = new Service();
      const { client } = service;
      const idleBytes = service.heldBytes;
      for (const [name, size] of steps) {
        if (!client.connection.ended) STEPS[name]!(service, size);
        client.connection.invariants();
      }
      for (let i = 0; i < client.streamCount && !client.connection.ended; i++) reset(client, i);
      client.readBytes();
      assert.equal(client.connection.openStreams, 0);
      assert.equal(service.heldBytes, idleBytes);
    }),
    { numRuns: 300 },
  );
});

describe("a request", () => {
  it("a chunk is accounted once for all requests in it", () => {
    const service = new Service();
    const { client, unary } = service;
    const before = service.heldBytes;
    const parts = [1, 2, 3].flatMap(() => {
      const { id, frame: head } = client.headers(requestOf(LATER));
      return [head, client.data(id, message("small"), true)];
    });
    const chunk = Buffer.concat([...parts, frame(0x20, 0, 0, Buffer.alloc(10_000))]);
    client.send(chunk);
    const calls = service.heldBytes - before - chunk.length;
    assert.ok(calls > 0 && calls < 5000, String(calls));
    for (const call of unary.splice(0, 2)) call.respond(Buffer.alloc(1));
    assert.ok(service.heldBytes > before + chunk.length);
    unary[0]!.respond(Buffer.alloc(1));
    assert.equal(service.heldBytes, before);
  });

  it("a queued request's memory is released when either side resets it", () => {
    for (const frameOf of [
      (id: number) => frame(FrameType.RST_STREAM, 0, id, uint32(8)),
      (id: number) => frame(FrameType.WINDOW_UPDATE, 0, id, uint32(0)),
    ]) {
      const service = new Service({ connectionQueueBytesMax: 100_000 });
      const { client, unary } = service;
      client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]));
      client.call(LATER, "");
      unary[0]!.respond(Buffer.alloc(200_000));
      const before = service.heldBytes;
      for (let i = 0; i < 100; i++) {
        const id = client.call(LATER, Buffer.alloc(10_000));
        assert.equal(unary.length, 1, "requests wait while responses do");
        client.send(frameOf(id));
      }
      assert.equal(service.heldBytes, before);
    }
  });
});

describe("the budget of the process", () => {
  it("all connections share the memory budget, and the heaviest call fails", () => {
    const budget = new ByteBudget(1_000_000);
    const modest = new Service({ budget });
    const greedy = new Service({ budget });
    const sendPart = ({ client }: Service, size: number): string => {
      const id = client.openStream(LATER);
      const body = message(Buffer.alloc(1_000_000));
      for (let at = 0; at < size; at += 10_000) client.send(client.data(id, body.subarray(at, at + 10_000)));
      client.read();
      return client.read().join(); // memory is reported after the turn's output has left
    };
    sendPart(modest, 10_000);
    assert.match(sendPart(greedy, 950_000), /grpc-status.14.*memory/);
    assert.equal(greedy.client.connection.ended, false);
    modest.client.call(LATER, "b");
    assert.equal(modest.unary.length, 1);
    assert.ok(budget.heldBytes < 100_000, String(budget.heldBytes));
  });

  /** Returns the frames that end a call or the connection, and whether the other calls continue. */
  function shedResponse(windowBytes: number, isRepeatable: boolean) {
    const budget = new ByteBudget(1_000_000);
    const { client, unary, streams } = new Service({ budget });
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, windowBytes]));
    client.openStream(STREAM);
    for (let i = 0; i < 3; i++) client.call(LATER, "");
    unary[0]!.isRepeatable = isRepeatable;
    unary[0]!.respond(Buffer.alloc(700_000));
    unary[1]!.hold(400_000);
    const frames = [...client.read(), ...client.read()].filter((text) => /grpc-status|GOAWAY|RST/.test(text));
    client.connection.invariants();
    assert.equal(frames.length, 1);
    return {
      end: frames[0]!,
      othersContinue: [streams[0]!, unary[1]!, unary[2]!].every((it) => !it.finished),
    };
  }

  it("an unsent response fails with Unavailable, and the connection's other calls continue", () => {
    const { end, othersContinue } = shedResponse(0, false);
    assert.match(end, /^HEADERS 3 .*grpc-status.14/);
    assert.ok(othersContinue);
  });

  it("a partly sent response is refused if the call is repeatable, and other calls continue", () => {
    assert.deepEqual(shedResponse(1000, true), { end: "RST_STREAM 3 REFUSED_STREAM", othersContinue: true });
  });

  it("a partly sent response closes the connection if the call is not repeatable", () => {
    assert.match(shedResponse(1000, false).end, /^GOAWAY 7 ENHANCE_YOUR_CALM/);
  });

  it("the status of a rejected stream does not interrupt a partly sent message", () => {
    const { client, streams } = new Service({});
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 1000]));
    const id = client.openStream(STREAM);
    streams[0]!.send(Buffer.alloc(3000));
    client.read();
    // The prefix of a message that is too long.
    client.send(frame(FrameType.DATA, 0, id, Buffer.of(0, 0x7f, 0, 0, 0)));
    assert.ok(streams[0]!.finished);
    assert.doesNotMatch(client.read().join(), /grpc-status/);
    client.send(frame(FrameType.WINDOW_UPDATE, 0, id, uint32(3000)));
    assert.match(client.read().join(), /DATA.*grpc-status.8/s);
  });

  it("a response is dropped for a waiting read only if its client has not read what was due", () => {
    const budget = new ByteBudget(1_000_000);
    const { client, unary } = new Service({ budget });
    client.send(settings([Setting.INITIAL_WINDOW_SIZE, 0]));
    const id = client.call(LATER, "");
    unary[0]!.respond(Buffer.alloc(700_000));
    client.read();
    const isDroppedAfter = (bytes: number) => {
      budget.expectReading(() => 1000);
      client.send(frame(FrameType.WINDOW_UPDATE, 0, id, uint32(bytes)));
      client.read();
      return budget.dropUnread(1);
    };
    assert.deepEqual([isDroppedAfter(1000), isDroppedAfter(999)], [false, true]);
  });

  it("a call that fails at the limit counts as canceled, so that its work is dropped", () => {
    const { client, unary } = new Service({ budget: new ByteBudget(1_000_000) });
    client.call(LATER, "");
    unary[0]!.hold(2_000_000);
    client.read();
    assert.equal(unary[0]!.cancelled, true);
  });

  it("a connection is closed if none of its calls is to blame", () => {
    const { client, streams } = new Service({ budget: new ByteBudget(1_000_000) });
    client.methods.markOpenEnded(STREAM);
    for (let i = 0; i < 30; i++) client.openStream(STREAM);
    for (const stream of streams) stream.hold(50_000);
    assert.match([...client.read(), ...client.read()].join(), /GOAWAY .*ENHANCE_YOUR_CALM .*memory/);
  });

  it("an HTTP request that holds too much is reset, and its connection stays open", () => {
    const budget = new ByteBudget(1_000_000);
    const client = new WireClient({ budget }, { onHttpRequest: ({ account }) => account.hold(2_000_000) });
    client.handshake().openStream("/v3/kv/range", { "content-type": "application/json" });
    assert.deepEqual(client.read(), ["RST_STREAM 1 ENHANCE_YOUR_CALM"]);
  });

  it("the response limit never exceeds the maximum gRPC message size", () => {
    const service = new Service({ budget: new ByteBudget(2 ** 40) });
    service.client.call(LATER, "");
    assert.equal(service.unary[0]!.responseBytesMax, 2 ** 32 - 1);
  });

  it("the memory budget counts partial header blocks and frames", () => {
    const service = new Service({ budget: new ByteBudget(10_000_000) });
    const { client } = service;
    const { account } = client.connection.memory;
    const before = account.heldBytes;
    client.send(frame(FrameType.HEADERS, 0, 1, Buffer.alloc(10_000)));
    client.read();
    assert.ok(account.heldBytes >= before + 10_000);
    client.send(frame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(5000)).subarray(0, 2000));
    client.read();
    assert.ok(account.heldBytes >= before + 15_000);
  });
});
