/**
 * Decides when the process may take memory to save CPU time, and when it gives memory back after a
 * burst. A busy member is left alone.
 */

const MEBIBYTE = 1024 * 1024;
/** The member is busy while its event loop works for this share of the time. */
const BUSY_UTILIZATION = 0.25;
/** At this share it is busy however little CPU time it gets. */
const SATURATED_UTILIZATION = 0.8;
/** Its loop is starved if work takes this many times longer than its CPU time. */
const STARVED_RATIO = 4;
export const CHECK_INTERVAL_MS = 2000;
/** A burst has ended after this time. */
const QUIET_MS = 5000;
/** Memory is returned a few times at intervals of `QUIET_MS`, and then at this interval. */
const SETTLED_MS = 30_000;
/** The growth of resident memory after which garbage is collected. */
const GROWTH_BYTES = 16 * MEBIBYTE;
/** How much a start adds to the resident memory, mostly for threads. */
const START_BYTES = 32 * MEBIBYTE;
/** A collection stops the loop for 1 to 2 ms per mebibyte. Larger heaps are left to V8. */
const OLD_HEAP_BYTES_MAX = 64 * MEBIBYTE;
/** A quiet member spends at most one part in this many of its time on returning memory. */
const PAUSE_PER_WORK = 200;
/** The young generation grows only while it fills in less time. */
const YOUNG_FILL_MS = 100;
const QUIET_YOUNG_BYTES_MAX = 8 * MEBIBYTE;
/**
 * Buffers count toward the old generation's limit, and V8 sets that of a small heap only a few
 * mebibytes above its size. With large values, it would do a full collection every few requests.
 */
const BUSY_OLD_GROWTH_PERCENT = 400;
const BUSY_OLD_GROWTH_HEAP_BYTES_MAX = 32 * MEBIBYTE;
const BUSY_OLD_GROWTH_LIMIT_BYTES_MIN = 2048 * MEBIBYTE;
const MANY_BUFFERS_BYTES = 768 * MEBIBYTE;

export interface Runtime {
  nowMs(): number;
  /** The total time that the event loop has not been waiting. */
  busyMs(): number;
  /** The total CPU time of all threads. */
  cpuMs(): number;
  heapBytes(generation: "new" | "old"): number;
  /** The memory of the main thread's buffers, which includes the index and the values. */
  bufferBytes(): number;
  residentBytes(): number;
  /** How much free memory the allocator keeps for reuse. */
  setAllocatorSlack(bytes: number): void;
  /** Collects all garbage. Buffers are freed a moment later. */
  collect(): void;
  /** Returns freed memory to the system. */
  trim(): void;
}

export class MemoryGovernor {
  private last = { atMs: 0, busyMs: 0, cpuMs: 0 };
  private collectedAtMs = 0;
  private releaseAtMs = QUIET_MS;
  private quietReleases = 0;
  private isBusy = false;
  private slackBytes = 0;
  /** The least resident memory since the last collection. */
  private lowBytes: number;
  private isTrimDue = false;

  constructor(
    private readonly limitBytes: number,
    private readonly runtime: Runtime,
  ) {
    this.lowBytes = runtime.residentBytes() + START_BYTES;
  }

  /** Whether the young generation may double, given V8's collections since the last call. */
  mayGrowAfter(collections: number): boolean {
    const { runtime, collectedAtMs } = this;
    this.collectedAtMs = runtime.nowMs();
    const isFrequent = this.collectedAtMs - collectedAtMs < collections * YOUNG_FILL_MS;
    return isFrequent && runtime.heapBytes("new") <= this.limitBytes / 24;
  }

  /** How much the old generation may grow between full collections. 0: V8 decides. */
  get oldGrowthPercent(): number {
    const hasSpace = this.isBusy && this.limitBytes >= BUSY_OLD_GROWTH_LIMIT_BYTES_MIN;
    const isSmall = hasSpace && this.runtime.heapBytes("old") <= BUSY_OLD_GROWTH_HEAP_BYTES_MAX;
    return isSmall ? BUSY_OLD_GROWTH_PERCENT : 0;
  }

  /** Whether full collections should follow the growth of the buffers, and not a fixed amount. */
  get hasManyBuffers(): boolean {
    return this.limitBytes >= 4 * MANY_BUFFERS_BYTES && this.runtime.bufferBytes() >= MANY_BUFFERS_BYTES;
  }

  /** Must be called every {@link CHECK_INTERVAL_MS}. */
  check(): void {
    const { runtime, last } = this;
    const atMs = runtime.nowMs();
    this.last = { atMs, busyMs: runtime.busyMs(), cpuMs: runtime.cpuMs() };
    const busyMs = this.last.busyMs - last.busyMs;
    const cpuMs = this.last.cpuMs - last.cpuMs;
    const isSaturated = busyMs >= SATURATED_UTILIZATION * (atMs - last.atMs);
    this.isBusy = isSaturated || Math.min(busyMs, cpuMs) >= BUSY_UTILIZATION * (atMs - last.atMs);
    this.setSlack(this.isBusy ? 64 * MEBIBYTE : MEBIBYTE);
    if (this.isBusy) {
      this.releaseAtMs = atMs + QUIET_MS;
      this.quietReleases = 0;
    }
    // Without enough CPU, a pause could last long enough to cause an election.
    const isStarved = busyMs > STARVED_RATIO * cpuMs;
    if (this.isTrimDue) {
      this.isTrimDue = false;
      runtime.trim();
      this.lowBytes = runtime.residentBytes();
    } else if (atMs >= this.releaseAtMs && !isStarved) {
      this.release(atMs);
    }
  }

  private release(atMs: number): void {
    const { runtime } = this;
    runtime.trim();
    const residentBytes = runtime.residentBytes();
    this.lowBytes = Math.min(this.lowBytes, residentBytes);
    const hasGrown = residentBytes >= this.lowBytes + GROWTH_BYTES;
    const isSettled = this.quietReleases++ >= 3;
    // V8 shrinks the young generation only at a collection that follows a quiet time.
    if (hasGrown || (!isSettled && runtime.heapBytes("new") > QUIET_YOUNG_BYTES_MAX)) this.maybeCollect();
    if (hasGrown && this.isTrimDue) this.quietReleases = 0;
    const pauseMs = this.quietReleases > 3 ? SETTLED_MS : QUIET_MS;
    this.releaseAtMs = atMs + Math.max(pauseMs, (runtime.nowMs() - atMs) * PAUSE_PER_WORK);
  }

  private setSlack(bytes: number): void {
    if (bytes !== this.slackBytes) this.runtime.setAllocatorSlack(bytes);
    this.slackBytes = bytes;
  }

  private maybeCollect(): void {
    const { runtime } = this;
    if (runtime.heapBytes("old") > OLD_HEAP_BYTES_MAX) return;
    runtime.collect();
    this.isTrimDue = true;
  }
}
