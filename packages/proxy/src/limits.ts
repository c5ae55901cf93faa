/** The limits of the gRPC proxy. Those of the gRPC engine and the memory budget apply too. */

/** With larger headers, a member would close the connection that all clients share. */
export const METADATA_BYTES = 64 * 1024;

/** Each write is compared with all cached ranges. */
export const CACHE_ENTRIES = 2048;

/** One cached response could be as large as the database. */
export const CACHE_BYTES = 64 * 1024 * 1024;

/** A larger request is not cached, since lookups and writes compare the cached keys. */
export const CACHED_REQUEST_BYTES = 1024;

/**
 * A shared watch cannot wait for its slowest client. With this backlog, the watchers of a stream
 * pause, and later resume from the member's history.
 */
export const WATCH_BACKLOG_BYTES = 1024 * 1024;

/** A stream with this many pending keep-alives is not read, since members may renew slowly. */
export const STREAM_KEEP_ALIVES = 128;

/** All streams together have a limit too, since a shared renewal outlives a canceled stream. */
export const KEEP_ALIVES = 50_000;
