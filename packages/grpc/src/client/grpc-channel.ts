/**
 * A channel to one server. It connects when the first call needs it, and reconnects with growing
 * pauses. Calls wait for a connection until their time-out; a call that was sent is never sent
 * again.
 */

import type { Socket } from "node:net";
import type { ConnectionOptions } from "node:tls";
import { ByteBudget, Code, TIMER_MS_MAX } from "@etcd-ts/base";
import { type Address, Backoff, DialError, dial, type HttpProxy, joinHostPort } from "@etcd-ts/transport";
import { SocketLink } from "../http2/socket-link.ts";
import { Turns } from "../http2/turns.ts";
import { type CallHead, type CallListener, type ClientCall, ClientConnection } from "./client-connection.ts";
import { DIALING, failureText, lossText } from "./connection-failure.ts";
import type { CallStatus } from "./response-head.ts";

/** A new state of a channel's connection. */
export interface ConnectionChange {
  /** The path of the server's socket file, or else its `:authority`. */
  readonly server: string;
  readonly state: "connecting" | "ready" | "failed" | "lost";
  /** Why it failed. Otherwise empty. */
  readonly reason: string;
}

// Captured on import, so that an application's fake timers do not affect its client.
const { setTimeout, clearTimeout, setImmediate, performance } = globalThis;

const MIB = 1_048_576;

export interface ChannelOptions {
  /**
   * Where the server listens. With a `fault`, there is no such place, and calls fail as if it could
   * not be reached.
   */
  readonly address: Address | { readonly fault: string };
  /** Sent to the server as `:authority`. Default: the address. */
  readonly authority?: string;
  /** Undefined means plain text. */
  readonly tls?: ConnectionOptions | undefined;
  /** Replaces `tls` for each new connection, so that certificates can be rotated. */
  readonly reloadTls?: (() => ConnectionOptions) | undefined;
  /** Like `reloadTls`, but awaited before dialing. A rejection fails the attempt. */
  readonly loadTls?: ((signal: AbortSignal) => Promise<ConnectionOptions>) | undefined;
  /** Opens the connection to `address`. Default: none. */
  readonly proxy?: HttpProxy | undefined;
  readonly maxReceiveMessageBytes?: number;
  /** Compresses requests. Most servers then compress their responses, too. Default: off. */
  readonly gzip?: boolean;
  /** While calls are open, the server is pinged after it was silent for this long. 0: never. */
  readonly keepaliveIntervalMs?: number;
  readonly keepaliveTimeoutMs?: number;
  /** Pings even while no call is open. Default: off, since most servers then disconnect. */
  readonly keepaliveWithoutCalls?: boolean;
  /** Time limit for opening a connection. */
  readonly connectTimeoutMs?: number;
  readonly onState?: (change: ConnectionChange) => void;
}

const FIRST_PAUSE_MS = 100;
const PAUSE_MS_MAX = 5000;
/** A refused connection costs the server nothing, and a lease may depend on a prompt return. */
const REFUSED_PAUSE_MS_MAX = 1000;
/** Flow-control windows for a server's responses. */
const CONNECTION_WINDOW_BYTES = 8 * MIB;
const STREAM_WINDOW_BYTES = MIB;

/** Shared by all channels: what a connection sends in one turn leaves in one write. */
const turns: Turns = new Turns(() => turns.flush());

type Link = SocketLink<ClientConnection>;

export class GrpcChannel {
  private readonly options: ChannelOptions;
  private readonly head: SharedHead;
  private readonly budget = new ByteBudget(Number.POSITIVE_INFINITY);
  private readonly waiting = new Set<WaitingCall>();
  /** The IP addresses that this channel and those from `another` have used. */
  private readonly history: string[];
  private link: Link | undefined;
  private socket: Socket | undefined;
  private dialing: AbortController | undefined;
  private timer: NodeJS.Timeout | undefined;
  private readonly backoff = new Backoff(FIRST_PAUSE_MS, PAUSE_MS_MAX);
  private lastFailure = "";
  private state: ConnectionChange["state"] | undefined;
  private closed = false;

  constructor(options: ChannelOptions, history: string[] = []) {
    this.options = options;
    this.history = history;
    const { address, tls, gzip = false } = options;
    const text =
      "host" in address ? joinHostPort(address.host.replace(/%.*/, ""), address.port) : "localhost";
    this.head = { scheme: tls ? "https" : "http", authority: options.authority ?? text, gzip };
  }

  /** Opens a call of any kind. `listener` receives its messages and its status. */
  open(path: string, listener: CallListener, options: CallOptions = {}): PendingCall {
    if (this.link?.connection.hasCapacity && this.waiting.size === 0 && !this.closed) {
      const { metadata = [], timeoutMs = Number.POSITIVE_INFINITY } = options;
      const { scheme, authority, gzip } = this.head;
      return this.link.connection.begin({ scheme, authority, gzip, path, metadata, timeoutMs }, listener);
    }
    const call = new WaitingCall(path, options, listener, this);
    if (this.closed) call.fail({ code: Code.Canceled, text: "the channel is closed" });
    else {
      this.waiting.add(call);
      this.serveWaiting();
    }
    return call;
  }

  /** One request, one response. Rejects with a {@link CallError}. */
  unary(
    path: string,
    message: Uint8Array,
    options?: CallOptions & { signal?: AbortSignal },
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let response: Buffer | undefined;
      const stop = () => call.stop();
      const listener: CallListener = {
        onMessage(received) {
          response = received;
        },
        onStatus(status, isUnsent) {
          options?.signal?.removeEventListener("abort", stop);
          if (status.code !== Code.OK) reject(new CallError(status, isUnsent));
          else if (response === undefined) reject(new CallError(NO_RESPONSE, false));
          else resolve(response);
        },
      };
      const call = this.open(path, listener, options);
      options?.signal?.addEventListener("abort", stop);
      if (options?.signal?.aborted) stop();
      call.send(message);
      call.end();
    });
  }

  /** Whether a call would begin at once. */
  get isReady(): boolean {
    return this.link?.connection.hasCapacity === true;
  }

  /** The server's limit on concurrent calls. Infinite while there is no connection. */
  get callsMax(): number {
    const connection = this.link?.connection;
    return connection?.isReady ? connection.concurrentCallsMax : Number.POSITIVE_INFINITY;
  }

  /** The bytes received on the latest connection. */
  get bytesReceived(): number {
    return this.socket?.bytesRead ?? 0;
  }

  /** A channel with the same options. If the host has several addresses, it prefers another. */
  another(): GrpcChannel {
    return new GrpcChannel(this.options, this.history);
  }

  /** Cancels all open calls. */
  close(): void {
    this.closed = true;
    clearTimeout(this.timer);
    for (const call of [...this.waiting]) call.fail({ code: Code.Canceled, text: "the channel is closed" });
    this.link?.destroy();
    this.dialing?.abort();
  }

  // ---- for waiting calls ------------------------------------------------------------------------

  forget(call: WaitingCall): void {
    this.waiting.delete(call);
  }

  /** The status of a call that timed out before there was a connection. */
  get timeoutStatus(): CallStatus {
    const text =
      this.lastFailure === ""
        ? `${TOO_LATE} while waiting for connections to become ready`
        : `latest balancer error: ${this.failureStatus.text}`;
    return { code: Code.DeadlineExceeded, text };
  }

  /** The status of a call that stops waiting for this channel. An earlier failure explains why. */
  get unreadyStatus(): CallStatus {
    if (this.lastFailure !== "") return this.failureStatus;
    return { code: Code.Unavailable, text: "the connection takes too long" };
  }

  private get failureStatus(): CallStatus {
    const text = `connection error: desc = ${JSON.stringify(this.lastFailure)}`;
    return { code: Code.Unavailable, text };
  }

  // ---- the connection ---------------------------------------------------------------------------

  private get connectTimeoutMs(): number {
    return Math.min(this.options.connectTimeoutMs ?? 20_000, TIMER_MS_MAX);
  }

  private serveWaiting(): void {
    const connection = this.link?.connection;
    if (connection !== undefined && !connection.takesCalls) this.link = undefined;
    for (const call of this.waiting) {
      if (this.link === undefined) return this.connect();
      if (!this.link.connection.hasCapacity) return;
      this.waiting.delete(call);
      call.begin(this.link.connection, this.head);
    }
  }

  private enter(state: ConnectionChange["state"], reason = ""): void {
    if (state === this.state || this.closed) return;
    this.state = state;
    const { address, onState } = this.options;
    onState?.({ server: "path" in address ? address.path : this.head.authority, state, reason });
  }

  private connect(): void {
    if (this.dialing !== undefined || this.timer !== undefined || this.closed) return;
    this.enter("connecting");
    const { address } = this.options;
    if ("fault" in address) {
      this.timer = setTimeout(() => this.onFailure(`${DIALING}: dial tcp: ${address.fault}`), 0);
      return;
    }
    this.dialing = new AbortController();
    this.dial(address, this.dialing.signal).then(
      (socket) => {
        this.dialing = undefined;
        if (this.closed) socket.destroy();
        else this.onConnected(socket);
      },
      (error: DialError) => {
        this.dialing = undefined;
        this.onFailure(failureText(error));
      },
    );
  }

  private async dial(address: Address, signal: AbortSignal): Promise<Socket> {
    const { proxy, loadTls, reloadTls } = this.options;
    let { tls } = this.options;
    if (tls !== undefined && loadTls !== undefined)
      tls = await loadTls(signal).catch((cause: Error) => Promise.reject(new DialError("handshake", cause)));
    return await dial(address, {
      connectTimeoutMs: this.connectTimeoutMs,
      handshakeTimeoutMs: this.connectTimeoutMs,
      tls: tls && (() => ({ ALPNProtocols: ["h2"], ...(reloadTls?.() ?? tls) })),
      proxy,
      history: this.history,
      signal,
    });
  }

  private onConnected(socket: Socket): void {
    const { keepaliveIntervalMs = 0, keepaliveTimeoutMs = 20_000 } = this.options;
    const link: Link = new SocketLink(
      turns,
      socket,
      {
        keepalive: {
          keepaliveIntervalMs,
          keepaliveTimeoutMs,
          onlyDuringCalls: !this.options.keepaliveWithoutCalls,
        },
        handshakeMs: this.connectTimeoutMs,
        onClosed: () => this.onClosed(link),
      },
      (host) =>
        new ClientConnection(
          {
            maxHeaderListBytes: MIB,
            streamWindowBytes: STREAM_WINDOW_BYTES,
            connectionWindowBytes: CONNECTION_WINDOW_BYTES,
            resetBurstMax: Number.POSITIVE_INFINITY,
            resetsPerSecond: 0,
            budget: this.budget,
            maxReceiveMessageBytes: this.options.maxReceiveMessageBytes ?? 2 ** 31 - 1,
            onCapacity: () => this.onCapacity(link),
          },
          host,
        ),
    );
    socket.prependListener("error", ({ code }: NodeJS.ErrnoException) => {
      if (!link.connection.ended) link.connection.loss = lossText(code);
    });
    this.link = link;
    this.socket = socket;
    link.start(undefined);
  }

  private onCapacity({ connection }: Link): void {
    if (connection.isReady) {
      this.enter("ready");
      this.backoff.reset();
      this.lastFailure = "";
    }
    this.serveWaiting();
  }

  private onClosed(link: Link): void {
    const isCurrent = this.link === link;
    if (isCurrent) this.link = undefined;
    if (link.connection.isReady) {
      if (isCurrent) this.enter("lost");
      this.serveWaiting();
    } else this.onFailure(`error reading server preface: ${link.connection.loss}`);
  }

  private onFailure(reason: string): void {
    this.lastFailure = reason;
    this.enter("failed", reason);
    if (this.closed) return;
    for (const call of [...this.waiting]) if (call.failsFast) call.fail(this.failureStatus);
    const pauseMsMax = reason.includes("connection refused") ? REFUSED_PAUSE_MS_MAX : PAUSE_MS_MAX;
    const pauseMs = Math.min(this.backoff.next(), pauseMsMax);
    this.timer = setTimeout(() => {
      this.timer = undefined;
      this.serveWaiting();
    }, pauseMs);
  }
}

const NO_RESPONSE: CallStatus = {
  code: Code.Internal,
  text: "cardinality violation: received no response message",
};

/** A call that ended with a status other than OK. */
export class CallError extends Error {
  override readonly name = "CallError";
  readonly status: CallStatus;
  /** No server has begun with the call. */
  readonly isUnsent: boolean;

  constructor(status: CallStatus, isUnsent: boolean) {
    super(status.text);
    this.status = status;
    this.isUnsent = isUnsent;
  }
}

/** A call of a channel that may still wait for a connection. */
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

const TOO_LATE = "context deadline exceeded";
const NO_TIME: CallStatus = { code: Code.DeadlineExceeded, text: TOO_LATE };

/** Keeps what is sent until there is a connection, then passes it to the real call. */
class WaitingCall implements PendingCall {
  /** Whether the call may try another server. */
  readonly failsFast: boolean;
  private readonly hadTime: boolean;
  private readonly metadata: readonly string[];
  private readonly endsMs: number;
  private timer: NodeJS.Timeout | undefined;
  private readonly messages: Uint8Array[] = [];
  private ended = false;
  private paused = false;
  private over = false;
  private call: ClientCall | undefined;

  constructor(
    private readonly path: string,
    options: CallOptions,
    private readonly listener: CallListener,
    private readonly channel: GrpcChannel,
  ) {
    const { metadata = [], timeoutMs = Number.POSITIVE_INFINITY, connectWaitMs } = options;
    this.failsFast = connectWaitMs !== undefined;
    this.hadTime = timeoutMs > 1;
    this.metadata = metadata;
    this.endsMs = performance.now() + timeoutMs;
    if (connectWaitMs !== undefined && connectWaitMs < timeoutMs)
      this.timer = setTimeout(() => this.fail(channel.unreadyStatus), connectWaitMs);
    else if (timeoutMs !== Number.POSITIVE_INFINITY)
      this.timer = setTimeout(() => this.onTimeout(), Math.min(timeoutMs, TIMER_MS_MAX));
  }

  /**
   * Timers can fire up to a millisecond early, so the time is checked again. The call fails only
   * after pending I/O, since a socket error that is waiting there gives a better reason.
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
