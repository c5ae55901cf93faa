/**
 * The order of a role's permissions. They are sorted by key, and the order among equal keys is
 * replicated state: a grant replaces only the first permission with its key, and otherwise adds
 * one.
 *
 * Upstream appends the permission and sorts with Go's unstable pattern-defeating quicksort (Peters,
 * 2021). On such input that equals a stable insertion, except for lists of 13 to 49 items. This
 * file yields the same permutation for those. It omits the algorithm's heapsort fallback.
 */

import { compareBytes } from "@etcd-ts/base";

interface Keyed {
  readonly key: Uint8Array;
}

const UNSTABLE_MIN = 13;
const UNSTABLE_MAX = 49;

const byKey = (a: Keyed, b: Keyed) => compareBytes(a.key, b.key);

/** Returns a new list. `sorted` must be in key order. */
export function insertByKey<T extends Keyed>(sorted: readonly T[], added: T): T[] {
  const items = [...sorted, added];
  return items.length > UNSTABLE_MAX ? items.sort(byKey) : quicksort(items, undefined, CLEAN);
}

/** How the split that produced a list went. Only the larger side inherits it. */
interface Split {
  readonly isSkewed: boolean;
  readonly hasSwapped: boolean;
}

const CLEAN: Split = { isSkewed: false, hasSwapped: false };

/** `floor` is the item that precedes `items` in the result. */
function quicksort<T extends Keyed>(items: T[], floor: T | undefined, previous: Split): T[] {
  const { length } = items;
  if (length < UNSTABLE_MIN) return items.sort(byKey);
  if (previous.isSkewed) shuffleMiddle(items);
  else if (!previous.hasSwapped && items.every((item, i) => i === 0 || byKey(items[i - 1]!, item) <= 0))
    return items;

  const quartiles = [1, 2, 3].map((n) => n * (length >> 2));
  swap(items, 0, quartiles.sort((a, b) => byKey(items[a]!, items[b]!))[1]!);
  const pivot = items[0]!;
  if (floor !== undefined && byKey(floor, pivot) === 0) {
    const { last } = partition(items, (item) => byKey(item, pivot) === 0);
    return [...items.slice(0, last + 1), ...quicksort(items.slice(last + 1), pivot, previous)];
  }

  const { last, hasSwapped } = partition(items, (item) => byKey(item, pivot) < 0);
  swap(items, 0, last);
  const [low, high] = [items.slice(0, last), items.slice(last + 1)];
  const split = { isSkewed: Math.min(last, length - last) < length >> 3, hasSwapped };
  const [ofLow, ofHigh] = 2 * last < length ? [CLEAN, split] : [split, CLEAN];
  return [...quicksort(low, floor, ofLow), pivot, ...quicksort(high, pivot, ofHigh)];
}

/** Moves the low items to positions 1 to `last`, exchanging misplaced pairs from the outside in. */
function partition<T>(items: T[], isLow: (item: T) => boolean): { last: number; hasSwapped: boolean } {
  const positions = [...items.keys()].slice(1);
  const low = positions.filter((i) => isLow(items[i]!));
  const last = low.length;
  const misplaced = positions.slice(0, last).filter((i) => !isLow(items[i]!));
  for (const i of misplaced) swap(items, i, low.pop()!);
  return { last, hasSwapped: misplaced.length > 0 };
}

/** Exchanges the three middle items with ones chosen by xorshift64, seeded with the length. */
function shuffleMiddle(items: unknown[]): void {
  const { length } = items;
  let state = BigInt(length);
  for (const offset of [-1, 0, 1]) {
    for (const shift of [13n, -7n, 17n]) state = BigInt.asUintN(64, state ^ (state << shift));
    const random = Number(BigInt.asUintN(32 - Math.clz32(length), state));
    swap(items, 2 * (length >> 2) + offset, random % length);
  }
}

function swap(items: unknown[], a: number, b: number): void {
  [items[a], items[b]] = [items[b], items[a]];
}
