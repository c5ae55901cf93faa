/**
 * Which pages a commit may overwrite. A page that transaction T freed belongs to the trees before
 * T. It may be overwritten when T's meta page is durable (until then a crash returns to a tree with
 * the page), by a transaction after T, and when all roots in use are of T or later (`oldestReader
 * >= T`). Until then it is *pending*.
 *
 * Until the free pages of the file are known, no page is handed out or released: the walk counts as
 * a reader of the transaction at which the file was opened.
 *
 * Invariant: free, pending and used pages are disjoint. Together with the two meta pages they are
 * all pages below the high-water mark.
 */

import { assert } from "@etcd-ts/base";
import { FreeMap } from "./free-map.ts";

interface PendingPages {
  readonly transaction: number;
  /** Pairs of first page and number of pages. */
  readonly runs: number[];
}

export class FreeList {
  /** Whether the free pages of the opened file are known. */
  ready = false;
  /** Number of pages that were freed and cannot be reused yet. */
  pendingCount = 0;
  private readonly free = new FreeMap();
  /** The pages of the oldest transaction come first. */
  private readonly pending: PendingPages[] = [];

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

  /** Records pages that `transaction` has freed: they belong to the tree before it. */
  freed(transaction: number, page: number, pages: number): void {
    let last = this.pending[this.pending.length - 1];
    assert(last === undefined || last.transaction <= transaction, "pages freed by an earlier transaction");
    if (last === undefined || last.transaction !== transaction) {
      last = { transaction, runs: [] };
      this.pending.push(last);
    }
    last.runs.push(page, pages);
    this.pendingCount += pages;
  }

  /** Returns pages that the running transaction has taken but not used. Nothing has read them. */
  giveBack(page: number, pages: number): void {
    this.free.add(page, pages);
  }

  /** Makes the pages reusable that transactions up to and including `transaction` have freed. */
  releaseTo(transaction: number): void {
    if (!this.ready) return;
    let released = 0;
    for (const { transaction: freedBy, runs } of this.pending) {
      if (freedBy > transaction) break;
      for (let i = 0; i < runs.length; i += 2) {
        this.free.add(runs[i]!, runs[i + 1]!);
        this.pendingCount -= runs[i + 1]!;
      }
      released++;
    }
    this.pending.splice(0, released);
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
    for (const { runs } of this.pending) {
      for (let i = 0; i < runs.length; i += 2) visit(runs[i]!, runs[i + 1]!);
    }
  }
}
