/**
 * Collects a request's body up to a limit, and counts it for its connection. Chunks are joined when
 * they arrive, so a body that arrives byte by byte needs no more memory than any other.
 */

import { type ByteAccount, InputBuffer } from "@etcd-ts/base";
import type { BodyListener, BodyReceiver } from "./exchange.ts";

export class BodyCollector implements BodyListener {
  private readonly account: ByteAccount;
  private readonly bytesMax: number;
  private readonly bytes = new InputBuffer();
  private countedBytes = 0;
  /** Undefined after it has been called. Later data is read and dropped. */
  private receiver: BodyReceiver | undefined;

  /**
   * `then` gets the whole body when it is complete, or undefined as soon as it is longer than
   * `bytesMax`.
   */
  constructor(account: ByteAccount, bytesMax: number, then: BodyReceiver) {
    this.account = account;
    this.bytesMax = bytesMax;
    this.receiver = then;
  }

  onData(bytes: Buffer): void {
    if (this.receiver === undefined) return;
    this.bytes.append(bytes);
    if (this.bytes.length > this.bytesMax) return this.finish(undefined);
    this.account.hold(this.bytes.heldBytes - this.countedBytes);
    this.countedBytes = this.bytes.heldBytes;
  }

  onEnd(): void {
    this.finish(this.bytes.take(this.bytes.length));
  }

  onBroken(reason: string): void {
    this.finish(this.bytes.take(this.bytes.length), reason);
  }

  /** Called when the body is no longer needed. */
  drop(): void {
    this.receiver = undefined;
    this.bytes.clear();
    this.account.release(this.countedBytes);
    this.countedBytes = 0;
  }

  private finish(body: Buffer | undefined, broken?: string): void {
    const { receiver } = this;
    this.drop();
    receiver?.(body, broken);
  }
}
