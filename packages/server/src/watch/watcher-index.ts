/**
 * Finds watchers by key: a map for watchers of exactly one key, and an interval tree for those of
 * ranges. It never scans all watchers.
 */

import { assert, mapKey } from "@etcd-ts/base";
import { IntervalTree } from "./interval-tree.ts";
import { ONE_KEY, type Watcher } from "./watcher.ts";
import { WatcherSet } from "./watcher-set.ts";

export class WatcherIndex {
  /** Number of watchers. */
  size = 0;
  private readonly keys = new Map<string, WatcherSet>();
  private readonly ranges = new IntervalTree();

  add(watcher: Watcher): void {
    this.size++;
    if (watcher.end !== ONE_KEY) return this.ranges.add(watcher);
    let watcherSet = this.keys.get(watcher.mapKey);
    if (watcherSet === undefined) {
      watcherSet = new WatcherSet();
      this.keys.set(watcher.mapKey, watcherSet);
    }
    watcherSet.link(watcher);
  }

  remove(watcher: Watcher): void {
    this.size--;
    if (watcher.end !== ONE_KEY) return this.ranges.remove(watcher);
    const watcherSet = this.keys.get(watcher.mapKey);
    assert(watcherSet !== undefined, "a watcher that is removed is in the map");
    watcherSet.unlink(watcher);
    if (watcherSet.isEmpty) this.keys.delete(watcher.mapKey);
  }

  /**
   * Appends the sets that match `key`, until `found` has `countMax`, which is at least 2. `after`
   * continues a search: it is a watcher of the last set that was found.
   */
  find(key: string, found: WatcherSet[], countMax = Number.POSITIVE_INFINITY, after?: Watcher): void {
    // Hashing the key is the larger part of a search among a few ranges.
    const watcherSet = after === undefined && this.keys.size > 0 ? this.keys.get(mapKey(key)) : undefined;
    if (watcherSet !== undefined) found.push(watcherSet);
    this.ranges.stab(key, found, countMax, after);
  }

  /** Returns any one of the watchers. */
  first(): Watcher | undefined {
    for (const watcherSet of this.keys.values()) return watcherSet.head;
    return this.ranges.first();
  }

  all(): Watcher[] {
    const watcherSets = [...this.keys.values()];
    this.ranges.collect(watcherSets);
    const found: Watcher[] = [];
    for (const watcherSet of watcherSets) watcherSet.appendTo(found);
    return found;
  }

  invariants(): void {
    this.ranges.invariants();
    assert(this.all().length === this.size, "the size is the number of watchers");
  }
}
