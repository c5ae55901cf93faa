/**
 * HTTP for clients. One set of routes serves the client ports, and another one the ports for
 * metrics.
 */

import type { Logger } from "@etcd-ts/base";
import type { GrpcServer } from "@etcd-ts/grpc";
import {
  addProfiles,
  type Exchange,
  type HttpService,
  hasWord,
  httpService,
  MetricsEndpoint,
  onlyGet,
  Routes,
  respondWithError,
  serveRequest,
} from "@etcd-ts/http";
import { Gateway, GatewaySockets } from "@etcd-ts/json-gateway";
import { versionEndpoint } from "@etcd-ts/peer";
import type { Member, MemberHandle } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import type { Feature } from "../features/feature.ts";
import { type AccessRules, corsFields, enforceAccessRules } from "./access.ts";
import { familyCollector } from "./all-families.ts";
import { callsPage, eventsPage } from "./call-pages.ts";
import { CheckEndpoints } from "./checks.ts";
import { debugVarsEndpoint } from "./debug-vars.ts";
import { HealthEndpoint } from "./health.ts";

export interface ClientHttpParts {
  readonly config: Config;
  readonly log: Logger;
  readonly member: Member;
  readonly handle: MemberHandle;
  readonly features: readonly Feature[];
  /** The gRPC server with the services that the gateway calls. */
  readonly server: GrpcServer;
}

const GATEWAY_ROOT = "/v3/";
const TRAILERS = "Grpc-Status, Grpc-Message, Grpc-Status-Details-Bin";

export class ClientHttp {
  /** Serves the client ports. */
  readonly clients: HttpService;
  /** Serves the ports that have only metrics and health. */
  readonly metrics: HttpService;
  /** Created at its first use. */
  private gateway: Gateway | undefined;
  private drained: Promise<unknown> = Promise.resolve();

  constructor(parts: ClientHttpParts) {
    const { config, log, member, handle, features } = parts;
    const health = new HealthEndpoint(handle, log);
    const checks = new CheckEndpoints(handle, log);
    const forMetrics = new Routes();
    const forClients = new Routes();
    const metrics = new MetricsEndpoint(
      familyCollector({ ...parts, health: health.counters, checks: checks.counters }),
    );
    for (const routes of [forMetrics, forClients]) {
      routes.add("/metrics", (exchange) => metrics.serve(exchange));
      routes.add(
        "/health",
        onlyGet((exchange, url) => health.serve(exchange, url)),
      );
      checks.addTo(routes);
    }
    forClients.add("/version", onlyGet(versionEndpoint(member)));
    forClients.add("/debug/vars", onlyGet(debugVarsEndpoint(() => member.raftStatus())));
    const debugs = config.logLevel === "debug";
    if (config.enablePprof || debugs) addProfiles(forClients);
    if (debugs) {
      forClients.add("/debug/requests", callsPage(parts.server));
      forClients.add("/debug/events", eventsPage(parts.server));
    }
    const access: AccessRules = {
      origins: config.cors,
      hosts: config.hostWhitelist,
      certificatesAreUsers: () => config.clientCertAuth && config.enableGrpcGateway && member.auth.enabled,
    };
    const gateway = () => (this.gateway ??= gatewayOf(parts));
    if (config.enableGrpcGateway) addGateway(forClients, gateway());
    for (const feature of features) {
      const routes = feature.clientRoutes?.(parts.server, gateway, forMetrics) ?? {};
      for (const [path, handler] of Object.entries(routes)) forClients.add(path, handler);
    }
    const options = { budget: parts.server.options.budget, onUnexpected: parts.server.options.onUnexpected };
    this.clients = httpService(options, (exchange) =>
      serveRequest(exchange, forClients, (url) => enforceAccessRules(access, exchange, url)),
    );
    this.metrics = httpService(options, (exchange) => serveRequest(exchange, forMetrics));
  }

  /**
   * Called when the stop begins. Idle HTTP/1.x connections end at once, and busy ones after their
   * response.
   */
  drain(): void {
    this.drained = Promise.all([this.clients.http1.drain(), this.metrics.http1.drain()]);
  }

  /** Whether responses are in progress that will end without help. */
  get awaitsResponses(): boolean {
    return this.clients.http1.awaitsResponses || this.metrics.http1.awaitsResponses;
  }

  /**
   * Ends watches and similar streams, waits for other responses, and closes the remaining
   * connections after `graceMs`.
   */
  async stop(graceMs: number): Promise<void> {
    this.gateway?.endStreams();
    let timer: NodeJS.Timeout | undefined;
    const passed = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, graceMs);
    });
    await Promise.race([this.drained, passed]);
    clearTimeout(timer);
    this.clients.http1.closeAll();
    this.metrics.http1.closeAll();
  }
}

function gatewayOf({ config, server }: ClientHttpParts): Gateway {
  const cors = config.cors.length === 0 || config.cors.includes("*") ? corsFields("*") : [];
  const forwarded = cors.map(([name, value]): [string, string] => [`Grpc-Metadata-${name}`, value]);
  const sharesPort = config.listenClientHttpUrls.length === 0;
  return new Gateway({
    server,
    tlsHeaders: sharesPort ? [...forwarded, ["Grpc-Metadata-Trailer", TRAILERS]] : [],
  });
}

function addGateway(routes: Routes, gateway: Gateway): void {
  const sockets = new GatewaySockets(gateway);
  routes.add(GATEWAY_ROOT, (exchange, url) => {
    const { hijack } = exchange;
    if (hijack === undefined || !isWebSocketUpgrade(exchange)) return gateway.serve(exchange, url);
    const isRejected = rejectInvalidHandshake(exchange);
    if (isRejected) return;
    const taken = hijack();
    sockets.accept(exchange, url, taken);
    taken.socket.resume();
  });
}

const VERSION = "13";
const KEY = /^[A-Za-z\d+/]{22}==$/;

function isWebSocketUpgrade(exchange: Exchange): boolean {
  return names(exchange, "connection", "upgrade") && names(exchange, "upgrade", "websocket");
}

/** Returns true if the handshake was invalid and has been rejected. */
function rejectInvalidHandshake(exchange: Exchange): boolean {
  const isWhole =
    names(exchange, "sec-websocket-version", VERSION) && KEY.test(exchange.header("sec-websocket-key") ?? "");
  if (exchange.method === "GET" && isWhole) return false;
  exchange.extraHeaders.push(["Sec-Websocket-Version", VERSION]);
  if (exchange.method === "GET") respondWithError(exchange, 400, "Bad Request");
  else respondWithError(exchange, 405, "Method Not Allowed");
  return true;
}

function names(exchange: Exchange, header: string, word: string): boolean {
  return hasWord(exchange.header(header) ?? "", word);
}
