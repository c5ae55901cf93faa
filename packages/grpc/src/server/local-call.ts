/**
 * The in-process transport: calls that reach a router's handlers without a socket. They are counted
 * and traced like calls over HTTP/2. No clock is read unless the call has a timeout.
 *
 * Callbacks run synchronously inside the handler, and must not call the router again.
 * `LocalChannel` lifts that restriction for application code.
 */

import { assert, Code, TIMER_MS_MAX, withActivity } from "@etcd-ts/base";
import type { Method, Router } from "./router.ts";
import {
  type CallSpan,
  CancelReason,
  type EncodeInto,
  type Metadata,
  type MethodCounters,
  type Peer,
  type SlowCallMonitor,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from "./types.ts";

interface Status {
  readonly code: Code;
  readonly message: string;
}

/** Who makes an in-process call. */
export interface CallOrigin {
  readonly metadata: Metadata;
  readonly peer: Peer;
  /** Default: none. */
  readonly timeoutMs?: number | undefined;
  /** Charges memory that the handler holds to the client. A negative number releases it. */
  hold?(bytes: number): void;
  /** Returns the call's `detached`. Default: false. */
  isDetached?(): boolean;
  readonly isCleanup?: boolean;
  /** Set to the user name when the handler has identified the caller. */
  caller?: string;
}

export class LocalMetadata implements Metadata {
  memo: unknown = undefined;

  /** `fields`: name in lower case, value, name, value. */
  constructor(readonly fields: readonly string[]) {}

  get(name: string): string | undefined {
    const { fields } = this;
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  getBinary(name: string): Uint8Array | undefined {
    const value = this.get(name);
    return value === undefined ? undefined : Buffer.from(value, "base64");
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }
}

const NOTHING = Buffer.alloc(0);
const DEADLINE_EXCEEDED: Status = { code: Code.DeadlineExceeded, message: "context deadline exceeded" };

abstract class LocalCall {
  readonly metadata: Metadata;
  readonly peer: Peer;
  readonly path: string;
  readonly deadline: number;
  cancelled = false;
  finished = false;
  data: unknown = undefined;
  protected readonly counters: MethodCounters;
  private readonly startedAtMs: number;
  private span: CallSpan | undefined;
  private readonly timer: NodeJS.Timeout | undefined;
  private readonly router: Router;
  private readonly origin: CallOrigin;
  private heldBytes = 0;

  constructor(router: Router, method: Method, origin: CallOrigin) {
    this.router = router;
    this.origin = origin;
    this.counters = method.counters;
    this.path = method.counters.path;
    this.metadata = origin.metadata;
    this.peer = origin.peer;
    const { timeoutMs = Number.POSITIVE_INFINITY } = origin;
    const limited = timeoutMs !== Number.POSITIVE_INFINITY;
    this.deadline = limited ? performance.now() + timeoutMs : timeoutMs;
    this.timer = limited ? setTimeout(() => this.onDeadline(), Math.min(timeoutMs, TIMER_MS_MAX)) : undefined;
    this.counters.started++;
    this.startedAtMs = this.counters.times?.begin() ?? 0;
  }

  get detached(): boolean {
    return this.origin.isDetached?.() ?? false;
  }

  get isCleanup(): boolean {
    return this.origin.isCleanup === true;
  }

  get caller(): string {
    return this.origin.caller ?? "";
  }

  set caller(user: string) {
    this.origin.caller = user;
  }

  hold(bytes: number): void {
    if (this.finished) return;
    this.heldBytes += bytes;
    this.origin.hold?.(bytes);
  }

  /** `request`: the request, if there is only one. */
  protected trace(request: Buffer | undefined): void {
    this.span = this.router.options.tracer?.begin(this, request);
  }

  protected abstract onDeadline(): void;
  protected abstract onFault(status: Status): void;

  /** If a service throws, only its client's call fails. */
  protected enter(service: () => void): void {
    try {
      withActivity(this, service);
    } catch (error) {
      const { onUnexpected } = this.router.options;
      if (onUnexpected === undefined) throw error;
      onUnexpected(error);
      this.onFault({ code: Code.Internal, message: "internal error" });
    }
    this.router.expectTurnEnd();
  }

  /** Marks the call as ended. Returns false if it has ended before. */
  protected close(code: Code): boolean {
    if (this.finished) return false;
    this.finished = true;
    clearTimeout(this.timer);
    if (this.heldBytes !== 0) this.origin.hold?.(-this.heldBytes);
    this.counters.handled[code]!++;
    this.counters.times?.end(this.startedAtMs);
    this.counters.meter?.onEnd(this);
    this.span?.end(code);
    return true;
  }

  protected received(message: Buffer): void {
    this.counters.received++;
    this.counters.receivedBytes += message.length;
    this.counters.meter?.onReceived(this, message.length);
  }

  protected sent(size: number): void {
    this.counters.sent++;
    this.counters.sentBytes += size;
    this.counters.meter?.onSent(this, size);
  }
}

/** The message comes in parts, which share no memory with others. */
export type UnaryResult =
  | { readonly error: undefined; readonly message: readonly Uint8Array[] }
  | { readonly error: Status; readonly message: undefined };

export class LocalUnaryCall extends LocalCall implements UnaryCall {
  private readonly method: Extract<Method, { kind: "unary" }>;
  private readonly onResult: (result: UnaryResult) => void;
  readonly responseBytesMax: number;
  private readonly watch: SlowCallMonitor | undefined;
  private watchedSinceMs = 0;
  private request: Buffer = NOTHING;

  /** `path` must name a unary method. `onResult` is called once, unless the call is cancelled. */
  constructor(router: Router, path: string, origin: CallOrigin, onResult: (result: UnaryResult) => void) {
    const method = router.find(path);
    assert(method?.kind === "unary", "the router has a unary method with this path");
    super(router, method, origin);
    this.method = method;
    this.responseBytesMax = router.options.budget.bytesMax;
    this.watch = router.options.slowCallMonitor;
    this.onResult = onResult;
  }

  start(request: Buffer): void {
    this.request = request;
    if (this.watch !== undefined) this.watchedSinceMs = this.watch.nowMs();
    this.received(request);
    this.enter(() => {
      this.trace(request);
      this.method.handler(this, request);
    });
  }

  /** Called when the client is gone. */
  cancel(): void {
    this.abandon(Code.Canceled, CancelReason.RESET);
  }

  /** Called when the server stops. */
  stop(status: Status): void {
    if (this.finished) return;
    this.abandon(status.code, CancelReason.STOPPED);
    this.onResult({ error: status, message: undefined });
  }

  /** Does nothing: there is no connection whose requests could wait. */
  announce(): void {}

  respond(message: Uint8Array): void {
    this.succeed([Buffer.from(message)]);
  }

  respondParts(parts: readonly Uint8Array[]): void {
    this.succeed(parts);
  }

  respondInto<T>(size: number, encode: EncodeInto<T>, message: T): void {
    if (this.finished) return;
    const bytes = Buffer.allocUnsafe(size);
    encode(message, bytes, 0);
    this.succeed([bytes]);
  }

  fail(code: Code, text: string): void {
    this.reportIfSlow(undefined, text);
    const wasOpen = this.close(code);
    if (wasOpen) this.onResult({ error: { code, message: text }, message: undefined });
  }

  private reportIfSlow(response: Uint8Array | undefined, error: string): void {
    const { watch } = this;
    if (watch === undefined || this.finished) return;
    const tookMs = watch.nowMs() - this.watchedSinceMs;
    if (tookMs > watch.limitMs) watch.onSlow(this, this.request, tookMs, response, error);
  }

  private succeed(message: readonly Uint8Array[]): void {
    // Responses so large that they come in parts are not examined, like over gRPC.
    if (message.length === 1) this.reportIfSlow(message[0], "");
    const wasOpen = this.close(Code.OK);
    if (!wasOpen) return;
    this.sent(totalLength(message));
    this.onResult({ error: undefined, message });
  }

  protected onDeadline(): void {
    this.abandon(Code.DeadlineExceeded, CancelReason.DEADLINE);
    this.onResult({ error: DEADLINE_EXCEEDED, message: undefined });
  }

  protected onFault({ code, message }: Status): void {
    this.fail(code, message);
  }

  private abandon(code: Code, reason: CancelReason): void {
    const wasOpen = this.close(code);
    if (!wasOpen) return;
    this.cancelled = true;
    this.enter(() => this.method.onCancel?.(this, reason));
  }
}

/** Receives the stream's responses. */
export interface StreamSink {
  onMessage(message: Buffer): void;
  /** `isLate`: whether the responses sent before are no longer needed. */
  onEndOfCall(status: Status, isLate: boolean): void;
  /** The service accepts requests again. */
  onReady(): void;
  /** Bytes that were sent but not read by the client. */
  readonly queuedBytes: number;
}

export class LocalStreamCall extends LocalCall implements StreamCall {
  highWaterBytes: number;
  private readonly method: Exclude<Method, { kind: "unary" }>;
  private readonly sink: StreamSink;
  private listener: Partial<StreamListener> | undefined;
  private paused = false;
  /** Whether `send` has returned false, so that the service waits for `onDrain`. */
  private needsDrain = false;

  /** `path` must name a streaming method. */
  constructor(router: Router, path: string, origin: CallOrigin, sink: StreamSink) {
    const method = router.find(path);
    assert(
      method !== undefined && method.kind !== "unary",
      "the router has a streaming method with this path",
    );
    super(router, method, origin);
    this.method = method;
    this.highWaterBytes = router.options.streamHighWaterBytes;
    this.sink = sink;
  }

  /** A stream with several requests begins before the first one. */
  start(): void {
    const { method } = this;
    if (method.kind === "server_stream") return;
    this.enter(() => {
      this.trace(undefined);
      this.listener = method.handler(this);
    });
  }

  /**
   * If false, the next request should wait for `onReady`, because the service or the client is too
   * slow.
   */
  get takesRequests(): boolean {
    return !this.paused && this.queuedBytes <= this.highWaterBytes;
  }

  deliver(message: Buffer): void {
    if (this.finished) return;
    const { method } = this;
    this.received(message);
    this.enter(() => {
      if (method.kind !== "server_stream") return this.listener?.onMessage?.(message);
      this.trace(message);
      this.listener = method.handler(this, message);
    });
  }

  halfClose(): void {
    if (!this.finished) this.enter(() => this.listener?.onHalfClose?.());
  }

  /** Called when the client is gone. */
  cancel(): void {
    this.abandon(Code.Canceled, CancelReason.RESET);
  }

  /** Ends the call with an error that did not come from the service. */
  abort(status: Status, reason: CancelReason): void {
    const wasOpen = this.abandon(status.code, reason);
    if (wasOpen) this.sink.onEndOfCall(status, false);
  }

  /** Called when the queue has become shorter. */
  onDrain(): void {
    if (this.finished || this.queuedBytes > this.highWaterBytes) return;
    if (this.needsDrain) {
      this.needsDrain = false;
      this.enter(() => this.listener?.onDrain?.());
    }
    if (this.takesRequests) this.sink.onReady();
  }

  get queuedBytes(): number {
    return this.sink.queuedBytes;
  }

  send(message: Uint8Array): boolean {
    return this.emit(Buffer.from(message));
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    return this.emit(Buffer.concat(parts));
  }

  sendInto<T>(size: number, encode: EncodeInto<T>, message: T): boolean {
    const bytes = Buffer.allocUnsafe(size);
    encode(message, bytes, 0);
    return this.emit(bytes);
  }

  end(code: Code = Code.OK, text = ""): void {
    const wasOpen = this.close(code);
    if (wasOpen) this.sink.onEndOfCall({ code, message: text }, false);
  }

  fail(code: Code, text: string): void {
    this.end(code, text);
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    if (!this.paused) return;
    this.paused = false;
    if (this.takesRequests) this.sink.onReady();
  }

  private emit(message: Buffer): boolean {
    if (this.finished) return true;
    this.sent(message.length);
    this.sink.onMessage(message);
    this.needsDrain ||= this.queuedBytes > this.highWaterBytes;
    return !this.needsDrain;
  }

  protected onDeadline(): void {
    const wasOpen = this.abandon(Code.DeadlineExceeded, CancelReason.DEADLINE);
    if (wasOpen) this.sink.onEndOfCall(DEADLINE_EXCEEDED, true);
  }

  protected onFault(status: Status): void {
    this.abort(status, CancelReason.REJECTED);
  }

  /** Returns false if the call has ended before. */
  private abandon(code: Code, reason: CancelReason): boolean {
    const wasOpen = this.close(code);
    if (!wasOpen) return false;
    this.cancelled = true;
    this.enter(() => this.listener?.onCancel?.(reason));
    return true;
  }
}

/**
 * For gRPC, a certificate can identify the client. For JSON requests, only a token can
 * (CVE-2018-16886).
 */
export function withoutCertificate(peer: Peer): Peer {
  let stripped = strippedPeers.get(peer);
  if (stripped === undefined) {
    const { address, tls, commonName, gate } = peer;
    stripped = { address, tls, commonName, gate, certificate: () => undefined, memo: undefined };
    strippedPeers.set(peer, stripped);
  }
  return stripped;
}

/** Services tell connections apart by their peers. */
const strippedPeers = new WeakMap<Peer, Peer>();

/** The peer of a client in this process. It has no certificate, so only a token identifies it. */
export function localPeer(): Peer {
  return { address: "@", tls: false, certificate: () => undefined, memo: undefined };
}

function totalLength(parts: readonly Uint8Array[]): number {
  let length = 0;
  for (const part of parts) length += part.length;
  return length;
}
