/**
 * A database file with pages of 1 KiB; the checksums of its meta pages are corrected. Damage must
 * lead to a `DatabaseError`. If the page check finds nothing, the file must accept a commit and be
 * valid afterwards.
 */

import { utf8Bytes } from "@etcd-ts/base";
import type { FuzzTarget } from "@etcd-ts/base/testing";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { createDatabase } from "./create-database.ts";
import { Database, type DatabaseOptions } from "./database.ts";
import { fnv1a64, META_BYTES } from "./meta-page.ts";
import { OperationPacker } from "./operation-batch.ts";
import { checkDatabase, type PageCheckReport } from "./page-check.ts";
import { DatabaseError, PAGE_HEADER_BYTES } from "./page-layout.ts";

const PATH = "/db";
const PAGE_BYTES = 1024;
const CHECKSUM_BYTES = 8;
const BUCKETS = ["key", "meta"];
const OPTIONS: DatabaseOptions = { buckets: BUCKETS.map((name) => ({ name, fill: 0.5 })), growthBytes: 0 };

export const target: FuzzTarget<PageCheckReport> = {
  *seeds() {
    for (const [records, valueBytes] of [
      [0, 0],
      [4, 100],
      [60, 30],
      [3, 1500],
    ] as const) {
      const disk = new FaultyDisk();
      createDatabase(disk, PATH, BUCKETS, PAGE_BYTES);
      change(disk, records, valueBytes);
      yield disk.readFile(PATH);
    }
  },
  read(bytes) {
    for (const page of [0, 1]) correctChecksum(bytes, page * PAGE_BYTES);
    const disk = new FaultyDisk();
    disk.writeFile(PATH, bytes);
    try {
      const before = checkDatabase(disk, PATH);
      change(disk, 2, 10);
      if (before.problems.length > 0) return undefined;
      const [problem] = checkDatabase(disk, PATH).problems;
      if (problem !== undefined) throw new Error(`after a commit: ${problem.text}`);
      return before;
    } catch (error) {
      if (error instanceof DatabaseError) return undefined;
      throw error;
    }
  },
  // A file without free pages.
  isDeep: ({ pages, reachedPages }) => pages === reachedPages,
  words: BUCKETS,
  bytesMax: 12 * PAGE_BYTES,
};

/** Puts this many records into the first bucket, and deletes one. */
function change(disk: FaultyDisk, records: number, valueBytes: number): void {
  const database = Database.open(disk, PATH, OPTIONS)!;
  try {
    const packer = new OperationPacker();
    for (let i = 0; i < records; i++) packer.put(0, utf8Bytes(`k${i}`), new Uint8Array(valueBytes).fill(i));
    packer.delete(0, utf8Bytes("k1"));
    database.findFreePages(Number.POSITIVE_INFINITY);
    database.apply(packer.finish());
    database.commit({ readers: [] });
  } finally {
    database.close();
  }
}

function correctChecksum(bytes: Buffer, at: number): void {
  const end = at + META_BYTES - 2 * CHECKSUM_BYTES;
  if (at + META_BYTES > bytes.length) return;
  fnv1a64(bytes, end, bytes, at + PAGE_HEADER_BYTES, end);
  // Page checksums would reject nearly every input before its structure is read.
  bytes.fill(0, end + CHECKSUM_BYTES, at + META_BYTES);
}
