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

import { keyString } from "@etcd-ts/base";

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

export class KeyRangeSet {
  private readonly granted: readonly KeyRange[];
  private readonly ranges: readonly KeyRange[];
  private readonly tieOrder: () => TieOrder;
  private readonly trees: { [order in TieOrder]?: TreeNode | undefined } = {};

  /** `granted` is in the order of the user's roles, and of the permissions in each. */
  constructor(granted: readonly KeyRange[], tieOrder: () => TieOrder = () => "end") {
    this.granted = granted;
    this.ranges = merge(granted);
    this.tieOrder = tieOrder;
  }

  /**
   * Whether all keys of the range are in the set. A range that ends at its start counts as that
   * key.
   */
  covers({ lo, hi }: KeyRange): boolean {
    if (hi !== undefined && hi < lo) {
      const order = this.tieOrder();
      this.trees[order] ??= treeOf(this.granted, order);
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
    let lo = 0;
    let hi = this.ranges.length;
    while (lo < hi) {
      const middle = (lo + hi) >>> 1;
      if (this.ranges[middle]!.lo <= key) lo = middle + 1;
      else hi = middle;
    }
    return lo;
  }
}

function merge(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const sorted = ranges.filter((range) => !isEmpty(range)).sort(byStart);
  const merged: KeyRange[] = [];
  for (const range of sorted) {
    const last = merged[merged.length - 1];
    if (last === undefined || (last.hi !== undefined && last.hi < range.lo)) merged.push(range);
    else merged[merged.length - 1] = { lo: last.lo, hi: laterEnd(last.hi, range.hi) };
  }
  return merged;
}

function isEmpty({ lo, hi }: KeyRange): boolean {
  return hi !== undefined && hi <= lo;
}

function byStart(a: KeyRange, b: KeyRange): number {
  if (a.lo === b.lo) return 0;
  return a.lo < b.lo ? -1 : 1;
}

function laterEnd(a: string | undefined, b: string | undefined): string | undefined {
  if (a === undefined || b === undefined) return undefined;
  return a > b ? a : b;
}

// ---- reversed ranges ----------------------------------------------------------------------------

interface TreeNode {
  readonly range: KeyRange;
  /** Left and right. */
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

function treeOf(ranges: readonly KeyRange[], order: TieOrder): TreeNode | undefined {
  let root: TreeNode | undefined;
  for (const range of ranges) {
    root = insert(root, range, order);
    root.isRed = false;
  }
  return root;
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
