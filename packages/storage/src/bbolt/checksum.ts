/**
 * Page checksums, in the padding at the end of a node, which bbolt never reads.
 *
 *     node = bbolt's bytes · zeros · checksum of each child u32 · own checksum u32
 *
 * A node's checksum is the CRC-32C of all bytes before it. The children of a branch are its
 * subtrees, and those of a leaf of the root bucket are the buckets. The meta page has the checksum
 * of the root. So each node is checked twice: against itself when it is read, which finds changed
 * bytes, and against its parent when it is entered, which finds an intact but outdated page, as a
 * lost or misdirected write leaves it.
 *
 * We write this trailer into every node, but it counts only if the meta page has a checksum: then
 * we have written all nodes. bbolt's first commit clears that checksum with the rest of the page.
 */

import { crc32cUpdate } from "@etcd-ts/base";
import {
  branchChild,
  DatabaseError,
  describePage,
  elementCount,
  pageId,
  pageOverflow,
  readUint32,
} from "./page-layout.ts";

export const CHECKSUM_BYTES = 4;
/** Stands for the checksum of a node in a file without checksums. No node has it. */
export const NO_CHECKSUM = 0;
export const WRONG_CHECKSUM = "its checksum is wrong";
export const OUTDATED = "its checksum differs from the one in its parent";

/** A pointer to a node. */
export interface NodeReference {
  readonly page: number;
  readonly checksum: number;
}

/** The nodes below one meta page. */
export interface Tree {
  /** The root of the root bucket, whose elements are the buckets. */
  readonly root: NodeReference;
  /** All pages in use have lower numbers. */
  readonly highWaterMark: number;
}

export function hasChecksums({ root }: { readonly root: NodeReference }): boolean {
  return root.checksum !== NO_CHECKSUM;
}

/** The checksum that belongs at the end of the node `bytes[start, end)`. */
export function computeChecksum(bytes: Uint8Array, start = 0, end = bytes.length): number {
  return checksumOfCrc(crc32cUpdate(0, bytes, start, end - CHECKSUM_BYTES));
}

export function checksumOfCrc(crc: number): number {
  return crc === NO_CHECKSUM ? 1 : crc;
}

export function storedChecksum(node: Uint8Array): number {
  return readUint32(node, node.length - CHECKSUM_BYTES);
}

/**
 * Returns the checksum that a node stores for a child. It has no meaning in a file without
 * checksums.
 */
export function childChecksum(node: Uint8Array, index: number): number {
  return readUint32(node, node.length - (1 + elementCount(node) - index) * CHECKSUM_BYTES);
}

/** The child of `branch`, which was entered through a reference like `parent`. */
export function childReference(branch: Uint8Array, index: number, parent: NodeReference): NodeReference {
  const checksum = parent.checksum === NO_CHECKSUM ? NO_CHECKSUM : childChecksum(branch, index);
  return { page: branchChild(branch, index), checksum };
}

/** Throws a {@link DatabaseError} unless this is the node that its parent has the checksum of. */
export function mustHaveChecksum(node: Uint8Array, checksum: number): void {
  if (checksum === NO_CHECKSUM || checksum === storedChecksum(node)) return;
  const page = describePage(pageId(node), node.length / (1 + pageOverflow(node)));
  throw new DatabaseError(`${page} of the database is damaged: ${OUTDATED}`);
}
