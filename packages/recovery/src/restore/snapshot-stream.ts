/** Stores a snapshot that arrives as a stream: a database, followed by its SHA-256. */

import { createHash } from "node:crypto";
import { type Disk, endsWithDigest, SNAPSHOT_SECTOR_BYTES } from "@etcd-ts/storage";
import { DamageError } from "../archive/errors.ts";
import type { Chunks } from "../archive/object-store.ts";

/**
 * Writes the database to `path`, without a sync. Unless `needsDigest`, the stream can also be a
 * copy of a stopped member's database, which consists of whole sectors. Throws a `DamageError`.
 */
export async function storeSnapshot(disk: Disk, path: string, chunks: Chunks, needsDigest: boolean) {
  const file = disk.open(path, "create");
  try {
    const hash = createHash("sha256");
    /** What follows the last whole sector. */
    let rest = Buffer.alloc(0);
    let written = 0;
    for await (const chunk of chunks) {
      const bytes = Buffer.concat([rest, chunk]);
      const length = bytes.length - (bytes.length % SNAPSHOT_SECTOR_BYTES);
      file.write(bytes, 0, length, written);
      hash.update(bytes.subarray(0, length));
      written += length;
      rest = bytes.subarray(length);
    }
    if (rest.length === 0 && !needsDigest) return;
    if (!endsWithDigest(written + rest.length))
      throw new DamageError("the source is incomplete, or is not a snapshot");
    if (!rest.equals(hash.digest())) throw new DamageError("the source has an incorrect SHA-256");
  } finally {
    file.close();
  }
}
