/**
 * Limits on what a client can make an HTTP/1.x connection hold, read or wait for. Limits that
 * normal clients can reach are upstream's. Each entry says what happens beyond it.
 */

import type { Limit } from "@etcd-ts/base";

export const HEAD_BYTES: Limit = {
  name: "head of an HTTP/1 request",
  value: 1024 * 1024 + 4096,
  unit: "bytes",
  reason: "a head is held until it is whole",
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
  reason: "heads that never end would hold their connections for ever",
  whenFull: "the connection ends",
};

export const CHUNK_LINE_BYTES: Limit = {
  name: "line with a chunk's size",
  value: 4096,
  unit: "bytes",
  reason: "extensions of chunks can be of any length, and nobody reads them",
  whenFull: "the request is malformed, and the connection ends",
};

export const CHUNK_OVERHEAD_BYTES: Limit = {
  name: "framing of chunks beyond what their data justifies",
  value: 16 * 1024,
  unit: "bytes",
  reason: "much to read could bring nothing",
  whenFull: "the request is malformed, and the connection ends",
};

export const TRAILER_BYTES: Limit = {
  name: "trailers of a chunked request",
  value: 4096,
  unit: "bytes",
  reason: "they are held until they are whole, and nobody reads them",
  whenFull: "the request is malformed, and the connection ends",
};

export const READ_AHEAD_BYTES: Limit = {
  name: "bytes read behind a request that is being served",
  value: 64 * 1024,
  unit: "bytes",
  reason: "a client could send requests without taking responses",
  whenFull: "the socket is not read until the response has left",
};

export const TURN_SHARE: Limit = {
  name: "time at once for the input of an HTTP/1 connection",
  value: 1,
  unit: "ms",
  reason: "a socket has up to 2 MiB at once, and JSON of that size keeps everybody waiting",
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
  name: "time without a byte for a client that has closed its sending side",
  value: 10_000,
  unit: "ms",
  reason: "such a client may wait for its response, or be gone; requests end by themselves before that",
  whenFull: "the client is taken to be gone: its watch or its place in the queue for a lock ends",
};

export const LINGER_TIMEOUT: Limit = {
  name: "time to read the last response of an HTTP/1 connection",
  value: 1000,
  unit: "ms",
  reason: "closing while the client still sends would discard the response",
  whenFull: "the connection is cut off",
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
