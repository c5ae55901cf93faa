/**
 * The machine's clocks and timers. The monotonic one can also be read once for each turn of the
 * event loop.
 */

import type { Clock } from "@etcd-ts/base";
import type { HostClock, HostTimer } from "@etcd-ts/server";

export class TurnClock implements Clock {
  private isFresh = false;
  private atMs = 0;

  turnMs(): number {
    if (this.isFresh) return this.atMs;
    this.isFresh = true;
    setImmediate(this.expire);
    return this.nowMs();
  }

  /** Also advances the time of this turn. */
  nowMs(): number {
    this.atMs = performance.now();
    return this.atMs;
  }

  unixSeconds(): number {
    return Date.now() / 1000;
  }

  afterTurn(then: () => void): void {
    setImmediate(then);
  }

  private readonly expire = (): void => {
    this.isFresh = false;
  };
}

// A timer that stays in rhythm: a late tick does not delay the following ones. Node's own intervals
// drift on a busy machine, so an election timeout that is counted in ticks would take half as long
// again.

/** Number of ticks. An election timeout has many more. */
const CATCH_UP_TICKS_MAX = 3;

function startTicker(intervalMs: number, run: () => void): HostTimer {
  let dueMs = performance.now() + intervalMs;
  let timer = setTimeout(tick, intervalMs);
  function tick(): void {
    const nowMs = performance.now();
    dueMs = nextTickMs(dueMs, intervalMs, nowMs);
    timer = setTimeout(tick, Math.max(dueMs - nowMs, 0));
    run();
  }
  return { cancel: () => clearTimeout(timer) };
}

/**
 * Returns the time of the tick after the one at `dueMs`. A few missed ticks are made up for, one in
 * each turn of the event loop, so that a busy machine counts the same time as others. After a long
 * stall they are skipped, because messages that arrived meanwhile must be read first.
 */
export function nextTickMs(dueMs: number, intervalMs: number, nowMs: number): number {
  return Math.max(dueMs + intervalMs, nowMs - CATCH_UP_TICKS_MAX * intervalMs);
}

/** Node's timers are limited to 25 days. A longer one fires early and is set again. */
const DELAY_MS_MAX = 60_000;

/** Timers of the event loop, for the member's host. */
export function loopClock(clock: TurnClock): HostClock {
  return {
    nowMs: () => clock.nowMs(),
    after(delayMs, run) {
      const timer = setTimeout(run, Math.min(Math.max(Math.ceil(delayMs), 1), DELAY_MS_MAX));
      return { cancel: () => clearTimeout(timer) };
    },
    every: startTicker,
    soon: (run) => void setImmediate(run),
  };
}
