/**
 * The client library. Start at `connect`. `node.ts`, `browser.ts` and `raw.ts` are published;
 * this file adds the protocol-level layer, for the programs of this repository.
 */

export type { ConnectionChange } from "@etcd-ts/grpc";
export { Client, type ClientOptions } from "./client.ts";
export { WaitQueue } from "./concurrency/wait-queue.ts";
export { createInterceptedClient } from "./connect.ts";
export { splitEndpoint, type Transport } from "./endpoint.ts";
export { createHttpGet, type HttpGet } from "./http-get.ts";
export { prefixEnd, ZERO } from "./kv/keyspace.ts";
export { type KeepAlive, keepGranted } from "./lease/keep-alive.ts";
export * from "./node.ts";
export * from "./raw.ts";
export { syncEndpoints } from "./rpc/endpoint-sync.ts";
export { MOVED } from "./rpc/link.ts";
export { rawApi } from "./rpc/raw-api.ts";
export { errorText, isUnsent } from "./rpc/request-error.ts";
export { callKind, isMemberFault, isRead, isTransient } from "./rpc/retry-policy.ts";
export { RpcClient } from "./rpc/rpc-client.ts";
export { backoffMs, nowMs, onAbort, sleep, startTimer } from "./runtime/timers.ts";
export { NO_WATCH_ID, ResumableWatch } from "./watch/resumable-watch.ts";
