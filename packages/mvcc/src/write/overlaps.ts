/**
 * Finds a key that a list of operations puts twice, or puts and deletes (`api-semantics.md`).
 *
 * The writes of a list take effect in this order: its deletes, its nested txns, its puts. A put
 * must not meet a write before it. Deletes may meet anything. The two branches of a nested txn do
 * not see each other, because only one runs.
 *
 * Keys are latin1 strings (see `keyString`), which sort like the bytes.
 */

import { keyString } from "@etcd-ts/base";
import type { DeleteRangeRequest, RequestOp } from "@etcd-ts/proto";

interface Writes {
  readonly deletes: DeleteRangeRequest[];
  /** The two branches of each nested txn, the smaller one first. */
  readonly nested: (readonly [Writes, Writes])[];
  readonly puts: string[];
  /** Number of writes and txns on all levels. */
  size: number;
}

/** What was found on all levels. */
interface Totals {
  readonly puts: string[];
  deletes: number;
}

export function hasOverlaps(ops: readonly RequestOp[]): boolean {
  const totals: Totals = { puts: [], deletes: 0 };
  const writes = collect(ops, totals);
  const { puts, deletes } = totals;
  if (puts.length === 0) return false;
  const keys = new Set(puts);
  if (deletes === 0 && keys.size === puts.length) return false;
  return !new Coverage([...keys].sort()).add(writes);
}

function collect(ops: readonly RequestOp[], totals: Totals): Writes {
  const writes: Writes = { deletes: [], nested: [], puts: [], size: 0 };
  for (const op of ops) {
    if (op.case === "requestRange") continue;
    writes.size++;
    if (op.case === "requestPut") {
      const key = keyString(op.value.key);
      writes.puts.push(key);
      totals.puts.push(key);
    } else if (op.case === "requestDeleteRange") {
      writes.deletes.push(op.value);
      totals.deletes++;
    } else if (op.case === "requestTxn") {
      const success = collect(op.value.success, totals);
      const failure = collect(op.value.failure, totals);
      writes.size += success.size + failure.size;
      writes.nested.push(success.size < failure.size ? [success, failure] : [failure, success]);
    }
  }
  return writes;
}

/**
 * How many writes cover each key that is put. The counts are in a segment tree, so a write over any
 * number of keys takes logarithmic time.
 */
class Coverage {
  /** The keys that are put, in ascending order. */
  private readonly keys: readonly string[];
  private readonly places = new Map<string, number>();
  /** Node 1 is the root, and the children of node i are 2i and 2i + 1. */
  private readonly counts: Int32Array;

  constructor(keys: readonly string[]) {
    this.keys = keys;
    this.counts = new Int32Array(2 * keys.length);
    for (let i = 0; i < keys.length; i++) this.places.set(keys[i]!, i);
  }

  /** Returns false at the first put that meets a write before it. */
  add(writes: Writes): boolean {
    for (const request of writes.deletes) this.changeDelete(request, 1);
    for (const [few, many] of writes.nested) {
      // Taking back only the smaller branch keeps deep txns cheap.
      const areFewDisjoint = this.add(few);
      if (!areFewDisjoint) return false;
      this.change(few, -1);
      const areManyDisjoint = this.add(many);
      if (!areManyDisjoint) return false;
      this.change(few, 1);
    }
    for (const key of writes.puts) {
      const place = this.places.get(key)!;
      if (this.isCovered(place)) return false;
      this.changeRange(place, place + 1, 1);
    }
    return true;
  }

  private change(writes: Writes, by: 1 | -1): void {
    if (writes.size === 0) return;
    for (const request of writes.deletes) this.changeDelete(request, by);
    for (const [few, many] of writes.nested) {
      this.change(few, by);
      this.change(many, by);
    }
    for (const key of writes.puts) {
      const place = this.places.get(key)!;
      this.changeRange(place, place + 1, by);
    }
  }

  /** An end of one zero byte is open, and covers all later keys, unlike in upstream's check. */
  private changeDelete({ key, rangeEnd }: DeleteRangeRequest, by: 1 | -1): void {
    const low = keyString(key);
    if (rangeEnd.length > 0) {
      const high = keyString(rangeEnd);
      this.changeRange(this.firstFrom(low), high === "\0" ? this.keys.length : this.firstFrom(high), by);
      return;
    }
    const place = this.places.get(low);
    if (place !== undefined) this.changeRange(place, place + 1, by);
  }

  /** Place of the first key that is not below `low`. */
  private firstFrom(low: string): number {
    let from = 0;
    let to = this.keys.length;
    while (from < to) {
      const middle = (from + to) >>> 1;
      if (this.keys[middle]! < low) from = middle + 1;
      else to = middle;
    }
    return from;
  }

  private changeRange(from: number, to: number, by: 1 | -1): void {
    const { counts, keys } = this;
    let low = from + keys.length;
    let high = to + keys.length;
    for (; low < high; low >>= 1, high >>= 1) {
      if ((low & 1) === 1) counts[low++]! += by;
      if ((high & 1) === 1) counts[--high]! += by;
    }
  }

  private isCovered(place: number): boolean {
    for (let node = place + this.keys.length; node > 0; node >>= 1) {
      if (this.counts[node] !== 0) return true;
    }
    return false;
  }
}
