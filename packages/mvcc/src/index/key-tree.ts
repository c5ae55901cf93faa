/**
 * The order of keys: a B+tree over slots. Branches count the live keys below them.
 *
 * - Nodes are packed words ({@link NodePool}). Each entry has a head: the four bytes of its key
 *   after the prefix that all keys of the node share, as one word that sorts like the bytes. A
 *   search is a binary search over heads, and only equal heads compare keys.
 * - A leaf's entry is a slot number, or its complement if the key is not live (deleted, but still
 *   visible to readers of older revisions). Only live keys are counted.
 * - A branch has a separator before each child but the first: a short key of its own, above every
 *   key to its left and not above any to its right. A separator lasts as long as its nodes. So a
 *   key that is routed to a node between two separators surely begins with the node's prefix. Nodes
 *   at the left and right edge have no such guarantee, and compare the prefix first.
 *
 * Slots and arena know where the keys and records are.
 */

import { assert } from "@etcd-ts/base";
import { keyStartAt } from "../records/key-value.ts";
import type { Arena, ArenaParts } from "./arena.ts";
import type { KeySlots } from "./key-slots.ts";
import { NODE_HEADER, NODE_LIVE, NODE_PREFIX, type NodePool, type PoolParts } from "./node-pool.ts";
import { compareRecordKey, headOf, recordKey, sharedLength, shortestBetween } from "./record-keys.ts";
import { RECORD_HEADER_BYTES, SLAB_SHIFT, type Slab, UNIT_MASK } from "./slab.ts";
import { buildTree } from "./tree-build.ts";
import { checkTree } from "./tree-check.ts";
import { slotOf, TreeNodes } from "./tree-nodes.ts";

const HEIGHT_MAX = 24;

export interface TreeParts {
  readonly leaves: PoolParts;
  readonly branches: PoolParts;
  readonly separators: ArenaParts;
  readonly root: number;
  readonly height: number;
  readonly count: number;
  readonly live: number;
}

export class KeyTree {
  /** The nodes visited by the last {@link find}, root first, and the entry taken in each. */
  readonly pathNodes = new Int32Array(HEIGHT_MAX);
  readonly pathEntries = new Int32Array(HEIGHT_MAX);
  /** Number of branch levels above the leaves. */
  height = 0;
  root: number;
  /** Number of all keys, live or not. */
  count = 0;
  /** Number of live keys. */
  live = 0;

  /** The leaf of the path is at the left or right edge. */
  private leafAtEdge = true;
  /** The last key searched for does not begin with the prefix of its leaf. */
  private foreignPrefix = false;

  readonly leaves: NodePool;
  readonly branches: NodePool;
  private readonly nodes: TreeNodes;
  private readonly balance: TreeBalance;

  constructor(
    private readonly slots: KeySlots,
    private readonly arena: Arena,
    readonly capacity: number,
  ) {
    this.nodes = new TreeNodes(slots, arena, capacity);
    this.leaves = this.nodes.leaves;
    this.branches = this.nodes.branches;
    this.root = this.leaves.allocate();
    this.balance = new TreeBalance(this, this.nodes);
  }

  /**
   * Searches for a key and remembers the path to its place. Returns its slot, live or not, or −1 if
   * it is unknown: the path then leads to where it belongs.
   */
  find(key: Uint8Array): number {
    let node = this.root;
    let atLeftEdge = true;
    let atRightEdge = true;
    const height = this.height;
    for (let level = 0; level < height; level++) {
      const words = this.branches.words(node);
      const at = this.branches.at(node);
      const entry = this.childFor(words, at, key, atLeftEdge || atRightEdge);
      this.pathNodes[level] = node;
      this.pathEntries[level] = entry;
      if (entry > 0) atLeftEdge = false;
      if (entry < (words[at] as number) - 1) atRightEdge = false;
      node = words[at + NODE_HEADER + this.capacity + entry] as number;
    }
    this.pathNodes[height] = node;
    this.leafAtEdge = atLeftEdge || atRightEdge;
    return this.findInLeaf(node, key);
  }

  /** Inserts a key where {@link find} has just searched for it in vain. */
  insert(slot: number, key: Uint8Array, isLive: boolean): void {
    if (this.leafIsFull) this.balance.ensureCapacity(key);
    const leaf = this.pathNodes[this.height] as number;
    const entry = this.pathEntries[this.height] as number;
    const words = this.leaves.words(leaf);
    const at = this.leaves.at(leaf);
    const entries = words[at] as number;
    if (this.foreignPrefix) this.nodes.setLeafPrefix(leaf, sharedLength(this.nodes.leafKey(leaf, 0), key));
    else if (entries === 0 && this.leafAtEdge) words[at + NODE_PREFIX] = key.length;
    const heads = at + NODE_HEADER;
    const slots = heads + this.capacity;
    for (let i = entries; i > entry; i--) {
      words[heads + i] = words[heads + i - 1] as number;
      words[slots + i] = words[slots + i - 1] as number;
    }
    words[heads + entry] = headOf(key, 0, key.length, words[at + NODE_PREFIX] as number);
    words[slots + entry] = isLive ? slot : ~slot;
    words[at] = entries + 1;
    this.count++;
    if (isLive) this.addLive(1);
  }

  private get leafIsFull(): boolean {
    const leaf = this.pathNodes[this.height] as number;
    return this.leaves.words(leaf)[this.leaves.at(leaf)] === this.capacity;
  }

  /** Changes whether the key that {@link find} has just found is live. */
  setLive(on: boolean): void {
    const leaf = this.pathNodes[this.height] as number;
    const words = this.leaves.words(leaf);
    const at = this.leaves.at(leaf) + NODE_HEADER + this.capacity + (this.pathEntries[this.height] as number);
    const entry = words[at] as number;
    assert(entry < 0 === on, "liveness changes");
    words[at] = ~entry;
    this.addLive(on ? 1 : -1);
  }

  /** Removes the key that {@link find} has just found, which must not be live. */
  remove(): void {
    const leaf = this.pathNodes[this.height] as number;
    const entry = this.pathEntries[this.height] as number;
    const words = this.leaves.words(leaf);
    const at = this.leaves.at(leaf);
    const entries = words[at] as number;
    const heads = at + NODE_HEADER;
    const slots = heads + this.capacity;
    assert((words[slots + entry] as number) < 0, "a live key is not forgotten");
    words.copyWithin(heads + entry, heads + entry + 1, heads + entries);
    words.copyWithin(slots + entry, slots + entry + 1, slots + entries);
    words[at] = entries - 1;
    this.count--;
    if (entries - 1 < this.capacity >> 2) this.balance.mergeLeaf();
  }

  /** Number of live keys below `key`. */
  rank(key: Uint8Array): number {
    this.find(key);
    let rank = 0;
    for (let level = 0; level < this.height; level++) {
      const node = this.pathNodes[level] as number;
      const words = this.branches.words(node);
      const counts = this.branches.at(node) + NODE_HEADER + 2 * this.capacity;
      const entry = this.pathEntries[level] as number;
      for (let i = 0; i < entry; i++) rank += words[counts + i] as number;
    }
    const leaf = this.pathNodes[this.height] as number;
    const words = this.leaves.words(leaf);
    const slots = this.leaves.at(leaf) + NODE_HEADER + this.capacity;
    const entry = this.pathEntries[this.height] as number;
    for (let i = 0; i < entry; i++) if ((words[slots + i] as number) >= 0) rank++;
    return rank;
  }

  /** Negative, zero or positive if the slot's key is before, equal to or after `key`. */
  compareSlot(slot: number, key: Uint8Array): number {
    const reference = this.slots.record(slot);
    const slab = this.arena.slabs[reference >>> SLAB_SHIFT] as Slab;
    return compareRecordKey(slab.bytes, ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES, key, 0);
  }

  /**
   * Fills an empty tree with all keys at once: slots in the order of their keys, as complements if
   * not live.
   */
  build(entries: Int32Array): void {
    assert(this.count === 0 && this.height === 0, "a tree is built when it is empty");
    if (entries.length === 0) return;
    this.leaves.free(this.root);
    const built = buildTree(this.nodes, entries);
    this.root = built.root;
    this.height = built.height;
    this.live = built.live;
    this.count = entries.length;
  }

  /** Returns the tree's memory, for a transfer to another thread. */
  detach(): TreeParts {
    const { root, height, count, live, nodes } = this;
    const leaves = this.leaves.detach();
    const branches = this.branches.detach();
    return { leaves, branches, separators: nodes.separators.detach(), root, height, count, live };
  }

  adoptParts(parts: TreeParts): void {
    assert(this.count === 0 && this.height === 0, "only a new tree takes another's nodes");
    this.leaves.adopt(parts.leaves);
    this.branches.adopt(parts.branches);
    this.nodes.separators.adopt(parts.separators);
    this.root = parts.root;
    this.height = parts.height;
    this.count = parts.count;
    this.live = parts.live;
  }

  // ---- search -----------------------------------------------------------------------------------

  /** Index of the child whose range holds the key. */
  private childFor(words: Int32Array, at: number, key: Uint8Array, onRim: boolean): number {
    const entries = words[at] as number;
    const heads = at + NODE_HEADER;
    const separators = heads + 3 * this.capacity;
    const prefix = words[at + NODE_PREFIX] as number;
    if (entries === 1) return 0;
    if (onRim && prefix > 0) {
      const order = this.comparePrefix(this.nodes.separators, words[separators + 1]! >>> 0, key, prefix);
      if (order !== 0) return order > 0 ? 0 : entries - 1;
    }
    const head = headOf(key, 0, key.length, prefix);
    // Find the last separator at or below the key. Entry 0 has none.
    let lo = 0;
    let hi = entries - 1;
    while (lo < hi) {
      const middle = (lo + hi + 1) >>> 1;
      const other = words[heads + middle] as number;
      const above =
        other > head ||
        (other === head && this.compareSeparator(words[separators + middle]! >>> 0, key, prefix) > 0);
      if (above) hi = middle - 1;
      else lo = middle;
    }
    return lo;
  }

  private findInLeaf(leaf: number, key: Uint8Array): number {
    const words = this.leaves.words(leaf);
    const at = this.leaves.at(leaf);
    const entries = words[at] as number;
    const heads = at + NODE_HEADER;
    const slots = heads + this.capacity;
    const prefix = words[at + NODE_PREFIX] as number;
    this.foreignPrefix = false;
    if (this.leafAtEdge && prefix > 0 && entries > 0) {
      const order = this.comparePrefix(
        this.arena,
        this.slots.record(slotOf(words[slots] as number)),
        key,
        prefix,
      );
      if (order !== 0) {
        this.foreignPrefix = true;
        this.pathEntries[this.height] = order > 0 ? 0 : entries;
        return -1;
      }
    }
    const head = headOf(key, 0, key.length, prefix);
    let lo = 0;
    let hi = entries;
    while (lo < hi) {
      const middle = (lo + hi) >>> 1;
      const other = words[heads + middle] as number;
      if (other < head) lo = middle + 1;
      else if (other > head) hi = middle;
      else {
        const slot = slotOf(words[slots + middle] as number);
        const order = this.compareSlotFrom(slot, key, prefix);
        if (order === 0) {
          this.pathEntries[this.height] = middle;
          return slot;
        }
        if (order < 0) lo = middle + 1;
        else hi = middle;
      }
    }
    this.pathEntries[this.height] = lo;
    return -1;
  }

  private compareSlotFrom(slot: number, key: Uint8Array, from: number): number {
    const reference = this.slots.record(slot);
    const slab = this.arena.slabs[reference >>> SLAB_SHIFT] as Slab;
    return compareRecordKey(slab.bytes, ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES, key, from);
  }

  private compareSeparator(reference: number, key: Uint8Array, from: number): number {
    const slab = this.nodes.separators.slabs[reference >>> SLAB_SHIFT] as Slab;
    return compareRecordKey(slab.bytes, ((reference & UNIT_MASK) << 4) + RECORD_HEADER_BYTES, key, from);
  }

  /**
   * Compares the first `prefix` bytes of the record's key with those of `key`. Zero: `key` begins
   * with them.
   */
  private comparePrefix(arena: Arena, reference: number, key: Uint8Array, prefix: number): number {
    const bytes = arena.bytes(reference);
    const start = keyStartAt(bytes, arena.start(reference));
    const shared = Math.min(prefix, key.length);
    for (let i = 0; i < shared; i++) {
      const difference = (bytes[start + i] as number) - (key[i] as number);
      if (difference !== 0) return difference;
    }
    return prefix - shared;
  }

  private addLive(change: number): void {
    const height = this.height;
    for (let level = 0; level < height; level++) {
      const node = this.pathNodes[level] as number;
      const words = this.branches.words(node);
      const at =
        this.branches.at(node) + NODE_HEADER + 2 * this.capacity + (this.pathEntries[level] as number);
      words[at] = (words[at] as number) + change;
    }
    const leaf = this.pathNodes[height] as number;
    const at = this.leaves.at(leaf) + NODE_LIVE;
    const words = this.leaves.words(leaf);
    words[at] = (words[at] as number) + change;
    this.live += change;
  }

  // ---- checks -----------------------------------------------------------------------------------

  invariants(): void {
    const { count, live } = checkTree(this.nodes, this.root, this.height);
    assert(count === this.count && live === this.live, "counts are those of the entries");
  }

  describe(): string {
    return `keys ${this.count} live ${this.live} height ${this.height} leaves ${this.leaves.count} branches ${this.branches.count}`;
  }
}

/**
 * Keeps the nodes of a {@link KeyTree} neither full nor nearly empty: splits and merges them along
 * the path of the last search. This is rare, so the path is searched again after each split.
 */
class TreeBalance {
  private readonly leaves: NodePool;
  private readonly branches: NodePool;
  private readonly capacity: number;

  constructor(
    private readonly tree: KeyTree,
    private readonly nodes: TreeNodes,
  ) {
    this.leaves = nodes.leaves;
    this.branches = nodes.branches;
    this.capacity = tree.capacity;
  }

  // ---- fences -----------------------------------------------------------------------------------

  /** The separator before the subtree at `level` of the path. Undefined at the left edge. */
  private lowFence(level: number): Uint8Array | undefined {
    for (let above = level - 1; above >= 0; above--) {
      const entry = this.tree.pathEntries[above] as number;
      if (entry > 0) return this.nodes.separatorKey(this.tree.pathNodes[above] as number, entry);
    }
    return undefined;
  }

  private highFence(level: number): Uint8Array | undefined {
    for (let above = level - 1; above >= 0; above--) {
      const node = this.tree.pathNodes[above] as number;
      const entry = this.tree.pathEntries[above] as number;
      if (entry + 1 < (this.branches.words(node)[this.branches.at(node)] as number)) {
        return this.nodes.separatorKey(node, entry + 1);
      }
    }
    return undefined;
  }

  // ---- splits -----------------------------------------------------------------------------------

  /** Splits full nodes on the path, top down, until the leaf has space. */
  ensureCapacity(key: Uint8Array): void {
    while (this.entriesAt(this.tree.height) === this.capacity) {
      let level = this.tree.height;
      while (level > 0 && this.entriesAt(level - 1) === this.capacity) level--;
      if (level === this.tree.height) this.splitLeaf();
      else this.splitBranch(level);
      this.tree.find(key);
    }
  }

  private entriesAt(level: number): number {
    const node = this.tree.pathNodes[level] as number;
    const pool = level === this.tree.height ? this.leaves : this.branches;
    return pool.words(node)[pool.at(node)] as number;
  }

  private splitLeaf(): void {
    const capacity = this.capacity;
    const leaf = this.tree.pathNodes[this.tree.height] as number;
    const right = this.leaves.allocate();
    const words = this.leaves.words(leaf);
    const at = this.leaves.at(leaf);
    const rightWords = this.leaves.words(right);
    const rightAt = this.leaves.at(right);
    const low = this.lowFence(this.tree.height);
    const high = this.highFence(this.tree.height);
    // Keys that arrive in order leave full leaves behind. Otherwise both halves keep space.
    const inOrder = high === undefined && this.tree.pathEntries[this.tree.height] === capacity;
    const keep = inOrder ? capacity - 1 : capacity >> 1;
    let movedLive = 0;
    for (let i = keep; i < capacity; i++) {
      const slot = words[at + NODE_HEADER + capacity + i] as number;
      rightWords[rightAt + NODE_HEADER + capacity + i - keep] = slot;
      if (slot >= 0) movedLive++;
    }
    words[at] = keep;
    words[at + NODE_LIVE] = (words[at + NODE_LIVE] as number) - movedLive;
    rightWords[rightAt] = capacity - keep;
    rightWords[rightAt + NODE_LIVE] = movedLive;
    const separator = shortestBetween(this.nodes.leafKey(leaf, keep - 1), this.nodes.leafKey(right, 0));
    this.nodes.refreshLeafPrefix(leaf, low, separator);
    this.nodes.refreshLeafPrefix(right, separator, high);
    this.adopt(this.tree.height, right, movedLive, this.nodes.storeSeparator(separator));
  }

  private splitBranch(level: number): void {
    const capacity = this.capacity;
    const branch = this.tree.pathNodes[level] as number;
    const right = this.branches.allocate();
    const words = this.branches.words(branch);
    const from = this.branches.at(branch);
    const rightWords = this.branches.words(right);
    const to = this.branches.at(right);
    const low = this.lowFence(level);
    const high = this.highFence(level);
    const keep =
      high === undefined && this.tree.pathEntries[level] === capacity - 1 ? capacity - 1 : capacity >> 1;
    for (let column = 0; column < 4; column++) {
      const source = from + NODE_HEADER + column * capacity;
      rightWords.set(words.subarray(source + keep, source + capacity), to + NODE_HEADER + column * capacity);
    }
    words[from] = keep;
    rightWords[to] = capacity - keep;
    let movedLive = 0;
    for (let i = 0; i < capacity - keep; i++) {
      movedLive += rightWords[to + NODE_HEADER + 2 * capacity + i] as number;
    }
    // The separator before the first moved child goes into the parent.
    const reference = rightWords[to + NODE_HEADER + 3 * capacity]! >>> 0;
    const separator = recordKey(this.nodes.separators, reference);
    this.nodes.refreshBranchPrefix(branch, low, separator);
    this.nodes.refreshBranchPrefix(right, separator, high);
    this.adopt(level, right, movedLive, reference);
  }

  /**
   * Puts `right`, which was split off the path's node at `level`, into the parent, which has space.
   */
  private adopt(level: number, right: number, movedLive: number, separator: number): void {
    if (level === 0) this.growRoot();
    const parentLevel = level === 0 ? 0 : level - 1;
    const capacity = this.capacity;
    const parent = this.tree.pathNodes[parentLevel] as number;
    const entry = (this.tree.pathEntries[parentLevel] as number) + 1;
    const words = this.branches.words(parent);
    const at = this.branches.at(parent);
    const entries = words[at] as number;
    const first = at + NODE_HEADER;
    for (let column = 0; column < 4; column++) {
      const from = first + column * capacity;
      words.copyWithin(from + entry + 1, from + entry, from + entries);
    }
    words[at] = entries + 1;
    words[first + capacity + entry] = right;
    words[first + 2 * capacity + entry] = movedLive;
    words[first + 2 * capacity + entry - 1] = (words[first + 2 * capacity + entry - 1] as number) - movedLive;
    words[first + 3 * capacity + entry] = separator;
    this.admitSeparator(parentLevel, entry);
  }

  /**
   * Adds a new root above the old one, which becomes its only child and the second level of the
   * path.
   */
  private growRoot(): void {
    const root = this.branches.allocate();
    const words = this.branches.words(root);
    const at = this.branches.at(root);
    words[at] = 1;
    words[at + NODE_HEADER + this.capacity] = this.tree.root;
    words[at + NODE_HEADER + 2 * this.capacity] = this.tree.live;
    words[at + NODE_HEADER + 3 * this.capacity] = 0;
    this.tree.root = root;
    this.tree.height++;
    assert(this.tree.height < this.tree.pathNodes.length, "the tree is not deeper than its path");
    this.tree.pathNodes[0] = root;
    this.tree.pathEntries[0] = 0;
  }

  /**
   * Adapts a branch's prefix to the separator just placed at `entry`, and sets the head of that
   * one.
   */
  private admitSeparator(level: number, entry: number): void {
    const branch = this.tree.pathNodes[level] as number;
    const words = this.branches.words(branch);
    const at = this.branches.at(branch);
    const key = this.nodes.separatorKey(branch, entry);
    const prefix = words[at + NODE_PREFIX] as number;
    let fitting = prefix;
    if (this.lowFence(level) === undefined || this.highFence(level) === undefined) {
      const isOnly = (words[at] as number) === 2;
      fitting = isOnly ? key.length : sharedLength(key, this.nodes.separatorKey(branch, entry === 1 ? 2 : 1));
    }
    if (fitting < prefix || (words[at] as number) === 2) this.nodes.setBranchPrefix(branch, fitting);
    else words[at + NODE_HEADER + entry] = headOf(key, 0, key.length, prefix);
  }

  // ---- merges -----------------------------------------------------------------------------------

  /**
   * Joins a sparse leaf of the path with a sibling, if both fit into one node with space to spare
   * or if the leaf is empty.
   */
  mergeLeaf(): void {
    if (this.tree.height === 0) return;
    const left = this.leftOfKv(this.tree.height);
    if (left < 0) return;
    const level = this.tree.height - 1;
    const parent = this.tree.pathNodes[level] as number;
    const a = this.nodes.child(parent, left);
    const b = this.nodes.child(parent, left + 1);
    const aWords = this.leaves.words(a);
    const aAt = this.leaves.at(a);
    const bWords = this.leaves.words(b);
    const bAt = this.leaves.at(b);
    const aCount = aWords[aAt] as number;
    const bCount = bWords[bAt] as number;
    if (!this.worthMerging(aCount, bCount)) return;
    const column = NODE_HEADER + this.capacity;
    aWords.set(bWords.subarray(bAt + column, bAt + column + bCount), aAt + column + aCount);
    aWords[aAt] = aCount + bCount;
    aWords[aAt + NODE_LIVE] = (aWords[aAt + NODE_LIVE] as number) + (bWords[bAt + NODE_LIVE] as number);
    this.leaves.free(b);
    this.nodes.separators.free(this.orphan(parent, left + 1));
    this.tree.pathEntries[level] = left;
    this.nodes.refreshLeafPrefix(a, this.lowFence(this.tree.height), this.highFence(this.tree.height));
    this.mergeBranch(level);
  }

  private mergeBranch(level: number): void {
    const branch = this.tree.pathNodes[level] as number;
    const entries = this.branches.words(branch)[this.branches.at(branch)] as number;
    if (level === 0) {
      if (entries === 1) this.shrinkRoot();
      return;
    }
    if (entries >= this.capacity >> 2 && entries > 1) return;
    const left = this.leftOfKv(level);
    if (left < 0) return;
    const parent = this.tree.pathNodes[level - 1] as number;
    const a = this.nodes.child(parent, left);
    const b = this.nodes.child(parent, left + 1);
    const aWords = this.branches.words(a);
    const aAt = this.branches.at(a);
    const bWords = this.branches.words(b);
    const bAt = this.branches.at(b);
    const aCount = aWords[aAt] as number;
    const bCount = bWords[bAt] as number;
    if (!this.worthMerging(aCount, bCount)) return;
    for (let column = 0; column < 4; column++) {
      const offset = NODE_HEADER + column * this.capacity;
      aWords.set(bWords.subarray(bAt + offset, bAt + offset + bCount), aAt + offset + aCount);
    }
    // The separator between the two moves down, before the first child of the right one.
    aWords[aAt + NODE_HEADER + 3 * this.capacity + aCount] = this.orphan(parent, left + 1);
    aWords[aAt] = aCount + bCount;
    this.branches.free(b);
    this.tree.pathEntries[level - 1] = left;
    this.nodes.refreshBranchPrefix(a, this.lowFence(level), this.highFence(level));
    this.mergeBranch(level - 1);
  }

  private shrinkRoot(): void {
    const old = this.tree.root;
    this.tree.root = this.nodes.child(old, 0);
    this.branches.free(old);
    this.tree.height--;
    if (this.tree.height === 0) return;
    const words = this.branches.words(this.tree.root);
    if (words[this.branches.at(this.tree.root)] === 1) this.shrinkRoot();
  }

  /**
   * Entry in the parent of the left one of two siblings, one of which is the path's node at
   * `level`. −1: it has no sibling.
   */
  private leftOfKv(level: number): number {
    const entry = this.tree.pathEntries[level - 1] as number;
    if (entry + 1 < this.entriesAt(level - 1)) return entry;
    return entry - 1;
  }

  private worthMerging(a: number, b: number): boolean {
    if (a === 0 || b === 0) return true;
    return a + b <= this.capacity - (this.capacity >> 2) || (a + b <= this.capacity && (a === 1 || b === 1));
  }

  /**
   * Removes a child, which was merged into the one before it, from its parent. Returns its
   * separator.
   */
  private orphan(parent: number, entry: number): number {
    const words = this.branches.words(parent);
    const at = this.branches.at(parent);
    const entries = words[at] as number;
    const first = at + NODE_HEADER;
    const counts = first + 2 * this.capacity;
    const separator = words[first + 3 * this.capacity + entry]! >>> 0;
    words[counts + entry - 1] = (words[counts + entry - 1] as number) + (words[counts + entry] as number);
    for (let column = 0; column < 4; column++) {
      const from = first + column * this.capacity;
      words.copyWithin(from + entry, from + entry + 1, from + entries);
    }
    words[at] = entries - 1;
    return separator;
  }
}
