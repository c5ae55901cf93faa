import assert from "node:assert/strict";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { GrpcServer } from "@etcd-ts/grpc";
import { parseTarget } from "@etcd-ts/http";
import { FakeExchange } from "@etcd-ts/http/testing";
import { encodeLeaseKeepAliveResponse, LeaseService } from "@etcd-ts/proto";
import { Gateway } from "./gateway.ts";
import { GatewaySockets } from "./gateway-socket.ts";
import { READ_BYTES_PER_STEP, STEPS_PER_TURN } from "./limits.ts";
import { RequestReader } from "./request-reader.ts";

const PATH = "/v3/lease/keepalive";
const HANDSHAKE = {
  Upgrade: "websocket",
  "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
  "Sec-WebSocket-Version": "13",
};
const TEXT = 0x81;
const PING = 0x89;
const PONG = 0x8a;

/**
 * A connection in memory. `sent` contains everything that the server writes, with at most one frame
 * in each element.
 */
class Wire extends Duplex {
  readonly sent: Buffer[] = [];

  override _read(): void {}

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.sent.push(bytes);
    done();
  }

  /** Delivers `count` frames in one chunk. Their mask is zero. */
  receive(opcode: number, text: string, count = 1): void {
    const frame = Buffer.from([opcode, 0x80 | text.length, 0, 0, 0, 0, ...Buffer.from(text)]);
    this.push(Buffer.concat(Array<Buffer>(count).fill(frame)));
  }

  countOf(opcode: number): number {
    return this.sent.filter((bytes) => bytes[0] === opcode).length;
  }
}

/** A socket with keep-alive requests, which are served at once. */
function keepAliveSocket(path = PATH, maxReceiveMessageBytes = 1000) {
  const server = new GrpcServer({ maxReceiveMessageBytes });
  const response = encodeLeaseKeepAliveResponse({ header: undefined, id: 7n, ttl: 5 });
  server.addStream(LeaseService.methods.leaseKeepAlive.path, (call) => ({
    onMessage: () => call.send(response),
    onHalfClose: () => call.end(),
    onCancel() {},
    onDrain() {},
  }));
  const gateway = new Gateway({ server, tlsHeaders: [] });
  const exchange = new FakeExchange({ target: path, headers: HANDSHAKE });
  const socket = new Wire();
  new GatewaySockets(gateway).accept(exchange, parseTarget(path)!, { socket, firstBytes: Buffer.alloc(0) });
  return { socket, exchange };
}

const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

for (const [what, opcode, text, response] of [
  ["pings", PING, "", PONG],
  ["requests", TEXT, "{}", TEXT],
] as const) {
  test(`${what} that come in one chunk are served over many turns`, async () => {
    const { socket } = keepAliveSocket();
    socket.receive(opcode, text, 300);
    for (let turns = 0; turns < 5; turns++) await nextTurn();
    assert.ok(socket.countOf(response) < 10);
    for (let turns = 0; turns < 1000 && socket.countOf(response) < 300; turns++) await nextTurn();
    assert.equal(socket.countOf(response), 300);
  });
}

test("a large WebSocket message for a unary method is parsed over many turns", async (t) => {
  const { mock } = t.mock.method(RequestReader.prototype, "read");
  const { socket } = keepAliveSocket("/v3/kv/put", 1_000_000);
  const head = Buffer.from([TEXT, 0xff, 0, 0, 0, 0, 0, 0x08, 0, 0, 0, 0, 0, 0]);
  socket.push(Buffer.concat([head, Buffer.alloc(0x80000 - 1, " "), Buffer.from("?")]));
  for (let turns = 0; turns < 1000 && socket.countOf(TEXT) === 0; turns++) {
    mock.resetCalls();
    await nextTurn();
    const bytes = mock.calls.reduce((sum, call) => sum + call.arguments[0].length, 0);
    assert.ok(bytes <= (STEPS_PER_TURN + 1) * READ_BYTES_PER_STEP, `${bytes} bytes in one turn`);
  }
  assert.match(Buffer.concat(socket.sent).toString(), /invalid character/);
});

test("a partial WebSocket message is accounted to its connection until it is complete", async () => {
  const { socket, exchange } = keepAliveSocket();
  const head = Buffer.from([TEXT, 0xfe, 0x03, 0x84, 0, 0, 0, 0]);
  socket.push(Buffer.concat([head, Buffer.alloc(800, " ")]));
  await nextTurn();
  assert.equal(exchange.account.heldBytes, 808 + 200); // the bytes, and their one buffer
  socket.push(Buffer.from(`${" ".repeat(98)}{}`));
  for (let turns = 0; turns < 5; turns++) await nextTurn();
  assert.deepEqual([socket.countOf(TEXT), exchange.account.heldBytes], [1, 0]);
});

test("a slow client that pings stays connected, and its pongs do not pile up", async () => {
  const { socket } = keepAliveSocket();
  socket.cork();
  socket.write(Buffer.alloc(1024 * 1024));
  socket.receive(PING, "", 50);
  for (let turns = 0; turns < 200; turns++) await nextTurn();
  socket.uncork();
  await nextTurn();
  assert.deepEqual([socket.destroyed, socket.countOf(PONG)], [false, 2]);
});
