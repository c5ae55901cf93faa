/**
 * A length-prefixed message that does not lie whole in one DATA frame. The buffer grows with the
 * bytes that have arrived, so a client that announces much and sends little costs little.
 *
 *     flag (1: compressed) | length (4, big endian) | body
 */

import { readUint32 } from "../http2/frame.ts";

export const MESSAGE_PREFIX_BYTES = 5;
/** The prefix has 32 bits for the length of a message. */
export const MESSAGE_BYTES_MAX = 2 ** 32 - 1;
const FIRST_BODY_BYTES = 4096;
/** The buffer is less than this many times as long as the bytes that have arrived. */
const GROWTH = 4;

export class MessageAssembly {
  flag = 0;
  /** Length of the body; -1 until the prefix is complete. */
  bodyLength = -1;
  /** Bytes of the body that have arrived. */
  received = 0;
  body: Buffer = Buffer.alloc(0);
  private readonly prefix = new Uint8Array(MESSAGE_PREFIX_BYTES);
  private prefixLength = 0;

  /** No byte of the body has arrived, and perhaps not even the whole prefix. */
  get beforeBody(): boolean {
    return this.bodyLength < 0;
  }

  get complete(): boolean {
    return this.received === this.bodyLength;
  }

  get missing(): number {
    return this.bodyLength - this.received;
  }

  /** Reads the prefix as far as it is there. Returns the position behind. */
  takePrefix(bytes: Buffer, position: number, end: number): number {
    while (this.prefixLength < MESSAGE_PREFIX_BYTES && position < end) {
      this.prefix[this.prefixLength++] = bytes[position++]!;
    }
    if (this.prefixLength === MESSAGE_PREFIX_BYTES) {
      this.flag = this.prefix[0]!;
      this.bodyLength = readUint32(this.prefix, 1);
    }
    return position;
  }

  /** Reads what belongs to the body. Returns the position behind. */
  takeBody(bytes: Buffer, position: number, end: number): number {
    const count = Math.min(end - position, this.missing);
    if (this.received + count > this.body.length) this.grow(this.received + count);
    bytes.copy(this.body, this.received, position, position + count);
    this.received += count;
    return position + count;
  }

  private grow(needed: number): void {
    // Sizes are derived from the final length, so that all steps copy a third of the body at most.
    let size = this.bodyLength;
    while (size > FIRST_BODY_BYTES && size >= GROWTH * needed) size = Math.ceil(size / GROWTH);
    const larger = Buffer.allocUnsafeSlow(size);
    this.body.copy(larger, 0, 0, this.received);
    this.body = larger;
  }
}
