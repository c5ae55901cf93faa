/** A stable sort of numbers by a given comparison, in slices: a bottom-up merge sort. */

export class MergeSort {
  /** The numbers, which are sorted once {@link run} has returned true. */
  items: Int32Array;
  /**
   * What remains of the slice's budget. Each comparison takes 1 from it; one that takes long
   * subtracts more itself.
   */
  left = 0;
  private other: Int32Array;
  private width = 1;
  /** Start of the two runs being merged, and how far the merge has come. */
  private low = 0;
  private first = 0;
  private second = 0;
  private out = 0;
  private readonly compare: (a: number, b: number) => number;

  constructor(count: number, compare: (a: number, b: number) => number) {
    this.items = new Int32Array(count);
    for (let i = 0; i < count; i++) this.items[i] = i;
    this.other = new Int32Array(count);
    this.compare = compare;
    this.beginMerge(0);
  }

  /** Runs one slice. Returns true when the items are sorted. */
  run(budget: number): boolean {
    const count = this.items.length;
    this.left = budget;
    while (this.width < count) {
      if (this.low >= count) {
        [this.items, this.other] = [this.other, this.items];
        this.width *= 2;
        this.beginMerge(0);
        continue;
      }
      if (this.left <= 0) return false;
      this.mergeSome();
    }
    return true;
  }

  private beginMerge(low: number): void {
    this.low = low;
    this.first = low;
    this.second = Math.min(low + this.width, this.items.length);
    this.out = low;
  }

  private mergeSome(): void {
    const count = this.items.length;
    const middle = Math.min(this.low + this.width, count);
    const end = Math.min(this.low + 2 * this.width, count);
    while (this.out < end && this.left > 0) {
      this.left--;
      const takeFirst =
        this.second >= end ||
        (this.first < middle &&
          this.compare(this.items[this.first] as number, this.items[this.second] as number) <= 0);
      this.other[this.out++] = takeFirst
        ? (this.items[this.first++] as number)
        : (this.items[this.second++] as number);
    }
    if (this.out === end) this.beginMerge(end);
  }
}
