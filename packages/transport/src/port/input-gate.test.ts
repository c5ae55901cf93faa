import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { Duplex, PassThrough } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls, createSecureContext, TLSSocket } from "node:tls";
import { ByteBudget, currentActivity } from "@etcd-ts/base";
import { TestAuthority } from "../testing/test-authority.ts";
import { GateQueue, GateScheduler } from "./gate-queue.ts";
import { InputGate } from "./input-gate.ts";
import { ANONYMOUS_MS_PER_TURN } from "./limits.ts";

const HANDSHAKE_BYTES = 12 * 1024;

const secureContext = createSecureContext(new TestAuthority("ca").issue({}));

/** A port whose clock advances only by `spend`. */
async function listen(t: TestContext) {
  let nowMs = 0;
  const budget = new ByteBudget(2 ** 30);
  const options = {
    budget,
    queue: new GateQueue(new GateScheduler({ nowMs: () => nowMs })),
    precedence: "client",
    handshakeBytesMax: HANDSHAKE_BYTES,
  } as const;
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => server.close());
  const pair = async () => {
    const client = connect((server.address() as AddressInfo).port, "127.0.0.1");
    const [socket, gate] = await new Promise<[Socket, InputGate]>((resolve) =>
      server.once("connection", (accepted) => resolve([accepted, new InputGate(accepted, options)])),
    );
    t.after(() => [client, socket].map((it) => it.destroy()));
    return { client, socket, gate };
  };
  const spend = (shares: number) => {
    nowMs += shares * ANONYMOUS_MS_PER_TURN;
  };
  return { budget, pair, spend };
}

function secure(socket: Socket, gate: InputGate): Promise<TLSSocket> {
  return new Promise((resolve) =>
    socket.once("data", (first) => {
      const secured = new TLSSocket(socket, { isServer: true, secureContext }).on("error", () => {});
      gate.beginHandshake(secured, first);
      resolve(secured);
    }),
  );
}

/** Returns how many events each turn had, once there were `count`. */
async function perTurn(events: readonly unknown[], count: number): Promise<number[]> {
  const counts: number[] = [];
  for (let before = 0; before < count; before += counts.at(-1)!) {
    await nextTurn();
    counts.push(events.length - before);
  }
  return counts;
}

for (const isTls of [false, true]) {
  for (const opensAfter of [0, 10_000, Infinity]) {
    test(`${isTls ? "TLS" : "plain"} input arrives in order if the gate opens after ${opensAfter} bytes`, async (t) => {
      const { pair, budget } = await listen(t);
      const { client, socket, gate } = await pair();
      const closed = new Promise((resolve) => socket.on("close", resolve));
      const sent = randomBytes(300_000);
      (isTls ? connectTls({ socket: client, rejectUnauthorized: false }) : client).end(sent);
      const source = isTls ? await secure(socket, gate) : socket;
      const chunks: Buffer[] = [];
      // The pipe pauses the socket between chunks.
      for await (const chunk of source.pipe(new PassThrough({ highWaterMark: 1 }))) {
        chunks.push(chunk);
        if (Buffer.concat(chunks).length > opensAfter) gate.open();
      }
      assert.ok(sent.equals(Buffer.concat(chunks)));
      source.destroy();
      await closed;
      assert.ok(gate.reader.destroyed);
      assert.deepEqual([budget.heldBytes, budget.anonymous.size], [0, 0]);
    });
  }
}

test("a socket that nobody reads gets one chunk, and the rest when it is read", async (t) => {
  const { client, socket, gate } = await (await listen(t)).pair();
  client.end(Buffer.alloc(50_000));
  while (gate.bytesRead === 0) await nextTurn();
  for (let i = 0; i < 20; i++) await nextTurn();
  assert.ok(socket.readableLength <= 4096);
  assert.equal((await buffer(socket.pipe(new PassThrough()))).length, 50_000);
});

test("a reset closes both descriptors", async (t) => {
  const { client, socket, gate } = await (await listen(t)).pair();
  client.resetAndDestroy();
  assert.equal((await once(socket, "error"))[0].code, "ECONNRESET");
  assert.ok(gate.reader.destroyed);
});

test("handshakes that continue at the same moment take several turns, and name their activity", async (t) => {
  const { pair, spend } = await listen(t);
  const hello = await new Promise<Buffer>((write) =>
    connectTls({ socket: new Duplex({ read() {}, write }) }),
  );
  const activities: string[] = [];
  const clients: Socket[] = [];
  for (let i = 0; i < 20; i++) {
    const { client, socket, gate } = await pair();
    client.write(hello.subarray(0, 10));
    (await secure(socket, gate)).once("keylog", () => {
      const { path, peer } = currentActivity()!;
      activities.push(`${path} ${peer?.address}`);
      spend(1 / 2);
    });
    clients.push(client);
  }
  for (const client of clients) client.write(hello.subarray(10));
  assert.equal(Math.max(...(await perTurn(activities, clients.length))), 2);
  for (const activity of activities) assert.match(activity, /^TLS handshake 127\.0\.0\.1:\d+$/);
});

for (const isTooLong of [false, true]) {
  test(`a handshake just ${isTooLong ? "above" : "below"} its limit ${isTooLong ? "fails" : "succeeds"}`, async (t) => {
    const { client, socket, gate } = await (await listen(t)).pair();
    // Each takes 250 bytes of the hello, whose other parts take less than 2,000.
    const length = Math.ceil((HANDSHAKE_BYTES - (isTooLong ? 0 : 2500)) / 250);
    const ALPNProtocols = Array.from({ length }, () => "x".repeat(249));
    const sender = connectTls({ socket: client, rejectUnauthorized: false, ALPNProtocols });
    sender.on("error", () => {}).end(Buffer.alloc(10_000));
    const received = buffer((await secure(socket, gate)).pipe(new PassThrough()));
    if (isTooLong) await once(sender, "error");
    else assert.equal((await received).length, 10_000);
  });
}

test("a locked gate stays closed", async (t) => {
  const { gate } = await (await listen(t)).pair();
  gate.lock();
  gate.open();
  assert.ok(gate.isAnonymous);
});

test("gated input restarts the idle timeout", async (t) => {
  const { client, socket } = await (await listen(t)).pair();
  const restarts = t.mock.method(socket.setTimeout(60_000), "setTimeout");
  client.write("x");
  await once(socket, "data");
  assert.deepEqual(restarts.mock.calls[0]?.arguments, [60_000]);
});
