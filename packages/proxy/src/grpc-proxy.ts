/** `etcd grpc-proxy`: connects the client of the cluster, the services and the listeners. */

import {
  ByteBudget,
  clientBytesOf,
  errorStack,
  HERE,
  isTls,
  type Logger,
  memoryOfProcess,
  notifyInitDaemon,
  parseUrl,
} from "@etcd-ts/base";
import { Client, errorText, splitEndpoint, syncEndpoints, type Transport } from "@etcd-ts/client";
import { DEFAULT_SERVER_OPTIONS, GrpcServer } from "@etcd-ts/grpc";
import { addProfiles, httpService, type Routes, serveRequest } from "@etcd-ts/http";
import { defaultLog } from "@etcd-ts/logging";
import { ClusterService, LeaseService, WatchService } from "@etcd-ts/proto";
import type { TlsAcceptor } from "@etcd-ts/transport";
import {
  ConnectionCount,
  type ListeningSocket,
  openSocket,
  type PortHandlers,
  PortListener,
} from "@etcd-ts/transport";
import { discoverEndpoints, openListenAddress } from "./addresses.ts";
import { Balancer } from "./balancer.ts";
import { logCalls } from "./call-log.ts";
import { listenerTls, memberTls } from "./certificates.ts";
import { type GrpcProxyFlags, timerMs, validateFlags } from "./flags.ts";
import { Forwarder, forwardTo } from "./forwarding.ts";
import { KeepAlives } from "./keep-alives.ts";
import { withLeasing } from "./leasing.ts";
import { METADATA_BYTES } from "./limits.ts";
import { monitoringRoutes } from "./monitoring.ts";
import { Namespace } from "./namespace.ts";
import { Ordering } from "./ordering.ts";
import { RangeCache } from "./range-cache.ts";
import { listProxies, register } from "./registration.ts";
import { WatchGroups } from "./watch-group.ts";
import { WatchStream } from "./watch-stream.ts";

/** The minimum is that of grpc-go. Members disconnect clients that ping much more often. */
const PING_INTERVAL_MS_MIN = 10_000;
/** clientv3's value for `--max-send-bytes=0`. */
const DEFAULT_SEND_BYTES = 2 * 1024 * 1024;

/**
 * Each kind of traffic has its own connections. A member limits the streams and the unread
 * responses of a connection, and watches or a stalled snapshot must not take them from other calls.
 */
type Clients = Readonly<Record<"unary" | "watches" | "streams", Client>>;

export async function startGrpcProxy(flags: GrpcProxyFlags): Promise<void> {
  const error = validateFlags(flags);
  if (error !== undefined) throw new Error(error);
  const logger = defaultLog(flags.debug ? "debug" : "info");
  const address = flags["listen-addr"];
  const tls = listenerTls(flags, logger);
  const socket = await openListenAddress(flags);
  logger.info(HERE, "listening for gRPC proxy client requests", { address });

  const transport = memberTransport(flags, logger);
  const clients = await createClients(flags, transport, logger);
  const client = clients.unary;
  const server = createServer(flags, logger);
  const monitored = { client, transport, server, ...addServices(server, clients, flags, logger) };
  const routes = monitoringRoutes(monitored);
  if (flags["enable-pprof"]) {
    addProfiles(routes);
    logger.info(HERE, "gRPC proxy enabled pprof", { path: "/debug/pprof" });
  }
  serve(socket, tls, server, routes, true);
  if (flags["metrics-addr"] !== "") {
    const url = parseUrl(flags["metrics-addr"]);
    if (!url.ok) throw new Error(`cannot parse ${JSON.stringify(flags["metrics-addr"])}`);
    if (isTls(url.value) && tls === undefined)
      throw new Error(`cannot listen on TLS for ${url.value.host}: KeyFile and CertFile are not presented`);
    const metricsSocket = await openSocket(url.value, { socketReusePort: false });
    logger.info(HERE, "gRPC proxy listening for metrics", { address: url.value.text });
    serve(metricsSocket, isTls(url.value) ? tls : undefined, server, monitoringRoutes(monitored), false);
    logger.info(HERE, "gRPC proxy server metrics URL serving");
  }
  if (flags["resolver-prefix"] !== "") void register(client, flags, logger);
  logger.info(HERE, "started gRPC proxy", { address });
  notifyInitDaemon(logger);
}

function memberTransport(flags: GrpcProxyFlags, logger: Logger): Transport {
  const reloadTls = memberTls(flags, logger);
  const pingMs = timerMs(flags["dial-keepalive-time"]);
  return {
    tlsByDefault: reloadTls !== undefined,
    channel: {
      reloadTls,
      keepaliveIntervalMs: pingMs && Math.max(pingMs, PING_INTERVAL_MS_MIN),
      keepaliveTimeoutMs:
        timerMs(flags["dial-keepalive-timeout"]) || DEFAULT_SERVER_OPTIONS.keepaliveTimeoutMs,
      keepaliveWithoutCalls: flags["permit-without-stream"],
      ...(flags["max-recv-bytes"] > 0 && { maxReceiveMessageBytes: flags["max-recv-bytes"] }),
      onState({ server: address, state, reason }) {
        if (state === "failed")
          logger.warn(HERE, "failed to connect to endpoint", { address, error: reason });
        else logger.debug(HERE, "connection state changed", { address, state });
      },
    },
  };
}

async function createClients(flags: GrpcProxyFlags, transport: Transport, logger: Logger): Promise<Clients> {
  const discovered = await discoverEndpoints(flags, flags.cacert, logger);
  const endpoints = discovered.length > 0 ? discovered.map(({ url }) => url) : flags.endpoints;
  if (endpoints.length === 0) throw new Error("etcdclient: no available endpoints");
  const connect = () => new Client({ endpoints, transport, maxRequestBytes: sendBytesMax(flags) });
  const [unary, watches, streams] = [connect(), connect(), connect()];
  // All proxies have the same list of endpoints. A random start spreads their watches over it.
  for (const { pool } of [watches, streams]) pool.startAtRandom();
  const intervalMs = timerMs(flags["endpoints-auto-sync-interval"]);
  const usesTls = endpoints.some((it) => splitEndpoint(it, transport.tlsByDefault ?? false)[0].endsWith("s"));
  if (intervalMs > 0)
    void syncEndpoints(unary, intervalMs, usesTls, (error) => {
      for (const { pool } of [watches, streams]) pool.replace(unary.pool.endpoints);
      if (error) logger.info(HERE, "Auto sync endpoints failed.", { error: errorText(error) });
      else logger.debug(HERE, "set etcd endpoints by autoSync", { endpoints: unary.pool.endpoints });
    });
  return { unary, watches, streams };
}

function sendBytesMax({ "max-send-bytes": bytes }: GrpcProxyFlags): number {
  return bytes > 0 ? bytes : DEFAULT_SEND_BYTES;
}

function createServer(flags: GrpcProxyFlags, logger: Logger): GrpcServer {
  const { maxConcurrentStreams, maxReceiveMessageBytes, keepaliveTimeoutMs } = DEFAULT_SERVER_OPTIONS;
  return new GrpcServer({
    maxConcurrentStreams:
      Math.min(flags["max-concurrent-streams"], maxConcurrentStreams) || maxConcurrentStreams,
    maxReceiveMessageBytes: Math.max(flags["max-send-bytes"], maxReceiveMessageBytes),
    maxHeaderListBytes: METADATA_BYTES,
    budget: new ByteBudget(clientBytesOf(0, memoryOfProcess())),
    // Only the members can check a token.
    isAuthenticated: () => true,
    keepaliveMinTimeMs: timerMs(flags["grpc-keepalive-min-time"]),
    keepaliveIntervalMs: timerMs(flags["grpc-keepalive-interval"]),
    keepaliveTimeoutMs: timerMs(flags["grpc-keepalive-timeout"]) || keepaliveTimeoutMs,
    onUnexpected: (error) => logger.error(HERE, "unexpected error in a call", { error: errorStack(error) }),
  });
}

function addServices(server: GrpcServer, clients: Clients, flags: GrpcProxyFlags, logger: Logger) {
  const balancer = new Balancer(clients.unary.pool);
  balancer.monitor(clients.unary, logger, (endpoint) => {
    for (const { pool } of Object.values(clients)) pool.leave(endpoint);
  });
  const namespace = flags.namespace === "" ? undefined : new Namespace(flags.namespace);
  const ordering = flags["experimental-serializable-ordering"] ? new Ordering() : undefined;
  const leasingPrefix = flags["experimental-leasing-prefix"];
  let forward = forwardTo(balancer, sendBytesMax(flags));
  if (ordering) forward = ordering.wrap(forward);
  if (namespace) forward = namespace.wrap(forward);
  if (leasingPrefix) {
    forward = withLeasing(forward, leasingPrefix);
    logger.warn(
      HERE,
      "writes revoke leasing keys, but this proxy acquires none; linearizable reads need a quorum",
    );
  }
  const cache = new RangeCache(() => performance.now());
  const watches = new WatchGroups(clients.watches, namespace);
  const keepAlives = new KeepAlives(balancer);
  new Forwarder({ forward, client: clients.streams, namespace, ordering, cache }).addTo(server);
  server.addStream(WatchService.methods.watch.path, (call) => new WatchStream(call, watches));
  server.addStream(LeaseService.methods.leaseKeepAlive.path, (call) => keepAlives.serve(call));
  if (flags["advertise-client-url"] !== "") {
    const { memberList } = ClusterService.methods;
    let inFlight: ReturnType<typeof listProxies> | undefined;
    server.addUnary(memberList.path, async (call) => {
      inFlight ??= listProxies(clients.unary, flags).finally(() => {
        inFlight = undefined;
      });
      call.respond(memberList.response.encode({ header: undefined, members: await inFlight }));
    });
  }
  if (flags["experimental-enable-grpc-logging"]) logCalls(server, logger);
  return { cache, watches };
}

function serve(
  listening: ListeningSocket,
  tls: TlsAcceptor | undefined,
  server: GrpcServer,
  routes: Routes,
  servesGrpc: boolean,
): void {
  const { budget, onUnexpected } = server.options;
  const { http1, onHttpRequest } = httpService({ budget, onUnexpected }, (exchange) =>
    serveRequest(exchange, routes),
  );
  const handlers: PortHandlers = {
    onHttp1: (socket, bytes, gate) => http1.accept(socket, bytes, gate),
    onHttp2: (socket, bytes, gate) =>
      server.accept(socket, bytes, servesGrpc && !tls ? { gate } : { gate, onHttpRequest, servesGrpc }),
  };
  new PortListener(listening, {
    plain: tls ? undefined : handlers,
    tls: tls && { ...handlers, handshakes: tls },
    count: new ConnectionCount(),
    // A proxy has no files to reserve descriptors for.
    connectionsMax: Number.POSITIVE_INFINITY,
    budget,
    precedence: "client",
  });
}
