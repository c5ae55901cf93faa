/**
 * Chooses the size of a slice of work so that it takes a few milliseconds, from the time that the
 * last slices took. A slice is limited by a count and not by a timer, so no result depends on the
 * clock. If the clock stands still during a step, as in the simulator, slices have the maximal
 * size.
 */

/** A third of the time for which the loop may be busy with one thing. */
export const SLICE_MS = 6;
const GROWTH = 2;

export class SlicePace {
  /** How many units of work the next slice may do. */
  size: number;

  /** Starts with the smallest size, because code is slow until it has been compiled. */
  constructor(
    private readonly sizeMin: number,
    private readonly sizeMax: number,
  ) {
    this.size = sizeMin;
  }

  /**
   * `wasFull`: whether the slice used its whole size. If not, it says nothing about larger slices.
   */
  learn(tookMs: number, wasFull: boolean): void {
    if (tookMs > SLICE_MS) this.size = Math.max(this.sizeMin, Math.floor((this.size * SLICE_MS) / tookMs));
    else if (wasFull && tookMs * GROWTH < SLICE_MS) this.size = Math.min(this.sizeMax, this.size * GROWTH);
  }
}
