/** Creates the log of slow requests, with a clock that is as precise as its limits need. */

import type { Logger } from "@etcd-ts/base";
import { MILLISECOND } from "@etcd-ts/command-line";
import { nowMicros } from "@etcd-ts/logging";
import { isExactFor, SlowRequests } from "@etcd-ts/server";
import type { Config } from "../config/config.ts";
import type { TurnClock } from "./turn-clock.ts";

export function slowRequestsOf(config: Config, log: Logger, clock: TurnClock): SlowRequests {
  const limits = {
    applyMs: config.warningApplyDuration / MILLISECOND,
    unaryMs: config.warningUnaryRequestDuration / MILLISECOND,
  };
  const nowMs = isExactFor(limits) ? () => performance.now() : () => clock.turnMs();
  return new SlowRequests(log, limits, nowMs, timeBefore);
}

/** In UTC, with microseconds. */
function timeBefore(ms: number): string {
  const micros = nowMicros() - Math.round(ms * 1000);
  const head = new Date(micros / 1000).toISOString().slice(0, -"000Z".length);
  return `${head}${String(micros % 1_000_000).padStart(6, "0")}Z`;
}
