/**
 * Durations by operation and success. Operations that are applied in the same turn share its time:
 * each one is counted when it is applied, and at the end of the turn its time is divided among
 * them. An operation therefore costs one addition, and the clock is read twice a turn.
 */

import { Histogram } from "@etcd-ts/base";

export interface OperationTimes {
  readonly field: number;
  readonly success: boolean;
  readonly histogram: Histogram;
  /** Number of operations applied in the current turn. */
  pending: number;
}

/** Limit of the field numbers of InternalRaftRequest that are looked up by index. */
const FIELDS_MAX = 2048;

export class OperationTable {
  /** Two places for each field: success and failure. */
  private readonly table: (OperationTimes | undefined)[] = new Array(FIELDS_MAX * 2);
  private touched: OperationTimes[] = [];
  private count = 0;

  constructor(private readonly bounds: Float64Array) {}

  /** Counts one more operation of the turn. */
  add(field: number, success: boolean): void {
    const times = this.of(field, success);
    if (times.pending === 0) this.touched.push(times);
    times.pending++;
    this.count++;
  }

  /** Adds one operation whose duration is known. */
  observe(field: number, success: boolean, seconds: number): void {
    this.of(field, success).histogram.observe(seconds);
  }

  /**
   * The operations of the turn took `seconds` together. Returns the time of one of them, or 0 if
   * there was none.
   */
  endTurn(seconds: number): number {
    if (this.count === 0) return 0;
    const each = seconds / this.count;
    for (const times of this.touched) {
      times.histogram.observeTimes(each, times.pending);
      times.pending = 0;
    }
    this.touched = [];
    this.count = 0;
    return each;
  }

  /** Makes the operation appear in the metrics even if it never occurs. */
  show(field: number, success: boolean): void {
    this.of(field, success);
  }

  used(): readonly OperationTimes[] {
    return this.table.filter((times) => times !== undefined);
  }

  private of(field: number, success: boolean): OperationTimes {
    const at = (field % FIELDS_MAX) * 2 + (success ? 0 : 1);
    const known = this.table[at];
    if (known !== undefined) return known;
    const times = { field, success, histogram: new Histogram(this.bounds), pending: 0 };
    this.table[at] = times;
    return times;
  }
}
