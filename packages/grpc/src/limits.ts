/**
 * Limits on what peers can make the engine do. Some are defaults of options, which the host can
 * change (`server/types.ts`).
 */

import type { Limit } from "@etcd-ts/base";

export const HEADER_LIST_BYTES: Limit = {
  name: "headers of one call",
  value: 1_048_576,
  unit: "bytes",
  reason: "Headers are buffered, and HPACK can expand them greatly.",
  whenFull: "the call is reset; four times as many end the connection with ENHANCE_YOUR_CALM",
};

export const UNREAD_REQUEST_BYTES: Limit = {
  name: "receive window of a connection",
  value: 4_194_304,
  unit: "bytes",
  reason: "Clients send as much as their window allows, whether it can be handled or not.",
  whenFull: "the client has to wait for more window",
};

export const QUEUED_RESPONSE_BYTES: Limit = {
  name: "responses blocked by flow control, per connection",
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
    "A busy connection would delay the others. Long header lists, gzip and many messages in a frame count as many frames.",
  whenFull: "the rest waits for the next turn, and the socket is not read",
};

export const TURN_INPUT_TIME: Limit = {
  name: "time per turn for input beyond 64 frames per connection",
  value: 5,
  unit: "ms",
  reason: "A few connections that send without pause keep the others waiting.",
  whenFull: "the rest waits for the next turn, and those that have waited longest go first",
};

export const TURN_INPUT_TIME_MAX: Limit = {
  name: "time per turn for all input of authenticated connections",
  value: 20,
  unit: "ms",
  reason: "Thousands of connections can each complete a costly request at the same moment.",
  whenFull: "as above",
};

export const TURN_OUTPUT: Limit = {
  name: "responses of a connection written in a turn",
  value: 524_288,
  unit: "bytes",
  reason: "Large responses are copied while other clients wait.",
  whenFull: "responses wait for the next turn, and so do the requests behind them",
};

export const TURN_OUTPUT_TIME: Limit = {
  name: "time per turn for output beyond 64 KiB per connection",
  value: 3,
  unit: "ms",
  reason: "Large responses to many connections keep other clients waiting.",
  whenFull: "the rest waits for the next turn, and those that have waited longest go first",
};

export const UNREAD_OUTPUT: Limit = {
  name: "unread output of a connection",
  value: 1_048_576,
  unit: "bytes",
  reason: "Pings, settings and rejected requests get responses regardless of flow control.",
  whenFull: "the server stops reading from the connection",
};

export const IDLE_FRAMES: Limit = {
  name: "burst of control and empty frames",
  value: 100_000, // Three for each call that a connection can have open.
  unit: "count",
  reason:
    "PING, SETTINGS, PRIORITY, WINDOW_UPDATE and empty frames are cheap to send but take time to process.",
  whenFull: "the connection ends with ENHANCE_YOUR_CALM, too_many_idle_frames",
};

export const IDLE_FRAMES_PER_SECOND: Limit = {
  name: "sustained rate of control and empty frames",
  value: 1000,
  unit: "count/s",
  reason: "As above. Responses increase the allowance.",
  whenFull: "as above",
};

export const RESETS: Limit = {
  name: "burst of calls reset by the server",
  value: 10_000,
  unit: "count",
  reason: "A call that violates the protocol is wasted work. Calls that the client cancels do not count.",
  whenFull: "the connection ends with ENHANCE_YOUR_CALM, too_many_resets",
};

export const RESETS_PER_SECOND: Limit = {
  name: "sustained rate of calls reset by the server",
  value: 1000,
  unit: "count/s",
  reason: "As above.",
  whenFull: "as above",
};

export const PING_PAUSE: Limit = {
  name: "time between two pings of a client",
  value: 5000,
  unit: "ms",
  reason: "Frequent pings waste resources. A response resets the count.",
  whenFull: "the third early ping ends the connection with ENHANCE_YOUR_CALM, too_many_pings",
  flag: "--grpc-keepalive-min-time",
};

export const STREAMS: Limit = {
  name: "open calls of a connection",
  value: 32_768,
  unit: "count",
  reason: "Upstream sets no limit. All calls end at once when their connection does.",
  whenFull: "the call is rejected with REFUSED_STREAM, which clients retry",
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
  name: "recently reset streams",
  value: 1024,
  unit: "count",
  reason: "Frames in flight during a reset are not errors.",
  whenFull: "the oldest are forgotten, and a late frame of theirs causes RST_STREAM",
};

export const TURN_GZIP: Limit = {
  name: "responses that are compressed in a turn, each counted as at least 2 KiB",
  value: 524_288,
  unit: "bytes",
  reason: "One write can cause responses to thousands of watchers.",
  whenFull: "further responses are sent uncompressed",
};

export const GZIP_MESSAGE: Limit = {
  name: "size of a message that is compressed",
  value: 262_144,
  unit: "bytes",
  reason: "Compression happens while other clients wait.",
  whenFull: "the message is sent uncompressed",
};

export const GRPC_LIMITS: readonly Limit[] = [
  HEADER_LIST_BYTES,
  UNREAD_REQUEST_BYTES,
  TURN_WORK,
  TURN_INPUT_TIME,
  TURN_INPUT_TIME_MAX,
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
  TURN_GZIP,
];
