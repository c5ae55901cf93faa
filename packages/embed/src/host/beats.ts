/**
 * A timer that stays in rhythm: a late beat does not delay the following ones. Node's own intervals
 * drift on a busy machine, so an election timeout that is counted in beats would take half as long
 * again.
 */

import type { HostTimer } from "@etcd-ts/server";

/** Number of beats. An election timeout has many more. */
const MADE_UP_FOR = 3;

export function everyBeat(intervalMs: number, run: () => void): HostTimer {
  let dueMs = performance.now() + intervalMs;
  let timer = setTimeout(beat, intervalMs);
  function beat(): void {
    const nowMs = performance.now();
    dueMs = nextBeat(dueMs, intervalMs, nowMs);
    timer = setTimeout(beat, Math.max(dueMs - nowMs, 0));
    run();
  }
  return { cancel: () => clearTimeout(timer) };
}

/**
 * Returns the time of the beat after the one at `dueMs`. A few missed beats are made up for, one in
 * each turn of the event loop, so that a busy machine counts the same time as others. After a long
 * stall they are skipped, because messages that arrived meanwhile must be read first.
 */
export function nextBeat(dueMs: number, intervalMs: number, nowMs: number): number {
  return Math.max(dueMs + intervalMs, nowMs - MADE_UP_FOR * intervalMs);
}
