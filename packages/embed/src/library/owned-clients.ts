/** The clients that a server or a cluster has created, and closes with itself. */

import { type Channel, Code, createInterceptedClient, type Etcd, onAbort } from "@etcd-ts/client";
import { ClientFaults } from "./client-faults.ts";
import type { MemberThread } from "./member-thread.ts";
import { type ClientOptions, checkOptions, isObject } from "./options.ts";

interface Member {
  readonly endpoints: readonly string[];
  readonly isRunning: boolean;
  runningThread(): MemberThread;
}

/** The open clients of all servers and clusters. A member's controls reach its cluster's too. */
const allClients = new Map<Etcd, ClientFaults>();

/** Throws a `TypeError` unless `client` is an open client of a server or cluster. */
export function faultsOf(client: Etcd): ClientFaults {
  const faults = allClients.get(client);
  if (faults === undefined) throw new TypeError("the client must come from client(), and be open");
  return faults;
}

/** Aborts the session with this lease. Sessions have random IDs, so no other cluster has it. */
export function reportExpiry(id: bigint): void {
  for (const [client, { isIsolated }] of allClients) if (!isIsolated) client.onLeaseEnded(id);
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
    const faults = new ClientFaults();
    // A test must reach the same member in every run.
    const { keepEndpointOrder = true } = rest;
    const client = createInterceptedClient({ ...rest, endpoints, keepEndpointOrder, channel }, (inner) =>
      faults.intercept(inner),
    );
    allClients.set(client, faults);
    this.clients.add(client);
    onAbort(client.keyspace.client.closed, () => {
      this.clients.delete(client);
      allClients.delete(client);
    });
    return client;
  }

  heal(): void {
    for (const client of this.clients) faultsOf(client).setIsolated(false);
  }

  /** Without `revokesLeases`, sessions end only locally, so nothing waits for a stopped member. */
  async close({ revokesLeases }: { readonly revokesLeases: boolean }): Promise<void> {
    this.isClosed = true;
    const closing = [...this.clients].map((client) => client.close());
    for (const client of this.clients)
      if (!revokesLeases || faultsOf(client).isIsolated) client.keyspace.client.close();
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
