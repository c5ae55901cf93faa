/**
 * The engine and `@grpc/grpc-js` understand each other, with either as the server: in plain text,
 * over TLS, and compressed over a unix socket.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { createSecureContext, createServer as createTlsServer } from "node:tls";
import { Code } from "@etcd-ts/base";
import * as grpcJs from "@grpc/grpc-js";
import { CallError, GrpcChannel } from "./client/grpc-channel.ts";
import type { CallStatus } from "./client/response-head.ts";
import { GrpcServer } from "./server/grpc-server.ts";

const same = (bytes: Buffer): Buffer => bytes;
const method = (name: string, requestStream: boolean, responseStream: boolean) => ({
  path: `/t.S/${name}`,
  requestStream,
  responseStream,
  requestSerialize: same,
  requestDeserialize: same,
  responseSerialize: same,
  responseDeserialize: same,
});
/**
 * Echo responds with its request, Count with that many messages, Sum with the sum, Double with each
 * number doubled.
 */
const SERVICE = {
  Echo: method("Echo", false, false),
  Count: method("Count", false, true),
  Sum: method("Sum", true, false),
  Double: method("Double", true, true),
  Fail: method("Fail", false, false),
  Never: method("Never", false, false),
};
const GREETING = "grüße";
const LARGE = Buffer.alloc(3_000_000, "etcd");
const number = (value: number) => Buffer.from(String(value));

const pem = (name: string) => readFileSync(new URL(`../testdata/${name}.pem`, import.meta.url));
const [CERT, KEY] = [pem("localhost"), pem("localhost-key")];

const TRANSPORTS = ["plain text", "TLS", "a unix socket, compressed"];
const directory = mkdtempSync(join(tmpdir(), "grpc-"));
const [OUR_SOCKET, THEIR_SOCKET] = [join(directory, "ours"), join(directory, "theirs")];
after(() => rmSync(directory, { recursive: true }));

describe("grpc-js as the client", () => {
  const server = new GrpcServer({ maxReceiveMessageBytes: 10_000_000 });
  const plain = createServer((socket) => server.accept(socket, undefined));
  const secure = createTlsServer({ cert: CERT, key: KEY, ALPNProtocols: ["h2"] }, (socket) =>
    server.accept(socket, undefined),
  );
  const local = createServer((socket) => server.accept(socket, undefined));
  const clients: grpcJs.Client[] = [];

  before(async () => {
    server.addUnary("/t.S/Echo", (call, request) => call.respond(request));
    server.addUnary("/t.S/Fail", (call) => call.fail(Code.NotFound, GREETING));
    server.addUnary("/t.S/Never", () => {});
    server.addServerStream("/t.S/Count", (call, request) => {
      for (let i = 1; i <= Number(request); i++) call.send(number(i));
      call.end();
      return undefined;
    });
    server.addStream("/t.S/Sum", (call) => {
      let sum = 0;
      return {
        onMessage(message) {
          sum += Number(message);
        },
        onHalfClose() {
          call.send(number(sum));
          call.end();
        },
        onCancel() {},
        onDrain() {},
      };
    });
    server.addStream("/t.S/Double", (call) => ({
      onMessage: (message) => void call.send(number(Number(message) * 2)),
      onHalfClose: () => call.end(),
      onCancel() {},
      onDrain() {},
    }));
    for (const listener of [plain, secure]) await once(listener.listen(0, "127.0.0.1"), "listening");
    await once(local.listen(OUR_SOCKET), "listening");
    const insecure = grpcJs.credentials.createInsecure();
    clients.push(clientOf(at(plain), insecure));
    const trusting = grpcJs.credentials.createSsl(CERT, null, null, { checkServerIdentity: () => undefined });
    // Node 26 rejects an IP address as the server name.
    clients.push(clientOf(at(secure), trusting, { "grpc.ssl_target_name_override": "localhost" }));
    clients.push(
      clientOf(`unix:${OUR_SOCKET}`, insecure, {
        "grpc.default_compression_algorithm": grpcJs.compressionAlgorithms.gzip,
      }),
    );
  });

  after(async () => {
    for (const client of clients) client.close();
    await server.stop(0);
    for (const listener of [plain, secure, local]) listener.close();
  });

  function at(listener: Server): string {
    return `127.0.0.1:${(listener.address() as AddressInfo).port}`;
  }

  function clientOf(
    address: string,
    credentials: grpcJs.ChannelCredentials,
    options: grpcJs.ClientOptions = {},
  ): grpcJs.Client {
    return new grpcJs.Client(address, credentials, { "grpc.max_receive_message_length": -1, ...options });
  }

  function unary(client: grpcJs.Client, name: string, request: Buffer, deadlineMs = 20_000): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      const options = { deadline: Date.now() + deadlineMs };
      client.makeUnaryRequest(`/t.S/${name}`, same, same, request, options, (error, response) =>
        error === null ? resolve(response!) : reject(error),
      );
    });
  }

  for (const [i, transport] of TRANSPORTS.entries())
    test(`a grpc-js client makes every kind of call over ${transport}`, async () => {
      const client = clients[i]!;
      for (const request of [Buffer.alloc(0), Buffer.from(GREETING), LARGE])
        assert.ok((await unary(client, "Echo", request)).equals(request), `${request.length} bytes`);
      const counted = client.makeServerStreamRequest("/t.S/Count", same, same, number(3));
      assert.deepEqual((await counted.toArray()).map(Number), [1, 2, 3]);
      const doubled = client.makeBidiStreamRequest("/t.S/Double", same, same);
      for (const value of [4, 5]) doubled.write(number(value));
      doubled.end();
      assert.deepEqual((await doubled.toArray()).map(Number), [8, 10]);
      await assert.rejects(unary(client, "Fail", Buffer.alloc(0)), {
        code: Code.NotFound,
        details: GREETING,
      });
      await assert.rejects(unary(client, "Never", Buffer.alloc(0), 50), { code: Code.DeadlineExceeded });
    });

  test("a grpc-js client makes a client-streaming call", async () => {
    const response = await new Promise<Buffer>((resolve, reject) => {
      const call = clients[0]!.makeClientStreamRequest("/t.S/Sum", same, same, (error, value) =>
        error === null ? resolve(value!) : reject(error),
      );
      for (const value of [1, 2, 3]) call.write(number(value));
      call.end();
    });
    assert.equal(Number(response), 6);
  });
});

describe("grpc-js as the server", () => {
  const server = new grpcJs.Server({ "grpc.max_receive_message_length": -1 });
  const channels: GrpcChannel[] = [];

  before(async () => {
    server.addService(SERVICE, {
      Echo: (call: grpcJs.ServerUnaryCall<Buffer, Buffer>, respond: grpcJs.sendUnaryData<Buffer>) =>
        respond(null, call.request),
      Count(call: grpcJs.ServerWritableStream<Buffer, Buffer>) {
        for (let i = 1; i <= Number(call.request); i++) call.write(number(i));
        call.end();
      },
      async Sum(call: grpcJs.ServerReadableStream<Buffer, Buffer>, respond: grpcJs.sendUnaryData<Buffer>) {
        let sum = 0;
        for await (const value of call) sum += Number(value);
        respond(null, number(sum));
      },
      // Iterating over such a call never ends, with any client.
      Double(call: grpcJs.ServerDuplexStream<Buffer, Buffer>) {
        call.on("data", (value) => call.write(number(Number(value) * 2)));
        call.on("end", () => call.end());
      },
      Fail: (_: unknown, respond: grpcJs.sendUnaryData<Buffer>) =>
        respond({ code: grpcJs.status.NOT_FOUND, details: GREETING }),
      Never() {},
    });
    const insecure = grpcJs.ServerCredentials.createInsecure();
    const port = await bound("127.0.0.1:0", insecure);
    channels.push(new GrpcChannel({ address: { host: "127.0.0.1", port } }));
    const pair = [{ private_key: KEY, cert_chain: CERT }];
    const securePort = await bound("127.0.0.1:0", grpcJs.ServerCredentials.createSsl(null, pair));
    const tls = { secureContext: createSecureContext({ ca: CERT }), servername: "localhost" };
    channels.push(new GrpcChannel({ address: { host: "127.0.0.1", port: securePort }, tls }));
    await bound(`unix:${THEIR_SOCKET}`, insecure);
    channels.push(new GrpcChannel({ address: { path: THEIR_SOCKET }, gzip: true }));
  });

  after(() => {
    for (const channel of channels) channel.close();
    server.forceShutdown();
  });

  function bound(address: string, credentials: grpcJs.ServerCredentials): Promise<number> {
    return new Promise((resolve, reject) => {
      server.bindAsync(address, credentials, (error, port) =>
        error === null ? resolve(port) : reject(error),
      );
    });
  }

  function stream(channel: GrpcChannel, name: string, requests: readonly Buffer[]): Promise<string> {
    return new Promise((resolve) => {
      const received: string[] = [];
      const call = channel.open(`/t.S/${name}`, {
        onMessage: (message) => received.push(String(message)),
        onStatus: ({ code }) => resolve(`${received.join(" ")}; ${code}`),
      });
      for (const request of requests) call.send(request);
      call.end();
    });
  }

  async function status(channel: GrpcChannel, name: string, timeoutMs = 20_000): Promise<CallStatus> {
    const error = await channel
      .unary(`/t.S/${name}`, Buffer.alloc(0), { timeoutMs })
      .catch((thrown) => thrown);
    assert.ok(error instanceof CallError);
    return error.status;
  }

  for (const [i, transport] of TRANSPORTS.entries())
    test(`a grpc-js server receives every kind of call over ${transport}`, async () => {
      const channel = channels[i]!;
      for (const request of [Buffer.alloc(0), Buffer.from(GREETING), LARGE])
        assert.ok((await channel.unary("/t.S/Echo", request)).equals(request), `${request.length} bytes`);
      assert.equal(await stream(channel, "Count", [number(3)]), "1 2 3; 0");
      assert.equal(await stream(channel, "Sum", [1, 2, 3].map(number)), "6; 0");
      assert.equal(await stream(channel, "Double", [4, 5].map(number)), "8 10; 0");
      assert.deepEqual(await status(channel, "Fail"), { code: Code.NotFound, text: GREETING });
      // Client and server both watch the time, and each has its own words for it.
      assert.equal((await status(channel, "Never", 50)).code, Code.DeadlineExceeded);
    });
});
