/** Serves the same exchanges over HTTP/1 and HTTP/2. */

import type { HttpRequestHandler } from "@etcd-ts/grpc";
import type { Exchange } from "./exchange.ts";
import { Http1Server, type Http1ServerOptions } from "./http1/http1-server.ts";
import { Http1Exchange } from "./http1-exchange.ts";
import { Http2Exchange } from "./http2-exchange.ts";

/** Receives the requests of the listeners. */
export interface HttpService {
  readonly http1: Http1Server;
  readonly onHttpRequest: HttpRequestHandler;
}

export function httpService(options: Http1ServerOptions, serve: (exchange: Exchange) => void): HttpService {
  return {
    http1: new Http1Server(options, (request) => serve(new Http1Exchange(request))),
    onHttpRequest: (request) => serve(new Http2Exchange(request)),
  };
}
