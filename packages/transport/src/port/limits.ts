/** Limits of a port on connections that have not authenticated yet. */

/** A turn accepts this many connections, since a burst would delay existing clients. */
export const ACCEPTED_AT_ONCE = 8;

/** An incomplete TLS handshake holds resources. */
export const HANDSHAKE_TIMEOUT_MS = 10_000;

/** Hundreds of handshakes or requests at once would delay heartbeats and other clients. */
export const ANONYMOUS_MS_PER_TURN = 10;

/** Input can arrive on all anonymous connections at once, and each takes two file descriptors. */
export const ANONYMOUS_CONNECTIONS = 8192;
