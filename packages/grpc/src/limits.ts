/**
 * Limits on what peers can make the engine do. Some are defaults of options, which the host can
 * change (`server/types.ts`).
 */

import type { Limit } from "@etcd-ts/base";

export const HEADER_LIST_BYTES: Limit = {
  name: "headers of one call",
  value: 1_048_576,
  unit: "bytes",
  reason: "They are held until they are whole. A few bytes can stand for many.",
  whenFull: "the call is reset; four times as many end the connection with ENHANCE_YOUR_CALM",
};

export const UNREAD_REQUEST_BYTES: Limit = {
  name: "data of a connection on its way to the server",
  value: 4_194_304,
  unit: "bytes",
  reason: "Clients send as much as their window allows, whether it can be handled or not.",
  whenFull: "the client has to wait for more window",
};

export const QUEUED_RESPONSE_BYTES: Limit = {
  name: "responses of a connection that wait for its client's windows",
  value: 16_777_216,
  unit: "bytes",
  reason: "A client can request large responses and never read them.",
  whenFull: "its further requests wait",
};

export const TURN_WORK: Limit = {
  name: "frames of a connection handled in a turn, and DATA frames written to it",
  value: 1024,
  unit: "count",
  reason:
    "One connection that is full of requests keeps the others waiting. Long header lists, gzip and many messages in a frame count as many frames.",
  whenFull: "the rest waits for the next turn, and the socket is not read",
};

export const TURN_INPUT_TIME: Limit = {
  name: "time of a turn in which connections have more than 64 frames handled",
  value: 5,
  unit: "ms",
  reason: "A few connections that send without pause keep the others waiting.",
  whenFull: "the rest waits for the next turn, and those that have waited longest go first",
};

export const TURN_OUTPUT: Limit = {
  name: "responses of a connection written in a turn",
  value: 524_288,
  unit: "bytes",
  reason: "Large responses are copied while other clients wait.",
  whenFull: "responses wait for the next turn, and so do the requests behind them",
};

export const TURN_OUTPUT_TIME: Limit = {
  name: "time of a turn in which connections have more than 64 KiB written",
  value: 3,
  unit: "ms",
  reason: "Large responses to many connections keep other clients waiting.",
  whenFull: "the rest waits for the next turn, and those that have waited longest go first",
};

export const UNREAD_OUTPUT: Limit = {
  name: "output of a connection that its client does not take",
  value: 1_048_576,
  unit: "bytes",
  reason: "Pings, settings and rejected requests get responses regardless of flow control.",
  whenFull: "the client is not read until it reads",
};

export const IDLE_FRAMES: Limit = {
  name: "burst of control and empty frames",
  value: 100_000, // Three for each call that a connection can have open.
  unit: "count",
  reason:
    "PING, SETTINGS, PRIORITY, WINDOW_UPDATE and empty frames cost little to send and are work for nothing. All count alike.",
  whenFull: "the connection ends with ENHANCE_YOUR_CALM, too_many_idle_frames",
};

export const IDLE_FRAMES_PER_SECOND: Limit = {
  name: "sustained rate of control and empty frames",
  value: 1000,
  unit: "count/s",
  reason: "As above. What is sent to a client earns it more of them.",
  whenFull: "as above",
};

export const RESETS: Limit = {
  name: "calls reset by the server at once",
  value: 10_000,
  unit: "count",
  reason: "A call that violates the protocol is wasted work. Calls that the client cancels do not count.",
  whenFull: "the connection ends with ENHANCE_YOUR_CALM, too_many_resets",
};

export const RESETS_PER_SECOND: Limit = {
  name: "calls reset by the server, in the long run",
  value: 1000,
  unit: "count/s",
  reason: "As above.",
  whenFull: "as above",
};

export const PING_PAUSE: Limit = {
  name: "time between two pings of a client",
  value: 5000,
  unit: "ms",
  reason: "Clients that ping often keep the server and the network awake. Responses in between excuse them.",
  whenFull: "the third that comes too soon ends the connection with ENHANCE_YOUR_CALM, too_many_pings",
  flag: "--grpc-keepalive-min-time",
};

export const STREAMS: Limit = {
  name: "open calls of a connection",
  value: 32_768,
  unit: "count",
  reason: "Upstream sets no limit. All calls end at once when their connection does.",
  whenFull: "the call is rejected with REFUSED_STREAM, which clients try again",
  flag: "--max-concurrent-streams",
};

export const LINGERING_STREAMS: Limit = {
  name: "completed calls whose client has not ended its side",
  value: 256,
  unit: "count",
  reason: "A client gets half a second for it, and each such call takes memory.",
  whenFull: "they are ended with RST_STREAM, NO_ERROR",
};

export const CUT_STREAMS: Limit = {
  name: "calls that were reset and are remembered",
  value: 1024,
  unit: "count",
  reason: "Frames that were on their way then are no fault of the client.",
  whenFull: "the oldest are forgotten, and a late frame of theirs causes RST_STREAM",
};

export const GZIP_MESSAGE: Limit = {
  name: "size of a message that is compressed",
  value: 262_144,
  unit: "bytes",
  reason: "Compression happens while other clients wait.",
  whenFull: "the message leaves uncompressed, which gRPC allows for each",
};

export const GRPC_LIMITS: readonly Limit[] = [
  HEADER_LIST_BYTES,
  UNREAD_REQUEST_BYTES,
  TURN_WORK,
  TURN_INPUT_TIME,
  TURN_OUTPUT,
  TURN_OUTPUT_TIME,
  UNREAD_OUTPUT,
  QUEUED_RESPONSE_BYTES,
  IDLE_FRAMES,
  IDLE_FRAMES_PER_SECOND,
  RESETS,
  RESETS_PER_SECOND,
  PING_PAUSE,
  STREAMS,
  LINGERING_STREAMS,
  CUT_STREAMS,
  GZIP_MESSAGE,
];
