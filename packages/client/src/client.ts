/** The low-level client over gRPC with clientv3's defaults, for etcdctl and the other programs. */

import { channelTo, type Transport } from "./endpoint.ts";
import { RpcClient, type RpcClientOptions } from "./rpc/rpc-client.ts";

export interface ClientOptions extends Omit<RpcClientOptions, "channel"> {
  readonly transport?: Transport;
}

export class Client extends RpcClient {
  constructor(options: ClientOptions) {
    super({ ...options, channel: (endpoint) => channelTo(endpoint, options.transport) });
  }
}
