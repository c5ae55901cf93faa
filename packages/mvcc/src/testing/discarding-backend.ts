/**
 * A database that stores almost nothing, to measure what runs on top of it. It remembers a record
 * only until its place in a ring is overwritten.
 */

import { MISS, type Miss, type ScanResult } from "@etcd-ts/storage";
import { keyValueSize, writeKeyValue } from "../records/key-value.ts";
import { UncommittedBackend } from "./uncommitted-backend.ts";

const RING_BYTES = 1 << 20;
const KEY = new Uint8Array(31);

export class DiscardingBackend extends UncommittedBackend {
  /** The value of every record. Undefined: no record can be read. */
  stored: Uint8Array | undefined;
  private readonly ring = Buffer.alloc(2 * RING_BYTES);
  private at = 0;

  put(): void {
    this.pendingOperations++;
  }

  delete(): void {
    this.pendingOperations++;
  }

  putRecord(
    _main: number,
    _sub: number,
    _tombstone: boolean,
    source: Uint8Array,
    start: number,
    end: number,
  ): void {
    this.ring.set(source.subarray(start, end), this.at);
    this.at = (this.at + end - start) % RING_BYTES;
    this.pendingOperations++;
  }

  deleteRecord(): void {
    this.pendingOperations++;
  }

  get(): Uint8Array | undefined | Miss {
    return undefined;
  }

  record(main: number): Uint8Array | undefined | Miss {
    if (this.stored === undefined) return MISS;
    const kv = new Uint8Array(keyValueSize(KEY.length, main, main, 1, this.stored.length, 0n));
    writeKeyValue(kv, 0, KEY, main, main, 1, this.stored, 0n);
    return kv;
  }

  scan(): ScanResult {
    return { done: true };
  }

  scanRecords(): Miss | undefined {
    return undefined;
  }
}
