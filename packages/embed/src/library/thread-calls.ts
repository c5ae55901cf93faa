/**
 * The in-process transport: calls from the application's thread to the router in a member's thread.
 *
 * A message port has no flow control. The application therefore acknowledges responses, and the
 * member pauses a call whose window is full, so a blocked application cannot make the queue grow.
 */

import { type ChannelCall, type ChannelCallOptions, type ChannelListener, startTimer } from "@etcd-ts/client";
import { ERRORS, type Status } from "@etcd-ts/proto";
import {
  batched,
  CALL_WINDOW_BYTES,
  type CallRequest,
  type CallResponse,
  windowBytesOf,
} from "./protocol.ts";

interface OpenCall {
  readonly listener: ChannelListener;
  readonly cancelTimer: () => void;
  unacknowledgedBytes: number;
  isPaused: boolean;
}

/** The application's side. `ServedCalls` is the member's. */
export class ThreadCalls {
  private readonly calls = new Map<number, OpenCall>();
  private readonly post: (request: CallRequest) => void;
  private lastId = 0;

  constructor(post: (requests: CallRequest[]) => void) {
    this.post = batched(post);
  }

  open(path: string, listener: ChannelListener, { metadata, timeoutMs }: ChannelCallOptions): ChannelCall {
    const id = ++this.lastId;
    const cancel = (status: Status) => {
      this.post({ kind: "stop", id });
      this.finish(id, status);
    };
    const cancelTimer = startTimer(timeoutMs, () => cancel(ERRORS.contextDeadlineExceeded));
    const call = { listener, cancelTimer, unacknowledgedBytes: 0, isPaused: false };
    const setPaused = (isPaused: boolean) => {
      call.isPaused = isPaused;
      this.maybeAcknowledge(id, call);
    };
    this.calls.set(id, call);
    this.post({ kind: "open", id, path, metadata, timeoutMs });
    return {
      // Posting a view would copy the whole buffer behind it.
      send: (message) => this.post({ kind: "message", id, message: new Uint8Array(message) }),
      end: () => this.post({ kind: "end", id }),
      stop: () => cancel(ERRORS.contextCanceled),
      pause: () => setPaused(true),
      resume: () => setPaused(false),
    };
  }

  onResponse(response: CallResponse): void {
    if (response.kind === "status") return this.finish(response.id, response.status);
    const call = this.calls.get(response.id);
    if (call === undefined) return;
    call.unacknowledgedBytes += windowBytesOf(response.message);
    call.listener.onMessage(response.message);
    this.maybeAcknowledge(response.id, call);
  }

  /** The outcome of the calls in flight is unknown. */
  onThreadExit(): void {
    for (const id of this.calls.keys()) this.finish(id, ERRORS.stopped);
  }

  private maybeAcknowledge(id: number, call: OpenCall): void {
    if (call.isPaused || call.unacknowledgedBytes < CALL_WINDOW_BYTES / 2) return;
    this.post({ kind: "acknowledge", id, bytes: call.unacknowledgedBytes });
    call.unacknowledgedBytes = 0;
  }

  private finish(id: number, { code, message }: Status): void {
    const call = this.calls.get(id);
    if (call === undefined) return;
    this.calls.delete(id);
    call.cancelTimer();
    call.listener.onStatus({ code, text: message }, false);
  }
}
