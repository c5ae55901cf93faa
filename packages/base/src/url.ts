/**
 * Addresses that members listen on and advertise: `http://host:port`, `https://host:port`,
 * `unix://…`, `unixs://…`, in lists separated by commas. Texts that Node's URL parser would correct
 * are rejected, with upstream's error texts. Accepted texts keep their spelling, because member
 * ids are hashes of them.
 */
import { err, ok, type ParseResult } from "./parse-result.ts";

export type Scheme = "http" | "https" | "unix" | "unixs";

export interface Url {
  readonly scheme: Scheme;
  /** `host:port`, or for a socket file everything after `unix://`. */
  readonly host: string;
  /** The text to print, store and hash. */
  readonly text: string;
}

/** Parses a list with commas, as flags have them. */
export function parseUrls(list: string): ParseResult<readonly Url[]> {
  return parseEachUrl(list.split(","));
}

/** Sorts addresses by their text. Duplicates stay, as in lists of advertised peer addresses. */
export function parseEachUrl(texts: readonly string[]): ParseResult<readonly Url[]> {
  const urls: Url[] = [];
  for (const part of texts) {
    const url = parseUrl(part.trim());
    if (!url.ok) return url;
    urls.push(url.value);
  }
  return ok(sortUrls(urls));
}

export function sortUrls(urls: readonly Url[]): readonly Url[] {
  return urls.toSorted((a, b) => (a.text < b.text ? -1 : a.text > b.text ? 1 : 0));
}

export function uniqueUrls(urls: readonly Url[]): readonly Url[] {
  return urls.filter(({ text }, i) => urls.findIndex((other) => other.text === text) === i);
}

export function parseUrl(text: string): ParseResult<Url> {
  const parts = splitUrl(text);
  if (!parts.ok) return err(`parse ${JSON.stringify(text)}: ${parts.reason}`);
  const { scheme, host, path, rest } = parts.value;
  switch (scheme) {
    case "http":
    case "https":
      if (splitHostPort(host) === undefined)
        return err(`URL address does not have the form "host:port": ${text}`);
      if (path !== "") return err(`URL must not contain a path: ${text}`);
      return ok({ scheme, host, text: `${scheme}:${rest}` });
    case "unix":
    case "unixs":
      return ok({ scheme, host: host + path, text: `${scheme}:${rest}` });
    default:
      return err(`URL scheme must be http, https, unix, or unixs: ${text}`);
  }
}

interface UrlParts {
  readonly scheme: string;
  readonly host: string;
  readonly path: string;
  /** Everything after the scheme's colon. */
  readonly rest: string;
}

function splitUrl(text: string): ParseResult<UrlParts> {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for
  if (/[\x00-\x1f\x7f]/.test(text)) return err("net/url: invalid control character in URL");
  if (text.startsWith(":")) return err("missing protocol scheme");
  const [, scheme = "", rest = ""] = /^(?:([A-Za-z][A-Za-z\d+.-]*):)?(.*)$/s.exec(text) ?? [];
  const hierarchy = rest.replace(/[?#].*$/s, "");
  if (scheme === "" && /^[^/]*:/.test(hierarchy))
    return err("first path segment in URL cannot contain colon");
  if (!hierarchy.startsWith("//")) {
    // Without slashes the rest is opaque, with neither host nor path.
    const path = hierarchy.startsWith("/") || scheme === "" ? hierarchy : "";
    return ok({ scheme: scheme.toLowerCase(), host: "", path, rest });
  }
  const [, authority = "", path = ""] = /^\/\/([^/]*)(.*)$/s.exec(hierarchy) ?? [];
  const host = authority.slice(authority.lastIndexOf("@") + 1);
  const reason = validateHost(host);
  return reason === undefined ? ok({ scheme: scheme.toLowerCase(), host, path, rest }) : err(reason);
}

function validateHost(host: string): string | undefined {
  const bracket = host.lastIndexOf("]");
  if (host.startsWith("[") && bracket === -1) return "missing ']' in host";
  const colon = host.startsWith("[") ? bracket + 1 : host.indexOf(":");
  const port = colon === -1 ? "" : host.slice(colon);
  if (!/^(?::\d*)?$/.test(port)) return `invalid port ${JSON.stringify(port)} after host`;
  // Only a percent sign and bytes beyond ASCII may be escaped.
  const badEscape = /%(?!25|[89a-fA-F][\da-fA-F]).{0,2}/s.exec(host);
  if (badEscape) return `invalid URL escape ${JSON.stringify(badEscape[0])}`;
  const unexpected = /[ \\^`{|}#?]/.exec(host);
  if (unexpected) return `invalid character ${JSON.stringify(unexpected[0])} in host name`;
  const address = host.slice(1, bracket).replace(/%25.+$/, "");
  if (bracket === -1 || URL.canParse(`http://[${address}]`)) return undefined;
  return `invalid host: ParseAddr(${JSON.stringify(address)}): unable to parse IP`;
}

/** Splits `host:port` or `[v6]:port`. Undefined if there is no port. */
export function splitHostPort(address: string): { readonly host: string; readonly port: string } | undefined {
  const match = /^(?:\[([^[\]]*)\]|([^[\]:]*)):([^:[\]]*)$/.exec(address);
  return match ? { host: match[1] ?? match[2] ?? "", port: match[3]! } : undefined;
}

export function isUnix(url: Url): boolean {
  return url.scheme === "unix" || url.scheme === "unixs";
}

export function isTls(url: Url): boolean {
  return url.scheme === "https" || url.scheme === "unixs";
}

/** Texts joined by commas, for log lines and error texts. */
export function showUrls(urls: readonly Url[]): string {
  return urls.map(({ text }) => text).join(",");
}

/** `host:port`, or `@` for a unix socket. */
export function remoteAddressOf(socket: {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
}): string {
  const { remoteAddress, remotePort } = socket;
  if (remoteAddress === undefined) return "@";
  const host = remoteAddress.startsWith("::ffff:") ? remoteAddress.slice(7) : remoteAddress;
  return host.includes(":") ? `[${host}]:${remotePort}` : `${host}:${remotePort}`;
}

/** The result of {@link remoteAddressOf} without its port. */
export function hostOf(address: string): string {
  return address.replace(/:\d+$/, "");
}
