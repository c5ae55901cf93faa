/**
 * The JSON gateway. It turns `POST /v3/...` into calls of the services in the same process.
 * Streaming calls are in `gateway-stream.ts`.
 */

import {
  type ByteAccount,
  ByteReservation,
  currentActivity,
  type Scheduler,
  StepRunner,
  withActivity,
} from "@etcd-ts/base";
import {
  Code,
  LocalUnaryCall,
  type Peer,
  type Router,
  type UnaryResult,
  withoutCertificate,
} from "@etcd-ts/grpc";
import {
  type BodyListener,
  type Exchange,
  type HeaderFields,
  JSON_TYPE,
  type RequestUrl,
} from "@etcd-ts/http";
import { allServices, type MethodKind, type Status } from "@etcd-ts/proto";
import {
  badRequest,
  type FaultListener,
  internalErrorStatus,
  METHOD_NOT_ALLOWED,
  NOT_FOUND,
  respondWithStatus,
} from "./gateway-error.ts";
import {
  GatewayStream,
  HttpStreamTransport,
  type OpenEndedCall,
  type StreamTransport,
} from "./gateway-stream.ts";
import { JsonPrinter } from "./json-printer.ts";
import { type JsonTarget, JsonWriter } from "./json-writer.ts";
import { STEPS_PER_TURN } from "./limits.ts";
import { type MessagePlan, messagePlan } from "./message-plan.ts";
import { type CallContext, callContext, originOf } from "./request-metadata.ts";
import { type RequestForm, type RequestOutcome, RequestReader } from "./request-reader.ts";

const SUCCESS_HEADERS: HeaderFields = [JSON_TYPE, ["Grpc-Metadata-Content-Type", "application/grpc"]];

export interface GatewayParts {
  readonly server: Router;
  /**
   * Headers of responses on a TLS port that also serves gRPC. In upstream etcd, the gateway's inner
   * call passes through its HTTP server, which adds them.
   */
  readonly tlsHeaders: HeaderFields;
}

/** A client's call. */
export interface GatewayCall {
  readonly route: GatewayRoute;
  readonly context: CallContext;
  /** Whether keys and values are text, and not base64. */
  readonly textMode: boolean;
}

/** The error text of upstream's gateway when the server behind it stops. */
const STOPPED: Status = { code: Code.Unavailable, message: "error reading from server: EOF" };

export class Gateway {
  readonly scheduler: StepRunner;
  /** Calls that continue until their clients end them. */
  readonly openEnded = new Set<OpenEndedCall>();
  /** Built at the first request, because most members never get one. */
  private routes: ReadonlyMap<string, GatewayRoute> | undefined;

  constructor(readonly parts: GatewayParts) {
    this.scheduler = new StepRunner({ ...parts.server.options, stepsPerTurn: STEPS_PER_TURN });
  }

  get faults(): FaultListener {
    return this.parts.server.options;
  }

  /** The steps of anonymous clients do not queue in front of those of others. */
  schedulerFor({ gate }: Peer): Scheduler {
    return gate?.isAnonymous ? gate : this.scheduler;
  }

  maybeOpenGate({ peer }: Exchange, { metadata }: CallContext): void {
    this.parts.server.maybeOpenGate(withoutCertificate(peer), metadata);
  }

  find(path: string): GatewayRoute | undefined {
    this.routes ??= gatewayRoutes();
    return this.routes.get(path);
  }

  serve(exchange: Exchange, url: RequestUrl): void {
    const route = this.find(url.path);
    if (route === undefined) return respondWithStatus(exchange, NOT_FOUND);
    if (exchange.method !== "POST") return respondWithStatus(exchange, METHOD_NOT_ALLOWED);
    const outcome = callContext(exchange, url);
    if (!outcome.ok) return respondWithStatus(exchange, outcome.rejected);
    this.maybeOpenGate(exchange, outcome.context);
    const call: GatewayCall = { route, context: outcome.context, textMode: outcome.textMode };
    withActivity({ path: route.path, peer: exchange.peer }, () => this.begin(exchange, call));
  }

  private begin(exchange: Exchange, call: GatewayCall): void {
    const { route } = call;
    if (route.kind === "bidi") return this.streamBothWays(exchange, call);
    const onRequest = (request: Buffer): void => {
      if (route.kind === "unary") new UnaryExchange(this, exchange, call).begin(request);
      else this.openHttpStream(exchange, call)?.startWith(request);
    };
    exchange.receiveBody(new SingleRequestReader(exchange, this.requestForm(call), onRequest));
  }

  /**
   * Returns undefined if this process does not serve the method. The transport has the error then.
   */
  openStream(transport: StreamTransport, call: GatewayCall, lineEnd: "" | "\n"): GatewayStream | undefined {
    const { server } = this.parts;
    const method = server.find(call.route.path);
    if (method === undefined || method.kind === "unary") {
      transport.end(this.unknown(call.route));
      return undefined;
    }
    const { textMode, route } = call;
    return new GatewayStream(this, transport, call.route.path, call.context, {
      requests: this.requestForm(call),
      responses: {
        plan: route.response,
        textMode,
        htmlSafe: true,
        before: '{"result":',
        after: `}${lineEnd}`,
      },
    });
  }

  /**
   * Called when the server stops. Watches get their last line, and calls that wait for a lock get
   * an error.
   */
  endStreams(): void {
    for (const call of this.openEnded) call.stop(STOPPED);
  }

  requestForm({ route, textMode }: GatewayCall): RequestForm {
    const { maxReceiveMessageBytes, onUnexpected } = this.parts.server.options;
    return { plan: route.request, textMode, messageBytesMax: maxReceiveMessageBytes, onUnexpected };
  }

  /** The error if this process does not serve the method. */
  unknown(route: GatewayRoute): Status {
    return { code: Code.Unimplemented, message: this.parts.server.unknownText(route.path) };
  }

  /** Headers of a response with a message or lines. */
  successHeaders({ tls }: Exchange): HeaderFields {
    return tls ? [...SUCCESS_HEADERS, ...this.parts.tlsHeaders] : SUCCESS_HEADERS;
  }

  private streamBothWays(exchange: Exchange, call: GatewayCall): void {
    const stream = this.openHttpStream(exchange, call);
    if (stream === undefined) return;
    stream.start();
    exchange.receiveBody(stream);
  }

  private openHttpStream(exchange: Exchange, call: GatewayCall): GatewayStream | undefined {
    const transport = new HttpStreamTransport(exchange, this.successHeaders(exchange));
    const stream = this.openStream(transport, call, "\n");
    if (stream === undefined) return undefined;
    exchange.openEnded = this.parts.server.isOpenEnded(call.route.path);
    exchange.onDisconnect = () => stream.onDisconnect();
    exchange.onDrain = () => stream.onDrain();
    return stream;
  }
}

// The gateway's paths, from the tables of the services.

export interface GatewayRoute {
  /** The `:path` of the same call over gRPC. */
  readonly path: string;
  readonly kind: MethodKind;
  readonly request: MessagePlan;
  readonly response: MessagePlan;
}

/** Returns the routes by HTTP path. */
function gatewayRoutes(): ReadonlyMap<string, GatewayRoute> {
  const routes = new Map<string, GatewayRoute>();
  for (const service of allServices) {
    for (const { path, kind, request, response, gatewayPaths } of Object.values(service.methods)) {
      if (gatewayPaths.length === 0) continue;
      const route = {
        path,
        kind,
        request: messagePlan(request.typeName),
        response: messagePlan(response.typeName),
      };
      for (const gatewayPath of gatewayPaths) routes.set(gatewayPath, route);
    }
  }
  return routes;
}

/** Shorter timeouts end before the call can be made. */
const TIMEOUT_MS_MIN = 0.01;
const DEADLINE_EXCEEDED: Status = { code: Code.DeadlineExceeded, message: "context deadline exceeded" };

/**
 * An HTTP request for a call with one response. A long response is sent in chunks, as fast as the
 * client reads it.
 */
class UnaryExchange implements JsonTarget {
  constructor(
    private readonly gateway: Gateway,
    private readonly exchange: Exchange,
    private readonly call: GatewayCall,
  ) {}

  begin(request: Buffer): void {
    const { gateway, exchange } = this;
    const { route, context } = this.call;
    const { server } = gateway.parts;
    const method = server.find(route.path);
    if (method?.kind !== "unary") return respondWithStatus(exchange, gateway.unknown(route));
    if (context.timeoutMs < TIMEOUT_MS_MIN) return respondWithStatus(exchange, DEADLINE_EXCEEDED);
    const call: LocalUnaryCall = new LocalUnaryCall(
      server,
      route.path,
      originOf(context, exchange),
      (result) => {
        gateway.openEnded.delete(call);
        this.respond(result);
      },
    );
    exchange.openEnded = server.isOpenEnded(route.path);
    if (exchange.openEnded) gateway.openEnded.add(call);
    exchange.onDisconnect = () => {
      gateway.openEnded.delete(call);
      call.cancel();
    };
    call.start(request);
  }

  private respond(result: UnaryResult): void {
    if (result.error !== undefined) return respondWithStatus(this.exchange, result.error);
    try {
      this.print(result.message);
    } catch (error) {
      respondWithStatus(this.exchange, internalErrorStatus(this.gateway.faults, error));
    }
  }

  private print(message: readonly Uint8Array[]): void {
    const { exchange, gateway } = this;
    const { route, textMode } = this.call;
    const form = { plan: route.response, textMode, htmlSafe: false, before: "", after: "" };
    const printer = new JsonPrinter(form, message);
    const first = printer.next();
    const headers = gateway.successHeaders(exchange);
    // If trailers could follow, the length is not sent.
    const wantsTrailers = /\btrailers\b/i.test(exchange.header("te") ?? "");
    if (printer.isDone && !wantsTrailers) return exchange.respond(200, headers, first);
    exchange.begin(200, headers);
    exchange.write(first);
    if (printer.isDone) exchange.end();
    else this.writeRest(printer);
  }

  private writeRest(printer: JsonPrinter): void {
    const { exchange, gateway } = this;
    const scheduler = gateway.schedulerFor(exchange.peer);
    const writer = new JsonWriter(this, { scheduler, faults: gateway.faults }, 0);
    exchange.onDisconnect = () => writer.stop();
    exchange.onDrain = () => writer.onDrain();
    writer.add(printer);
    writer.end();
  }

  // ---- the target of a long response ------------------------------------------------------------

  get account(): ByteAccount {
    return this.exchange.account;
  }

  write(chunk: string): boolean {
    return this.exchange.write(chunk);
  }

  end(): void {
    this.exchange.end();
  }

  onCapacity(): void {}
}

const EMPTY = Buffer.alloc(0);

/**
 * Reads the single request in an HTTP body. Everything behind it is ignored. An empty body is an
 * empty message. An invalid request is rejected here.
 */
export class SingleRequestReader implements BodyListener {
  private readonly exchange: Exchange;
  private readonly onRequest: (message: Buffer) => void;
  private readonly reader: RequestReader;
  private readonly reservation: ByteReservation;
  private readonly activity = currentActivity();
  private hasResponse = false;

  constructor(exchange: Exchange, form: RequestForm, onRequest: (message: Buffer) => void) {
    this.exchange = exchange;
    this.onRequest = onRequest;
    this.reader = new RequestReader(form);
    this.reservation = new ByteReservation(exchange.account);
  }

  onData(bytes: Buffer): void {
    if (this.hasResponse || this.reader.isDone) return;
    withActivity(this.activity, () => this.reader.read(bytes, 0));
    const { outcome } = this.reader;
    if (outcome?.kind === "rejected") this.reject(outcome.status);
    else this.reservation.set(this.reader.heldBytes);
  }

  onEnd(): void {
    if (!this.hasResponse) withActivity(this.activity, () => this.finish(this.reader.end()));
  }

  /** If the request was complete before the body broke, it is served. */
  onBroken(reason: string): void {
    if (this.hasResponse) return;
    const { outcome } = this.reader;
    if (outcome === undefined) this.reject(badRequest(reason));
    else this.finish(outcome);
  }

  private finish(outcome: RequestOutcome): void {
    if (outcome.kind === "rejected") return this.reject(outcome.status);
    this.reservation.set(0);
    this.onRequest(outcome.kind === "nothing" ? EMPTY : outcome.message);
  }

  private reject(status: Status): void {
    this.hasResponse = true;
    this.reservation.set(0);
    respondWithStatus(this.exchange, status);
  }
}
