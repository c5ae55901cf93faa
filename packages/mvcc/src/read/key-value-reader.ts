/**
 * Reads key-values into a list: newest ones from memory, others from the database. Those whose
 * pages are not loaded yet become gaps in the list, and are fetched together.
 */

import { EMPTY_BYTES } from "@etcd-ts/base";
import { MISS, type Miss } from "@etcd-ts/storage";
import type { ResolvedChange } from "../index/key-index.ts";
import { COLD, LEASED, LIVE } from "../index/key-slots.ts";
import { keyValueSize, withoutValue, writeKeyValue } from "../records/key-value.ts";
import { damaged, mustBeRecordOf } from "../records/record-check.ts";
import type { StoreState } from "../state/store-state.ts";
import type { KeyValueList } from "./key-value-list.ts";

interface Gap {
  readonly gap: number;
  readonly main: number;
  readonly sub: number;
  readonly slot: number;
}

export class KeyValueReader {
  /**
   * A single key that was requested is likely to be requested again, so its value returns to
   * memory. A range would bring back many values that are not.
   */
  private readonly keepsValues: boolean;
  private gaps: Gap[] = [];
  /** The gaps that were filled since there were none, and their bytes. */
  private fetched = 0;
  private fetchedBytes = 0;
  /** Bytes of the values that were read, but not added to the list. */
  private omittedBytes = 0;

  constructor(
    private readonly state: StoreState,
    private readonly kvs: KeyValueList,
    private readonly keysOnly: boolean,
    keepsValues: boolean,
    private readonly fetchSize: FetchSize,
  ) {
    this.keepsValues = keepsValues;
  }

  /** Size of the list, and of the values that were read only to be omitted from it. */
  get readBytes(): number {
    return this.kvs.size + this.omittedBytes;
  }

  get hasGaps(): boolean {
    return this.gaps.length > 0;
  }

  /** Whether the gaps must be filled before more key-values are added. */
  get mustWait(): boolean {
    return this.gaps.length >= this.fetchSize.kvs;
  }

  /** Returns false if pages are still missing. */
  fillGaps(): boolean {
    if (this.gaps.length === 0) return true;
    const missing: Gap[] = [];
    for (const gap of this.gaps) {
      const kv = storedKv(this.state, gap.main, gap.sub);
      if (kv === MISS) missing.push(gap);
      else {
        this.fetched++;
        this.fetchedBytes += kv.length;
        this.kvs.fillGap(gap.gap, this.onRead(gap.slot, kv, gap.main, gap.sub));
      }
    }
    this.gaps = missing;
    if (missing.length > 0) return false;
    this.fetchSize.onFetched(this.fetched, this.fetchedBytes);
    this.fetched = 0;
    this.fetchedBytes = 0;
    return true;
  }

  /** Adds the newest key-values of the first `count` slots, which must be live. */
  addNewest(slots: Int32Array, count: number): void {
    const { index } = this.state;
    const areAdded = this.kvs.addSlots(index.slots, slots, count, this.keysOnly);
    if (areAdded) {
      if (index.records.notesReads)
        for (let i = 0; i < count; i++) index.records.noteRead(slots[i] as number);
      return;
    }
    for (let i = 0; i < count; i++) this.addNewestOf(slots[i] as number);
  }

  /** Adds the key-value that a change has made. */
  add(slot: number, change: ResolvedChange): void {
    const { slots } = this.state.index;
    const isNewest =
      slots.mod(slot) === change.main && slots.sub(slot) === change.sub && (slots.flags(slot) & LIVE) !== 0;
    if (isNewest) this.addNewestOf(slot);
    // An older key-value is read even if its value is omitted: only the database knows its lease.
    else this.addStored(slot, change.main, change.sub);
  }

  private addNewestOf(slot: number): void {
    const { index } = this.state;
    const { slots, arena } = index;
    const reference = slots.record(slot);
    const isWhole = (slots.flags(slot) & COLD) === 0;
    if (this.keysOnly) {
      if (isWhole && (slots.flags(slot) & LEASED) === 0)
        this.kvs.addRecord(reference, index.records.prefixSize(slot));
      else this.addWithoutValue(slot);
    } else if (isWhole) {
      index.records.noteRead(slot);
      this.kvs.addRecord(reference, arena.length(reference));
    } else this.addStored(slot, slots.mod(slot), slots.sub(slot));
  }

  /** Adds key, revisions and lease of the newest key-value, which the index knows. */
  private addWithoutValue(slot: number): void {
    const { slots, records } = this.state.index;
    const key = records.key(slot);
    const lease = records.lease(slot);
    const [create, mod, version] = [slots.create(slot), slots.mod(slot), slots.version(slot)];
    const bytes = new Uint8Array(keyValueSize(key.length, create, mod, version, 0, lease));
    writeKeyValue(bytes, 0, key, create, mod, version, EMPTY_BYTES, lease);
    this.kvs.addBytes(bytes);
  }

  private addStored(slot: number, main: number, sub: number): void {
    const kv = storedKv(this.state, main, sub);
    if (kv === MISS) {
      this.gaps.push({ gap: this.kvs.addGap(), main, sub, slot });
      return;
    }
    this.kvs.addBytes(this.onRead(slot, kv, main, sub));
  }

  /** Takes a key-value from the database, and returns what belongs into the list. */
  private onRead(slot: number, kv: Uint8Array, main: number, sub: number): Uint8Array {
    if (this.keepsValues) this.state.index.records.keepRead(slot, kv, main, sub);
    if (!this.keysOnly) return kv;
    const rest = withoutValue(kv, 0, kv.length);
    this.omittedBytes += kv.length - rest.length;
    return rest;
  }
}

/** What copied bytes cost in a budget that counts keys: a key costs as much as a KiB. */
export function costOfBytes(bytes: number): number {
  return bytes >>> 10;
}

const FIRST_KVS = 4;
const KVS_MAX = 512;
const FETCH_BYTES = 3 * 1024 * 1024;

/**
 * How many key-values a read fetches from the database at a time. Their sizes are known only when
 * they have arrived, so the number grows while they are small.
 */
export class FetchSize {
  kvs = FIRST_KVS;

  /** Called when the last fetch has brought this many key-values and bytes. */
  onFetched(count: number, bytes: number): void {
    const fitting = Math.floor((FETCH_BYTES * count) / Math.max(bytes, 1));
    this.kvs = Math.max(1, Math.min(fitting, 8 * this.kvs, KVS_MAX));
  }
}

// Key-values from the database: those of older revisions, and newest ones whose values are not in
// memory.

/**
 * The key-value stored by a put that the index knows. It is checked here, since a start from a
 * checkpoint does not read it.
 */
export function storedKv(state: StoreState, main: number, sub: number): Uint8Array | Miss {
  const kv = state.backend.current().record(main, sub, false);
  if (kv === MISS) return MISS;
  if (kv === undefined) throw damaged(main, sub, "it is not there");
  mustBeRecordOf(kv, main, sub);
  return kv;
}

/**
 * The newest key-value of a live key. If it comes from memory, it is valid until the arena's next
 * reclaim.
 */
export function newestKv(state: StoreState, slot: number): Uint8Array | Miss {
  const { index } = state;
  if (!index.records.isCold(slot)) {
    index.records.noteRead(slot);
    return index.arena.view(index.slots.record(slot));
  }
  return storedKv(state, index.slots.mod(slot), index.slots.sub(slot));
}
