/**
 * The socket on which a port listens. It is bound long before anyone is served, and it can pause:
 * then new connections wait in the system's queue, and none is rejected.
 *
 * Node accepts connections for as long as it listens. So this object owns the socket by a
 * descriptor of its own, and lets Node listen on copies of it, each only while connections are
 * wanted.
 */

import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type ListenOptions, type Server, type Socket } from "node:net";
import { dirname } from "node:path";
import {
  closeSharedDescriptor,
  duplicate,
  setSocketOption,
  shareDescriptor,
  throughNativeGate,
} from "@etcd-ts/base";
import { ACCEPTED_AT_ONCE } from "./limits.ts";

export type ListenAddress =
  | { readonly kind: "tcp"; readonly host: string; readonly port: number; readonly reusePort: boolean }
  | { readonly kind: "unix"; readonly path: string };

/** The queue is as long as the system allows: `net.core.somaxconn` lowers this number. */
const QUEUE_MAX = 65_535;

/**
 * TCP probes connections on which nothing happens. Without that, a firewall or a balancer forgets a
 * quiet watch, whose client then never gets another event, and connections of clients that vanished
 * stay open. Node's own setting would give up after ten seconds without a response, and outages can
 * be longer.
 */
const PROBE_AFTER_SECONDS = 30;
const PROBE_EVERY_SECONDS = 15;
const PROBES_MAX = 9;

export class ListeningSocket {
  /** The bound TCP port, which the system chooses for port 0. 0 for a socket file. */
  readonly port: number;
  private readonly descriptor: number;
  /** The path of a socket file. */
  private readonly path: string | undefined;
  private servers: Server[] = [];
  /** Undefined while paused. */
  private onSocket: ((socket: Socket) => void) | undefined;
  private closed = false;

  /** Rejects with the system's error if the address is not available. */
  static async open(address: ListenAddress): Promise<ListeningSocket> {
    if (address.kind === "unix") return new ListeningSocket(await bindFile(address.path), address.path, 0);
    const server = await bindTcp(address);
    const { port } = server.address() as AddressInfo; // It is a TCP server.
    const socket = new ListeningSocket(ownDescriptor(server), undefined, port);
    socket.probeQuietConnections();
    return socket;
  }

  private constructor(descriptor: number, path: string | undefined, port: number) {
    this.port = port;
    this.descriptor = descriptor;
    this.path = path;
  }

  /** Passes each connection to `onSocket` until `pause`, those that waited first. */
  accept(onSocket: (socket: Socket) => void): void {
    if (this.closed) return;
    this.onSocket = onSocket;
    this.listen();
  }

  /** Lets connections wait in the system's queue. */
  pause(): void {
    this.onSocket = undefined;
    for (const server of this.servers) server.close();
    this.servers = [];
  }

  /**
   * Node accepts one connection in each turn of the event loop for each server. When turns are
   * long, new clients would wait behind all connections that came before. So several servers listen
   * on copies of the same socket.
   */
  private listen(): void {
    while (this.servers.length < ACCEPTED_AT_ONCE) {
      const server = createServer({ noDelay: true }, (socket) => this.onSocket?.(socket));
      // A thread that is terminated before Node owns the copy would leave the port open.
      throughNativeGate(() => server.listen({ fd: duplicate(this.descriptor) }, QUEUE_MAX));
      this.servers.push(server);
    }
  }

  /** Closes for good. Connections that wait in the queue are rejected. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.pause();
    closeSharedDescriptor(this.descriptor);
    if (this.path !== undefined) rmSync(this.path, { force: true });
  }

  /** On Linux, accepted connections inherit the options of the listening socket. */
  private probeQuietConnections(): void {
    if (process.platform !== "linux") return;
    const [SOCKET_LEVEL, KEEP_ALIVE] = [1, 9];
    const [TCP_LEVEL, IDLE, INTERVAL, COUNT] = [6, 4, 5, 6];
    setSocketOption(this.descriptor, SOCKET_LEVEL, KEEP_ALIVE, 1);
    setSocketOption(this.descriptor, TCP_LEVEL, IDLE, PROBE_AFTER_SECONDS);
    setSocketOption(this.descriptor, TCP_LEVEL, INTERVAL, PROBE_EVERY_SECONDS);
    setSocketOption(this.descriptor, TCP_LEVEL, COUNT, PROBES_MAX);
  }
}

async function bindTcp({ host, port, reusePort }: ListenAddress & { kind: "tcp" }): Promise<Server> {
  const options: ReusingListenOptions = { port, reusePort };
  if (!isWildcard(host)) return await bound({ ...options, host: await numericHost(host) });
  try {
    return await bound({ ...options, host: "::", ipv6Only: false });
  } catch (error) {
    if (!isWithoutIpv6(error)) throw error;
    return await bound({ ...options, host: "0.0.0.0" });
  }
}

/** Each of these addresses stands for all addresses of both families. */
function isWildcard(host: string): boolean {
  return host === "0.0.0.0" || /^[0:]+(?:(?:ffff:)?0\.0\.0\.0)?$/i.test(host);
}

/** If a name has addresses of both families, IPv4 wins. */
async function numericHost(host: string): Promise<string> {
  const addresses = await lookup(host, { all: true });
  return (addresses.find(({ family }) => family === 4) ?? addresses[0]!).address;
}

function isWithoutIpv6(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code ?? "";
  return ["EAFNOSUPPORT", "EADDRNOTAVAIL", "EPROTONOSUPPORT"].includes(code);
}

/**
 * Binds a socket file, which must not exist. Node removes the file when it closes a socket, so the
 * file has another name at that moment.
 */
async function bindFile(path: string): Promise<number> {
  // Node reports a missing directory as "permission denied".
  if (!existsSync(dirname(path))) throw Object.assign(new Error("no such directory"), { code: "ENOENT" });
  const server = await bound({ path });
  const aside = `${path}.opening`;
  renameSync(path, aside);
  const descriptor = ownDescriptor(server);
  renameSync(aside, path);
  return descriptor;
}

async function bound(options: ReusingListenOptions): Promise<Server> {
  const server = createServer();
  server.listen({ ...options, backlog: QUEUE_MAX });
  await once(server, "listening");
  return server;
}

/**
 * Returns a copy of the server's descriptor, and closes the server before it can accept anything.
 */
function ownDescriptor(server: Server): number {
  // there is no public way to read it
  const { _handle: handle } = server as unknown as { readonly _handle: { readonly fd: number } };
  const descriptor = shareDescriptor(handle.fd);
  server.close();
  return descriptor;
}

/** The types describe the oldest supported Node, which has no `reusePort`. */
interface ReusingListenOptions extends ListenOptions {
  readonly reusePort?: boolean;
}
