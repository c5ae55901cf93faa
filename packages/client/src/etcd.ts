/** The client object, independent of the transport and the runtime. */

import { Auth } from "./admin/auth.ts";
import { Maintenance } from "./admin/maintenance.ts";
import { Members } from "./admin/members.ts";
import { Keyspace } from "./kv/keyspace.ts";
import { TEXT_CODEC } from "./kv/value-codec.ts";
import { Leases } from "./lease/leases.ts";
import { type Session, type SessionOptions, SessionRegistry } from "./lease/session.ts";
import type { CallTracer } from "./rpc/call-trace.ts";
import type { Channel } from "./rpc/channel.ts";
import { CREDENTIALS, type Credentials } from "./rpc/credentials.ts";
import { type RawApi, rawApi } from "./rpc/raw-api.ts";
import type { Provider } from "./rpc/rotating-secret.ts";
import { type FailedAttempt, RpcClient } from "./rpc/rpc-client.ts";
import {
  BOOLEAN,
  checkOptions,
  DURATION,
  FUNCTION,
  POSITIVE,
  REQUEST_RULES,
  type Rule,
  type Rules,
} from "./runtime/arguments.ts";
import { noop, sleep, waitFor } from "./runtime/timers.ts";
import { Store } from "./store.ts";

/** The options that every transport accepts. */
export interface CommonOptions {
  /**
   * Client URLs or `host:port`, as an array or separated by commas. The client picks one at
   * random, and moves on when it fails. Default: `127.0.0.1:2379`; in a browser, the page's origin.
   */
  readonly endpoints?: string | readonly string[] | undefined;
  /**
   * Starts with the first endpoint, such as a member on the same machine. Default: false, except
   * for the clients of an embedded server.
   */
  readonly keepEndpointOrder?: boolean | undefined;
  /**
   * The client logs in with these, and again whenever its token becomes invalid. A function is
   * called for each login, so the password can change.
   */
  readonly credentials?: Credentials | Provider<Credentials> | undefined;
  /** A token issued elsewhere. Without credentials, it cannot be refreshed. */
  readonly token?: string | undefined;
  /** The default limit for a request, including its retries. Default: 10000. */
  readonly timeoutMs?: number | undefined;
  /** The client rejects larger requests. Default: 2 MiB. */
  readonly maxRequestBytes?: number | undefined;
  /** Adds the voting members' advertised URLs to the endpoints this often. Default: never. */
  readonly discoveryIntervalMs?: number | undefined;
  /**
   * Receives the errors that no promise can report: a lost lease, an invalid value in a cache, and
   * an error that blocks or ends a cache, a registration or a campaign. Default: prints a
   * warning with `console.warn`.
   */
  readonly onError?: ((error: unknown) => void) | undefined;
  /**
   * How often a client with open watches or calls checks its member and the cluster's revision.
   * The times to leave a member and to report staleness scale with it. It must be well above the
   * latency of a read. Default: 5000.
   */
  readonly probeIntervalMs?: number | undefined;
  /** Called for each failed attempt of a request, for logging. */
  readonly onFailedAttempt?: ((failure: FailedAttempt) => void) | undefined;
  /** Replaces the transport, for example with `gateway()`. */
  readonly channel?: ((endpoint: string) => Channel) | undefined;
}

export const TIMEOUT_MS = 10_000;

const ENDPOINTS: Rule = [
  "a non-empty string or array of strings",
  (value) => {
    const list = typeof value === "string" ? value.split(",") : value;
    return Array.isArray(list) && list.length > 0 && list.every((v) => typeof v === "string" && v.trim());
  },
];

export const COMMON_RULES: Rules = {
  endpoints: ENDPOINTS,
  keepEndpointOrder: BOOLEAN,
  credentials: [`${CREDENTIALS[0]} or a function`, (v) => CREDENTIALS[1](v) || FUNCTION[1](v)],
  token: ["printable ASCII text", (v) => typeof v === "string" && /^[ -~]+$/.test(v)],
  timeoutMs: DURATION,
  maxRequestBytes: POSITIVE,
  discoveryIntervalMs: DURATION,
  onError: FUNCTION,
  probeIntervalMs: POSITIVE,
  onFailedAttempt: FUNCTION,
  channel: FUNCTION,
};

/**
 * A client of a cluster, and the {@link Store} of all its keys as text. Create it with `connect`.
 */
export class Etcd extends Store<string> {
  /** Leases without automatic renewal. */
  readonly leases: Leases;
  /** Cluster membership. */
  readonly members: Members;
  /** Users, roles and permissions. */
  readonly auth: Auth;
  /** Status, compaction, backups and alarms. */
  readonly maintenance: Maintenance;
  /** Every RPC with its protocol messages, as in `etcd.raw.kv.range({ key })`. */
  readonly raw: RawApi;
  private closing: Promise<void> | undefined;

  /** @internal */
  constructor(client: RpcClient) {
    super(new Keyspace(client, "", TEXT_CODEC), new SessionRegistry(client));
    this.raw = rawApi(client);
    this.leases = new Leases(client);
    this.members = new Members(this.raw);
    this.auth = new Auth(this.raw, this.keyspace);
    this.maintenance = new Maintenance(this.raw, () => this.endpoints);
  }

  /** The configured and discovered endpoints. */
  get endpoints(): readonly string[] {
    return [...this.keyspace.client.pool.endpoints];
  }

  /** Grants a lease, and renews it until the session is closed or lost. */
  async session(options: SessionOptions = {}): Promise<Session> {
    const session = await this.sessions.open(
      checkOptions(options, { ...REQUEST_RULES, ttlSeconds: POSITIVE }),
    );
    this.sessions.reportLoss(session);
    return session;
  }

  /** @internal */
  onLeaseEnded(id: bigint): void {
    this.sessions.onLeaseEnded(id);
  }

  /**
   * Aborts the signals of all locks, and ends watches and registrations. When the callbacks of
   * `withLock` and `run` have ended, it closes the sessions, rejects requests in flight, and closes
   * the connections. Afterwards nothing keeps the process alive. A lock from `lock` or `campaign`
   * that was not released expires after its TTL, since its holder may still work.
   *
   * Resolves after `timeoutMs` at the latest (default: 10000), so a callback can await it too. The
   * rest then continues in the background, and each callback keeps its lock until it ends.
   */
  async close(options: { readonly timeoutMs?: number | undefined } = {}): Promise<void> {
    const { client } = this.keyspace;
    const { timeoutMs = TIMEOUT_MS } = checkOptions(options, { timeoutMs: DURATION });
    client.drain();
    this.closing ??= this.sessions.close().then(() => client.close());
    await waitFor(this.closing, timeoutMs);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

export function endpointList(endpoints: string | readonly string[]): string[] {
  const list = (typeof endpoints === "string" ? endpoints.split(",") : endpoints).map((text) => text.trim());
  // The message omits the endpoint, because it would show the password.
  if (list.some((endpoint) => /^(?!unixs?:)(https?:\/\/)?[^/]*@/i.test(endpoint)))
    throw new TypeError("an endpoint must not contain a user or a password; use the option credentials");
  return list;
}

export interface ClientHooks {
  readonly tracer?: CallTracer;
  /** Replaces each new channel. The embedded server injects faults with it. */
  readonly intercept?: ((channel: Channel) => Channel) | undefined;
}

export function createEtcd(
  options: CommonOptions,
  endpoints: readonly string[],
  defaultChannel: (endpoint: string) => Channel,
  { tracer, intercept = (channel) => channel }: ClientHooks = {},
): Etcd {
  const { timeoutMs = TIMEOUT_MS, channel = defaultChannel, discoveryIntervalMs, onFailedAttempt } = options;
  const client = new RpcClient({
    ...options,
    endpoints,
    channel: (endpoint) => intercept(channel(endpoint)),
    // An exception of the callback must not replace the outcome of a request.
    onFailedAttempt: onFailedAttempt && ((failure) => queueMicrotask(() => onFailedAttempt(failure))),
    tracer,
    timeoutMs,
    loginTimeoutMs: timeoutMs,
    requireLeader: true,
    rejectsWithAbortReason: true,
  });
  if (!options.keepEndpointOrder) client.pool.startAtRandom();
  const etcd = new Etcd(client);
  if (discoveryIntervalMs !== undefined) void discoverEndpoints(etcd, discoveryIntervalMs);
  return etcd;
}

/** Logs in and waits for a response of any member. Closes the client if that fails. */
export async function verifyConnection(etcd: Etcd): Promise<Etcd> {
  try {
    await etcd.keyspace.client.logIn();
    await etcd.maintenance.status().catch((error: unknown) => {
      // Status can require a role that this user lacks. The member has responded all the same.
      if (!/(etcdserver|auth): (permission denied|user name is empty)$/.test(String(error))) throw error;
    });
    return etcd;
  } catch (error) {
    await etcd.close();
    throw error;
  }
}

/**
 * Adds the members' advertised URLs. The configured endpoints stay, because those URLs may be
 * unreachable from here.
 */
async function discoverEndpoints(etcd: Etcd, intervalMs: number): Promise<void> {
  const { pool, closed } = etcd.keyspace.client;
  const configured = pool.endpoints;
  const isSecure = (url: string) => /^(https|unixs):/i.test(url);
  // A client that was given TLS endpoints must not send its password in plain text.
  const isUsable = (url: string) => /^http/i.test(url) && isSecure(url) === configured.some(isSecure);
  while (!closed.aborted) {
    await etcd.members.list().then((members) => {
      const urls = members.flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls));
      pool.replace([...new Set([...configured, ...urls.filter(isUsable)])]);
    }, noop);
    await sleep(intervalMs, closed);
  }
}
