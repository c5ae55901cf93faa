/** HTTP/1.1 requests to other members: plain or over TLS, on TCP or on a Unix socket. */

import { once, setMaxListeners } from "node:events";
import {
  type ClientRequest,
  type ClientRequestArgs,
  request as httpRequest,
  type IncomingHttpHeaders,
  type IncomingMessage,
} from "node:http";
import { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { isTls, isUnix, parseUrl, splitHostPort } from "@etcd-ts/base";
import {
  type Address,
  ConnectionPool,
  DialError,
  type DialOptions,
  dial,
  proxyFor,
  proxyHeaders,
  socketErrorText,
  tlsErrorText,
} from "@etcd-ts/transport";

/**
 * Forwarded requests share this many connections to a peer URL. Otherwise a burst of lease requests
 * would use up the file descriptors of follower and leader.
 */
export const PEER_CONNECTIONS = 512;

/** How this member connects to others. */
export interface PeerDialOptions {
  /** Options for `https` URLs. Called for each connection, since certificates can be renewed. */
  tlsOptions(): ConnectionOptions;
  /** Time within which a connection must open. */
  readonly dialTimeoutMs: number;
  /** Local address of connections to other members. Undefined: the system chooses. */
  readonly localAddress: string | undefined;
}

type Headers = Readonly<Record<string, string>>;

export interface HttpRequest {
  readonly path: string;
  readonly headers?: Headers;
  /** Default: POST with a body, GET without. */
  readonly method?: "GET" | "POST";
  readonly body?: Uint8Array;
  /** The timeout covers the whole exchange, including the wait for a connection. */
  readonly timeoutMs: number;
}

export type HttpResult =
  | {
      readonly ok: true;
      readonly status: number;
      readonly headers: IncomingHttpHeaders;
      readonly body: Buffer;
    }
  /** `reason` has upstream's text. */
  | { readonly ok: false; readonly reason: string };

/** How a peer URL is reached. */
interface Route extends Pick<DialOptions, "tls" | "proxy"> {
  readonly address: Address;
  /** Precedes the path in requests to a proxy. */
  readonly origin?: string;
  readonly headers: Headers;
}

/** A response can hold all keys of a lease. */
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
/**
 * The other side closes idle connections after five seconds, so this side closes them earlier.
 * The prober comes sooner still, and keeps one open.
 */
const IDLE_TIMEOUT_MS = 4500;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/**
 * TCP probes an idle connection after this time. If the peer's reset is lost, nothing else ends the
 * wait for the response to a snapshot, and the leader sends that follower no entries meanwhile.
 */
const KEEP_ALIVE_MS = 5000;
const TIMED_OUT = new Error("i/o timeout");

export class PeerClient {
  private pools = new Map<string, ConnectionPool>();
  private closing = new AbortController();

  /** `headers` are sent with each request. */
  constructor(
    private readonly connecting: PeerDialOptions,
    private readonly headers: Headers = {},
  ) {
    setMaxListeners(0, this.closing.signal);
  }

  /** A client with other headers. It shares the connections of this one, and closes with it. */
  withHeaders(headers: Headers): PeerClient {
    const client = new PeerClient(this.connecting, headers);
    client.pools = this.pools;
    client.closing = this.closing;
    return client;
  }

  /** Makes a short request on a pooled connection. Never rejects. */
  request(url: string, request: HttpRequest): Promise<HttpResult> {
    return new Promise((resolve) => {
      const timeout = new AbortController();
      const timer = setTimeout(() => {
        resolve({ ok: false, reason: TIMED_OUT.message });
        timeout.abort(TIMED_OUT);
      }, request.timeoutMs);
      void this.exchange(url, request, timeout.signal).then((result) => {
        clearTimeout(timer);
        resolve(result);
      });
    });
  }

  /**
   * `signal` ends only the wait for a connection, which then gets a whole timeout of its own.
   * Otherwise requests that were queued for long would close healthy connections, and an overloaded
   * member would spend its time on handshakes.
   */
  private async exchange(
    url: string,
    { path, headers, body, method = body ? "POST" : "GET", timeoutMs }: HttpRequest,
    signal: AbortSignal,
  ): Promise<HttpResult> {
    let socket: Socket | undefined;
    let timer: NodeJS.Timeout | undefined;
    try {
      const route = this.routeTo(url);
      socket = await this.poolFor(url, route).acquire(signal);
      timer = setTimeout(() => socket?.destroy(), timeoutMs);
      const request = httpRequest({
        ...this.head(route, path, { ...headers, Connection: "keep-alive" }),
        method,
        createConnection: () => socket,
      });
      request.on("error", () => {}); // Once the response has begun, it reports errors instead.
      const [response] = (await once(request.end(body), "response")) as [IncomingMessage];
      return {
        ok: true,
        status: response.statusCode ?? 0,
        headers: response.headers,
        body: await readBody(response),
      };
    } catch (error) {
      socket?.destroy();
      return { ok: false, reason: failureText(error as Error) };
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Opens a request with a long body or a long response, on its own connection. The caller must end
   * the request and listen to its `response` or `error`.
   */
  open(url: string, method: "GET" | "POST", path: string, headers: Headers): ClientRequest {
    try {
      const route = this.routeTo(url);
      return requestOn(() => this.dial(route), {
        ...this.head(route, path, headers),
        method,
        signal: this.closing.signal,
      });
    } catch (error) {
      // Any text can be committed as a peer URL. An invalid one fails like an unreachable member.
      return requestOn(() => Promise.reject(error), {});
    }
  }

  /** Fails all requests in flight, and all later ones. */
  close(): void {
    this.closing.abort();
    for (const pool of this.pools.values()) pool.close();
  }

  private routeTo(text: string): Route {
    const parsed = parseUrl(text);
    if (!parsed.ok) throw new Error(parsed.reason);
    const url = parsed.value;
    const tls = isTls(url) ? () => this.connecting.tlsOptions() : undefined;
    if (isUnix(url)) return { address: { path: url.host }, tls, headers: { Host: "localhost" } };
    const { host, port } = splitHostPort(url.host)!;
    const address = { host: host.replace("%25", "%") || "localhost", port: Number(port) };
    const headers = { Host: url.host };
    const proxy = proxyFor(address.host, address.port, process.env, tls ? "https" : "http");
    if (tls !== undefined || proxy?.scheme !== "http") return { address, tls, proxy, headers };
    return { address: proxy, origin: `http://${url.host}`, headers: { ...headers, ...proxyHeaders(proxy) } };
  }

  private head(route: Route, path: string, headers: Headers): ClientRequestArgs {
    return { path: (route.origin ?? "") + path, headers: { ...route.headers, ...this.headers, ...headers } };
  }

  private poolFor(url: string, route: Route): ConnectionPool {
    const pool: ConnectionPool =
      this.pools.get(url) ??
      new ConnectionPool({
        connectionsMax: PEER_CONNECTIONS,
        idleTimeoutMs: IDLE_TIMEOUT_MS,
        dial: async () => {
          const socket = await this.dial(route);
          // Node emits `free` when an exchange is complete and the connection can be reused.
          return socket.on("free", () => pool.release(socket));
        },
        onEmpty: () => this.pools.delete(url),
      });
    this.pools.set(url, pool);
    return pool;
  }

  private async dial({ address, tls, proxy }: Route): Promise<Socket> {
    const socket = await dial(address, {
      connectTimeoutMs: this.connecting.dialTimeoutMs,
      handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS,
      localAddress: this.connecting.localAddress,
      tls,
      proxy,
      allowStaleDns: true,
      signal: this.closing.signal,
    });
    return socket.setKeepAlive(true, KEEP_ALIVE_MS);
  }
}

function requestOn(connect: () => Promise<Socket>, head: ClientRequestArgs): ClientRequest {
  return httpRequest({
    ...head,
    createConnection: (_, done) => {
      connect().then(
        (socket) => done(null, socket),
        (error) => done(error, new Socket()),
      );
      return undefined;
    },
  });
}

/** Reads a whole response. Rejects if it is cut off or too long. */
async function readBody(response: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  let length = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    parts.push(part);
    length += part.length;
    if (length > RESPONSE_BYTES_MAX) throw new Error("the response is too long");
  }
  return Buffer.concat(parts);
}

/** Reads the error text of a response, which is empty if the connection breaks. */
export function readErrorText(response: IncomingMessage, then: (text: string) => void): void {
  readBody(response).then(
    (body) => then(textOf(body)),
    () => then(""),
  );
}

export function textOf(body: Buffer): string {
  return body.toString().replace(/\n$/, "");
}

/** Whether the request failed because nothing listens at the address. */
export function isConnectionRefused(error: Error): boolean {
  const cause = error instanceof DialError ? (error.cause.cause as NodeJS.ErrnoException) : undefined;
  // A name server can refuse too.
  return cause?.code === "ECONNREFUSED" && cause.syscall === "connect";
}

/** Upstream's text for a failed request, which operators search for. */
export function failureText(thrown: Error): string {
  const error: NodeJS.ErrnoException = thrown instanceof DialError ? thrown.cause : thrown;
  if (error.code === "ECONNRESET") return "unexpected EOF";
  return socketErrorText(error.code) ?? tlsErrorText(error) ?? error.message;
}
