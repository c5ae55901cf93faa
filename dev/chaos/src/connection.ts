/**
 * A client's connection to one member. It uses grpc-js instead of our client, so that a bug in our
 * gRPC engine cannot cancel itself out, and it never retries: each attempt is part of the history.
 */
import { AuthService, type Method } from "@etcd-ts/proto";
import {
  Client,
  type ClientDuplexStream,
  credentials,
  Metadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import type { Host } from "./network.ts";

/** Certificates in PEM. Without `login`, the certificate's common name is the user. */
export interface Identity {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly login?: { readonly name: string; readonly password: string };
}

export class Connection {
  private current: { readonly address: string; readonly client: Client } | undefined;
  private token: Promise<string> | undefined;

  constructor(
    private readonly host: Host,
    private readonly identity: Identity,
  ) {}

  /** Sends one request and returns the first response. Rejects with a `ServiceError`. */
  async call<Request, Response>(
    method: Method<Request, Response>,
    request: Partial<NoInfer<Request>>,
    timeoutMs = 3000,
  ): Promise<Response> {
    const metadata = new Metadata();
    const { login } = this.identity;
    const { authenticate } = AuthService.methods;
    const isLogin = method.path === authenticate.path;
    if (login !== undefined && !isLogin) {
      this.token ??= this.call(authenticate, login, 1000).then(({ token }) => token);
      metadata.set("token", await this.token);
    }
    return new Promise((resolve, reject) => {
      this.open(method, timeoutMs, metadata)
        .on("data", resolve)
        .on("error", (error: ServiceError) => {
          if (isLogin || error.code === status.UNAUTHENTICATED) this.token = undefined;
          reject(error);
        })
        .on("end", () => reject(new Error(`${method.path} ended without a response`)))
        .end(request);
    });
  }

  /** Opens a stream, which fails after `timeoutMs`. */
  open<Request, Response>(
    { path, request, response }: Method<Request, Response>,
    timeoutMs: number,
    metadata = new Metadata(),
  ): ClientDuplexStream<Partial<Request>, Response> {
    return this.client().makeBidiStreamRequest(
      path,
      (fields: Partial<Request>) => Buffer.from(request.encode(request.create(fields))),
      (bytes) => response.decode(bytes),
      metadata,
      { deadline: Date.now() + timeoutMs },
    );
  }

  /** Clients learn a new address at once, so that outages are the cluster's and not theirs. */
  private client(): Client {
    const { address, dnsName } = this.host;
    if (this.current?.address === address) return this.current.client;
    this.current?.client.close();
    const { ca, key, cert } = this.identity;
    const tls = credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert));
    const client = new Client(`ipv4:${address}:2379`, tls, {
      "grpc.ssl_target_name_override": dnsName,
      "grpc.enable_retries": 0,
      "grpc.enable_http_proxy": 0,
      "grpc.enable_channelz": 0,
      "grpc.initial_reconnect_backoff_ms": 100,
      "grpc.max_reconnect_backoff_ms": 200,
      "grpc.max_receive_message_length": -1,
    });
    this.current = { address, client };
    return client;
  }
}

/** Resolves to undefined if the call fails with a gRPC status. Any other error is a bug. */
export async function attempt<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isGrpcError(error)) return undefined;
    throw error;
  }
}

export function isGrpcError(error: unknown): error is ServiceError {
  return error instanceof Error && "details" in error;
}
