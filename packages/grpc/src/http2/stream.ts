/**
 * What a connection keeps of one stream, on either side: windows, queue, deadline, memory. A call
 * or an HTTP exchange extends it.
 *
 * A stream is open until both sides have ended it. If ours ended first, the peer gets a moment to
 * end its side (`Http2Connection.onStreamEnded`).
 */

import type { WheelEntry } from "./deadline-wheel.ts";
import { ErrorCode } from "./frame.ts";
import type { MemoryAccounting } from "./memory-accounting.ts";
import type { Outgoing, SendingStream, SendQueue } from "./outgoing.ts";

/** Why a call ended before its response. */
export const CancelReason = {
  /** The peer sent RST_STREAM. */
  RESET: 1,
  /** The connection was lost. */
  CONNECTION_LOST: 2,
  /** `grpc-timeout` has passed. The engine has responded with DeadlineExceeded. */
  DEADLINE: 3,
  /** The server was stopped. */
  STOPPED: 4,
  /** The peer broke the protocol of this stream or exceeded a limit. The engine has responded. */
  REJECTED: 5,
} as const;

export type CancelReason = (typeof CancelReason)[keyof typeof CancelReason];

/** A stream that lasts until its client ends it, such as a watch, is shed only from this size. */
export const OPEN_ENDED_SHED_BYTES = 65_536;

/** What a stream needs from its `Http2Connection`, which documents the members. */
export interface StreamConnection {
  readonly options: { readonly streamWindowBytes: number };
  readonly outgoing: Outgoing;
  readonly memory: MemoryAccounting;
  readonly turnIsLong: boolean;
  readonly turnIsUsed: boolean;
  touch(): void;
  spend(units: number): void;
  block(stream: Http2Stream): void;
  onStreamEnded(stream: Http2Stream): void;
  cutStream(stream: Http2Stream, code?: ErrorCode): void;
  resetStream(stream: Http2Stream, code: ErrorCode): void;
  reportUnexpected(error: unknown): void;
}

export abstract class Http2Stream implements SendingStream, WheelEntry {
  /** The peer has sent END_STREAM, or the stream was removed. */
  remoteClosed = false;
  /** Our last frame has been written. */
  localClosed = false;
  /** How much the peer may still send. */
  receiveWindow: number;
  /** Memory that the stream makes the process hold (see memory-accounting.ts). */
  heldBytes = 0;

  // Sending: see outgoing.ts.
  /** What we may send is this plus the peer's initial window, which can change at any time. */
  sendCredit = 0;
  queue: SendQueue | undefined = undefined;
  /** Nothing follows what is queued. */
  queueEnds = false;
  inReady = false;
  nextReady: SendingStream | undefined = undefined;

  // See deadline-wheel.ts.
  deadline = Number.POSITIVE_INFINITY;
  wheelSlot = -1;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;

  constructor(
    readonly connection: StreamConnection,
    readonly id: number,
  ) {
    this.receiveWindow = connection.options.streamWindowBytes;
  }

  /** Bytes that were sent and have not left this process. */
  get queuedBytes(): number {
    return this.queue === undefined ? 0 : this.queue.length;
  }

  /** Memory that `shed` would release. 0 if the stream is not to blame for a full budget. */
  get sheddableBytes(): number {
    return 0;
  }

  /**
   * Ends the stream because the memory budget is full. Returns false if the connection must be
   * closed instead.
   */
  shed(): boolean {
    this.connection.resetStream(this, ErrorCode.ENHANCE_YOUR_CALM);
    return true;
  }

  /** Receives DATA without its padding. */
  abstract receive(bytes: Buffer, start: number, end: number): void;
  /** Called when the peer will send no more and everything before was received. */
  abstract onRemoteEnd(): void;
  /**
   * The stream is over and no response is wanted. `code` is that of RST_STREAM, if one came or was
   * sent. Must not write.
   */
  abstract cancel(reason: CancelReason, code: ErrorCode): void;
  /** Called after `Http2Connection.block`, when received data can be handled. */
  abstract onUnblocked(): void;
  /** Called when the time of the call is over. */
  protected abstract onTimeout(): void;
  /** Writes what ends the stream. Called after its last byte has left. */
  abstract writeEnd(): void;
  /** Called when fewer bytes are queued than before. */
  abstract onQueueShrunk(): void;

  onDeadline(): void {
    if (this.localClosed) this.connection.cutStream(this);
    else this.onTimeout();
  }
}
