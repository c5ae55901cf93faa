/**
 * Reads what is left of a damaged file. It follows the tree as far as it is intact, and notes the
 * key ranges below each damaged node. Leaves that no intact branch points to can be listed too:
 * those below a damaged branch, and outdated ones in free pages.
 */

import { compareBytes, EMPTY_BYTES, utf8String } from "@etcd-ts/base";
import { DiskError, type DiskFile } from "../disk/disk.ts";
import {
  childChecksum,
  childReference,
  computeChecksum,
  hasChecksums,
  mustHaveChecksum,
  NO_CHECKSUM,
  type NodeReference,
  storedChecksum,
  type Tree,
} from "./checksum.ts";
import { findMeta, META_BYTES } from "./meta-page.ts";
import { PageBits } from "./page-bits.ts";
import {
  BUCKET_HEADER_BYTES,
  branchKeyBytes,
  branchKeyStart,
  DatabaseError,
  ELEMENT_BUCKET,
  elementCount,
  isLeaf,
  leafFlags,
  leafKeyBytes,
  leafKeyStart,
  leafValueBytes,
  PAGE_BYTES_DEFAULT,
  pageId,
  pageOverflow,
  readUint64,
} from "./page-layout.ts";
import { readNode } from "./page-store.ts";

/** The keys `[lo, hi)` of a bucket. The name of the root bucket is empty. */
export interface LostRange {
  readonly bucket: string;
  readonly lo: Uint8Array;
  /** Without this key, the range reaches to the end of the bucket. */
  readonly hi: Uint8Array | undefined;
}

export function isInRange({ lo, hi }: LostRange, key: Uint8Array): boolean {
  return compareBytes(key, lo) >= 0 && (hi === undefined || compareBytes(key, hi) < 0);
}

export type VisitSalvaged = (key: Uint8Array, value: Uint8Array) => void;

export class Salvage {
  readonly lost: LostRange[] = [];
  /** If false, changed bytes in a value go unnoticed. Undefined if both meta pages are lost. */
  readonly hasChecksums: boolean | undefined;
  private readonly pageBytes: number;
  private readonly tree: Tree;
  private readonly reached: PageBits;

  constructor(private readonly file: DiskFile) {
    const bytes = new Uint8Array(META_BYTES);
    const found = findMeta((at) => bytes.subarray(0, file.read(bytes, 0, META_BYTES, at)));
    const meta = typeof found === "string" ? undefined : found;
    this.hasChecksums = meta && hasChecksums(meta);
    this.pageBytes = meta?.pageBytes ?? PAGE_BYTES_DEFAULT;
    const highWaterMark = Math.min(meta?.highWaterMark ?? Infinity, Math.floor(file.size() / this.pageBytes));
    this.tree = { root: meta?.root ?? { page: 0, checksum: NO_CHECKSUM }, highWaterMark };
    this.reached = new PageBits(highWaterMark);
  }

  /** Visits the records that intact nodes lead to, and fills {@link lost}. */
  readTree(visitorOf: (bucket: string) => VisitSalvaged): void {
    this.walk(this.tree.root, { bucket: "", lo: EMPTY_BYTES, hi: undefined }, (leaf) =>
      forEachElement(leaf, (name, header, index) => {
        if (leafFlags(leaf, index) !== ELEMENT_BUCKET) return;
        const bucket = utf8String(name);
        const visit = visitorOf(bucket);
        const page = readUint64(header, 0);
        if (page === 0) return forEachElement(header.subarray(BUCKET_HEADER_BYTES), visit);
        const checksum = this.hasChecksums ? childChecksum(leaf, index) : NO_CHECKSUM;
        const all = { bucket, lo: EMPTY_BYTES, hi: undefined };
        this.walk({ page, checksum }, all, (records) => forEachElement(records, visit));
      }),
    );
  }

  /** Visits the records of all other intact leaves, of any bucket. Run {@link readTree} first. */
  readUnlinked(visit: VisitSalvaged): void {
    const header = new Uint8Array(8);
    for (let page = 2; page < this.tree.highWaterMark; page++) {
      if (this.reached.has(page)) continue;
      const node = unlessDamaged(() => {
        this.file.read(header, 0, header.length, page * this.pageBytes);
        return pageId(header) === page ? readNode(this.file, page, this.pageBytes, this.tree) : undefined;
      });
      if (node === undefined || !isLeaf(node)) continue;
      const stored = storedChecksum(node);
      if (this.hasChecksums === undefined && stored !== NO_CHECKSUM && stored !== computeChecksum(node))
        continue;
      forEachElement(node, visit);
      // A client may have stored a value that looks like a leaf.
      if (this.hasChecksums) page += pageOverflow(node);
    }
  }

  private walk(reference: NodeReference, range: LostRange, visitLeaf: (leaf: Uint8Array) => void): void {
    const { page, checksum } = reference;
    const node = unlessDamaged(() => {
      const read = readNode(this.file, page, this.pageBytes, this.tree);
      mustHaveChecksum(read, checksum);
      return this.reached.has(page) ? undefined : read;
    });
    if (node === undefined) return void this.lost.push(range);
    for (let i = 0; i <= pageOverflow(node); i++) this.reached.add(page + i);
    if (isLeaf(node)) return visitLeaf(node);
    const keys = Array.from({ length: elementCount(node) }, (_, i) =>
      node.slice(branchKeyStart(node, i), branchKeyStart(node, i) + branchKeyBytes(node, i)),
    );
    for (const [i, lo] of keys.entries())
      this.walk(childReference(node, i, reference), { ...range, lo, hi: keys[i + 1] ?? range.hi }, visitLeaf);
  }
}

function forEachElement(
  leaf: Uint8Array,
  visit: (key: Uint8Array, value: Uint8Array, index: number) => void,
): void {
  for (let i = 0; i < elementCount(leaf); i++) {
    const start = leafKeyStart(leaf, i);
    const end = start + leafKeyBytes(leaf, i);
    visit(leaf.subarray(start, end), leaf.subarray(end, end + leafValueBytes(leaf, i)), i);
  }
}

function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DatabaseError || error instanceof DiskError) return undefined;
    throw error;
  }
}
