/** What a member offers outside gRPC: its HTTP pages and its certificates. */

import { once } from "node:events";
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getTls } from "node:https";
import { isIP } from "node:net";
import { type ConnectionOptions, connect } from "node:tls";
import { type Client, rawApi, splitEndpoint } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { type Certificate, Metrics, type ObserveOptions, type Page } from "@etcd-ts/doctor";
import { clientTlsOptions } from "@etcd-ts/tls/client";
import { secureOptions, tlsOptions } from "./secure-options.ts";
import type { Session } from "./session.ts";

const PAGE_LENGTH_MAX = 32 * 1024 * 1024;

/** How `@etcd-ts/doctor` reaches the members with the flags of this session. */
export async function observerOf(session: Session, client: Client) {
  const secure = secureOptions(session);
  const endpoints = await session.endpoints();
  return {
    raw: rawApi(client),
    endpoints: endpoints.map((endpoint) => splitEndpoint(endpoint, secure.tlsByDefault).join("://")),
    timeoutMs: session.milliseconds("command-timeout"),
    get: pageReader(session),
    certificate: (url, signal) => certificateOf(url, tlsOptions(secure), signal),
  } satisfies ObserveOptions;
}

export async function metricsOf(session: Session, endpoint: string): Promise<Metrics> {
  const signal = AbortSignal.timeout(Math.ceil(session.milliseconds("command-timeout")));
  return Metrics.parse((await pageReader(session)(endpoint, "/metrics", signal)).text);
}

/** The memory that the member uses. */
export async function residentBytes(session: Session, endpoint: string): Promise<number> {
  const bytes = (await metricsOf(session, endpoint)).get("process_resident_memory_bytes");
  if (bytes !== undefined) return bytes;
  throw new CommandError(EXIT_ERROR, `no process_resident_memory_bytes in the metrics of ${endpoint}`);
}

function pageReader(session: Session) {
  const secure = secureOptions(session);
  let tls: ConnectionOptions | undefined;
  return async (endpoint: string, path: string, signal: AbortSignal): Promise<Page> => {
    const [scheme, address] = splitEndpoint(endpoint, secure.tlsByDefault);
    const [host, options] = scheme.startsWith("unix")
      ? ["localhost", { signal, socketPath: address }]
      : [address, { signal }];
    const isSecure = scheme.endsWith("s");
    if (isSecure) tls ??= clientTlsOptions(tlsOptions(secure));
    const request = isSecure
      ? getTls(`https://${host}${path}`, { ...tls, ...options })
      : getPlain(`http://${host}${path}`, options);
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request.on("response", resolve).on("error", reject),
    );
    let text = "";
    for await (const part of response.setEncoding("utf8")) {
      text += part;
      if (text.length > PAGE_LENGTH_MAX) throw new Error(`${endpoint}${path} is too large`);
    }
    if (response.statusCode !== 200) throw new Error(`${endpoint}${path}: HTTP ${response.statusCode}`);
    return { text, date: response.headers.date };
  };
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
