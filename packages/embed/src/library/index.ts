/// <reference types="node" preserve="true" />
/// <reference lib="esnext.disposable" preserve="true" />
/** The published entry point `etcd-ts`: the embedded server and the client. */

export * from "@etcd-ts/client/node";
export { type EtcdCluster, startCluster } from "./cluster.ts";
export type {
  ClientOptions,
  ClusterOptions,
  LogEntry,
  ServerFlags,
  ServerOptions,
  StartOptions,
} from "./options.ts";
export { type EtcdServer, startEtcd } from "./server.ts";
