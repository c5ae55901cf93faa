/** Servers on real sockets for tests, and clients for them. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import http2 from "node:http2";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { after, afterEach } from "node:test";
import { createServer as createTlsServer, type TlsOptions, Server as TlsServer } from "node:tls";
import { GrpcServer } from "../server/grpc-server.ts";
import type { AcceptOptions, GrpcServerOptions } from "../server/types.ts";

export const ECHO = "/test.Echo/Unary";
export const STREAM = "/test.Echo/Stream";

const testdata = new URL("../../testdata/", import.meta.url);
export const key = readFileSync(new URL("localhost-key.pem", testdata));
export const cert = readFileSync(new URL("localhost.pem", testdata));

export const closers: (() => void)[] = [];
/** Ends everything that a test has started. */
function closeAll(): void {
  for (const close of closers.splice(0)) close();
}

afterEach(closeAll);
after(closeAll);

export function tlsListener(options: TlsOptions = {}): TlsServer {
  return createTlsServer({ key, cert, ALPNProtocols: ["h2"], ...options });
}

/** Serves each connection of `listener` with `grpc`. Returns the port. */
export async function serve(
  server: GrpcServer,
  accepted: AcceptOptions = {},
  listener: Server = createServer(),
): Promise<number> {
  const event = listener instanceof TlsServer ? "secureConnection" : "connection";
  listener.on(event, (socket) => server.accept(socket, undefined, accepted));
  return listen(listener);
}

export async function listen(listener: Server): Promise<number> {
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  closers.push(() => listener.close());
  return (listener.address() as AddressInfo).port;
}

export function echoServer(options: Partial<GrpcServerOptions> = {}): GrpcServer {
  const server = new GrpcServer(options);
  server.addUnary(ECHO, (call, request) => call.respond(request));
  server.addStream(STREAM, (call) => ({
    onMessage: (bytes) => {
      if (!call.send(bytes)) call.pause();
    },
    onHalfClose: () => call.end(),
    onCancel() {},
    onDrain: () => call.resume(),
  }));
  closers.push(() => void server.stop(0));
  return server;
}

export async function start(
  options: Partial<GrpcServerOptions> = {},
): Promise<{ server: GrpcServer; port: number }> {
  const server = echoServer(options);
  return { server, port: await serve(server) };
}

export function session(url: string): http2.ClientHttp2Session {
  const client = http2.connect(url, { ca: cert });
  client.on("error", () => {});
  closers.push(() => client.destroy());
  return client;
}

/** Checks that it stays paused beyond the next turn. */
export async function staysPaused(socket: Socket): Promise<void> {
  for (let turns = 0; turns < 20; turns = socket.isPaused() ? turns + 1 : 0) {
    await new Promise(setImmediate);
  }
}

export interface CallResponse {
  headers: http2.IncomingHttpHeaders;
  body: Buffer;
  status: string;
  text: string;
}

export function call(
  client: http2.ClientHttp2Session,
  path: string,
  body: Buffer,
  headers: http2.OutgoingHttpHeaders = {},
): Promise<CallResponse> {
  return new Promise((resolve, reject) => {
    const stream = client.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      te: "trailers",
      ...headers,
    });
    const response: CallResponse = { headers: {}, body: Buffer.alloc(0), status: "", text: "" };
    const takeStatus = (fields: http2.IncomingHttpHeaders): void => {
      response.status = String(fields["grpc-status"] ?? response.status);
      response.text = String(fields["grpc-message"] ?? response.text);
    };
    const parts: Buffer[] = [];
    stream.on("response", (fields) => {
      response.headers = fields;
      takeStatus(fields);
    });
    stream.on("trailers", takeStatus);
    stream.on("data", (part: Buffer) => parts.push(part));
    stream.on("close", () => {
      response.body = Buffer.concat(parts);
      resolve(response);
    });
    stream.on("error", reject);
    stream.end(body);
  });
}

/** Sends bytes, and collects the response until the server closes. */
export function raw(port: number, ...chunks: (string | Uint8Array)[]): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    const parts: Buffer[] = [];
    socket.on("data", (part) => parts.push(part));
    socket.on("error", () => {});
    socket.on("close", () => resolve(Buffer.concat(parts)));
    for (const chunk of chunks) socket.write(chunk);
  });
}

/** A socket whose other end accepts data under the test's control. */
export class SlowSocket extends Duplex {
  takeMore: () => void = () => {};

  override _read(): void {}

  override _write(_bytes: Buffer, _encoding: string, taken: () => void): void {
    this.takeMore = taken;
  }

  setNoDelay(): this {
    return this;
  }
}

export async function someTurns(): Promise<void> {
  for (let i = 0; i < 5; i++) await new Promise(setImmediate);
}
