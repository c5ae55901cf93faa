/**
 * Nodes of the tree in the loop's memory, by the number of their first page, with a limit in bytes.
 * Nodes never change. The report of a commit drops the pages that were rewritten; holders of the
 * old bytes keep them.
 *
 * Eviction is a clock: a node that was read since the last round stays for one more. Nodes that
 * were read in epoch `protectedFrom` or later are never evicted, even beyond the limit. So a read
 * that waits for a fetch finds its other pages again, and each repetition gets further
 * (`page-fetches.ts` moves both numbers).
 *
 * The leaves of one fetch share a buffer. A list reads gigabytes of them, each once, and must
 * neither pay for a copy nor evict the branches. So only the last few buffers are kept. When one is
 * given up, its leaves get memory of their own if they were read again, if they came with few
 * others, or if the cache is half empty.
 */

import { assert } from "@etcd-ts/base";
import type { PageSource } from "../bbolt/index.ts";

/** Approximate memory of a node in addition to its bytes. */
const NODE_BYTES = 160;

const SHARED_BYTES_MAX = 8 * 1024 * 1024;
/** A larger buffer comes from a list or a scan. */
const BULK_BYTES = 256 * 1024;

interface SharedBuffer {
  readonly pages: number[];
  /** The epoch in which its nodes were inserted. */
  readonly epoch: number;
}

export class PageCache implements PageSource {
  bytes = 0;
  /** Each fetch increases the epoch. */
  epoch = 0;
  protectedFrom = Infinity;
  private readonly slots = new Map<number, number>();
  /**
   * By slot: page (-1: none), node, epoch of the last read, and whether it was read since the last
   * round.
   */
  private readonly pages: number[] = [];
  private readonly nodes: (Uint8Array | undefined)[] = [];
  private readonly epochs: number[] = [];
  private readonly referenced: boolean[] = [];
  private readonly free: number[] = [];
  private hand = 0;
  /** The oldest comes first. */
  private readonly shared = new Map<ArrayBufferLike, SharedBuffer>();
  private sharedBytes = 0;

  constructor(private readonly bytesMax: number) {}

  get count(): number {
    return this.slots.size;
  }

  node(page: number): Uint8Array | undefined {
    const slot = this.slots.get(page);
    if (slot === undefined) return undefined;
    this.epochs[slot] = this.epoch;
    this.referenced[slot] = true;
    return this.nodes[slot];
  }

  has(page: number): boolean {
    return this.slots.has(page);
  }

  insert(page: number, node: Uint8Array): void {
    assert(!this.slots.has(page), "a page enters the cache twice");
    const slot = this.free.pop() ?? this.pages.length;
    this.slots.set(page, slot);
    this.pages[slot] = page;
    this.nodes[slot] = node;
    this.epochs[slot] = this.epoch;
    this.referenced[slot] = true;
    this.bytes += node.length + NODE_BYTES;
    if (node.length < node.buffer.byteLength) this.addShared(page, node.buffer);
  }

  drop(page: number): void {
    const slot = this.slots.get(page);
    if (slot !== undefined) this.dropSlot(slot);
  }

  clear(): void {
    for (let slot = 0; slot < this.pages.length; slot++) if (this.pages[slot] !== -1) this.dropSlot(slot);
  }

  /** Evicts until the limit is kept or all remaining nodes are protected. */
  trim(): void {
    for (const [buffer, nodes] of this.shared) {
      const isKept = this.sharedBytes <= Math.min(this.bytesMax / 4, SHARED_BYTES_MAX);
      if (isKept || nodes.epoch >= this.protectedFrom) break;
      this.dropShared(buffer, nodes);
    }
    for (let steps = 2 * this.pages.length; this.bytes > this.bytesMax && steps > 0; steps--) {
      this.hand = this.hand + 1 < this.pages.length ? this.hand + 1 : 0;
      this.passOver(this.hand);
    }
  }

  invariants(): void {
    let bytes = 0;
    for (const [page, slot] of this.slots) {
      assert(this.pages[slot] === page, "cache slot of another page");
      bytes += this.nodes[slot]!.length + NODE_BYTES;
    }
    assert(bytes === this.bytes, "cache bytes miscounted");
    assert(this.slots.size + this.free.length === this.pages.length, "cache slots leaked");
  }

  private addShared(page: number, buffer: ArrayBufferLike): void {
    const known = this.shared.get(buffer);
    if (known !== undefined) return void known.pages.push(page);
    this.shared.set(buffer, { pages: [page], epoch: this.epoch });
    this.sharedBytes += buffer.byteLength;
  }

  private dropShared(buffer: ArrayBufferLike, { pages, epoch }: SharedBuffer): void {
    this.shared.delete(buffer);
    this.sharedBytes -= buffer.byteLength;
    const isWorthCopying = buffer.byteLength <= BULK_BYTES || this.bytes <= this.bytesMax / 2;
    for (const page of pages) {
      const slot = this.slots.get(page);
      if (slot === undefined || this.nodes[slot]!.buffer !== buffer) continue;
      if (isWorthCopying || this.epochs[slot]! > epoch) this.nodes[slot] = this.nodes[slot]!.slice();
      else this.dropSlot(slot);
    }
  }

  private passOver(slot: number): void {
    if (this.pages[slot] === -1 || this.epochs[slot]! >= this.protectedFrom) return;
    if (this.referenced[slot]) this.referenced[slot] = false;
    else this.dropSlot(slot);
  }

  private dropSlot(slot: number): void {
    this.bytes -= this.nodes[slot]!.length + NODE_BYTES;
    this.slots.delete(this.pages[slot]!);
    this.pages[slot] = -1;
    this.nodes[slot] = undefined;
    this.free.push(slot);
  }
}
