/** Every RPC as a typed function, derived from the service tables. */

import {
  AuthService,
  ClusterService,
  ElectionService,
  HealthService,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  type Method,
  type Service,
  UsageService,
  WatchService,
} from "@etcd-ts/proto";
import { BOOLEAN, checkOptions, isObject, REQUEST_RULES, type Rules, STRING } from "../runtime/arguments.ts";
import type { ClientStream } from "./client-stream.ts";
import { completeMessage, type PartialMessage } from "./request-message.ts";
import type { CallOptions, RpcClient } from "./rpc-client.ts";

/**
 * The methods of one service. A unary method returns a promise, a server stream an async iterable,
 * and a bidirectional stream a {@link ClientStream}.
 */
export type RawService<S extends Service> = {
  readonly [Name in keyof S["methods"]]: S["methods"][Name] extends Method<infer Request, infer Response>
    ? S["methods"][Name]["kind"] extends "unary"
      ? (request?: PartialMessage<Request>, options?: CallOptions) => Promise<Response>
      : S["methods"][Name]["kind"] extends "serverStream"
        ? (request?: PartialMessage<Request>, options?: CallOptions) => AsyncIterable<Response>
        : (options?: CallOptions) => ClientStream<Request, Response>
    : never;
};

/**
 * etcd's gRPC API, with failover and logins but without namespaces or value decoding. Key-value
 * pairs and events stay encoded: use `decodeKeyValue` and `decodeEvent`.
 */
export interface RawApi {
  readonly kv: RawService<typeof KVService>;
  readonly watch: RawService<typeof WatchService>;
  readonly lease: RawService<typeof LeaseService>;
  readonly cluster: RawService<typeof ClusterService>;
  readonly maintenance: RawService<typeof MaintenanceService>;
  readonly auth: RawService<typeof AuthService>;
  readonly lock: RawService<typeof LockService>;
  readonly election: RawService<typeof ElectionService>;
  readonly health: RawService<typeof HealthService>;
  /** Space by prefix and load by client. Upstream responds with the code Unimplemented. */
  readonly usage: RawService<typeof UsageService>;
}

const isField = ([name, value]: [string, unknown]) =>
  /^[a-z0-9_.-]+$/.test(name) && typeof value === "string" && /^[ -~]*$/.test(value);

const CALL_RULES: Rules = {
  ...REQUEST_RULES,
  endpoint: STRING,
  isSingleAttempt: BOOLEAN,
  metadata: ["lower-case names with ASCII values", (v) => isObject(v) && Object.entries(v).every(isField)],
};

export function rawApi(client: RpcClient): RawApi {
  const bind = <S extends Service>({ methods }: S) =>
    Object.fromEntries(
      Object.entries(methods).map(([name, method]) => [name, bindMethod(client, method)]),
    ) as RawService<S>;
  return {
    kv: bind(KVService),
    watch: bind(WatchService),
    lease: bind(LeaseService),
    cluster: bind(ClusterService),
    maintenance: bind(MaintenanceService),
    auth: bind(AuthService),
    lock: bind(LockService),
    election: bind(ElectionService),
    health: bind(HealthService),
    usage: bind(UsageService),
  };
}

function bindMethod(client: RpcClient, method: Method): unknown {
  const open = (options = {}) => client.stream(method, checkOptions(options, CALL_RULES));
  if (method.kind === "unary")
    return async (request = {}, options = {}) =>
      await client.unary(method, request, checkOptions(options, CALL_RULES));
  if (method.kind !== "serverStream") return open;
  return async function* (request = {}, options = {}) {
    const message = completeMessage(method.request, request);
    const stream = open(options);
    stream.send(message);
    stream.end();
    yield* stream;
  };
}
