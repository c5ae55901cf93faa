/**
 * Which pages a commit may overwrite. A node that transaction W wrote and F freed belongs to the
 * trees from W to F - 1. It may be overwritten when F's meta page is durable (until then a crash
 * returns to a tree with the node), by a transaction after F, and when none of those trees is read.
 * Until then it is *pending*. So a long reader keeps only its own tree.
 *
 * A pending node is filed under the newest tree that may still need it, and is visited again only
 * when that tree has no reader left. So what a long reader keeps adds nothing to a commit's work.
 *
 * Until the free pages of the file are known, no page is handed out or released: the walk counts as
 * a reader of the transaction at which the file was opened.
 *
 * Invariant: free, pending and used pages are disjoint. Together with the two meta pages they are
 * all pages below the high-water mark.
 */

import { assert } from "@etcd-ts/base";
import { FreeMap } from "./free-map.ts";
import { WriteTimes } from "./write-times.ts";

export class FreeList {
  /** Whether the free pages of the opened file are known. */
  ready = false;
  /** Number of pages that were freed and cannot be reused yet. */
  pendingCount = 0;
  private readonly free = new FreeMap();
  /** Pairs of first page and number of pages, by the newest transaction that may need them. */
  private readonly pending = new Map<number, number[]>();
  private readonly writeTimes = new WriteTimes();
  /** First pages of the nodes of the last commit. They matter only if an older reader remains. */
  private lastWritten: readonly number[] = [];
  /** The arguments of the last {@link release}. */
  private durable = 0;
  private readers: ReadonlySet<number> = new Set();

  get freeCount(): number {
    return this.free.count;
  }

  /**
   * Takes the lowest run of free pages. Returns undefined if there is none: then the file grows.
   */
  take(pages: number): number | undefined {
    if (!this.ready) return undefined;
    const page = this.free.find(pages);
    if (page !== undefined) this.free.remove(page, pages);
    return page;
  }

  /** Records a node that `transaction` has freed: it belongs to the tree before it. */
  freed(transaction: number, page: number, pages: number): void {
    assert(transaction > this.durable, "pages freed by an earlier transaction");
    this.keepFor(transaction - 1, page, pages);
    this.pendingCount += pages;
  }

  /** Returns pages that the running transaction has taken but not used. Nothing has read them. */
  giveBack(page: number, pages: number): void {
    this.free.add(page, pages);
  }

  /** Call after each commit, with the first pages of the nodes that it wrote. */
  onCommitted(writtenPages: readonly number[]): void {
    this.lastWritten = writtenPages;
  }

  /**
   * Call before each commit. Makes the nodes reusable that are neither in the tree of `durable`,
   * the last commit, nor in that of a transaction in `readers`, which may come in any order.
   */
  release(durable: number, readers: readonly number[]): void {
    assert(
      readers.every((reader) => reader >= this.durable || this.readers.has(reader)),
      "a reader begins at a tree that was released",
    );
    this.durable = durable;
    this.readers = new Set([...readers, durable]);
    const ascending = [...this.readers].sort((a, b) => a - b);
    const oldest = ascending[0]!;
    this.writeTimes.forgetTo(oldest);
    if (oldest < durable) for (const page of this.lastWritten) this.writeTimes.record(durable, page);
    this.lastWritten = [];
    if (!this.ready) return;
    for (const [transaction, runs] of this.pending) {
      if (this.readers.has(transaction)) continue;
      this.pending.delete(transaction);
      const olderReader = ascending.findLast((reader) => reader < transaction);
      this.passOn(runs, olderReader);
    }
  }

  /** Call when the free pages of the opened file are known. */
  becomeReady(forEachFree: (visit: (page: number, pages: number) => void) => void): void {
    assert(!this.ready, "free list is known already");
    forEachFree((page, pages) => this.free.add(page, pages));
    this.ready = true;
  }

  forEachFree(visit: (page: number, pages: number) => void): void {
    this.free.forEachRun(visit);
  }

  forEachPending(visit: (page: number, pages: number) => void): void {
    for (const runs of this.pending.values()) {
      for (let i = 0; i < runs.length; i += 2) visit(runs[i]!, runs[i + 1]!);
    }
  }

  /**
   * Keeps the nodes that the next older reader has too, and frees the others. Those were written
   * after it, so no still older reader has them.
   */
  private passOn(runs: readonly number[], reader: number | undefined): void {
    for (let i = 0; i < runs.length; i += 2) {
      const page = runs[i]!;
      const pages = runs[i + 1]!;
      if (reader !== undefined && this.writeTimes.of(page) <= reader) this.keepFor(reader, page, pages);
      else {
        this.free.add(page, pages);
        this.pendingCount -= pages;
      }
    }
  }

  private keepFor(transaction: number, page: number, pages: number): void {
    const runs = this.pending.get(transaction);
    if (runs === undefined) this.pending.set(transaction, [page, pages]);
    else runs.push(page, pages);
  }
}
