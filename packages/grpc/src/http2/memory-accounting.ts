/**
 * Counts every byte that the peer of one connection makes this process hold. Each part reports here
 * when it takes or releases memory, which costs one addition. Once a turn `settle` reports the sum
 * to the process's budget, which may then fail calls of the connection that has held most for
 * longest.
 *
 * A request is usually a view of the chunk in which it arrived, and keeps the whole chunk alive. So
 * chunks are pinned: each counts once, from the first request that needs it to the last.
 */

import { assert, type ByteAccount } from "@etcd-ts/base";

/** Memory of an idle connection: socket, header tables and everything else. */
const CONNECTION_BYTES = 32_768;

interface AccountedStream {
  heldBytes: number;
}

/** A buffer that requests have views of. */
export class Pin {
  /** Number of requests that need the buffer. */
  count = 0;

  constructor(readonly bytes: number) {}
}

export class MemoryAccounting {
  /** Total memory held now. */
  bytes = CONNECTION_BYTES;
  /** The total last reported to the account. */
  private settledBytes = 0;
  /** The part of it that was not counted individually. */
  private besides = 0;
  private pinned: Buffer | undefined = undefined;
  private lastPin = new Pin(0);

  constructor(readonly account: ByteAccount) {}

  hold(stream: AccountedStream, bytes: number): void {
    stream.heldBytes += bytes;
    this.bytes += bytes;
  }

  release(stream: AccountedStream, bytes: number): void {
    stream.heldBytes -= bytes;
    this.bytes -= bytes;
  }

  /** Releases everything that a finished stream held. */
  releaseAll(stream: AccountedStream): void {
    this.bytes -= stream.heldBytes;
    stream.heldBytes = 0;
  }

  /** Pins `buffer`, which a request lies in. */
  pin(buffer: Buffer): Pin {
    if (this.pinned !== buffer) {
      this.pinned = buffer;
      this.lastPin = new Pin(buffer.length);
    }
    const pin = this.lastPin;
    if (pin.count === 0) this.bytes += pin.bytes;
    pin.count++;
    return pin;
  }

  unpin(pin: Pin): void {
    pin.count--;
    if (pin.count === 0) this.bytes -= pin.bytes;
  }

  /**
   * Reports the total to the budget. `besides`: bytes held now that are not counted individually.
   */
  settle(besides: number): void {
    this.besides = besides;
    this.pinned = undefined; // do not keep the buffer alive
    const bytes = this.bytes + besides;
    const more = bytes - this.settledBytes;
    this.settledBytes = bytes;
    if (more > 0) this.account.hold(more);
    else if (more < 0) this.account.release(-more);
  }

  /** What `bytes` was when it was last reported. */
  get reportedBytes(): number {
    return this.settledBytes - this.besides;
  }

  /** Reports at once if less is held. Unlike `settle`, this never makes the budget act. */
  settleReleases(): void {
    if (this.bytes < this.reportedBytes) this.settle(this.besides);
  }

  invariants(streams: Iterable<AccountedStream>): void {
    let bytes = CONNECTION_BYTES;
    for (const stream of streams) bytes += stream.heldBytes;
    assert(bytes <= this.bytes, "what the streams hold is counted; pinned chunks come on top");
  }
}
