/**
 * Verifies the checksums of a tree in the very bytes of a sequential copy of its file. It first
 * reads the branches, about a hundredth of the file, to learn where the nodes are. Unused pages are
 * not checked. The pages of the tree must not be overwritten meanwhile.
 */

import { assert, crc32cUpdate, EMPTY_BYTES } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import {
  CHECKSUM_BYTES,
  checksumOfCrc,
  childReference,
  hasChecksums,
  mustHaveChecksum,
  NO_CHECKSUM,
  type NodeReference,
  OUTDATED,
  WRONG_CHECKSUM,
} from "./checksum.ts";
import type { Meta } from "./meta-page.ts";
import { elementCount, isLeaf, PAGE_HEADER_BYTES, pageOverflow, readUint32 } from "./page-layout.ts";
import { damaged, readNode } from "./page-store.ts";
import { FOUND, rootBucket, TreeCursor } from "./tree-cursor.ts";

const SLICE_BRANCHES = 128;

export class CopyCheck {
  /** Maps the first page of a node to the checksum in its parent. */
  private readonly checksums: Uint32Array;
  /** Branches that are not read yet, with the number of levels below them. */
  private readonly unread: { readonly branch: NodeReference; readonly height: number }[] = [];
  /** The node that the last chunk ended in. */
  private node: { readonly page: number; readonly end: number; crc: number } | undefined;
  private position = 0;
  /** The start of a page that the last chunk ended in. */
  private rest: Uint8Array = EMPTY_BYTES;

  constructor(
    private readonly file: DiskFile,
    private readonly meta: Meta,
  ) {
    assert(hasChecksums(meta), "a file without checksums cannot be verified");
    this.checksums = new Uint32Array(meta.highWaterMark);
    this.addTree(meta.root);
    const buckets = new TreeCursor({ node: (page) => readNode(file, page, meta.pageBytes, meta) });
    for (let at = buckets.seek(rootBucket(meta.root), EMPTY_BYTES); at === FOUND; at = buckets.next()) {
      const bucket = buckets.bucketHere()!;
      if (bucket.inline === undefined) this.addTree(bucket.root);
    }
  }

  /** Reads a slice of the branches. Returns true when {@link add} may be called. */
  prepare(): boolean {
    for (let i = 0; i < SLICE_BRANCHES && this.unread.length > 0; i++) {
      const { branch, height } = this.unread.pop()!;
      const node = this.read(branch);
      for (let child = elementCount(node) - 1; child >= 0; child--)
        this.addNode(childReference(node, child, branch), height - 1);
    }
    return this.unread.length === 0;
  }

  /** Takes the next bytes of the file. Throws a `DatabaseError` at the end of a damaged node. */
  add(chunk: Uint8Array): void {
    assert(this.unread.length === 0, "the branches are read before the copy");
    const { pageBytes } = this.meta;
    const bytes = this.rest.length > 0 ? Buffer.concat([this.rest, chunk]) : chunk;
    let at = 0;
    for (; at + pageBytes <= bytes.length; at += pageBytes) this.addPage(bytes.subarray(at, at + pageBytes));
    this.rest = Uint8Array.from(bytes.subarray(at));
  }

  private addPage(bytes: Uint8Array): void {
    const page = this.position++;
    if (this.node === undefined && this.checksums[page] !== NO_CHECKSUM) {
      this.node = { page, end: page + 1 + pageOverflow(bytes.subarray(0, PAGE_HEADER_BYTES)), crc: 0 };
      if (this.node.end > this.meta.highWaterMark) throw this.fault(page, WRONG_CHECKSUM);
    }
    const { node } = this;
    if (node === undefined) return;
    const isLast = this.position === node.end;
    node.crc = crc32cUpdate(node.crc, bytes, 0, bytes.length - (isLast ? CHECKSUM_BYTES : 0));
    if (!isLast) return;
    const stored = readUint32(bytes, bytes.length - CHECKSUM_BYTES);
    if (stored !== checksumOfCrc(node.crc)) throw this.fault(node.page, WRONG_CHECKSUM);
    if (stored !== this.checksums[node.page]) throw this.fault(node.page, OUTDATED);
    this.node = undefined;
  }

  /** All leaves of a tree that we wrote have the same depth. */
  private addTree(root: NodeReference): void {
    let height = 0;
    for (let node = this.read(root); !isLeaf(node); height++) node = this.read(childReference(node, 0, root));
    this.addNode(root, height);
  }

  private addNode(node: NodeReference, height: number): void {
    this.checksums[node.page] = node.checksum;
    if (height > 0) this.unread.push({ branch: node, height });
  }

  private read({ page, checksum }: NodeReference): Uint8Array {
    const node = readNode(this.file, page, this.meta.pageBytes, this.meta);
    mustHaveChecksum(node, checksum);
    return node;
  }

  private fault(page: number, text: string): Error {
    return damaged(this.file, page, this.meta.pageBytes, text);
  }
}
