/**
 * WebSockets on the gateway's paths. Each incoming message has JSON requests, and each outgoing one
 * has a result or an error line. A call with one response waits for the end of its requests, as in
 * upstream etcd. A WebSocket ends only when it closes, so the client can only get errors in the
 * request itself.
 */

import type { IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { type ByteAccount, ByteReservation, withActivity } from "@etcd-ts/base";
import { Code, LocalMetadata, type Peer } from "@etcd-ts/grpc";
import type { Exchange, RequestUrl } from "@etcd-ts/http";
import type { Status } from "@etcd-ts/proto";
import { type RawData, WebSocket, WebSocketServer } from "ws";
import type { Gateway, GatewayCall } from "./gateway.ts";
import { errorJson, errorLine, NOT_FOUND } from "./gateway-error.ts";
import type { GatewayStream, StreamTransport } from "./gateway-stream.ts";
import { SOCKET_PART_BYTES, SOCKET_PARTS_MAX, SOCKET_QUEUE_BYTES, TOKEN_BYTES_FACTOR } from "./limits.ts";
import { callContext } from "./request-metadata.ts";
import { type RequestConsumer, RequestSequence } from "./request-sequence.ts";

const BEARER = "Bearer";

/** A connection after it has left HTTP. */
export interface TakenSocket {
  readonly socket: Duplex;
  /** Data that arrived after the handshake. */
  readonly firstBytes: Buffer;
}

type SocketListener = Pick<GatewayStream, "onData" | "onDrain" | "onDisconnect">;

/** The memory of a buffer besides its contents. Fragments take as much, but cannot be counted. */
const CHUNK_OVERHEAD_BYTES = 200;
const ANONYMOUS_FRAGMENTS_MAX = 64;

export class GatewaySockets {
  private readonly sockets: WebSocketServer;
  /** Handles each chunk within the step of its gate, which counts the time. */
  private readonly anonymousSockets: WebSocketServer;

  constructor(private readonly gateway: Gateway) {
    const maxPayload = gateway.parts.server.options.maxReceiveMessageBytes * TOKEN_BYTES_FACTOR;
    const partsMax = Math.max(SOCKET_PARTS_MAX, Math.ceil(maxPayload / SOCKET_PART_BYTES));
    const options = {
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      autoPong: false,
      maxPayload,
      maxFragments: partsMax,
      maxBufferedChunks: partsMax,
      handleProtocols: (protocols: Set<string>) => (protocols.has(BEARER) ? BEARER : false),
    };
    // Handles one message or ping in each turn. A chunk of 64 KiB can contain thousands of them,
    // and other work must get a turn.
    this.sockets = new WebSocketServer({ ...options, allowSynchronousEvents: false });
    this.anonymousSockets = new WebSocketServer({
      ...options,
      allowSynchronousEvents: true,
      maxFragments: ANONYMOUS_FRAGMENTS_MAX,
    });
  }

  /** `exchange` is the handshake. The upgrade is its response. */
  accept(exchange: Exchange, url: RequestUrl, { socket, firstBytes }: TakenSocket): void {
    const call = this.gatewayCall(exchange, url);
    const { gate } = exchange.peer;
    if ("context" in call) this.gateway.maybeOpenGate(exchange, call.context);
    gate?.lock();
    const sockets = gate?.isAnonymous ? this.anonymousSockets : this.sockets;
    sockets.handleUpgrade(handshakeOf(exchange), socket, firstBytes, (ws) => {
      const transport = new WebSocketTransport(ws, socket, exchange);
      if ("code" in call) return transport.reject(call);
      withActivity({ path: call.route.path, peer: exchange.peer }, () => {
        if (call.route.kind === "bidi") this.stream(transport, call);
        else this.awaitEnd(transport, call);
      });
    });
  }

  private gatewayCall(exchange: Exchange, url: RequestUrl): GatewayCall | Status {
    const route = this.gateway.find(url.path);
    if (route === undefined) return NOT_FOUND;
    const outcome = callContext(exchange, url);
    if (!outcome.ok) return outcome.rejected;
    const context = { ...outcome.context, metadata: handshakeMetadata(exchange) };
    return { route, context, textMode: outcome.textMode };
  }

  private stream(transport: WebSocketTransport, call: GatewayCall): void {
    const stream = this.gateway.openStream(transport, call, "");
    if (stream === undefined) return;
    transport.serve(stream);
    stream.start();
  }

  /**
   * The request is checked as it arrives. The call itself is never made: the request ends only with
   * the connection, and then it is too late for a response.
   */
  private awaitEnd(transport: WebSocketTransport, call: GatewayCall): void {
    const consumer: RequestConsumer = {
      account: transport.account,
      takesRequests: true,
      onRequest: () => requests.stop(),
      onLastRequest: (rejected) => rejected && transport.reject(rejected),
      onBacklog: (waits) => transport.onBacklog(waits),
    };
    const { gateway } = this;
    const requests = new RequestSequence(
      consumer,
      gateway.requestForm(call),
      gateway.schedulerFor(transport.peer),
    );
    transport.serve({
      onData: (bytes) => requests.add(bytes),
      onDisconnect: () => requests.stop(),
      onDrain() {},
    });
  }
}

/** The parts of a request that `ws` reads. */
function handshakeOf(exchange: Exchange): IncomingMessage {
  const names = ["upgrade", "sec-websocket-key", "sec-websocket-version", "sec-websocket-protocol"];
  const headers = Object.fromEntries(names.map((name) => [name, exchange.header(name)]));
  const handshake = { method: exchange.method, url: exchange.target, headers };
  return handshake as unknown as IncomingMessage; // `ws` uses no other fields.
}

/** Origin and Referer are passed on. The token comes as a subprotocol or as a cookie. */
function handshakeMetadata(exchange: Exchange): LocalMetadata {
  const fields: string[] = [];
  for (const name of ["origin", "referer"]) {
    const value = exchange.header(name);
    if (value !== undefined) fields.push(`grpcgateway-${name}`, value);
  }
  const authorization = handshakeToken(exchange);
  if (authorization !== undefined) fields.push("authorization", authorization);
  return new LocalMetadata(fields);
}

function handshakeToken(exchange: Exchange): string | undefined {
  const protocol = exchange.header("sec-websocket-protocol");
  if (protocol !== undefined) {
    const token = /^Bearer,\s*(\S+)/.exec(protocol)?.[1];
    return token === undefined ? "" : `${BEARER} ${token}`;
  }
  const cookie = /(?:^|;\s*)token=([^;]*)/.exec(exchange.header("cookie") ?? "")?.[1];
  return cookie === undefined ? undefined : `${BEARER} ${cookie}`;
}

/**
 * Reads messages from a WebSocket and writes lines to it. It counts the memory that `ws` uses to
 * collect a message and to queue data for a slow client.
 */
class WebSocketTransport implements StreamTransport {
  readonly peer: Peer;
  readonly account: ByteAccount;
  private readonly ws: WebSocket;
  private readonly reservation: ByteReservation;
  /** Bytes of an incomplete message. */
  private receivedBytes = 0;
  /** Undefined unless a pong is being written. */
  private latestPing: Buffer | undefined;
  private stream: SocketListener | undefined;

  /** `exchange` is the handshake. */
  constructor(ws: WebSocket, socket: Duplex, exchange: Exchange) {
    this.ws = ws;
    this.peer = exchange.peer;
    this.account = exchange.account;
    this.reservation = new ByteReservation(exchange.account);
    // Must run before `ws` reads the bytes and reports the message that they complete.
    socket.prependListener("data", (bytes: Buffer) => this.count(bytes.length + CHUNK_OVERHEAD_BYTES));
    ws.on("message", (data) => {
      this.receivedBytes = 0;
      this.count(0);
      this.stream?.onData(bytesOf(data));
    });
    ws.on("ping", (data) => this.pong(data));
    ws.on("close", () => this.stream?.onDisconnect());
    ws.on("error", () => ws.terminate());
  }

  /** From now on, requests go to this stream. */
  serve(stream: SocketListener): void {
    this.stream = stream;
  }

  get queuedBytes(): number {
    return this.ws.bufferedAmount;
  }

  write(chunk: string, endsLine: boolean): boolean {
    this.ws.send(chunk, { fin: endsLine }, this.onSent);
    this.count(0);
    return this.queuedBytes <= SOCKET_QUEUE_BYTES;
  }

  /** Ends the connection without a closing handshake, like upstream. */
  end(status: Status): void {
    if (status.code === Code.OK) this.ws.terminate();
    else this.endWith(errorLine(status));
  }

  /** Responds with an error without a call. */
  reject(status: Status): void {
    this.endWith(errorJson(status));
  }

  onBacklog(waits: boolean): void {
    if (waits) this.ws.pause();
    else this.ws.resume();
  }

  private endWith(text: string): void {
    if (this.ws.readyState === WebSocket.OPEN) this.ws.send(text, () => this.ws.terminate());
  }

  /** While a pong waits for a slow client, only the latest ping is kept (RFC 6455, 5.5.3). */
  private pong(data: Buffer): void {
    const isSending = this.latestPing !== undefined;
    const ping = Buffer.from(data);
    this.latestPing = ping;
    if (isSending) return;
    this.ws.pong(ping, false, () => {
      const latest = this.latestPing!;
      this.latestPing = undefined;
      if (latest !== ping) this.pong(latest);
    });
  }

  private readonly onSent = (): void => {
    this.count(0);
    this.stream?.onDrain();
  };

  private count(received: number): void {
    this.receivedBytes += received;
    this.reservation.set(this.receivedBytes + this.queuedBytes);
  }
}

function bytesOf(data: RawData): Buffer {
  if (Array.isArray(data)) return Buffer.concat(data);
  return Buffer.isBuffer(data) ? data : Buffer.from(data);
}
