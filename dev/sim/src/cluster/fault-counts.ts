/** Counts the faults that had an effect. A run without any proves nothing. */

export class FaultCounts {
  private readonly counts = new Map<string, number>();

  add(fault: string, times = 1): void {
    this.counts.set(fault, (this.counts.get(fault) ?? 0) + times);
  }

  get total(): number {
    let total = 0;
    for (const times of this.counts.values()) total += times;
    return total;
  }

  addAll(others: Iterable<readonly [string, number]>): void {
    for (const [fault, times] of others) this.add(fault, times);
  }

  [Symbol.iterator](): Iterator<readonly [string, number]> {
    return this.counts.entries();
  }

  describe(): string {
    const sorted = [...this.counts].sort(([a], [b]) => (a < b ? -1 : 1));
    return sorted.map(([fault, times]) => `${fault} ${times}`).join(", ");
  }
}
