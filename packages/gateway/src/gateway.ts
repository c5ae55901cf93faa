/**
 * The JSON gateway. It turns `POST /v3/...` into calls of the services in the same process
 * (`http-endpoints.md` 8). Calls with one answer are in `unary-exchange.ts`, and streams in
 * `gateway-stream.ts`.
 */

import { SharedTurns } from "@etcd-ts/base";
import { Code, type Router } from "@etcd-ts/grpc";
import type { Status } from "@etcd-ts/proto";
import type { FaultListener } from "./fault.ts";
import { answerStatus, METHOD_NOT_ALLOWED, NOT_FOUND } from "./gateway-error.ts";
import { GatewayStream, type StreamCarrier } from "./gateway-stream.ts";
import { type Exchange, type HeaderFields, JSON_TYPE, type RequestUrl } from "./http/exchange.ts";
import { HttpStreamCarrier } from "./http-stream-carrier.ts";
import { STEPS_PER_TURN } from "./limits.ts";
import { OneRequest } from "./one-request.ts";
import { type CallContext, callContext } from "./request-metadata.ts";
import type { RequestForm } from "./request-reader.ts";
import { type GatewayRoute, gatewayRoutes } from "./routes-of-services.ts";
import { UnaryExchange } from "./unary-exchange.ts";

const SUCCESS_HEADERS: HeaderFields = [JSON_TYPE, ["Grpc-Metadata-Content-Type", "application/grpc"]];

export interface GatewayParts {
  readonly server: Router;
  /**
   * Headers of answers on a TLS port that also serves gRPC. In the original, the gateway's inner
   * call passes through its HTTP server, which adds them.
   */
  readonly tlsHeaders: HeaderFields;
}

/** A client's call. */
export interface AskedCall {
  readonly route: GatewayRoute;
  readonly context: CallContext;
  /** Whether keys and values are text, and not base64. */
  readonly textMode: boolean;
}

/** A call that continues until its client ends it. */
export interface OpenEndedCall {
  stop(status: Status): void;
}

/** The error text of the original's gateway when the server behind it stops. */
const STOPPED: Status = { code: Code.Unavailable, message: "error reading from server: EOF" };

export class Gateway {
  readonly parts: GatewayParts;
  readonly turns: SharedTurns;
  /** Calls that continue until their clients end them. */
  readonly openEnded = new Set<OpenEndedCall>();
  private readonly routes = gatewayRoutes();

  constructor(parts: GatewayParts) {
    this.parts = parts;
    this.turns = new SharedTurns({ ...parts.server.options, stepsPerTurn: STEPS_PER_TURN });
  }

  get faults(): FaultListener {
    return this.parts.server.options;
  }

  find(path: string): GatewayRoute | undefined {
    return this.routes.get(path);
  }

  serve(exchange: Exchange, url: RequestUrl): void {
    const route = this.find(url.path);
    if (route === undefined) return answerStatus(exchange, NOT_FOUND);
    if (exchange.method !== "POST") return answerStatus(exchange, METHOD_NOT_ALLOWED);
    const outcome = callContext(exchange, url);
    if (!outcome.ok) return answerStatus(exchange, outcome.refused);
    const call: AskedCall = { route, context: outcome.context, textMode: outcome.textMode };
    if (route.kind === "bidi") return this.streamBothWays(exchange, call);
    const onRequest = (request: Buffer): void => {
      if (route.kind === "unary") new UnaryExchange(this, exchange, call).begin(request);
      else this.openHttpStream(exchange, call)?.startWith(request);
    };
    exchange.receiveBody(new OneRequest(exchange, this.requestForm(call), onRequest));
  }

  /**
   * Returns undefined if this process does not serve the method. The carrier has the error then.
   */
  openStream(carrier: StreamCarrier, call: AskedCall, lineEnd: "" | "\n"): GatewayStream | undefined {
    const { server } = this.parts;
    const method = server.find(call.route.path);
    if (method === undefined || method.kind === "unary") {
      carrier.end(this.unknown(call.route));
      return undefined;
    }
    const { textMode, route } = call;
    return new GatewayStream(this, carrier, call.route.path, call.context, {
      requests: this.requestForm(call),
      answers: { plan: route.response, textMode, htmlSafe: true, before: '{"result":', after: `}${lineEnd}` },
    });
  }

  /**
   * Called when the server stops. Watches get their last line, and calls that wait for a lock get
   * an error.
   */
  endStreams(): void {
    for (const call of this.openEnded) call.stop(STOPPED);
  }

  requestForm({ route, textMode }: AskedCall): RequestForm {
    const { maxReceiveMessageBytes, onUnexpected } = this.parts.server.options;
    return { plan: route.request, textMode, messageBytesMax: maxReceiveMessageBytes, onUnexpected };
  }

  /** The error if this process does not serve the method. */
  unknown(route: GatewayRoute): Status {
    return { code: Code.Unimplemented, message: this.parts.server.unknownText(route.path) };
  }

  /** Headers of an answer with a message or lines. */
  successHeaders({ tls }: Exchange): HeaderFields {
    return tls ? [...SUCCESS_HEADERS, ...this.parts.tlsHeaders] : SUCCESS_HEADERS;
  }

  private streamBothWays(exchange: Exchange, call: AskedCall): void {
    const stream = this.openHttpStream(exchange, call);
    if (stream === undefined) return;
    stream.start();
    exchange.receiveBody(stream);
  }

  private openHttpStream(exchange: Exchange, call: AskedCall): GatewayStream | undefined {
    const carrier = new HttpStreamCarrier(exchange, this.successHeaders(exchange));
    const stream = this.openStream(carrier, call, "\n");
    if (stream === undefined) return undefined;
    exchange.openEnded = this.parts.server.isOpenEnded(call.route.path);
    exchange.onGone = () => stream.onGone();
    exchange.onDrain = () => stream.onDrain();
    return stream;
  }
}
