/** An endpoint as users write it, and the channel to it. */

import type { ConnectionOptions } from "node:tls";
import { type ChannelOptions, GrpcChannel } from "@etcd-ts/grpc";
import { clientTlsOptions, proxyFor } from "@etcd-ts/transport";

/** How endpoints are reached. */
export interface Transport {
  /** Whether endpoints without a scheme use TLS. */
  readonly tlsByDefault?: boolean;
  readonly tls?: ConnectionOptions;
  readonly channel?: Partial<Omit<ChannelOptions, "address" | "tls">>;
}

/**
 * Splits an endpoint into its scheme and what follows: an address, or the path of a socket file. Of
 * a URL, only the address counts.
 */
export function splitEndpoint(endpoint: string, tlsByDefault: boolean): readonly [string, string] {
  const text = endpoint.trim();
  const [, url, address = ""] = /^(https?):\/\/(?:[^/?#@]*@)?([^/?#]*)/i.exec(text) ?? [];
  if (url !== undefined) return [url.toLowerCase(), address];
  const [, unix, path = ""] = /^(unixs?):(?:\/\/)?(.*)$/i.exec(text) ?? [];
  if (unix !== undefined) return [unix.toLowerCase(), path];
  return [tlsByDefault ? "https" : "http", text.replace(/\/$/, "")];
}

export function channelTo(
  endpoint: string,
  { tlsByDefault = false, tls = {}, channel = {} }: Transport = {},
): GrpcChannel {
  const [scheme, rest] = splitEndpoint(endpoint, tlsByDefault);
  const isSecure = scheme === "https" || scheme === "unixs" || (scheme === "unix" && tlsByDefault);
  const address = scheme.startsWith("unix") ? { path: rest } : hostAndPort(rest);
  const proxy = "host" in address ? proxyFor(address.host, address.port, process.env) : undefined;
  return new GrpcChannel({
    proxy,
    // The authority is never sent, but it names the endpoint in reports.
    ...("fault" in address && { authority: rest }),
    ...channel,
    address,
    tls: isSecure ? clientTlsOptions(tls) : undefined,
  });
}

/** Parses an address. The errors have Go's texts, because people search for those. */
function hostAndPort(text: string): ChannelOptions["address"] {
  if (text === "") return { fault: "missing address" };
  const match = /^(?:\[([^\]]*)\]|([^:]*)):([^:]*)$/.exec(text);
  if (match === null) {
    const reason = /:.*:/.test(text) ? "too many colons" : "missing port";
    return { fault: `address ${text}: ${reason} in address` };
  }
  const [, ipv6, name, port = ""] = match;
  if (!/^\d*$/.test(port)) return { fault: `lookup tcp/${port}: unknown port` };
  if (Number(port) > 65_535) return { fault: `address ${port}: invalid port` };
  return { host: ipv6 || name || "127.0.0.1", port: Number(port) };
}
