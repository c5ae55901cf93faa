/** The clients that a server or a cluster has created, and closes with itself. */

import { type ConnectOptions, createClient, type Etcd } from "@etcd-ts/client/node";

export class OwnedClients {
  private readonly clients: Etcd[] = [];
  private isClosed = false;

  create(endpoints: readonly string[], options: ConnectOptions | undefined): Etcd {
    if (this.isClosed) throw new Error("client() was called after close()");
    const client = createClient({ endpoints, ...options });
    this.clients.push(client);
    return client;
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all(this.clients.splice(0).map((client) => client.close()));
  }
}
