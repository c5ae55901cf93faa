/**
 * A streaming call. Each request reaches the service when it arrives, and responses are sent as
 * lines. HTTP and WebSockets use the same code with different transports.
 */

import type { ByteAccount, Scheduler } from "@etcd-ts/base";
import { CancelReason, Code, LocalStreamCall, type Peer, type Router, type StreamSink } from "@etcd-ts/grpc";
import { type BodyListener, type Exchange, type HeaderFields, JSON_TYPE } from "@etcd-ts/http";
import type { Status } from "@etcd-ts/proto";
import { badRequest, errorLine, type FaultListener, httpStatusOf } from "./gateway-error.ts";
import { JsonPrinter, type PrintForm } from "./json-printer.ts";
import { type JsonTarget, JsonWriter } from "./json-writer.ts";
import { LINE_CHARACTERS_MAX } from "./limits.ts";
import { type CallContext, originOf } from "./request-metadata.ts";
import type { RequestForm } from "./request-reader.ts";
import { type RequestConsumer, RequestSequence } from "./request-sequence.ts";

/** Receives the stream's lines. */
export interface StreamTransport {
  readonly peer: Peer;
  readonly account: ByteAccount;
  /** Bytes that were written but not read by the client. */
  readonly queuedBytes: number;
  /**
   * `endsLine` is false if more chunks of the same line follow. Returns false if the caller must
   * wait for `onDrain`.
   */
  write(chunk: string, endsLine: boolean): boolean;
  end(status: Status): void;
  /** `waits`: whether requests wait, so that the client should send no more. */
  onBacklog(waits: boolean): void;
}

export interface StreamForms {
  readonly requests: RequestForm;
  readonly responses: PrintForm;
}

/** A call that continues until its client ends it. */
export interface OpenEndedCall {
  stop(status: Status): void;
}

/** What a stream needs from its `Gateway`. */
interface StreamOwner {
  readonly parts: { readonly server: Router };
  readonly faults: FaultListener;
  readonly openEnded: Set<OpenEndedCall>;
  schedulerFor(peer: Peer): Scheduler;
}

export class GatewayStream implements BodyListener, JsonTarget, OpenEndedCall, RequestConsumer, StreamSink {
  readonly account: ByteAccount;
  private readonly responseForm: PrintForm;
  private readonly requests: RequestSequence;
  private readonly writer: JsonWriter;
  private readonly call: LocalStreamCall;
  private hasRequests = false;

  constructor(
    private readonly gateway: StreamOwner,
    private readonly transport: StreamTransport,
    path: string,
    context: CallContext,
    forms: StreamForms,
  ) {
    const { faults } = gateway;
    const scheduler = gateway.schedulerFor(transport.peer);
    this.account = transport.account;
    this.responseForm = forms.responses;
    this.requests = new RequestSequence(this, forms.requests, scheduler);
    this.writer = new JsonWriter(this, { scheduler, faults }, LINE_CHARACTERS_MAX);
    this.call = new LocalStreamCall(gateway.parts.server, path, originOf(context, transport), this);
    if (gateway.parts.server.isOpenEnded(this.call.path)) gateway.openEnded.add(this);
  }

  start(): void {
    this.call.start();
  }

  /** For a call with only one request. */
  startWith(request: Buffer): void {
    this.onRequest(request);
    this.onLastRequest(undefined);
  }

  /** Called when the server stops. */
  stop(status: Status): void {
    this.call.abort(status, CancelReason.STOPPED);
  }

  // ---- the client -------------------------------------------------------------------------------

  onData(bytes: Buffer): void {
    this.requests.add(bytes);
  }

  onEnd(): void {
    this.requests.end();
  }

  onBroken(reason: string): void {
    this.requests.stop();
    this.onLastRequest(badRequest(reason));
  }

  onDrain(): void {
    this.writer.onDrain();
    this.call.onDrain();
  }

  onDisconnect(): void {
    this.gateway.openEnded.delete(this);
    this.requests.stop();
    this.writer.stop();
    this.call.cancel();
  }

  // ---- its requests -----------------------------------------------------------------------------

  get takesRequests(): boolean {
    return this.call.takesRequests;
  }

  onRequest(message: Buffer): void {
    this.hasRequests = true;
    this.call.deliver(message);
  }

  /**
   * Malformed JSON ends the requests but not the call, which can have an open watch. If there was
   * no request, the call would stay silent for ever, so the client gets the error. Before that, the
   * service has until the end of this turn to end the call.
   */
  onLastRequest(rejected: Status | undefined): void {
    const isMalformed = rejected?.code === Code.InvalidArgument;
    if (rejected === undefined || isMalformed) this.call.halfClose();
    else this.call.abort(rejected, CancelReason.REJECTED);
    if (!isMalformed || this.hasRequests) return;
    const scheduler = this.gateway.schedulerFor(this.transport.peer);
    setImmediate(() => scheduler.add(() => this.rejectIfSilent(rejected)));
  }

  private rejectIfSilent(rejected: Status): false {
    this.call.abort(rejected, CancelReason.REJECTED);
    return false;
  }

  onBacklog(waits: boolean): void {
    this.transport.onBacklog(waits);
  }

  // ---- the service ------------------------------------------------------------------------------

  get queuedBytes(): number {
    return this.writer.heldBytes + this.transport.queuedBytes;
  }

  onMessage(message: Uint8Array): void {
    this.writer.add(new JsonPrinter(this.responseForm, [message]));
  }

  onEndOfCall(status: Status, isLate: boolean): void {
    this.requests.stop();
    if (isLate) this.writer.abort(status);
    else this.writer.end(status);
  }

  onReady(): void {
    this.requests.proceed();
  }

  // ---- its lines --------------------------------------------------------------------------------

  write(chunk: string, endsLine: boolean): boolean {
    return this.transport.write(chunk, endsLine);
  }

  end(status: Status): void {
    this.gateway.openEnded.delete(this);
    this.transport.end(status);
  }

  onCapacity(): void {
    this.call.onDrain();
  }
}

/**
 * Sends a stream's lines as the response to an HTTP request. The response begins with the first
 * line, so that a call that fails at once can have the HTTP status of its error.
 */
export class HttpStreamTransport implements StreamTransport {
  private isBegun = false;

  /** `headers` are for a response with lines. */
  constructor(
    private readonly exchange: Exchange,
    private readonly headers: HeaderFields,
  ) {}

  get peer(): Peer {
    return this.exchange.peer;
  }

  get account(): ByteAccount {
    return this.exchange.account;
  }

  get queuedBytes(): number {
    return this.exchange.queuedBytes;
  }

  write(chunk: string): boolean {
    this.begin(200, this.headers);
    return this.exchange.write(chunk);
  }

  end(status: Status): void {
    const isError = status.code !== Code.OK;
    this.begin(httpStatusOf(status.code), isError ? [JSON_TYPE] : []);
    if (isError) this.exchange.write(`${errorLine(status)}\n`);
    this.exchange.end();
  }

  onBacklog(waits: boolean): void {
    if (waits) this.exchange.pauseBody();
    else this.exchange.resumeBody();
  }

  private begin(status: number, headers: HeaderFields): void {
    if (!this.isBegun) this.exchange.begin(status, headers);
    this.isBegun = true;
  }
}
