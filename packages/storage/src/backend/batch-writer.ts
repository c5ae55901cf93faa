/**
 * Packs the operations of a batch for the commit thread into chunks of shared memory. Each chunk
 * has the format of `bbolt/operation-batch.ts`: keys and values back to back from the front, then a
 * table that describes them.
 *
 * The loop writes an operation once. The overlay reads it in place, and the commit thread applies
 * it from there. Sharing is cheaper for the loop than posting copies: 10,000 puts of 300 bytes are
 * posted in 0.08 ms instead of 0.9. Chunks are reused, since the first use of a new mebibyte costs
 * a millisecond of page faults.
 */

import { assert, SpareBuffers } from "@etcd-ts/base";
import { OPERATION_DELETE, OPERATION_PUT } from "../bbolt/operation-batch.ts";

// The layout of the table that OperationReader reads.
const ENTRY_BYTES = 8;
const FOOTER_BYTES = 8;

/** A place is chunk << CHUNK_BITS | offset, in 32 bits. */
const CHUNK_BITS = 20;
export const CHUNK_BYTES = 1 << CHUNK_BITS;
const CHUNKS_MAX = 2 ** (32 - CHUNK_BITS);
const TABLE_ENTRIES_MIN = 1024;

/** Unused chunks, shared by all writers of the thread. */
const spareChunks = new SpareBuffers<Uint8Array>(64 * CHUNK_BYTES);

export class BatchWriter {
  /** The chunk with the operation that was reserved last, and where its key begins. */
  bytes: Uint8Array;
  at = 0;
  private dataEnd = 0;
  /**
   * The table of the open chunk, with two words an operation. It is copied into the chunk when that
   * is full.
   */
  private table = new Uint32Array(2 * TABLE_ENTRIES_MIN);
  private count = 0;
  private readonly chunks: Uint8Array[];
  /** Finished chunks, cut to the used length. */
  private finished: Uint8Array[] = [];

  constructor() {
    this.bytes = newChunk(CHUNK_BYTES);
    this.chunks = [this.bytes];
  }

  /**
   * Reserves space for an operation. The caller writes key and value to `bytes` from `at` on.
   * Returns the operation's place.
   */
  reserve(bucket: number, isDelete: boolean, keyBytes: number, valueBytes: number): number {
    if (!this.fits(keyBytes + valueBytes)) this.nextChunk(keyBytes + valueBytes);
    const at = this.dataEnd;
    const entry = 2 * this.count++;
    if (entry === this.table.length) this.growTable();
    const kind = isDelete ? OPERATION_DELETE : OPERATION_PUT;
    this.table[entry] = (bucket | (kind << 8) | (keyBytes << 16)) >>> 0;
    this.table[entry + 1] = valueBytes;
    this.at = at;
    this.dataEnd = at + keyBytes + valueBytes;
    return (((this.chunks.length - 1) << CHUNK_BITS) | at) >>> 0;
  }

  chunkAt(place: number): Uint8Array {
    return this.chunks[place >>> CHUNK_BITS]!;
  }

  /** Ends the batch. Returns the chunks for the commit thread. */
  finish(): readonly Uint8Array[] {
    if (this.count > 0) this.finishChunk();
    return this.finished;
  }

  /** Starts a new batch and releases the chunks, which nobody may read any more. */
  clear(): void {
    for (const chunk of this.chunks.splice(1)) spareChunks.give(chunk);
    this.bytes = this.chunks[0]!;
    this.finished = [];
    this.at = 0;
    this.dataEnd = 0;
    this.count = 0;
  }

  private fits(bytes: number): boolean {
    return usedBytes(this.dataEnd + bytes, this.count + 1) <= this.bytes.length;
  }

  /** An operation that is too large for a usual chunk gets a chunk of its own. */
  private nextChunk(bytesMin: number): void {
    assert(this.chunks.length < CHUNKS_MAX, "a batch has too many chunks");
    if (this.count > 0) this.finishChunk();
    this.bytes = newChunk(Math.max(usedBytes(bytesMin, 1), CHUNK_BYTES));
    this.chunks.push(this.bytes);
  }

  private finishChunk(): void {
    const tableAt = (this.dataEnd + 3) & ~3;
    const words = new Uint32Array(this.bytes.buffer, tableAt, 2 * this.count + 2);
    words.set(this.table.subarray(0, 2 * this.count));
    words[2 * this.count] = this.count;
    words[2 * this.count + 1] = this.dataEnd;
    this.finished.push(this.bytes.subarray(0, usedBytes(this.dataEnd, this.count)));
    this.dataEnd = 0;
    this.count = 0;
  }

  private growTable(): void {
    const grown = new Uint32Array(2 * this.table.length);
    grown.set(this.table);
    this.table = grown;
  }
}

function newChunk(bytes: number): Uint8Array {
  return spareChunks.take(bytes) ?? new Uint8Array(new SharedArrayBuffer(bytes));
}

/** Offset of the operation's key in its chunk. */
export function placeOffset(place: number): number {
  return place & (CHUNK_BYTES - 1);
}

/** Size of a chunk with this much data and this many operations. */
function usedBytes(dataBytes: number, count: number): number {
  return ((dataBytes + 3) & ~3) + count * ENTRY_BYTES + FOOTER_BYTES;
}
