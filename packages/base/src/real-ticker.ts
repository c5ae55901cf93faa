/**
 * Periodic timers that stay in rhythm: a late tick does not delay the following ones. Node's own
 * intervals drift on a busy machine, so an election timeout that is counted in ticks would take
 * half as long again.
 *
 * Tickers with the same interval share one timer, because waking the process is most of what an
 * idle member costs.
 */

/** At most this many missed ticks are made up for. An election timeout has many more. */
const CATCH_UP_TICKS_MAX = 3;

export interface Ticker {
  cancel(): void;
}

const timers = new Map<number, SharedTimer>();

/** Calls `run` every `intervalMs` milliseconds. The first call can come sooner. */
export function startTicker(intervalMs: number, run: () => void): Ticker {
  const timer = timers.get(intervalMs) ?? new SharedTimer(intervalMs);
  timers.set(intervalMs, timer);
  const subscriber = { run };
  timer.subscribers.add(subscriber);
  return {
    cancel() {
      if (!timer.subscribers.delete(subscriber) || timer.subscribers.size > 0) return;
      timer.stop();
      timers.delete(intervalMs);
    },
  };
}

class SharedTimer {
  readonly subscribers = new Set<{ run(): void }>();
  private dueMs: number;
  private timeout: NodeJS.Timeout;

  constructor(private readonly intervalMs: number) {
    this.dueMs = performance.now() + intervalMs;
    this.timeout = setTimeout(() => this.tick(), intervalMs);
  }

  stop(): void {
    clearTimeout(this.timeout);
  }

  private tick(): void {
    const nowMs = performance.now();
    this.dueMs = nextTickMs(this.dueMs, this.intervalMs, nowMs);
    this.timeout = setTimeout(() => this.tick(), Math.max(this.dueMs - nowMs, 0));
    for (const subscriber of this.subscribers) subscriber.run();
  }
}

/**
 * Returns the time of the tick after the one at `dueMs`. A few missed ticks are made up for, one in
 * each turn of the event loop, so that a busy machine counts the same time as others. After a long
 * stall they are skipped, because messages that arrived meanwhile must be read first.
 */
export function nextTickMs(dueMs: number, intervalMs: number, nowMs: number): number {
  return Math.max(dueMs + intervalMs, nowMs - CATCH_UP_TICKS_MAX * intervalMs);
}
