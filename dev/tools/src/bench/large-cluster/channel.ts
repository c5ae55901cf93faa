/**
 * A gRPC channel for a load generator that must use far less CPU than the server. Requests are
 * encoded in place, and responses are handed on as slices of one read buffer, never assembled.
 * Like a client of etcd, it moves to the next endpoint when its connection ends.
 */
import assert from "node:assert/strict";
import net from "node:net";
import tls from "node:tls";
import { HpackDecoder } from "@etcd-ts/grpc";
import { protobuf } from "@etcd-ts/harness";
import { isOk } from "../connection.ts";
import {
  ACK,
  DATA,
  END_STREAM,
  FRAME_HEADER_BYTES,
  frame,
  GOAWAY,
  HEADERS,
  PING,
  preface,
  RST_STREAM,
  requestHead,
  SETTINGS,
  uint32,
  WINDOW_INITIAL,
  WINDOW_UPDATE,
} from "../frames.ts";

/** The largest window that grpc-go's client grants. */
const WINDOW_BYTES = 16 * 2 ** 20;
const FRAME_BYTES_MAX = 16_384;
const PREFIX_BYTES = 5;
const OUT_BYTES = 256 * 1024;
/** `hasRoom` leaves this much of the server's window to the small calls that do not ask. */
const WINDOW_RESERVE_BYTES = 4096;
const STREAM_ID_MAX = 2 ** 31 - 1;
const RECONNECT_MS = 50;
/** In the order of Go's client. */
const CIPHERS = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

/** All connections share it, because each read is consumed before the next one. */
const readBuffer = Buffer.allocUnsafeSlow(256 * 1024);

export interface Call {
  /** Receives the next bytes of the response messages. They are valid only during the call. */
  onData(data: Buffer, lo: number, hi: number): void;
  /** Is called once. After an error, the server may still have executed the call. */
  onEnd(error: string | undefined): void;
}

export class Channel {
  /** Is called when the server has widened its window. */
  onRoom = () => {};
  /** The number of connections that have used their last stream ID. */
  exhaustedConnections = 0;
  /** The connection for new calls. */
  private current!: ChannelConnection;
  private readonly connections = new Set<ChannelConnection>();
  /** The calls that wait for the successor of an exhausted connection, while there is such a wait. */
  private waiting: (() => void)[] | undefined;
  private reconnection: NodeJS.Timeout | undefined;
  private isClosed = false;

  /** Connects to `urls[endpoint % urls.length]` first. Certificates are not verified. */
  constructor(
    private readonly urls: readonly string[],
    private endpoint = 0,
    private readonly firstStreamId = 1,
  ) {
    this.connect();
  }

  get isReady() {
    return this.current.state === "ready";
  }

  /** Whether a request of this size can start now. */
  hasRoom(bytes: number) {
    return this.isReady && this.current.sendWindow >= bytes + WINDOW_RESERVE_BYTES;
  }

  /**
   * Starts a call such as `KV/Txn`. The caller writes its request of `bytes` bytes into `out`, at
   * the returned position. The next `flush` sends it.
   */
  begin(method: string, bytes: number, call: Call): number {
    return this.current.begin(method, bytes, call, END_STREAM);
  }

  get out() {
    return this.current.out;
  }

  flush() {
    for (const connection of this.connections) connection.flush();
  }

  /**
   * Starts a call with a small request. It fails at once without a connection, unless the last one
   * ran out of stream IDs, which is no fault of the server.
   */
  start(method: string, request: object, call: Call): void {
    if (this.waiting !== undefined) return void this.waiting.push(() => this.start(method, request, call));
    if (!this.isReady) return call.onEnd("no connection");
    const [kind, type] = protobuf.schema.methods[`/etcdserverpb.${method}`]!;
    const message = protobuf.encode(type, request);
    const at = this.current.begin(method, message.length, call, kind === "bidi" ? 0 : END_STREAM);
    this.out.set(message, at);
    this.flush();
  }

  /** Passes the responses to `onData`, by default to nothing. Rejects if the call fails. */
  stream(method: string, request: object = {}, onData: Call["onData"] = () => {}): Promise<void> {
    return new Promise((resolve, reject) => {
      const onEnd = (error?: string) =>
        error === undefined ? resolve() : reject(new Error(`${method}: ${error}`));
      this.start(method, request, { onData, onEnd });
    });
  }

  /** Resolves to the decoded response of a unary call, which should be small. */
  async unary(method: string, request: object = {}): Promise<protobuf.Json> {
    const parts: Buffer[] = [];
    await this.stream(method, request, (data, lo, hi) => parts.push(Buffer.from(data.subarray(lo, hi))));
    const [, , type] = protobuf.schema.methods[`/etcdserverpb.${method}`]!;
    return protobuf.decode(type, Buffer.concat(parts).subarray(PREFIX_BYTES));
  }

  /** The open calls fail. */
  close() {
    this.isClosed = true;
    clearTimeout(this.reconnection);
    for (const connection of this.connections) connection.destroy();
    this.startWaiting();
  }

  private startWaiting() {
    const { waiting = [] } = this;
    this.waiting = undefined;
    for (const start of waiting) start();
  }

  private connect() {
    const url = new URL(this.urls[this.endpoint++ % this.urls.length]!);
    const connection = new ChannelConnection(url, this.firstStreamId, {
      onRoom: () => this.onRoom(),
      onReady: () => this.startWaiting(),
      onRetired: (isExhausted) => {
        if (isExhausted) {
          this.exhaustedConnections++;
          this.waiting = [];
        } else this.startWaiting();
        if (!this.isClosed) this.reconnection = setTimeout(() => this.connect(), RECONNECT_MS);
      },
      onClosed: () => this.connections.delete(connection),
    });
    this.connections.add(connection);
    this.current = connection;
  }
}

interface ConnectionEvents {
  onReady(): void;
  onRoom(): void;
  /** The connection takes no more calls. After a GOAWAY, the open ones continue. */
  onRetired(isExhausted: boolean): void;
  onClosed(): void;
}

interface Stream {
  readonly call: Call;
  /** Received bytes that have not been returned to the stream's window. */
  consumed: number;
}

class ChannelConnection {
  state: "connecting" | "ready" | "retired" = "connecting";
  sendWindow = WINDOW_INITIAL;
  out: Buffer = Buffer.allocUnsafeSlow(OUT_BYTES);
  private filled = 0;
  /** Output buffers that the socket has finished with. */
  private readonly spares: Buffer[] = [];
  private readonly socket: net.Socket;
  private readonly heads = new Map<string, Buffer>();
  private readonly streams = new Map<number, Stream>();
  private consumed = 0;
  /** The header of the current frame, followed by its payload unless that is DATA. */
  private readonly held = Buffer.allocUnsafeSlow(FRAME_HEADER_BYTES + FRAME_BYTES_MAX);
  /** The bytes of the current frame that have arrived. */
  private received = 0;

  constructor(
    private readonly url: URL,
    private nextId: number,
    private readonly events: ConnectionEvents,
  ) {
    const onread = { buffer: readBuffer, callback: (bytes: number) => this.onRead(bytes) };
    const options = { host: url.hostname, port: Number(url.port), onread };
    this.socket =
      url.protocol === "https:"
        ? tls.connect({ ...options, ALPNProtocols: ["h2"], ciphers: CIPHERS, rejectUnauthorized: false })
        : net.connect(options);
    let reason = "the connection was closed";
    this.socket.setNoDelay(true);
    this.socket.on("error", (error) => {
      reason = error.message;
    });
    this.socket.on("close", () => {
      this.retire();
      for (const id of this.streams.keys()) this.end(id, reason);
      events.onClosed();
    });
    this.socket.write(preface(WINDOW_BYTES, WINDOW_BYTES));
  }

  begin(method: string, bytes: number, call: Call, flags: number) {
    const size = PREFIX_BYTES + bytes;
    assert(this.state === "ready" && size <= this.sendWindow && size <= FRAME_BYTES_MAX);
    const head = this.headOf(method);
    const id = this.nextId;
    this.nextId += 2;
    if (this.nextId > STREAM_ID_MAX) this.retire();
    this.sendWindow -= size;
    this.streams.set(id, { call, consumed: 0 });
    const at = this.reserve(head.length + FRAME_HEADER_BYTES + size);
    const out = this.out;
    out.set(head, at);
    out.writeUInt32BE(id, at + 5);
    const data = at + head.length;
    out.writeUInt32BE(size * 256 + DATA, data);
    out[data + 4] = flags;
    out.writeUInt32BE(id, data + 5);
    out[data + FRAME_HEADER_BYTES] = 0;
    out.writeUInt32BE(bytes, data + FRAME_HEADER_BYTES + 1);
    return data + FRAME_HEADER_BYTES + PREFIX_BYTES;
  }

  flush() {
    if (this.filled === 0) return;
    const full = this.out;
    this.socket.write(full.subarray(0, this.filled), () => this.spares.push(full));
    this.out = this.spares.pop() ?? Buffer.allocUnsafeSlow(OUT_BYTES);
    this.filled = 0;
  }

  destroy() {
    this.retire();
    this.socket.destroy();
  }

  private headOf(method: string) {
    let head = this.heads.get(method);
    if (head === undefined) {
      head = requestHead(`/etcdserverpb.${method}`, this.url.host, this.url.protocol.slice(0, -1));
      this.heads.set(method, head);
    }
    return head;
  }

  private reserve(bytes: number) {
    if (this.filled + bytes > OUT_BYTES) this.flush();
    this.filled += bytes;
    return this.filled - bytes;
  }

  private send(bytes: Buffer) {
    const at = this.reserve(bytes.length);
    this.out.set(bytes, at);
    this.flush();
  }

  private onRead(bytes: number) {
    const held = this.held;
    for (let at = 0; at < bytes; ) {
      while (this.received < FRAME_HEADER_BYTES && at < bytes) held[this.received++] = readBuffer[at++]!;
      if (this.received < FRAME_HEADER_BYTES) break;
      const end = FRAME_HEADER_BYTES + ((held[0]! << 16) | (held[1]! << 8) | held[2]!);
      const id = held.readInt32BE(5);
      const count = Math.min(end - this.received, bytes - at);
      if (held[3] === DATA) this.onData(id, at, at + count);
      else for (let i = 0; i < count; i++) held[this.received + i] = readBuffer[at + i]!;
      at += count;
      this.received += count;
      if (this.received < end) break;
      this.received = 0;
      this.onFrame(held[3]!, held[4]!, id, end);
    }
    return true;
  }

  private onData(id: number, lo: number, hi: number) {
    this.consumed += hi - lo;
    if (this.consumed > WINDOW_BYTES / 4) {
      this.send(frame(WINDOW_UPDATE, 0, 0, uint32(this.consumed)));
      this.consumed = 0;
    }
    const stream = this.streams.get(id);
    if (stream === undefined) return;
    stream.consumed += hi - lo;
    if (stream.consumed > WINDOW_BYTES / 4) {
      this.send(frame(WINDOW_UPDATE, 0, id, uint32(stream.consumed)));
      stream.consumed = 0;
    }
    stream.call.onData(readBuffer, lo, hi);
  }

  private onFrame(type: number, flags: number, id: number, end: number) {
    const held = this.held;
    switch (type) {
      case HEADERS:
        if (flags & END_STREAM)
          this.end(id, isOk(held, FRAME_HEADER_BYTES, end) ? undefined : errorOf(held, end));
        return;
      case RST_STREAM:
        return this.end(id, `RST_STREAM with code ${held.readUInt32BE(FRAME_HEADER_BYTES)}`);
      case SETTINGS:
        if (!(flags & ACK)) this.send(frame(SETTINGS, ACK, 0));
        if (this.state !== "connecting") return;
        this.state = "ready";
        return this.events.onReady();
      case PING:
        if (!(flags & ACK)) this.send(frame(PING, ACK, 0, held.subarray(FRAME_HEADER_BYTES, end)));
        return;
      case WINDOW_UPDATE:
        if (id !== 0) return;
        this.sendWindow += held.readUInt32BE(FRAME_HEADER_BYTES);
        return this.events.onRoom();
      case GOAWAY:
        return this.retire();
    }
  }

  private end(id: number, error: string | undefined) {
    const stream = this.streams.get(id);
    this.streams.delete(id);
    stream?.call.onEnd(error);
    if (this.state === "retired" && this.streams.size === 0) this.socket.destroy();
  }

  private retire() {
    if (this.state === "retired") return;
    this.state = "retired";
    this.events.onRetired(this.nextId > STREAM_ID_MAX);
  }
}

/** Returns the status and the message in the trailers of a HEADERS frame. */
function errorOf(held: Buffer, end: number) {
  const fields: string[] = [];
  new HpackDecoder(0, FRAME_BYTES_MAX).decode(held, FRAME_HEADER_BYTES, end, fields);
  const field = (name: string) => (fields.includes(name) ? fields[fields.indexOf(name) + 1] : "");
  return `status ${field("grpc-status")}: ${field("grpc-message")}`;
}
