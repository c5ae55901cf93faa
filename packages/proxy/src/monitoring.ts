/** The HTTP endpoints of the gRPC proxy: its own health and metrics, and those of the cluster. */

import { once } from "node:events";
import { get } from "node:http";
import { buffer } from "node:stream/consumers";
import { counter, gauge, splitHostPort, utf8Bytes } from "@etcd-ts/base";
import { errorText, RequestError, RpcClient, splitEndpoint, type Transport } from "@etcd-ts/client";
import { LocalChannel, type Router } from "@etcd-ts/grpc";
import {
  GcObserver,
  grpcFamilies,
  type Handler,
  JSON_TYPE,
  MetricsEndpoint,
  onlyGet,
  ProcessFamilies,
  Routes,
  respondWithError,
} from "@etcd-ts/http";
import { KVService } from "@etcd-ts/proto";
import { clientTlsOptions, dial } from "@etcd-ts/transport";
import { dialOptions } from "./addresses.ts";
import type { RangeCache } from "./range-cache.ts";
import type { WatchGroups } from "./watch-group.ts";

const HEALTH_TIMEOUT_MS = 1000;
const SCRAPE_TIMEOUT_MS = 30_000;

export interface Monitored {
  readonly client: RpcClient;
  readonly transport: Transport;
  readonly server: Router;
  readonly cache: RangeCache;
  readonly watches: WatchGroups;
}

export function monitoringRoutes({ client, transport, server, cache, watches }: Monitored): Routes {
  const processFamilies = new ProcessFamilies(new GcObserver());
  const metrics = new MetricsEndpoint(() => [
    gauge("etcd_grpc_proxy_cache_hits_total", "Reads served from the cache.", cache.hits),
    gauge("etcd_grpc_proxy_cache_misses_total", "Cacheable reads that were forwarded.", cache.misses),
    gauge("etcd_grpc_proxy_cache_keys_total", "Entries in the cache.", cache.size),
    gauge("etcd_grpc_proxy_watchers_coalescing_total", "Watches saved.", watches.coalescedWatchers),
    counter("etcd_grpc_proxy_events_coalescing_total", "Watch responses saved.", watches.coalescedEvents),
    ...grpcFamilies(server.counters()),
    ...processFamilies.families(),
  ]);
  const routes = new Routes();
  routes.add("/health", healthHandler(client));
  routes.add(
    "/proxy/health",
    healthHandler(new RpcClient({ endpoints: ["proxy"], channel: () => new LocalChannel(server) })),
  );
  routes.add("/proxy/metrics", (exchange) => metrics.serve(exchange));
  let inFlight: Promise<Buffer> | undefined;
  routes.add("/metrics", (exchange) => {
    inFlight ??= scrapeMember(client.pool.current, transport).finally(() => {
      inFlight = undefined;
    });
    inFlight.then(
      (body) => exchange.respond(200, [["Content-Type", "text/plain; version=0.0.4"]], body),
      () => respondWithError(exchange, 500, "Internal server error"),
    );
  });
  return routes;
}

/** Makes a linearizable read. A cluster that demands credentials for it counts as healthy. */
function healthHandler(client: RpcClient): Handler {
  return onlyGet(async (exchange) => {
    try {
      await client.unary(KVService.methods.range, { key: utf8Bytes("a") }, { timeoutMs: HEALTH_TIMEOUT_MS });
    } catch (error) {
      const name = error instanceof RequestError ? error.errorName : undefined;
      if (name !== "permissionDenied" && name !== "userEmpty")
        return respondWithError(
          exchange,
          503,
          JSON.stringify({ health: "false", reason: `GET ERROR:${errorText(error)}` }),
        );
    }
    exchange.respond(200, [JSON_TYPE], JSON.stringify({ health: "true", reason: "" }));
  });
}

async function scrapeMember(endpoint: string, { tlsByDefault = false, channel }: Transport): Promise<Buffer> {
  const [scheme, rest] = splitEndpoint(endpoint, tlsByDefault);
  const { host = "localhost", port = "" } = splitHostPort(rest) ?? {};
  const address = scheme.startsWith("unix") ? { path: rest } : { host, port: Number(port) };
  const tls = scheme.endsWith("s") ? (channel?.reloadTls ?? (() => clientTlsOptions({}))) : undefined;
  const socket = await dial(address, { ...dialOptions(), tls });
  try {
    const signal = AbortSignal.timeout(SCRAPE_TIMEOUT_MS);
    const request = get({ host, path: "/metrics", signal, createConnection: () => socket });
    request.on("error", () => socket.destroy());
    const [response] = await once(request, "response");
    if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`);
    return await buffer(response);
  } finally {
    socket.destroy();
  }
}
