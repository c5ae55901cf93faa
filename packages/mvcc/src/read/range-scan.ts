/**
 * A range of key-values as one revision sees it, collected in slices (`api-semantics.md`).
 *
 *     count ── walk ──┬── (plain: collects key-values on the way) ────────── done
 *                     └── (sorted, filtered: collects changes) ─ load values ─ sort ─ fetch ─ done
 *
 * The revision is fixed at the start. A slice begins at the key where the last one ended, and finds
 * for each key the change that the revision sees. So later writes do not disturb it. Values that
 * are not in memory are read from the database; those that are not loaded yet become gaps and are
 * fetched together.
 */

import { type RangeRequest, SortOrder, SortTarget } from "@etcd-ts/proto";
import { KeyCursor } from "../index/key-cursor.ts";
import { ResolvedChange } from "../index/key-index.ts";
import { NODE_ENTRIES_LIMIT, slotOf } from "../index/tree-nodes.ts";
import { withoutValue } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress } from "../state/store-types.ts";
import { CountScan } from "./count-scan.ts";
import { KeyValueList } from "./key-value-list.ts";
import { costOfBytes, FetchSize, KeyValueReader } from "./key-value-reader.ts";
import { KVS_TAG } from "./responses.ts";
import { SortedChanges } from "./sorted-changes.ts";

/**
 * Key-values are collected in batches, which grow while key-values are small. So no slice collects
 * much more than its budget.
 */
const FIRST_BATCH = 1;
const BATCH_BYTES = 256 * 1024;

type Phase = "count" | "walk" | "load" | "sort" | "fetch" | "done";

const shared = new ResolvedChange();
/** Slots of one leaf. */
const chosen = new Int32Array(NODE_ENTRIES_LIMIT);

export class RangeScan {
  readonly kvs: KeyValueList;
  count = 0;
  more = false;
  /** What remained of the last slice's budget. */
  left = 0;

  private readonly high: Uint8Array | undefined;
  /** Number of key-values wanted: `limit`, or Infinity. */
  private readonly limit: number;
  /** Number of key-values or changes to collect on the walk. */
  private readonly walkLimit: number;
  private readonly reader: KeyValueReader;
  private changes: SortedChanges | undefined;
  private phase: Phase = "count";
  private counting: CountScan | undefined;
  private cursor: KeyCursor | undefined;
  private low: Uint8Array;
  private fetched = 0;

  /** The store must be readable at `revision`. `tag`: see {@link KeyValueList}. */
  constructor(
    private readonly state: StoreState,
    private readonly request: RangeRequest,
    readonly revision: number,
    tag = KVS_TAG,
    fetchSize = new FetchSize(),
  ) {
    this.kvs = new KeyValueList(state.index.arena, tag);
    this.low = request.key;
    this.high = rangeHigh(request.key, request.rangeEnd);
    this.limit = request.limit > 0 ? request.limit : Number.POSITIVE_INFINITY;
    const keysOnly = request.keysOnly && request.sortTarget !== SortTarget.VALUE;
    this.reader = new KeyValueReader(state, this.kvs, keysOnly, request.rangeEnd.length === 0, fetchSize);
    const isFiltered = hasFilters(request);
    const isKeyOrder = request.sortTarget === SortTarget.KEY && request.sortOrder !== SortOrder.DESCEND;
    if (!request.countOnly && (isFiltered || !isKeyOrder)) {
      this.changes = new SortedChanges(state, request);
    }
    const isAllNeeded = isFiltered || (!isKeyOrder && request.sortOrder !== SortOrder.NONE);
    this.walkLimit = isAllNeeded ? Number.POSITIVE_INFINITY : this.limit + (isKeyOrder ? 0 : 1);
  }

  run(budget: number): Progress {
    this.left = budget;
    while (this.phase !== "done") {
      const areGapsFilled = this.reader.fillGaps();
      if (!areGapsFilled) return this.pause("miss");
      if (this.left <= 0) return this.pause("more");
      if (this.phase === "load") {
        const progress = (this.changes as SortedChanges).load(this.left);
        if (progress !== "done") return this.pause(progress);
        this.phase = "sort";
      }
      this.left -= this.runPhase(this.left, this.phase);
    }
    const isComplete = this.reader.fillGaps();
    return isComplete ? "done" : this.pause("miss");
  }

  /** Returns how much of the budget it used. */
  private runPhase(budget: number, phase: Exclude<Phase, "load" | "done">): number {
    switch (phase) {
      case "count":
        return this.runCount(budget);
      case "walk":
        return this.changes === undefined ? this.walkKvs(budget) : this.walkChanges(budget, this.changes);
      case "sort":
        return this.runSort(budget, this.changes as SortedChanges);
      case "fetch":
        return this.fetchKvs(budget, this.changes as SortedChanges);
    }
  }

  /** Memory of what was collected so far. */
  get heldBytes(): number {
    return this.kvs.size + (this.changes?.heldBytes ?? 0);
  }

  /**
   * Where the next page of the same range begins: behind the last key of this one, in the order of
   * its key-values.
   */
  get nextLow(): Uint8Array {
    return this.low;
  }

  /** Makes the key-values collected so far independent of the arena. */
  detach(): void {
    this.kvs.detach();
  }

  private pause(progress: Progress): Progress {
    this.detach();
    return progress;
  }

  // ---- counting ---------------------------------------------------------------------------------

  /**
   * The revision is complete, so the count cannot change. False for a revision that a write is
   * still making.
   */
  private get isSettled(): boolean {
    return this.revision <= this.state.currentRevision;
  }

  private runCount(budget: number): number {
    const { state, request } = this;
    if (request.rangeEnd.length === 0) return this.runSingle();
    if (this.high !== undefined && Buffer.compare(this.low, this.high) >= 0) {
      this.phase = "done";
      return 1;
    }
    if (this.counting === undefined) {
      const known = this.isSettled ? state.countMemo.recall(this.revision, this.low, this.high) : -1;
      if (known >= 0) return this.endCount(known);
      this.counting = new CountScan(state.index, this.low, this.high, this.revision);
    }
    const isCounted = this.counting.run(budget);
    if (!isCounted) return budget;
    return this.endCount(this.counting.count);
  }

  private endCount(count: number): number {
    this.count = count;
    const isWanted = count > 0 && !this.request.countOnly;
    this.phase = isWanted ? "walk" : "done";
    return 1;
  }

  /** Reads a single key, which needs no walk. */
  private runSingle(): number {
    const { index } = this.state;
    const slot = index.find(this.request.key);
    this.phase = "done";
    if (slot < 0 || !index.resolve(slot, this.revision, shared)) return 1;
    this.count = 1;
    if (this.request.countOnly || !passesFilters(this.request, shared)) return 1;
    if (this.request.keysOnly && this.request.sortTarget === SortTarget.VALUE) {
      // Sorted by value, the key-value is fetched and its value extracted.
      const changes = this.changes as SortedChanges;
      changes.add(slot, shared);
      this.phase = "load";
      return 1;
    }
    this.reader.add(slot, shared);
    return 1 + costOfBytes(this.reader.readBytes);
  }

  // ---- walking ----------------------------------------------------------------------------------

  private walkKvs(budget: number): number {
    const { index } = this.state;
    const isNewest = this.revision >= index.newestRevision;
    const cursor = this.openCursor(isNewest);
    let visited = 0;
    let last = -1;
    let batch = FIRST_BATCH;
    for (;;) {
      while (cursor.entry < cursor.end) {
        const capacity = Math.min(this.walkLimit - this.kvs.count, budget - visited, batch);
        if (capacity <= 0 || this.reader.mustWait) break;
        const from = cursor.entry;
        const sizeBefore = this.reader.readBytes;
        cursor.entry = Math.min(cursor.end, from + capacity);
        last = slotOf(cursor.words[cursor.slots + cursor.entry - 1] as number);
        if (isNewest) this.addNewestOf(cursor, from);
        else this.addVisibleOf(cursor, from);
        const bytes = this.reader.readBytes - sizeBefore;
        visited += cursor.entry - from + costOfBytes(bytes);
        batch =
          bytes > BATCH_BYTES || this.reader.hasGaps
            ? Math.max(1, batch >> 2)
            : Math.min(batch * 8, NODE_ENTRIES_LIMIT);
      }
      if (this.kvs.count >= this.walkLimit) return this.endWalk(visited, last);
      if (cursor.entry < cursor.end) {
        this.keepPlace(last);
        return visited;
      }
      if (!cursor.nextLeaf()) return this.endWalk(visited, last);
    }
  }

  /** Adds the key-values of the live keys among the cursor's entries `[from, entry)`. */
  private addNewestOf(cursor: KeyCursor, from: number): void {
    const { words, slots, entry } = cursor;
    let count = 0;
    for (let i = from; i < entry; i++) {
      const slot = words[slots + i] as number;
      if (slot >= 0) chosen[count++] = slot;
    }
    this.reader.addNewest(chosen, count);
  }

  /**
   * Adds the key-values that an older revision sees among the cursor's entries. Most are the newest
   * of their keys.
   */
  private addVisibleOf(cursor: KeyCursor, from: number): void {
    const { words, slots, entry } = cursor;
    const { index } = this.state;
    let count = 0;
    for (let i = from; i < entry; i++) {
      const found = words[slots + i] as number;
      const slot = slotOf(found);
      if (index.slots.mod(slot) <= this.revision) {
        if (found >= 0) chosen[count++] = slot;
        continue;
      }
      this.reader.addNewest(chosen, count);
      count = 0;
      if (index.resolve(slot, this.revision, shared)) this.reader.add(slot, shared);
    }
    this.reader.addNewest(chosen, count);
  }

  private endWalk(visited: number, last: number): number {
    this.keepPlace(last);
    this.more = this.count > this.limit;
    this.phase = "done";
    if (this.more && this.isSettled) {
      const { low, high, revision } = this;
      this.state.countMemo.remember(revision, low, high, this.count - this.kvs.count);
    }
    return Math.max(visited, 1);
  }

  private walkChanges(budget: number, changes: SortedChanges): number {
    const { index } = this.state;
    const cursor = this.openCursor(false);
    let visited = 0;
    let last = -1;
    for (;;) {
      const { words, slots, end } = cursor;
      let entry = cursor.entry;
      for (; entry < end && changes.count < this.walkLimit; entry++) {
        if (visited >= budget) {
          this.keepPlace(last);
          return visited;
        }
        visited++;
        last = slotOf(words[slots + entry] as number);
        if (!index.resolve(last, this.revision, shared)) continue;
        if (passesFilters(this.request, shared)) changes.add(last, shared);
      }
      if (changes.count >= this.walkLimit || !cursor.nextLeaf()) {
        this.phase = "load";
        return Math.max(visited, 1);
      }
    }
  }

  private openCursor(liveOnly: boolean): KeyCursor {
    this.cursor ??= new KeyCursor(this.state.index.tree);
    this.cursor.seek(this.low, this.high, liveOnly);
    return this.cursor;
  }

  /** Remembers that the next slice or page begins behind this slot's key. */
  private keepPlace(slot: number): void {
    if (slot < 0) return;
    const key = this.state.index.records.key(slot);
    const low = new Uint8Array(key.length + 1);
    low.set(key);
    this.low = low;
  }

  // ---- sorting, and the key-values that remain --------------------------------------------------

  private runSort(budget: number, changes: SortedChanges): number {
    const progress = changes.sort(budget);
    if (!progress) return budget;
    this.more = changes.count > this.limit;
    this.phase = "fetch";
    return 1;
  }

  private fetchKvs(budget: number, changes: SortedChanges): number {
    const wanted = Math.min(changes.count, this.limit);
    let done = 0;
    let last = -1;
    while (this.fetched < wanted && done < budget && !this.reader.mustWait) {
      const sizeBefore = this.reader.readBytes;
      last = changes.read(this.fetched++, shared);
      const kv = changes.kv;
      if (kv === undefined) this.reader.add(last, shared);
      else this.kvs.addBytes(this.request.keysOnly ? withoutValue(kv, 0, kv.length) : kv);
      done += 1 + costOfBytes(this.reader.readBytes - sizeBefore);
    }
    this.keepPlace(last);
    if (this.fetched === wanted) {
      this.phase = "done";
      this.changes = undefined; // a txn keeps its reads until it has ended
    }
    return Math.max(done, 1);
  }
}

/** End of a range. Undefined if it is open. Meaningless for a single key. */
export function rangeHigh(key: Uint8Array, rangeEnd: Uint8Array): Uint8Array | undefined {
  if (rangeEnd.length === 0) return key;
  return rangeEnd.length === 1 && rangeEnd[0] === 0 ? undefined : rangeEnd;
}

function hasFilters(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

function passesFilters(request: RangeRequest, change: ResolvedChange): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (
    (maxModRevision === 0 || change.main <= maxModRevision) &&
    (minModRevision === 0 || change.main >= minModRevision) &&
    (maxCreateRevision === 0 || change.create <= maxCreateRevision) &&
    (minCreateRevision === 0 || change.create >= minCreateRevision)
  );
}
