/**
 * The gateway's limits for clients. The sizes follow from the largest message that the server
 * accepts (`--max-request-bytes` plus 512 KiB).
 */

/** How deep objects and lists can be nested. Permanent: it is upstream's limit. */
export const JSON_DEPTH_MAX = 10_000;
/** How long a number can be. Parsing millions of digits takes seconds. */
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
