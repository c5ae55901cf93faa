/**
 * What one turn writes to the log: entries, then a hard state, then perhaps a snapshot record, in
 * the order in which they are added. Everything is encoded at once into one flat buffer, so passing
 * it to another thread costs nothing per entry.
 *
 *     batch  = { record }
 *     record = type (1 byte)  length (u32 LE)  data
 *
 * The log itself adds frames and checksums, because a record's checksum depends on all records
 * before it, and its size on its checksum.
 *
 * Consecutive batches in a buffer form one batch. That is how they are joined while the disk is
 * busy. The buffer comes from a supply, which can provide shared memory for another thread. It
 * doubles when it is full.
 */

import { assert } from "@etcd-ts/base";
import {
  type Entry,
  type HardState,
  isEmptyHardState,
  sizeOfEntry,
  sizeOfHardState,
  writeEntry,
  writeHardState,
} from "@etcd-ts/proto";
import { RecordType } from "./record.ts";
import { encodeWalSnapshot, type WalSnapshot } from "./walpb.ts";

export const BATCH_RECORD_HEADER_BYTES = 5;
const FIRST_SIZE_BYTES = 65_536;

export interface BufferSupply {
  take(sizeMin: number): Uint8Array;
  /** Called when the batch has outgrown a buffer. */
  giveBack(buffer: Uint8Array): void;
}

const PLAIN_BUFFERS: BufferSupply = {
  take: (sizeMin) => new Uint8Array(sizeMin),
  giveBack: () => {},
};

export class WalBatch {
  bytes: Uint8Array;
  length = 0;

  constructor(private readonly supply: BufferSupply = PLAIN_BUFFERS) {
    this.bytes = supply.take(FIRST_SIZE_BYTES);
  }

  isEmpty(): boolean {
    return this.length === 0;
  }

  addEntry(entry: Entry): void {
    const size = sizeOfEntry(entry);
    const position = this.beginRecord(RecordType.Entry, size);
    writeEntry(entry, this.bytes, position);
  }

  addEntries(entries: readonly Entry[]): void {
    for (let i = 0; i < entries.length; i++) this.addEntry(entries[i]!);
  }

  /** An empty state is not written. */
  addHardState(state: HardState): void {
    if (isEmptyHardState(state)) return;
    const position = this.beginRecord(RecordType.State, sizeOfHardState(state));
    writeHardState(state, this.bytes, position);
  }

  /**
   * Before this record, the log must hold a hard state whose `commit` is at or past the snapshot's
   * index.
   */
  addSnapshot(snapshot: WalSnapshot): void {
    assert(
      snapshot.index === 0 || snapshot.confState !== undefined,
      "a snapshot record names its conf state",
    );
    const data = encodeWalSnapshot(snapshot);
    this.bytes.set(data, this.beginRecord(RecordType.Snapshot, data.length));
  }

  /** Returns the buffer with its contents. The batch continues, empty, in another one. */
  detach(): Uint8Array {
    const { bytes } = this;
    this.bytes = this.supply.take(FIRST_SIZE_BYTES);
    this.length = 0;
    return bytes;
  }

  clear(): void {
    this.length = 0;
  }

  private beginRecord(type: RecordType, size: number): number {
    const start = this.length;
    const end = start + BATCH_RECORD_HEADER_BYTES + size;
    if (end > this.bytes.length) this.grow(end);
    const { bytes } = this;
    bytes[start] = type;
    bytes[start + 1] = size & 0xff;
    bytes[start + 2] = (size >>> 8) & 0xff;
    bytes[start + 3] = (size >>> 16) & 0xff;
    bytes[start + 4] = size >>> 24;
    this.length = end;
    return start + BATCH_RECORD_HEADER_BYTES;
  }

  private grow(sizeMin: number): void {
    const narrow = this.bytes;
    this.bytes = this.supply.take(Math.max(sizeMin, narrow.length * 2));
    this.bytes.set(narrow.subarray(0, this.length));
    this.supply.giveBack(narrow);
  }
}
