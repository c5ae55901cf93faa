/**
 * Limits on what a client can make an HTTP/1.x connection hold, read or wait for. Limits that
 * normal clients can reach are upstream's.
 */

/** The head of a request is buffered until it is complete. */
export const HEAD_BYTES = 1024 * 1024 + 4096;

/** Small header fields cost far more time and memory than their bytes. */
export const HEAD_FIELDS = 1000;

/** A request with an incomplete head holds its connection. */
export const HEAD_TIMEOUT_MS = 300_000;

/** The line with a chunk's size can have extensions, which are unbounded and unused. */
export const CHUNK_LINE_BYTES = 4096;

/** Chunk framing without data wastes CPU time. */
export const CHUNK_OVERHEAD_BYTES = 16 * 1024;

/** The trailers of a chunked request are buffered and unused. */
export const TRAILER_BYTES = 4096;

/** A client could pipeline requests without reading the responses. */
export const READ_AHEAD_BYTES = 64 * 1024;

/** A turn spends this long on a connection's input, since megabytes of JSON would delay others. */
export const TURN_SHARE_MS = 1;

/** The unused rest of a body is read only so that the connection can serve another request. */
export const UNREAD_BODY_BYTES = 256 * 1024;

/**
 * A half-close looks like a disconnect. A client that only half-closes does so directly after its
 * request. One that closes later, before any response, has given up.
 */
export const HALF_CLOSE_DELAY_MS_MAX = 100;

/** A half-close counts as a disconnect after this much idle time. */
export const HALF_CLOSED_TIMEOUT_MS = 10_000;

/**
 * A client gets this long to read the last response. Closing while it still sends would discard
 * that response.
 */
export const LINGER_TIMEOUT_MS = 1000;
