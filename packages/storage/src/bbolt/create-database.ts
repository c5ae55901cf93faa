/**
 * Creates a database file: two meta pages (transactions 0 and 1), and a root bucket with the given
 * buckets, all empty. It is written under another name and renamed when durable, so a file with the
 * right name is always complete.
 */

import { compareBytes, utf8Bytes } from "@etcd-ts/base";
import type { Disk } from "../disk/disk.ts";
import { BulkWriter } from "./bulk-writer.ts";
import { PAGE_BYTES_DEFAULT } from "./page-layout.ts";

/** Returns false if another process is creating the file, or has just created it. */
export function createDatabase(
  disk: Disk,
  path: string,
  bucketNames: readonly string[],
  pageBytes = PAGE_BYTES_DEFAULT,
): boolean {
  const unfinished = `${path}.new.tmp`;
  const file = disk.open(unfinished, "open-or-create");
  try {
    const hasLock = file.tryLock("flock-exclusive");
    if (!hasLock) return false;
    if (disk.exists(path)) {
      disk.remove(unfinished);
      return false;
    }
    file.truncate(0);
    const writer = new BulkWriter(file, pageBytes);
    for (const name of bucketNames.map(utf8Bytes).sort(compareBytes)) writer.startBucket(name);
    writer.finish(1);
    disk.rename(unfinished, path);
    disk.syncDirectory(path.slice(0, path.lastIndexOf("/")) || "/");
    return true;
  } finally {
    file.close();
  }
}
