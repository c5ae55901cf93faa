/**
 * Exponential backoff with gRPC's factor and jitter. The jitter keeps clients that lost the same
 * server from returning at the same moment.
 */

const FACTOR = 1.6;
const JITTER = 0.2;

export class Backoff {
  private failures = 0;

  constructor(
    private readonly initialMs: number,
    private readonly maxMs: number,
  ) {}

  /** Counts a failure, and returns the delay before the next attempt in milliseconds. */
  next(): number {
    const delayMs = Math.min(this.initialMs * FACTOR ** this.failures++, this.maxMs);
    return delayMs * (1 + JITTER * (2 * Math.random() - 1));
  }

  reset(): void {
    this.failures = 0;
  }
}
