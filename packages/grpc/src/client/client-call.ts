/**
 * A call as its client sees it: requests go out, messages come in, and exactly one status ends it.
 * Nothing is delivered after the status.
 */

import { Code } from "@etcd-ts/base";
import { ErrorCode } from "../http2/frame.ts";
import { CancelReason } from "../http2/stream.ts";
import { sendMessage } from "../message/message-frames.ts";
import { MessageStream } from "../message/message-stream.ts";
import type { ClientConnection } from "./client-connection.ts";
import type { CallStatus, ResponseHead } from "./response-head.ts";

export interface CallListener {
  onMessage(message: Buffer): void;
  /** `isUnsent`: no server has begun with the call, so it is always safe to repeat. */
  onStatus(status: CallStatus, isUnsent: boolean): void;
}

const ERROR_NAMES = new Map<number, string>(Object.entries(ErrorCode).map(([name, code]) => [code, name]));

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

  /** The caller no longer wants the answer. */
  stop(): void {
    this.giveUp({ code: Code.Canceled, text: "context canceled" });
  }

  // ---- called by the connection -----------------------------------------------------------------

  takeHead(head: ResponseHead): void {
    // Trailers say nothing of it, and messages can still wait when they come.
    this.inflates ||= head.gzip;
    this.status = head.status;
    if (head.refusal !== undefined) this.giveUp(head.refusal);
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

  protected refuse(code: Code, text: string): void {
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
