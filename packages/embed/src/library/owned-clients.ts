/** The clients that a server or a cluster has created, and closes with itself. */

import { type Channel, Code, createClient, type Etcd, onAbort } from "@etcd-ts/client";
import type { MemberThread } from "./member-thread.ts";
import { type ClientOptions, checkOptions, isObject } from "./options.ts";

interface Member {
  readonly endpoints: readonly string[];
  readonly isRunning: boolean;
  runningThread(): MemberThread;
}

export class OwnedClients {
  private readonly clients = new Set<Etcd>();
  private isClosed = false;

  create(members: readonly Member[], options: ClientOptions = {}): Etcd {
    if (this.isClosed) throw new Error("client() was called after close()");
    if (!isObject(options)) throw new TypeError("the options must be an object");
    const { inProcess, endpoints = members.flatMap((member) => member.endpoints), ...rest } = options;
    checkOptions({ inProcess }, ["inProcess"]);
    if (inProcess && rest.channel) throw new TypeError("inProcess cannot be combined with channel");
    const channel = inProcess ? (endpoint: string) => inProcessChannel(members, endpoint) : rest.channel;
    const client = createClient({ ...rest, endpoints, channel });
    this.clients.add(client);
    onAbort(client.keyspace.client.closed, () => this.clients.delete(client));
    return client;
  }

  /** Without `revokesLeases`, sessions end only locally, so nothing waits for a stopped member. */
  async close({ revokesLeases }: { readonly revokesLeases: boolean }): Promise<void> {
    this.isClosed = true;
    const closing = [...this.clients].map((client) => client.close());
    if (!revokesLeases) for (const { keyspace } of this.clients) keyspace.client.close();
    await Promise.all(closing);
  }
}

/** Follows the member across restarts. */
function inProcessChannel(members: readonly Member[], endpoint: string): Channel {
  const member = members.find(({ endpoints }) => endpoints.includes(endpoint));
  return {
    get isReady() {
      return member?.isRunning === true;
    },
    open(path, listener, options) {
      if (member?.isRunning) return member.runningThread().calls.open(path, listener, options);
      listener.onStatus(
        { code: Code.Unavailable, text: `no embedded member is running at ${endpoint}` },
        true,
      );
      return { send() {}, end() {}, stop() {}, pause() {}, resume() {} };
    },
    // The client has canceled its calls, and the channel holds nothing else.
    close() {},
  };
}
