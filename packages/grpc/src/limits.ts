/**
 * Limits on what peers can make the engine do. Some are defaults of options, which the host can
 * change (`server/types.ts`).
 */

/** The headers of a call are buffered, and HPACK can expand them greatly. */
export const HEADER_LIST_BYTES = 1_048_576;

/** A client fills the receive window of its connection, whether or not the server keeps up. */
export const UNREAD_REQUEST_BYTES = 4_194_304;

/**
 * A client can request large responses and never read them. Its requests wait while flow control
 * blocks this much on its connection.
 */
export const QUEUED_RESPONSE_BYTES = 16_777_216;

/**
 * A turn handles this many frames of a connection, and writes as many DATA frames to it, so that it
 * cannot delay the others. Long header lists, gzip and many messages in a frame count as many
 * frames.
 */
export const TURN_WORK = 1024;

/**
 * A turn spends this long on input beyond 64 frames per connection. Otherwise a few connections
 * that send without pause would keep the others waiting.
 */
export const TURN_INPUT_MS = 5;

/**
 * A turn spends this long on all input of authenticated connections, since thousands of them can
 * each complete a costly request at the same moment.
 */
export const TURN_INPUT_MS_MAX = 20;

/** A connection collects this much output in a turn, since others wait while it is copied. */
export const TURN_BYTES_MAX = 524_288;

/**
 * While turns are long, a connection whose peer keeps up may collect this much for each millisecond
 * of a turn. Otherwise its watches would get slower the more is written.
 */
export const LONG_TURN_BYTES_PER_MS = 262_144;
export const LONG_TURN_BYTES_MAX = 4 * 1_048_576;

/** A turn spends this long on the output of all connections beyond 64 KiB each. */
export const TURN_OUTPUT_MS = 3;

/**
 * Pings, settings and rejected requests get responses regardless of flow control, so a connection
 * with this much unread output is not read.
 */
export const UNREAD_OUTPUT_BYTES = 1_048_576;

/**
 * Control frames and empty frames are cheap to send but take time to process. A burst may have
 * three for each call that a connection can have open.
 */
export const IDLE_FRAMES = 100_000;

/** The allowance of such frames refills at this rate. Responses increase it too. */
export const IDLE_FRAMES_PER_SECOND = 1000;

/**
 * A call that violates the protocol is wasted work, so the server resets at most this many in a
 * burst. Calls that the client cancels do not count.
 */
export const RESETS = 10_000;

/** The allowance of resets refills at this rate. */
export const RESETS_PER_SECOND = 1000;

/** A client must wait this long between two pings, unless it has got a response. */
export const PING_PAUSE_MS = 5000;

/**
 * A connection may have this many open calls. Upstream sets no limit, but all calls end at once
 * when their connection does.
 */
export const STREAMS = 32_768;

/** A client gets half a second to end its side of a completed call, which takes memory. */
export const LINGERING_STREAMS = 256;

/** This many reset streams are remembered, since their frames in flight are not errors. */
export const CUT_STREAMS = 1024;

/**
 * A turn compresses this much, since one write can cause responses to thousands of watchers. Each
 * response counts as at least 2 KiB.
 */
export const TURN_GZIP_BYTES = 524_288;

/** A larger message is sent uncompressed, since other clients wait during the compression. */
export const GZIP_MESSAGE_BYTES = 262_144;
