/**
 * Serves HTTP/1.x on sockets that the caller has accepted. It does not listen, and knows nothing
 * about certificates.
 *
 *     const server = new Http1Server({ budget }, (request) => request.respond(200, [], "hello\n"));
 *     createServer((socket) => server.accept(socket)).listen(8080);
 */

import type { Socket } from "node:net";
import { type ByteBudget, StepRunner } from "@etcd-ts/base";
import type { InputGate } from "@etcd-ts/transport";
import { Connection, type ConnectionOwner } from "./connection.ts";
import type { ServedRequest } from "./served-request.ts";

export interface Http1ServerOptions {
  /** Counts the memory of all connections. */
  readonly budget: ByteBudget;
  /**
   * A connection without any traffic for this long is cut off, even during a request, unless it
   * waits for its handler to respond or to take more of the body. 0: never.
   */
  readonly idleTimeoutMs?: number;
  /**
   * Receives exceptions that a client's request caused, here or in a handler. Only that client
   * loses its connection. Without this function they are thrown on.
   */
  readonly onUnexpected?: ((error: unknown) => void) | undefined;
}

export type RequestHandler = (request: ServedRequest) => void;

export class Http1Server implements ConnectionOwner {
  readonly budget: ByteBudget;
  readonly onRequest: RequestHandler;
  readonly onUnexpected: ((error: unknown) => void) | undefined;
  readonly scheduler = new StepRunner();
  isDraining = false;
  private readonly idleTimeoutMs: number;
  private readonly connections = new Set<Connection>();
  /** Sockets that have changed their protocol. */
  private readonly takenOver = new Set<Socket>();
  private onEmpty: () => void = () => {};

  constructor(options: Http1ServerOptions, onRequest: RequestHandler) {
    this.budget = options.budget;
    this.idleTimeoutMs = options.idleTimeoutMs ?? 0;
    this.onRequest = onRequest;
    this.onUnexpected = options.onUnexpected;
  }

  get connectionCount(): number {
    return this.connections.size;
  }

  /** The socket must be paused. `firstBytes` were already read from it. */
  accept(socket: Socket, firstBytes?: Buffer, gate?: InputGate): void {
    if (this.isDraining || socket.destroyed) {
      socket.destroy();
      return;
    }
    const connection = new Connection(socket, this, gate);
    if (this.idleTimeoutMs > 0)
      socket.setTimeout(this.idleTimeoutMs).on("timeout", () => {
        if (connection.waitsForServer) socket.setTimeout(this.idleTimeoutMs);
        else socket.destroy();
      });
    this.connections.add(connection);
    connection.open(firstBytes);
  }

  /**
   * Ends idle connections at once and busy ones after their response. Resolves when all are gone,
   * but does not wait for sockets that were taken over.
   */
  drain(): Promise<void> {
    this.isDraining = true;
    for (const connection of this.connections) connection.drain();
    return new Promise((resolve) => {
      this.onEmpty = resolve;
      if (this.connections.size === 0) resolve();
    });
  }

  /** Whether a request is being served whose response will end by itself. */
  get awaitsResponses(): boolean {
    for (const connection of this.connections) if (connection.awaitsResponse) return true;
    return false;
  }

  /** Cuts off all remaining sockets, including those that were taken over. */
  closeAll(): void {
    this.isDraining = true;
    for (const { socket } of this.connections) socket.destroy();
    for (const socket of this.takenOver) socket.destroy();
  }

  // ---- called by a connection -------------------------------------------------------------------

  onLeft(connection: Connection): void {
    const { socket } = connection;
    this.connections.delete(connection);
    if (!socket.destroyed) {
      socket.setTimeout(0);
      this.takenOver.add(socket);
      socket.on("close", () => this.takenOver.delete(socket));
    }
    if (this.connections.size === 0) this.onEmpty();
  }
}
