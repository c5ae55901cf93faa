import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, it } from "node:test";
import { createSecureContext, TLSSocket, connect as tlsConnect } from "node:tls";
import { Worker } from "node:worker_threads";
import { ByteBudget } from "@etcd-ts/base";
import { PREFACE } from "./http2-preface.ts";
import type { InputGate } from "./input-gate.ts";
import { ACCEPTED_AT_ONCE, HANDSHAKE_TIMEOUT_MS } from "./limits.ts";
import { type ListenAddress, ListeningSocket } from "./listening-socket.ts";
import {
  ConnectionCount,
  type ConnectionHandler,
  type PortHandlers,
  PortListener,
  type PortOptions,
  type TlsHandshakes,
} from "./port-listener.ts";

const testdata = new URL("../../../grpc/testdata/", import.meta.url);
const key = readFileSync(new URL("localhost-key.pem", testdata));
const cert = readFileSync(new URL("localhost.pem", testdata));

const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/**
 * Responds to each connection with the protocol it was recognised as, and the bytes read from it.
 */
const REPORTING_HANDLERS: PortHandlers = {
  onHttp2: (socket, bytes) => respond(socket, `http2 ${bytes?.length}`),
  onHttp1: (socket, bytes) => respond(socket, `http1 ${bytes?.toString("latin1")}`),
};

/** Responds when the connection takes only one descriptor. */
const authenticate: ConnectionHandler = (socket, _, gate) => {
  gate.reader.once("close", () => socket.on("error", () => {}).write("served"));
  gate.open();
};

function respond(socket: Socket, text: string): void {
  socket.on("error", () => {});
  socket.resume();
  socket.end(text);
}

const handshakes: TlsHandshakes = {
  begin(accepted, then) {
    const secureContext = createSecureContext({ key, cert });
    const socket = new TLSSocket(accepted, {
      isServer: true,
      secureContext,
      ALPNProtocols: ["h2", "http/1.1"],
    });
    socket.once("secure", () => then(socket));
    return socket.on("error", () => {});
  },
  onPlainText: (socket) => void socket.write("TLS, please"),
};

function queueMax(): number {
  const path = "/proc/sys/net/core/somaxconn";
  return existsSync(path) ? Number(readFileSync(path, "utf8")) : 0;
}

async function freeAddress(host: string): Promise<ListenAddress & { kind: "tcp" }> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  probe.close();
  return { kind: "tcp", host, port, reusePort: false };
}

async function serve(options: Partial<PortOptions> = {}, host = "127.0.0.1") {
  const address = await freeAddress(host);
  const socket = await ListeningSocket.open(address);
  const count = new ConnectionCount();
  const begin = () => {
    const listener = new PortListener(socket, {
      plain: REPORTING_HANDLERS,
      tls: undefined,
      count,
      connectionsMax: 1000,
      budget: new ByteBudget(2 ** 30),
      precedence: "client",
      ...options,
    });
    closers.push(() => listener.close());
    return listener;
  };
  return { port: address.port, count, begin };
}

function client(port: number, host = "127.0.0.1"): Socket {
  const socket = connect(port, host);
  socket.on("error", () => {});
  closers.push(() => socket.destroy());
  return socket;
}

async function received(socket: Socket): Promise<string> {
  let text = "";
  socket.on("data", (part) => {
    text += part;
  });
  await once(socket, "close");
  return text;
}

async function probe(port: number, ...parts: (string | Buffer)[]): Promise<string> {
  const socket = client(port);
  const responded = received(socket);
  for (const part of parts) {
    socket.write(part);
    await new Promise(setImmediate);
  }
  return responded;
}

describe("protocol detection on a port", () => {
  it("a port detects a plaintext protocol by its first bytes, however they are split", async () => {
    const { port, begin } = await serve();
    begin();
    assert.equal(await probe(port, PREFACE), "http2 24");
    assert.equal(await probe(port, PREFACE.subarray(0, 5), PREFACE.subarray(5)), "http2 24");
    assert.equal(await probe(port, "GET / HT", "TP/1.1\r\n"), "http1 GET / HTTP/1.1\r\n");
    assert.equal(await probe(port, "\0\x01"), "");
  });

  it("a port detects the protocol over TLS by ALPN, or by the first bytes", async () => {
    const { port, begin } = await serve({ plain: undefined, tls: { ...REPORTING_HANDLERS, handshakes } });
    begin();
    const secured = (protocols: string[], first: string) => {
      const options = { ca: cert, servername: "localhost", port, host: "127.0.0.1" };
      const socket = tlsConnect({ ...options, ALPNProtocols: protocols });
      socket.write(first);
      return received(socket);
    };
    assert.equal(await secured(["h2"], ""), "http2 undefined");
    assert.equal(await secured(["http/1.1"], ""), "http1 undefined");
    assert.equal(await secured([], "GET / HTTP/1.0\r\n"), "http1 GET / HTTP/1.0\r\n");
    assert.equal(await probe(port, "GET / HTTP/1.0\r\n"), "TLS, please");
  });

  it("a TLS client that answers before the server's next poll receives its alert", async () => {
    const answered = new Int32Array(new SharedArrayBuffer(4));
    const preempted: TlsHandshakes = {
      ...handshakes,
      begin(accepted) {
        const options = { isServer: true, key, cert, requestCert: true, rejectUnauthorized: true };
        process.nextTick(() => Atomics.wait(answered, 0, 0, 60_000)); // after the first flight
        return new TLSSocket(accepted, options).on("error", () => {});
      },
    };
    const { port, begin } = await serve({ tls: { ...REPORTING_HANDLERS, handshakes: preempted } });
    begin();
    const worker = new Worker(
      `const { parentPort, workerData: answered } = require("node:worker_threads");
      require("node:tls").connect(${port}, "127.0.0.1", { rejectUnauthorized: false })
        .on("secureConnect", () => setImmediate(() => {
          Atomics.store(answered, 0, 1);
          Atomics.notify(answered, 0);
        }))
        .on("error", (error) => parentPort.postMessage(error.code))
        .on("close", () => parentPort.postMessage("closed"))
        .resume();`,
      { eval: true, execArgv: [], workerData: answered },
    );
    closers.push(() => void worker.terminate());
    assert.deepEqual(await once(worker, "message"), ["ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED"]);
  });

  it("a port serves both plaintext and TLS", async () => {
    const { port, begin } = await serve({ tls: { ...REPORTING_HANDLERS, handshakes } });
    begin();
    assert.equal(await probe(port, "GET / HTTP/1.0\r\n"), "http1 GET / HTTP/1.0\r\n");
    const socket = tlsConnect({ ca: cert, servername: "localhost", port, ALPNProtocols: ["h2"] });
    assert.equal(await received(socket), "http2 undefined");
  });

  it("on a single-protocol port, the server may speak first", async () => {
    const { port, begin } = await serve({ plain: { onHttp2: REPORTING_HANDLERS.onHttp2! } });
    begin();
    assert.equal(await received(client(port)), "http2 undefined");
  });
});

it("connections that arrive before the port is served wait, and lose no data", async () => {
  const { port, begin } = await serve();
  const responses = ["first", "second"].map((path) => probe(port, `GET /${path} HTTP/1.1\r\n`));
  await new Promise((resolve) => setTimeout(resolve, 20));
  begin();
  assert.deepEqual(await Promise.all(responses), [
    "http1 GET /first HTTP/1.1\r\n",
    "http1 GET /second HTTP/1.1\r\n",
  ]);
});

it("a port queues as many early connections as the system allows", {
  skip: queueMax() < 600 && "the system allows fewer",
}, async () => {
  const { port, begin } = await serve();
  await Promise.all(Array.from({ length: 600 }, () => once(client(port), "connect")));
  begin();
});

it("a burst of connections is accepted over several turns", async () => {
  let taken = 0;
  const onHttp2 = (socket: Socket) => {
    taken++;
    respond(socket, "");
  };
  const { port, begin } = await serve({ plain: { onHttp2 } });
  await Promise.all(Array.from({ length: 90 }, () => once(client(port), "connect")));
  begin();
  const perTurn: number[] = [];
  for (let before = 0; taken < 90; before = taken) {
    await new Promise(setImmediate);
    perTurn.push(taken - before);
  }
  assert.ok(Math.max(...perTurn) <= ACCEPTED_AT_ONCE, String(perTurn));
  assert.ok(perTurn.filter((count) => count > 0).length < 90 / 2, String(perTurn));
});

it("a port at its connection limit accepts nothing until a connection closes", async () => {
  const held: Socket[] = [];
  const onHttp2: ConnectionHandler = (socket, bytes, gate) => {
    held.push(socket);
    authenticate(socket, bytes, gate);
  };
  const { port, count, begin } = await serve({ plain: { onHttp2 }, connectionsMax: 2 });
  begin();
  const first = client(port);
  await once(first, "data");
  await once(client(port), "data");
  const third = client(port);
  await once(third, "connect");
  assert.equal(count.open, 2);
  let isServed = false;
  const served = once(third, "data").then(() => {
    isServed = true;
  });
  await new Promise((resolve) => setTimeout(resolve, 20));
  assert.equal(isServed, false);
  first.destroy();
  held[0]!.destroy();
  await served;
  assert.equal(count.open, 2);
});

it("a port with a higher connection limit is served when others are full", async () => {
  const count = new ConnectionCount();
  const options = { plain: { onHttp2: authenticate }, count };
  const clients = await serve({ ...options, connectionsMax: 1 });
  const metrics = await serve({ ...options, connectionsMax: 2 });
  clients.begin();
  metrics.begin();
  await once(client(clients.port), "data");
  await once(client(metrics.port), "data");
  assert.equal(count.open, 2);
});

it("anonymous connections that take all descriptors make room for new ones, the oldest first", async () => {
  const { port, begin } = await serve({ connectionsMax: 60 });
  begin();
  const silent: Socket[] = [];
  for (let i = 0; i < 40; i++) {
    silent.push(client(port).resume());
    await once(silent[i]!, "connect");
  }
  assert.equal(await probe(port, PREFACE), "http2 24");
  assert.deepEqual([silent[0]!.destroyed, silent[39]!.destroyed], [true, false]);
});

it("the handshake timeout does not end a connection whose input waits for its turn", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const busy: TlsHandshakes = {
    ...handshakes,
    begin(accepted, then, onHandshake, gate) {
      (gate as InputGate).later(() => {});
      t.mock.timers.tick(HANDSHAKE_TIMEOUT_MS);
      return handshakes.begin(accepted, then, onHandshake, gate);
    },
  };
  const { port, begin } = await serve({ plain: undefined, tls: { ...REPORTING_HANDLERS, handshakes: busy } });
  begin();
  const socket = tlsConnect({ ca: cert, servername: "localhost", port, ALPNProtocols: ["h2"] });
  assert.equal(await received(socket), "http2 undefined");
});

it("the handshake timeout does not cover the checks after the handshake", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const slow: TlsHandshakes = {
    ...handshakes,
    begin(accepted, then, onHandshake, wire) {
      const check = (secured: TLSSocket) => {
        onHandshake();
        t.mock.timers.tick(60_000);
        then(secured);
      };
      return handshakes.begin(accepted, check, () => {}, wire);
    },
  };
  const { port, begin } = await serve({ plain: undefined, tls: { ...REPORTING_HANDLERS, handshakes: slow } });
  begin();
  const socket = tlsConnect({ ca: cert, servername: "localhost", port, ALPNProtocols: ["h2"] });
  assert.equal(await received(socket), "http2 undefined");
});

it("0.0.0.0 and :: stand for all addresses of both families", async () => {
  for (const host of ["0.0.0.0", "::", "0:0:0:0:0:0:0:0", "::ffff:0.0.0.0"]) {
    const { port, begin } = await serve({ plain: { onHttp2: REPORTING_HANDLERS.onHttp2! } }, host);
    begin();
    assert.equal(await received(client(port, "127.0.0.1")), "http2 undefined", host);
    assert.equal(await received(client(port, "::1")), "http2 undefined", host);
  }
  const one = await serve({ plain: { onHttp2: REPORTING_HANDLERS.onHttp2! } }, "localhost");
  one.begin();
  assert.equal(await received(client(one.port, "127.0.0.1")), "http2 undefined");
});

describe("a socket file", () => {
  it("a Unix socket file exists as long as its port is open", async () => {
    const directory = mkdtempSync(join(tmpdir(), "etcd-ts-port-"));
    closers.push(() => rmSync(directory, { recursive: true }));
    const path = join(directory, "s");
    const socket = await ListeningSocket.open({ kind: "unix", path });
    const listener = new PortListener(socket, {
      plain: REPORTING_HANDLERS,
      tls: undefined,
      count: new ConnectionCount(),
      connectionsMax: 10,
      budget: new ByteBudget(2 ** 30),
      precedence: "client",
    });
    const socketToIt = connect(path);
    socketToIt.write(PREFACE);
    assert.equal(await received(socketToIt), "http2 24");
    listener.close();
    assert.equal(existsSync(path), false);
  });

  it("a Unix socket in a missing directory is reported", async () => {
    const path = join(tmpdir(), "etcd-ts-missing", "s");
    await assert.rejects(ListeningSocket.open({ kind: "unix", path }), { code: "ENOENT" });
  });
});

it("an address in use fails, and a closed port refuses connections", async () => {
  const { port, begin } = await serve();
  const taken: ListenAddress = { kind: "tcp", host: "127.0.0.1", port, reusePort: false };
  await assert.rejects(ListeningSocket.open(taken), { code: "EADDRINUSE" });
  begin().close();
  const [error] = await once(connect(port, "127.0.0.1"), "error");
  assert.equal((error as NodeJS.ErrnoException).code, "ECONNREFUSED");
});
