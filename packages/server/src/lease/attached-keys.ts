/**
 * The keys of one lease, as `keyString`s.
 *
 * Every renewal and every put with the lease asks whether a user may write all of them. So the
 * number of keys outside of each scope is remembered, and corrected by the changes since then. The
 * result is always that of a scan, so it does not matter that members remember different scopes.
 *
 * Invariant: the list of changes is short, and no larger than the keys. When it would be, it is
 * dropped with the counts.
 */

import { type KeyScope, SortedKeys } from "./sorted-keys.ts";

interface History {
  readonly changes: { readonly key: string; readonly by: 1 | -1 }[];
  changesBytes: number;
  /** The keys outside of a scope after the first `seen` changes. */
  readonly counts: WeakMap<KeyScope, { outside: number; seen: number }>;
}

/** Most leases have so few keys that remembering would cost more than a scan. */
const SCANNED_KEYS_MAX = 8;
/** A check looks at no more changes than this. */
const CHANGES_MAX = 4096;
/** Approximate memory of a key or a change, without the characters. */
const OVERHEAD_BYTES = 64;

export class AttachedKeys {
  private keysBytes = 0;
  private listed: readonly string[] | undefined;
  private history: History | undefined;

  constructor(private readonly keys = new SortedKeys()) {}

  copy(): AttachedKeys {
    const copy = new AttachedKeys(this.keys.copy());
    copy.keysBytes = this.keysBytes;
    return copy;
  }

  get size(): number {
    return this.keys.size;
  }

  add(key: string): void {
    const isNew = this.keys.add(key);
    if (isNew) this.onChange(key, 1);
  }

  delete(key: string): void {
    const wasAttached = this.keys.delete(key);
    if (wasAttached) this.onChange(key, -1);
  }

  /** Returns the keys in order. Many calls share one list, until a key is added or deleted. */
  list(): readonly string[] {
    this.listed ??= this.keys.toArray();
    return this.listed;
  }

  /** Counts the keys for a new `scope` object. Later calls look only at the keys that changed. */
  areWithin(scope: KeyScope): boolean {
    if (this.size <= SCANNED_KEYS_MAX) return this.keys.countOutside(scope) === 0;
    this.history ??= { changes: [], changesBytes: 0, counts: new WeakMap() };
    const { changes, counts } = this.history;
    let count = counts.get(scope);
    if (count === undefined) {
      count = { outside: this.keys.countOutside(scope), seen: changes.length };
      counts.set(scope, count);
    }
    for (; count.seen < changes.length; count.seen++) {
      const { key, by } = changes[count.seen]!;
      if (!scope.has(key)) count.outside += by;
    }
    return count.outside === 0;
  }

  private onChange(key: string, by: 1 | -1): void {
    const bytes = OVERHEAD_BYTES + key.length;
    this.keysBytes += by * bytes;
    this.listed = undefined;
    const { history } = this;
    if (history === undefined) return;
    history.changes.push({ key, by });
    history.changesBytes += bytes;
    if (history.changesBytes > this.keysBytes || history.changes.length > CHANGES_MAX)
      this.history = undefined;
  }
}
