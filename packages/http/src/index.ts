/**
 * HTTP for servers. `http1/` is the HTTP/1.x server. An `Exchange` is a request over HTTP/1 or
 * HTTP/2, and `Routes` finds its handler. `metrics/` and `pprof/` are the endpoints that members
 * and proxies share.
 */

export {
  type Exchange,
  type Handler,
  type HeaderFields,
  JSON_TYPE,
  NO_SNIFF,
  only,
  onlyGet,
  PLAIN_TEXT,
  type RequestUrl,
  respondWithError,
} from "./exchange.ts";
export { type HttpService, httpService } from "./http-service.ts";
export { firstValue, hasWord } from "./http1/header-fields.ts";
export { Http1Server, type Http1ServerOptions, type RequestHandler } from "./http1/http1-server.ts";
export type { BodyFraming, RequestHead } from "./http1/request-head.ts";
export type { ResponseField } from "./http1/response-head.ts";
export type { BodyListener, ServedRequest, TakenSocket } from "./http1/served-request.ts";
export { Http1Exchange } from "./http1-exchange.ts";
export { CallDurations, grpcFamilies, trafficOf } from "./metrics/grpc-families.ts";
export { healthFamilies, MetricsEndpoint } from "./metrics/metrics-endpoint.ts";
export {
  fileDescriptorLimit,
  GcObserver,
  ProcessFamilies,
  processMemory,
} from "./metrics/process-families.ts";
export { addProfiles } from "./pprof/pprof.ts";
export { cleanPath, htmlText, parseTarget, Routes, serveRequest } from "./routes.ts";
