/** Sends the burst of a case on one new connection, without waiting for responses in between. */

import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { gzipSync } from "node:zlib";
import { grpcFrame } from "@etcd-ts/harness";
import { WebSocket } from "ws";
import { type Case, encodeBurst, METHODS, ROUTES } from "./case.ts";

/** Where a route begins. */
export interface Entrance {
  /** The gateway's paths are appended to it. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** Changes while the burst is in progress. Errors of the connection only end it. */
export interface Burst {
  requestBytes: number;
  /** Counts what has been sent and received. */
  progress: number;
  hasResponse: boolean;
  /** Whether any request got a response other than an error. */
  hasSucceeded: boolean;
  hasEnded: boolean;
  close(): void;
}

export function send(it: Case, entrance: Entrance): Burst {
  const burst = {
    requestBytes: 0,
    progress: 0,
    hasResponse: false,
    hasSucceeded: false,
    hasEnded: false,
    close() {},
  };
  const senders = { grpc: sendGrpc, gzip: sendGrpc, json: sendJson, websocket: sendWebSocket };
  senders[ROUTES[it.route][1]](it, entrance, burst);
  return burst;
}

function sendGrpc(it: Case, { url, headers }: Entrance, burst: Burst): void {
  const isCompressed = ROUTES[it.route][1] === "gzip";
  const frames = new Map<string, Buffer>();
  const messages = encodeBurst(it, "protobuf").map((request) => {
    if (!frames.has(request)) {
      const bytes = Buffer.from(request, "latin1");
      frames.set(request, isCompressed ? grpcFrame(gzipSync(bytes)).fill(1, 0, 1) : grpcFrame(bytes));
    }
    return frames.get(request)!;
  });
  const isStream = METHODS.get(it.path)!.kind === "bidi";
  const bodies = isStream ? [Buffer.concat(messages)] : messages;
  const session = connectHttp2(url, { maxSessionMemory: 1000, peerMaxConcurrentStreams: bodies.length });
  session.on("error", () => (burst.hasEnded = true));
  burst.close = () => session.destroy();
  let open = bodies.length;
  for (const body of bodies) {
    const stream = session.request({
      ":method": "POST",
      ":path": it.path,
      "content-type": "application/grpc",
      te: "trailers",
      ...(isCompressed && { "grpc-encoding": "gzip" }),
      ...headers,
    });
    const onClose = () => (burst.hasEnded = --open === 0);
    stream.on("error", () => burst.progress++).on("close", onClose);
    stream.on("response", () => (burst.hasResponse = true));
    stream.on("data", () => {
      burst.progress++;
      burst.hasSucceeded = true;
    });
    stream.write(body, () => burst.progress++);
    if (!isStream) stream.end();
    burst.requestBytes += body.length;
  }
}

/** HTTP/1.1 with pipelining. */
function sendJson(it: Case, { url, headers }: Entrance, burst: Burst): void {
  const { kind, gatewayPaths } = METHODS.get(it.path)!;
  const { host, hostname, port, pathname } = new URL(url + gatewayPaths[0]);
  const requests = encodeBurst(it, "json");
  const bodies = kind === "bidi" ? [requests.join("\n")] : requests;
  const socket = connect(Number(port), hostname);
  burst.close = () => socket.destroy();
  socket.on("error", () => burst.progress++).on("close", () => (burst.hasEnded = true));
  socket.on("data", (data) => {
    burst.hasResponse = true;
    burst.progress++;
    burst.hasSucceeded ||= data.includes('{"header"');
  });
  for (const [i, body] of bodies.entries()) {
    const connection = i === bodies.length - 1 ? "close" : "keep-alive";
    const fields = Object.entries({ host, connection, "content-length": body.length, ...headers });
    const head = fields.map(([name, value]) => `${name}: ${value}\r\n`).join("");
    socket.write(`POST ${pathname} HTTP/1.1\r\n${head}\r\n${body}`, "latin1", () => burst.progress++);
    burst.requestBytes += body.length;
  }
}

function sendWebSocket(it: Case, { url, headers }: Entrance, burst: Burst): void {
  const cookie = headers.authorization === undefined ? "" : `token=${headers.authorization}`;
  const socket = new WebSocket(url + METHODS.get(it.path)!.gatewayPaths[0], { headers: { cookie } });
  const requests = encodeBurst(it, "json");
  for (const request of requests) burst.requestBytes += request.length;
  burst.close = () => socket.terminate();
  socket.on("error", () => burst.progress++).on("close", () => (burst.hasEnded = true));
  socket.on("message", (data: Buffer) => {
    burst.hasResponse = true;
    burst.progress++;
    burst.hasSucceeded ||= data.includes('{"header"');
  });
  socket.on("open", () => {
    for (const request of requests) socket.send(request, () => burst.progress++);
  });
}
