/**
 * A binary heap of items by deadline, earliest first. Moving a deadline later costs nothing: the
 * item keeps its place in the heap. When the place reaches the top, the owner looks up the item's
 * real deadline and inserts it again. Renewals of leases therefore never touch the heap. Each place
 * knows its index, so that it can be removed at once.
 */

import { assert } from "./assert.ts";

export interface Deadline<T> {
  readonly atMs: number;
  readonly item: T;
  /** Index in the heap; -1 if the place was removed. Only the heap changes it. */
  index: number;
}

export class DeadlineHeap<T> {
  private readonly heap: Deadline<T>[] = [];

  get size(): number {
    return this.heap.length;
  }

  push(atMs: number, item: T): Deadline<T> {
    const place = { atMs, item, index: this.heap.length };
    this.heap.push(place);
    this.rise(place);
    return place;
  }

  peek(): Deadline<T> | undefined {
    return this.heap[0];
  }

  pop(): Deadline<T> | undefined {
    const top = this.heap[0];
    if (top !== undefined) this.remove(top);
    return top;
  }

  /** Removes and returns the first item if its place is due. */
  popDue(nowMs: number): T | undefined {
    const top = this.heap[0];
    return top !== undefined && top.atMs <= nowMs ? this.pop()?.item : undefined;
  }

  has(place: Deadline<T> | undefined): place is Deadline<T> {
    return place !== undefined && this.heap[place.index] === place;
  }

  /** Removes a place, which must be in the heap. */
  remove(place: Deadline<T>): void {
    const { index } = place;
    assert(this.heap[index] === place, "a place that is taken out is in the heap");
    const last = this.heap.pop()!;
    place.index = -1;
    if (last === place) return;
    last.index = index;
    this.heap[index] = last;
    this.sink(last);
    this.rise(last);
  }

  clear(): void {
    for (const place of this.heap) place.index = -1;
    this.heap.length = 0;
  }

  private rise(place: Deadline<T>): void {
    const { heap } = this;
    let i = place.index;
    while (i > 0) {
      const parent = heap[(i - 1) >> 1]!;
      if (parent.atMs <= place.atMs) break;
      heap[i] = parent;
      parent.index = i;
      i = (i - 1) >> 1;
    }
    heap[i] = place;
    place.index = i;
  }

  private sink(place: Deadline<T>): void {
    const { heap } = this;
    let i = place.index;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && heap[child + 1]!.atMs < heap[child]!.atMs) child++;
      const earlier = heap[child]!;
      if (earlier.atMs >= place.atMs) break;
      heap[i] = earlier;
      earlier.index = i;
      i = child;
    }
    heap[i] = place;
    place.index = i;
  }
}
