/**
 * One server: a member, its host, and the listeners for clients. Clients are served only
 * when the cluster knows the member.
 *
 * After a failure, the caller ends the thread that runs the server, which releases its resources:
 * the executable exits, and `library/member-thread.ts` terminates its worker.
 */

import { join } from "node:path";
import {
  ByteBudget,
  clientBytesOf,
  errorMessage,
  HERE,
  type Logger,
  MILLISECOND,
  memoryOfProcess,
} from "@etcd-ts/base";
import { GrpcServer, type Router } from "@etcd-ts/grpc";
import { fileDescriptorLimit } from "@etcd-ts/http";
import { nowMicros } from "@etcd-ts/logging";
import { peerHttp } from "@etcd-ts/peer";
import { ERRORS } from "@etcd-ts/proto";
import {
  addMethods,
  isAuthenticatedCall,
  isExactFor,
  MemberHandle,
  methodTable,
  Passwords,
  SlowRequests,
  v2DataError,
} from "@etcd-ts/server";
import { bcryptCostOf, loginsOf } from "../auth/logins.ts";
import { PasswordPool } from "../auth/password-pool.ts";
import { type Config, effective } from "../config/config.ts";
import { checkPermission, type DirKind, identifyDataDir } from "../config/data-dir.ts";
import { checkStart, LoggedStartError, reusePortReason } from "../config/start-checks.ts";
import { tracerOf } from "../features/feature.ts";
import { loadFeatures } from "../features/features.ts";
import { ClientHttp } from "../http/client-http.ts";
import { failStart, hasWal, prepareStart, withInitialCluster } from "./bootstrap.ts";
import { TurnClock } from "./clock.ts";
import { connectionLimits, DESCRIPTORS_LEFT_BY_CLIENTS, evictionLogger } from "./connection-limits.ts";
import { withAdvice } from "./damage-advice.ts";
import { DatabaseEvents, HostedMember } from "./hosted-member.ts";
import { ClientListeners, ClientSockets, type ListenerParts } from "./listen.ts";
import { openMember } from "./open-member.ts";
import { PeerListeners } from "./peer-listener.ts";
import { memberConfigOf, milliseconds } from "./server-config.ts";
import { StartLogger } from "./start-logger.ts";
import { stopServer } from "./stop-server.ts";

/** How much longer than `--max-request-bytes` an encoded message can be. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;
/** Unless a read needs it earlier, the reader thread starts after waiting clients are served. */
const READER_START_MS = 250;

export interface RunningServer {
  /** The configuration in effect, with real ports in place of port 0. */
  readonly config: Config;
  readonly handle: MemberHandle;
  /** The client services, for in-process calls. */
  readonly router: Router;
  /** Finishes running calls, and then writes everything to the disk. */
  stop(): Promise<void>;
}

/** Events of a server that its owner handles. */
export interface ServerHooks {
  /** The sockets are bound. Returns the configuration to continue with. */
  onBound?(config: Config): Promise<Config>;
  /** Another member holds the data directory. The start waits until it is released. */
  onDirectoryLocked?(): void;
  /** The member has no data, and the start waits until an operator has dealt with its backup. */
  onOperatorNeeded?(reason: string): void;
  /** Called when the member begins to serve clients. */
  onReady?(): void;
  /** Called when the member cannot continue. */
  onFatal(error: Error): void;
  /** The cluster has removed the member. This is final. */
  onRemoved(): void;
}

/** Resolves when clients are served. */
export function runServer(requested: Config, log: Logger, hooks: ServerHooks): Promise<RunningServer> {
  const onFatal = (error: Error) => hooks.onFatal(withAdvice(error, requested));
  return startServer(requested, log, { ...hooks, onFatal }).catch((error) => {
    throw withAdvice(error, requested);
  });
}

async function startServer(requested: Config, log: Logger, hooks: ServerHooks): Promise<RunningServer> {
  const { onFatal, onRemoved, onDirectoryLocked, onOperatorNeeded } = hooks;
  const { kind, peers, limits, sockets } = await openListeners(requested, log);
  const bound = { ...requested, ...sockets.urls, listenPeerUrls: peers.urls };
  const given = (await hooks.onBound?.(bound)) ?? bound;
  const listed = hasWal(given) ? given : await withInitialCluster(given, log);
  const startLogger = new StartLogger(log, listed);
  startLogger.starting(kind);
  const budget = new ByteBudget(clientBytesOf(listed.clientMemoryMegabytes, memoryOfProcess()));
  budget.onEviction = evictionLogger(log);
  const { config, found } = await prepareStart({ config: listed, log, onFatal, onOperatorNeeded });
  const attachFeatures = await loadFeatures({ config, log, onFatal, onDirectoryLocked });
  const logins = loginsOf(config, log);
  const bcryptCost = bcryptCostOf(config, log);
  const clock = new TurnClock();
  const slow = slowRequestsOf(config, log, clock);
  const memberConfig = {
    ...memberConfigOf(config, log, found),
    slow,
    logins,
    clock,
    clientMemory: budget,
    onDirectoryLocked,
  };
  const events = new DatabaseEvents(onFatal);
  const opened = await openMember(memberConfig, events, log, startLogger);
  const { member, clusterId, isNew } = opened;
  const expectTurnEnd = () => server.expectTurnEnd();
  const handle = new MemberHandle(member, expectTurnEnd);
  const features = await attachFeatures({ handle, clusterId, isNew, database: opened.database });
  const server: GrpcServer = new GrpcServer({
    budget,
    maxReceiveMessageBytes: config.maxRequestBytes + REQUEST_OVERHEAD_BYTES,
    maxConcurrentStreams: config.maxConcurrentStreams,
    keepaliveMinTimeMs: milliseconds(config.grpcKeepaliveMinTime),
    keepaliveIntervalMs: milliseconds(config.grpcKeepaliveInterval),
    keepaliveTimeoutMs: milliseconds(config.grpcKeepaliveTimeout),
    slowCallMonitor: slow,
    tracer: tracerOf(features),
    isAuthenticated: (peer, metadata) => isAuthenticatedCall(member, peer, metadata),
    anonymousStatus: ERRORS.invalidAuthToken,
    onTurnEnd: () => host.endTurn(),
    onUnexpected: (error) => logFailure(log, error),
  });
  const host = new HostedMember(opened, events, {
    clock,
    expectTurnEnd,
    log,
    onFatal,
    config,
    found: found?.members ?? [],
    onRemoved,
  });
  const passwordPool = new PasswordPool({
    cost: bcryptCost,
    beforeResult: expectTurnEnd,
    onFailure: ({ message }) => log.error(HERE, "the thread for passwords has failed", { error: message }),
  });
  const services = {
    member,
    audit: features.find(({ auditTrail }) => auditTrail)?.auditTrail,
    passwords: new Passwords(passwordPool),
    stopGrpcServiceOnDefrag: config.featureGates.isOn("StopGRPCServiceOnDefrag"),
  };
  const featureMethods = features.flatMap((feature) => feature.methods?.(server) ?? []);
  addMethods(server, [...methodTable(services), ...featureMethods], services);
  const http = new ClientHttp({ config, log, member, handle, features, server });
  const listeners = clientListeners({ config, log, sockets, limits, server, http });
  const snapDirectory = opened.directory.snap;
  const endpoints = Object.fromEntries(features.flatMap(({ peerRoutes = {} }) => Object.entries(peerRoutes)));
  const onV2Data = (found: string) => {
    if (memberConfig.dropsV2Data) startLogger.droppingV2Data(found);
    else onFatal(v2DataError(found));
    return memberConfig.dropsV2Data === true;
  };
  const forPeers = { endpoints, handle, clusterId, network: host.network, snapDirectory, log, onV2Data };
  // A peer's connection has traffic in one direction only: requests are read, and streams are
  // written.
  const { raftReadTimeout, raftWriteTimeout } = effective(config);
  const idleTimeoutMs = milliseconds(Math.max(raftReadTimeout, raftWriteTimeout));
  const { onUnexpected } = server.options;
  peers.serve(peerHttp(forPeers, { budget, onUnexpected, idleTimeoutMs }), limits);
  startLogger.running(member, opened.directory);
  listeners.serveMetrics();
  await host.whenPublished();
  startLogger.published(member, opened.clusterId);
  listeners.serveClients();
  startLogger.ready();
  hooks.onReady?.();
  startLogger.serving();
  for (const feature of features) feature.start?.();
  setTimeout(() => opened.database.reader.begin(), READER_START_MS).unref();
  if (opened.isCold) host.warmValues();
  if (member.auth.enabled) passwordPool.begin();
  const parts = { config, log, server, listeners, http, host, handle, peers, passwordPool, features };
  return { config, handle, router: server, stop: () => stopServer(parts) };
}

/** Checks the configuration and binds all addresses, before the member's data is opened. */
async function openListeners(config: Config, log: Logger) {
  const startLogger = new StartLogger(log, config);
  const kind = inspectDirectory(config, log, startLogger);
  startLogger.peerListeners();
  const error = reusePortReason(config, process.versions.node);
  if (error !== undefined) log.warn(HERE, "listening without SO_REUSEPORT", { error });
  const problem = checkStart(config, kind === "empty");
  if (problem !== undefined) failStart(problem, log);
  const peers = await PeerListeners.open(config, log);
  startLogger.clientListeners();
  const limits = connectionLimits(descriptorLimit(log));
  return { kind, peers, limits, sockets: await ClientSockets.open(config) };
}

/**
 * Logs a bug in this server that a client's request has triggered. Only that call or its connection
 * has failed.
 */
function logFailure(log: Logger, error: unknown): void {
  log.error(HERE, "internal error while handling a request", {
    error: errorMessage(error),
    stacktrace: error instanceof Error ? error.stack : undefined,
  });
}

/** Checks the data directory. Reasons against a start are logged. */
function inspectDirectory(config: Config, log: Logger, startLogger: StartLogger): DirKind {
  const kind = identifyDataDir(config.dataDir, log);
  if (kind === undefined) throw new LoggedStartError(`${config.dataDir} cannot be used as a data directory`);
  startLogger.dataDirectory(kind);
  checkPermission(config.dataDir, log);
  checkPermission(join(config.dataDir, "member"), log);
  return kind;
}

/** The descriptors that connections leave over must be enough for the log and the database. */
function descriptorLimit(log: Logger): number {
  const limit = fileDescriptorLimit();
  const least = DESCRIPTORS_LEFT_BY_CLIENTS;
  if (limit === 0 || limit > least) return limit;
  const reason = "file descriptor limit of etcd process is too low; please set higher";
  log.fatal(HERE, reason, { limit, "recommended-limit": least });
  throw new LoggedStartError(reason);
}

function clientListeners(parts: ListenerParts): ClientListeners {
  try {
    return new ClientListeners(parts);
  } catch (reason) {
    const error = errorMessage(reason);
    if (parts.config.enableGrpcGateway) parts.log.error(HERE, "registerGateway failed", { error });
    throw reason;
  }
}

/** Creates the log of slow requests, with a clock that is as precise as its limits need. */
function slowRequestsOf(config: Config, log: Logger, clock: TurnClock): SlowRequests {
  const limits = {
    applyMs: config.warningApplyDuration / MILLISECOND,
    unaryMs: config.warningUnaryRequestDuration / MILLISECOND,
  };
  const nowMs = isExactFor(limits) ? () => performance.now() : () => clock.turnMs();
  return new SlowRequests(log, limits, nowMs, timeBefore);
}

/** Returns the time in UTC, with microseconds. */
function timeBefore(ms: number): string {
  const micros = nowMicros() - Math.round(ms * 1000);
  const head = new Date(micros / 1000).toISOString().slice(0, -"000Z".length);
  return `${head}${String(micros % 1_000_000).padStart(6, "0")}Z`;
}
