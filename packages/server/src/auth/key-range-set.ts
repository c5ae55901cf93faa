/**
 * A set of key ranges, merged: all that a user may read, or all that a user may write.
 *
 * A range is half-open, `[lo, hi)`. Its ends are `keyString`s (one character for each byte), which
 * sort like the bytes. A range without `hi` has no end. A single key is the range up to the next
 * possible key. The ranges of a set are sorted, and neither overlap nor touch, so that one lookup
 * determines whether a request is covered.
 *
 * A reversed range, which ends before it starts, holds no key, but its check still decides whether
 * the rest of a txn is applied. Upstream's result depends on the shape of its red-black interval
 * tree, so for these ranges alone a tree of the same shape is built and searched.
 */

import { firstIndex, keyString, SlicedSort } from "@etcd-ts/base";

export interface KeyRange {
  readonly lo: string;
  readonly hi: string | undefined;
}

/**
 * Converts a range of a request or a permission: without an end it is one key, and with an end of
 * one zero byte it contains all keys from there on.
 */
export function keyRange(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  const lo = keyString(key);
  if (rangeEnd.length === 0) return { lo, hi: `${lo}\0` };
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) return { lo, hi: undefined };
  return { lo, hi: keyString(rangeEnd) };
}

/**
 * How the interval tree orders ranges with the same start: by end since 3.7, by insertion before.
 */
export type TieOrder = "end" | "insertion";

/** How many ranges are sorted, merged or inserted at a time. That takes a few milliseconds. */
export const SLICE_RANGES = 1000;

export class KeyRangeSet {
  private readonly merged: KeyRange[] = [];
  /** The rest of the work on `merged`. */
  private merging: Generator<void> | undefined;
  /** The result of the last search. The keys of a lease are checked in order. */
  private lastCount = 0;
  private readonly trees: { [order in TieOrder]?: TreeNode | undefined } = {};

  /** `granted` is in the order of the user's roles, and of the permissions in each. */
  constructor(
    private readonly granted: readonly KeyRange[],
    private readonly tieOrder: () => TieOrder = () => "end",
  ) {
    this.merging = merge(granted, this.merged);
  }

  /** Does in slices what the first checks would do at once. No result depends on it. */
  *prepare(): Generator<void> {
    for (let step = this.merging?.next(); step?.done === false; step = this.merging?.next()) yield;
    // The tree takes far longer than the merge, and is rarely needed.
    if (this.granted.length > 2 * SLICE_RANGES) yield* this.buildTree(this.tieOrder());
  }

  private get ranges(): readonly KeyRange[] {
    let step = this.merging?.next();
    while (step?.done === false) step = this.merging?.next();
    this.merging = undefined;
    return this.merged;
  }

  private *buildTree(order: TieOrder): Generator<void> {
    if (this.trees[order] !== undefined) return;
    let root: TreeNode | undefined;
    for (const [i, range] of this.granted.entries()) {
      root = insert(root, range, order);
      root.isRed = false;
      if (i % SLICE_RANGES === SLICE_RANGES - 1) yield;
    }
    this.trees[order] = root;
  }

  /**
   * Whether all keys of the range are in the set. A range that ends at its start counts as that
   * key.
   */
  covers({ lo, hi }: KeyRange): boolean {
    if (hi !== undefined && hi < lo) {
      const order = this.tieOrder();
      for (const _slice of this.buildTree(order));
      return findsReversed(this.trees[order], lo, hi);
    }
    const candidate = this.lastFrom(lo);
    if (candidate === undefined) return false;
    if (candidate.hi === undefined) return true;
    return hi !== undefined && lo < candidate.hi && hi <= candidate.hi;
  }

  /** Whether the key, a `keyString`, is in the set. */
  has(key: string): boolean {
    const candidate = this.lastFrom(key);
    return candidate !== undefined && isBefore(key, candidate.hi);
  }

  /** The first key after `key` for which {@link has} gives the other result. Undefined if none. */
  boundaryAfter(key: string): string | undefined {
    const count = this.countFrom(key);
    const candidate = this.ranges[count - 1];
    return candidate !== undefined && isBefore(key, candidate.hi) ? candidate.hi : this.ranges[count]?.lo;
  }

  /** The last range that begins at or before `key`. */
  private lastFrom(key: string): KeyRange | undefined {
    return this.ranges[this.countFrom(key) - 1];
  }

  /** How many ranges begin at or before `key`. */
  private countFrom(key: string): number {
    const { ranges, lastCount } = this;
    const isAfter = (at: number) => at >= ranges.length || ranges[at]!.lo > key;
    if (lastCount > 0 && !isAfter(lastCount - 1) && isAfter(lastCount + 1))
      this.lastCount += isAfter(lastCount) ? 0 : 1;
    else this.lastCount = firstIndex(ranges.length, isAfter);
    return this.lastCount;
  }
}

function* merge(ranges: readonly KeyRange[], merged: KeyRange[]): Generator<void> {
  const sorted = new SlicedSort<KeyRange>((a, b) => a.lo < b.lo);
  for (let at = 0; at < ranges.length; at += SLICE_RANGES) {
    sorted.add(ranges.slice(at, at + SLICE_RANGES).filter((range) => !isEmpty(range)));
    yield;
  }
  for (let taken = 1; !sorted.isEmpty; taken++) {
    const range = sorted.take()!;
    const last = merged[merged.length - 1];
    if (last === undefined || (last.hi !== undefined && last.hi < range.lo)) merged.push(range);
    else merged[merged.length - 1] = { lo: last.lo, hi: laterEnd(last.hi, range.hi) };
    if (taken % SLICE_RANGES === 0) yield;
  }
}

function isEmpty({ lo, hi }: KeyRange): boolean {
  return hi !== undefined && hi <= lo;
}

function laterEnd(a: string | undefined, b: string | undefined): string | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}

// ---- reversed ranges ----------------------------------------------------------------------------

interface TreeNode {
  readonly range: KeyRange;
  /** A node has a left and a right child. */
  readonly children: (TreeNode | undefined)[];
  isRed: boolean;
  /** The latest end in this subtree. */
  end: string | undefined;
}

/** Searches for a range that holds `lo`, but not below one that lies between `hi` and `lo`. */
function findsReversed(node: TreeNode | undefined, lo: string, hi: string): boolean {
  if (node === undefined || !isBefore(lo, node.end)) return false;
  const { range, children } = node;
  if (lo < range.lo) return findsReversed(children[0], lo, hi);
  return isBefore(lo, range.hi) || (range.lo < hi && children.some((child) => findsReversed(child, lo, hi)));
}

/** Bottom-up red-black insertion. Returns the new root of the subtree. */
function insert(node: TreeNode | undefined, range: KeyRange, order: TieOrder): TreeNode {
  if (node === undefined) return { range, children: [undefined, undefined], isRed: true, end: range.hi };
  const winsTie = order === "end" && range.lo === node.range.lo && isBefore(range.hi, node.range.hi);
  const side = range.lo < node.range.lo || winsTie ? 0 : 1;
  const child = insert(node.children[side], range, order);
  node.children[side] = child;
  node.end = laterEnd(node.end, range.hi);
  if (!child.isRed || !child.children.some((each) => each?.isRed)) return node;
  node.isRed = true;
  const sibling = node.children[1 - side];
  if (sibling?.isRed) {
    child.isRed = sibling.isRed = false;
    return node;
  }
  if (child.children[1 - side]?.isRed) attach(node, side, lift(child, 1 - side));
  const root = lift(node, side);
  root.isRed = false;
  return root;
}

/** Rotates the child on `side` above `node`, and returns it. */
function lift(node: TreeNode, side: number): TreeNode {
  const child = node.children[side]!;
  attach(node, side, child.children[1 - side]);
  attach(child, 1 - side, node);
  return child;
}

function attach(node: TreeNode, side: number, child: TreeNode | undefined): void {
  node.children[side] = child;
  node.end = node.range.hi;
  for (const each of node.children) if (each !== undefined) node.end = laterEnd(node.end, each.end);
}

/** Undefined is after every key. */
function isBefore(a: string | undefined, b: string | undefined): boolean {
  return a !== undefined && (b === undefined || a < b);
}
