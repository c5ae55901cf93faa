/**
 * Reads messages from a WebSocket and writes lines to it. It counts the memory that `ws` uses to
 * collect a message and to queue data for a slow client.
 */

import type { Duplex } from "node:stream";
import type { ByteAccount } from "@etcd-ts/base";
import { Code, type Peer } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import { type RawData, WebSocket } from "ws";
import { errorJson, errorLine } from "./gateway-error.ts";
import type { GatewayStream, StreamCarrier } from "./gateway-stream.ts";
import { Holding } from "./holding.ts";
import type { Exchange } from "./http/exchange.ts";
import { SOCKET_QUEUE_BYTES } from "./limits.ts";

export class SocketCarrier implements StreamCarrier {
  readonly peer: Peer;
  readonly account: ByteAccount;
  /** Set by the receiver of the requests. */
  onMessage: (bytes: Buffer) => void = () => {};
  private readonly ws: WebSocket;
  private readonly holding: Holding;
  /** Bytes of an incomplete message. */
  private receivedBytes = 0;
  /** Undefined unless a pong is being written. */
  private latestPing: Buffer | undefined;
  private stream: GatewayStream | undefined;

  /** `exchange` is the handshake. */
  constructor(ws: WebSocket, socket: Duplex, exchange: Exchange) {
    this.ws = ws;
    this.peer = exchange.peer;
    this.account = exchange.account;
    this.holding = new Holding(exchange.account);
    // Must run before `ws` reads the bytes and reports the message that they complete.
    socket.prependListener("data", (bytes: Buffer) => this.count(bytes.length));
    ws.on("message", (data) => {
      this.receivedBytes = 0;
      this.count(0);
      this.onMessage(bytesOf(data));
    });
    ws.on("ping", (data) => this.pong(data));
    ws.on("close", () => this.stream?.onGone());
    ws.on("error", () => ws.terminate());
  }

  /** From now on, requests go to this stream. */
  serve(stream: GatewayStream): void {
    this.stream = stream;
    this.onMessage = (bytes) => stream.onData(bytes);
  }

  get queuedBytes(): number {
    return this.ws.bufferedAmount;
  }

  write(chunk: string, endsLine: boolean): boolean {
    this.ws.send(chunk, { fin: endsLine }, this.onSent);
    this.count(0);
    return this.queuedBytes <= SOCKET_QUEUE_BYTES;
  }

  /** Ends the connection without a closing handshake, like the original. */
  end(status: Status): void {
    if (status.code === Code.OK) this.ws.terminate();
    else this.endWith(errorLine(status));
  }

  /** Answers an error without a call. */
  refuse(status: Status): void {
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
    this.holding.set(this.receivedBytes + this.queuedBytes);
  }
}

function bytesOf(data: RawData): Buffer {
  if (Array.isArray(data)) return Buffer.concat(data);
  return Buffer.isBuffer(data) ? data : Buffer.from(data);
}
