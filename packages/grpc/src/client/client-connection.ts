/**
 * The client side of an HTTP/2 connection: it sends the preface and turns calls into streams.
 * Everything that both sides share is in `Http2Connection`.
 */

import { Breach, breach } from "../http2/breach.ts";
import { type ConnectionHost, Http2Connection, type Http2Options } from "../http2/connection.ts";
import { ErrorCode, PREFACE, Setting, STREAM_ID_MAX } from "../http2/frame.ts";
import type { PeerSettings } from "../http2/settings.ts";
import type { CancelReason } from "../http2/stream.ts";
import { type CallListener, ClientCall } from "./client-call.ts";
import { judgeResponse, type ResponseHead } from "./response-head.ts";

export interface ClientConnectionOptions extends Http2Options {
  readonly maxReceiveMessageBytes: number;
  /** Called when more calls can be opened, or when the connection takes no new ones. */
  readonly onRoom: () => void;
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
/** "HTT", read as the length of a frame: the port speaks HTTP/1 only, like those for members. */
const HTTP1_LENGTH = 0x485454;
const HTTP1_ANSWER = `http2: failed reading the frame payload: ${FRAME_TOO_LARGE}, note that the frame header looked like an HTTP/1.1 header`;
/** `grpc-timeout` has at most eight digits. */
const TIMEOUT_MS_MAX = 99_999_999;
/** The fields before the timeout and the metadata, which may hold a secret. */
const CONSTANT_FIELDS = 7;
const CACHED_BLOCKS_MAX = 64;

export class ClientConnection extends Http2Connection<ResponseHead> {
  declare readonly options: ClientConnectionOptions;
  /**
   * The server has shown that it speaks HTTP/2. A call that was sent earlier can get lost, and
   * nobody could tell whether it was carried out.
   */
  isReady = false;
  /** Why nothing more can be read from the server, in the words of other gRPC clients. */
  loss = "EOF";
  /** The last header block of each method. Most calls repeat it. */
  private readonly blocks = new Map<string, { head: CallHead; generation: number; block: Uint8Array }>();
  private nextStreamId = 1;
  private concurrentCallsMax = Number.POSITIVE_INFINITY;

  constructor(options: ClientConnectionOptions, host: ConnectionHost) {
    super(options, host, judgeResponse);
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

  get hasRoom(): boolean {
    return this.isReady && this.takesCalls && this.streams.size < this.concurrentCallsMax;
  }

  /** If false, new calls need another connection. */
  get takesCalls(): boolean {
    return !this.ended && !this.draining && this.nextStreamId < STREAM_ID_MAX;
  }

  get drained(): boolean {
    return this.draining && this.streams.size === 0;
  }

  /** Requires `hasRoom`. */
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
    if (!this.takesCalls || this.hasRoom) this.options.onRoom();
  }

  // ---- frames -----------------------------------------------------------------------------------

  protected isIdle(streamId: number): boolean {
    return streamId % 2 === 0 || streamId >= this.nextStreamId;
  }

  protected admitHeaders(streamId: number): Breach | undefined {
    return this.isIdle(streamId) ? breach(ErrorCode.PROTOCOL_ERROR, "an answer to no call") : undefined;
  }

  protected onBlock(streamId: number): Breach | undefined {
    const head = this.headers.takeHead();
    if (head instanceof Breach) return head;
    // no other streams are opened
    const call = this.streams.get(streamId) as ClientCall | undefined;
    if (call === undefined) return this.conduct.countIdleFrame();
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
    this.loss = length === HTTP1_LENGTH ? HTTP1_ANSWER : FRAME_TOO_LARGE;
  }

  protected override onPeerSettings({ concurrentStreamsMax }: PeerSettings): Breach | undefined {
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
