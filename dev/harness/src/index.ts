/** Runs real etcd processes, ours or upstream's, for tests and tools. Start at `Member`. */

export * from "./certificate-directory.ts";
export * from "./cluster.ts";
export * from "./command.ts";
export * from "./faulty-proxy.ts";
export * from "./grpc-session.ts";
export * from "./member.ts";
export * from "./metrics.ts";
export * from "./name-server.ts";
export * from "./polling.ts";
export * from "./programs.ts";
export * as protobuf from "./protobuf.ts";
export * from "./s3-server.ts";
export * from "./sandbox.ts";
export * from "./scratch.ts";
export * from "./server-process.ts";
