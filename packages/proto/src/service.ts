/**
 * Services as data: the gRPC router, the JSON gateway, the client and the proxy use the same table.
 */

import type { Codec } from "./codec.ts";

export type MethodKind = "unary" | "serverStream" | "clientStream" | "bidi";

export interface Method<Request = unknown, Response = unknown> {
  readonly name: string;
  /** The `:path` of a call. */
  readonly path: string;
  readonly kind: MethodKind;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
  /** Paths in the JSON gateway. All are `POST`, with the whole request as the body. */
  readonly gatewayPaths: readonly string[];
}

/** Narrows the decoded request of a call to `path`: the path selected the codec that decoded it. */
export function isRequestOf<Request>(
  method: Method<Request>,
  path: string,
  _request: unknown,
): _request is Request {
  return method.path === path;
}

export interface Service {
  /** With its package: `etcdserverpb.KV`. */
  readonly name: string;
  readonly methods: Readonly<Record<string, Method>>;
}

/**
 * The gRPC proxy sets this on the calls that it forwards, so that members ignore its certificate.
 */
export const PROXIED_METADATA = "etcd-proxied";
