/**
 * Moves a cohort forward through history, in slices. It reads the log of recent events if that
 * reaches back far enough, and the records of the database otherwise. Events that match go into the
 * cohort's batch.
 *
 * Only complete revisions are read: the hub does not know the revision of a write that is still
 * running. If pages are missing, the backend notes them, and the cohort later continues at the same
 * record.
 */

import { asBuffer, assert, keyBytes } from "@etcd-ts/base";
import { type KeyValueStore, keyLengthAt, keyStartAt, parsed, parseKeyValue } from "@etcd-ts/mvcc";
import { type Backend, MISS } from "@etcd-ts/storage";
import type { Cohort } from "./watcher-group.ts";
import type { EventLog } from "./event-log.ts";
import { EventEncoder, type WatchEvent } from "./watch-event.ts";
import { type Watcher, WatchFlag } from "./watcher.ts";
import type { WatcherGroup } from "./watcher-set.ts";

export type HistoryStore = Pick<KeyValueStore, "compactRevision" | "removedRevision" | "keyValueAt">;
/** Reading a record of the database costs as much as this many events of the log. */
const RECORD_COST = 4;
/** Adding an event to this many groups costs as much as reading it from the log. */
const GROUPS_AN_EVENT = 8;

export type HistoryBackend = Pick<Backend, "current">;

/** Parts of the current state machine. */
export interface HistoryState {
  readonly store: HistoryStore;
  readonly backend: HistoryBackend;
}

export class HistoryReader {
  private readonly log: EventLog;
  private readonly state: HistoryState;
  private readonly encoder = new EventEncoder();
  private readonly found: WatcherGroup[] = [];

  constructor(log: EventLog, state: HistoryState) {
    this.log = log;
    this.state = state;
  }

  /**
   * Whether the events at the cohort's position can still be read: they are not compacted, or the
   * log still has them. Live watchers (`isLive`) also get compacted events, because they were
   * watching when the change happened. The removal of those records waits for them.
   */
  canRead(cohort: Cohort, isLive: boolean): boolean {
    const { compactRevision, removedRevision } = this.state.store;
    const lost = isLive ? removedRevision : compactRevision;
    return cohort.main >= lost || cohort.main >= this.log.completeFrom;
  }

  /**
   * Reads revisions up to and including `lastRevision`, for a budget counted in events of the log.
   * Returns what is left of the budget.
   */
  read(cohort: Cohort, lastRevision: number, budget: number): number {
    if (!this.lookUpUnknown(cohort)) return budget;
    const left =
      cohort.main >= this.log.completeFrom
        ? this.readLog(cohort, lastRevision, budget)
        : this.readRecords(cohort, budget);
    cohort.recordsOfTurn += budget - left;
    this.lookUpUnknown(cohort);
    return left;
  }

  /** Looks up the previous values that are needed. Returns false if pages are missing. */
  lookUpUnknown(cohort: Cohort): boolean {
    if (cohort.unknown.length === 0) return true;
    // Tries all of them, so that all missing pages are fetched together.
    cohort.unknown = cohort.unknown.filter((event) => !this.lookUp(event));
    if (cohort.unknown.length > 0) cohort.waitsForPages = true;
    return cohort.unknown.length === 0;
  }

  /** Looks up the previous value of one event. Returns false if pages are missing. */
  lookUp(event: WatchEvent): boolean {
    if (event.withPrevious !== undefined) return true;
    const revision = event.revision - 1;
    if (revision < this.state.store.compactRevision) {
      event.setPrevious(undefined);
      return true;
    }
    const pair = this.state.store.keyValueAt(keyBytes(event.key), revision, this.state.backend.current());
    if (pair === "miss") return false;
    event.setPrevious(pair);
    return true;
  }

  private readLog(cohort: Cohort, lastRevision: number, budget: number): number {
    while (cohort.main <= lastRevision && !(cohort.isBetweenRevisions && cohort.batch.isFull)) {
      const events = this.log.at(cohort.main);
      while (cohort.sub < events.length) {
        if (budget <= 0) return budget;
        budget--;
        const event = events[cohort.sub]!;
        cohort.sub++;
        if (this.findGroups(cohort, event.key)) budget -= this.addToBatch(cohort, event);
      }
      cohort.main++;
      cohort.sub = 0;
    }
    return budget;
  }

  /** Reads records up to the revision at which the log begins. */
  private readRecords(cohort: Cohort, budget: number): number {
    const mainEnd = this.log.completeFrom;
    let stopped = false;
    const outcome = this.state.backend
      .current()
      .scanRecords(cohort.main, cohort.sub, mainEnd, (main, sub, tombstone, bytes, start, end) => {
        if (main !== cohort.main) {
          cohort.main = main;
          cohort.sub = 0;
        }
        if (budget <= 0 || (cohort.isBetweenRevisions && cohort.batch.isFull)) {
          stopped = true;
          return false;
        }
        budget -= RECORD_COST;
        // The position is inside the revision until its end, even if no record of it was read yet.
        cohort.sub = sub + 1;
        budget -= this.onRecord(cohort, main, tombstone, bytes, start, end);
        return true;
      });
    if (outcome === MISS) {
      cohort.waitsForPages = true;
    } else if (!stopped) {
      cohort.main = mainEnd;
      cohort.sub = 0;
    }
    return budget;
  }

  private onRecord(
    cohort: Cohort,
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
    if (!this.findGroups(cohort, key)) return 0;
    if (tombstone) {
      return this.addToBatch(cohort, this.encoder.encodeTombstone(revision, key, bytes, start, end));
    }
    const isPair = parseKeyValue(bytes, start, end);
    assert(isPair, "a record of the database is a pair");
    const isCreate = parsed.create === revision;
    return this.addToBatch(cohort, this.encoder.encode(revision, key, false, isCreate, bytes, start, end));
  }

  /**
   * Puts the groups that may need an event of this key into `found`. Returns false if there are
   * none.
   */
  private findGroups(cohort: Cohort, key: string): boolean {
    this.found.length = 0;
    cohort.index.find(key, this.found);
    return this.found.length > 0;
  }

  /** Returns the cost for the groups. */
  private addToBatch(cohort: Cohort, event: WatchEvent): number {
    const { found } = this;
    cohort.batch.add(found, event);
    const isAsked = event.withPrevious === undefined && found.some(({ askers }) => askers > 0);
    if (isAsked) cohort.unknown.push(event);
    return Math.floor(found.length / GROUPS_AN_EVENT);
  }
}

export function wants(watcher: Watcher, revision: number, isDelete: boolean): boolean {
  return revision >= watcher.next && !watcher.has(isDelete ? WatchFlag.NO_DELETE : WatchFlag.NO_PUT);
}
