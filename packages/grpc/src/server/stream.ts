/**
 * One gRPC call on one HTTP/2 stream, server side. Unary and streaming calls are both this class,
 * so that the hot path sees one shape.
 *
 * Lifecycle of a call: HEADERS create it (`start`), DATA brings messages (`onMessage`),
 * `onRemoteEnd` says that the client has sent everything. Then the service responds, or something
 * cancels the call. Whichever comes first sets `finished`, and the other has no effect. The
 * connection drops the stream when its last frame is written or when it is cancelled.
 *
 * A service that throws costs its client this call, and no other client anything.
 */

import { Code, StepRunner, switchActivity, withActivity } from "@etcd-ts/base";
import { ErrorCode } from "../http2/frame.ts";
import type { Pin } from "../http2/memory-accounting.ts";
import { OPEN_ENDED_SHED_BYTES, type StreamConnection } from "../http2/stream.ts";
import { TURN_BYTES_MAX } from "../limits.ts";
import { quoted } from "../message/error-text.ts";
import { MESSAGE_BYTES_MAX, MESSAGE_PREFIX_BYTES } from "../message/message-assembly.ts";
import { sendMessage, sendParts } from "../message/message-frames.ts";
import { MessageStream } from "../message/message-stream.ts";
import type { RequestHead } from "./request-head.ts";
import type { ResponseWriter } from "./response-writer.ts";
import type { Method } from "./router.ts";
import {
  type CallSpan,
  CancelReason,
  type EncodeInto,
  type GrpcServerOptions,
  type Metadata,
  type Peer,
  type ServerStreamListener,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from "./types.ts";

/** Handling this many bytes for a call counts as much work as one frame. */
const HELD_BYTES_A_FRAME = 2048;

/** Unavailable promises nothing about the outcome, so it is also true of a write in progress. */
const SHED_TEXT = "the server's memory for clients is full, and this call held the most";

/** A connection can end with thousands of calls. Their services learn of this many in a turn. */
const CANCELLATIONS_A_TURN = 256;
const LATE_CANCELLATIONS = new StepRunner({ stepsPerTurn: CANCELLATIONS_A_TURN });

/** What a call needs from the server's `Connection`, which documents the members. */
export interface CallConnection extends StreamConnection {
  lostCalls: number;
  readonly options: GrpcServerOptions;
  readonly peer: Peer;
  readonly responses: ResponseWriter;
  readonly mustBlock: boolean;
  announcedBytes: number;
  mayCompress(size: number): boolean;
  forgetDeadline(stream: Stream): void;
  isOpenEnded(path: string): boolean;
}

export class Stream extends MessageStream implements UnaryCall, StreamCall {
  declare readonly connection: CallConnection;
  readonly head: RequestHead;
  readonly method: Method;
  data: unknown = undefined;
  caller = "";
  finished = false;
  cancelled = false;
  isRepeatable = false;
  highWaterBytes: number;
  /** The handler has received the request. */
  private served = false;
  private remoteEndSeen = false;
  private listener: StreamListener | undefined = undefined;
  /** The request of a call that has only one, and the buffer that holds it. */
  private request: Buffer | undefined = undefined;
  private pin: Pin | undefined = undefined;

  // The response:
  private announcedBytes = 0;
  private headSent = false;
  private endCode: Code = Code.OK;
  private endText = "";
  /** `send` has returned false, and `onDrain` was not called since. */
  private needsDrain = false;

  // Observers:
  /** When the call began, by the clock of `MethodCounters.times`. 0: not measured. */
  private startedAtMs = 0;
  /** When the call began, by the clock of the option `slowCallMonitor`. -1: not watched. */
  private watchedSinceMs = -1;
  private span: CallSpan | undefined = undefined;

  constructor(connection: CallConnection, id: number, head: RequestHead, method: Method) {
    super(connection, id, connection.options.maxReceiveMessageBytes);
    this.head = head;
    this.method = method;
    this.highWaterBytes = connection.options.streamHighWaterBytes;
  }

  get metadata(): Metadata {
    return this.head;
  }

  get peer(): Peer {
    return this.connection.peer;
  }

  get path(): string {
    return this.head.path;
  }

  protected get gzip(): boolean {
    return this.head.encoding !== "";
  }

  // ---- called by the service --------------------------------------------------------------------

  announce(bytes: number): void {
    if (this.finished) return;
    this.announcedBytes += bytes;
    this.connection.announcedBytes += bytes;
  }

  respond(message: Uint8Array): void {
    this.respondInto(message.length, copyInto, message);
  }

  get responseBytesMax(): number {
    return Math.min(this.connection.options.budget.bytesMax, MESSAGE_BYTES_MAX);
  }

  respondParts(parts: readonly Uint8Array[]): void {
    const size = totalLength(parts);
    if (size <= TURN_BYTES_MAX) {
      this.respondInto(size, copyPartsInto, parts);
      return;
    }
    if (this.finished) return;
    this.finish(Code.OK);
    this.countSent(size);
    this.writeHead();
    const { outgoing } = this.connection;
    sendParts(outgoing, this, size, parts);
    outgoing.end(this);
    this.connection.touch();
  }

  respondInto<T>(size: number, encode: EncodeInto<T>, message: T): void {
    if (this.finished) return;
    const tookMs = this.watchedMs();
    if (tookMs === 0) return this.sendResponse(size, encode, message);
    const request = this.request!;
    this.sendResponse(size, encodeSlow, { stream: this, request, tookMs, encode, message });
  }

  private sendResponse<T>(size: number, encode: EncodeInto<T>, message: T): void {
    this.finish(Code.OK);
    this.countSent(size);
    const { outgoing, responses } = this.connection;
    const { encoding, contentSubtype } = this.head;
    const isOrdinary = encoding === "" && contentSubtype === "";
    const isClaimed = isOrdinary ? outgoing.claim(this, size + MESSAGE_PREFIX_BYTES) : false;
    if (isClaimed) {
      responses.unary(this.id, size, encode, message);
      this.connection.onStreamEnded(this);
    } else {
      this.writeHead();
      sendMessage(outgoing, this, this.gzip && this.connection.mayCompress(size), size, encode, message);
      this.connection.spend(Math.floor(size / HELD_BYTES_A_FRAME));
      outgoing.end(this);
    }
    this.connection.touch();
  }

  fail(code: Code, text: string): void {
    this.end(code, text);
  }

  send(message: Uint8Array): boolean {
    return this.sendInto(message.length, copyInto, message);
  }

  sendParts(parts: readonly Uint8Array[]): boolean {
    const size = totalLength(parts);
    if (size <= TURN_BYTES_MAX) return this.sendInto(size, copyPartsInto, parts);
    if (this.finished) return false;
    this.beginMessage(size);
    sendParts(this.connection.outgoing, this, size, parts);
    return this.endMessage();
  }

  sendInto<T>(size: number, encode: EncodeInto<T>, message: T): boolean {
    if (this.finished) return false;
    this.beginMessage(size);
    sendMessage(
      this.connection.outgoing,
      this,
      this.gzip && this.connection.mayCompress(size),
      size,
      encode,
      message,
    );
    return this.endMessage();
  }

  private beginMessage(size: number): void {
    this.countSent(size);
    this.writeHead();
  }

  /** Returns whether the service may send more. */
  private endMessage(): boolean {
    this.connection.touch();
    if (this.queuedBytes <= this.highWaterBytes) return true;
    this.needsDrain = true;
    return false;
  }

  hold(bytes: number): void {
    if (this.finished) return;
    this.connection.memory.hold(this, bytes);
    if (bytes > 0) this.connection.spend(Math.floor(bytes / HELD_BYTES_A_FRAME));
    this.connection.touch();
  }

  end(code: Code = Code.OK, text = ""): void {
    if (this.finished) return;
    const tookMs = code === Code.OK ? 0 : this.watchedMs();
    if (tookMs > 0) this.reportSlow(this.request!, tookMs, undefined, text);
    this.finish(code);
    this.endCode = code;
    this.endText = text;
    this.connection.outgoing.end(this);
    this.connection.touch();
  }

  // ---- called by the connection -----------------------------------------------------------------

  start(): void {
    const { encoding } = this.head;
    if (encoding !== "" && encoding !== "gzip") {
      const text = `grpc: Decompressor is not installed for grpc-encoding ${quoted(encoding)}`;
      this.end(Code.Unimplemented, text);
      return;
    }
    const { method } = this;
    if (method.kind !== "bidi_stream" && method.kind !== "client_stream") return;
    switchActivity(this);
    this.countStart(undefined);
    this.windowAhead = this.connection.options.streamWindowBytes;
    try {
      this.listener = method.handler(this);
    } catch (error) {
      this.onServiceError(error);
    }
  }

  override receive(bytes: Buffer, start: number, end: number): void {
    // The socket's link restores the activity, so that a series of equal calls reads no clock.
    switchActivity(this);
    super.receive(bytes, start, end);
  }

  onRemoteEnd(): void {
    if (this.ignoresInput || this.waits || this.remoteEndSeen) return;
    this.remoteEndSeen = true;
    const { kind } = this.method;
    if (this.withinMessage) this.reject(kind === "unary" ? Code.Unknown : Code.Internal, "unexpected EOF");
    else if (kind === "unary") this.reject(Code.Unknown, "EOF");
    else if (kind === "server_stream") this.dispatchKept();
    else this.notify((listener) => listener.onHalfClose());
  }

  override onUnblocked(): void {
    const { request } = this;
    const outer = switchActivity(this);
    if (request !== undefined && !this.served) this.serve(request);
    else super.onUnblocked();
    switchActivity(outer);
  }

  cancel(reason: CancelReason, _code: ErrorCode): void {
    if (this.finished) return;
    this.cancelled = true;
    this.finish(Code.Canceled);
    const isLost = reason === CancelReason.CONNECTION_LOST;
    if (isLost) this.connection.lostCalls++;
    const isLate = isLost && this.connection.lostCalls > CANCELLATIONS_A_TURN;
    if (!isLate) return this.notifyCancelled(reason);
    LATE_CANCELLATIONS.add(() => {
      this.notifyCancelled(reason);
      return false;
    });
  }

  protected onTimeout(): void {
    if (this.finished) return;
    this.cancelled = true;
    this.endWith(Code.DeadlineExceeded, "context deadline exceeded", CancelReason.DEADLINE);
  }

  override get sheddableBytes(): number {
    if (this.finished && this.queue === undefined) return 0;
    const bytes = this.heldBytes + (this.request?.length ?? 0);
    return bytes < OPEN_ENDED_SHED_BYTES && this.connection.isOpenEnded(this.path) ? 0 : bytes;
  }

  /**
   * Clients report trailers within a message as Internal, which they do not retry. Only
   * REFUSED_STREAM and a lost connection give Unavailable there, and after REFUSED_STREAM the gRPC
   * library itself sends the request again.
   */
  override shed(): boolean {
    const { connection } = this;
    if (this.queue?.isPartlySent === true) {
      if (!this.isRepeatable) return false;
      connection.cutStream(this, ErrorCode.REFUSED_STREAM);
    } else if (!this.finished) {
      this.cancelled = true;
      // `anonymousStatus` makes the client retry, so it is only for a request not yet served.
      const status =
        this.peer.gate?.isAnonymous && !this.served ? connection.options.anonymousStatus : undefined;
      this.endWith(status?.code ?? Code.Unavailable, status?.message ?? SHED_TEXT, CancelReason.REJECTED);
    } else if (this.queue !== undefined) {
      connection.outgoing.drop(this);
      this.endCode = Code.Unavailable;
      this.endText = SHED_TEXT;
      this.writeEnd();
      connection.touch();
    }
    // The stream lingers if its client is still sending.
    connection.memory.releaseAll(this);
    return true;
  }

  writeEnd(): void {
    const { responses } = this.connection;
    const { endCode, endText, head } = this;
    if (this.headSent) responses.trailers(this.id, endCode, endText);
    else responses.statusOnly(this.id, 200, head.contentSubtype, endCode, endText);
    this.connection.onStreamEnded(this);
  }

  onQueueShrunk(): void {
    if (!this.needsDrain || this.queuedBytes > this.highWaterBytes) return;
    this.needsDrain = false;
    if (!this.finished) this.notify((listener) => listener.onDrain());
  }

  // ---- requests ---------------------------------------------------------------------------------

  protected onMessage(message: Buffer, owner: Buffer): void {
    const { counters, kind } = this.method;
    counters.received++;
    counters.receivedBytes += message.length;
    counters.meter?.onReceived(this, message.length);
    if (this.listener !== undefined) this.notifyMessage(this.listener, message);
    else if (kind === "server_stream") this.keepRequest(message, owner);
    else {
      this.keep(message, owner);
      this.dispatch(message);
    }
  }

  /** Keeps the request of a server stream, which is served when the client has ended its side. */
  private keepRequest(message: Buffer, owner: Buffer): void {
    if (this.request === undefined) return this.keep(message, owner);
    const text = "cardinality violation: received multiple request messages for non-client-streaming RPC";
    this.reject(Code.Internal, text);
  }

  private dispatchKept(): void {
    if (this.request !== undefined) return this.dispatch(this.request);
    const text = "cardinality violation: received no request message from non-client-streaming RPC";
    this.reject(Code.Internal, text);
  }

  private keep(request: Buffer, owner: Buffer): void {
    this.request = request;
    this.pin = this.connection.memory.pin(owner);
  }

  private dispatch(request: Buffer): void {
    this.ignoresInput = true;
    if (this.connection.mustBlock) this.connection.block(this);
    else this.serve(request);
  }

  /** Passes the only request of a unary or server-stream call to its handler. */
  private serve(request: Buffer): void {
    const { method } = this;
    this.served = true;
    this.countStart(request);
    try {
      if (method.kind === "unary") {
        const { slowCallMonitor } = this.connection.options;
        if (slowCallMonitor !== undefined) this.watchedSinceMs = slowCallMonitor.nowMs();
        method.handler(this, request);
      } else if (method.kind === "server_stream") {
        this.listener = new ServerStreamEvents(method.handler(this, request));
        this.dropRequest();
      }
    } catch (error) {
      this.onServiceError(error);
    }
  }

  private dropRequest(): void {
    this.request = undefined;
    if (this.pin !== undefined) this.connection.memory.unpin(this.pin);
    this.pin = undefined;
  }

  // ---- calls to the service ---------------------------------------------------------------------

  private notifyMessage(listener: StreamListener, message: Buffer): void {
    try {
      listener.onMessage(message);
    } catch (error) {
      this.onServiceError(error);
    }
  }

  private notify(what: (listener: StreamListener) => void): void {
    const { listener } = this;
    if (listener === undefined) return;
    try {
      withActivity(this, () => what(listener));
    } catch (error) {
      this.onServiceError(error);
    }
  }

  private notifyCancelled(reason: CancelReason): void {
    const { method } = this;
    if (this.listener !== undefined) this.notify((listener) => listener.onCancel(reason));
    else if (method.kind === "unary" && this.served) {
      try {
        withActivity(this, () => method.onCancel?.(this, reason));
      } catch (error) {
        this.onServiceError(error);
      }
    }
  }

  private onServiceError(error: unknown): void {
    this.connection.reportUnexpected(error);
    this.reject(Code.Internal, "internal error");
  }

  // ---- slow calls -------------------------------------------------------------------------------

  /** How long the call took, if it is watched; otherwise 0. */
  private watchedMs(): number {
    if (this.watchedSinceMs < 0) return 0;
    const monitor = this.connection.options.slowCallMonitor!;
    const tookMs = monitor.nowMs() - this.watchedSinceMs;
    return tookMs > monitor.limitMs ? tookMs : 0;
  }

  /** If the monitor throws, the call still gets its response. */
  reportSlow(request: Buffer, tookMs: number, response: Buffer | undefined, error: string): void {
    this.watchedSinceMs = -1;
    try {
      this.connection.options.slowCallMonitor!.onSlow(this, request, tookMs, response, error);
    } catch (unexpected) {
      this.connection.reportUnexpected(unexpected);
    }
  }

  // ---- endings ----------------------------------------------------------------------------------

  /** Ends the call with a status because the client broke a rule. */
  protected reject(code: Code, text: string): void {
    if (!this.finished) this.endWith(code, text, CancelReason.REJECTED);
  }

  private endWith(code: Code, text: string, reason: CancelReason): void {
    // Clients report trailers within a message as Internal, so the status then waits for the data.
    if (this.queue?.isPartlySent !== true) this.connection.outgoing.drop(this);
    this.end(code, text);
    this.notifyCancelled(reason);
  }

  private finish(code: Code): void {
    this.finished = true;
    if (this.wheelSlot >= 0) this.connection.forgetDeadline(this);
    if (!this.ignoresInput) this.stopReceiving();
    this.dropRequest();
    this.connection.announcedBytes -= this.announcedBytes;
    const { counters } = this.method;
    counters.handled[code]!++;
    if (this.startedAtMs > 0) counters.times?.end(this.startedAtMs);
    counters.meter?.onEnd(this);
    this.span?.end(code);
  }

  private countStart(request: Buffer | undefined): void {
    const { counters } = this.method;
    counters.started++;
    if (counters.times !== undefined) this.startedAtMs = counters.times.begin();
    this.span = this.connection.options.tracer?.begin(this, request);
  }

  private writeHead(): void {
    if (this.headSent) return;
    this.headSent = true;
    this.connection.responses.head(this.id, this.head.contentSubtype, this.gzip);
  }

  private countSent(size: number): void {
    const { counters } = this.method;
    counters.sent++;
    counters.sentBytes += size;
    counters.meter?.onSent(this, size);
  }
}

/** Passes events of a server stream to its listener, after the request. */
class ServerStreamEvents implements StreamListener {
  constructor(private readonly listener: ServerStreamListener | undefined) {}

  onMessage(): void {}

  onHalfClose(): void {}

  onCancel(reason: CancelReason): void {
    this.listener?.onCancel(reason);
  }

  onDrain(): void {
    this.listener?.onDrain();
  }
}

interface SlowResponse<T> {
  readonly stream: Stream;
  readonly request: Buffer;
  readonly tookMs: number;
  readonly encode: EncodeInto<T>;
  readonly message: T;
}

/** Encodes a response, and shows it to the monitor before it is divided into frames. */
function encodeSlow<T>(slow: SlowResponse<T>, target: Buffer, position: number): number {
  const end = slow.encode(slow.message, target, position);
  slow.stream.reportSlow(slow.request, slow.tookMs, target.subarray(position, end), "");
  return end;
}

function copyInto(message: Uint8Array, target: Buffer, position: number): number {
  target.set(message, position);
  return position + message.length;
}

function copyPartsInto(parts: readonly Uint8Array[], target: Buffer, position: number): number {
  for (const part of parts) {
    target.set(part, position);
    position += part.length;
  }
  return position;
}

function totalLength(parts: readonly Uint8Array[]): number {
  let length = 0;
  for (const part of parts) length += part.length;
  return length;
}
