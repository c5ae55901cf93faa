/**
 * A histogram of plain numbers. An observation compares with a few bounds and does three additions,
 * without allocation. The cumulative buckets are only computed when the metrics are read.
 */

export class Histogram {
  /** Upper bounds of the buckets, ascending. The last bucket has none. */
  readonly bounds: Float64Array;
  /** Observations in each bucket, not cumulative. */
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: Float64Array) {
    this.bounds = bounds;
    this.counts = new Float64Array(bounds.length + 1);
  }

  observe(value: number): void {
    this.observeTimes(value, 1);
  }

  /** Adds `times` observations of the same value. */
  observeTimes(value: number, times: number): void {
    const { bounds } = this;
    let bucket = 0;
    while (bucket < bounds.length && value > bounds[bucket]!) bucket++;
    this.counts[bucket]! += times;
    this.sum += value * times;
  }

  get count(): number {
    let count = 0;
    for (const inBucket of this.counts) count += inBucket;
    return count;
  }
}

/** Returns `count` bounds: `start`, `start * factor` and so on. */
export function exponentialBounds(start: number, factor: number, count: number): Float64Array {
  const bounds = new Float64Array(count);
  for (let i = 0, bound = start; i < count; i++, bound *= factor) bounds[i] = bound;
  return bounds;
}

/** From 1 ms to 8 s, for operations that wait for the disk. */
export const DISK_SECONDS = exponentialBounds(0.001, 2, 14);
/** From 0.1 ms to 52 s, for applying entries and for ranges. */
export const APPLY_SECONDS = exponentialBounds(0.0001, 2, 20);
