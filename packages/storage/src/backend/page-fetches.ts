/**
 * Turns misses into fetches. Reads note their missing pages, `take` makes one fetch of them, and
 * its response fills the cache.
 *
 * - Until it is completed, a fetch counts as a reader of every transaction that added a page to it.
 *   So its pages are not overwritten before they are in the cache, and any other tree that has one
 *   of them meanwhile has the same node there.
 * - What a read has used stays in the cache from its miss until its repetition after the response.
 */

import { assert } from "@etcd-ts/base";
import type { Tree } from "../bbolt/index.ts";
import type { FetchIds, PageFetch, PageNode } from "./backend-types.ts";
import type { PageCache } from "./page-cache.ts";

/** The most pages in one fetch. A step that misses more requests the rest when it is repeated. */
const FETCH_PAGES_MAX = 4096;
/** A scan requests about this much together, so that it is faster than the writes that it follows. */
const AHEAD_BYTES = 2 * 1024 * 1024;
const [NODES_AHEAD_MIN, NODES_AHEAD_MAX] = [32, 256];

interface Fetch {
  readonly transactions: readonly number[];
  readonly epoch: number;
  readonly pages: ReadonlySet<number>;
}

export class PageFetches {
  /** How many nodes a scan should request, judging by the size of the last ones. */
  nodesAhead = NODES_AHEAD_MIN;
  private readonly missing = new Set<number>();
  private readonly missingTransactions = new Set<number>();
  private readonly inFlight = new Map<number, Fetch>();
  private readonly pagesInFlight = new Set<number>();
  /**
   * Epochs of the fetches that completed since the last `take`. Their reads are now being
   * repeated.
   */
  private repeatedEpoch = Infinity;

  /** `file`: the file of the pages. `ids`: shared by the fetches of all files. */
  constructor(
    private readonly cache: PageCache,
    private readonly readers: Readers,
    private readonly file: number,
    private readonly ids: FetchIds,
  ) {}

  has(id: number): boolean {
    return this.inFlight.has(id);
  }

  /** Number of fetches without a response. */
  get count(): number {
    return this.inFlight.size;
  }

  /** Notes that a read in a tree of `transaction` misses this page. */
  note(page: number, transaction: number): void {
    if (this.pagesInFlight.has(page)) return;
    if (this.missing.size >= FETCH_PAGES_MAX) return;
    this.missing.add(page);
    if (!this.missingTransactions.has(transaction)) this.readFrom(transaction);
  }

  /**
   * `newest` is the last tree of the file. High-water marks never decrease, so it also limits the
   * pages of older trees.
   */
  take(newest: Tree): PageFetch | undefined {
    this.repeatedEpoch = Infinity;
    const fetch = this.missing.size > 0 ? this.begin(newest) : undefined;
    this.protect();
    return fetch;
  }

  complete(id: number, nodes: readonly PageNode[]): void {
    const fetch = this.inFlight.get(id);
    assert(fetch !== undefined, "pages of a fetch that is not in flight");
    assert(nodes.length === fetch.pages.size, "a fetch is completed in part");
    this.inFlight.delete(id);
    for (const transaction of fetch.transactions) this.readers.remove(transaction);
    if (fetch.epoch < this.repeatedEpoch) this.repeatedEpoch = fetch.epoch;
    let bytes = 0;
    for (const node of nodes) {
      bytes += node.bytes.length;
      assert(fetch.pages.has(node.id), "a fetch is completed with another page");
      this.pagesInFlight.delete(node.id);
      this.cache.insert(node.id, node.bytes);
    }
    const fitting = Math.floor((AHEAD_BYTES * nodes.length) / bytes);
    this.nodesAhead = Math.max(NODES_AHEAD_MIN, Math.min(fitting, NODES_AHEAD_MAX));
    this.protect();
  }

  private begin({ root, highWaterMark }: Tree): PageFetch {
    const id = ++this.ids.last;
    const pages = new Set(this.missing);
    this.inFlight.set(id, { transactions: [...this.missingTransactions], epoch: this.cache.epoch, pages });
    for (const page of pages) this.pagesInFlight.add(page);
    this.missing.clear();
    this.missingTransactions.clear();
    this.cache.epoch++;
    return { id, file: this.file, pages: [...pages], root, highWaterMark };
  }

  /**
   * The next fetch counts as a reader from its first miss on: the view that missed may be closed
   * before the fetch begins.
   */
  private readFrom(transaction: number): void {
    this.readers.add(transaction);
    this.missingTransactions.add(transaction);
  }

  private protect(): void {
    let from = this.repeatedEpoch;
    for (const fetch of this.inFlight.values()) if (fetch.epoch < from) from = fetch.epoch;
    this.cache.protectedFrom = from;
    this.cache.trim();
  }
}

/**
 * Counts the readers of each transaction: views, running fetches, pinned roots, and the loop's own
 * root. A page that belongs to the tree of such a transaction is not overwritten.
 */
export class Readers {
  /** Ascending. Each has at least one reader. */
  private readonly transactions: number[] = [];
  private readonly counts: number[] = [];

  /** Total number of readers. */
  get count(): number {
    return this.counts.reduce((sum, count) => sum + count, 0);
  }

  /** The transactions that are read, ascending. */
  all(): number[] {
    return [...this.transactions];
  }

  add(transaction: number): void {
    let at = this.transactions.length;
    while (at > 0 && this.transactions[at - 1]! > transaction) at--;
    if (at > 0 && this.transactions[at - 1] === transaction) {
      this.counts[at - 1] = this.counts[at - 1]! + 1;
      return;
    }
    this.transactions.splice(at, 0, transaction);
    this.counts.splice(at, 0, 1);
  }

  remove(transaction: number): void {
    const at = this.transactions.indexOf(transaction);
    assert(at >= 0, "a reader ends that never began");
    this.counts[at] = this.counts[at]! - 1;
    if (this.counts[at]! > 0) return;
    this.transactions.splice(at, 1);
    this.counts.splice(at, 1);
  }
}
