/**
 * A fault of ours that a client's input triggers costs that client a call or its connection, and no
 * other client anything.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { describe, it } from "node:test";
import { FrameType, PREFACE, Setting } from "../http2/frame.ts";
import { frame, message, requestFields, settings, uint32, WireClient } from "../testing/wire-client.ts";
import { GrpcServer } from "./grpc-server.ts";
import type { StreamCall, StreamListener } from "./types.ts";

const FAULTY = "/test.Faulty/Call";
const SOUND = "/test.Sound/Call";
const FAULT = new Error("a fault of ours");

function fail(): never {
  throw FAULT;
}

function faultyClient(): { client: WireClient; errors: unknown[] } {
  const errors: unknown[] = [];
  const client = new WireClient(
    { onUnexpected: (error) => errors.push(error), streamHighWaterBytes: 10 },
    { onHttpRequest: fail },
  );
  client.addUnary(SOUND, (call) => call.respond(Buffer.from("a")));
  return { client, errors };
}

describe("a service that throws", () => {
  const sound: StreamListener = { onMessage() {}, onHalfClose() {}, onCancel() {}, onDrain() {} };
  const services: Record<string, (client: WireClient) => void> = {
    "in a unary call": (client) => {
      client.addUnary(FAULTY, fail);
      client.handshake().call(FAULTY, "");
    },
    "as a stream begins": (client) => {
      client.addStream(FAULTY, fail);
      client.handshake().openStream(FAULTY);
    },
    "at a message": (client) => {
      client.addStream(FAULTY, () => ({ ...sound, onMessage: fail }));
      client.handshake().call(FAULTY, "");
    },
    "as the client half-closes": (client) => {
      client.addStream(FAULTY, () => ({ ...sound, onHalfClose: fail }));
      client.handshake().openStream(FAULTY, {}, true);
    },
    "as it may write on": (client) => {
      let stream: StreamCall | undefined;
      client.addStream(FAULTY, (call) => {
        stream = call;
        return { ...sound, onDrain: fail };
      });
      client.handshake([Setting.INITIAL_WINDOW_SIZE, 0]).openStream(FAULTY);
      stream!.send(Buffer.alloc(100));
      client.send(settings([Setting.INITIAL_WINDOW_SIZE, 1000]));
    },
    "with the request of a server stream": (client) => {
      client.addServerStream(FAULTY, fail);
      client.handshake().call(FAULTY, "");
    },
  };

  for (const [name, begin] of Object.entries(services)) {
    it(`an exception ends only its call, with INTERNAL: ${name}`, () => {
      const { client, errors } = faultyClient();
      begin(client);
      assert.match(client.read().at(-1)!, /END_STREAM .*grpc-status=13 grpc-message=internal error/);
      assert.deepEqual(errors, [FAULT]);
      client.call(SOUND, "");
      assert.match(client.read().at(-1)!, /grpc-status=0/);
    });
  }

  it("the connection survives an exception in a service's end-of-call callback", () => {
    const { client, errors } = faultyClient();
    client.addUnary(FAULTY, () => {}, fail);
    client.addStream(FAULTY.toLowerCase(), () => ({ ...sound, onCancel: fail }));
    client.handshake();
    for (const path of [FAULTY, FAULTY.toLowerCase()]) {
      client.send(frame(FrameType.RST_STREAM, 0, client.call(path, ""), uint32(8)));
    }
    assert.deepEqual(errors, [FAULT, FAULT]);
    assert.equal(client.connection.ended, false);
  });

  it("an exception in an HTTP handler resets the stream", () => {
    const { client, errors } = faultyClient();
    client.handshake().openStream("/", { "content-type": undefined });
    assert.deepEqual(client.read(), ["RST_STREAM 1 INTERNAL_ERROR"]);
    assert.deepEqual(errors, [FAULT]);
  });

  it("a service's exception is rethrown if there is no listener", () => {
    const client = new WireClient();
    client.addUnary(FAULTY, fail);
    client.handshake();
    assert.throws(() => client.call(FAULTY, ""), FAULT);
  });
});

it("an exception outside a service closes only its connection", async () => {
  const errors: unknown[] = [];
  const server = new GrpcServer({ onUnexpected: (error) => errors.push(error), tracer: { begin: fail } });
  server.addUnary(SOUND, () => assert.fail("not served"));
  const listener = createServer((socket) => server.accept(socket, undefined)).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const opened = [connect(port, "127.0.0.1"), connect(port, "127.0.0.1")] as const;
  for (const socket of opened) socket.write(Buffer.concat([PREFACE, settings()]));
  const [faulty, other] = opened;
  const client = new WireClient();
  const { id, frame: head } = client.headers(requestFields(SOUND));
  faulty.write(Buffer.concat([head, client.data(id, message(""), true)]));
  assert.ok(
    (await textUntil(faulty, "internal error")).includes("\0\x02internal error"),
    "GOAWAY, INTERNAL_ERROR",
  );
  assert.deepEqual(errors, [FAULT]);
  other.write(frame(FrameType.PING, 0, 0, Buffer.from("alive???")));
  await textUntil(other, "alive???");
  for (const socket of opened) socket.destroy();
  listener.close();
  await server.stop(0);
});

async function textUntil(socket: Socket, end: string): Promise<string> {
  let text = "";
  while (!text.includes(end)) text += ((await once(socket, "data")) as [Buffer])[0].toString("latin1");
  return text;
}
