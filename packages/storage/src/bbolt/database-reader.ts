/**
 * Looks up records in a database file that does not change meanwhile. Every page is read from the
 * file when it is needed, and a damaged one throws a `DatabaseError`.
 */

import { EMPTY_BYTES, utf8Bytes } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import { type Meta, readMeta } from "./meta-page.ts";
import { readNode } from "./page-store.ts";
import { type Bucket, FOUND, type PageSource, rootBucket, TreeCursor } from "./tree-cursor.ts";

export class DatabaseReader {
  readonly pages: PageSource;

  /** The caller closes the file. */
  constructor(
    readonly file: DiskFile,
    readonly meta: Meta = readMeta(file),
  ) {
    this.pages = { node: (page) => readNode(file, page, meta.pageBytes, meta) };
  }

  /** Returns undefined if the file has no such bucket. */
  bucket(name: string): Bucket | undefined {
    const cursor = new TreeCursor(this.pages);
    return cursor.get(rootBucket(this.meta.root), utf8Bytes(name)) === FOUND
      ? cursor.bucketHere()
      : undefined;
  }

  get(bucketName: string, key: string): Uint8Array | undefined {
    const bucket = this.bucket(bucketName);
    const cursor = new TreeCursor(this.pages);
    if (bucket === undefined || cursor.get(bucket, utf8Bytes(key)) !== FOUND) return undefined;
    return cursor.valueCopy();
  }

  /** Visits all records of a bucket in order. The cursor is on the record. */
  forEach(bucketName: string, visit: (cursor: TreeCursor) => void): void {
    const bucket = this.bucket(bucketName);
    if (bucket === undefined) return;
    const cursor = new TreeCursor(this.pages);
    for (let at = cursor.seek(bucket, EMPTY_BYTES); at === FOUND; at = cursor.next()) visit(cursor);
  }

  /** Returns a cursor on the last record of the bucket, or undefined if the bucket is empty. */
  last(bucketName: string): TreeCursor | undefined {
    const bucket = this.bucket(bucketName);
    const cursor = new TreeCursor(this.pages);
    return bucket !== undefined && cursor.last(bucket) === FOUND ? cursor : undefined;
  }
}
