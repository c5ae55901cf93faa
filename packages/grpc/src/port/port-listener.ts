/**
 * One listening address, for clients, metrics or other members. It finds out the protocol of each
 * connection and hands the connection over:
 *
 *     accepted ── first byte ──> TLS handshake ── ALPN ──┬─> onHttp2
 *                     │                           none   └─> onHttp1
 *                     └────> first bytes: the preface, or a request line
 *
 * Until then a connection is pending. If there are too many, the oldest one
 * is closed. A connection is handed over paused, without listeners, and with the bytes that were
 * read from it.
 */

import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ConnectionCount, CountedPort } from "./connection-count.ts";
import { protocolOf } from "./first-bytes.ts";
import { HANDSHAKE_TIME, PENDING_CONNECTIONS } from "./limits.ts";
import type { ListeningSocket } from "./listening-socket.ts";
import { type PendingConnection, PendingConnections } from "./pending-connection.ts";

export type TakeOver = (socket: Socket, firstBytes: Buffer | undefined) => void;

/** Receives connections, by protocol. If there is only one handler, it gets all of them. */
export interface PortHandlers {
  readonly onHttp2?: TakeOver;
  readonly onHttp1?: TakeOver;
}

export interface TlsHandshakes {
  /**
   * Starts TLS on `socket`. If the connection is refused it is closed, and `then` is not called.
   */
  begin(socket: Socket, then: (secured: TLSSocket) => void): void;
  /** The client did not begin with a TLS handshake. */
  onPlainText(socket: Socket): void;
}

export interface PortOptions {
  /** Handlers of plain connections. Undefined: they are refused. */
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
  private readonly pending = new PendingConnections(PENDING_CONNECTIONS.value);

  /** `listening` must not have accepted anything yet. */
  constructor(listening: ListeningSocket, options: PortOptions) {
    this.listening = listening;
    this.options = options;
    this.connectionsMax = options.connectionsMax;
    options.count.add(this);
  }

  /** Refuses new connections. Those that were handed over stay open. */
  close(): void {
    this.options.count.remove(this);
    this.listening.close();
    this.pending.close();
  }

  // ---- the count of connections -----------------------------------------------------------------

  rest(): void {
    this.listening.rest();
  }

  wake(): void {
    this.listening.accept((socket) => this.greet(socket));
  }

  // ---- pending connections ----------------------------------------------------------------------

  private greet(socket: Socket): void {
    const { count, plain, tls } = this.options;
    socket.once("close", () => count.onClosed());
    count.onOpened();
    const connection = this.pending.add(socket);
    if (tls === undefined) sort(connection, plain!);
    else this.findTls(connection);
  }

  /** The first byte tells whether a TLS handshake follows. */
  private findTls(connection: PendingConnection): void {
    const { plain } = this.options;
    const tls = this.options.tls!;
    const { socket } = connection;
    connection.setTimeout(HANDSHAKE_TIME.value);
    connection.readFirst(
      ([first]) => first,
      (first, bytes) => {
        socket.unshift(bytes);
        if (first === TLS_HANDSHAKE_RECORD) {
          setImmediate(() => this.beginHandshake(connection));
        } else if (plain !== undefined) sort(connection, plain);
        else {
          tls.handshakes.onPlainText(socket);
          connection.close();
        }
      },
    );
  }

  private beginHandshake(connection: PendingConnection): void {
    if (connection.socket.destroyed) return;
    const tls = this.options.tls!;
    tls.handshakes.begin(connection.socket, (secured) => {
      connection.secure(secured);
      sort(connection, tls);
    });
  }
}

/** Hands over by what ALPN agreed on, or by the first bytes. */
function sort(connection: PendingConnection, { onHttp2, onHttp1 }: PortHandlers): void {
  if (onHttp2 === undefined) return onHttp1!(connection.release(), undefined);
  if (onHttp1 === undefined) return onHttp2(connection.release(), undefined);
  const { alpnProtocol } = connection.socket as Partial<TLSSocket>;
  if (alpnProtocol === "h2") return onHttp2(connection.release(), undefined);
  if (alpnProtocol === "http/1.1") return onHttp1(connection.release(), undefined);
  connection.clearTimeout(); // Pools open connections long before they use them.
  connection.readFirst(protocolOf, (protocol, bytes) => {
    if (protocol === "http2") onHttp2(connection.release(), bytes);
    else if (protocol === "http1") onHttp1(connection.release(), bytes);
    else connection.close();
  });
}
