/** Runs real etcd processes, ours or upstream's, for tests and tools. Start at `Member`. */

export * from "./certificate-directory.ts";
export * from "./cluster.ts";
export * from "./command.ts";
export * from "./faulty-proxy.ts";
export * from "./member.ts";
export * from "./programs.ts";
export * from "./s3-server.ts";
export * from "./server-process.ts";
