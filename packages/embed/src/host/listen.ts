/**
 * The addresses for clients: plain and TLS, both on one port if URLs say so; gRPC and HTTP on the
 * same port or on different ones; ports only for metrics; TCP and Unix sockets.
 *
 * They are opened before anything in the data directory is changed, so an address that is in use
 * ends the start. Until clients are served, their connections wait in the system's queue.
 */

import { HERE, isTls, isUnix, type Logger, type Url } from "@etcd-ts/base";
import type { GrpcServer } from "@etcd-ts/grpc";
import type { HttpService } from "@etcd-ts/http";
import {
  boundUrl,
  type ListeningSocket,
  openSocket,
  type PortHandlers,
  PortListener,
  type PortOptions,
  type ServerIdentity,
  TlsAcceptor,
} from "@etcd-ts/transport";
import type { Config } from "../config/config.ts";
import { clientIdentity } from "../config/tls-identities.ts";
import type { ClientHttp } from "../http/client-http.ts";
import type { ConnectionLimits } from "./connection-limits.ts";

/** The URLs with the same address, and its socket. */
interface OpenAddress {
  readonly urls: readonly Url[];
  readonly socket: ListeningSocket;
}

export class ClientSockets {
  readonly clients: OpenAddress[] = [];
  readonly http: OpenAddress[] = [];
  readonly metrics: OpenAddress[] = [];

  /** Throws the reason for the first address that cannot be opened. */
  static async open(config: Config): Promise<ClientSockets> {
    const sockets = new ClientSockets();
    const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls } = config;
    for (const [urls, into] of [
      [byAddress(listenClientUrls), sockets.clients],
      [byAddress(listenClientHttpUrls), sockets.http],
      [listenMetricsUrls.map((url) => [url]), sockets.metrics],
    ] as const)
      for (const same of urls) {
        const socket = await openSocket(same[0]!, config);
        into.push({ urls: same.map((url) => boundUrl(url, socket)), socket });
      }
    return sockets;
  }

  /** The settings for these sockets, with their real ports. */
  get urls(): Pick<Config, "listenClientUrls" | "listenClientHttpUrls" | "listenMetricsUrls"> {
    const of = (addresses: readonly OpenAddress[]) =>
      addresses.flatMap(({ urls }) => urls).sort((a, b) => (a.text < b.text ? -1 : 1));
    return {
      listenClientUrls: of(this.clients),
      listenClientHttpUrls: of(this.http),
      listenMetricsUrls: of(this.metrics),
    };
  }
}

export interface ListenerParts {
  readonly config: Config;
  readonly log: Logger;
  readonly sockets: ClientSockets;
  readonly limits: ConnectionLimits;
  readonly server: GrpcServer;
  readonly http: ClientHttp;
}

/** ALPN offers these protocols, in the order of preference. */
const PROTOCOLS = ["h2", "http/1.1"];

/** The protocols of a port. */
type Traffic = "grpc+http" | "grpc" | "http";

export class ClientListeners {
  private readonly identity: ServerIdentity | undefined;
  private readonly listeners: PortListener[] = [];

  /** Throws a `ListenerError` if the TLS files are missing or invalid. */
  constructor(private readonly parts: ListenerParts) {
    this.identity = clientIdentity(parts.config, parts.log);
  }

  /** Metrics are available before clients are served. */
  serveMetrics(): void {
    const { sockets, http, log, limits } = this.parts;
    for (const address of sockets.metrics) {
      this.serve(address, "http", http.metrics, limits.metricsMax);
      log.info(HERE, "serving metrics", { address: address.urls[0]!.text });
    }
  }

  serveClients(): void {
    const { sockets, http, limits } = this.parts;
    const traffic = sockets.http.length > 0 ? "grpc" : "grpc+http";
    for (const address of sockets.clients) this.serve(address, traffic, http.clients, limits.clientsMax);
    for (const address of sockets.http) this.serve(address, "http", http.clients, limits.clientsMax);
  }

  /** Accepts no new connections. */
  close(): void {
    for (const listener of this.listeners) listener.close();
  }

  private serve(
    { urls, socket }: OpenAddress,
    traffic: Traffic,
    service: HttpService,
    connectionsMax: number,
  ): void {
    const plain = urls.some((url) => !isTls(url)) ? this.plainHandlers(traffic, service) : undefined;
    const tls = urls.some(isTls) ? this.tlsHandlers(traffic, service) : undefined;
    const { count } = this.parts.limits;
    const { budget } = this.parts.server.options;
    const limits = {
      count,
      connectionsMax,
      budget,
      handshakeBytesMax: this.parts.config.maxTlsHandshakeBytes,
    };
    this.listeners.push(new PortListener(socket, { plain, tls, ...limits, precedence: "client" }));
  }

  private plainHandlers(traffic: Traffic, { http1 }: HttpService): PortHandlers {
    const { server } = this.parts;
    return {
      ...(traffic === "http"
        ? {}
        : { onHttp2: (socket, bytes, gate) => server.accept(socket, bytes, { gate }) }),
      ...(traffic === "grpc" ? {} : { onHttp1: (socket, bytes, gate) => http1.accept(socket, bytes, gate) }),
    };
  }

  /** Over TLS, all ports also accept HTTP/2. */
  private tlsHandlers(traffic: Traffic, service: HttpService): PortOptions["tls"] {
    const { server, log } = this.parts;
    const { onHttpRequest } = service;
    const options = {
      grpc: {},
      http: { onHttpRequest, servesGrpc: false, enforcesKeepalive: false },
      "grpc+http": { onHttpRequest, enforcesKeepalive: false },
    }[traffic];
    return {
      ...this.plainHandlers(traffic, service),
      onHttp2: (socket, bytes, gate) => server.accept(socket, bytes, { ...options, gate }),
      handshakes: new TlsAcceptor({
        identity: this.identity!,
        protocols: PROTOCOLS,
        logger: log,
        endpoint: "client",
      }),
    };
  }
}

/** Groups URLs by address, in the order in which the addresses first appear. */
function byAddress(urls: readonly Url[]): readonly (readonly Url[])[] {
  const groups = new Map<string, Url[]>();
  for (const url of urls) {
    const key = `${isUnix(url)} ${url.host}`;
    groups.set(key, [...(groups.get(key) ?? []), url]);
  }
  return [...groups.values()];
}
