/**
 * Finds the free pages of a file that does not store them: all pages below the high-water mark that
 * no tree uses. It visits the tree level by level, and each level in ascending order of pages, so
 * the disk sees large sequential reads. The work is done in slices and needs five bytes of memory a
 * page. It reads every node, so it also verifies all checksums.
 *
 * The pages of the walked transaction must not be overwritten meanwhile, but later commits can go
 * on. A page that is found twice, lies outside of the file or is damaged causes a {@link
 * DatabaseError}.
 */

import type { DiskFile } from "../disk/disk.ts";
import { childChecksum, hasChecksums, OUTDATED, storedChecksum } from "./checksum.ts";
import type { Meta } from "./meta-page.ts";
import { PageBits } from "./page-bits.ts";
import {
  BUCKET_HEADER_BYTES,
  branchChild,
  ELEMENT_BUCKET,
  elementCount,
  isLeaf,
  leafFlags,
  leafKeyBytes,
  leafKeyStart,
  pageOverflow,
  readUint64,
} from "./page-layout.ts";
import { damaged, damageOf, readNode } from "./page-store.ts";

const READ_BYTES = 1024 * 1024;
/** A gap up to this size between two wanted pages is cheaper to read than to skip. */
const GAP_BYTES = 64 * 1024;

export class FreeListWalk {
  private readonly file: DiskFile;
  private readonly meta: Meta;
  private readonly reached: PageBits;
  /** Pages still to visit on this level, and pages of the next level. */
  private frontier: PageBits;
  private below: PageBits;
  /** Maps a page to the checksum in its parent. It is undefined if the file has no checksums. */
  private readonly checksums: Uint32Array | undefined;
  private position = 0;
  private readonly buffer: Uint8Array;

  /**
   * `freeListPages`: number of pages of the stored free list. They are not free while this meta
   * page is the durable one.
   */
  constructor(file: DiskFile, meta: Meta, freeListPages: number) {
    this.file = file;
    this.meta = meta;
    this.reached = new PageBits(meta.highWaterMark);
    this.frontier = new PageBits(meta.highWaterMark);
    this.below = new PageBits(meta.highWaterMark);
    this.buffer = new Uint8Array(Math.max(READ_BYTES, meta.pageBytes));
    this.reached.add(0);
    this.reached.add(1);
    for (let i = 0; i < freeListPages; i++) this.reached.add((meta.freeList ?? 0) + i);
    this.frontier.add(meta.root.page);
    if (!hasChecksums(meta)) return;
    this.checksums = new Uint32Array(meta.highWaterMark);
    this.checksums[meta.root.page] = meta.root.checksum;
  }

  /** Reads about this many bytes. Returns true when the walk is done. */
  advance(bytes: number): boolean {
    for (let rest = bytes; rest > 0; ) {
      const page = this.frontier.next(this.position);
      if (page >= 0) rest -= this.readFrom(page);
      else if (this.below.next(0) < 0) return true;
      else this.descend();
    }
    return false;
  }

  /** Visits the runs of pages that no tree uses. The walk must have ended. */
  forEachFree(visit: (page: number, pages: number) => void): void {
    const end = this.meta.highWaterMark;
    for (let page = this.reached.nextAbsent(0); page < end; ) {
      const used = this.reached.next(page);
      const runEnd = used < 0 ? end : used;
      visit(page, runEnd - page);
      page = used < 0 ? end : this.reached.nextAbsent(used);
    }
  }

  private descend(): void {
    const done = this.frontier;
    done.clear();
    this.frontier = this.below;
    this.below = done;
    this.position = 0;
  }

  /**
   * Reads from `page` up to the last page of the level that is near enough, and visits all of
   * these. Returns the number of bytes read.
   */
  private readFrom(page: number): number {
    const { pageBytes } = this.meta;
    const pagesMax = this.buffer.length / pageBytes;
    let last = page;
    for (;;) {
      const next = this.frontier.next(last + 1);
      if (next < 0 || next - page >= pagesMax || (next - last) * pageBytes > GAP_BYTES) break;
      last = next;
    }
    const bytes = (last - page + 1) * pageBytes;
    const read = this.file.read(this.buffer, 0, bytes, page * pageBytes);
    if (read !== bytes) throw damaged(this.file, page, pageBytes, "the file ends before it or in it");
    for (let at = page; at >= 0 && at <= last; at = this.frontier.next(at + 1)) {
      this.visit(at, this.buffer.subarray((at - page) * pageBytes, bytes));
    }
    this.position = last + 1;
    return bytes;
  }

  /** `bytes` begins with the page, and can end before its node does. */
  private visit(page: number, bytes: Uint8Array): void {
    const { pageBytes } = this.meta;
    const length = (1 + pageOverflow(bytes)) * pageBytes;
    const whole = length <= bytes.length;
    const node = whole ? bytes.subarray(0, length) : readNode(this.file, page, pageBytes, this.meta);
    const fault = whole ? damageOf(node, page, this.meta) : undefined;
    if (fault !== undefined) throw this.fault(page, fault);
    if (this.checksums && this.checksums[page] !== storedChecksum(node)) throw this.fault(page, OUTDATED);
    for (let i = 0; i < length / pageBytes; i++) this.reach(page, page + i);
    if (isLeaf(node)) this.addBuckets(page, node);
    else
      for (let i = elementCount(node) - 1; i >= 0; i--)
        this.addBelow(page, branchChild(node, i), childChecksum(node, i));
  }

  private reach(node: number, page: number): void {
    if (page >= this.meta.highWaterMark) throw this.fault(node, "it reaches beyond the high-water mark");
    if (this.reached.has(page)) throw this.fault(node, `page ${page} belongs to two nodes`);
    this.reached.add(page);
  }

  private addBuckets(page: number, leaf: Uint8Array): void {
    for (let i = elementCount(leaf) - 1; i >= 0; i--) {
      if ((leafFlags(leaf, i) & ELEMENT_BUCKET) === 0) continue;
      const value = leafKeyStart(leaf, i) + leafKeyBytes(leaf, i);
      const root = readUint64(leaf, value);
      if (root !== 0) this.addBelow(page, root, childChecksum(leaf, i));
      else this.addBuckets(page, leaf.subarray(value + BUCKET_HEADER_BYTES));
    }
  }

  private addBelow(parent: number, child: number, checksum: number): void {
    if (child < 2 || child >= this.meta.highWaterMark) throw this.fault(parent, `it points to page ${child}`);
    if (this.below.has(child) || this.reached.has(child))
      throw this.fault(parent, `page ${child} has two parents`);
    this.below.add(child);
    if (this.checksums) this.checksums[child] = checksum;
  }

  private fault(page: number, text: string): Error {
    return damaged(this.file, page, this.meta.pageBytes, text);
  }
}
