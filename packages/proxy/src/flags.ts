/** The flags of both proxies, with upstream's names and defaults, and the rules between them. */

import { HOUR, MILLISECOND, MINUTE, SECOND, TIMER_MS_MAX } from "@etcd-ts/base";
import type { ValuesOf } from "@etcd-ts/command-line";

const COMMON_FLAGS = {
  "listen-addr": ["string", "127.0.0.1:23790", "address to listen on for clients"],
  endpoints: ["strings", ["127.0.0.1:2379"], "client addresses of the members"],
  "discovery-srv": ["string", "", "domain whose SRV records list the endpoints"],
  "discovery-srv-name": ["string", "", "suffix of the SRV service name"],
  "insecure-discovery": ["bool", false, "use discovered endpoints without verifying them by TLS"],
} as const;

export const GATEWAY_FLAGS = {
  ...COMMON_FLAGS,
  "trusted-ca-file": ["string", "", "CA bundle that verifies discovered endpoints"],
  "retry-delay": ["duration", MINUTE, "interval at which failed endpoints are probed"],
} as const;

export const GRPC_PROXY_FLAGS = {
  ...COMMON_FLAGS,
  "experimental-serializable-ordering": [
    "bool",
    false,
    "never serve a read from an older revision than before",
  ],
  "experimental-leasing-prefix": ["string", "", "make writes revoke the leasing keys under this prefix"],
  "experimental-enable-grpc-logging": ["bool", false, "log every request and response"],
  "metrics-addr": ["string", "", "additional URL for metrics and health"],
  "endpoints-auto-sync-interval": ["duration", 0, "interval for syncing endpoints with the member list"],
  "dial-keepalive-time": ["duration", 0, "keepalive interval for connections to members (at least 10s)"],
  "dial-keepalive-timeout": ["duration", 20 * SECOND, "keepalive timeout for connections to members"],
  "permit-without-stream": ["bool", false, "send keepalive pings to members even without active streams"],
  "advertise-client-url": ["string", "127.0.0.1:23790", "address of this proxy in member lists"],
  "resolver-prefix": ["string", "", "key prefix under which proxies register"],
  "resolver-ttl": ["int", 0, "TTL of the registration, in seconds"],
  namespace: ["string", "", "prefix that is added to all keys"],
  "enable-pprof": ["bool", false, "serve profiles at /debug/pprof/"],
  "data-dir": ["string", "default.proxy", "directory for the certificate of --auto-tls"],
  "max-send-bytes": ["int", 1_572_864, "maximum size of a request to a member"],
  "max-recv-bytes": ["int", 2 ** 31 - 1, "maximum size of a response from a member"],
  "max-concurrent-streams": ["uint", 2 ** 32 - 1, "maximum concurrent streams per client connection"],
  "grpc-keepalive-min-time": ["duration", 5 * SECOND, "minimum interval between keepalive pings of a client"],
  "grpc-keepalive-interval": ["duration", 2 * HOUR, "keepalive interval for client connections"],
  "grpc-keepalive-timeout": ["duration", 20 * SECOND, "keepalive timeout for client connections"],
  cert: ["string", "", "certificate presented to members; it must have no Common Name"],
  key: ["string", "", "private key of --cert"],
  cacert: ["string", "", "CA bundle that verifies members"],
  "insecure-skip-tls-verify": ["bool", false, "do not verify members (for tests only)"],
  "cert-file": ["string", "", "certificate presented to clients"],
  "key-file": ["string", "", "private key of --cert-file"],
  "trusted-ca-file": ["string", "", "require client certificates issued by this CA bundle"],
  "client-crl-file": ["string", "", "revocation list for client certificates"],
  "auto-tls": ["bool", false, "present a generated certificate to clients"],
  "self-signed-cert-validity": ["uint", 1, "validity of the generated certificate, in years"],
  "listen-cipher-suites": ["strings", [], "TLS 1.2 cipher suites offered to clients"],
  "tls-min-version": ["string", "TLS1.2", "minimum TLS version for clients: TLS1.2 or TLS1.3"],
  "tls-max-version": ["string", "", "maximum TLS version for clients: TLS1.2 or TLS1.3"],
  debug: ["bool", false, "log at debug level"],
} as const;

export type CommonFlags = ValuesOf<typeof COMMON_FLAGS>;
export type GatewayFlags = ValuesOf<typeof GATEWAY_FLAGS>;
export type GrpcProxyFlags = ValuesOf<typeof GRPC_PROXY_FLAGS>;

/** Returns the first error, if there is one. */
export function validateFlags(flags: GrpcProxyFlags): string | undefined {
  const {
    "resolver-prefix": prefix,
    "resolver-ttl": ttl,
    "tls-min-version": min,
    "tls-max-version": max,
  } = flags;
  if (prefix !== "" && ttl < 1) return `invalid resolver-ttl ${ttl}`;
  if (prefix === "" && ttl > 0) return 'invalid resolver-prefix ""';
  if (prefix !== "" && flags["advertise-client-url"] === "") return 'invalid advertise-client-url ""';
  if (flags["auto-tls"] && flags["self-signed-cert-validity"] === 0)
    return "selfSignedCertValidity is invalid,it should be greater than 0";
  for (const name of ["tls-min-version", "tls-max-version"] as const)
    if (!["", "TLS1.2", "TLS1.3"].includes(flags[name]))
      return `${name} is invalid: unexpected TLS version "${flags[name]}" (must be one of: TLS1.2, TLS1.3)`;
  if (max !== "" && min > max) return `min version (${min}) is greater than max version (${max})`;
  if (min === "TLS1.3" && flags["listen-cipher-suites"].length > 0)
    return "cipher suites cannot be configured when only TLS1.3 is enabled";
  return undefined;
}

/** Converts a duration flag to a timer's delay. A negative duration counts as 0. */
export function timerMs(nanoseconds: number): number {
  return Math.min(Math.max(nanoseconds / MILLISECOND, 0), TIMER_MS_MAX);
}
