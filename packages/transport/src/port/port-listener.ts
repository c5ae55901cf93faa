/**
 * One listening address, for clients, metrics or other members. It finds out the protocol of each
 * connection and hands the connection over:
 *
 *     accepted ── first byte ──> TLS handshake ── ALPN ──┬─> onHttp2
 *                     │                           none   └─> onHttp1
 *                     └────> first bytes: the preface, or a request line
 *
 * Until then a connection is pending. Its handler receives it paused, without listeners, and with
 * the bytes that were read from it.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { PREFACE } from "./http2-preface.ts";
import { HANDSHAKE_TIME } from "./limits.ts";
import type { ListeningSocket } from "./listening-socket.ts";
import { PendingConnection } from "./pending-connection.ts";

export type ConnectionHandler = (socket: Socket, firstBytes: Buffer | undefined) => void;

/** Receives connections, by protocol. If there is only one handler, it gets all of them. */
export interface PortHandlers {
  readonly onHttp2?: ConnectionHandler;
  readonly onHttp1?: ConnectionHandler;
}

export interface TlsHandshakes {
  /**
   * Starts TLS on `socket`. If the connection is rejected it is closed, and `then` is not called.
   * `onHandshake` ends the handshake timeout, which must not cover checks that wait for DNS.
   */
  begin(socket: Socket, then: (secured: TLSSocket) => void, onHandshake: () => void): void;
  /** The client did not begin with a TLS handshake. */
  onPlainText(socket: Socket): void;
}

export interface PortOptions {
  /** Handlers of plain connections. Undefined: they are rejected. */
  readonly plain: PortHandlers | undefined;
  readonly tls: (PortHandlers & { readonly handshakes: TlsHandshakes }) | undefined;
  readonly count: ConnectionCount;
  /** The limit of this port on that count. */
  readonly connectionsMax: number;
}

const TLS_HANDSHAKE_RECORD = 0x16;

export class PortListener implements CountedPort {
  readonly connectionsMax: number;
  private readonly listening: ListeningSocket;
  private readonly options: PortOptions;
  private readonly pending = new Set<PendingConnection>();

  /** `listening` must not have accepted anything yet. */
  constructor(listening: ListeningSocket, options: PortOptions) {
    this.listening = listening;
    this.options = options;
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
    const { count, plain, tls } = this.options;
    socket.once("close", () => count.onClosed());
    count.onOpened();
    const connection: PendingConnection = new PendingConnection(socket, () =>
      this.pending.delete(connection),
    );
    this.pending.add(connection);
    if (tls === undefined) sort(connection, plain!);
    else this.findTls(connection);
  }

  /** The first byte indicates whether a TLS handshake follows. */
  private findTls(connection: PendingConnection): void {
    const { plain } = this.options;
    const tls = this.options.tls!;
    const { socket } = connection;
    if (plain === undefined) connection.setTimeout(HANDSHAKE_TIME.value);
    connection.readFirst(
      ([first]) => first,
      (first, bytes) => {
        socket.unshift(bytes);
        if (first === TLS_HANDSHAKE_RECORD) this.beginHandshake(connection);
        else if (plain !== undefined) sort(connection, plain);
        else {
          tls.handshakes.onPlainText(socket);
          connection.close();
        }
      },
    );
  }

  /**
   * Must not be deferred to an immediate. Node completes the first flight's write in the next check
   * phase, and drops the alert for a client whose answer is read before that.
   */
  private beginHandshake(connection: PendingConnection): void {
    if (connection.socket.destroyed) return;
    const tls = this.options.tls!;
    connection.setTimeout(HANDSHAKE_TIME.value);
    const onSecure = (secured: TLSSocket): void => {
      connection.secure(secured);
      sort(connection, tls);
    };
    tls.handshakes.begin(connection.socket, onSecure, () => connection.clearTimeout());
  }
}

/** Dispatches by what ALPN agreed on, or by the first bytes. */
function sort(connection: PendingConnection, { onHttp2, onHttp1 }: PortHandlers): void {
  if (onHttp2 === undefined) return onHttp1!(connection.release(), undefined);
  if (onHttp1 === undefined) return onHttp2(connection.release(), undefined);
  const { alpnProtocol } = connection.socket as Partial<TLSSocket>;
  if (alpnProtocol === "h2") return onHttp2(connection.release(), undefined);
  if (alpnProtocol === "http/1.1") return onHttp1(connection.release(), undefined);
  connection.readFirst(protocolOf, (protocol, bytes) => {
    if (protocol === "http2") onHttp2(connection.release(), bytes);
    else if (protocol === "http1") onHttp1(connection.release(), bytes);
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
 * Counts the open connections of all ports of the process, since each takes a file descriptor.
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

  onOpened(): void {
    this.open++;
    for (const port of this.accepting) {
      if (this.open < port.connectionsMax) continue;
      this.accepting.delete(port);
      this.paused.add(port);
      port.pause();
    }
  }

  onClosed(): void {
    this.open--;
    if (this.paused.size > 0) this.resumePorts();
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
