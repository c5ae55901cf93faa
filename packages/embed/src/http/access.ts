/**
 * Checks that every request on a client port passes before its handler: the gateway's old path
 * prefix, the host whitelist, the rejection of certificates that name a user, and CORS.
 */

import { type Exchange, type RequestUrl, respondWithError } from "@etcd-ts/http";

const OLD_PREFIX = "/v3beta/";
const GATEWAY_PREFIX = "/v3/";
const NAMED_BY_CERTIFICATE =
  "CommonName of client sending a request against gateway will be ignored and not used as expected";
const METHODS = "POST, GET, OPTIONS, PUT, DELETE";
const HEADERS = "accept, content-type, authorization";
const MISDIRECTED = 421;

export interface AccessRules {
  readonly origins: readonly string[];
  readonly hosts: readonly string[];
  /**
   * Whether a certificate's common name is a user for gRPC calls. The gateway does not support this
   * and rejects such requests.
   */
  certificatesAreUsers(): boolean;
}

/** Returns undefined if a response was sent. */
export function enforceAccessRules(
  rules: AccessRules,
  exchange: Exchange,
  url: RequestUrl,
): RequestUrl | undefined {
  const routed = withNewPrefix(url);
  if (!isAllowedHost(rules, exchange)) {
    respondWithError(exchange, MISDIRECTED, unknownHostText(hostName(exchange.host)));
    return undefined;
  }
  if (routed.path.startsWith(GATEWAY_PREFIX) && rules.certificatesAreUsers() && hasCommonName(exchange)) {
    respondWithError(exchange, 400, NAMED_BY_CERTIFICATE);
    return undefined;
  }
  const origin = allowedOrigin(rules.origins, exchange.header("origin"));
  if (origin !== undefined) exchange.extraHeaders.push(...corsFields(origin));
  if (exchange.method !== "OPTIONS") return routed;
  exchange.respond(200, [], "");
  return undefined;
}

function hasCommonName({ peer }: Exchange): boolean {
  return (peer.commonName ?? "") !== "";
}

export function corsFields(origin: string): [string, string][] {
  return [
    ["Access-Control-Allow-Headers", HEADERS],
    ["Access-Control-Allow-Methods", METHODS],
    ["Access-Control-Allow-Origin", origin],
  ];
}

function allowedOrigin(origins: readonly string[], origin: string | undefined): string | undefined {
  if (origins.length === 0 || origins.includes("*")) return "*";
  return origin !== undefined && origins.includes(origin) ? origin : undefined;
}

/** Replaces `/v3beta/`, which old clients use. */
function withNewPrefix(url: RequestUrl): RequestUrl {
  if (!url.path.startsWith(OLD_PREFIX)) return url;
  return { ...url, path: `/v3/${url.path.slice(OLD_PREFIX.length)}` };
}

/** An empty list means one empty name, which no host has. */
function isAllowedHost({ hosts }: AccessRules, { tls, host }: Exchange): boolean {
  return tls || hosts.includes("*") || hosts.includes(hostName(host));
}

/** Removes the port, and the brackets of an IPv6 address. */
function hostName(host: string): string {
  const withPort = /^(?:\[([^\]]*)\]|([^:]*)):[^:]*$/.exec(host);
  return withPort === null ? host : (withPort[1] ?? withPort[2] ?? "");
}

function unknownHostText(host: string): string {
  return `
etcd received your request, but the Host header was unrecognized.

To fix this, choose one of the following options:
- Enable TLS, then any HTTPS request will be allowed.
- Add the hostname you want to use to the whitelist in settings.
  - e.g. etcd --host-whitelist ${JSON.stringify(host)}

This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).
`;
}
