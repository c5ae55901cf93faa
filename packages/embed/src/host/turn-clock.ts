/**
 * The machine's clocks. The monotonic one can also be read once for each turn of the event loop.
 */

import type { Clock } from "@etcd-ts/base";

export class TurnClock implements Clock {
  private isFresh = false;
  private atMs = 0;

  turnMs(): number {
    return this.isFresh ? this.atMs : this.nowMs();
  }

  /** The result is also the time of this turn from now on. */
  nowMs(): number {
    this.atMs = performance.now();
    if (!this.isFresh) {
      this.isFresh = true;
      setImmediate(this.expire);
    }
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
