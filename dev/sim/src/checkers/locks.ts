/**
 * A lock has one holder at a time: from the response that grants it until the holder asks to
 * release it, or until the holder's lease can end. Each later holder has joined the line at a later
 * revision, so this revision can fence off writes of former holders: in the guarded key it never
 * falls.
 */

import type { History, LeaseHistory, LockHistory } from "../workload/history.ts";
import { GUARDED_KEY } from "../workload/lock-holder.ts";
import { earliestExpiryMs } from "./leases.ts";
import type { StoredRecord } from "./record.ts";

export function checkLocks(history: History, records: readonly StoredRecord[]): string[] {
  const held = history.locks
    .map((lock) => ({ ...lock, untilMs: heldUntilMs(lock, history) }))
    .filter(({ givenAtMs, untilMs }) => givenAtMs < untilMs)
    .sort((a, b) => a.givenAtMs - b.givenAtMs);
  const faults: string[] = [];
  for (const [i, { fence, givenAtMs }] of held.entries()) {
    const before = held[i - 1];
    if (before === undefined) continue;
    const names = `${fence} and ${before.fence}`;
    if (givenAtMs < before.untilMs) faults.push(`a lock had two holders, who joined at revisions ${names}`);
    if (fence <= before.fence)
      faults.push(`the fencing revision of a lock fell from ${before.fence} to ${fence}`);
  }
  return [...faults, ...checkGuarded(records)];
}

/** Until when the holder can rely on the lock. */
function heldUntilMs(
  { lease, givenAtMs, releaseInvokedAtMs = Number.POSITIVE_INFINITY }: LockHistory,
  history: History,
): number {
  return Math.min(releaseInvokedAtMs, aliveUntilMs(lease, givenAtMs, history));
}

/** Until when a lease that exists at `atMs` cannot expire, given its renewals. */
function aliveUntilMs(lease: LeaseHistory, atMs: number, history: History): number {
  const leaseEndMs = earliestExpiryMs(lease, history);
  let untilMs = atMs;
  for (const renewedMs of [...lease.renewedAtMs].sort((a, b) => a - b))
    if (renewedMs <= untilMs) untilMs = Math.max(untilMs, renewedMs + leaseEndMs);
  return untilMs;
}

function checkGuarded(records: readonly StoredRecord[]): string[] {
  const faults: string[] = [];
  let last = 0;
  for (const { main, key, value } of records) {
    if (key !== GUARDED_KEY) continue;
    const fence = Number(value);
    if (fence < last)
      faults.push(`at revision ${main} a former holder of the lock wrote: ${fence} after ${last}`);
    last = fence;
  }
  return faults;
}
