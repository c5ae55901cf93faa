/** Creates a client that speaks gRPC, on Node, Bun and Deno. */

import type { ConnectionOptions } from "node:tls";
import { asBuffer } from "@etcd-ts/base";
import { clientTlsOptions } from "@etcd-ts/transport";
import { CALL_TRACER } from "./diagnostics.ts";
import { channelTo, splitEndpoint } from "./endpoint.ts";
import {
  type ClientHooks,
  COMMON_RULES,
  type CommonOptions,
  createEtcd,
  type Etcd,
  endpointList,
  TIMEOUT_MS,
  verifyConnection,
} from "./etcd.ts";
import { type Provider, RotatingSecret } from "./rpc/rotating-secret.ts";
import {
  BOOLEAN,
  checkOptions,
  DURATION,
  FUNCTION,
  OBJECT,
  type Rule,
  type Rules,
  STRING,
  TEXT_OR_BYTES,
} from "./runtime/arguments.ts";

/** The options of {@link connect} and {@link createClient}. */
export interface ConnectOptions extends CommonOptions {
  /**
   * Turns TLS on for endpoints without a scheme. `https://` endpoints always use it. A function is
   * called for each new connection, so certificates and authorities can change.
   */
  readonly tls?: TlsOptions | Provider<TlsOptions> | undefined;
  /** Pings a silent member this often during calls. etcd's minimum is 5000. Default: 10000. */
  readonly keepaliveIntervalMs?: number | undefined;
  /** Drops the connection if a ping has no response within this time. Default: 10000. */
  readonly keepaliveTimeoutMs?: number | undefined;
  /** Called when the connection to a member changes its state. */
  readonly onConnectionChange?: ((change: ConnectionStatus) => void) | undefined;
}

/** Certificates and keys, as PEM contents and not as file names. */
export interface TlsOptions {
  /** The trusted authorities. Default: those of the runtime. */
  readonly ca?: string | Uint8Array | undefined;
  /** The client certificate, followed by its intermediates. */
  readonly cert?: string | Uint8Array | undefined;
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array | undefined;
  /** The name that every member's certificate must have. Default: the host of each endpoint. */
  readonly serverName?: string | undefined;
  /** Accepts any certificate, and so any impostor. For tests only. */
  readonly insecureSkipVerify?: boolean | undefined;
}

/** A new state of the connection to a member. */
export interface ConnectionStatus {
  readonly endpoint: string;
  readonly state: "connecting" | "ready" | "failed" | "lost";
  /** Why connecting failed. Otherwise empty. */
  readonly reason: string;
}

const KEEPALIVE_MS = 10_000;

const GRPC_RULES: Rules = {
  tls: ["an object or a function", (value) => OBJECT[1](value) || FUNCTION[1](value)],
  keepaliveIntervalMs: DURATION,
  keepaliveTimeoutMs: DURATION,
  onConnectionChange: FUNCTION,
};

const PEM: Rule = [
  "the contents of a PEM file",
  (value) => TEXT_OR_BYTES[1](value) && Buffer.from(value as string).includes("-----BEGIN "),
];
const TLS_RULES: Rules = { ca: PEM, cert: PEM, key: PEM, serverName: STRING, insecureSkipVerify: BOOLEAN };

/**
 * Creates a client, logs in, and waits until a member responds. Rejects with a `RequestError` if
 * the login fails or no member responds within `timeoutMs`.
 *
 * ```ts
 * await using etcd = await connect({ endpoints: ["10.0.0.1:2379", "10.0.0.2:2379"] });
 * ```
 */
export async function connect(options: ConnectOptions = {}): Promise<Etcd> {
  return await verifyConnection(createClient(options));
}

/** Creates a client without contacting the cluster. Its first request connects and logs in. */
export function createClient(options: ConnectOptions = {}): Etcd {
  return createInterceptedClient(options, undefined);
}

export function createInterceptedClient(options: ConnectOptions, intercept: ClientHooks["intercept"]): Etcd {
  checkOptions(options, options?.channel === undefined ? { ...COMMON_RULES, ...GRPC_RULES } : COMMON_RULES);
  const {
    keepaliveIntervalMs = KEEPALIVE_MS,
    keepaliveTimeoutMs = KEEPALIVE_MS,
    onConnectionChange,
  } = options;
  const tlsByDefault = options.tls !== undefined;
  const tls = typeof options.tls === "object" ? { tls: tlsOf(options.tls) } : {};
  const rotatingTls =
    typeof options.tls === "function"
      ? new RotatingSecret({
          name: "tls",
          provider: options.tls,
          parse: (given) => clientTlsOptions(tlsOf(given)),
          timeoutMs: options.timeoutMs ?? TIMEOUT_MS,
          onError: (error) => etcd.keyspace.client.onProviderError(error),
        })
      : undefined;
  const given = endpointList(options.endpoints ?? "127.0.0.1:2379");
  const endpoints = options.channel ? given : given.map((endpoint) => normalize(endpoint, tlsByDefault));
  const channel = (endpoint: string) =>
    channelTo(normalize(endpoint, tlsByDefault), {
      ...tls,
      channel: {
        keepaliveIntervalMs,
        keepaliveTimeoutMs,
        loadTls: rotatingTls && ((signal) => rotatingTls.get(signal)),
        // An exception of the callback must not unwind through the connection.
        onState: ({ state, reason }) =>
          queueMicrotask(() => onConnectionChange?.({ endpoint, state, reason })),
      },
    });
  const etcd: Etcd = createEtcd(options, endpoints, channel, { tracer: CALL_TRACER, intercept });
  return etcd;
}

function normalize(endpoint: string, hasTls: boolean): string {
  const [scheme, address] = splitEndpoint(endpoint, hasTls);
  const url = `${scheme}://${address}`;
  if (hasTls && !scheme.endsWith("s"))
    throw new TypeError(`the option tls conflicts with the endpoint ${url}`);
  if (scheme.startsWith("http") && !/^(\[.+\]|[^:/]+):\d+$/.test(address))
    throw new TypeError(`the endpoint "${address}" must have the form host:port`);
  return url;
}

function tlsOf(options: TlsOptions): ConnectionOptions {
  const { ca, cert, key, serverName, insecureSkipVerify } = checkOptions(options, TLS_RULES);
  if ((cert === undefined) !== (key === undefined)) throw new TypeError("tls needs both cert and key");
  const pem = (value: TlsOptions["ca"]) => (typeof value === "object" ? asBuffer(value) : value);
  const material = { ca: pem(ca), cert: pem(cert), key: pem(key) };
  clientTlsOptions(material); // throws here for a bad key, and not while reconnecting
  const name = serverName === undefined ? {} : { servername: serverName };
  return { ...material, ...name, rejectUnauthorized: !insecureSkipVerify };
}
