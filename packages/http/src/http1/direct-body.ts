/**
 * The endless chunked body of a response, written straight to its socket. It is for a handler that
 * batches its output itself: a write costs no tick, no callback and no visit of the connection.
 *
 * The connection's account learns of queued bytes at each write and at each look at the queue.
 */

import type { Socket } from "node:net";
import type { ByteAccount } from "@etcd-ts/base";
import { encodeChunk } from "./response-head.ts";

export class DirectBody {
  private countedBytes = 0;

  /**
   * Treats a half-close as a disconnect. Otherwise only a later write would reveal that the client
   * has left.
   */
  constructor(
    private readonly socket: Socket,
    private readonly account: ByteAccount,
  ) {
    socket.once("end", () => socket.destroy());
  }

  /** Bytes that were written but are still in this process. */
  get queuedBytes(): number {
    this.count(this.socket.writableLength);
    return this.countedBytes;
  }

  /** `bytes` must not be empty. */
  write(bytes: Uint8Array): void {
    const { socket } = this;
    if (!socket.writable) return;
    const parts = encodeChunk(bytes);
    if (parts.length > 1) socket.cork();
    for (const part of parts) socket.write(part);
    if (parts.length > 1) socket.uncork();
    this.count(socket.writableLength);
  }

  private count(bytes: number): void {
    if (bytes > this.countedBytes) this.account.hold(bytes - this.countedBytes);
    else if (bytes < this.countedBytes) this.account.release(this.countedBytes - bytes);
    this.countedBytes = bytes;
  }
}
