/**
 * Sorts many items without a long turn of the event loop: each slice of them is sorted by itself,
 * and the slices are merged as the items are taken.
 */
export class SlicedSort<T> {
  /**
   * A binary heap of the slices by their next item, which is the last one: taking it is cheap.
   */
  private readonly slices: T[][] = [];

  constructor(private readonly isBefore: (a: T, b: T) => boolean) {}

  /**
   * The slice belongs to the sort from now on. All slices must be added before the first `take`.
   */
  add(slice: T[]): void {
    if (slice.length === 0) return;
    // Equal items of a slice stay in their order.
    slice.reverse().sort((a, b) => Number(this.isBefore(a, b)) - Number(this.isBefore(b, a)));
    const { slices } = this;
    let at = slices.push(slice) - 1;
    for (let parent = (at - 1) >> 1; at > 0 && this.precedes(at, parent); parent = (at - 1) >> 1) {
      this.swap(at, parent);
      at = parent;
    }
  }

  /** Removes and returns the first item. Undefined if there is none. */
  take(): T | undefined {
    const { slices } = this;
    const item = slices[0]?.pop();
    if (slices[0]?.length === 0) {
      const last = slices.pop()!;
      if (slices.length > 0) slices[0] = last;
    }
    this.sink();
    return item;
  }

  get isEmpty(): boolean {
    return this.slices.length === 0;
  }

  /** Moves the first slice down to its place. */
  private sink(): void {
    const { slices } = this;
    for (let at = 0, child = 1; child < slices.length; child = 2 * at + 1) {
      if (child + 1 < slices.length && this.precedes(child + 1, child)) child++;
      if (!this.precedes(child, at)) return;
      this.swap(at, child);
      at = child;
    }
  }

  private precedes(a: number, b: number): boolean {
    return this.isBefore(this.slices[a]!.at(-1)!, this.slices[b]!.at(-1)!);
  }

  private swap(a: number, b: number): void {
    const slice = this.slices[a]!;
    this.slices[a] = this.slices[b]!;
    this.slices[b] = slice;
  }
}
