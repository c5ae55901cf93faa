/**
 * What a hash needs to know of records that no longer exist: the revision, length and CRC-32C of
 * each run of adjacent ones, in 20 bytes. CRC-32C is linear, so a hash over the remaining records can take in these
 * digests at their places, with the same result as if it had read the records.
 */

import { assert, crc32cAppend, crc32cUpdate } from "@etcd-ts/base";
import { recordKeyBytes, TOMBSTONE_KEY_BYTES, writeRecordKey } from "./record-key.ts";

/** Main revision (high and low word), minor, CRC, length. */
const WORDS = 5;
const CHUNK_WORDS = 4096 * WORDS;

const key = new Uint8Array(TOMBSTONE_KEY_BYTES);

/** Digests in order of revisions. They are plain data, so that they can go to another thread. */
export interface RecordDigests {
  readonly chunks: Uint32Array[];
  count: number;
}

/**
 * Adds the digest of a run of records, which must follow all earlier ones. `bytes[start, end)` has
 * the stored value of the first, and then key and value of each other one.
 */
export function addDigest(
  digests: RecordDigests,
  main: number,
  minor: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  const at = (digests.count++ * WORDS) % CHUNK_WORDS;
  if (at === 0) digests.chunks.push(new Uint32Array(CHUNK_WORDS));
  const chunk = digests.chunks.at(-1)!;
  const keyBytes = recordKeyBytes(minor);
  writeRecordKey(key, 0, main, minor);
  chunk[at] = main / 2 ** 32;
  chunk[at + 1] = main;
  chunk[at + 2] = minor;
  chunk[at + 3] = crc32cUpdate(crc32cUpdate(0, key, 0, keyBytes), bytes, start, end);
  chunk[at + 4] = keyBytes + end - start;
}

/** Reads digests in order. */
export class DigestCursor {
  private position = 0;
  /** The revision of the next digest. `main` is Infinity at the end. */
  private main = Number.POSITIVE_INFINITY;
  private minor = 0;

  constructor(private readonly digests: RecordDigests) {
    this.readRevision();
  }

  /** Whether the next digest comes before this record. With Infinity: whether there is one. */
  isBefore(main: number, minor: number): boolean {
    return this.main < main || (this.main === main && this.minor < minor);
  }

  /** Continues the checksum `crc` with the records of the next digest, and moves on. */
  appendTo(crc: number): number {
    assert(this.position < this.digests.count, "a digest is left");
    const word = this.position++ * WORDS;
    const chunk = this.digests.chunks[Math.floor(word / CHUNK_WORDS)]!;
    const at = word % CHUNK_WORDS;
    this.readRevision();
    return crc32cAppend(crc, chunk[at + 3]!, chunk[at + 4]!);
  }

  private readRevision(): void {
    if (this.position === this.digests.count) {
      this.main = Number.POSITIVE_INFINITY;
      this.minor = 0;
      return;
    }
    const word = this.position * WORDS;
    const chunk = this.digests.chunks[Math.floor(word / CHUNK_WORDS)]!;
    const at = word % CHUNK_WORDS;
    this.main = chunk[at]! * 2 ** 32 + chunk[at + 1]!;
    this.minor = chunk[at + 2]!;
  }
}
