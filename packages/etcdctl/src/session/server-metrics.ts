/** Reads the metrics of a member. */

import { request as requestPlain } from "node:http";
import { request as requestTls } from "node:https";
import { splitEndpoint } from "@etcd-ts/client";
import { CommandError, EXIT_ERROR } from "@etcd-ts/command-line";
import { clientTlsOptions } from "@etcd-ts/tls/client";
import { type SecureOptions, secureOptions, tlsOptions } from "./secure-options.ts";
import type { Session } from "./session.ts";

/** Values by name and labels, as Prometheus' text format shows them: `name{label="value"}`. */
export type Metrics = ReadonlyMap<string, number>;

export async function metricsOf(session: Session, endpoint: string): Promise<Metrics> {
  const secure = secureOptions(session);
  const [scheme, address] = splitEndpoint(endpoint, secure.tlsByDefault);
  const timeoutMs = session.milliseconds("command-timeout");
  const text = await fetchText(`${scheme}://${address}/metrics`, secure, timeoutMs);
  return new Map([...text.matchAll(/^(\w.*) (\S+)$/gm)].map(([, name, value]) => [name!, Number(value)]));
}

/** The memory that the member uses. */
export async function residentBytes(session: Session, endpoint: string): Promise<number> {
  const bytes = (await metricsOf(session, endpoint)).get("process_resident_memory_bytes");
  if (bytes !== undefined) return bytes;
  throw new CommandError(EXIT_ERROR, `no process_resident_memory_bytes in the metrics of ${endpoint}`);
}

function fetchText(url: string, secure: SecureOptions, timeoutMs: number): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = url.startsWith("https:")
      ? requestTls(url, clientTlsOptions(tlsOptions(secure)))
      : requestPlain(url);
    request.setTimeout(timeoutMs, () => request.destroy(new Error(`${url} does not respond`)));
    request.on("error", (error) => reject(new CommandError(EXIT_ERROR, error.message)));
    request.on("response", (response) => {
      let text = "";
      response.setEncoding("utf8").on("data", (part: string) => {
        text += part;
      });
      response.on("end", () => resolve(text));
    });
    request.end();
  });
}
