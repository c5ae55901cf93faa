/** The limits of the gRPC proxy. Those of the gRPC engine and the memory budget apply too. */

import type { Limit } from "@etcd-ts/base";

export const METADATA_BYTES: Limit = {
  name: "headers of one call",
  value: 64 * 1024,
  unit: "bytes",
  reason: "a member would close the connection that all clients share",
  whenFull: "the call is reset",
};

export const CACHE_ENTRIES: Limit = {
  name: "cached responses",
  value: 2048,
  unit: "count",
  reason: "each write is compared with the cached ranges",
  whenFull: "other reads are forwarded until the cache expires, within a second",
};

export const CACHE_BYTES: Limit = {
  ...CACHE_ENTRIES,
  name: "size of the cache",
  value: 64 * 1024 * 1024,
  unit: "bytes",
  reason: "one response can be as large as the database",
};

export const CACHED_REQUEST_BYTES: Limit = {
  name: "size of a request whose response is cached",
  value: 1024,
  unit: "bytes",
  reason: "lookups and writes compare the cached keys",
  whenFull: "the read is forwarded",
};

export const WATCH_BACKLOG_BYTES: Limit = {
  name: "events that wait for a blocked watch stream",
  value: 1024 * 1024,
  unit: "bytes",
  reason: "a shared watch cannot wait for its slowest client",
  whenFull: "its watchers pause, and later resume from the member's history",
};

export const STREAM_KEEP_ALIVES: Limit = {
  name: "pending keep-alives of a stream",
  value: 128,
  unit: "requests",
  reason: "clients can send faster than members renew",
  whenFull: "the stream is not read",
};

export const KEEP_ALIVES: Limit = {
  name: "pending keep-alives of all streams",
  value: 50_000,
  unit: "requests",
  reason: "a shared renewal outlives a canceled stream",
  whenFull: "the stream ends with Unavailable",
};

export const PROXY_LIMITS = [
  METADATA_BYTES,
  CACHE_ENTRIES,
  CACHE_BYTES,
  CACHED_REQUEST_BYTES,
  WATCH_BACKLOG_BYTES,
  STREAM_KEEP_ALIVES,
  KEEP_ALIVES,
];
