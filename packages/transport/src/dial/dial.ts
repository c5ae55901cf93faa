/**
 * Opens one connection: DNS lookup, TCP, proxy tunnel, TLS. The system's resolver bounds the
 * lookup, and each later step has its own timeout, so a slow name server does not use up the time
 * to connect. TLS starts only on an open connection, which makes dialing a dead server cheap.
 *
 * Which certificates to present and accept is the caller's decision.
 */

import { connect, isIP, type Socket } from "node:net";
import { basename } from "node:path";
import type { ConnectionOptions } from "node:tls";
import { beginHandshake } from "../tls/server-chain.ts";
import { joinHostPort, lookupHost } from "./dns.ts";
import { type HttpProxy, requestTunnel } from "./proxy.ts";

// Captured, so that an application's fake timers do not stop connections.
const { setTimeout, clearTimeout, setImmediate } = globalThis;

/** The head start of each address of a host over the next one (RFC 8305). */
const ATTEMPT_DELAY_MS = 250;

interface TcpAddress {
  readonly host: string;
  readonly port: number;
}

/** A TCP address, or the path of a Unix socket. */
export type Address = TcpAddress | { readonly path: string };

export interface DialOptions {
  /** The time limit for connecting to each IP address. */
  readonly connectTimeoutMs: number;
  /** The time limit for the TLS handshake, and for the proxy's response. */
  readonly handshakeTimeoutMs: number;
  /** Called for each handshake, since certificates can be renewed. Undefined: plain text. */
  readonly tls?: (() => ConnectionOptions) | undefined;
  /** A proxy to tunnel through. Unix sockets do not use it. */
  readonly proxy?: HttpProxy | undefined;
  readonly localAddress?: string | undefined;
  /** Use the last known addresses while the name server is slow or failing. */
  readonly allowStaleDns?: boolean;
  /**
   * The IP addresses of earlier connections, the latest last. The dialer updates it, and prefers
   * the address that has gone unused the longest, so that reconnecting leads to another server.
   */
  readonly history?: string[];
  /** Abandons the attempt. It has no effect on a socket that was returned. */
  readonly signal: AbortSignal;
}

/** At the stage `connect` the message is Go's. At `handshake`, `cause` is the TLS error. */
export class DialError extends Error {
  override readonly name = "DialError";
  declare readonly cause: Error;
  readonly stage: "connect" | "handshake";

  constructor(stage: DialError["stage"], cause: Error) {
    super(cause.message, { cause });
    this.stage = stage;
  }
}

/** Resolves to a socket that is ready for data. Rejects with a {@link DialError}. */
export async function dial(address: Address, options: DialOptions): Promise<Socket> {
  let stage: DialError["stage"] = "connect";
  try {
    const { proxy, tls } = options;
    const open = () => {
      if ("path" in address) return connected(connect(address), `unix ${address.path}`, options);
      return proxy ? connectThrough(proxy, address, options) : connectHost(address, options);
    };
    const socket = await open();
    if (tls === undefined) return socket;
    stage = "handshake";
    return await handshake(
      socket,
      "host" in address ? address.host : socketName(address.path),
      tls,
      options,
      open,
    );
  } catch (error) {
    throw new DialError(stage, error as Error);
  }
}

/** A Unix socket's certificate must be valid for its file name, without a port. */
function socketName(path: string): string {
  return basename(path).replace(/:\d*$/, "");
}

async function connectThrough(
  proxy: HttpProxy,
  { host, port }: TcpAddress,
  options: DialOptions,
): Promise<Socket> {
  const { scheme = "http" } = proxy;
  if (!/^https?$/.test(scheme)) throw new Error(`proxyconnect tcp: unsupported proxy scheme "${scheme}"`);
  let socket = await connectHost(proxy, options);
  if (scheme === "https") socket = await handshake(socket, proxy.host, options.tls ?? (() => ({})), options);
  requestTunnel(socket, proxy, joinHostPort(host, port));
  return waitFor(socket, "tunnel", options.handshakeTimeoutMs, options.signal);
}

/**
 * Races the addresses of a host. Node's `autoSelectFamily` abandons an attempt when it starts the
 * next one, and so fails on links with a long round trip.
 */
async function connectHost({ host, port }: TcpAddress, options: DialOptions): Promise<Socket> {
  const { localAddress, signal, history = [] } = options;
  const found = await lookupHost(host, options.allowStaleDns).catch((cause: Error) => {
    throw new Error(`dial tcp: ${cause.message}`, { cause });
  });
  const ips = found.toSorted((a, b) => history.indexOf(a) - history.indexOf(b));
  const common = { port, noDelay: true, ...(localAddress && { localAddress }) };
  const sockets: Socket[] = [];
  const attempts: Promise<Socket>[] = [];
  let winner: Socket | undefined;
  try {
    for (const ip of ips) {
      signal.throwIfAborted();
      const socket = connect({ ...common, host: ip });
      sockets.push(socket);
      attempts.push(connected(socket, `tcp ${joinHostPort(ip, port)}`, options));
      const delay = new Promise<undefined>((resolve) =>
        setTimeout(resolve, ATTEMPT_DELAY_MS, undefined).unref(),
      );
      winner = await Promise.race([Promise.any(attempts).catch(() => undefined), delay]);
      if (winner !== undefined) return winner;
    }
    winner = await Promise.any(attempts).catch(({ errors }: AggregateError) =>
      Promise.reject<Socket>(errors[0]),
    );
    return winner;
  } finally {
    for (const socket of sockets) if (socket !== winner) socket.destroy();
    const used = winner && ips[sockets.indexOf(winner)];
    if (used)
      history.splice(0, history.length, ...history.filter((ip) => ip !== used && ips.includes(ip)), used);
  }
}

function connected(
  socket: Socket,
  target: string,
  { connectTimeoutMs, signal }: DialOptions,
): Promise<Socket> {
  return waitFor(socket, "connect", connectTimeoutMs, signal).catch((cause: NodeJS.ErrnoException) => {
    const call = cause.syscall === undefined ? "" : `${cause.syscall}: `;
    throw new Error(`dial ${target}: ${call}${socketErrorText(cause.code) ?? cause.message}`, { cause });
  });
}

/** `reopen` makes a connection for a second attempt, if the server's certificate needs one. */
async function handshake(
  socket: Socket,
  host: string,
  tls: () => ConnectionOptions,
  options: DialOptions,
  reopen?: () => Promise<Socket>,
): Promise<Socket> {
  let pinned: ConnectionOptions | undefined;
  try {
    const given = tls();
    const name = given.servername || host;
    // SNI must not be an IP address or end with a dot (RFC 6066). Go servers reject the dot.
    const servername = isIP(name) === 0 ? name.replace(/\.$/, "") : "";
    const secure = beginHandshake(socket, { host: name, ...given, servername }, (second) => {
      pinned = second;
    });
    secure.disableRenegotiation();
    return await waitFor(secure, "secureConnect", options.handshakeTimeoutMs, options.signal);
  } catch (error) {
    socket.destroy();
    const second = pinned;
    if (second === undefined || reopen === undefined) throw error;
    return handshake(await reopen(), host, () => second, options);
  }
}

/** Waits for an event of the socket. Destroys the socket on an error, a timeout or an abort. */
function waitFor(socket: Socket, event: string, timeoutMs: number, signal: AbortSignal): Promise<Socket> {
  return new Promise((resolve, reject) => {
    let isSettled = false;
    const settle = (error?: Error) => {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      signal.removeEventListener("abort", onAbort);
      if (error === undefined) return resolve(socket);
      socket.destroy();
      reject(error);
    };
    const onAbort = () => settle(new Error("operation was canceled"));
    // After a stall of this process, timers run before I/O that has long completed.
    const timer = setTimeout(() => setImmediate(() => settle(new Error("i/o timeout"))), timeoutMs);
    // The listener stays, so that an error before the caller adds its own is not thrown.
    socket.on("error", settle);
    socket.once("close", () => isSettled || settle(new Error("EOF")));
    socket.once(event, () => settle());
    if (signal.aborted) onAbort();
    else signal.addEventListener("abort", onAbort);
  });
}

const SOCKET_ERRORS: Readonly<Record<string, string>> = {
  EACCES: "permission denied",
  EADDRNOTAVAIL: "cannot assign requested address",
  ECONNREFUSED: "connection refused",
  ECONNRESET: "connection reset by peer",
  EHOSTUNREACH: "no route to host",
  EINVAL: "invalid argument",
  EMFILE: "too many open files",
  ENETUNREACH: "network is unreachable",
  ENOENT: "no such file or directory",
  ETIMEDOUT: "connection timed out",
};

/** Go's text for the code of a system error, which operators search for. */
export function socketErrorText(code = ""): string | undefined {
  return SOCKET_ERRORS[code];
}
