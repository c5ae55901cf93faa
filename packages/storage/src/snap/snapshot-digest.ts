/**
 * The file that `etcdctl snapshot save` writes is a database, followed by the SHA-256 of that
 * database. A database consists of whole sectors, so the size of a file tells whether it ends with
 * a digest. A copy from a data directory has none.
 */

import { createHash } from "node:crypto";
import type { DiskFile } from "../disk/disk.ts";

export const SNAPSHOT_DIGEST_BYTES = 32;
export const SNAPSHOT_SECTOR_BYTES = 512;
const CHUNK_BYTES = 1024 * 1024;

export function endsWithDigest(fileBytes: number): boolean {
  return fileBytes % SNAPSHOT_SECTOR_BYTES === SNAPSHOT_DIGEST_BYTES;
}

/** Returns the SHA-256 of the first `bytes` bytes, which it also writes to `copy`, if given. */
export function digestOf(file: DiskFile, bytes: number, copy?: DiskFile): Uint8Array {
  const hash = createHash("sha256");
  const chunk = new Uint8Array(CHUNK_BYTES);
  for (let at = 0; at < bytes; ) {
    const length = file.read(chunk, 0, Math.min(CHUNK_BYTES, bytes - at), at);
    if (length === 0) throw new Error(`read ${file.path}: unexpected EOF`);
    copy?.write(chunk, 0, length, at);
    hash.update(chunk.subarray(0, length));
    at += length;
  }
  return hash.digest();
}
