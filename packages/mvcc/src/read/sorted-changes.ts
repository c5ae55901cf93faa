/**
 * The changes that a range has found, to be sorted as requested. They are packed, so that a million
 * of them can be sorted in slices. Key-values are fetched only for the changes that the limit
 * leaves; an order by value needs them earlier.
 */

import { assert, compareBytes } from "@etcd-ts/base";
import { type RangeRequest, SortOrder, SortTarget } from "@etcd-ts/proto";
import { MISS } from "@etcd-ts/storage";
import type { ResolvedChange } from "../index/key-index.ts";
import { MergeSort } from "../index/merge-sort.ts";
import { parsed, parseKeyValue } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress } from "../state/store-types.ts";
import { costOfBytes, FetchSize, storedKv } from "./key-value-reader.ts";

const FIELDS = 5;
/** Maps each sort target to the field that it compares. */
const SORT_FIELD: Readonly<Record<number, number>> = {
  [SortTarget.VERSION]: 4,
  [SortTarget.CREATE]: 3,
  [SortTarget.MOD]: 1,
};
/** How much of two values is compared at a time. */
const BLOCK_BYTES = 8 * 1024;
/** What a loaded key-value takes in addition to its bytes. */
const KV_OVERHEAD_BYTES = 500;

export class SortedChanges {
  /** Number of changes that were found. */
  count = 0;
  /**
   * Number of those that are kept. Locks and elections request the first change of a long queue, so
   * with a limit of 1, only that one is kept.
   */
  private kept = 0;
  private readonly keepsFirst: boolean;
  /** The key-value of the change last read, if the order needed it. */
  kv: Uint8Array | undefined;
  private readonly state: StoreState;
  private readonly target: number;
  private readonly descending: boolean;
  /** Which of the fields an order by a number compares. */
  private readonly field: number;
  /** Each change takes five numbers: slot, main, sub, create revision and version. */
  private fields = new Float64Array(FIELDS * 64);
  /**
   * For an order by value: the key-values, in key order, and the indexes of those that wait for
   * pages.
   */
  private kvs: (Uint8Array | undefined)[] = [];
  private values: (Uint8Array | undefined)[] = [];
  private kvBytes = 0;
  private missing: number[] = [];
  private readonly fetchSize = new FetchSize();
  private sorting: MergeSort | undefined;

  constructor(state: StoreState, request: RangeRequest) {
    this.state = state;
    this.target = request.sortTarget;
    this.descending = request.sortOrder === SortOrder.DESCEND;
    this.field = SORT_FIELD[request.sortTarget] ?? 0;
    this.keepsFirst = request.limit === 1 && this.target !== SortTarget.VALUE;
  }

  get heldBytes(): number {
    return this.fields.byteLength + this.kvBytes;
  }

  add(slot: number, change: ResolvedChange): void {
    const at = this.kept * FIELDS;
    if (at === this.fields.length) {
      const grown = new Float64Array(at * 2);
      grown.set(this.fields);
      this.fields = grown;
    }
    this.fields[at] = slot;
    this.fields[at + 1] = change.main;
    this.fields[at + 2] = change.sub;
    this.fields[at + 3] = change.create;
    this.fields[at + 4] = change.version;
    this.count++;
    if (this.kept === 0 || !this.keepsFirst) this.kept++;
    else if (this.isNewFirst()) this.fields.copyWithin(0, at, at + FIELDS);
  }

  /** Whether the second change comes before the first one. They were found in key order. */
  private isNewFirst(): boolean {
    if (this.target === SortTarget.KEY) return this.descending;
    return this.compareFields(1, 0) < 0;
  }

  /** Loads the values that an order by value compares. */
  load(budget: number): Progress {
    if (this.target !== SortTarget.VALUE) return "done";
    const bytesBefore = this.kvBytes;
    const missing = this.missing.filter((at) => !this.loadKv(at));
    const fetched = this.missing.length - missing.length;
    if (fetched > 0) this.fetchSize.onFetched(fetched, this.kvBytes - bytesBefore);
    this.missing = missing;
    let left = budget;
    while (this.kvs.length < this.kept && left > 0 && missing.length < this.fetchSize.kvs) {
      left--;
      const at = this.kvs.length;
      this.kvs.push(undefined);
      this.values.push(undefined);
      const isLoaded = this.loadKv(at);
      if (isLoaded) left -= costOfBytes((this.kvs[at] as Uint8Array).length);
      else missing.push(at);
    }
    if (missing.length > 0) return "miss";
    return this.kvs.length < this.kept ? "more" : "done";
  }

  /** Returns true when everything is sorted. */
  sort(budget: number): boolean {
    if (this.target === SortTarget.KEY) return true;
    this.sorting ??= new MergeSort(this.kept, this.comparison());
    return this.sorting.run(budget);
  }

  /** Reads the change at `rank` of the order into `change`. Returns its slot. */
  read(rank: number, change: ResolvedChange): number {
    let item = rank;
    if (this.sorting !== undefined) item = this.sorting.items[rank] as number;
    else if (this.descending) item = this.kept - 1 - rank;
    const at = item * FIELDS;
    change.main = this.fields[at + 1] as number;
    change.sub = this.fields[at + 2] as number;
    change.create = this.fields[at + 3] as number;
    change.version = this.fields[at + 4] as number;
    this.kv = this.kvs[item];
    return this.fields[at] as number;
  }

  private comparison(): (a: number, b: number) => number {
    if (this.target !== SortTarget.VALUE) return (a, b) => this.compareFields(a, b);
    const sign = this.descending ? -1 : 1;
    return (a, b) => sign * this.compareValues(a, b);
  }

  private compareFields(a: number, b: number): number {
    const { fields, field } = this;
    const difference = (fields[a * FIELDS + field] as number) - (fields[b * FIELDS + field] as number);
    return this.descending ? -difference : difference;
  }

  /** Compares in blocks, so that long values that begin alike cost more of the slice's budget. */
  private compareValues(a: number, b: number): number {
    const one = this.values[a] as Uint8Array;
    const other = this.values[b] as Uint8Array;
    if (one.length <= BLOCK_BYTES) return compareBytes(one, other);
    for (let from = 0; ; from += BLOCK_BYTES) {
      const to = from + BLOCK_BYTES;
      const order = compareBytes(one.subarray(from, to), other.subarray(from, to));
      if (order !== 0 || to > one.length) return order;
      (this.sorting as MergeSort).left -= costOfBytes(BLOCK_BYTES);
    }
  }

  /** Copies a key-value from memory or from the database. Returns false if its page is missing. */
  private loadKv(item: number): boolean {
    const at = item * FIELDS;
    const slot = this.fields[at] as number;
    const main = this.fields[at + 1] as number;
    const sub = this.fields[at + 2] as number;
    const { index } = this.state;
    if (index.slots.mod(slot) === main && index.slots.sub(slot) === sub && !index.records.isCold(slot)) {
      // A buffer of the pool: memory of its own for each key-value takes ten times as long.
      this.setKv(item, Buffer.from(index.arena.view(index.slots.record(slot))));
      return true;
    }
    const kv = storedKv(this.state, main, sub);
    if (kv === MISS) return false;
    // The view would keep the pages of a whole fetch in memory.
    this.setKv(item, Buffer.from(kv));
    return true;
  }

  private setKv(item: number, kv: Uint8Array): void {
    this.kvs[item] = kv;
    this.kvBytes += kv.length + KV_OVERHEAD_BYTES;
    this.values[item] = valueIn(kv);
  }
}

/** The value within an encoded key-value. */
function valueIn(kv: Uint8Array): Uint8Array {
  const isKeyValue = parseKeyValue(kv, 0, kv.length);
  assert(isKeyValue, "a record is a key-value");
  return kv.subarray(parsed.valueStart, parsed.valueEnd);
}
