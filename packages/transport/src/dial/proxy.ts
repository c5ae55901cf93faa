/** HTTP proxies: which one the environment names for a server, and the CONNECT handshake. */

import { BlockList, isIP, type Socket } from "node:net";
import { unescape as percentDecode } from "node:querystring";

export interface HttpProxy {
  readonly host: string;
  readonly port: number;
  /** Default: `http`. */
  readonly scheme?: string;
  /** `name:password` */
  readonly login?: string;
}

type Variables = Readonly<Record<string, string | undefined>>;

const LOOPBACK = /^(localhost|127\.[\d.]+|::1)$/;
const HEAD_END = "\r\n\r\n";
const HEAD_BYTES_MAX = 16_384;

/**
 * Plain HTTP uses `HTTP_PROXY`. HTTPS and gRPC, with or without TLS, use `HTTPS_PROXY`; like other
 * gRPC clients, ours ignores the proxy's scheme. Loopback and the hosts in `NO_PROXY` use none.
 */
export function proxyFor(
  host: string,
  port: number,
  variables: Variables,
  protocol: "grpc" | "http" | "https" = "grpc",
): HttpProxy | undefined {
  const read = (name: string) => variables[name] || variables[name.toLowerCase()] || "";
  const address = read(protocol === "http" ? "HTTP_PROXY" : "HTTPS_PROXY");
  const text = address.includes("://") ? address : `http://${address}`;
  if (LOOPBACK.test(host) || !URL.canParse(text)) return undefined;
  const exceptions = read("NO_PROXY").toLowerCase().split(",");
  if (exceptions.some((exception) => covers(exception.trim(), host.toLowerCase(), port))) return undefined;
  const url = new URL(text);
  const login = percentDecode(`${url.username}:${url.password}`);
  return {
    host: url.hostname.replace(/^\[|\]$/g, ""),
    port: Number(url.port) || (url.protocol === "https:" ? 443 : 80),
    ...(protocol === "grpc" ? {} : { scheme: url.protocol.slice(0, -1) }),
    ...(login === ":" ? {} : { login }),
  };
}

/**
 * An exception is `*`, an address, a range such as `10.0.0.0/8`, or a domain. A port can follow.
 */
function covers(exception: string, host: string, port: number): boolean {
  if (exception === "" || exception === "*") return exception === "*";
  const [, bracketed, plain, onlyPort = port] =
    /^(?:\[(.+)\]|([^:]+|.*:.*:.*?))(?::(\d+))?$/.exec(exception) ?? [];
  const name = bracketed ?? plain ?? "";
  if (Number(onlyPort) !== port) return false;
  const [start = "", bits] = name.split("/");
  const [kind, hostKind] = [isIP(start), isIP(host)];
  if (kind === 0) return host === name || host.endsWith(name.replace(/^\*?\.?/, "."));
  if (kind !== hostKind) return false;
  const type = kind === 6 ? "ipv6" : "ipv4";
  const range = new BlockList();
  const bitsMax = kind === 6 ? 128 : 32;
  if (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= bitsMax)) return false;
  range.addSubnet(start, Number(bits ?? bitsMax), type);
  return range.check(host, type);
}

/** The headers that authenticate a request to the proxy. */
export function proxyHeaders({ login }: HttpProxy): Record<string, string> {
  return login === undefined
    ? {}
    : { "Proxy-Authorization": `Basic ${Buffer.from(login).toString("base64")}` };
}

/** Sends CONNECT. The socket emits `tunnel` once it leads to `target` (`host:port`), or `error`. */
export function requestTunnel(socket: Socket, proxy: HttpProxy, target: string): void {
  let response = "";
  const onReadable = () => {
    response += socket.read()?.toString("latin1") ?? "";
    const end = response.indexOf(HEAD_END);
    if (end < 0 && response.length < HEAD_BYTES_MAX) return;
    socket.off("readable", onReadable);
    if (end >= 0 && /^HTTP\/1\.\d 200\b/.test(response)) {
      socket.unshift(Buffer.from(response.slice(end + HEAD_END.length), "latin1"));
      socket.emit("tunnel");
    } else socket.destroy(new Error(`failed to do connect handshake, response: ${JSON.stringify(response)}`));
  };
  socket.on("readable", onReadable);
  const headers = Object.entries({ Host: target, ...proxyHeaders(proxy) }).map((pair) => pair.join(": "));
  socket.write([`CONNECT ${target} HTTP/1.1`, ...headers].join("\r\n") + HEAD_END);
}
