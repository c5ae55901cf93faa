/**
 * HTTP/2 and gRPC over `node:net` and `node:tls`. Knows nothing of etcd. Start at `server/types.ts`
 * or `client/grpc-channel.ts`; both sides share `http2/` and `message/`.
 */

export { Code } from "@etcd-ts/base";
export type { CallListener } from "./client/client-connection.ts";
export {
  CallError,
  type CallOptions,
  type ChannelOptions,
  type ConnectionChange,
  GrpcChannel,
  type PendingCall,
} from "./client/grpc-channel.ts";
export { LocalChannel } from "./client/local-channel.ts";
export type { CallStatus } from "./client/response-head.ts";
export { HpackDecoder } from "./http2/hpack-decoder.ts";
export { timeoutToMs } from "./message/timeout.ts";
export { DEFAULT_SERVER_OPTIONS, GrpcServer, SocketPeer } from "./server/grpc-server.ts";
export * from "./server/local-call.ts";
export { ResponsePipe } from "./server/response-pipe.ts";
export { Router, type RouterOptions, type UnaryCancelHandler } from "./server/router.ts";
export * from "./server/types.ts";
