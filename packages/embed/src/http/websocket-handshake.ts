/** Checks WebSocket handshakes, and refuses invalid ones like the original. */

import { type Exchange, respondWithError } from "@etcd-ts/gateway";
import { hasWord } from "@etcd-ts/http1";

const VERSION = "13";
const KEY = /^[A-Za-z\d+/]{22}==$/;

export function asksForWebSocket(exchange: Exchange): boolean {
  return names(exchange, "connection", "upgrade") && names(exchange, "upgrade", "websocket");
}

/** Returns true if the handshake was invalid and has been answered. */
export function handshakeRefused(exchange: Exchange): boolean {
  const isWhole =
    names(exchange, "sec-websocket-version", VERSION) && KEY.test(exchange.header("sec-websocket-key") ?? "");
  if (exchange.method === "GET" && isWhole) return false;
  exchange.extraHeaders.push(["Sec-Websocket-Version", VERSION]);
  if (exchange.method === "GET") respondWithError(exchange, 400, "Bad Request");
  else respondWithError(exchange, 405, "Method Not Allowed");
  return true;
}

function names(exchange: Exchange, header: string, word: string): boolean {
  return hasWord(exchange.header(header) ?? "", word);
}
