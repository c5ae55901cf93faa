/**
 * Reads committed pages for the reader thread: whole nodes by page number, checked, with
 * neighbouring pages in one read. It only reads pages of pinned trees, which do not change
 * meanwhile.
 */

import type { Tree } from "../bbolt/checksum.ts";
import { isLeaf, PAGE_HEADER_BYTES, pageOverflow } from "../bbolt/page-layout.ts";
import { damaged, damageOf, readNode } from "../bbolt/page-store.ts";
import type { DiskFile } from "../disk/disk.ts";
import type { PageNode } from "./backend-types.ts";

/** Up to this many unwanted pages between two wanted ones are read with them. */
const GAP_PAGES_MAX = 8;
const RUN_BYTES_MAX = 1024 * 1024;
/** A larger leaf is read in two steps: copying it takes longer than a system call. */
const EXPECTED_PAGES_MAX = 16;
/** This many reads are announced to the kernel, so that the disk can serve them in parallel. */
const ANNOUNCED_RUNS_MIN = 8;

/** Nodes in few buffers. Passing one buffer to another thread costs far less than many. */
export interface PackedNodes {
  readonly buffers: ArrayBuffer[];
  /** Four numbers for each node: its page, and its buffer, offset and length. */
  readonly places: Float64Array;
}

/** Pages that are worth one read, in ascending order. */
interface Run {
  readonly pages: number[];
  bytes: number;
}

export type VisitNode = (page: number, node: Uint8Array) => void;

/**
 * Leaves may share their memory, since most are read once (`page-cache.ts`). Branches stay for
 * long, so each gets its own.
 */
export function unpackNodes({ buffers, places }: PackedNodes): PageNode[] {
  const nodes: PageNode[] = [];
  for (let at = 0; at < places.length; at += 4) {
    const bytes = new Uint8Array(buffers[places[at + 1]!]!, places[at + 2], places[at + 3]);
    const isShared = bytes.length < bytes.buffer.byteLength;
    nodes.push({ id: places[at]!, bytes: isShared && !isLeaf(bytes) ? bytes.slice() : bytes });
  }
  return nodes;
}

export class NodeFile {
  /** Only a node's first page says how long it is. This many are read at once, as a guess. */
  private expectedPages = 1;

  constructor(
    readonly file: DiskFile,
    readonly pageBytes: number,
  ) {}

  /** Returns the nodes in ascending order of pages. */
  readNodes(pages: readonly number[], tree: Tree): PageNode[] {
    return unpackNodes(this.readPacked(pages, tree));
  }

  readPacked(pages: readonly number[], tree: Tree): PackedNodes {
    const buffers: ArrayBuffer[] = [];
    const places = new Float64Array(4 * pages.length);
    let at = 0;
    const allocate = (bytes: number) => new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
    this.readInto(allocate, pages, tree, (page, node) => {
      const buffer = node.buffer as ArrayBuffer;
      const known = buffers.indexOf(buffer);
      places[at++] = page;
      places[at++] = known < 0 ? buffers.push(buffer) - 1 : known;
      places[at++] = node.byteOffset;
      places[at++] = node.length;
    });
    return { buffers, places };
  }

  /**
   * Reads the nodes into the memory that `allocate` returns. Nodes that are longer than expected
   * get memory of their own, or are left out unless `isWorthMore`.
   */
  readInto(
    allocate: (bytes: number) => Uint8Array,
    pages: readonly number[],
    tree: Tree,
    visit: VisitNode,
    isWorthMore: (page: number) => boolean = () => true,
  ): void {
    const runs = this.runsOf(pages);
    const target = allocate(runs.reduce((sum, { bytes }) => sum + bytes, 0));
    if (runs.length >= ANNOUNCED_RUNS_MIN)
      for (const run of runs) this.file.willRead?.(run.pages[0]! * this.pageBytes, run.bytes);
    const leafPages: number[] = [];
    const measure: VisitNode = (page, node) => {
      if (isLeaf(node)) leafPages.push(node.length / this.pageBytes);
      visit(page, node);
    };
    let used = 0;
    for (const run of runs) {
      this.readRun(target.subarray(used, used + run.bytes), run.pages, tree, measure, isWorthMore);
      used += run.bytes;
    }
    if (leafPages.length > 0) this.expectedPages = expectedPagesOf(leafPages);
  }

  close(): void {
    this.file.close();
  }

  private runsOf(pages: readonly number[]): Run[] {
    const { pageBytes, expectedPages } = this;
    const runs: Run[] = [];
    for (const page of Float64Array.from(pages).sort()) {
      const run = runs.at(-1);
      const offset = run === undefined ? Infinity : (page - run.pages[0]!) * pageBytes;
      const isNear = run !== undefined && offset - run.bytes <= GAP_PAGES_MAX * pageBytes;
      if (isNear && offset < RUN_BYTES_MAX) {
        run.pages.push(page);
        run.bytes = offset + expectedPages * pageBytes;
      } else runs.push({ pages: [page], bytes: expectedPages * pageBytes });
    }
    return runs;
  }

  private readRun(
    target: Uint8Array,
    pages: readonly number[],
    tree: Tree,
    visit: VisitNode,
    isWorthMore: (page: number) => boolean,
  ): void {
    const first = pages[0]!;
    const read = this.file.read(target, 0, target.length, first * this.pageBytes);
    for (const page of pages) {
      const at = (page - first) * this.pageBytes;
      const overflow = at + PAGE_HEADER_BYTES <= read ? pageOverflow(target.subarray(at)) : Infinity;
      const end = at + (1 + overflow) * this.pageBytes;
      if (end > read || page < 2 || page + overflow >= tree.highWaterMark) {
        if (isWorthMore(page)) visit(page, readNode(this.file, page, this.pageBytes, tree));
        continue;
      }
      const node = target.subarray(at, end);
      const fault = damageOf(node, page, tree);
      if (fault !== undefined) throw damaged(this.file, page, this.pageBytes, fault);
      visit(page, node);
    }
  }
}

/** The largest of these lengths that wastes at most half of what is read. */
function expectedPagesOf(leafPages: readonly number[]): number {
  const mean = leafPages.reduce((sum, pages) => sum + pages, 0) / leafPages.length;
  const limit = Math.min(2 * mean, EXPECTED_PAGES_MAX);
  return leafPages.reduce((most, pages) => (pages > most && pages <= limit ? pages : most), 1);
}
