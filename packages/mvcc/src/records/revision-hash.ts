/**
 * The hash that members compare (`HashKV`): CRC-32C over the name of bucket `key`, then over key
 * and stored value of each record at or below a revision, in order. Permanent: upstream's
 * members compute the same (`formats.md`).
 *
 * Two kinds of records are left out: those at or below the compacted revision that a compaction at
 * the hashed revision would drop (but if that would keep no record at all, none is left out), and a
 * tombstone exactly at the compacted revision.
 */

import { crc32cUpdate, utf8Bytes } from "@etcd-ts/base";
import type { DigestCursor } from "@etcd-ts/storage";
import { writeRevisionKey } from "./key-value.ts";

const BUCKET_NAME = utf8Bytes("key");
const scratch = new Uint8Array(18);

export class RevisionHash {
  private crc = crc32cUpdate(0, BUCKET_NAME);

  constructor(private readonly compactRevision: number) {}

  get value(): number {
    return this.crc;
  }

  /** Whether {@link add} needs to know if the record is kept. */
  needsKeepCheck(main: number): boolean {
    return main <= this.compactRevision;
  }

  add(
    main: number,
    sub: number,
    tombstone: boolean,
    isKept: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): void {
    if (this.needsKeepCheck(main) && !isKept) return;
    if (tombstone && main === this.compactRevision) return;
    const keyLength = writeRevisionKey(scratch, main, sub, tombstone);
    this.crc = crc32cUpdate(this.crc, scratch, 0, keyLength);
    this.crc = crc32cUpdate(this.crc, bytes, start, end);
  }

  /** Adds the next of the records that were removed. */
  addDigest(digests: DigestCursor): void {
    this.crc = digests.appendTo(this.crc);
  }
}
