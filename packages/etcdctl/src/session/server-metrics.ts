/** What a member offers outside gRPC: its HTTP pages and its certificates. */

import { once } from "node:events";
import { isIP } from "node:net";
import { type ConnectionOptions, connect } from "node:tls";
import { type Client, createHttpGet, rawApi, splitEndpoint } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { Metrics } from "@etcd-ts/ops";
import type { Certificate, ObserveOptions } from "@etcd-ts/ops/doctor";
import { secureOptions, tlsOptions } from "./secure-options.ts";
import type { Session } from "./session.ts";

/** How `@etcd-ts/ops` reaches the members with the flags of this session. */
export async function observerOf(session: Session, client: Client) {
  const secure = secureOptions(session);
  const endpoints = await session.endpoints();
  return {
    raw: rawApi(client),
    endpoints: endpoints.map((endpoint) => splitEndpoint(endpoint, secure.tlsByDefault).join("://")),
    timeoutMs: session.timeoutMs,
    get: httpGetOf(session),
    certificate: (url, signal) => certificateOf(url, tlsOptions(secure), signal),
  } satisfies ObserveOptions;
}

export async function metricsOf(session: Session, endpoint: string): Promise<Metrics> {
  const signal = AbortSignal.timeout(Math.ceil(session.timeoutMs));
  return Metrics.parse((await httpGetOf(session)(endpoint, "/metrics", signal)).text);
}

/** The memory that the member uses. */
export async function residentBytes(session: Session, endpoint: string): Promise<number> {
  const bytes = (await metricsOf(session, endpoint)).get("process_resident_memory_bytes");
  if (bytes !== undefined) return bytes;
  throw new CommandError(EXIT_ERROR, `no process_resident_memory_bytes in the metrics of ${endpoint}`);
}

function httpGetOf(session: Session) {
  const secure = secureOptions(session);
  return createHttpGet({ tlsByDefault: secure.tlsByDefault, tls: tlsOptions(secure) });
}

/** Does not verify the certificate, because it may have expired, and so sends no request. */
async function certificateOf(
  url: string,
  tls: ConnectionOptions,
  signal: AbortSignal,
): Promise<Certificate | undefined> {
  if (!url.startsWith("https:")) return undefined;
  const { hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  const address = { host, port: Number(port || 443), ...(!isIP(host) && { servername: host }) };
  const socket = connect({ ...tls, ...address, rejectUnauthorized: false }).on("error", () => {});
  try {
    await once(socket, "secureConnect", { signal });
    const { valid_from, valid_to } = socket.getPeerCertificate();
    return { url, notBeforeMs: Date.parse(valid_from), notAfterMs: Date.parse(valid_to) };
  } finally {
    socket.destroy();
  }
}
