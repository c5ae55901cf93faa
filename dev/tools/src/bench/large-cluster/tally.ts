/** What the clients of a load observed during a period. */

/** Each bucket is this much wider than the previous one. */
const GROWTH = 1.01;
const LOG_GROWTH = Math.log(GROWTH);
const SMALLEST_MS = 0.1;
const BUCKETS = 2048;

export class Tally {
  /** From the scheduled time of a write to its response, including failed ones. */
  readonly writes = new Latencies();
  /** From the scheduled time of a put to its event, for each watch. */
  readonly events = new Latencies();
  failedWrites = 0;
  /** The durations of the periodic lists that ended. */
  readonly listSeconds: number[] = [];
  /** How often each error occurred, in writes and periodic lists. */
  readonly errors = new Map<string, number>();

  addError(error: string) {
    this.errors.set(error, (this.errors.get(error) ?? 0) + 1);
  }
}

/** A histogram of milliseconds. */
class Latencies {
  count = 0;
  private readonly buckets = new Uint32Array(BUCKETS);

  add(ms: number) {
    const bucket = Math.ceil(Math.log(Math.max(1, ms / SMALLEST_MS)) / LOG_GROWTH);
    this.buckets[Math.min(bucket, BUCKETS - 1)]!++;
    this.count++;
  }

  /** It is at most 1 % too high, and null without samples. */
  p99(): number | null {
    let rest = Math.ceil(this.count * 0.99);
    if (rest === 0) return null;
    let bucket = -1;
    while (rest > 0) rest -= this.buckets[++bucket]!;
    return SMALLEST_MS * GROWTH ** bucket;
  }
}
