/**
 * An HTTP request and its response, over HTTP/1.x (`http1-exchange.ts`) or over HTTP/2 with the
 * gRPC engine (`http2-exchange.ts`). Handlers only use this interface, so one set of routes serves
 * every port.
 *
 * A response is either sent at once (`respond`), or begun and written in chunks (`begin`, `write`,
 * `end`), but never both. If the client is gone, responding does nothing. A response can begin
 * before the body has ended. It is then sent at once over HTTP/2 and after `Expect: 100-continue`.
 * Otherwise it is sent when the body ends, since HTTP/1.1 clients read only after they have sent
 * everything.
 */

import type { ByteAccount } from "@etcd-ts/base";
import type { Peer } from "@etcd-ts/grpc";
import type { DirectBody } from "./http1/direct-body.ts";
import type { TakenSocket } from "./http1/served-request.ts";

/** Names and values in any order. They are sorted by name when they are sent. */
export type HeaderFields = readonly (readonly [string, string])[];

/** Receives a request's body in chunks. */
export interface BodyListener {
  /** The bytes never change. Keeping them keeps their whole chunk in memory. */
  onData(bytes: Buffer): void;
  onEnd(): void;
  /** The body was cut off or is malformed. No more data follows. `reason` is for the client. */
  onBroken(reason: string): void;
}

/**
 * Gets a whole body, or undefined if it is longer than allowed. `broken` is the reason as in
 * `BodyListener`.
 */
export type BodyReceiver = (body: Buffer | undefined, broken?: string) => void;

export interface Exchange {
  readonly method: string;
  /** Path and query as they were sent. */
  readonly target: string;
  /**
   * The name that the client uses for this server: the `Host` header, or `:authority` in HTTP/2.
   */
  readonly host: string;
  readonly tls: boolean;
  readonly peer: Peer;
  /** Returns the first value. `name` must be in lower case. */
  header(name: string): string | undefined;
  /** All header fields as name, value, name, value. Names are as they were sent. */
  readonly fields: readonly string[];
  /** Added to the headers of every response. */
  readonly extraHeaders: [string, string][];
  /** Called when the client has left before the end of the response. Set by the handler. */
  onDisconnect: () => void;
  /**
   * Called when the client accepts more data after a `write` that returned false, and possibly each
   * time that the queue becomes shorter. Set by the handler.
   */
  onDrain: () => void;
  readonly gone: boolean;
  /** An HTTP/1 client has closed its sending side. It has left, or it still waits for the response. */
  readonly isHalfClosed?: boolean;
  /**
   * Set by a handler whose response continues until the client leaves. A stop does not wait for
   * such a response, but ends it.
   */
  openEnded: boolean;
  /** How much of the written data is still in this process, as far as it is known. */
  readonly queuedBytes: number;
  /**
   * The memory account of the connection. The transport counts its queues and collected data, and
   * handlers count what they keep.
   */
  readonly account: ByteAccount;
  /** For handlers that read the body in chunks. Must be called once, before the handler returns. */
  receiveBody(listener: BodyListener): void;
  /** Stops the body until `resumeBody`. The client gets no more window meanwhile. */
  pauseBody(): void;
  resumeBody(): void;
  /** Collects the body. `then` is not called if the client leaves before the end. */
  readBody(bytesMax: number, then: BodyReceiver): void;
  respond(status: number, headers: HeaderFields, body: string | Uint8Array): void;
  begin(status: number, headers: HeaderFields): void;
  /** Returns false if the queue is full. Over HTTP/1.1, each call makes one chunk. */
  write(chunk: string | Uint8Array): boolean;
  end(): void;
  /** After `begin`: a cheaper replacement for `write`, if the body is chunked over HTTP/1.1. */
  directBody?(): DirectBody | undefined;
  /**
   * Continues the connection with another protocol, instead of a response. Undefined if the
   * connection does not allow it.
   */
  readonly hijack: (() => TakenSocket) | undefined;
}

export type Handler = (exchange: Exchange, url: RequestUrl) => void;

/** The parsed target of a request. */
export interface RequestUrl {
  /** With percent escapes decoded. */
  readonly path: string;
  readonly query: URLSearchParams;
}

export const PLAIN_TEXT: readonly [string, string] = ["Content-Type", "text/plain; charset=utf-8"];
export const NO_SNIFF: readonly [string, string] = ["X-Content-Type-Options", "nosniff"];
export const JSON_TYPE: readonly [string, string] = ["Content-Type", "application/json"];

/** Responds with an error as plain text. */
export function respondWithError(exchange: Exchange, status: number, text: string): void {
  exchange.respond(status, [PLAIN_TEXT, NO_SNIFF], `${text}\n`);
}

/** Rejects all methods but GET. All client endpoints except for metrics do this. */
export function onlyGet(handler: Handler): Handler {
  return only("GET", handler);
}

export function only(method: "GET" | "POST", handler: Handler): Handler {
  return (exchange, url) => {
    if (exchange.method === method) return handler(exchange, url);
    exchange.extraHeaders.push(["Allow", method]);
    respondWithError(exchange, 405, "Method Not Allowed");
  };
}

/** Sorts the header fields by name, the order in which they are sent. */
export function sortedFields(extra: HeaderFields, own: HeaderFields): (readonly [string, string])[] {
  return [...extra, ...own].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
}
