/**
 * The console of `etcdctl console`. Whoever can call it has etcdctl's identity, and other users and
 * web pages can reach a loopback port. So the printed link has a token, which the page exchanges
 * once for a secret, and every call must carry that secret in a header.
 */

import { randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { ByteBudget } from "@etcd-ts/base";
import type { HttpGet, RpcClient } from "@etcd-ts/client";
import {
  type Handler,
  Http1Exchange,
  Http1Server,
  JSON_TYPE,
  Routes,
  respondWithError,
  serveRequest,
} from "@etcd-ts/http";
import { keepsTls } from "@etcd-ts/ops";
import { allServices, ClusterService, MaintenanceService, type Method } from "@etcd-ts/proto";
import { readOnly } from "./read-only.ts";
import { type Metadata, relay } from "./relay.ts";
import { ROOT_PATH, site } from "./site.ts";

export interface LoopbackConsoleOptions {
  readonly client: RpcClient;
  /** The client's endpoints, with their schemes. */
  readonly endpoints: readonly string[];
  readonly httpGet: HttpGet;
  /** The user that the client's credentials name, or empty. */
  readonly user: string;
  readonly isReadOnly: boolean;
  /** 0 selects a free port. */
  readonly port: number;
  onUnexpected(error: unknown): void;
}

const MEMORY_BYTES_MAX = 1024 ** 3;
const CONNECTIONS_MAX = 256;
const RESOLVE_TIMEOUT_MS = 2000;

/** Resolves with the link to open. Rejects if the port cannot be bound. */
export async function loopbackConsole(
  options: LoopbackConsoleOptions,
): Promise<{ link: string; close(): void }> {
  const { user, isReadOnly } = options;
  const budget = new ByteBudget(MEMORY_BYTES_MAX);
  const methods = allServices.flatMap((service) => Object.values<Method>(service.methods));
  const toCluster = relay({ ...options, budget, methods, resolve: resolver(options) });
  const [token, secret] = [randomBytes(16).toString("hex"), randomBytes(16).toString("hex")];
  let isTokenUsed = false;
  const api: Handler = (exchange, url) => {
    const given = exchange.header("console-secret") ?? "";
    if (url.path === "/session" && !isTokenUsed && equals(given, token)) isTokenUsed = true;
    else if (!equals(given, secret)) return respondWithError(exchange, 401, "the link has expired");
    if (url.path !== "/session") return toCluster(exchange, url);
    exchange.respond(200, [JSON_TYPE], JSON.stringify({ secret, user, isReadOnly }));
  };
  const routes = new Routes();
  // Any port is accepted, because an SSH tunnel can change it.
  routes.add(
    ROOT_PATH,
    site(({ host }) => /^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host), isReadOnly ? readOnly(api) : api),
  );
  const http = new Http1Server({ budget, onUnexpected: options.onUnexpected }, (request) =>
    serveRequest(new Http1Exchange(request), routes),
  );
  const listener = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => http.accept(socket));
  listener.maxConnections = CONNECTIONS_MAX;
  await once(listener.listen(options.port, "127.0.0.1"), "listening");
  return {
    link: `http://127.0.0.1:${(listener.address() as AddressInfo).port}${ROOT_PATH}#token=${token}`,
    close() {
      listener.close();
      http.closeAll();
    },
  };
}

function equals(given: string, expected: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Prefers the given endpoints, because the advertised URLs may be unreachable from here. */
function resolver({ client, endpoints }: LoopbackConsoleOptions) {
  const known = new Map<string, string>();
  async function refresh(metadata: Metadata) {
    const call = { metadata, timeoutMs: RESOLVE_TIMEOUT_MS };
    const { members } = await client.unary(ClusterService.methods.memberList, {}, call);
    const idOf = (endpoint: string) =>
      client.unary(MaintenanceService.methods.status, {}, { ...call, endpoint }).then(
        ({ header }) => header?.memberId,
        () => undefined,
      );
    const ids = await Promise.all(endpoints.map(idOf));
    known.clear();
    for (const { id, clientUrls } of members)
      for (const url of clientUrls) {
        const given = endpoints[ids.indexOf(id)];
        if (given !== undefined || keepsTls(url, endpoints)) known.set(url, given ?? url);
      }
  }
  return async (url: string, metadata: Metadata) => {
    if (endpoints.includes(url)) return url;
    if (!known.has(url)) await refresh(metadata);
    return known.get(url);
  };
}
