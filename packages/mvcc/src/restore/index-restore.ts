/**
 * Adds records of bucket `key` to an index, in order of revisions: either all of them to a new
 * index, whose keys are sorted at the end, or only those that follow what the index already holds.
 */

import type { VisitRecord } from "@etcd-ts/storage";
import type { KeyIndex } from "../index/key-index.ts";
import { COLD, LEASED, LIVE, RECENTLY_READ } from "../index/key-slots.ts";
import { KeySort } from "../index/key-sort.ts";
import { keyIn, parsed, readLease } from "../records/key-value.ts";
import { RecordCheck } from "../records/record-check.ts";

/**
 * Superseded values are freed after this many records. Each kibibyte of a record counts as one
 * more.
 */
const RECLAIM_RECORDS = 4096;

export interface RestoreOptions {
  /** The index already holds everything up to this revision. Default: it is new. */
  readonly after?: number;
  /** Whether values stay in the database until they are warmed. */
  readonly staysCold?: boolean;
}

export class IndexRestore {
  count = 0;
  private readonly index: KeyIndex;
  private readonly isNew: boolean;
  private readonly staysCold: boolean;
  private readonly check = new RecordCheck();
  private untilReclaim = RECLAIM_RECORDS;

  constructor(index: KeyIndex, { after, staysCold = false }: RestoreOptions = {}) {
    this.index = index;
    this.isNew = after === undefined;
    this.staysCold = staysCold;
    if (after !== undefined) this.check.continueAfter(after);
  }

  /** Main revision of the last record. */
  get lastMain(): number {
    return this.check.lastMain;
  }

  /** Adds the next record. It can be empty, if a restored snapshot raised the revision. */
  readonly add: VisitRecord = (main, sub, tombstone, bytes, start, end) => {
    const { index } = this;
    this.count++;
    if (!this.check.next(index.generationsFrom, main, sub, tombstone, bytes, start, end)) {
      if (index.raisedRevision !== 0) index.obsoleteRaises.push(index.raisedRevision);
      index.raisedRevision = main;
      return true;
    }
    if (tombstone) this.addTombstone(keyIn(bytes, start), main, sub);
    else this.addPut(bytes, start, end, main, sub);
    this.untilReclaim -= 1 + ((end - start) >>> 10);
    if (this.untilReclaim <= 0) {
      this.untilReclaim = RECLAIM_RECORDS;
      index.arena.reclaim();
    }
    return true;
  };

  /**
   * Adds a put from its stored form, already parsed into {@link parsed}. The value stays in memory
   * while there is capacity.
   */
  private addPut(bytes: Uint8Array, start: number, end: number, main: number, sub: number): void {
    const { index } = this;
    const { arena, slots, hash } = index;
    const { create, version, leaseStart, keyStart, keyEnd } = parsed;
    const key = bytes.subarray(keyStart, keyEnd);
    const known = hash.find(key);
    const slot = known < 0 ? slots.allocate() : known;
    const flags = known >= 0 ? slots.flags(slot) : 0;
    const wasLive = (flags & LIVE) !== 0;
    // A cold record without a lease is only the key.
    const keepsRecord =
      this.staysCold && leaseStart === 0 && (flags & (LIVE | LEASED | COLD)) === (LIVE | COLD);
    index.change(slot, known >= 0, true, create, main, sub, version);
    if (known >= 0 && !keepsRecord) arena.retire(slots.record(slot));
    if (!keepsRecord) this.setRecord(slot, key, bytes, start, end, leaseStart);
    if (known < 0) hash.insert(key, slot);
    if (!wasLive && !this.isNew) index.place(slot, key, true, known >= 0);
  }

  private setRecord(
    slot: number,
    key: Uint8Array,
    bytes: Uint8Array,
    start: number,
    end: number,
    leaseStart: number,
  ): void {
    const { records, slots } = this.index;
    const isCold = this.staysCold || !records.hasCapacityFor(key.length, end - start);
    if (isCold) records.setKey(slot, key, leaseStart === 0 ? 0n : readLease(bytes, leaseStart));
    else records.copyKv(slot, bytes, start, end, key.length);
    const flags = LIVE | (leaseStart === 0 ? 0 : LEASED) | (isCold ? COLD : 0);
    slots.setFlags(slot, flags, LEASED | COLD | RECENTLY_READ);
  }

  /** Adds a tombstone. If its puts were compacted away, nothing else is known of the key. */
  private addTombstone(key: Uint8Array, main: number, sub: number): void {
    const { index } = this;
    const { slots, hash, records } = index;
    const known = hash.find(key);
    const wasDead = known >= 0 && (slots.flags(known) & LIVE) === 0;
    const slot = known >= 0 ? known : slots.allocate();
    if (known >= 0) index.addTombstone(slot, key, main, sub);
    else {
      index.change(slot, false, false, 0, main, sub, 0);
      records.setKey(slot, key, 0n);
      hash.insert(key, slot);
    }
    if (!this.isNew && !wasDead) index.place(slot, key, false, known >= 0);
  }

  /** Must be called after the last record. Sorts the keys of a new index, which has no tree yet. */
  end(): void {
    if (!this.isNew) return;
    const { slots, arena, tree } = this.index;
    const all = new Int32Array(slots.count);
    let count = 0;
    for (let slot = 0; slot < slots.end; slot++) if (slots.isUsed(slot)) all[count++] = slot;
    new KeySort(slots, arena).sort(all);
    for (let i = 0; i < count; i++) {
      const slot = all[i] as number;
      if ((slots.flags(slot) & LIVE) === 0) all[i] = ~slot;
    }
    tree.build(all);
  }
}
