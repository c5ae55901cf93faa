/**
 * Every acknowledged write must exist, and every write must be complete.
 *
 * Only revisions above the highest requested compaction are checked, because older records may have
 * been removed.
 */

import type { History } from "../workload/history.ts";
import { groupRecords, type StoredRecord } from "./record.ts";

/** Returns the faults that it found. */
export function checkDurability(history: History, records: readonly StoredRecord[]): string[] {
  const faults: string[] = [];
  const floor = compactedAtMost(history);
  const byRevision = groupRecords(records, "main");
  for (const { operation, acknowledged } of history.entries) {
    if (acknowledged === undefined || acknowledged.revision <= floor) continue;
    const { revision } = acknowledged;
    const stored = byRevision.get(revision) ?? [];
    if (operation.kind === "put") {
      const record = stored.find(({ key }) => key === operation.key);
      if (record?.value !== operation.value)
        faults.push(`put of ${operation.key} at revision ${revision} is missing`);
    }
    if (operation.kind === "put-group") {
      const whole = stored.filter(({ value }) => value === operation.value).length === operation.keys.length;
      if (!whole) faults.push(`txn at revision ${revision} is not whole`);
    }
    if (operation.kind === "delete-group" && acknowledged.deleted! > 0) {
      const tombstones = stored.filter(({ value }) => value === undefined).length;
      if (tombstones !== acknowledged.deleted) {
        faults.push(
          `delete at revision ${revision} left ${tombstones} tombstones, not ${acknowledged.deleted}`,
        );
      }
    }
  }
  return faults;
}

/**
 * Writes and deletes of a group affect all of its keys, whether they were acknowledged or not. No
 * revision may contain only a part of them.
 */
export function checkAtomicity(
  history: History,
  records: readonly StoredRecord[],
  groupKeys: number,
): string[] {
  const faults: string[] = [];
  const floor = compactedAtMost(history);
  for (const [revision, stored] of groupRecords(records, "main")) {
    if (revision <= floor) continue;
    const ofGroups = stored.filter(({ key }) => key.startsWith("g"));
    if (ofGroups.length !== 0 && ofGroups.length !== groupKeys) {
      faults.push(`revision ${revision} changes ${ofGroups.length} keys of a group of ${groupKeys}`);
    }
    if (stored.some(({ sub }, i) => sub !== i)) faults.push(`sub revisions of ${revision} have gaps`);
  }
  return faults;
}

/** The highest requested compaction. Records above it cannot have been removed. */
export function compactedAtMost(history: History): number {
  let floor = 0;
  for (const { operation } of history.entries) {
    if (operation.kind === "compact") floor = Math.max(floor, operation.revision);
  }
  return floor;
}
