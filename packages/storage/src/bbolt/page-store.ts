/**
 * Pages of the open file for its one writer: reads whole nodes, allocates places for new ones,
 * collects output into few large writes, and grows the file. Of the running transaction it knows
 * only the number and what it has written.
 *
 * Written nodes stay in a staging buffer until it is full or flushed. Their places are not used by
 * any durable tree, so they can reach the disk at any time before the meta page.
 */

import { assert, EMPTY_BYTES } from "@etcd-ts/base";
import type { DiskFile } from "../disk/disk.ts";
import {
  CHECKSUM_BYTES,
  computeChecksum,
  hasChecksums,
  mustHaveChecksum,
  type NodeReference,
  storedChecksum,
  type Tree,
  WRONG_CHECKSUM,
} from "./checksum.ts";
import type { ElementList } from "./element-list.ts";
import { FreeList } from "./free-list.ts";
import { encodeNode } from "./node-encoder.ts";
import {
  DatabaseError,
  describePage,
  isLeaf,
  nodeFault,
  PAGE_HEADER_BYTES,
  pageOverflow,
} from "./page-layout.ts";

const STAGING_BYTES = 1024 * 1024;
const READ_AHEAD_BYTES_MAX = 256 * 1024;
const SLAB_PAGES = 32;
/**
 * The file grows to the needed size and one such step more, as in upstream etcd, which maps 10 GiB
 * from the start.
 */
const GROWTH_BYTES = 16 * 1024 * 1024;
const CACHE_BYTES = 16 * 1024 * 1024;

export interface PageStoreOptions {
  /** Limit on the nodes kept in memory. */
  readonly cacheBytes?: number;
  /** How much more than necessary the file grows each time. */
  readonly growthBytes?: number;
}

export class PageStore implements Tree {
  readonly freeList = new FreeList();
  readonly pageBytes: number;
  readonly file: DiskFile;
  /** The root at the opening. A file has checksums for as long as it is open, or not at all. */
  readonly root: NodeReference;
  /** The transaction that is being written. */
  transaction = 0;
  /** All pages in use have lower numbers. Moves when the transaction takes pages. */
  highWaterMark: number;
  /** First pages of the nodes that the transaction wrote. */
  readonly written = new Set<number>();

  private fileBytes: number;
  private readonly growthBytes: number;
  private readonly cache: NodeCache;
  private readonly staging: Uint8Array;
  private readonly stagingView: DataView;
  private stagingUsed = 0;
  private slab: Uint8Array = EMPTY_BYTES;
  private slabUsed = 0;
  /** Nodes in the staging buffer, in order: page and offset. */
  private readonly staged = new Map<number, number>();

  constructor(file: DiskFile, pageBytes: number, opened: Tree, options: PageStoreOptions) {
    this.file = file;
    this.pageBytes = pageBytes;
    this.root = opened.root;
    this.highWaterMark = opened.highWaterMark;
    this.fileBytes = file.size();
    this.cache = new NodeCache(options.cacheBytes ?? CACHE_BYTES);
    this.growthBytes = options.growthBytes ?? GROWTH_BYTES;
    this.staging = new Uint8Array(Math.max(STAGING_BYTES, 4 * pageBytes));
    this.stagingView = new DataView(this.staging.buffer);
  }

  /**
   * The complete node of a page. Nodes that the transaction itself wrote are copied, since the
   * staging buffer is reused.
   */
  read(page: number): Uint8Array {
    const stagedAt = this.staged.get(page);
    if (stagedAt !== undefined) {
      const overflow = pageOverflow(this.staging.subarray(stagedAt));
      return this.staging.slice(stagedAt, stagedAt + (1 + overflow) * this.pageBytes);
    }
    const cached = this.cache.get(page);
    if (cached !== undefined) return cached;
    const node = readNode(this.file, page, this.pageBytes, this, this.pageOfSlab());
    if (!isLeaf(node)) this.cache.put(page, node.slice());
    return node;
  }

  /** Removes a node from the tree: returns it and frees its pages. */
  take(page: number, checksum: number): Uint8Array {
    const node = this.read(page);
    // Without this check, the records of an outdated page would be rewritten with a valid checksum.
    if (hasChecksums(this)) mustHaveChecksum(node, checksum);
    const pages = 1 + pageOverflow(node);
    this.cache.drop(page);
    const isUncommitted = this.written.delete(page);
    if (isUncommitted) {
      this.staged.delete(page);
      this.freeList.giveBack(page, pages);
    } else this.releasePages(page, pages);
    return node;
  }

  releasePages(page: number, pages: number): void {
    this.freeList.freed(this.transaction, page, pages);
  }

  /**
   * Writes the elements `[lo, hi)`, whose size is `nodeBytes`, as a node. `keep`: it will be needed
   * again soon.
   */
  write(list: ElementList, lo: number, hi: number, nodeBytes: number, keep: boolean): NodeReference {
    const trailerBytes = (hi - lo) * list.trailerBytesEach + CHECKSUM_BYTES;
    const pages = Math.ceil((nodeBytes + trailerBytes) / this.pageBytes);
    const bytes = pages * this.pageBytes;
    const page = this.allocate(pages);
    if (bytes > this.staging.length) return { page, checksum: this.writeLarge(list, lo, hi, page, bytes) };
    if (this.stagingUsed + bytes > this.staging.length) this.flush();
    const at = this.stagingUsed;
    const checksum = encodeNode(
      list,
      lo,
      hi,
      this.staging,
      this.stagingView,
      at,
      at + bytes,
      page,
      pages - 1,
    );
    this.staged.set(page, at);
    this.stagingUsed += bytes;
    if (keep) this.cache.put(page, this.staging.slice(at, at + bytes));
    return { page, checksum };
  }

  /** Writes everything in the staging buffer to the disk, adjacent pages together. */
  flush(): void {
    if (this.staged.size === 0) {
      this.stagingUsed = 0;
      return;
    }
    this.growFile();
    let runPage = -1;
    let runAt = 0;
    let runEnd = 0;
    for (const [page, at] of this.staged) {
      const adjacent = at === runEnd && page * this.pageBytes === runPage * this.pageBytes + runEnd - runAt;
      if (!adjacent || runPage < 0) {
        this.writeRun(runPage, runAt, runEnd);
        runPage = page;
        runAt = at;
      }
      runEnd = at + (1 + pageOverflow(this.staging.subarray(at, at + PAGE_HEADER_BYTES))) * this.pageBytes;
    }
    this.writeRun(runPage, runAt, runEnd);
    this.staged.clear();
    this.stagingUsed = 0;
  }

  /**
   * Memory for one page. Leaves are read once and dropped, so many of them share one allocation.
   */
  private pageOfSlab(): Uint8Array {
    if (this.slabUsed === this.slab.length) {
      this.slab = new Uint8Array(SLAB_PAGES * this.pageBytes);
      this.slabUsed = 0;
    }
    this.slabUsed += this.pageBytes;
    return this.slab.subarray(this.slabUsed - this.pageBytes, this.slabUsed);
  }

  private allocate(pages: number): number {
    let page = this.freeList.take(pages);
    if (page === undefined) {
      page = this.highWaterMark;
      this.highWaterMark += pages;
    }
    this.cache.drop(page);
    this.written.add(page);
    return page;
  }

  private writeRun(page: number, start: number, end: number): void {
    if (start < end) this.file.write(this.staging, start, end - start, page * this.pageBytes);
  }

  private writeLarge(list: ElementList, lo: number, hi: number, page: number, bytes: number): number {
    const node = new Uint8Array(bytes);
    const checksum = encodeNode(
      list,
      lo,
      hi,
      node,
      new DataView(node.buffer),
      0,
      bytes,
      page,
      bytes / this.pageBytes - 1,
    );
    this.growFile();
    this.file.write(node, 0, bytes, page * this.pageBytes);
    return checksum;
  }

  /** Makes the file longer than the high-water mark before a page beyond its end is written. */
  private growFile(): void {
    const needed = (this.highWaterMark + 1) * this.pageBytes;
    if (needed <= this.fileBytes) return;
    this.file.truncate(needed + this.growthBytes);
    this.fileBytes = needed + this.growthBytes;
  }
}

/**
 * Reads and checks the complete node of a page. It goes into `buffer` if it is one page. Throws a
 * {@link DatabaseError} if it is damaged.
 */
export function readNode(
  file: DiskFile,
  page: number,
  pageBytes: number,
  tree: Tree,
  buffer: Uint8Array = new Uint8Array(pageBytes),
): Uint8Array {
  const { highWaterMark } = tree;
  if (page < 2 || page >= highWaterMark) {
    throw new DatabaseError(`${file.path}: a branch or bucket points to page ${page}, outside of the file`);
  }
  let node = buffer;
  readFully(file, node, page, pageBytes);
  const overflow = pageOverflow(node);
  if (overflow > 0) {
    if (page + overflow >= highWaterMark) {
      throw damaged(file, page, pageBytes, `${overflow} overflow pages reach beyond the file`);
    }
    node = new Uint8Array((1 + overflow) * pageBytes);
    readFully(file, node, page, pageBytes);
  }
  const fault = damageOf(node, page, tree);
  if (fault !== undefined) throw damaged(file, page, pageBytes, fault);
  return node;
}

/** What is wrong with a complete node that was read as `page`. Undefined if nothing is. */
export function damageOf(node: Uint8Array, page: number, tree: Tree): string | undefined {
  const fault = nodeFault(node, page);
  if (fault !== undefined || !hasChecksums(tree)) return fault;
  return computeChecksum(node) === storedChecksum(node) ? undefined : WRONG_CHECKSUM;
}

/**
 * Returns a {@link readNode} for walks over a whole tree. Nodes share allocations, and while their
 * pages follow each other, ever more of them come with one read.
 */
export function nodeReader(file: DiskFile, pageBytes: number, tree: Tree): (page: number) => Uint8Array {
  const { highWaterMark } = tree;
  let block = EMPTY_BYTES;
  let first = 0;
  let usedBytes = 0;
  const find = (page: number): Uint8Array | undefined => {
    const at = (page - first) * pageBytes;
    if (at < 0 || at + pageBytes > block.length) return undefined;
    const end = at + (1 + pageOverflow(block.subarray(at))) * pageBytes;
    const node = block.subarray(at, end);
    return end <= block.length && damageOf(node, page, tree) === undefined ? node : undefined;
  };
  return (page) => {
    let node = find(page);
    if (node === undefined && page >= 2 && page < highWaterMark) {
      const bytes = Math.min(2 * usedBytes, READ_AHEAD_BYTES_MAX, (highWaterMark - page) * pageBytes);
      block = new Uint8Array(bytes);
      block = block.subarray(0, file.read(block, 0, bytes, page * pageBytes));
      first = page;
      usedBytes = 0;
      node = find(page);
    }
    node ??= readNode(file, page, pageBytes, tree);
    usedBytes += node.length;
    return node;
  };
}

function readFully(file: DiskFile, target: Uint8Array, page: number, pageBytes: number): void {
  const read = file.read(target, 0, target.length, page * pageBytes);
  if (read !== target.length) throw damaged(file, page, pageBytes, "the file ends before it");
}

export function damaged(file: DiskFile, page: number, pageBytes: number, fault: string): DatabaseError {
  assert(fault.length > 0, "a fault has a text");
  return new DatabaseError(`${file.path}: ${describePage(page, pageBytes)} is damaged: ${fault}`);
}

/**
 * Nodes that the writer will probably need again: branches, and the last leaf of each tree that it
 * wrote. There is a limit in bytes; the least recently used node goes first. A node is dropped when
 * its first page is rewritten.
 */
class NodeCache {
  bytes = 0;
  /** The least recently used node comes first. */
  private readonly nodes = new Map<number, Uint8Array>();

  constructor(private readonly bytesMax: number) {}

  get(page: number): Uint8Array | undefined {
    const node = this.nodes.get(page);
    if (node !== undefined) {
      this.nodes.delete(page);
      this.nodes.set(page, node);
    }
    return node;
  }

  put(page: number, node: Uint8Array): void {
    if (node.length > this.bytesMax / 8) return;
    this.drop(page);
    this.nodes.set(page, node);
    this.bytes += node.length;
    for (const [oldest, old] of this.nodes) {
      if (this.bytes <= this.bytesMax) return;
      this.nodes.delete(oldest);
      this.bytes -= old.length;
    }
  }

  drop(page: number): void {
    const node = this.nodes.get(page);
    if (node === undefined) return;
    this.nodes.delete(page);
    this.bytes -= node.length;
  }
}
