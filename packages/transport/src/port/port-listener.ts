/**
 * One listening address, for clients, metrics or other members. It finds out the protocol of each
 * connection and hands the connection over:
 *
 *     accepted ── first byte ──> TLS handshake ── ALPN ──┬─> onHttp2
 *                     │                           none   └─> onHttp1
 *                     └────> first bytes: the preface, or a request line
 *
 * Until then a connection is pending. Its handler receives it paused, without listeners, and with
 * the bytes that were read from it. Its input passes an `InputGate` until the client has shown a
 * trusted certificate, or until the handler opens the gate.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { GateQueue } from "./gate-queue.ts";
import { PREFACE } from "./http2-preface.ts";
import { type GateOptions, InputGate } from "./input-gate.ts";
import { ANONYMOUS_CONNECTIONS, HANDSHAKE_TIMEOUT_MS } from "./limits.ts";
import type { ListeningSocket } from "./listening-socket.ts";
import { PendingConnection } from "./pending-connection.ts";

export type ConnectionHandler = (socket: Socket, firstBytes: Buffer | undefined, gate: InputGate) => void;

/** Receives connections, by protocol. If there is only one handler, it gets all of them. */
export interface PortHandlers {
  readonly onHttp2?: ConnectionHandler;
  readonly onHttp1?: ConnectionHandler;
}

export interface TlsHandshakes {
  /**
   * Starts TLS on `socket`. If the connection is rejected it is closed, and `then` is not called.
   * `onHandshake` ends the handshake timeout, which must not cover checks that wait for DNS.
   * `wire` counts the encrypted input. Returns the TLS socket.
   */
  begin(
    socket: Socket,
    then: (secured: TLSSocket) => void,
    onHandshake: () => void,
    wire: Pick<Socket, "bytesRead">,
  ): TLSSocket;
  /** The client did not begin with a TLS handshake. */
  onPlainText(socket: Socket): void;
}

export interface PortOptions extends Omit<GateOptions, "queue"> {
  /** Handlers of plain connections. Undefined: they are rejected. */
  readonly plain: PortHandlers | undefined;
  readonly tls: (PortHandlers & { readonly handshakes: TlsHandshakes }) | undefined;
  readonly count: ConnectionCount;
  /** The port pauses when `count` reaches this limit. */
  readonly connectionsMax: number;
}

const TLS_HANDSHAKE_RECORD = 0x16;
/**
 * This many anonymous connections are spared when a port is full. Otherwise every new connection
 * would be evicted, and none could use the last descriptors.
 */
const ANONYMOUS_SPARED = 16;

export class PortListener implements CountedPort {
  readonly connectionsMax: number;
  private readonly gates: GateOptions;
  private readonly pending = new Set<PendingConnection>();

  /** `listening` must not have accepted anything yet. */
  constructor(
    private readonly listening: ListeningSocket,
    private readonly options: PortOptions,
  ) {
    this.gates = { ...options, queue: new GateQueue() };
    this.connectionsMax = options.connectionsMax;
    options.count.add(this);
  }

  /** Rejects new connections. Those that were dispatched stay open. */
  close(): void {
    this.options.count.remove(this);
    this.listening.close();
    for (const connection of this.pending) connection.close();
  }

  // ---- the count of connections -----------------------------------------------------------------

  pause(): void {
    this.listening.pause();
  }

  resume(): void {
    this.listening.accept((socket) => this.greet(socket));
  }

  // ---- pending connections ----------------------------------------------------------------------

  private greet(socket: Socket): void {
    const { count, budget, plain, tls } = this.options;
    const gate = this.maybeGate(socket);
    if (gate === undefined) return void socket.destroy();
    count.track(socket);
    count.track(gate.reader);
    const anonymousMax = count.isFull ? ANONYMOUS_SPARED : ANONYMOUS_CONNECTIONS;
    if (budget.anonymous.size > anonymousMax) budget.evictSomeAnonymous();
    if (socket.destroyed) return;
    const connection: PendingConnection = new PendingConnection(socket, gate, () =>
      this.pending.delete(connection),
    );
    this.pending.add(connection);
    if (tls === undefined) sort(connection, plain!);
    else this.findTls(connection);
  }

  /** Undefined if there is no file descriptor for it. */
  private maybeGate(socket: Socket): InputGate | undefined {
    try {
      return new InputGate(socket, this.gates);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "EMFILE") throw error;
      return undefined;
    }
  }

  /** The first byte indicates whether a TLS handshake follows. */
  private findTls(connection: PendingConnection): void {
    const { plain } = this.options;
    const tls = this.options.tls!;
    const { socket } = connection;
    if (plain === undefined) connection.setTimeout(HANDSHAKE_TIMEOUT_MS);
    connection.readFirst(
      undefined,
      ([first]) => first,
      (first, bytes) => {
        if (first === TLS_HANDSHAKE_RECORD) this.beginHandshake(connection, bytes);
        else if (plain !== undefined) sort(connection, plain, bytes);
        else {
          tls.handshakes.onPlainText(socket);
          connection.close();
        }
      },
    );
  }

  private beginHandshake(connection: PendingConnection, firstBytes: Buffer): void {
    const { socket, gate } = connection;
    const tls = this.options.tls!;
    connection.setTimeout(HANDSHAKE_TIMEOUT_MS);
    const onSecure = (secured: TLSSocket): void => {
      connection.secure(secured);
      if (secured.authorized) gate.open();
      sort(connection, tls);
    };
    const secured = tls.handshakes.begin(socket, onSecure, () => connection.clearTimeout(), gate);
    gate.beginHandshake(secured, firstBytes);
  }
}

/** Dispatches by what ALPN agreed on, or by the first bytes. */
function sort(connection: PendingConnection, { onHttp2, onHttp1 }: PortHandlers, firstBytes?: Buffer): void {
  const dispatch = (handler: ConnectionHandler, bytes = firstBytes) =>
    handler(connection.release(), bytes, connection.gate);
  if (onHttp2 === undefined) return dispatch(onHttp1!);
  if (onHttp1 === undefined) return dispatch(onHttp2);
  const { alpnProtocol } = connection.socket as Partial<TLSSocket>;
  if (alpnProtocol === "h2") return dispatch(onHttp2);
  if (alpnProtocol === "http/1.1") return dispatch(onHttp1);
  connection.readFirst(firstBytes, protocolOf, (protocol, bytes) => {
    if (protocol === "http2") dispatch(onHttp2, bytes);
    else if (protocol === "http1") dispatch(onHttp1, bytes);
    else connection.close();
  });
}

// Detects the protocol of a plain connection by its first bytes: HTTP/2 opens with its preface,
// HTTP/1 with a request line. Anything else is cut off without a response as soon as it is
// recognised.

export type Protocol = "http2" | "http1" | "neither";

const SPACE = 0x20;
const REQUEST_LINE_BYTES_MAX = 4096;
/** The HTTP/1 server validates method and target, since it can respond. */
const REQUEST_LINE = /^[^ ]* [^ ]* HTTP\/1\.[0-9]\r?$/;

/** Undefined if more bytes are needed. */
export function protocolOf(bytes: Buffer): Protocol | undefined {
  const compared = Math.min(bytes.length, PREFACE.length);
  if (PREFACE.compare(bytes, 0, compared, 0, compared) === 0) {
    return compared === PREFACE.length ? "http2" : undefined;
  }
  const lineEnd = bytes.subarray(0, REQUEST_LINE_BYTES_MAX).indexOf(0x0a);
  if (lineEnd >= 0) return REQUEST_LINE.test(bytes.latin1Slice(0, lineEnd)) ? "http1" : "neither";
  if (bytes.length >= REQUEST_LINE_BYTES_MAX || bytes[0]! < SPACE) return "neither";
  return undefined;
}

export interface CountedPort {
  readonly connectionsMax: number;
  /** Stops accepting connections. */
  pause(): void;
  /** Accepts connections again. */
  resume(): void;
}

/**
 * Counts the open sockets of all ports of the process, since each takes a file descriptor.
 * Every port has its own limit on that count. At its limit a port pauses until a connection closes,
 * so a port with a higher limit is served when others are full.
 */
export class ConnectionCount {
  open = 0;
  private readonly accepting = new Set<CountedPort>();
  private readonly paused = new Set<CountedPort>();

  add(port: CountedPort): void {
    this.paused.add(port);
    this.resumePorts();
  }

  remove(port: CountedPort): void {
    this.accepting.delete(port);
    this.paused.delete(port);
  }

  /** Whether a port is at its limit. */
  get isFull(): boolean {
    return this.paused.size > 0;
  }

  /** Counts `socket` until it closes. */
  track(socket: Socket): void {
    socket.once("close", () => this.onClosed());
    this.open++;
    for (const port of this.accepting) {
      if (this.open < port.connectionsMax) continue;
      this.accepting.delete(port);
      this.paused.add(port);
      port.pause();
    }
  }

  private onClosed(): void {
    this.open--;
    if (this.isFull) this.resumePorts();
  }

  private resumePorts(): void {
    for (const port of this.paused) {
      if (this.open >= port.connectionsMax) continue;
      this.paused.delete(port);
      this.accepting.add(port);
      port.resume();
    }
  }
}
