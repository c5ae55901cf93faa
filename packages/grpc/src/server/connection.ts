/**
 * The server side of an HTTP/2 connection: the client's preface, requests that become calls,
 * requests that wait until responses have left, and the graceful end. Everything that both sides
 * share is in `Http2Connection`.
 */

import { Code } from "@etcd-ts/base";
import { type ConnectionHost, Http2Connection } from "../http2/connection.ts";
import {
  ConnectionError,
  connectionError,
  ErrorCode,
  type Frame,
  INITIAL_WINDOW_BYTES,
  MAX_FRAME_BYTES,
  PREFACE,
  Setting,
  STREAM_ID_MAX,
} from "../http2/frame.ts";
import type { Http2Stream } from "../http2/stream.ts";
import { STREAMS } from "../limits.ts";
import { HttpExchange } from "./http-exchange.ts";
import { areFields, HeadValidator, type RequestHead } from "./request-head.ts";
import { ResponseWriter, statusOnlyFields } from "./response-writer.ts";
import type { Router } from "./router.ts";
import { Stream } from "./stream.ts";
import type { AcceptOptions, GrpcServerOptions, HttpRequestHandler, Peer } from "./types.ts";

export interface ConnectionContext {
  readonly options: GrpcServerOptions;
  readonly methods: Router;
  readonly host: ConnectionHost;
  readonly accepted: AcceptOptions;
}

const STREAMS_UNLIMITED = 2 ** 32 - 1;
/** Memory of an open call, besides its head and its messages. */
const CALL_BYTES = 1024;
const GRACE_PING = Buffer.from("graceful");

export class Connection extends Http2Connection<RequestHead> {
  declare readonly options: GrpcServerOptions;
  readonly peer: Peer;
  readonly responses: ResponseWriter;
  /** Size of the responses that services have announced. */
  announcedBytes = 0;
  /** How many calls the end of this connection has cancelled. */
  lostCalls = 0;
  private readonly methods: Router;
  /** Handles requests that are not gRPC. */
  private readonly onHttpRequest: HttpRequestHandler | undefined;
  private readonly servesGrpc: boolean;
  private readonly pings: KeepaliveEnforcer | undefined = undefined;
  /** Progress of the output when the client last sent a ping. */
  private progressAtPing = 0;
  private prefaceSeen = 0;
  /** The header block that is being received opens a stream. */
  private opens = false;
  /** Streams with higher numbers are not served (graceful end). */
  private lastServedId = STREAM_ID_MAX;

  constructor(context: ConnectionContext, peer: Peer) {
    const { options, accepted } = context;
    super(options, context.host, new HeadValidator().validate);
    this.methods = context.methods;
    this.onHttpRequest = accepted.onHttpRequest;
    this.servesGrpc = accepted.servesGrpc ?? true;
    this.peer = peer;
    this.responses = new ResponseWriter(this.outgoing.writer);
    if (accepted.enforcesKeepalive ?? true) this.pings = new KeepaliveEnforcer(options.keepaliveMinTimeMs);
  }

  open(): void {
    const { options } = this;
    const settings: [number, number][] = [[Setting.MAX_FRAME_SIZE, MAX_FRAME_BYTES]];
    if (options.maxConcurrentStreams < STREAMS_UNLIMITED) {
      settings.push([Setting.MAX_CONCURRENT_STREAMS, options.maxConcurrentStreams]);
    }
    if (options.streamWindowBytes !== INITIAL_WINDOW_BYTES) {
      settings.push([Setting.INITIAL_WINDOW_SIZE, options.streamWindowBytes]);
    }
    this.sendSettings(settings);
  }

  override receive(chunk: Buffer): void {
    const start = this.prefaceSeen === PREFACE.length ? 0 : this.takePreface(chunk);
    if (start < chunk.length) super.receive(start === 0 ? chunk : chunk.subarray(start));
  }

  /** Returns the position behind the preface. */
  private takePreface(chunk: Buffer): number {
    const count = Math.min(chunk.length, PREFACE.length - this.prefaceSeen);
    if (PREFACE.compare(chunk, 0, count, this.prefaceSeen, this.prefaceSeen + count) !== 0) {
      this.fault(ErrorCode.PROTOCOL_ERROR, "not HTTP/2");
      return chunk.length;
    }
    this.prefaceSeen += count;
    return count;
  }

  // ---- requests ---------------------------------------------------------------------------------

  protected isIdle(streamId: number): boolean {
    return streamId > this.lastPeerStreamId || streamId % 2 === 0;
  }

  protected admitHeaders(streamId: number): ConnectionError | undefined {
    this.opens = streamId > this.lastPeerStreamId;
    const isKnown = this.opens || this.streams.has(streamId) || this.wasCut(streamId);
    if (streamId % 2 === 0 || !isKnown) {
      return connectionError(ErrorCode.PROTOCOL_ERROR, `received an illegal stream id: ${streamId}`);
    }
    if (this.opens) this.lastPeerStreamId = streamId;
    return undefined;
  }

  protected onBlock(streamId: number): ConnectionError | undefined {
    if (!this.opens) return this.onTrailerBlock(streamId);
    const head = this.headers.takeHead();
    if (head instanceof ConnectionError) return head;
    if (head === undefined) return this.rejectStream(streamId, ErrorCode.FRAME_SIZE_ERROR);
    if (streamId > this.lastServedId) return undefined; // sent after our GOAWAY
    return this.openStream(streamId, head);
  }

  private onTrailerBlock(streamId: number): ConnectionError | undefined {
    const fields = this.headers.takeFields();
    if (fields instanceof ConnectionError) return fields;
    const stream = this.streams.get(streamId);
    // we have reset it in the meantime
    if (stream === undefined) return this.floodGuard.countIdleFrame();
    if (fields === undefined || !areFields(fields)) {
      return this.resetStream(stream, ErrorCode.PROTOCOL_ERROR);
    }
    return this.onTrailers(stream);
  }

  private openStream(streamId: number, head: RequestHead): undefined {
    const { fault } = head;
    const { endsStream } = this.headers;
    if (fault?.kind === "reset") return this.rejectStream(streamId, fault.code);
    if (!this.hasCapacity()) return this.rejectStream(streamId, ErrorCode.REFUSED_STREAM);
    if (this.onHttpRequest !== undefined && !(head.mentionsGrpc && this.servesGrpc)) {
      return this.openHttpExchange(streamId, head, endsStream, this.onHttpRequest);
    }
    const method = fault === undefined ? this.methods.find(head.path) : undefined;
    if (method === undefined) return this.rejectRequest(streamId, head, endsStream);
    this.methods.maybeOpenGate(this.peer, head);
    const stream = new Stream(this, streamId, head, method);
    this.add(stream, head, endsStream);
    if (head.timeoutMs !== Number.POSITIVE_INFINITY) this.setDeadline(stream, head.timeoutMs);
    if (stream.finished) return undefined;
    stream.start();
    if (endsStream) stream.onRemoteEnd();
    return undefined;
  }

  private hasCapacity(): boolean {
    const streamsMax = Math.min(this.options.maxConcurrentStreams, STREAMS);
    return this.streams.size < streamsMax || (this.cutLingering() && this.streams.size < streamsMax);
  }

  private add(stream: Http2Stream, head: RequestHead, endsStream: boolean): void {
    stream.remoteClosed = endsStream;
    this.streams.set(stream.id, stream);
    this.memory.hold(stream, CALL_BYTES + head.listBytes);
  }

  private openHttpExchange(
    streamId: number,
    head: RequestHead,
    endsStream: boolean,
    handler: HttpRequestHandler,
  ): undefined {
    const exchange = new HttpExchange(this, streamId, head);
    this.add(exchange, head, endsStream);
    exchange.start(handler);
    if (endsStream) exchange.onRemoteEnd();
    return undefined;
  }

  private setDeadline(stream: Stream, timeoutMs: number): void {
    stream.deadline = this.host.nowMs() + timeoutMs;
    if (timeoutMs < 1) stream.onDeadline();
    else this.host.addDeadline(stream);
  }

  /** Responds with the status that the head or its path requires. */
  private rejectRequest(streamId: number, head: RequestHead, endsStream: boolean): undefined {
    const { fault, contentSubtype } = head;
    const [http, code, text] =
      fault?.kind === "status"
        ? [fault.http, fault.code, fault.text]
        : [200, Code.Unimplemented, this.methods.unknownText(head.path)];
    this.touch();
    if (endsStream && !head.isHttpGet) {
      this.responses.statusOnly(streamId, http, contentSubtype, code, text);
      return undefined;
    }
    // The rest of the request is still checked, but ignored.
    const exchange = new HttpExchange(this, streamId, head);
    this.add(exchange, head, endsStream);
    exchange.reject(statusOnlyFields(http, contentSubtype, code, text), head.isHttpGet ? `${text}\n` : "");
    return undefined;
  }

  protected override onPing(): ConnectionError | undefined {
    if (this.pings === undefined) return undefined;
    const { progress } = this.outgoing.writer;
    const responded = progress !== this.progressAtPing;
    this.progressAtPing = progress;
    const tooMany = this.pings.onPing(this.host.nowMs(), this.streams.size, responded);
    return tooMany ? connectionError(ErrorCode.ENHANCE_YOUR_CALM, "too_many_pings") : undefined;
  }

  // ---- for calls --------------------------------------------------------------------------------

  mayCompress(size: number): boolean {
    return this.methods.compression.take(this.host.turn, size);
  }

  forgetDeadline(stream: Stream): void {
    this.host.removeDeadline(stream);
  }

  isOpenEnded(path: string): boolean {
    return this.methods.isOpenEnded(path);
  }

  /** Requests wait while too many responses wait for the client. */
  get mustBlock(): boolean {
    return this.hasBlocked || this.mustWait;
  }

  protected override get mustWait(): boolean {
    const { isFull, queuedBytes } = this.outgoing;
    return isFull || queuedBytes + this.announcedBytes > this.options.connectionQueueBytesMax;
  }

  // ---- the graceful end -------------------------------------------------------------------------

  /**
   * Ends in two steps, so that calls on their way are still served: first GOAWAY with the largest
   * number and a ping; after its acknowledgement, GOAWAY with the last stream that arrived.
   */
  drain(): void {
    if (this.draining || this.ended) return;
    this.draining = true;
    this.cutLingering();
    this.outgoing.writer.goAway(STREAM_ID_MAX, ErrorCode.NO_ERROR, "graceful_stop");
    this.outgoing.writer.ping(GRACE_PING, 0, false);
    this.touch();
  }

  protected override onPingAck({ bytes, start }: Frame): void {
    if (GRACE_PING.compare(bytes, start, start + 8) === 0) this.sendFinalGoAway();
  }

  /** The second step. Later calls are not executed, and the client knows it. */
  sendFinalGoAway(): void {
    if (!this.draining || this.ended || this.lastServedId !== STREAM_ID_MAX) return;
    this.lastServedId = this.lastPeerStreamId;
    this.outgoing.writer.goAway(this.lastPeerStreamId, ErrorCode.NO_ERROR, "");
    this.touch();
  }

  /** No call is open, and none will come. */
  get drained(): boolean {
    return this.draining && this.lastServedId !== STREAM_ID_MAX && this.streams.size === 0;
  }

  /** A call that will end by itself is open, or may be on its way. */
  get awaitsCalls(): boolean {
    if (this.ended) return false;
    if (this.lastServedId === STREAM_ID_MAX) return true;
    for (const stream of this.streams.values()) {
      const openEnded =
        stream instanceof HttpExchange ? stream.openEnded : this.methods.isOpenEnded((stream as Stream).path);
      if (!openEnded) return true;
    }
    return false;
  }
}

const PING_STRIKES_MAX = 2;
const IDLE_PING_MIN_TIME_MS = 7_200_000;

/**
 * Ends connections whose client pings too often.
 *
 * A ping is a strike if it comes too soon after the last: within `minTimeMs` while a call is open,
 * within two hours otherwise. Sending a response clears the strikes, since clients ping to measure
 * the connection while they receive. The caller passes the time in.
 */
class KeepaliveEnforcer {
  private strikes = 0;
  private lastPingMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly minTimeMs: number) {}

  /**
   * Returns true if this ping is one too many. `responded`: HEADERS or DATA were sent since the
   * last ping.
   */
  onPing(nowMs: number, openCalls: number, responded: boolean): boolean {
    const sinceLastMs = nowMs - this.lastPingMs;
    this.lastPingMs = nowMs;
    if (responded) {
      this.strikes = 0;
      return false;
    }
    if (sinceLastMs < (openCalls > 0 ? this.minTimeMs : IDLE_PING_MIN_TIME_MS)) this.strikes++;
    return this.strikes > PING_STRIKES_MAX;
  }
}
