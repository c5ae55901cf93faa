/**
 * Reads committed pages for the reader thread: whole nodes by page number, checked, with
 * neighbouring pages in one read. It only reads pages of pinned trees, which do not change
 * meanwhile.
 */

import type { Tree } from "../bbolt/checksum.ts";
import { PAGE_HEADER_BYTES, pageOverflow } from "../bbolt/page-layout.ts";
import { damaged, damageOf, readNode } from "../bbolt/page-store.ts";
import type { DiskFile } from "../disk/disk.ts";
import type { PageNode } from "./backend-types.ts";

/** Up to this many unwanted pages between two wanted ones are read with them. */
const GAP_PAGES_MAX = 8;
const RUN_BYTES_MAX = 1024 * 1024;

/** Nodes one after the other. Passing one buffer to another thread costs far less than many. */
export interface PackedNodes {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly ids: number[];
  readonly ends: number[];
}

/** Gives each node memory of its own, so that the cache can drop it alone. */
export function unpackNodes({ bytes, ids, ends }: PackedNodes): PageNode[] {
  if (ends[0] === bytes.length) return [{ id: ids[0]!, bytes }];
  return ids.map((id, i) => ({ id, bytes: bytes.slice(ends[i - 1] ?? 0, ends[i]) }));
}

export class NodeFile {
  private scratch = new Uint8Array(0);

  constructor(
    readonly file: DiskFile,
    readonly pageBytes: number,
  ) {}

  /** Returns the nodes in ascending order of pages, each in memory of its own. */
  readNodes(pages: readonly number[], tree: Tree): PageNode[] {
    return unpackNodes(this.readPacked(pages, tree));
  }

  readPacked(pages: readonly number[], tree: Tree): PackedNodes {
    if (pages.length === 1) {
      // `readNode` allocates it.
      const bytes = readNode(this.file, pages[0]!, this.pageBytes, tree) as Uint8Array<ArrayBuffer>;
      return { bytes, ids: [...pages], ends: [bytes.length] };
    }
    let bytes = new Uint8Array(pages.length * this.pageBytes);
    const [ids, ends]: [number[], number[]] = [[], []];
    const add: VisitNode = (id, node) => {
      const at = ends.at(-1) ?? 0;
      if (at + node.length > bytes.length) {
        const packed = bytes.subarray(0, at);
        bytes = new Uint8Array(Math.max(at + node.length, 2 * bytes.length));
        bytes.set(packed);
      }
      bytes.set(node, at);
      ids.push(id);
      ends.push(at + node.length);
    };
    this.forEachRun(pages, (run) => {
      if (run.length === 1) add(run[0]!, readNode(this.file, run[0]!, this.pageBytes, tree));
      else this.readRun(run, tree, add);
    });
    return { bytes, ids, ends };
  }

  /**
   * Reads the nodes into `target`, which must have space for `targetBytes(pages)`. Nodes with
   * overflow pages that do not fit get memory of their own, or are left out unless `isWorthMore`.
   */
  readInto(
    target: Uint8Array,
    pages: readonly number[],
    tree: Tree,
    visit: VisitNode,
    isWorthMore: (page: number) => boolean,
  ): void {
    let used = 0;
    this.forEachRun(pages, (run) => {
      const bytes = this.runBytes(run);
      this.readAt(target.subarray(used, used + bytes), run, tree, visit, isWorthMore);
      used += bytes;
    });
  }

  targetBytes(pages: readonly number[]): number {
    let bytes = 0;
    this.forEachRun(pages, (run) => {
      bytes += this.runBytes(run);
    });
    return bytes;
  }

  close(): void {
    this.file.close();
  }

  /** Groups the pages into runs that are each worth one read. */
  private forEachRun(pages: readonly number[], visit: (run: readonly number[]) => void): void {
    const sorted = Float64Array.from(pages).sort();
    const runPagesMax = Math.max(1, Math.floor(RUN_BYTES_MAX / this.pageBytes));
    let run: number[] = [];
    for (const page of sorted) {
      const gap = run.length === 0 ? 0 : page - run[run.length - 1]! - 1;
      if (gap > GAP_PAGES_MAX || (run.length > 0 && page - run[0]! >= runPagesMax)) {
        visit(run);
        run = [];
      }
      run.push(page);
    }
    if (run.length > 0) visit(run);
  }

  private runBytes(run: readonly number[]): number {
    return (run[run.length - 1]! - run[0]! + 1) * this.pageBytes;
  }

  private readRun(run: readonly number[], tree: Tree, visit: VisitNode): void {
    const bytes = this.runBytes(run);
    if (this.scratch.length < bytes) this.scratch = new Uint8Array(bytes);
    this.readAt(this.scratch.subarray(0, bytes), run, tree, visit);
  }

  private readAt(
    target: Uint8Array,
    run: readonly number[],
    tree: Tree,
    visit: VisitNode,
    isWorthMore?: (page: number) => boolean,
  ): void {
    const first = run[0]!;
    const read = this.file.read(target, 0, target.length, first * this.pageBytes);
    for (const page of run) {
      const at = (page - first) * this.pageBytes;
      const overflow = at + PAGE_HEADER_BYTES <= read ? pageOverflow(target.subarray(at)) : Infinity;
      const end = at + (1 + overflow) * this.pageBytes;
      if (end > read || page + overflow >= tree.highWaterMark) {
        if (isWorthMore?.(page) ?? true) visit(page, readNode(this.file, page, this.pageBytes, tree));
        continue;
      }
      const node = target.subarray(at, end);
      const fault = damageOf(node, page, tree);
      if (fault !== undefined) throw damaged(this.file, page, this.pageBytes, fault);
      visit(page, node);
    }
  }
}

export type VisitNode = (page: number, node: Uint8Array) => void;
