/** A call of a channel that may still wait for a connection. */

import { Code, TIMER_MS_MAX } from "@etcd-ts/base";
import type { CallListener, ClientCall } from "./client-call.ts";
import type { CallHead, ClientConnection } from "./client-connection.ts";
import type { GrpcChannel } from "./grpc-channel.ts";
import type { CallStatus } from "./response-head.ts";

// Captured on import, so that an application's fake timers do not affect its client.
const { setTimeout, clearTimeout, setImmediate, performance } = globalThis;

export interface CallOptions {
  /** Name, value, name, value, ...; names in lower case. */
  readonly metadata?: readonly string[];
  /** Covers the whole call, including the wait for a connection. */
  readonly timeoutMs?: number;
  /**
   * The call fails if it has no connection after this time, or if an attempt to connect fails
   * before. By default, it waits for as long as its time lasts.
   */
  readonly connectWaitMs?: number;
}

/** What the caller can do with its call. */
export interface PendingCall {
  send(message: Uint8Array): void;
  end(): void;
  stop(): void;
  /** No message is delivered until `resume`. */
  pause(): void;
  resume(): void;
}

/** What all calls of a channel send in their request headers. */
export type SharedHead = Pick<CallHead, "scheme" | "authority" | "gzip">;

export const TOO_LATE = "context deadline exceeded";
const NO_TIME: CallStatus = { code: Code.DeadlineExceeded, text: TOO_LATE };

/** Keeps what is sent until there is a connection, then passes it to the real call. */
export class WaitingCall implements PendingCall {
  /** Whether the call may try another server. */
  readonly isInHurry: boolean;
  private readonly hadTime: boolean;
  private readonly path: string;
  private readonly metadata: readonly string[];
  private readonly endsMs: number;
  private readonly listener: CallListener;
  private readonly channel: GrpcChannel;
  private timer: NodeJS.Timeout | undefined;
  private readonly messages: Uint8Array[] = [];
  private ended = false;
  private paused = false;
  private over = false;
  private call: ClientCall | undefined;

  constructor(path: string, options: CallOptions, listener: CallListener, channel: GrpcChannel) {
    const { metadata = [], timeoutMs = Number.POSITIVE_INFINITY, connectWaitMs } = options;
    this.isInHurry = connectWaitMs !== undefined;
    this.hadTime = timeoutMs > 1;
    this.path = path;
    this.metadata = metadata;
    this.endsMs = performance.now() + timeoutMs;
    this.listener = listener;
    this.channel = channel;
    if (connectWaitMs !== undefined && connectWaitMs < timeoutMs)
      this.timer = setTimeout(() => this.fail(channel.unreadyStatus), connectWaitMs);
    else if (timeoutMs !== Number.POSITIVE_INFINITY)
      this.timer = setTimeout(() => this.onTimeout(), Math.min(timeoutMs, TIMER_MS_MAX));
  }

  /**
   * Timers can fire up to a millisecond early. On a busy machine, the socket's error can be waiting
   * behind the timer. It names the reason.
   */
  private onTimeout(): void {
    const leftMs = this.endsMs - performance.now();
    if (leftMs > 0) this.timer = setTimeout(() => this.onTimeout(), Math.min(leftMs, TIMER_MS_MAX));
    else setImmediate(() => this.fail(this.hadTime ? this.channel.timeoutStatus : NO_TIME));
  }

  begin(connection: ClientConnection, shared: SharedHead): void {
    clearTimeout(this.timer);
    const timeoutMs = this.endsMs - performance.now();
    const head: CallHead = { ...shared, path: this.path, metadata: this.metadata, timeoutMs };
    this.call = connection.begin(head, this.listener);
    if (this.paused) this.call.pause();
    for (const message of this.messages) this.call.send(message);
    this.messages.length = 0;
    if (this.ended) this.call.end();
  }

  send(message: Uint8Array): void {
    if (this.call !== undefined) this.call.send(message);
    else if (!this.over) this.messages.push(message);
  }

  end(): void {
    this.ended = true;
    this.call?.end();
  }

  stop(): void {
    if (this.call !== undefined) this.call.stop();
    else this.fail({ code: Code.Canceled, text: "context canceled" });
  }

  pause(): void {
    this.paused = true;
    this.call?.pause();
  }

  resume(): void {
    this.paused = false;
    this.call?.resume();
  }

  fail(status: CallStatus): void {
    if (this.over || this.call !== undefined) return;
    this.over = true;
    clearTimeout(this.timer);
    this.channel.forget(this);
    this.listener.onStatus(status, true);
  }
}
