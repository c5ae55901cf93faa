/**
 * The engine as services see it: calls, handlers, counters, options. Everything here is synchronous
 * and on one thread, and nothing throws because of what a client does.
 *
 * A call can complete in the turn in which it arrived, or later. Responses are collected per
 * connection and leave in one socket write at the end of the turn (see `GrpcServer.flush`).
 * Responding to a call that is over (cancelled, past its deadline, disconnected, already completed)
 * is allowed and has no effect.
 */

import type { PeerCertificate } from "node:tls";
import type { ByteAccount, Code } from "@etcd-ts/base";
import type { InputGate } from "@etcd-ts/transport";
import type { Http2Options } from "../http2/connection.ts";
import type { KeepaliveOptions } from "../http2/socket-link.ts";
import type { CancelReason } from "../http2/stream.ts";
import type { EncodeInto } from "../message/message-frames.ts";
import type { MessageOptions } from "../message/message-stream.ts";

export { CancelReason } from "../http2/stream.ts";
export type { EncodeInto } from "../message/message-frames.ts";

/**
 * Request metadata: header fields without pseudo-headers. Calls share these lists and values, so
 * never change them.
 */
export interface Metadata {
  /**
   * First value of a field (name in lower case), one character a byte (latin1). Undefined if it is
   * absent.
   */
  get(name: string): string | undefined;
  /** The bytes of a `-bin` field, decoded from base64. */
  getBinary(name: string): Uint8Array | undefined;
  has(name: string): boolean;
  /** All fields in order: name, value, name, value, ... */
  readonly fields: readonly string[];
  /**
   * For the service: what it derived from these fields. Calls of one connection whose fields are
   * equal, except for the time-out, usually share it. So a service can remember here the result of
   * a check that depends only on the fields.
   */
  memo: unknown;
}

/** The other end of a connection. There is one object a connection. */
export interface Peer {
  /** `host:port` as upstream prints it, `@` for a unix socket. */
  readonly address: string;
  readonly tls: boolean;
  /** The CN of the verified certificate, which `withoutCertificate` keeps for logs. */
  readonly commonName?: string | undefined;
  /** The service opens it when the client has authenticated. Undefined without a port. */
  readonly gate?: InputGate | undefined;
  /** The client's verified certificate. Undefined over plain text, or if none was sent. */
  certificate(): PeerCertificate | undefined;
  /** For the service: what it derived from the peer. */
  memo: unknown;
}

/** What unary and streaming calls have in common. */
export interface Call {
  readonly metadata: Metadata;
  readonly peer: Peer;
  /** `/package.Service/Method` */
  readonly path: string;
  /** In milliseconds of `performance.now()`. Infinity if the client set none. */
  readonly deadline: number;
  /** The client does not wait any more. Never true after a response. */
  readonly cancelled: boolean;
  /** The client may have left without cancelling the call. Only an in-process call can tell. */
  readonly detached?: boolean;
  /** No client waits for this in-process call, which cleans up after another. */
  readonly isCleanup?: boolean;
  /** Completed, failed or cancelled. */
  readonly finished: boolean;
  /** For the service: any data of this call. */
  data: unknown;
  /** Set by the service: the user who makes the call, if known. For tracing. */
  caller: string;
  /**
   * Counts memory that the service holds for this call, on the account of its client. A negative
   * number releases memory. The rest is released when the call ends.
   */
  hold(bytes: number): void;
  /** Ends the call with a status other than OK. `text` is a plain string; the engine encodes it. */
  fail(code: Code, text: string): void;
}

/** A call with one request and one response. */
export interface UnaryCall extends Call {
  /**
   * Set by the service if the call has no side effects. If its response must be dropped halfway,
   * the client is then told to send the request again, and keeps its connection.
   */
  isRepeatable?: boolean;
  /**
   * A longer response cannot be sent, because it would exceed the memory budget.
   */
  readonly responseBytesMax: number;
  /**
   * Says that a response of this size follows in a later turn. It counts like one that waits for
   * the client, so that too many of them keep further requests of the connection waiting.
   */
  announce(bytes: number): void;
  /** Responds with these bytes, which are copied at once. */
  respond(message: Uint8Array): void;
  /**
   * Responds with the concatenation of `parts`. Large responses are not copied, so the service must
   * not change the parts afterwards.
   */
  respondParts(parts: readonly Uint8Array[]): void;
  /**
   * Responds with exactly `size` bytes, which `encode` writes directly into the connection's
   * output.
   */
  respondInto<T>(size: number, encode: EncodeInto<T>, message: T): void;
}

/** A call with streams in one or both directions. */
export interface StreamCall extends Call {
  /**
   * Sends a message (copied at once). False when more than the high-water mark waits to leave: the
   * message is taken nevertheless, but the service should wait for `onDrain`. Queued messages count
   * toward the client's memory budget.
   */
  send(message: Uint8Array): boolean;
  /** Large messages are not copied, so the service must not change the parts afterwards. */
  sendParts(parts: readonly Uint8Array[]): boolean;
  sendInto<T>(size: number, encode: EncodeInto<T>, message: T): boolean;
  /** Bytes that were sent and have not left this process. */
  readonly queuedBytes: number;
  /**
   * `send` returns false above this. Taken from the server's options, unless the service changes
   * it.
   */
  highWaterBytes: number;
  /** Ends the stream after everything that was sent. Code 0 means OK. */
  end(code?: Code, text?: string): void;
  /** Stops messages until `resume`. The client then gets only as much window as necessary. */
  pause(): void;
  resume(): void;
}

/**
 * `request` is a view of the bytes as they arrived, decompressed. It never changes, so it may be
 * kept. But it keeps alive the chunk it came in (up to 64 KiB): copy what lives long.
 */
export type UnaryHandler = (call: UnaryCall, request: Buffer) => void;

export interface StreamListener {
  onMessage(message: Buffer): void;
  /** The client will send no more. */
  onHalfClose(): void;
  /**
   * The call was ended by something other than the service, and nothing can be sent any more. Never
   * called after `end`.
   */
  onCancel(reason: CancelReason): void;
  /** The queue fell below the high-water mark, after `send` had returned false. */
  onDrain(): void;
}

export type StreamHandler = (call: StreamCall) => StreamListener;

/**
 * Handles the only request of a server stream. The returned listener gets the remaining events of
 * the call; return undefined to ignore them.
 */
export type ServerStreamHandler = (call: StreamCall, request: Buffer) => ServerStreamListener | undefined;
export type ServerStreamListener = Pick<StreamListener, "onCancel" | "onDrain">;

/** Counters of one method since the start: plain numbers that metrics read. */
export interface MethodCounters {
  readonly path: string;
  readonly kind: MethodKind;
  /** Calls that reached the handler. */
  started: number;
  /** Ended calls by status code. */
  readonly handled: Float64Array;
  received: number;
  sent: number;
  /** Message bytes, without framing and before compression. */
  receivedBytes: number;
  sentBytes: number;
  /** Set to measure how long calls take. Undefined: no clock is read. */
  times: CallTimes | undefined;
  /** Set to attribute messages to their callers. It also sees calls that are already open. */
  meter: CallMeter | undefined;
}

export interface CallMeter {
  onReceived(call: TracedCall, bytes: number): void;
  onSent(call: TracedCall, bytes: number): void;
  onEnd(call: TracedCall): void;
}

export interface CallTimes {
  /** Returns the time in milliseconds when a call reaches its handler. */
  begin(): number;
  /** Called when a call that began at that time has ended. */
  end(startedAtMs: number): void;
}

export type MethodKind = "unary" | "server_stream" | "client_stream" | "bidi_stream";

/** A request that came over HTTP/2 and is not gRPC. */
export interface HttpRequest {
  readonly method: string;
  /** Path and query as sent. */
  readonly path: string;
  readonly authority: string;
  readonly metadata: Metadata;
  readonly peer: Peer;
  /**
   * The handler counts here the memory that it holds for the client. It is closed when the exchange
   * ends.
   */
  readonly account: ByteAccount;
  /** How much of the written data has not left this process. */
  readonly queuedBytes: number;
  /** Set by the handler before it returns. */
  onData: (bytes: Buffer) => void;
  onEnd: () => void;
  /** Called when the client is gone and nothing can be written any more. */
  onCancel: () => void;
  /**
   * Called when the queue has become shorter. After a `write` that returned false, only once there
   * is capacity.
   */
  onDrain: () => void;
  /**
   * Set by the handler if the exchange lasts until the client ends it, so that a stop does not wait
   * for it.
   */
  openEnded: boolean;
  /** Stops and restarts the body. While it is stopped, the client gets no window. */
  pause(): void;
  resume(): void;
  /** Sends the response head. Names must be in lower case. */
  respond(status: number, headers: readonly (readonly [string, string])[]): void;
  /**
   * Sends body bytes, which are copied at once. They are dropped if the response has no body.
   * Returns false above the high-water mark.
   */
  write(bytes: Uint8Array): boolean;
  end(): void;
}

export type HttpRequestHandler = (request: HttpRequest) => void;

/** How to treat a connection, and its requests that are not gRPC. */
export interface AcceptOptions {
  readonly gate?: InputGate;
  /**
   * Handles HTTP/2 requests whose content type does not contain `application/grpc`. Without it,
   * they get status 415 or 405.
   */
  readonly onHttpRequest?: HttpRequestHandler;
  /** If false, the port serves only HTTP, and `onHttpRequest` gets all requests. */
  readonly servesGrpc?: boolean;
  /**
   * If false, the client may ping as often as it likes and is never pinged. Upstream behaves so
   * on ports that its HTTP library serves (TLS, with HTTP on the same port).
   */
  readonly enforcesKeepalive?: boolean;
}

/** Reports unary calls that took long. */
export interface SlowCallMonitor {
  /**
   * Returns milliseconds. Called when a request reaches its handler and when the handler responds.
   */
  nowMs(): number;
  readonly limitMs: number;
  /**
   * Called before the response leaves. If the call failed, `response` is undefined and `error` is
   * set. Both buffers are valid only during the call.
   */
  onSlow(
    call: UnaryCall,
    request: Buffer,
    tookMs: number,
    response: Uint8Array | undefined,
    error: string,
  ): void;
}

/** Traces calls of all kinds. */
export interface CallTracer {
  /**
   * Called when a call reaches its handler. `request` is its only request, or undefined for a
   * stream of requests. Returns undefined if the call is not traced.
   */
  begin(call: TracedCall, request: Buffer | undefined): CallSpan | undefined;
}

export type TracedCall = Pick<UnaryCall, "metadata" | "path" | "peer" | "caller" | "data">;

export interface CallSpan {
  end(code: Code): void;
}

export interface GrpcServerOptions extends Http2Options, KeepaliveOptions, MessageOptions {
  /** Announced to clients unless it is 2^32-1. More streams are rejected with REFUSED_STREAM. */
  readonly maxConcurrentStreams: number;
  /**
   * Pings that come sooner than this count against the client. The third ends the connection with
   * `too_many_pings`.
   */
  readonly keepaliveMinTimeMs: number;
  /** Time limit for the client's SETTINGS. */
  readonly handshakeTimeoutMs: number;
  /** `StreamCall.send` returns false above this. */
  readonly streamHighWaterBytes: number;
  /**
   * Per-connection limit on responses blocked by flow control. Above it, requests wait.
   */
  readonly connectionQueueBytesMax: number;
  readonly slowCallMonitor?: SlowCallMonitor | undefined;
  readonly tracer?: CallTracer | undefined;
  /** Whether the head of a call proves that its client may use the service. Default: no. */
  readonly isAuthenticated?: ((peer: Peer, metadata: Metadata) => boolean) | undefined;
  /** Ends a call of an anonymous connection for which there is no memory. Default: Unavailable. */
  readonly anonymousStatus?: { readonly code: Code; readonly message: string } | undefined;
  /**
   * Called at the end of every turn in which something arrived or a handler responded, before the
   * output leaves.
   */
  readonly onTurnEnd?: (() => void) | undefined;
}
