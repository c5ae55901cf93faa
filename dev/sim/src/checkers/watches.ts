/**
 * Checks the guarantees of watches against the records on the disk after the run. A watcher gets
 * every change in its range once, in the order of revisions, with all changes of a revision in one
 * response. This must also hold after a crash, when the watch continues where it stopped. After a
 * progress response for a revision, no event up to that revision may be missing.
 *
 * Records are only complete above the last compaction. Below it, the watcher must have received all
 * acknowledged changes.
 */

import type { History, Operation, WatchHistory } from "../workload/history.ts";
import type { StoredRecord } from "./record.ts";

/** `floor`: records at or below this revision may have been removed. */
export function checkWatch(
  timeline: WatchHistory,
  records: readonly StoredRecord[],
  floor: number,
): string[] {
  const endings = timeline.endings.map((reason) => `a member ended it: ${reason}`);
  const faults = [...endings, ...checkOrder(timeline), ...checkBookmarks(timeline)];
  const from = Math.max(floor, timeline.missedBelow - 1, timeline.firstRevision - 1);
  const expected = records.filter(({ main, key }) => main > from && isWatched(timeline, key)).map(lineOf);
  const received = timeline.responses
    .flatMap(({ events }) => events)
    .filter(({ revision }) => revision > from)
    .map(({ revision, key, value }) => lineOf({ main: revision, key, value }));
  return [
    ...faults.map((fault) => `${timeline.name}: ${fault}`),
    ...firstDifference(timeline, received, expected),
  ];
}

/** A watcher of all keys must have received every acknowledged change. */
export function checkReceived(
  { name, responses, firstRevision, missedBelow }: WatchHistory,
  history: History,
): string[] {
  const received = new Map<number, number>();
  for (const { revision } of responses.flatMap(({ events }) => events)) {
    received.set(revision, (received.get(revision) ?? 0) + 1);
  }
  const faults: string[] = [];
  for (const { operation, acknowledged } of history.entries) {
    if (acknowledged === undefined || acknowledged.revision < Math.max(firstRevision, missedBelow)) continue;
    const { revision, deleted = 0 } = acknowledged;
    const changes = changesOf(operation, deleted);
    if (changes > 0 && received.get(revision) !== changes) {
      faults.push(
        `${name}: received ${received.get(revision) ?? 0} of ${changes} changes of revision ${revision}`,
      );
    }
  }
  return faults;
}

function changesOf(operation: Operation, deleted: number): number {
  switch (operation.kind) {
    case "put":
      return 1;
    case "put-group":
      return operation.keys.length;
    case "delete-group":
      return deleted;
    default:
      return 0;
  }
}

/**
 * Revisions must ascend from one response to the next. This proves that the events are ordered,
 * unique and atomic.
 */
function checkOrder({ responses }: WatchHistory): string[] {
  const faults: string[] = [];
  let reported = 0;
  for (const { events } of responses) {
    if (events.length === 0) continue;
    const keys = new Set<string>();
    let within = reported;
    for (const { revision, key } of events) {
      if (revision <= reported)
        faults.push(`an event of revision ${revision} came after revision ${reported} was whole`);
      if (revision < within) faults.push(`an event of revision ${revision} came after one of ${within}`);
      if (keys.size === keys.add(`${revision} ${key}`).size) faults.push(`${key} at ${revision} came twice`);
      within = Math.max(within, revision);
    }
    reported = within;
  }
  return faults;
}

/**
 * After a progress response, no event up to its revision may follow. The header of a response must
 * not be older than its events.
 */
function checkBookmarks({ responses }: WatchHistory): string[] {
  const faults: string[] = [];
  let progress = 0;
  for (const { revision, events } of responses) {
    for (const event of events) {
      if (event.revision <= progress) {
        faults.push(`an event of revision ${event.revision} came after progress up to ${progress}`);
      }
      if (event.revision > revision)
        faults.push(`an event of ${event.revision} came with header ${revision}`);
    }
    if (events.length === 0) progress = Math.max(progress, revision);
  }
  return faults;
}

function isWatched({ low, high }: WatchHistory, key: string): boolean {
  return high === "" ? key === low : key >= low && key < high;
}

function lineOf({ main, key, value }: Pick<StoredRecord, "main" | "key" | "value">): string {
  return `${main} ${value === undefined ? "delete" : "put"} ${key} ${value ?? ""}`;
}

function firstDifference(
  timeline: WatchHistory,
  received: readonly string[],
  expected: readonly string[],
): string[] {
  const at = expected.findIndex((line, i) => line !== received[i]);
  if (at === -1 && received.length === expected.length) return [];
  const short = (line: string | undefined) => line?.slice(0, 40) ?? "nothing";
  const i = at === -1 ? expected.length : at;
  return [`${timeline.name}: received ${short(received[i])} where ${short(expected[i])} happened`];
}
