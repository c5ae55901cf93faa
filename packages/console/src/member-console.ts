/**
 * The console on a member's client port. It has no identity of its own: calls to other members
 * carry the user's token and never a certificate, which could name a user with more permissions.
 */

import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { rootCertificates } from "node:tls";
import type { ByteBudget } from "@etcd-ts/base";
import { Client, createHttpGet, type Transport } from "@etcd-ts/client";
import { type Exchange, type Handler, JSON_TYPE } from "@etcd-ts/http";
import { ClusterService, MaintenanceService, UsageService } from "@etcd-ts/proto";
import { readOnly } from "./read-only.ts";
import { MEMBER_HEADER, PAGES, relay } from "./relay.ts";
import { leadToConsole, ROOT_PATH, site } from "./site.ts";

export interface MemberConsoleParts {
  /** This member's JSON gateway. */
  readonly gateway: Handler;
  /** This member's `/metrics` and `/livez`. */
  readonly pages: Handler;
  /** This member's advertised client URLs. */
  readonly ownUrls: readonly string[];
  /** The advertised client URLs of all members. */
  clusterUrls(): readonly string[];
  /** Further names of this member. `*` has no special meaning. */
  readonly hosts: readonly string[];
  /** Authorities of the other members' certificates, besides the public ones. Read once. */
  readonly caFiles: readonly string[];
  readonly isReadOnly: boolean;
  readonly budget: ByteBudget;
  onUnexpected(error: unknown): void;
}

/** `routes` are the handlers by path. */
export function memberConsole(parts: MemberConsoleParts): { routes: Record<string, Handler>; close(): void } {
  const { ownUrls, isReadOnly } = parts;
  const isSecure = ownUrls.some((url) => url.startsWith("https:"));
  const own = isSecure ? parts.caFiles.map((path) => readFileSync(path)) : [];
  const transport: Transport = { tls: own.length === 0 ? {} : { ca: [...rootCertificates, ...own] } };
  const client = new Client({ endpoints: ownUrls, transport });
  const { status, defragment, moveLeader } = MaintenanceService.methods;
  // A token that arrived over TLS must not leave in plain text.
  const scheme = isSecure ? /^https:/ : /^https?:/;
  const toOthers = relay({
    ...parts,
    client,
    httpGet: createHttpGet(transport),
    methods: [
      status,
      defragment,
      moveLeader,
      ClusterService.methods.memberList,
      UsageService.methods.clients,
    ],
    resolve: async (url) => (scheme.test(url) && parts.clusterUrls().includes(url) ? url : undefined),
  });
  const names = ["localhost", ...parts.hosts, ...ownUrls.map(hostName)];
  // DNS rebinding needs a name that the attacker controls, and fails against a certificate.
  const isOwnHost = ({ tls, host }: Exchange) =>
    tls || isIP(hostName(host)) !== 0 || names.includes(hostName(host));
  const api: Handler = (exchange, url) => {
    const member = exchange.header(MEMBER_HEADER);
    if (url.path === "/session") exchange.respond(200, [JSON_TYPE], JSON.stringify({ isReadOnly }));
    else if (member !== undefined && !ownUrls.includes(member)) toOthers(exchange, url);
    else if (PAGES.has(url.path)) parts.pages(exchange, url);
    else parts.gateway(exchange, url);
  };
  const serve = site(isOwnHost, isReadOnly ? readOnly(api) : api);
  return { routes: { "/": leadToConsole, [ROOT_PATH]: serve }, close: () => client.close() };
}

function hostName(urlOrHost: string): string {
  return urlOrHost.replace(/^\w+:\/\/|:\d+$|[[\]]/g, "").toLowerCase();
}
