/**
 * A connection whose protocol is not known yet. It is either dispatched, or closed: when its time
 * is over, when it breaks, or when it is rejected.
 */

import type { Socket } from "node:net";
import type { InputGate } from "./input-gate.ts";

export class PendingConnection {
  /** The accepted socket, or the TLS socket on top of it. */
  socket: Socket;
  private timer: NodeJS.Timeout | undefined;

  /** `onLeft` is called when the connection is dispatched or closed. */
  constructor(
    private readonly accepted: Socket,
    readonly gate: InputGate,
    private readonly onLeft: () => void,
  ) {
    this.socket = accepted;
    accepted.on("error", this.close);
    accepted.on("close", this.forget);
  }

  /** Sets the time that is left from now. A client that waits for the server gets it again. */
  setTimeout(milliseconds: number): void {
    clearTimeout(this.timer);
    this.timer = setTimeout(
      () => (this.gate.isWaiting ? this.setTimeout(milliseconds) : this.close()),
      milliseconds,
    );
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

  /** Reads on from `firstBytes` until `decide` recognises the bytes, and pauses the socket. */
  readFirst<T>(
    firstBytes: Buffer | undefined,
    decide: (bytes: Buffer) => T | undefined,
    then: (decision: T, bytes: Buffer) => void,
  ): void {
    const { socket } = this;
    let seen: Buffer = Buffer.alloc(0);
    const onData = (bytes: Buffer): void => {
      seen = seen.length === 0 ? bytes : Buffer.concat([seen, bytes]);
      const decision = decide(seen);
      if (decision === undefined) return;
      socket.off("data", onData).off("end", this.close).pause();
      then(decision, seen);
    };
    socket.on("data", onData).on("end", this.close).resume();
    if (firstBytes !== undefined) onData(firstBytes);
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
