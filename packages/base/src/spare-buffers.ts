/**
 * Large buffers that wait to be used again. A new mebibyte costs half a millisecond of page faults,
 * and a few dozen of them cause a full garbage collection.
 *
 * The pool is held weakly, so a collection after a burst frees it.
 */

export class SpareBuffers<T extends { readonly byteLength: number }> {
  private pool: WeakRef<{ readonly buffers: T[]; bytes: number }> | undefined;

  constructor(private readonly bytesMax: number) {}

  /** Returns a buffer of exactly this size, with arbitrary contents, if there is one. */
  take(byteLength: number): T | undefined {
    const pool = this.pool?.deref();
    const at = pool?.buffers.findLastIndex((buffer) => buffer.byteLength === byteLength) ?? -1;
    if (pool === undefined || at < 0) return undefined;
    pool.bytes -= byteLength;
    return pool.buffers.splice(at, 1)[0];
  }

  /** Takes a buffer that nobody uses any more. Beyond the limit, the oldest are dropped. */
  give(buffer: T): void {
    let pool = this.pool?.deref();
    if (pool === undefined) {
      pool = { buffers: [], bytes: 0 };
      this.pool = new WeakRef(pool);
    }
    pool.buffers.push(buffer);
    pool.bytes += buffer.byteLength;
    while (pool.bytes > this.bytesMax) pool.bytes -= pool.buffers.shift()!.byteLength;
  }
}
