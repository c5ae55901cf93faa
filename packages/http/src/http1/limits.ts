/**
 * Limits on what a client can make an HTTP/1.x connection hold, read or wait for. Limits that
 * normal clients can reach are upstream's. Each entry says what happens beyond it.
 */

import type { Limit } from "@etcd-ts/base";

export const HEAD_BYTES: Limit = {
  name: "head of an HTTP/1 request",
  value: 1024 * 1024 + 4096,
  unit: "bytes",
  reason: "the head is buffered until it is complete",
  whenFull: "431, and the connection ends",
};

export const HEAD_FIELDS: Limit = {
  name: "header fields of an HTTP/1 request",
  value: 1000,
  unit: "count",
  reason: "small fields cost far more time and memory than their bytes",
  whenFull: "431, and the connection ends",
};

export const HEAD_TIMEOUT: Limit = {
  name: "time for the head of an HTTP/1 request",
  value: 300_000,
  unit: "ms",
  reason: "incomplete requests hold connections",
  whenFull: "the connection ends",
};

export const CHUNK_LINE_BYTES: Limit = {
  name: "chunk size line",
  value: 4096,
  unit: "bytes",
  reason: "chunk extensions are unbounded and unused",
  whenFull: "the request is malformed, and the connection ends",
};

export const CHUNK_OVERHEAD_BYTES: Limit = {
  name: "chunk framing overhead",
  value: 16 * 1024,
  unit: "bytes",
  reason: "framing without data wastes CPU time",
  whenFull: "the request is malformed, and the connection ends",
};

export const TRAILER_BYTES: Limit = {
  name: "trailers of a chunked request",
  value: 4096,
  unit: "bytes",
  reason: "trailers are buffered and unused",
  whenFull: "the request is malformed, and the connection ends",
};

export const READ_AHEAD_BYTES: Limit = {
  name: "buffered pipelined requests",
  value: 64 * 1024,
  unit: "bytes",
  reason: "a client could send requests without reading responses",
  whenFull: "the socket is not read until the response is sent",
};

export const TURN_SHARE: Limit = {
  name: "time per turn for the input of an HTTP/1 connection",
  value: 1,
  unit: "ms",
  reason: "parsing megabytes of JSON would delay other clients",
  whenFull: "the rest waits for the next turn",
};

export const UNREAD_BODY_BYTES: Limit = {
  name: "unread remainder of a request body",
  value: 256 * 1024,
  unit: "bytes",
  reason: "it is read only so that the connection can serve another request",
  whenFull: "the connection ends after the response",
};

export const HALF_CLOSED_TIMEOUT: Limit = {
  name: "idle time of a half-closed connection",
  value: 10_000,
  unit: "ms",
  reason: "a half-close looks the same as a disconnect",
  whenFull: "the client counts as disconnected: its watch or its place in the queue for a lock ends",
};

export const LINGER_TIMEOUT: Limit = {
  name: "time to read the last response of an HTTP/1 connection",
  value: 1000,
  unit: "ms",
  reason: "closing while the client still sends would discard the response",
  whenFull: "the connection is closed",
};

export const HTTP1_LIMITS: readonly Limit[] = [
  HEAD_BYTES,
  HEAD_FIELDS,
  HEAD_TIMEOUT,
  CHUNK_LINE_BYTES,
  CHUNK_OVERHEAD_BYTES,
  TRAILER_BYTES,
  READ_AHEAD_BYTES,
  TURN_SHARE,
  UNREAD_BODY_BYTES,
  HALF_CLOSED_TIMEOUT,
  LINGER_TIMEOUT,
];
