/** HTTP GET requests to a member, for example of `/metrics`. */

import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getTls } from "node:https";
import type { ConnectionOptions } from "node:tls";
import { clientTlsOptions } from "@etcd-ts/transport";
import { splitEndpoint, type Transport } from "./endpoint.ts";

/** Rejects unless the status is 200. `date` is the header of that name. */
export type HttpGet = (
  endpoint: string,
  path: string,
  signal: AbortSignal,
) => Promise<{ text: string; date: string | undefined }>;

const BODY_LENGTH_MAX = 32 * 1024 * 1024;

export function createHttpGet({ tlsByDefault = false, tls: given = {} }: Transport): HttpGet {
  let tls: ConnectionOptions | undefined;
  return async (endpoint, path, signal) => {
    const [scheme, address] = splitEndpoint(endpoint, tlsByDefault);
    const [host, options] = scheme.startsWith("unix")
      ? ["localhost", { signal, socketPath: address }]
      : [address, { signal }];
    const isSecure = scheme.endsWith("s");
    if (isSecure) tls ??= clientTlsOptions(given);
    const request = isSecure
      ? getTls(`https://${host}${path}`, { ...tls, ...options })
      : getPlain(`http://${host}${path}`, options);
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      request.on("response", resolve).on("error", reject),
    );
    let text = "";
    for await (const part of response.setEncoding("utf8")) {
      text += part;
      if (text.length > BODY_LENGTH_MAX) throw new Error(`${endpoint}${path} is too large`);
    }
    if (response.statusCode !== 200) throw new Error(`${endpoint}${path}: HTTP ${response.statusCode}`);
    return { text, date: response.headers.date };
  };
}
