/** The JSON gateway, and the HTTP exchanges and routes that it is served on. */

export { Gateway } from "./gateway.ts";
export { GatewaySockets } from "./gateway-socket.ts";
export {
  type BodyListener,
  type Exchange,
  type Handler,
  JSON_TYPE,
  NO_SNIFF,
  only,
  onlyGet,
  PLAIN_TEXT,
  type RequestUrl,
  respondWithError,
} from "./http/exchange.ts";
export { Http1Exchange } from "./http/http1-exchange.ts";
export { Http2Exchange } from "./http/http2-exchange.ts";
export { cleanPath, htmlText, parseTarget, Routes, serveRequest, TARGET_LENGTH } from "./http/routes.ts";
export { JsonPrinter } from "./json-printer.ts";
export { GATEWAY_LIMITS } from "./limits.ts";
export { messagePlan } from "./message-plan.ts";
