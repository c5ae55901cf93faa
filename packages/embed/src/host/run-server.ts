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
import { CorruptionMonitor, peerHttp } from "@etcd-ts/peer";
import { addMethods, isExactFor, type Member, methodTable, Passwords, SlowRequests } from "@etcd-ts/server";
import { auditOf } from "../features/audit/audit.ts";
import { bcryptCostOf, loginsOf } from "../auth/logins.ts";
import { PasswordPool } from "../auth/password-pool.ts";
import { type Config, effective } from "../config/config.ts";
import { checkPermission, type DirKind, identifyDataDir } from "../config/data-dir.ts";
import { checkStart, LoggedStartError, reusePortReason } from "../config/start-checks.ts";
import { usageMethods } from "../features/top/usage-service.ts";
import { ClientHttp } from "../http/client-http.ts";
import { allOf, tracingOf } from "../features/tracing/tracing.ts";
import { backupOf } from "../features/backup.ts";
import { bootstrap, failStart, withInitialCluster } from "./bootstrap.ts";
import { TurnClock } from "./clock.ts";
import { connectionLimits, DESCRIPTORS_LEFT_BY_CLIENTS } from "./connection-limits.ts";
import { DatabaseEvents, HostedMember } from "./hosted-member.ts";
import { ClientListeners, ClientSockets, type ListenerParts } from "./listen.ts";
import { type OpenedMember, openMember } from "./open-member.ts";
import { peerDialOptions } from "./peer-dial-options.ts";
import { PeerListeners } from "./peer-listener.ts";
import { memberConfigOf, milliseconds } from "./server-config.ts";
import { StartLogger } from "./start-logger.ts";
import { stopServer } from "./stop-server.ts";

/** How much longer than `--max-request-bytes` an encoded message can be. */
const REQUEST_OVERHEAD_BYTES = 512 * 1024;

export interface RunningServer {
  /** The configuration in effect, with real ports in place of port 0. */
  readonly config: Config;
  readonly member: Member;
  /** The client services, for in-process calls. */
  readonly router: Router;
  /** Must be called after work is given to `member` from outside a request. */
  expectTurnEnd(): void;
  /** Finishes running calls, and then writes everything to the disk. */
  stop(): Promise<void>;
}

/** Events of a server that its owner handles. */
export interface ServerHooks {
  /** The sockets are bound. Returns the configuration to continue with. */
  onBound?(config: Config): Promise<Config>;
  /** Another member holds the data directory. The start waits until it is released. */
  onDirectoryLocked?(): void;
  /** Clients are served. */
  onReady?(): void;
  /** The member cannot continue. */
  onFatal(error: Error): void;
  /** The cluster has removed the member. This is final. */
  onRemoved(): void;
}

/** Resolves when clients are served. */
export async function runServer(requested: Config, log: Logger, hooks: ServerHooks): Promise<RunningServer> {
  const { onFatal, onRemoved, onDirectoryLocked } = hooks;
  const { kind, peers, limits, sockets } = await openListeners(requested, log);
  const bound = { ...requested, ...sockets.urls, listenPeerUrls: peers.urls };
  const given = (await hooks.onBound?.(bound)) ?? bound;
  const listed = kind === "empty" ? await withInitialCluster(given, log) : given;
  const startLogger = new StartLogger(log, listed);
  startLogger.starting(kind);
  const { config, found } =
    kind === "empty" ? await bootstrap(listed, log) : { config: listed, found: undefined };
  const openConsole = config.console ? (await import("@etcd-ts/console")).consoles.member : undefined;
  const audit = auditOf(config, log, onFatal);
  const backup = await backupOf(config, log);
  const logins = loginsOf(config, log);
  const bcryptCost = bcryptCostOf(config, log);
  const clock = new TurnClock();
  const slow = slowRequestsOf(config, log, clock);
  const memberConfig = { ...memberConfigOf(config, log, found), slow, logins, clock, onDirectoryLocked };
  const events = new DatabaseEvents(onFatal);
  const opened = await openMember(memberConfig, events, log, startLogger);
  const { member } = opened;
  const corruption = await checkCorruption(opened, config, log, () => expectTurnEnd());
  const autoDefrag = await autoDefragOf(member, config, log, () => expectTurnEnd());
  const tracing = tracingOf(config, log);
  const budget = new ByteBudget(clientBytesOf(config.clientMemoryMegabytes, memoryOfProcess()));
  const server = new GrpcServer({
    budget,
    maxReceiveMessageBytes: config.maxRequestBytes + REQUEST_OVERHEAD_BYTES,
    maxConcurrentStreams: config.maxConcurrentStreams,
    keepaliveMinTimeMs: milliseconds(config.grpcKeepaliveMinTime),
    keepaliveIntervalMs: milliseconds(config.grpcKeepaliveInterval),
    keepaliveTimeoutMs: milliseconds(config.grpcKeepaliveTimeout),
    slowCallMonitor: slow,
    tracer: allOf([tracing?.tracer, audit?.trail]),
    onTurnEnd: () => host.endTurn(),
    onUnexpected: (error) => logFailure(log, error),
  });
  const expectTurnEnd = () => server.expectTurnEnd();
  backup?.attach(member, expectTurnEnd, () => corruption!.differsFromPeers());
  const host = new HostedMember(opened, events, {
    heartbeatMs: memberConfig.heartbeatMs,
    maxSnapshots: config.maxSnapshots,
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
    audit: audit?.trail,
    passwords: new Passwords(passwordPool),
    stopGrpcServiceOnDefrag: config.featureGates.isOn("StopGRPCServiceOnDefrag"),
  };
  addMethods(server, [...methodTable(services), ...usageMethods(server)], services);
  const http = new ClientHttp({ backup, openConsole, config, log, member, server, budget, expectTurnEnd });
  const listeners = clientListeners({ config, log, sockets, limits, server, http });
  const { clusterId } = opened;
  const snapDirectory = opened.directory.snap;
  const endpoints = { ...autoDefrag?.endpoints };
  const forPeers = { endpoints, member, clusterId, network: host.network, snapDirectory, log, expectTurnEnd };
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
  backup?.start();
  void autoDefrag?.run();
  corruption?.start();
  if (opened.isCold) host.warmValues();
  if (member.auth.enabled) passwordPool.begin();
  const parts = {
    config,
    log,
    server,
    listeners,
    http,
    host,
    member,
    peers,
    passwordPool,
    autoDefrag,
    tracing,
    audit,
    backup,
    corruption,
  };
  return { config, member, router: server, expectTurnEnd, stop: () => stopServer(parts) };
}

/** Runs the initial check if it is enabled. Returns undefined if nothing compares hashes. */
async function checkCorruption(
  { member, clusterId, database, isNew }: OpenedMember,
  config: Config,
  logger: Logger,
  expectTurnEnd: () => void,
): Promise<CorruptionMonitor | undefined> {
  const { featureGates, corruptCheckTime, compactHashCheckTime } = config;
  const checksNow = featureGates.isOn("InitialCorruptCheck") && !isNew;
  const checksCompactions = featureGates.isOn("CompactHashCheck");
  if (!checksNow && !checksCompactions && corruptCheckTime === 0 && config.backupUrl === "") return undefined;
  const monitor = new CorruptionMonitor({
    member,
    clusterId,
    reader: database.reader,
    connecting: peerDialOptions(config, logger),
    logger,
    periodicIntervalMs: milliseconds(corruptCheckTime),
    compactionIntervalMs: checksCompactions ? milliseconds(compactHashCheckTime) : 0,
    expectTurnEnd,
  });
  if (checksNow) await monitor.checkInitial();
  return monitor;
}

async function autoDefragOf(member: Member, config: Config, logger: Logger, expectTurnEnd: () => void) {
  if (!config.autoDefrag) return undefined;
  const { AutoDefrag } = await import("../features/auto-defrag/auto-defrag.ts");
  const connecting = peerDialOptions(config, logger);
  const retentionMs = milliseconds(config.emergencyCompactionRetention);
  return new AutoDefrag({ member, connecting, retentionMs, logger, expectTurnEnd });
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
  const least = DESCRIPTORS_LEFT_BY_CLIENTS.value;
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

/** In UTC, with microseconds. */
function timeBefore(ms: number): string {
  const micros = nowMicros() - Math.round(ms * 1000);
  const head = new Date(micros / 1000).toISOString().slice(0, -"000Z".length);
  return `${head}${String(micros % 1_000_000).padStart(6, "0")}Z`;
}
