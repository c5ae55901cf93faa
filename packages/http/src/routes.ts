/**
 * Finds the handler of a path. There are exact paths and subtrees (`/v3/`). Other forms of a path
 * are redirected first, as in upstream etcd: `//`, `/./`, `/../`, and the root of a subtree
 * without its slash.
 */

import { withActivity } from "@etcd-ts/base";
import { type Exchange, type Handler, type RequestUrl, respondWithError } from "./exchange.ts";

/** A longer path and query would be slow to decode, and none is valid. */
const TARGET_LENGTH = 16_384;

const REDIRECT = 307;
const HTML: readonly [string, string] = ["Content-Type", "text/html; charset=utf-8"];

export class Routes {
  private readonly handlers = new Map<string, Handler>();
  /** Roots end with a slash. The longest one comes first. */
  private readonly roots: string[] = [];

  /** A path that ends with a slash includes everything below it, except for `/` itself. */
  add(path: string, handler: Handler): void {
    this.handlers.set(path, handler);
    if (path === "/" || !path.endsWith("/")) return;
    this.roots.push(path);
    this.roots.sort((a, b) => b.length - a.length);
  }

  serve(exchange: Exchange, url: RequestUrl): void {
    if (url.path === "*") return rejectStar(exchange);
    const clean = exchange.method === "CONNECT" ? url.path : cleanPath(url.path);
    if (clean !== url.path) return redirect(exchange, clean);
    // The client chooses what follows a root, so only the root may name the activity.
    const path = this.handlers.has(clean) ? clean : this.roots.find((root) => clean.startsWith(root));
    if (path !== undefined)
      return withActivity({ path, peer: exchange.peer }, () => this.handlers.get(path)!(exchange, url));
    if (this.roots.includes(`${clean}/`)) return redirect(exchange, `${clean}/`);
    notFound(exchange);
  }
}

/**
 * Finds the handler for a request's target. `pass` is called before the handler. It can respond to
 * the request and return undefined, or return another path.
 */
export function serveRequest(
  exchange: Exchange,
  routes: Routes,
  pass: (url: RequestUrl) => RequestUrl | undefined = (url) => url,
): void {
  if (exchange.method === "OPTIONS" && exchange.target === "*") return exchange.respond(200, [], "");
  if (exchange.target.length > TARGET_LENGTH) return respondWithError(exchange, 414, "URI Too Long");
  const url = parseTarget(exchange.target);
  if (url === undefined) return exchange.respond(400, [], "");
  const passed = pass(url);
  if (passed !== undefined) routes.serve(exchange, passed);
}

/** Rejects the target `*`, which is only valid for OPTIONS. */
function rejectStar(exchange: Exchange): void {
  exchange.extraHeaders.push(["Connection", "close"]);
  exchange.respond(400, [], "");
}

function notFound(exchange: Exchange): void {
  respondWithError(exchange, 404, "404 page not found");
}

/** Undefined if a percent escape is invalid. */
export function parseTarget(target: string): RequestUrl | undefined {
  const origin = /^[A-Za-z][A-Za-z\d+.-]*:\/\/[^/?#]*/.exec(target)?.[0] ?? "";
  const rest = target.slice(origin.length);
  const queryStart = rest.indexOf("?");
  const path = queryStart < 0 ? rest : rest.slice(0, queryStart);
  const decoded = decodePath(path);
  if (decoded === undefined) return undefined;
  return { path: decoded, query: new URLSearchParams(queryStart < 0 ? "" : rest.slice(queryStart + 1)) };
}

/** Escaped bytes that are not UTF-8 cannot match any route. */
function decodePath(path: string): string | undefined {
  if (!path.includes("%")) return path;
  if (/%(?![\da-fA-F]{2})/.test(path)) return undefined;
  const bytes = path.replace(/%([\da-fA-F]{2})/g, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, "latin1").toString("utf8");
}

export function cleanPath(path: string): string {
  const segments: string[] = [];
  for (const segment of path.split("/")) {
    if (segment === "..") segments.pop();
    else if (segment !== "" && segment !== ".") segments.push(segment);
  }
  const clean = `/${segments.join("/")}`;
  return path.endsWith("/") && clean !== "/" ? `${clean}/` : clean;
}

function redirect(exchange: Exchange, path: string): void {
  const query = exchange.target.includes("?") ? exchange.target.slice(exchange.target.indexOf("?")) : "";
  const location = encodeURI(path).replaceAll("?", "%3F").replaceAll("#", "%23") + query;
  const isRead = exchange.method === "GET" || exchange.method === "HEAD";
  const body = exchange.method === "GET" ? `<a href="${htmlText(location)}">Temporary Redirect</a>.\n\n` : "";
  exchange.respond(REDIRECT, isRead ? [HTML, ["Location", location]] : [["Location", location]], body);
}

export function htmlText(text: string): string {
  const entities: Readonly<Record<string, string>> = {
    "&": "&amp;",
    "<": "&lt;",
    ">": "&gt;",
    '"': "&#34;",
    "'": "&#39;",
  };
  return text.replace(/[&<>"']/g, (character) => entities[character]!);
}
