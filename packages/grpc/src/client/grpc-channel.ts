/**
 * A channel to one server. It connects when the first call needs it, and reconnects with growing
 * pauses. Calls wait for a connection until their time-out; a call that was sent is never sent
 * again.
 */

import { connect as connectPlain, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { ByteBudget, Code, TIMER_MS_MAX } from "@etcd-ts/base";
import { SocketLink } from "../http2/socket-link.ts";
import { Turns } from "../http2/turns.ts";
import type { CallListener } from "./client-call.ts";
import { ClientConnection } from "./client-connection.ts";
import type { ConnectionChange } from "./connection-change.ts";
import { DIALING, failureText, lossText } from "./connection-failure.ts";
import { type HttpProxy, openTunnel } from "./proxy-tunnel.ts";
import type { CallStatus } from "./response-head.ts";
import {
  type CallOptions,
  type PendingCall,
  type SharedHead,
  TOO_LATE,
  WaitingCall,
} from "./waiting-call.ts";

const MIB = 1_048_576;

export interface ChannelOptions {
  /**
   * Where the server listens. With a `fault`, there is no such place, and calls fail as if it could
   * not be reached.
   */
  readonly address:
    | { readonly host: string; readonly port: number }
    | { readonly path: string }
    | { readonly fault: string };
  /** Sent to the server as `:authority`. Default: the address. */
  readonly authority?: string;
  /** Undefined means plain text. */
  readonly tls?: ConnectionOptions | undefined;
  /** Opens the connection to `address`. Default: none. */
  readonly proxy?: HttpProxy | undefined;
  readonly maxReceiveMessageBytes?: number;
  /** Compresses requests. Most servers then compress their answers, too. Default: off. */
  readonly gzip?: boolean;
  /** While calls are open, the server is pinged after it was silent for this long. 0: never. */
  readonly keepaliveIntervalMs?: number;
  readonly keepaliveTimeoutMs?: number;
  /** Time limit for opening a connection. */
  readonly connectTimeoutMs?: number;
  readonly onState?: (change: ConnectionChange) => void;
}

const FIRST_PAUSE_MS = 100;
const PAUSE_MS_MAX = 5000;
/** Flow-control windows for a server's answers. */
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
  private link: Link | undefined;
  private socket: Socket | undefined;
  private timer: NodeJS.Timeout | undefined;
  private pauseMs = FIRST_PAUSE_MS;
  private lastFailure = "";
  private state: ConnectionChange["state"] | undefined;
  private closed = false;

  constructor(options: ChannelOptions) {
    this.options = options;
    const { address, tls, gzip = false } = options;
    const text = "host" in address ? `${address.host}:${address.port}` : "localhost";
    this.head = { scheme: tls ? "https" : "http", authority: options.authority ?? text, gzip };
  }

  /** Opens a call of any kind. `listener` receives its messages and its status. */
  open(path: string, listener: CallListener, options: CallOptions = {}): PendingCall {
    const call = new WaitingCall(path, options, listener, this);
    if (this.closed) call.fail({ code: Code.Canceled, text: "the channel is closed" });
    else {
      this.waiting.add(call);
      this.serveWaiting();
    }
    return call;
  }

  /** One request, one answer. Rejects with a {@link CallError}. */
  unary(
    path: string,
    message: Uint8Array,
    options?: CallOptions & { signal?: AbortSignal },
  ): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      let answer: Buffer | undefined;
      const stop = () => call.stop();
      const listener: CallListener = {
        onMessage(received) {
          answer = received;
        },
        onStatus(status, isUnsent) {
          options?.signal?.removeEventListener("abort", stop);
          if (status.code !== Code.OK) reject(new CallError(status, isUnsent));
          else if (answer === undefined) reject(new CallError(NO_ANSWER, false));
          else resolve(answer);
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
    return this.link?.connection.hasRoom === true;
  }

  /** Cancels all open calls. */
  close(): void {
    this.closed = true;
    clearTimeout(this.timer);
    for (const call of [...this.waiting]) call.fail({ code: Code.Canceled, text: "the channel is closed" });
    this.link?.destroy();
    this.socket?.destroy();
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
      if (!this.link.connection.hasRoom) return;
      this.waiting.delete(call);
      call.begin(this.link.connection, this.head);
    }
  }

  private enter(state: ConnectionChange["state"], reason = ""): void {
    if (state === this.state || this.closed) return;
    this.state = state;
    this.options.onState?.({ server: this.head.authority, state, reason });
  }

  private connect(): void {
    if (this.socket !== undefined || this.timer !== undefined || this.closed) return;
    this.enter("connecting");
    const { address, tls, proxy } = this.options;
    if ("fault" in address) {
      this.timer = setTimeout(() => this.onFailure(`${DIALING}: dial tcp: ${address.fault}`), 0);
      return;
    }
    if (proxy !== undefined && "host" in address)
      this.follow(openTunnel(proxy, address.host, address.port), "tunnel", (tunnel, firstBytes) =>
        tls === undefined ? this.onConnected(tunnel, firstBytes) : this.secure(tls, { socket: tunnel }),
      );
    else if (tls !== undefined) this.secure(tls, address);
    else this.follow(connectPlain(address), "connect", (socket) => this.onConnected(socket));
  }

  /** `way`: an address, or a socket that leads to the server. */
  private secure(tls: ConnectionOptions, way: ConnectionOptions): void {
    const { address } = this.options;
    const options = { ...address, ...way, ALPNProtocols: ["h2"], ...serverName(address), ...tls };
    this.follow(connectTls(options), "secureConnect", (socket) => this.onConnected(socket));
  }

  /** Calls `next` at the event that tells that the socket is open. */
  private follow(
    socket: Socket,
    event: "connect" | "tunnel" | "secureConnect",
    next: (socket: Socket, firstBytes?: Buffer) => void,
  ): void {
    this.socket = socket;
    const timer = setTimeout(() => socket.destroy(new Error("i/o timeout")), this.connectTimeoutMs);
    const settle = () => {
      clearTimeout(timer);
      this.socket = undefined;
      socket.removeAllListeners().on("error", () => {});
    };
    socket.once(event, (firstBytes?: Buffer) => {
      settle();
      next(socket, firstBytes);
    });
    socket.once("error", (error) => {
      settle();
      this.onFailure(failureText(error, event === "secureConnect"));
    });
    socket.once("close", () => {
      settle();
      this.onFailure("transport: authentication handshake failed: EOF");
    });
  }

  private onConnected(socket: Socket, firstBytes?: Buffer): void {
    const { keepaliveIntervalMs = 0, keepaliveTimeoutMs = 20_000 } = this.options;
    const link: Link = new SocketLink(
      turns,
      socket,
      {
        keepalive: { keepaliveIntervalMs, keepaliveTimeoutMs, onlyDuringCalls: true },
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
            onRoom: () => this.onRoom(link),
          },
          host,
        ),
    );
    socket.prependListener("error", ({ code }: NodeJS.ErrnoException) => {
      if (!link.connection.ended) link.connection.loss = lossText(code);
    });
    this.link = link;
    link.start(firstBytes);
  }

  private onRoom({ connection }: Link): void {
    if (connection.isReady) {
      this.enter("ready");
      this.pauseMs = FIRST_PAUSE_MS;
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
    for (const call of [...this.waiting]) if (call.isInHurry) call.fail(this.failureStatus);
    // Clients that have lost the same server should not all come back at once.
    const restMs = this.pauseMs * (0.8 + 0.4 * Math.random());
    this.timer = setTimeout(() => {
      this.timer = undefined;
      this.serveWaiting();
    }, restMs);
    this.pauseMs = Math.min(this.pauseMs * 1.6, PAUSE_MS_MAX);
  }
}

const NO_ANSWER: CallStatus = {
  code: Code.Internal,
  text: "cardinality violation: received no response message",
};

/** The name for SNI, which must not be an IP address. */
function serverName(address: ChannelOptions["address"]): { readonly servername?: string } {
  if (!("host" in address)) return { servername: "localhost" };
  return /^[\d.]+$|:/.test(address.host) ? {} : { servername: address.host };
}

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
