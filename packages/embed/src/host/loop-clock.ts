/** Timers of the event loop, for the member's host. */

import type { HostClock } from "@etcd-ts/server";
import { everyBeat } from "./beats.ts";
import type { TurnClock } from "./turn-clock.ts";

/** Node's timers are limited to 25 days. A longer one fires early and is set again. */
const DELAY_MS_MAX = 60_000;

export function loopClock(clock: TurnClock): HostClock {
  return {
    nowMs: () => clock.nowMs(),
    after(delayMs, run) {
      const timer = setTimeout(run, Math.min(Math.max(Math.ceil(delayMs), 1), DELAY_MS_MAX));
      return { cancel: () => clearTimeout(timer) };
    },
    every: everyBeat,
    soon: (run) => void setImmediate(run),
  };
}
