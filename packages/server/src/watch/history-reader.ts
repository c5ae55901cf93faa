/**
 * Moves a group forward through history, in slices. It reads the log of recent events if that
 * reaches back far enough, and the records of the database otherwise. Events that match go into the
 * group's batch.
 *
 * Only complete revisions are read: the hub does not know the revision of a write that is still
 * running. If pages are missing, the backend notes them, and the group later continues at the same
 * record.
 */

import { asBuffer, keyBytes } from "@etcd-ts/base";
import { type KeyValueStore, keyLengthAt, keyStartAt, parsed, parseKeyValue } from "@etcd-ts/mvcc";
import { type Backend, DatabaseError, MISS } from "@etcd-ts/storage";
import type { EventLog } from "./event-log.ts";
import { BYTES_PER_RECORD } from "./limits.ts";
import { EventEncoder, type WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-group.ts";
import type { WatcherSet } from "./watcher-set.ts";

export type HistoryStore = Pick<KeyValueStore, "compactRevision" | "removedRevision" | "keyValueAt">;
/** Reading a record of the database costs as much as this many events of the log. */
const RECORD_COST = 4;
/** Adding an event to this many sets costs as much as reading it from the log. */
const SETS_PER_EVENT = 8;
/** Looking up this many bytes of a key costs as much as reading an event from the log. */
const KEY_BYTES_PER_EVENT = 1024;
/** An event is added to at most this many sets in one step. */
const SETS_PER_STEP = 1024;

export type HistoryBackend = Pick<Backend, "current" | "sizeInUse" | "fetchIds">;

/** Parts of the current state machine. */
export interface HistoryState {
  readonly store: HistoryStore;
  readonly backend: HistoryBackend;
}

export class HistoryReader {
  private readonly encoder = new EventEncoder();
  private readonly found: WatcherSet[] = [];

  constructor(
    private readonly eventLog: EventLog,
    private readonly state: HistoryState,
  ) {}

  /**
   * Whether the events at the group's position can still be read: they are not compacted, or the
   * log still has them. Live watchers (`isLive`) also get compacted events, because they were
   * watching when the change happened. The removal of those records waits for them.
   */
  canRead(group: WatcherGroup, isLive: boolean): boolean {
    const { compactRevision, removedRevision } = this.state.store;
    const lost = isLive ? removedRevision : compactRevision;
    return group.main >= lost || group.main >= this.eventLog.completeFrom;
  }

  /**
   * Reads revisions up to and including `lastRevision`, for a budget counted in events of the log.
   * Returns what is left of the budget.
   */
  read(group: WatcherGroup, lastRevision: number, budget: number): number {
    if (group.unknown.length > 0) return this.lookUpUnknown(group, budget);
    let left: number;
    if (group.unfinished !== undefined) {
      const { event, after } = group.unfinished;
      this.findSets(group, event.key, after);
      left = budget - this.addToBatch(group, event);
    } else if (group.main >= this.eventLog.completeFrom) left = this.readLog(group, lastRevision, budget);
    else left = this.readRecords(group, budget);
    group.recordsOfShare += budget - left;
    return group.unknown.length > 0 ? this.lookUpUnknown(group, left) : left;
  }

  /** Looks up previous values that are needed. Returns what is left of the budget. */
  private lookUpUnknown(group: WatcherGroup, budget: number): number {
    // Continues after a miss, so that the missing pages are fetched together.
    group.unknown = group.unknown.filter((event) => {
      if (budget <= 0) return true;
      const isKnown = this.lookUp(event);
      if (isKnown) budget -= 1 + Math.floor(event.withPrevious!.length / BYTES_PER_RECORD);
      else this.awaitPages(group);
      return !isKnown;
    });
    return budget;
  }

  private awaitPages(group: WatcherGroup): void {
    group.waitsForPages = true;
    group.awaitedFetch = this.state.backend.fetchIds.last + 1;
  }

  /** Looks up the previous value of one event. Returns false if pages are missing. */
  lookUp(event: WatchEvent): boolean {
    if (event.withPrevious !== undefined) return true;
    const revision = event.revision - 1;
    if (revision < this.state.store.compactRevision) {
      event.setPrevious(undefined);
      return true;
    }
    const kv = this.state.store.keyValueAt(keyBytes(event.key), revision, this.state.backend.current());
    if (kv === "miss") return false;
    event.setPrevious(kv);
    return true;
  }

  private readLog(group: WatcherGroup, lastRevision: number, budget: number): number {
    while (group.main <= lastRevision && !(group.isBetweenRevisions && group.batch.isFull)) {
      const events = this.eventLog.at(group.main);
      while (group.sub < events.length) {
        if (budget <= 0) return budget;
        const event = events[group.sub]!;
        budget -= 1 + keyCost(event.key.length);
        group.sub++;
        const isWatched = this.findSets(group, event.key);
        if (isWatched) budget -= this.addToBatch(group, event);
        if (group.unfinished !== undefined) return budget;
      }
      group.main++;
      group.sub = 0;
    }
    return budget;
  }

  /** Reads records up to the revision at which the log begins. */
  private readRecords(group: WatcherGroup, budget: number): number {
    const mainEnd = this.eventLog.completeFrom;
    let stopped = false;
    const outcome = this.state.backend
      .current()
      .scanRecords(group.main, group.sub, mainEnd, (main, sub, tombstone, bytes, start, end) => {
        if (main !== group.main) {
          group.main = main;
          group.sub = 0;
        }
        if (budget <= 0 || (group.isBetweenRevisions && group.batch.isFull)) {
          stopped = true;
          return false;
        }
        budget -= RECORD_COST + (end === start ? 0 : keyCost(keyLengthAt(bytes, start)));
        // The position is inside the revision until its end, even if no record of it was read yet.
        group.sub = sub + 1;
        budget -= this.onRecord(group, main, tombstone, bytes, start, end);
        stopped = group.unfinished !== undefined;
        return !stopped;
      });
    if (outcome === MISS) {
      this.awaitPages(group);
    } else if (!stopped) {
      group.main = mainEnd;
      group.sub = 0;
    }
    return budget;
  }

  private onRecord(
    group: WatcherGroup,
    revision: number,
    tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): number {
    // A restore raises the revision with a record without a value. This is not a change.
    if (end === start) return 0;
    const keyStart = keyStartAt(bytes, start);
    const key = asBuffer(bytes).latin1Slice(keyStart, keyStart + keyLengthAt(bytes, start));
    const isWatched = this.findSets(group, key);
    if (!isWatched) return 0;
    if (tombstone) {
      return this.addToBatch(group, this.encoder.encodeTombstone(revision, key, bytes, start, end));
    }
    const isValid = parseKeyValue(bytes, start, end);
    if (!isValid)
      throw new DatabaseError(`a record of revision ${revision} in bucket "key" is no key-value pair`);
    const isCreate = parsed.create === revision;
    const event = this.encoder.encode(revision, key, false, isCreate, bytes, start, end);
    return this.addToBatch(group, event) + Math.floor((end - start) / BYTES_PER_RECORD);
  }

  /**
   * Puts the sets that may need an event of this key into `found`. Returns false if there are
   * none.
   */
  private findSets(group: WatcherGroup, key: string, after?: Watcher): boolean {
    this.found.length = 0;
    group.index.find(key, this.found, SETS_PER_STEP, after);
    return this.found.length > 0;
  }

  /** Returns the cost for the sets. */
  private addToBatch(group: WatcherGroup, event: WatchEvent): number {
    const { found } = this;
    group.batch.add(found, event);
    group.unfinished = found.length < SETS_PER_STEP ? undefined : { event, after: found.at(-1)!.head! };
    const needsPrevKv = event.withPrevious === undefined && found.some(({ prevKvCount }) => prevKvCount > 0);
    if (needsPrevKv) group.unknown.push(event);
    return Math.floor(found.length / SETS_PER_EVENT);
  }
}

function keyCost(bytes: number): number {
  return Math.floor(bytes / KEY_BYTES_PER_EVENT);
}

export function wantsEvent(watcher: Watcher, revision: number, isDelete: boolean): boolean {
  return revision >= watcher.next && !watcher.has(isDelete ? WatchFlag.NO_DELETE : WatchFlag.NO_PUT);
}
