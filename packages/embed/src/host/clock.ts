/**
 * The machine's clocks and timers. The monotonic one can also be read once for each turn of the
 * event loop.
 */

import { type Clock, startTicker } from "@etcd-ts/base";
import type { HostClock } from "@etcd-ts/server";

export class TurnClock implements Clock {
  private isFresh = false;
  private atMs = 0;

  turnMs(): number {
    if (this.isFresh) return this.atMs;
    this.isFresh = true;
    setImmediate(this.expire);
    return this.nowMs();
  }

  /** Reads the clock, and advances the time of this turn to it. */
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
