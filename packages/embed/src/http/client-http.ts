/**
 * HTTP for clients. One set of routes serves the client ports, and another one the ports for
 * metrics (`http-endpoints.md` 1).
 */

import type { Backup } from "@etcd-ts/backup/member";
import type { ByteBudget, Logger } from "@etcd-ts/base";
import type { consoles } from "@etcd-ts/console";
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
import type { Member } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import { type AccessRules, corsFields, enforceAccessRules } from "./access.ts";
import { familyCollector } from "./all-families.ts";
import { callsPage, eventsPage } from "./call-pages.ts";
import { CheckEndpoints } from "./checks.ts";
import { debugVarsEndpoint } from "./debug-vars.ts";
import { type HealthCounters, HealthEndpoint, type ProbedMember } from "./health.ts";

export interface ClientHttpParts {
  readonly config: Config;
  readonly log: Logger;
  readonly member: Member;
  readonly backup?: Backup | undefined;
  /** The gRPC server with the services that the gateway calls. */
  readonly server: GrpcServer;
  /** The memory budget of the whole process. */
  readonly budget: ByteBudget;
  readonly openConsole?: typeof consoles.member | undefined;
  expectTurnEnd(): void;
}

const GATEWAY_ROOT = "/v3/";
const TRAILERS = "Grpc-Status, Grpc-Message, Grpc-Status-Details-Bin";

export class ClientHttp {
  /** For client ports. */
  readonly clients: HttpService;
  /** For ports that serve only metrics and health. */
  readonly metrics: HttpService;
  readonly health: HealthCounters = { success: 0, failures: 0 };
  readonly checks: CheckEndpoints;
  private readonly gateway: Gateway | undefined;
  private readonly console: ReturnType<typeof consoles.member> | undefined;
  private drained: Promise<unknown> = Promise.resolve();

  constructor(parts: ClientHttpParts) {
    const { config, log, member } = parts;
    const probed: ProbedMember = { member, expectTurnEnd: parts.expectTurnEnd };
    const health = new HealthEndpoint(probed, this.health, log);
    this.checks = new CheckEndpoints(probed, log);
    const forMetrics = new Routes();
    const forClients = new Routes();
    const metrics = new MetricsEndpoint(
      familyCollector({
        member,
        server: parts.server,
        budget: parts.budget,
        backup: parts.backup,
        gates: config.featureGates,
        extensive: config.metrics === "extensive",
        health: this.health,
        checks: this.checks.counters,
      }),
    );
    for (const routes of [forMetrics, forClients]) {
      routes.add("/metrics", (exchange) => metrics.serve(exchange));
      routes.add(
        "/health",
        onlyGet((exchange, url) => health.serve(exchange, url)),
      );
      this.checks.addTo(routes);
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
    this.gateway = config.enableGrpcGateway || config.console ? gatewayOf(parts) : undefined;
    if (config.enableGrpcGateway) addGateway(forClients, this.gateway!);
    const options = { budget: parts.budget, onUnexpected: parts.server.options.onUnexpected };
    this.console = parts.openConsole?.({
      budget: parts.budget,
      gateway: (exchange, url) => this.gateway!.serve(exchange, url),
      pages: (exchange, url) => forMetrics.serve(exchange, url),
      ownUrls: config.advertiseClientUrls.map(({ text }) => text),
      clusterUrls: () => member.membership.list().flatMap(({ clientUrls }) => clientUrls),
      hosts: config.hostWhitelist,
      caFiles: [config.trustedCaFile, config.peerTrustedCaFile].filter((path) => path !== ""),
      onUnexpected: (error) => options.onUnexpected?.(error),
    });
    if (this.console !== undefined) forClients.add("/console/", this.console.serve);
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
    this.console?.close();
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
    if (rejectInvalidHandshake(exchange)) return;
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
