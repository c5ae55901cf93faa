/**
 * The gateway's limits for clients. The sizes follow from the largest message that the server
 * accepts (`--max-request-bytes` plus 512 KiB).
 */

import type { Limit } from "@etcd-ts/base";

/** How deep objects and lists can be nested. Permanent: it is upstream's limit. */
export const JSON_DEPTH_MAX = 10_000;
/** How long a number can be. */
export const NUMBER_CHARACTERS_MAX = 1000;
/** How much of a token an error message quotes. */
export const QUOTED_BYTES_MAX = 1000;
/** Size of the JSON of one request, as a multiple of the largest message. */
export const JSON_BYTES_FACTOR = 32;
/**
 * How much of one token is kept, as a multiple of the largest message. This is enough for base64 in
 * which every character is escaped.
 */
export const TOKEN_BYTES_FACTOR = 4;

/** JSON is printed and written in chunks of about this length. A multiple of 4. */
export const CHUNK_CHARACTERS = 65_536;
/**
 * A line of a stream is sent as one chunk, because some clients parse each chunk as a line. Longer
 * lines need several.
 */
export const LINE_CHARACTERS_MAX = 8 * 1024 * 1024;

/**
 * How many steps all long responses and request sequences can do before the event loop continues.
 */
export const STEPS_PER_TURN = 8;
/** How many requests one step of a sequence reads at most, and how many bytes. */
export const REQUESTS_PER_STEP = 64;
export const READ_BYTES_PER_STEP = 8192;

/** If more than this is queued for a WebSocket, further lines wait. */
export const SOCKET_QUEUE_BYTES = 65_536;
/** How many frames, and fragments of frames, one WebSocket message can have. */
export const SOCKET_PARTS_MAX = 16_384;
/** With a larger message limit, one part per this many bytes: less than a TCP segment. */
export const SOCKET_PART_BYTES = 512;

/** With the default of `--max-request-bytes`. */
const MESSAGE_BYTES = 2 * 1024 * 1024;

export const GATEWAY_LIMITS: readonly Limit[] = [
  {
    name: "levels of JSON in a gateway request",
    value: JSON_DEPTH_MAX,
    unit: "levels",
    reason: "each level takes memory until it ends",
    whenFull: "400, as in upstream etcd",
  },
  {
    name: "characters of a number in a gateway request",
    value: NUMBER_CHARACTERS_MAX,
    unit: "count",
    reason: "parsing millions of digits takes seconds, and no field has more than 20",
    whenFull: "400, invalid value",
  },
  {
    name: "JSON of one gateway request",
    value: MESSAGE_BYTES * JSON_BYTES_FACTOR,
    unit: "bytes",
    reason: "white space and unknown fields could extend a request indefinitely",
    whenFull: "429; a WebSocket is closed",
    flag: "--max-request-bytes",
  },
  {
    name: "one message over a gateway WebSocket",
    value: MESSAGE_BYTES * TOKEN_BYTES_FACTOR,
    unit: "bytes",
    reason: "a message is buffered until it is complete",
    whenFull: "the WebSocket is closed, code 1009",
    flag: "--max-request-bytes",
  },
  {
    name: "frames of one message over a gateway WebSocket",
    value: SOCKET_PARTS_MAX,
    unit: "count",
    reason: "each frame costs memory, even an empty one",
    whenFull: "the WebSocket is closed, code 1008",
    flag: "--max-request-bytes",
  },
];
