/**
 * Leases end neither too early nor never. No key may disappear before the TTL has passed since the
 * last acknowledged renewal, whatever crashed meanwhile, unless the client revoked the lease. All
 * keys of a lease must disappear in one revision. Every lease must end at last.
 */

import { type History, LEASED_PREFIX, type LeaseHistory } from "../workload/history.ts";
import type { StoredRecord } from "./record.ts";

/** How fast the clocks of members can run, in thousandths. */
export const CLOCK_DRIFT_MAX = 5;

/** How long a lease must live after a renewal, whatever the clocks of the members do. */
export function earliestExpiryMs({ ttlSeconds }: LeaseHistory, { clockJumpMs }: History): number {
  return ttlSeconds * (1000 - CLOCK_DRIFT_MAX) - clockJumpMs;
}

/** `leasesLeft`: the number of leases long after the last renewal. */
export function checkLeases(
  history: History,
  records: readonly StoredRecord[],
  leasesLeft: number,
): string[] {
  const faults = [...checkNeverEarly(history), ...checkTogether(records), ...checkGone(records)];
  if (leasesLeft > 0) faults.push(`${leasesLeft} leases have outlived their time`);
  return faults;
}

function checkNeverEarly(history: History): string[] {
  const byId = new Map(history.leases.map((timeline) => [String(timeline.id), timeline]));
  const faults: string[] = [];
  for (const { atMs, key, value } of eventsOfLeased(history)) {
    const timeline = byId.get(leaseOf(key));
    if (value !== undefined || timeline === undefined) continue;
    if (isEarly(timeline, atMs, history))
      faults.push(`${key} was deleted ${earliness(timeline, atMs, history)} ms before its time`);
  }
  for (const timeline of history.leases) {
    const { id, lostAtMs } = timeline;
    if (lostAtMs !== undefined && isEarly(timeline, lostAtMs, history)) {
      faults.push(`lease ${id} was lost ${earliness(timeline, lostAtMs, history)} ms before its time`);
    }
  }
  return faults;
}

function* eventsOfLeased({ watches }: History) {
  for (const { responses } of watches) {
    for (const { atMs, events } of responses) {
      for (const event of events) if (event.key.startsWith(LEASED_PREFIX)) yield { atMs, ...event };
    }
  }
}

function isEarly(timeline: LeaseHistory, atMs: number, history: History): boolean {
  if (timeline.revokeInvokedAtMs !== undefined && timeline.revokeInvokedAtMs <= atMs) return false;
  return earliness(timeline, atMs, history) > 0;
}

/** How many milliseconds too early. 0 or less if it was not. */
function earliness(timeline: LeaseHistory, atMs: number, history: History): number {
  const renewed = timeline.renewedAtMs.findLast((time) => time <= atMs);
  return renewed === undefined ? 0 : renewed + earliestExpiryMs(timeline, history) - atMs;
}

/** A revocation must delete all keys in one revision. */
function checkTogether(records: readonly StoredRecord[]): string[] {
  const deletedIn = new Map<string, number>();
  const faults: string[] = [];
  for (const { main, key, value } of records) {
    if (value !== undefined || !key.startsWith(LEASED_PREFIX)) continue;
    const lease = leaseOf(key);
    const revision = deletedIn.get(lease) ?? main;
    deletedIn.set(lease, revision);
    if (revision !== main)
      faults.push(`keys of lease ${lease} were deleted in revisions ${revision} and ${main}`);
  }
  return faults;
}

function checkGone(records: readonly StoredRecord[]): string[] {
  const last = new Map<string, StoredRecord>();
  for (const record of records) if (record.key.startsWith(LEASED_PREFIX)) last.set(record.key, record);
  return [...last.values()]
    .filter(({ value }) => value !== undefined)
    .map(({ key }) => `${key} has outlived its lease`);
}

function leaseOf(key: string): string {
  return key.slice(LEASED_PREFIX.length, key.lastIndexOf("/"));
}
