/**
 * Reads, and so verifies, all nodes of a database that changes meanwhile. Each step continues at a
 * key, in the tree that is current then, so a slow scan keeps no page from being reused.
 */

import { compareBytes, EMPTY_BYTES } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import type { Tree } from "./checksum.ts";
import { compareAt } from "./page-layout.ts";
import { nodeReader } from "./page-store.ts";
import { FOUND, rootBucket, TreeCursor } from "./tree-cursor.ts";

export interface ScanPosition {
  readonly bucket: Uint8Array;
  readonly key: Uint8Array;
  /** The bucket's last key when the scan entered it. Writers could outrun a scan without one. */
  readonly lastKey: Uint8Array | undefined;
}

export const SCAN_START: ScanPosition = { bucket: EMPTY_BYTES, key: EMPTY_BYTES, lastKey: undefined };

/**
 * Reads about `bytes` bytes of leaves. Returns where to continue, or undefined at the end. Throws a
 * `DatabaseError` at a damaged node.
 */
export function scanStep(
  file: DiskFile,
  tree: Tree & { readonly pageBytes: number },
  from: ScanPosition,
  bytes: number,
): ScanPosition | undefined {
  const pages = { node: nodeReader(file, tree.pageBytes, tree) };
  const buckets = new TreeCursor(pages);
  const records = new TreeCursor(pages);
  let rest = bytes;
  for (let at = buckets.seek(rootBucket(tree.root), from.bucket); at === FOUND; at = buckets.next()) {
    const bucket = buckets.bucketHere();
    if (bucket === undefined || records.last(bucket) !== FOUND) continue;
    const name = buckets.keyCopy();
    const { key, lastKey = records.keyCopy() } = compareBytes(name, from.bucket) === 0 ? from : SCAN_START;
    let leaf: Uint8Array | undefined;
    for (let found = records.seek(bucket, key); found === FOUND; found = records.next()) {
      if (records.node === leaf) continue;
      leaf = records.node;
      if (compareAt(leaf, records.keyStart, records.keyEnd, lastKey) > 0) break;
      if (rest <= 0) return { bucket: name, key: records.keyCopy(), lastKey };
      rest -= leaf.length;
    }
  }
  return undefined;
}
