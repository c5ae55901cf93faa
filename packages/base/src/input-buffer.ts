/**
 * Bytes that have arrived and are not used yet. Lines and chunks are taken from the front.
 *
 * If nothing is waiting, which is nearly always the case, a chunk is used in place. Otherwise it is
 * copied behind the waiting bytes, into a buffer that doubles when full. So a line that arrives
 * byte by byte takes time in proportion to its length. Bytes that were handed out are never
 * overwritten.
 */

const NEWLINE = 0x0a;
const EMPTY = Buffer.alloc(0);
const CAPACITY_BYTES_MIN = 256;

export class InputBuffer {
  private bytes: Buffer = EMPTY;
  private start = 0;
  private end = 0;
  /** There is no newline between `start` and this position. */
  private searched = 0;
  /** `bytes` was allocated here, so there may be capacity after `end`. */
  private owned = false;

  get length(): number {
    return this.end - this.start;
  }

  /** Memory that this makes the process hold. */
  get heldBytes(): number {
    return this.bytes.length;
  }

  append(chunk: Buffer): void {
    if (this.length === 0) {
      this.use(chunk, chunk.length, false);
      return;
    }
    if (!this.owned || this.bytes.length - this.end < chunk.length) this.move(chunk.length);
    chunk.copy(this.bytes, this.end);
    this.end += chunk.length;
  }

  /**
   * Returns a line without its newline, one character a byte. Undefined if there is no newline yet.
   */
  takeLine(): string | undefined {
    // There can be unused capacity after `end`, with arbitrary contents.
    const filled = this.end === this.bytes.length ? this.bytes : this.bytes.subarray(0, this.end);
    const newline = filled.indexOf(NEWLINE, this.searched);
    this.searched = newline < 0 ? this.end : newline + 1;
    if (newline < 0) return undefined;
    const line = this.bytes.latin1Slice(this.start, newline);
    this.skip(newline + 1 - this.start);
    return line;
  }

  /** Returns the next `count` bytes, or fewer if there are not as many. */
  take(count: number): Buffer {
    const end = Math.min(this.start + count, this.end);
    const taken = this.bytes.subarray(this.start, end);
    this.skip(taken.length);
    return taken;
  }

  /** Returns the next `count` bytes, or undefined until all of them are there. */
  takeWhole(count: number): Buffer | undefined {
    return count <= this.length ? this.take(count) : undefined;
  }

  skip(count: number): void {
    this.start += count;
    this.searched = Math.max(this.searched, this.start);
    // An idle connection must not keep its last chunk alive.
    if (this.start === this.end) this.clear();
  }

  /** The byte at an offset from the front, which must exist. */
  at(offset: number): number {
    return this.bytes[this.start + offset]!;
  }

  clear(): void {
    this.use(EMPTY, 0, false);
  }

  private use(bytes: Buffer, end: number, owned: boolean): void {
    this.bytes = bytes;
    this.start = 0;
    this.end = end;
    this.searched = 0;
    this.owned = owned;
  }

  /** Moves the bytes to a buffer with space for `more`. */
  private move(more: number): void {
    const { length } = this;
    const searched = this.searched - this.start;
    const grown = Buffer.allocUnsafe(Math.max(2 * (length + more), CAPACITY_BYTES_MIN));
    this.bytes.copy(grown, 0, this.start, this.end);
    this.use(grown, length, true);
    this.searched = searched;
  }
}
