/**
 * Reads and writes of one key must be linearizable. Every response contains its revision, so the
 * order is known. It is enough to check that this order agrees with real time, and that reads agree
 * with the records.
 */

import type { History } from "../workload/history.ts";
import { compactedAtMost } from "./durability.ts";
import { groupRecords, type StoredRecord } from "./record.ts";

export function checkLinearizability(history: History, records: readonly StoredRecord[]): string[] {
  return [...checkRealTime(history), ...checkReads(history, records)];
}

/** If an operation was acknowledged before another one began, its revision must not be greater. */
function checkRealTime(history: History): string[] {
  const faults: string[] = [];
  const completed = history.entries
    .filter((entry) => entry.acknowledged !== undefined)
    .sort((a, b) => a.acknowledged!.atMs - b.acknowledged!.atMs);
  const requested = [...completed].sort((a, b) => a.invokedAtMs - b.invokedAtMs);
  let next = 0;
  let revisionBefore = 0;
  for (const entry of requested) {
    while (next < completed.length && completed[next]!.acknowledged!.atMs < entry.invokedAtMs) {
      revisionBefore = Math.max(revisionBefore, completed[next++]!.acknowledged!.revision);
    }
    const { revision } = entry.acknowledged!;
    if (revision < revisionBefore) {
      faults.push(
        `a ${entry.operation.kind} invoked after revision ${revisionBefore} was known responds at ${revision}`,
      );
    }
  }
  return faults;
}

/**
 * A get at revision R must return the last value of its key up to R. The record may have been
 * compacted. The value must then at least have been written before.
 */
function checkReads(history: History, records: readonly StoredRecord[]): string[] {
  const faults: string[] = [];
  const floor = compactedAtMost(history);
  const written = writtenValues(history);
  const byKey = groupRecords(records, "key");
  for (const { operation, acknowledged } of history.entries) {
    if (operation.kind !== "get" || acknowledged === undefined) continue;
    const { value } = acknowledged;
    const { key } = operation;
    const revision = operation.atRevision > 0 ? operation.atRevision : acknowledged.revision;
    const stored = byKey.get(key)?.findLast(({ main }) => main <= revision);
    const isRight =
      stored !== undefined || revision >= floor
        ? stored?.value === value
        : value === undefined || written.has(`${key} ${value}`);
    if (!isRight) faults.push(`get of ${key} at revision ${revision} read what was not its value`);
  }
  return faults;
}

function writtenValues(history: History): ReadonlySet<string> {
  const written = new Set<string>();
  for (const { operation } of history.entries) {
    if (operation.kind === "put") written.add(`${operation.key} ${operation.value}`);
    if (operation.kind === "put-group")
      for (const key of operation.keys) written.add(`${key} ${operation.value}`);
  }
  return written;
}
