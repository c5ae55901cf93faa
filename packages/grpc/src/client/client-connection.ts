/**
 * The client side of an HTTP/2 connection: it sends the preface and turns calls into streams.
 * Everything that both sides share is in `Http2Connection`.
 */

import { Code } from "@etcd-ts/base";
import { type ConnectionHost, Http2Connection, type Http2Options } from "../http2/connection.ts";
import {
  ConnectionError,
  connectionError,
  ErrorCode,
  PREFACE,
  Setting,
  STREAM_ID_MAX,
} from "../http2/frame.ts";
import type { PeerSettings } from "../http2/settings.ts";
import { CancelReason } from "../http2/stream.ts";
import { sendMessage } from "../message/message-frames.ts";
import { MessageStream } from "../message/message-stream.ts";
import { type CallStatus, type ResponseHead, validateResponse } from "./response-head.ts";

export interface ClientConnectionOptions extends Http2Options {
  readonly maxReceiveMessageBytes: number;
  /** Called when more calls can be opened, or when the connection takes no new ones. */
  readonly onCapacity: () => void;
}

/** What a call sends in its request headers. */
export interface CallHead {
  /** `/package.Service/Method` */
  readonly path: string;
  readonly scheme: "http" | "https";
  readonly authority: string;
  /** Name, value, name, value, ...; names in lower case. */
  readonly metadata: readonly string[];
  /** Infinity means no time-out. */
  readonly timeoutMs: number;
  /** Whether requests are compressed. */
  readonly gzip: boolean;
}

const FRAME_TOO_LARGE = "http2: frame too large";
/**
 * The bytes "HTT" of an HTTP/1 response, read as the length of a frame. They show that the port
 * speaks only HTTP/1, as peer ports do.
 */
const HTTP1_LENGTH = 0x485454;
const HTTP1_RESPONSE = `http2: failed reading the frame payload: ${FRAME_TOO_LARGE}, note that the frame header looked like an HTTP/1.1 header`;
/** `grpc-timeout` has at most eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;
/** The number of header fields before the timeout and the metadata, which may hold a secret. */
const CONSTANT_FIELDS = 7;
const CACHED_BLOCKS_MAX = 64;
/** Headers have no flow control, and canceling a call does not take them back. */
const UNSENT_BYTES_MAX = 4 * 1024 * 1024;

export class ClientConnection extends Http2Connection<ResponseHead> {
  declare readonly options: ClientConnectionOptions;
  /**
   * The server has shown that it speaks HTTP/2. A call that was sent earlier can get lost, and
   * the client could not know whether it was executed.
   */
  isReady = false;
  /** Why nothing more can be read from the server, in the words of other gRPC clients. */
  loss = "EOF";
  /** The last header block of each method. Most calls repeat it. */
  private readonly blocks = new Map<string, { head: CallHead; generation: number; block: Uint8Array }>();
  private nextStreamId = 1;
  concurrentCallsMax = Number.POSITIVE_INFINITY;

  constructor(options: ClientConnectionOptions, host: ConnectionHost) {
    super(options, host, validateResponse);
  }

  open(): void {
    const { out } = this.outgoing.writer;
    out.ensure(PREFACE.length);
    out.bytes.set(PREFACE, out.length);
    out.length += PREFACE.length;
    this.sendSettings([
      [Setting.ENABLE_PUSH, 0],
      [Setting.INITIAL_WINDOW_SIZE, this.options.streamWindowBytes],
    ]);
  }

  get hasCapacity(): boolean {
    const { socketBusy, writer } = this.outgoing;
    if (socketBusy && writer.out.length >= UNSENT_BYTES_MAX) return false;
    return this.isReady && this.takesCalls && this.streams.size < this.concurrentCallsMax;
  }

  /** If false, new calls need another connection. */
  get takesCalls(): boolean {
    return !this.ended && !this.draining && this.nextStreamId < STREAM_ID_MAX;
  }

  get drained(): boolean {
    return this.draining && this.streams.size === 0;
  }

  /** Requires `hasCapacity`. */
  begin(head: CallHead, listener: CallListener): ClientCall {
    const call = new ClientCall(this, this.nextStreamId, listener, head.gzip);
    this.nextStreamId += 2;
    this.streams.set(call.id, call);
    this.writeHead(call.id, head);
    this.touch();
    if (head.timeoutMs === Number.POSITIVE_INFINITY) return call;
    call.deadline = this.host.nowMs() + head.timeoutMs;
    this.host.addDeadline(call);
    return call;
  }

  private writeHead(streamId: number, head: CallHead): void {
    const { writer } = this.outgoing;
    const { generation } = writer.encoder.table;
    const last = this.blocks.get(head.path);
    if (last?.generation === generation && writer.encoder.settled && isSameCall(last.head, head))
      return writer.repeatHeaders(streamId, last.block);
    const block = writer.requestHeaders(streamId, fieldsOf(head), CONSTANT_FIELDS);
    if (this.blocks.size >= CACHED_BLOCKS_MAX) this.blocks.clear();
    if (block !== undefined)
      this.blocks.set(head.path, { head: { ...head, metadata: [...head.metadata] }, generation, block });
  }

  isOver({ deadline }: ClientCall): boolean {
    return this.host.nowMs() >= deadline;
  }

  /** Takes no new calls, and ends after the last open one. */
  drain(): void {
    if (this.draining) return;
    this.draining = true;
    this.touch();
  }

  override endTurn(): void {
    super.endTurn();
    if (!this.takesCalls || this.hasCapacity) this.options.onCapacity();
  }

  // ---- frames -----------------------------------------------------------------------------------

  protected isIdle(streamId: number): boolean {
    return streamId % 2 === 0 || streamId >= this.nextStreamId;
  }

  protected admitHeaders(streamId: number): ConnectionError | undefined {
    return this.isIdle(streamId)
      ? connectionError(ErrorCode.PROTOCOL_ERROR, "an answer to no call")
      : undefined;
  }

  protected onBlock(streamId: number): ConnectionError | undefined {
    const head = this.headers.takeHead();
    if (head instanceof ConnectionError) return head;
    // no other streams are opened
    const call = this.streams.get(streamId) as ClientCall | undefined;
    if (call === undefined) return this.floodGuard.countIdleFrame();
    if (head === undefined) return this.resetStream(call, ErrorCode.FRAME_SIZE_ERROR);
    if (head.isInterim) return undefined;
    call.takeHead(head);
    return this.headers.endsStream && !call.remoteClosed ? this.onTrailers(call) : undefined;
  }

  override close(reason: CancelReason): void {
    if (this.loss === "EOF" && this.splitter.heldBytes > 0) this.loss = "unexpected EOF";
    super.close(reason);
  }

  override onOversizedFrame(length: number): void {
    super.onOversizedFrame(length);
    this.loss = length === HTTP1_LENGTH ? HTTP1_RESPONSE : FRAME_TOO_LARGE;
  }

  protected override onPeerSettings({ concurrentStreamsMax }: PeerSettings): ConnectionError | undefined {
    this.isReady = true;
    if (concurrentStreamsMax !== undefined) this.concurrentCallsMax = concurrentStreamsMax;
    return undefined;
  }

  protected override onGoAway(lastStreamId: number): void {
    this.drain();
    for (const stream of [...this.streams.values()]) {
      if (stream.id <= lastStreamId) continue;
      (stream as ClientCall).cancelUnsent();
      this.cutStream(stream, ErrorCode.CANCEL);
    }
  }
}

/** Scheme, authority and compression are the same for all calls of a connection. */
function isSameCall(a: CallHead, b: CallHead): boolean {
  return (
    a.timeoutMs === b.timeoutMs &&
    a.metadata.length === b.metadata.length &&
    a.metadata.every((text, i) => text === b.metadata[i])
  );
}

function fieldsOf({ path, scheme, authority, metadata, timeoutMs, gzip }: CallHead): string[] {
  const fields = [":method", "POST", ":scheme", scheme, ":path", path, ":authority", authority];
  fields.push("content-type", "application/grpc", "te", "trailers", "user-agent", "grpc-etcd-ts/1.0");
  if (timeoutMs !== Number.POSITIVE_INFINITY)
    fields.push("grpc-timeout", `${Math.min(Math.max(Math.ceil(timeoutMs), 0), TIMEOUT_MS_MAX)}m`);
  if (gzip) fields.push("grpc-encoding", "gzip", "grpc-accept-encoding", "gzip");
  for (const field of metadata) fields.push(field);
  return fields;
}

export interface CallListener {
  onMessage(message: Buffer): void;
  /** `isUnsent`: no server has begun with the call, so it is always safe to repeat. */
  onStatus(status: CallStatus, isUnsent: boolean): void;
}

const ERROR_NAMES = new Map<number, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]));

/**
 * A call as its client sees it: requests go out, messages come in, and exactly one status ends it.
 * Nothing is delivered after the status.
 */
export class ClientCall extends MessageStream {
  declare readonly connection: ClientConnection;
  private readonly listener: CallListener;
  /** Whether requests are compressed. */
  private readonly deflates: boolean;
  private inflates = false;
  private status: CallStatus | undefined = undefined;
  private requestsEnded = false;
  private finished = false;

  constructor(connection: ClientConnection, id: number, listener: CallListener, gzip: boolean) {
    super(connection, id, connection.options.maxReceiveMessageBytes);
    this.listener = listener;
    this.deflates = gzip;
    this.windowAhead = connection.options.streamWindowBytes;
  }

  send(message: Uint8Array): void {
    if (this.finished) return;
    sendMessage(this.connection.outgoing, this, this.deflates, message.length, copyInto, message);
    this.connection.touch();
  }

  /** Call after the last request. */
  end(): void {
    if (this.finished || this.requestsEnded) return;
    this.requestsEnded = true;
    this.connection.outgoing.end(this);
    this.connection.touch();
  }

  /** The caller no longer wants the response. */
  stop(): void {
    this.giveUp({ code: Code.Canceled, text: "context canceled" });
  }

  // ---- called by the connection -----------------------------------------------------------------

  takeHead(head: ResponseHead): void {
    // Trailers do not repeat the encoding, and compressed messages may still be waiting.
    this.inflates ||= head.gzip;
    this.status = head.status;
    if (head.rejection !== undefined) this.giveUp(head.rejection);
  }

  onRemoteEnd(): void {
    if (this.waits) return; // deliver first what was read before
    const missing = { code: Code.Internal, text: "server closed the stream without sending trailers" };
    const status = this.withinMessage ? { code: Code.Internal, text: "unexpected EOF" } : this.status;
    this.finish(status ?? missing, false);
    if (this.requestsEnded) this.connection.onStreamEnded(this);
    else this.connection.cutStream(this, ErrorCode.CANCEL);
  }

  cancel(reason: CancelReason, code: ErrorCode): void {
    const isUnsent = reason === CancelReason.RESET && code === ErrorCode.REFUSED_STREAM;
    // The server's deadline can fire before ours, and the server then resets the call.
    const isLate = code === ErrorCode.CANCEL && this.connection.isOver(this);
    const status = lossOf(reason, code, this.connection.loss);
    this.finish(isLate ? { ...status, code: Code.DeadlineExceeded } : status, isUnsent);
  }

  /** The connection is closing and did not take this call. */
  cancelUnsent(): void {
    this.finish({ code: Code.Unavailable, text: "the server is going away" }, true);
  }

  writeEnd(): void {
    this.connection.outgoing.writer.dataHeader(this.id, 0, true);
  }

  onQueueShrunk(): void {}

  protected onTimeout(): void {
    this.giveUp({ code: Code.DeadlineExceeded, text: "context deadline exceeded" });
  }

  // ---- messages ---------------------------------------------------------------------------------

  protected get gzip(): boolean {
    return this.inflates;
  }

  protected onMessage(message: Buffer): void {
    this.listener.onMessage(message);
  }

  protected reject(code: Code, text: string): void {
    this.giveUp({ code, text });
  }

  private giveUp(status: CallStatus): void {
    if (this.finished) return;
    this.finish(status, false);
    this.connection.cutStream(this, ErrorCode.CANCEL);
  }

  private finish(status: CallStatus, isUnsent: boolean): void {
    if (this.finished) return;
    this.finished = true;
    this.stopReceiving();
    this.listener.onStatus(status, isUnsent);
  }
}

function lossOf(reason: CancelReason, code: ErrorCode, loss: string): CallStatus {
  if (reason !== CancelReason.RESET)
    return { code: Code.Unavailable, text: `error reading from server: ${loss}` };
  const text = `stream terminated by RST_STREAM with error code: ${ERROR_NAMES.get(code) ?? code}`;
  if (code === ErrorCode.REFUSED_STREAM) return { code: Code.Unavailable, text };
  return { code: code === ErrorCode.CANCEL ? Code.Canceled : Code.Internal, text };
}

function copyInto(message: Uint8Array, target: Buffer, position: number): number {
  target.set(message, position);
  return position + message.length;
}
