/**
 * A bounded pool of connections to one server, for protocols with one request per connection at a
 * time. Callers are served in order by whichever connection is free first. Few connections are
 * dialed at once, so a burst of requests does not become a burst of TLS handshakes.
 *
 * The queue holds only callers that are still waiting; they bound it with their signals.
 */

import type { Socket } from "node:net";

const DIALS_MAX = 16;

export interface PoolOptions {
  readonly connectionsMax: number;
  /** An unused connection is closed after this time. */
  readonly idleTimeoutMs: number;
  dial(): Promise<Socket>;
  /** Called when no connection, dial or caller is left. */
  onEmpty(): void;
}

type Waiter = (result: Socket | Error) => void;

export class ConnectionPool {
  private readonly open = new Set<Socket>();
  /** The most recently used one is last, and is reused first, so that the others can expire. */
  private idle: Socket[] = [];
  private readonly waiters = new Set<Waiter>();
  private dials = 0;
  private isClosed = false;

  constructor(private readonly options: PoolOptions) {}

  /**
   * The caller must release or destroy the socket. Rejects with the error of a failed dial, or with
   * the signal's reason, which must be an `Error`.
   */
  acquire(signal: AbortSignal): Promise<Socket> {
    return new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const onAbort = () => waiter(signal.reason);
      const waiter: Waiter = (result) => {
        this.waiters.delete(waiter);
        signal.removeEventListener("abort", onAbort);
        if (result instanceof Error) reject(result);
        else resolve(result);
      };
      signal.addEventListener("abort", onAbort);
      this.waiters.add(waiter);
      this.dispatch();
    });
  }

  release(socket: Socket): void {
    this.idle.push(socket.setTimeout(this.options.idleTimeoutMs));
    this.dispatch();
  }

  /** Destroys all connections, including those in use, and rejects all callers. */
  close(): void {
    this.isClosed = true;
    this.dispatch();
  }

  private dispatch(): void {
    const { waiters, open, options } = this;
    if (this.isClosed) {
      for (const socket of open) socket.destroy();
      for (const waiter of waiters) waiter(new Error("operation was canceled"));
    }
    while (waiters.size > 0 && this.idle.length > 0) {
      const socket = this.idle.pop()!;
      if (socket.writable && socket.readable) waiters.values().next().value!(socket.setTimeout(0));
      else socket.destroy();
    }
    while (this.dials < Math.min(waiters.size, DIALS_MAX, options.connectionsMax - open.size)) {
      this.dials++;
      options.dial().then(
        (socket) => this.onConnected(socket),
        (error) => this.onDialFailed(error),
      );
    }
    if (open.size + this.dials === 0) options.onEmpty();
  }

  private onConnected(socket: Socket): void {
    this.dials--;
    this.open.add(socket);
    socket.on("timeout", () => socket.destroy());
    socket.once("close", () => {
      this.open.delete(socket);
      this.idle = this.idle.filter((other) => other !== socket);
      this.dispatch();
    });
    this.release(socket);
  }

  /** Fails every caller, so that each can fail over now instead of waiting for its own dial. */
  private onDialFailed(error: Error): void {
    this.dials--;
    for (const waiter of this.waiters) waiter(error);
    this.dispatch();
  }
}
