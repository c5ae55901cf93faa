/**
 * The HTTP/2 state of one connection (RFC 9113), the same for both sides: frames, streams, windows,
 * settings, and the end. What differs between server and client (who opens streams, what a header
 * block means, how a connection closes) is in the abstract methods.
 *
 * The socket and the clock are behind `ConnectionHost`, and output is collected until the end of
 * the turn, so nothing below is asynchronous. A protocol error ends the connection with
 * GOAWAY (`fault`); an error within a stream resets that stream.
 *
 * This class limits the work that a peer can cause: work per turn, stream errors, frames
 * without effect. Limits on memory are in memory-accounting.ts.
 */

import type { ByteBudget, ByteOwner } from "@etcd-ts/base";
import { TURN_WORK } from "../limits.ts";
import type { DeadlineHost } from "./deadline-wheel.ts";
import { FloodGuard } from "./flood-guard.ts";
import {
  ConnectionError,
  connectionError,
  ErrorCode,
  Flag,
  type Frame,
  FrameType,
  INITIAL_WINDOW_BYTES,
  readUint31,
  readUint32,
  WINDOW_BYTES_MAX,
} from "./frame.ts";
import { type FrameSink, FrameSplitter } from "./frame-splitter.ts";
import { HeaderBlocks, type ValidateFields } from "./header-blocks.ts";
import { MemoryAccounting } from "./memory-accounting.ts";
import { Outgoing } from "./outgoing.ts";
import { PeerSettings, readSettings } from "./settings.ts";
import { CancelReason, type Http2Stream } from "./stream.ts";
import { StreamTable } from "./stream-table.ts";

/** What the connection needs from its owner. */
export interface ConnectionHost extends DeadlineHost {
  /** Owns the accounts of a connection that a port has accepted. */
  readonly owner?: ByteOwner | undefined;
  /** The number of the current turn of the event loop. */
  readonly turn: number;
  /** The turn has taken long already: only a small part of a connection's input is handled. */
  readonly turnIsLong: boolean;
  /** The turn has taken so long that no further input is handled. */
  readonly turnIsOverrun: boolean;
  /** Output is waiting: call `endTurn` at the end of this turn. */
  onOutput(): void;
  /** The output has reached the limit for one turn: write it now. */
  writeEarly(): void;
  /** This turn has no time for the remaining work: call `resume` in the next one. */
  onTurnFull(): void;
  /** Blocked streams can continue: call `resume` in the next turn. */
  onUnblocked(): void;
  /** The peer's first SETTINGS have arrived. */
  onReady(): void;
}

export interface Http2Options {
  /** Limit on a header list: names, values, and 32 bytes a field. More resets the stream. */
  readonly maxHeaderListBytes: number;
  /** Initial window of a stream, at least 65,535. A message that needs more gets it. */
  readonly streamWindowBytes: number;
  /** Limit on unread data that a peer may send on one connection. */
  readonly connectionWindowBytes: number;
  /**
   * How many streams may be reset at once, by the peer or because of it, and how many a second on
   * average.
   */
  readonly resetBurstMax: number;
  readonly resetsPerSecond: number;
  /** Counts all memory that a peer makes us hold. */
  readonly budget: ByteBudget;
  /**
   * Receives errors that were thrown while a peer's input was handled, which are faults of ours.
   * Only the call or the connection has ended then. Without this function they are thrown on.
   */
  readonly onUnexpected?: ((error: unknown) => void) | undefined;
}

/**
 * This much work of a connection is always done in a turn. After each such portion, the clock
 * decides whether there is time for another.
 */
const WORK_PORTION = 64;
const KEEPALIVE_PING = Buffer.from("alive?..");
/** Decoding this many bytes of header lists counts as much work as one frame. */
const HEADER_BYTES_A_FRAME = 512;

export abstract class Http2Connection<Head extends object = object> implements FrameSink {
  readonly options: Http2Options;
  readonly outgoing: Outgoing;
  readonly memory: MemoryAccounting;
  /** No input is handled any more. Output that was written still leaves. */
  ended = false;
  /** The connection is in the host's list of connections to flush. */
  dirty = false;
  protected readonly host: ConnectionHost;
  protected readonly streams: StreamTable;
  protected readonly headers: HeaderBlocks<Head>;
  /** The last stream that the peer opened. */
  protected lastPeerStreamId = 0;
  /** The connection is closing, so streams that we have ended are reset without lingering. */
  protected draining = false;
  protected readonly splitter = new FrameSplitter(this);
  protected readonly floodGuard: FloodGuard;
  private turn = -1;
  /** What this connection has done in this turn, counted in frames. */
  private work = 0;
  /** How much it may do until the clock is read again. */
  private workGranted = WORK_PORTION;
  private settingsSeen = false;
  /** How much the peer may still send. */
  private receiveWindow = INITIAL_WINDOW_BYTES;

  constructor(options: Http2Options, host: ConnectionHost, validate: ValidateFields<Head>) {
    this.options = options;
    this.host = host;
    this.memory = new MemoryAccounting(
      options.budget.open(
        () => this.onBudgetFull(),
        (bytes, which) => this.shedCalls(bytes, which),
        host.owner,
      ),
    );
    this.outgoing = new Outgoing(this.memory, () => host.writeEarly());
    this.streams = new StreamTable(host, this.outgoing, this.memory);
    this.headers = new HeaderBlocks(options.maxHeaderListBytes, validate);
    const { resetBurstMax, resetsPerSecond } = options;
    this.floodGuard = new FloodGuard(this.outgoing.writer, resetBurstMax, resetsPerSecond, () =>
      host.nowMs(),
    );
  }

  // ---- implemented by each side -----------------------------------------------------------------

  /** Sends the first bytes of the connection. */
  abstract open(): void;
  /** Called when HEADERS arrive for this stream; their block follows. */
  protected abstract admitHeaders(streamId: number): ConnectionError | undefined;
  /** Called when `headers` has a complete block for this stream. */
  protected abstract onBlock(streamId: number): ConnectionError | undefined;
  /** The stream was never opened, so only HEADERS may arrive on it. */
  protected abstract isIdle(streamId: number): boolean;
  /** Whether blocked streams must keep waiting. */
  protected get mustWait(): boolean {
    return false;
  }
  protected onPeerSettings(_settings: PeerSettings): ConnectionError | undefined {
    return undefined;
  }
  /** Called after the ping was acknowledged. */
  protected onPing(): ConnectionError | undefined {
    return undefined;
  }
  protected onPingAck(_frame: Frame): void {}
  protected onGoAway(_lastStreamId: number, _code: number, _text: string): void {}
  /** No stream is open any more, and none will come. */
  abstract get drained(): boolean;

  // ---- called by the host -----------------------------------------------------------------------

  get openStreams(): number {
    return this.streams.size;
  }

  /** Sends our SETTINGS, and the window of the connection. */
  protected sendSettings(settings: readonly (readonly [id: number, value: number])[]): void {
    this.outgoing.writer.settings(settings);
    this.grantWindow();
    this.touch();
  }

  /** Handles bytes from the socket. */
  receive(chunk: Buffer): void {
    this.beginTurn();
    if (this.host.turnIsOverrun) {
      this.splitter.stop();
      this.host.onTurnFull();
    }
    this.splitter.push(chunk);
  }

  /** Continues with waiting work, in the turn after `onTurnFull` or `onUnblocked`. */
  resume(): void {
    this.beginTurn();
    const { blocked } = this.streams;
    for (const stream of blocked) {
      if (this.turnIsUsed) return this.host.onTurnFull();
      if (this.mustWait) break;
      blocked.delete(stream);
      this.spend(1);
      stream.onUnblocked();
    }
    this.splitter.resume();
  }

  /** Ends a turn: writes what waited for capacity. */
  endTurn(): void {
    this.outgoing.endTurn();
    this.streams.endTurn();
    if (this.draining || this.streams.lingersTooMany) this.cutLingering();
    if (this.hasBlocked && !this.mustWait) this.host.onUnblocked();
  }

  /** Reports to the process's budget how much is held. `besides`: bytes held by the socket. */
  settle(besides: number): void {
    const { heldBytes } = this.splitter;
    this.memory.account.setUnread(this.outgoing.queuedBytes);
    this.memory.settle(besides + heldBytes + this.headers.heldBytes + this.outgoing.writer.out.bytes.length);
  }

  touch(): void {
    if (!this.dirty) this.host.onOutput();
  }

  /** Cancels every stream, because the connection is lost or must end. */
  close(reason: CancelReason): void {
    this.ended = true;
    this.splitter.close();
    for (const stream of this.streams.takeAll()) this.abandon(stream, reason, ErrorCode.CANCEL);
  }

  /** Ends the connection because the peer broke a rule. */
  fault(code: ErrorCode, text: string): void {
    if (this.ended) return;
    this.outgoing.writer.goAway(this.lastPeerStreamId, code, text);
    this.close(CancelReason.CONNECTION_LOST);
    this.touch();
  }

  /**
   * All errors that were thrown while the peer's input was handled go through here. The caller ends
   * the call or the connection.
   */
  reportUnexpected(error: unknown): void {
    if (this.options.onUnexpected === undefined) throw error;
    this.options.onUnexpected(error);
  }

  sendLivenessPing(): void {
    this.outgoing.writer.ping(KEEPALIVE_PING, 0, false);
    this.touch();
  }

  /**
   * Implements `ShedCalls`. Among calls of equal size the newest goes first, since it has had the
   * least work.
   */
  private shedCalls(bytes: number, which: "any" | "unread"): number {
    const { memory, outgoing } = this;
    const candidates = [...this.streams.values()]
      .filter((stream) => stream.sheddableBytes > 0)
      .map((stream) => ({ stream, size: which === "any" ? stream.sheddableBytes : stream.queuedBytes }))
      .filter(({ size }) => size > 0)
      .sort((a, b) => b.size - a.size || b.stream.id - a.stream.id);
    // What the connection has taken since it last reported must go too.
    const targetBytes = memory.reportedBytes - bytes;
    let count = 0;
    for (const { stream } of candidates) {
      if (this.ended || (count > 0 && memory.bytes <= targetBytes)) break;
      const isShed = stream.shed();
      if (!isShed) memory.account.cutOff();
      count++;
    }
    memory.account.setUnread(outgoing.queuedBytes);
    memory.settleReleases();
    return count;
  }

  private onBudgetFull(): void {
    this.fault(
      ErrorCode.ENHANCE_YOUR_CALM,
      "this connection has held the most memory for longest, and there is no more",
    );
  }

  private beginTurn(): void {
    if (this.turn === this.host.turn) return;
    this.turn = this.host.turn;
    this.work = 0;
    this.workGranted = WORK_PORTION;
  }

  invariants(): void {
    this.memory.invariants(this.streams.values());
    this.outgoing.invariants(this.streams.values());
  }

  // ---- for streams ------------------------------------------------------------------------------

  /**
   * Counts work beyond that of a frame, in the same unit. Work that exceeds the turn continues in
   * the next.
   */
  spend(units: number): void {
    this.work += units;
  }

  get turnIsUsed(): boolean {
    if (this.work < this.workGranted) return false;
    if (this.work >= TURN_WORK || this.host.turnIsLong) return true;
    this.workGranted = this.work + WORK_PORTION;
    return false;
  }

  /** Work that takes long must wait for another turn. */
  get turnIsLong(): boolean {
    return this.host.turnIsLong;
  }

  /** Calls the stream's `onUnblocked` in a later turn, once it can continue. */
  block(stream: Http2Stream): void {
    this.streams.blocked.add(stream);
  }

  get hasBlocked(): boolean {
    return this.streams.blocked.size > 0;
  }

  /** Called when the stream's last frame is written. */
  onStreamEnded(stream: Http2Stream): void {
    this.streams.endLocal(stream);
  }

  /**
   * Resets a stream from which we need nothing more, although its peer has not ended its side: the
   * peer may still be sending, or a client no longer wants the response. This is no fault of the
   * peer.
   */
  cutStream(stream: Http2Stream, code: ErrorCode = ErrorCode.NO_ERROR): void {
    this.writeReset(stream.id, code);
    this.streams.remove(stream);
  }

  /** Resets a stream because its peer broke a rule. */
  resetStream(stream: Http2Stream, code: ErrorCode): undefined {
    this.abandon(stream, CancelReason.REJECTED, code);
    return this.rejectStream(stream.id, code);
  }

  /** Sends RST_STREAM for a stream that is not open. */
  protected rejectStream(streamId: number, code: ErrorCode): undefined {
    this.writeReset(streamId, code);
    this.countReset();
    return undefined;
  }

  private writeReset(streamId: number, code: ErrorCode): void {
    this.outgoing.writer.resetStream(streamId, code);
    this.streams.cut.add(streamId);
    this.touch();
  }

  private countReset(): void {
    const violation = this.floodGuard.countReset();
    if (violation !== undefined) this.fault(violation.code, violation.text);
  }

  /** We reset the stream, and its peer may not have known that when it sent this frame. */
  protected wasCut(streamId: number): boolean {
    return this.streams.cut.has(streamId);
  }

  private abandon(stream: Http2Stream, reason: CancelReason, code: ErrorCode): void {
    stream.cancel(reason, code);
    this.streams.remove(stream);
  }

  /** Resets all lingering streams. Returns false if there was none. */
  protected cutLingering(): boolean {
    const streams = this.streams.lingeringStreams();
    for (const stream of streams) this.cutStream(stream);
    return streams.length > 0;
  }

  // ---- frames -----------------------------------------------------------------------------------

  onFrame(frame: Frame): boolean {
    const violation = this.handleFrame(frame);
    if (violation !== undefined) this.fault(violation.code, violation.text);
    if (this.ended) return false;
    this.work++;
    if (!this.turnIsUsed) return true;
    this.host.onTurnFull();
    return false;
  }

  /** Defers long header frames in a turn that is already long, since they are slow to decode. */
  defers(type: number): boolean {
    if (type !== FrameType.HEADERS && type !== FrameType.CONTINUATION) return false;
    if (!this.host.turnIsLong) return false;
    this.host.onTurnFull();
    return true;
  }

  onOversizedFrame(length: number): void {
    this.fault(ErrorCode.FRAME_SIZE_ERROR, `frame of ${length} bytes`);
  }

  private handleFrame(frame: Frame): ConnectionError | undefined {
    const { openStreamId } = this.headers;
    if (openStreamId !== 0 && (frame.type !== FrameType.CONTINUATION || frame.streamId !== openStreamId)) {
      return connectionError(ErrorCode.PROTOCOL_ERROR, "header block interrupted");
    }
    if (!this.settingsSeen && frame.type !== FrameType.SETTINGS) {
      return connectionError(ErrorCode.PROTOCOL_ERROR, "SETTINGS expected first");
    }
    switch (frame.type) {
      case FrameType.DATA:
        return this.onData(frame);
      case FrameType.HEADERS:
        return this.onHeaders(frame);
      case FrameType.CONTINUATION:
        return this.headers.onContinuation(frame) ?? this.onBlockFrame(frame.streamId);
      case FrameType.RST_STREAM:
        return this.onReset(frame);
      case FrameType.SETTINGS:
        return this.onSettings(frame);
      case FrameType.PING:
        return this.onPingFrame(frame);
      case FrameType.GOAWAY:
        return this.onGoAwayFrame(frame);
      case FrameType.WINDOW_UPDATE:
        return this.onWindowUpdate(frame);
      case FrameType.PRIORITY:
        return this.onPriority(frame);
      case FrameType.PUSH_PROMISE:
        return connectionError(ErrorCode.PROTOCOL_ERROR, "unexpected PUSH_PROMISE");
      default:
        return this.floodGuard.countIdleFrame(); // unknown frames are ignored
    }
  }

  private onData(frame: Frame): ConnectionError | undefined {
    const { streamId, length } = frame;
    if (streamId === 0 || this.isIdle(streamId)) return neverOpened("DATA");
    if (length > this.receiveWindow) {
      return connectionError(ErrorCode.FLOW_CONTROL_ERROR, "connection window exceeded");
    }
    this.receiveWindow -= length;
    if (this.receiveWindow <= this.options.connectionWindowBytes / 2) this.grantWindow();
    const isPaddingValid = frame.stripPadding();
    if (!isPaddingValid) return connectionError(ErrorCode.PROTOCOL_ERROR, "more padding than payload");
    const stream = this.streams.get(streamId);
    if (stream === undefined) return this.onLateFrame(streamId, ErrorCode.STREAM_CLOSED);
    if (stream.remoteClosed) return this.resetStream(stream, ErrorCode.STREAM_CLOSED);
    if (length > stream.receiveWindow) return this.resetStream(stream, ErrorCode.FLOW_CONTROL_ERROR);
    stream.receiveWindow -= length;
    return this.giveData(stream, frame);
  }

  private giveData(stream: Http2Stream, frame: Frame): ConnectionError | undefined {
    const { bytes, start, end } = frame;
    const lingers = stream.localClosed;
    const last = frame.has(Flag.END_STREAM);
    if (last) stream.remoteClosed = true;
    stream.receive(bytes, start, end);
    if (last) this.onRemoteEnd(stream, lingers);
    else if (start === end) return this.floodGuard.countIdleFrame();
    return undefined;
  }

  private onRemoteEnd(stream: Http2Stream, lingers: boolean): void {
    stream.onRemoteEnd();
    if (lingers) this.streams.remove(stream);
  }

  /**
   * A frame on a closed stream: sent before the peer learned that we reset the stream, or a
   * protocol error.
   */
  private onLateFrame(streamId: number, code: ErrorCode): ConnectionError | undefined {
    return this.wasCut(streamId) ? this.floodGuard.countIdleFrame() : this.rejectStream(streamId, code);
  }

  private onHeaders(frame: Frame): ConnectionError | undefined {
    const { streamId } = frame;
    return this.admitHeaders(streamId) ?? this.headers.onHeaders(frame) ?? this.onBlockFrame(streamId);
  }

  private onBlockFrame(streamId: number): ConnectionError | undefined {
    const { headers } = this;
    if (headers.openStreamId !== 0) return undefined;
    const violation = headers.dependsOnItself ? this.onSelfDependence(streamId) : this.onBlock(streamId);
    this.spend(Math.floor(headers.decodedBytes / HEADER_BYTES_A_FRAME));
    headers.decodedBytes = 0;
    return violation;
  }

  /** Decodes the block anyway, since it may change the dynamic table. */
  private onSelfDependence(streamId: number): ConnectionError | undefined {
    const fields = this.headers.takeFields();
    return fields instanceof ConnectionError ? fields : this.resetAny(streamId, ErrorCode.PROTOCOL_ERROR);
  }

  private resetAny(streamId: number, code: ErrorCode): ConnectionError | undefined {
    const stream = this.streams.get(streamId);
    return stream === undefined ? this.rejectStream(streamId, code) : this.resetStream(stream, code);
  }

  /** The peer ends its side with trailers. */
  protected onTrailers(stream: Http2Stream): ConnectionError | undefined {
    if (stream.remoteClosed) return this.resetStream(stream, ErrorCode.STREAM_CLOSED);
    if (!this.headers.endsStream) return this.resetStream(stream, ErrorCode.PROTOCOL_ERROR);
    stream.remoteClosed = true;
    this.onRemoteEnd(stream, stream.localClosed);
    return undefined;
  }

  private onReset({ streamId, length, bytes, start }: Frame): ConnectionError | undefined {
    if (length !== 4) return connectionError(ErrorCode.FRAME_SIZE_ERROR, "RST_STREAM of wrong length");
    if (streamId === 0 || this.isIdle(streamId)) return neverOpened("RST_STREAM");
    const stream = this.streams.get(streamId);
    if (stream === undefined) return this.floodGuard.countIdleFrame();
    this.abandon(stream, CancelReason.RESET, readUint32(bytes, start) as ErrorCode);
    this.touch();
    this.floodGuard.onCancel();
    return undefined;
  }

  private onSettings(frame: Frame): ConnectionError | undefined {
    if (frame.streamId !== 0) return connectionError(ErrorCode.PROTOCOL_ERROR, "SETTINGS on a stream");
    const settings = readSettings(frame);
    if (!(settings instanceof PeerSettings)) return settings ?? this.floodGuard.countIdleFrame();
    const violation = this.takeSettings(settings) ?? this.floodGuard.countIdleFrame();
    if (violation !== undefined) return violation;
    this.outgoing.writer.settingsAck();
    this.touch();
    if (this.settingsSeen) return undefined;
    this.settingsSeen = true;
    this.host.onReady();
    return undefined;
  }

  private takeSettings(settings: PeerSettings): ConnectionError | undefined {
    const { headerTableBytes, streamWindowBytes } = settings;
    if (headerTableBytes !== undefined) {
      this.outgoing.writer.encoder.limitTable(settings.headerTableBytesLeast);
      this.outgoing.writer.encoder.limitTable(headerTableBytes);
    }
    if (streamWindowBytes !== undefined) {
      const fits = this.outgoing.setStreamWindow(streamWindowBytes, this.streams.values());
      if (!fits) return connectionError(ErrorCode.FLOW_CONTROL_ERROR, "stream window overflow");
    }
    return this.onPeerSettings(settings);
  }

  private onPingFrame(frame: Frame): ConnectionError | undefined {
    if (frame.streamId !== 0) return connectionError(ErrorCode.PROTOCOL_ERROR, "PING on a stream");
    if (frame.length !== 8) return connectionError(ErrorCode.FRAME_SIZE_ERROR, "PING of wrong length");
    if (frame.has(Flag.ACK)) {
      this.onPingAck(frame);
      return this.floodGuard.countIdleFrame();
    }
    this.outgoing.writer.ping(frame.bytes, frame.start, true);
    this.touch();
    return this.onPing() ?? this.floodGuard.countIdleFrame();
  }

  private onGoAwayFrame({ streamId, length, bytes, start, end }: Frame): ConnectionError | undefined {
    if (streamId !== 0) return connectionError(ErrorCode.PROTOCOL_ERROR, "GOAWAY on a stream");
    if (length < 8) return connectionError(ErrorCode.FRAME_SIZE_ERROR, "GOAWAY of wrong length");
    this.onGoAway(readUint31(bytes, start), readUint32(bytes, start + 4), bytes.latin1Slice(start + 8, end));
    return this.floodGuard.countIdleFrame();
  }

  private onPriority({ streamId, length, bytes, start }: Frame): ConnectionError | undefined {
    if (streamId === 0) return connectionError(ErrorCode.PROTOCOL_ERROR, "PRIORITY without a stream");
    if (length !== 5) return connectionError(ErrorCode.FRAME_SIZE_ERROR, "PRIORITY of wrong length");
    if (readUint31(bytes, start) === streamId) return this.resetAny(streamId, ErrorCode.PROTOCOL_ERROR);
    return this.floodGuard.countIdleFrame();
  }

  private onWindowUpdate({ streamId, length, bytes, start }: Frame): ConnectionError | undefined {
    if (length !== 4) return connectionError(ErrorCode.FRAME_SIZE_ERROR, "WINDOW_UPDATE of wrong length");
    const increment = readUint31(bytes, start);
    if (streamId !== 0 && this.isIdle(streamId)) return neverOpened("WINDOW_UPDATE");
    const violation =
      streamId === 0 ? this.openWindow(increment) : this.openStreamWindow(streamId, increment);
    this.touch();
    return violation ?? this.floodGuard.countIdleFrame();
  }

  private openWindow(increment: number): ConnectionError | undefined {
    if (increment === 0) return connectionError(ErrorCode.PROTOCOL_ERROR, "WINDOW_UPDATE of 0");
    this.outgoing.window += increment;
    if (this.outgoing.window <= WINDOW_BYTES_MAX) return undefined;
    return connectionError(ErrorCode.FLOW_CONTROL_ERROR, "connection window overflow");
  }

  private openStreamWindow(streamId: number, increment: number): ConnectionError | undefined {
    const stream = this.streams.get(streamId);
    if (stream === undefined) {
      return increment === 0 ? this.onLateFrame(streamId, ErrorCode.PROTOCOL_ERROR) : undefined;
    }
    if (increment === 0) return this.resetStream(stream, ErrorCode.PROTOCOL_ERROR);
    const isWithinLimit = this.outgoing.openStreamWindow(stream, increment);
    if (isWithinLimit) return undefined;
    return this.resetStream(stream, ErrorCode.FLOW_CONTROL_ERROR);
  }

  /**
   * Refills the connection's window. It includes bytes that streams still hold: their own windows
   * limit those.
   */
  private grantWindow(): void {
    const target = this.options.connectionWindowBytes;
    if (this.receiveWindow >= target) return;
    this.outgoing.writer.windowUpdate(0, target - this.receiveWindow);
    this.receiveWindow = target;
    this.touch();
  }
}

function neverOpened(frame: string): ConnectionError {
  return connectionError(ErrorCode.PROTOCOL_ERROR, `${frame} on a stream that was never opened`);
}
