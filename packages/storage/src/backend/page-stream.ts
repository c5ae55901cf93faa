/**
 * A snapshot: the database's pages as one committed root sees them, in order, one chunk at a time.
 * Both meta pages are built for that root, so the result is a complete file whatever is committed
 * meanwhile. Free pages are sent as they are, even while a commit rewrites them. A damaged node
 * ends the snapshot with a `DatabaseError`, if the file has checksums.
 */

import { assert } from "@etcd-ts/base";
import { CopyCheck } from "../bbolt/copy-check.ts";
import { DatabaseError, encodeMeta, hasChecksums, type Meta } from "../bbolt/index.ts";
import type { CommittedRoot } from "./backend-types.ts";
import type { NodeFile } from "./node-file.ts";

export class PageStream {
  /** Length of the whole snapshot. */
  readonly bytes: number;
  /** Number of bytes returned so far. */
  position = 0;
  private readonly file: NodeFile;
  private readonly meta: Meta;
  private readonly check: CopyCheck | undefined;

  constructor(file: NodeFile, root: CommittedRoot) {
    const { root: rootPage, transaction, highWaterMark } = root;
    const { pageBytes } = file;
    this.file = file;
    this.bytes = highWaterMark * pageBytes;
    this.meta = {
      pageBytes,
      root: rootPage,
      sequence: 0,
      freeList: undefined,
      highWaterMark,
      transaction,
    };
    this.check = hasChecksums(root) ? new CopyCheck(file.file, this.meta) : undefined;
  }

  /** Does a slice of the work that precedes the first chunk. Returns true when none is left. */
  prepare(): boolean {
    return this.check?.prepare() ?? true;
  }

  /** Returns the next chunk: `bytesMax` bytes, or the rest. Empty at the end. */
  next(bytesMax: number): Uint8Array<ArrayBuffer> {
    const { pageBytes, highWaterMark } = this.meta;
    const chunk = new Uint8Array(Math.min(bytesMax, this.bytes - this.position));
    assert(highWaterMark >= 2, "a database has two meta pages");
    const read = this.file.file.read(chunk, 0, chunk.length, this.position);
    if (read < chunk.length)
      throw new DatabaseError(`${this.file.file.path} ends before its high-water mark`);
    while (!this.prepare());
    this.check?.add(chunk);
    for (const page of [0, 1] as const) this.placeMeta(chunk, page, pageBytes);
    this.position += chunk.length;
    return chunk;
  }

  /** Writes the part of a meta page that falls into the chunk. */
  private placeMeta(chunk: Uint8Array, page: 0 | 1, pageBytes: number): void {
    const from = Math.max(this.position, page * pageBytes);
    const to = Math.min(this.position + chunk.length, (page + 1) * pageBytes);
    if (from >= to) return;
    const image = new Uint8Array(pageBytes);
    encodeMeta(image, 0, page, { ...this.meta, transaction: this.meta.transaction - page });
    chunk.set(image.subarray(from - page * pageBytes, to - page * pageBytes), from - this.position);
  }
}
