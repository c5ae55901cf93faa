/** The published entry point for browsers: the JSON gateway over `fetch`, and no Node built-in. */

import {
  COMMON_RULES,
  type CommonOptions,
  createEtcd,
  type Etcd,
  endpointList,
  verifyConnection,
} from "./etcd.ts";
import { gateway, pageOrigin } from "./gateway/gateway-channel.ts";
import { checkOptions } from "./runtime/arguments.ts";

export * from "./api.ts";
export type { CommonOptions as ConnectOptions } from "./etcd.ts";

/** Creates a client, logs in, and waits until a member responds. */
export async function connect(options: CommonOptions = {}): Promise<Etcd> {
  return await verifyConnection(createClient(options));
}

/** Creates a client without contacting the cluster. */
export function createClient(options: CommonOptions = {}): Etcd {
  const { endpoints = pageOrigin() ?? "127.0.0.1:2379" } = checkOptions(options, COMMON_RULES);
  return createEtcd(options, endpointList(endpoints), gateway());
}
