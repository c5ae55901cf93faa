/**
 * Everything below `/console/`: the page's files, and `api/`, which has the paths of a client port.
 * Only the page itself may call the API, so no response has CORS headers.
 */

import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { type Exchange, type Handler, NO_SNIFF, onlyGet, respondWithError } from "@etcd-ts/http";

export const ROOT_PATH = "/console/";
const API_PATH = "/console/api";
/**
 * The page's files are beside the bundle that contains this module. All are compressed with gzip.
 */
const DIRECTORY = new URL("./console/", import.meta.url);
/** These replace the CORS headers of the client port. */
const HEADERS: readonly [string, string][] = [
  ["Cross-Origin-Resource-Policy", "same-origin"],
  ["X-Frame-Options", "DENY"],
];
const TYPES: Readonly<Record<string, string>> = {
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
};
const UNKNOWN_HOST =
  "The console is not served under this host name. Use an IP address or localhost. " +
  "A member also accepts HTTPS, its advertised names, and those in --host-whitelist.";

/** `api` gets paths such as `/v3/kv/range`. Throws if the page has not been built. */
export function site(isOwnHost: (exchange: Exchange) => boolean, api: Handler): Handler {
  const files = new Map(
    readdirSync(DIRECTORY).map((name) => [name.replace(/\.gz$/, ""), readFileSync(new URL(name, DIRECTORY))]),
  );
  const serveFile = onlyGet((exchange, { path }) => {
    if (path === ROOT_PATH) return servePage(exchange, gunzipSync(files.get("index.html")!).toString());
    const [file, type] = [files.get(path.slice(ROOT_PATH.length)), TYPES[path.split(".").at(-1)!]];
    if (file === undefined || type === undefined)
      return respondWithError(exchange, 404, "404 page not found");
    // The name of each file contains its hash.
    exchange.extraHeaders.push(
      ["Cache-Control", "max-age=31536000, immutable"],
      ["Content-Type", type],
      ["Vary", "Accept-Encoding"],
    );
    if (!exchange.header("accept-encoding")?.includes("gzip"))
      exchange.respond(200, [NO_SNIFF], gunzipSync(file));
    else exchange.respond(200, [NO_SNIFF, ["Content-Encoding", "gzip"]], file);
  });
  return (exchange, url) => {
    exchange.extraHeaders.splice(0, Infinity, ...HEADERS);
    if (!isOwnHost(exchange)) return respondWithError(exchange, 421, UNKNOWN_HOST);
    if (!url.path.startsWith(`${API_PATH}/`)) return serveFile(exchange, url);
    if (!isSameOrigin(exchange)) return respondWithError(exchange, 403, "cross-origin request");
    exchange.extraHeaders.push(["Cache-Control", "no-store"]);
    api(exchange, { ...url, path: url.path.slice(API_PATH.length) });
  };
}

/** Serves `/`. Programs get upstream's response. */
export function leadToConsole(exchange: Exchange): void {
  exchange.extraHeaders.push(["Vary", "Accept"]);
  if (exchange.method === "GET" && exchange.header("accept")?.includes("text/html"))
    exchange.respond(302, [["Location", ROOT_PATH]], "");
  else respondWithError(exchange, 404, "404 page not found");
}

/** The nonce is for the editor, which creates a style sheet. Scripts cannot use it. */
function servePage(exchange: Exchange, html: string): void {
  const nonce = randomBytes(16).toString("base64");
  const policy =
    `default-src 'none'; script-src 'self'; style-src 'self' 'nonce-${nonce}'; img-src 'self'; ` +
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
    "require-trusted-types-for 'script'; trusted-types 'none'";
  const headers = {
    "Cache-Control": "no-store",
    "Content-Security-Policy": policy,
    "Content-Type": "text/html; charset=utf-8",
    "Cross-Origin-Opener-Policy": "same-origin",
    "Referrer-Policy": "same-origin",
  };
  exchange.respond(200, [NO_SNIFF, ...Object.entries(headers)], html.replace("NONCE", nonce));
}

/** A reverse proxy may terminate TLS, so a plain port also accepts its own name with `https`. */
function isSameOrigin(exchange: Exchange): boolean {
  const { host, tls } = exchange;
  const origin = exchange.header("origin");
  if ((exchange.header("sec-fetch-site") ?? "same-origin") !== "same-origin") return false;
  return origin === undefined || origin === `https://${host}` || (!tls && origin === `http://${host}`);
}
