/**
 * What a batch does to one of the nine small buckets: maps each key to its value, or to `null` if
 * it is deleted. Keys and values are copies. Leases come and go by the thousand and are rarely read
 * in order, so they are only sorted on request.
 */

import { compareBytes, copyBytes, keyBytes, keyString } from "@etcd-ts/base";

/** Approximate memory of an entry in addition to its bytes. */
export const SMALL_ENTRY_BYTES = 200;

export type SmallValue = Uint8Array | null;

/** All entries in ascending order. */
export interface OrderedEntries {
  readonly keys: readonly Uint8Array[];
  readonly values: readonly SmallValue[];
}

export class SmallMap {
  private readonly entries: Map<string, SmallValue>;
  private inOrder: OrderedEntries | undefined;

  constructor(entries: Iterable<readonly [string, SmallValue]> = []) {
    this.entries = new Map(entries);
  }

  /** Records an operation. Returns how much memory it added. */
  set(key: Uint8Array, value: Uint8Array | undefined): number {
    const name = keyString(key);
    const before = this.entries.get(name);
    this.entries.set(name, value === undefined ? null : copyBytes(value, 0, value.length));
    this.inOrder = undefined;
    const valueBytes = value?.length ?? 0;
    if (before !== undefined) return valueBytes - (before?.length ?? 0);
    return SMALL_ENTRY_BYTES + key.length + valueBytes;
  }

  /** Undefined if the batch does not change this key. */
  get(key: Uint8Array): SmallValue | undefined {
    return this.entries.get(keyString(key));
  }

  ordered(): OrderedEntries {
    if (this.inOrder === undefined) {
      // With one character a byte, texts sort like the keys.
      const names = [...this.entries.keys()].sort();
      this.inOrder = {
        keys: names.map(keyBytes),
        values: names.map((name) => this.entries.get(name) as SmallValue),
      };
    }
    return this.inOrder;
  }

  clone(): SmallMap {
    return new SmallMap(this.entries);
  }
}

/** Index of the first key at or behind `key`. */
export function lowerBound(keys: readonly Uint8Array[], key: Uint8Array): number {
  let lo = 0;
  let hi = keys.length;
  while (lo < hi) {
    const middle = (lo + hi) >>> 1;
    if (compareBytes(keys[middle]!, key) < 0) lo = middle + 1;
    else hi = middle;
  }
  return lo;
}
