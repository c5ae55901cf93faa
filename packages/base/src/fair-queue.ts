/**
 * Items that wait, in a queue for each key. The keys are served round-robin, so that one with
 * thousands of items does not hold up the others.
 */
export class FairQueue<Key, Item> {
  length = 0;
  /** The first key is served next. */
  private readonly queues = new Map<Key, Item[]>();

  lengthOf(key: Key): number {
    return this.queues.get(key)?.length ?? 0;
  }

  push(key: Key, item: Item): void {
    const queue = this.queues.get(key);
    if (queue === undefined) this.queues.set(key, [item]);
    else queue.push(item);
    this.length++;
  }

  /** Removes and returns the next item. The queue must not be empty. */
  take(): Item {
    const [key, queue] = this.queues.entries().next().value!;
    this.queues.delete(key);
    const item = queue.shift()!;
    if (queue.length > 0) this.queues.set(key, queue);
    this.length--;
    return item;
  }

  /** Removes and returns the latest item of the key with the most. The queue must not be empty. */
  takeFromLongest(): Item {
    let longest: Item[] = [];
    let longestKey!: Key;
    for (const [key, queue] of this.queues) {
      if (queue.length < longest.length) continue;
      longest = queue;
      longestKey = key;
    }
    if (longest.length === 1) this.queues.delete(longestKey);
    this.length--;
    return longest.pop()!;
  }

  /** Removes the items for which `isWanted` returns false. */
  keep(isWanted: (item: Item) => boolean): void {
    for (const [key, queue] of this.queues) {
      const wanted = queue.filter(isWanted);
      this.length -= queue.length - wanted.length;
      if (wanted.length > 0) this.queues.set(key, wanted);
      else this.queues.delete(key);
    }
  }

  takeAll(): readonly Item[] {
    const items = [...this.queues.values()].flat();
    this.queues.clear();
    this.length = 0;
    return items;
  }
}
