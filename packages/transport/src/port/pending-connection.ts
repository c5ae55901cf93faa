/**
 * A connection whose protocol is not known yet. It is either dispatched, or closed: when its time
 * is over, when it breaks, or when it is rejected.
 */

import type { Socket } from "node:net";

export class PendingConnection {
  /** The accepted socket, or the TLS socket on top of it. */
  socket: Socket;
  private readonly accepted: Socket;
  private readonly onLeft: () => void;
  private timer: NodeJS.Timeout | undefined;

  /** `onLeft` is called when the connection is dispatched or closed. */
  constructor(accepted: Socket, onLeft: () => void) {
    this.accepted = accepted;
    this.socket = accepted;
    this.onLeft = onLeft;
    accepted.on("error", this.close);
    accepted.on("close", this.forget);
  }

  /** Sets the time that is left from now. */
  setTimeout(milliseconds: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(this.close, milliseconds);
  }

  clearTimeout(): void {
    clearTimeout(this.timer);
  }

  /**
   * Continues with the TLS socket on top of the accepted one, which also reports the errors of that
   * one.
   */
  secure(socket: Socket): void {
    this.socket = socket;
    socket.on("error", this.close);
  }

  /** Reads until `decide` recognises the bytes, which are then taken out of the socket. */
  readFirst<T>(decide: (bytes: Buffer) => T | undefined, then: (decision: T, bytes: Buffer) => void): void {
    const { socket } = this;
    let seen: Buffer = Buffer.alloc(0);
    const onReadable = (): void => {
      const bytes: Buffer | null = socket.read();
      if (bytes === null) return;
      seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes]);
      const decision = decide(seen);
      if (decision === undefined) return;
      socket.off("readable", onReadable);
      socket.off("end", this.close);
      then(decision, seen);
    };
    socket.on("readable", onReadable);
    socket.on("end", this.close);
  }

  /** Hands the socket over. The new owner must handle its errors. */
  release(): Socket {
    this.socket.off("error", this.close);
    this.accepted.off("close", this.forget);
    this.forget();
    return this.socket;
  }

  readonly close = (): void => {
    this.accepted.destroy();
  };

  private readonly forget = (): void => {
    clearTimeout(this.timer);
    this.onLeft();
  };
}
