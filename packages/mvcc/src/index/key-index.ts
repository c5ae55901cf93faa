/**
 * What the store knows of each key without the database: its place in the order, its newest and
 * older changes, creations and deletions, and the bytes of current key-values. Changes arrive in
 * order of revisions. To read an older revision R, the index finds for each key its newest change
 * at or below R.
 *
 * Invariants: the newest change of a slot is newer than its whole history; a key is live if its
 * newest change is a put.
 *
 * The index does not know the database, which revisions are visible, or what a compaction removes.
 */

import { assert } from "@etcd-ts/base";
import { keyIn, parsed, parseKeyValue } from "../records/key-value.ts";
import { Arena, type ArenaParts } from "./arena.ts";
import { GenerationLog, type GenerationParts } from "./generation-log.ts";
import { KeyCursor } from "./key-cursor.ts";
import { type HashParts, KeyHash } from "./key-hash.ts";
import { type HistoryParts, KeyHistory } from "./key-history.ts";
import { KeyRecords } from "./key-records.ts";
import { COLD, KeySlots, LEASED, LIVE, RECENTLY_READ, type SlotsParts } from "./key-slots.ts";
import { KeyTree, type TreeParts } from "./key-tree.ts";
import { recordKey } from "./record-keys.ts";
import { SLAB_SHIFT, type Slab, UNIT_MASK } from "./slab.ts";
import { NODE_ENTRIES_LIMIT, slotOf } from "./tree-nodes.ts";

/** The typical position in a record where its key ends. */
const KEY_END_WORDS = 10;

const LOWEST_KEY = new Uint8Array(0);

/** A detached index: its memory moves to another thread without a copy. */
export interface IndexParts {
  readonly arena: ArenaParts;
  readonly slots: SlotsParts;
  readonly tree: TreeParts;
  readonly hash: HashParts;
  readonly history: HistoryParts;
  readonly generations: GenerationParts;
  readonly newestRevision: number;
  readonly raisedRevision: number;
  readonly obsoleteRaises: readonly number[];
}

export interface KeyIndexOptions {
  readonly nodeEntriesMax: number;
  /** Limit on the memory that values may take. */
  readonly valueBytesMax: number;
  readonly hashSeed: number;
}

export interface SupersededLeases {
  /**
   * Called when the key-value of a slot at revision `mod` is superseded, with the lease that it
   * had.
   */
  keep(slot: number, mod: number, lease: bigint): void;
}

/** The change of a key that a revision sees. Filled in by {@link KeyIndex.resolve}. */
export class ResolvedChange {
  main = 0;
  sub = 0;
  create = 0;
  version = 0;
  /** This is the key's newest change, so the slot's record is its key-value, unless cold. */
  isNewest = false;
}

export class KeyIndex {
  readonly arena = new Arena();
  readonly slots = new KeySlots();
  readonly records: KeyRecords;
  readonly tree: KeyTree;
  readonly hash: KeyHash;
  readonly history: KeyHistory;
  readonly generations = new GenerationLog();
  /**
   * Creations and deletions below this revision are not kept: it is compacted. The restore at a
   * start moves it.
   */
  generationsFrom = 0;
  /**
   * Main revision of the newest change. A reader at or above it sees the newest change of each key.
   */
  newestRevision = 0;
  /**
   * The newest record without a value; 0: none. A restore raises the revision with such a record
   * (`formats.md`). To upstream it is a put of the key with the empty name, which nobody can
   * read or delete. So only the newest one is kept and hashed, and it counts as a live key there.
   */
  raisedRevision = 0;
  /** Older records without a value, in order. The next compaction removes them. */
  obsoleteRaises: number[] = [];
  /** Number of puts and deletes since the index was created or restored. */
  changes = 0;
  /** The lease that the key had before the last change; 0n: none. */
  previousLease = 0n;
  /**
   * The key-value that the last change superseded, if it is from an earlier revision. 0: there is
   * none, or it is cold. It is retired with the change.
   */
  previousRecord = 0;
  /** Notified of superseded leases while a checkpoint needs them. */
  supersededLeases: SupersededLeases | undefined;
  private readonly references = new Float64Array(NODE_ENTRIES_LIMIT);
  /** Uses the result of {@link prefetchKeys}, or the compiler could drop its loops. */
  protected prefetched = 0;

  constructor(options: KeyIndexOptions) {
    this.tree = new KeyTree(this.slots, this.arena, options.nodeEntriesMax);
    this.hash = new KeyHash(this.slots, this.arena, options.hashSeed);
    this.history = new KeyHistory(this.slots);
    this.records = new KeyRecords(this.arena, this.slots, options.valueBytesMax);
  }

  // ---- changes ----------------------------------------------------------------------------------

  /**
   * Makes the put or tombstone (`main`, `sub`) the newest change of a slot. All changes come this
   * way: those of clients, and those that a start reads. The caller replaces the record, and then
   * calls {@link place} if the key was created or deleted.
   */
  change(
    slot: number,
    isKnown: boolean,
    isPut: boolean,
    create: number,
    main: number,
    sub: number,
    version: number,
  ): void {
    const { slots, history, generations } = this;
    const wasLive = (slots.flags(slot) & LIVE) !== 0;
    if (isKnown)
      history.add(slot, slots.mod(slot), slots.sub(slot), !wasLive, slots.create(slot), slots.version(slot));
    slots.setChange(slot, create, main, sub, version);
    this.newestRevision = main;
    if (wasLive === isPut || main < this.generationsFrom) return;
    if (isPut) generations.born(main, slot);
    else generations.died(main, slot);
  }

  /** Updates the tree after a key was created or deleted. */
  place(slot: number, key: Uint8Array, isLive: boolean, isKnown: boolean): void {
    this.tree.find(key);
    if (isKnown) this.tree.setLive(isLive);
    else this.tree.insert(slot, key, isLive);
  }

  /**
   * A put at revision (`main`, `sub`). Returns the slot. Sets {@link previousLease} and {@link
   * previousRecord}.
   */
  put(key: Uint8Array, value: Uint8Array, lease: bigint, main: number, sub: number): number {
    const { slots } = this;
    const known = this.hash.find(key);
    const isKnown = known >= 0;
    const slot = isKnown ? known : slots.allocate();
    const wasLive = (slots.flags(slot) & LIVE) !== 0;
    const create = wasLive ? slots.create(slot) : main;
    const version = wasLive ? slots.version(slot) + 1 : 1;
    this.previousLease = 0n;
    this.previousRecord = 0;
    if (wasLive) this.noteSuperseded(slot, main);
    this.changes++;
    this.change(slot, isKnown, true, create, main, sub, version);
    if (isKnown) this.arena.retire(slots.record(slot));
    this.records.setKv(slot, key, create, main, version, value, lease);
    // A key that is updated will be updated again, and watchers then need its previous value.
    if (wasLive) this.records.noteRead(slot);
    if (!isKnown) this.hash.insert(key, slot);
    if (!wasLive) this.place(slot, key, true, isKnown);
    return slot;
  }

  /** Works like {@link put}, for the deletion of a live key. */
  tombstone(key: Uint8Array, main: number, sub: number): number {
    const slot = this.tree.find(key);
    assert(slot >= 0, "a key that is deleted is known");
    assert((this.slots.flags(slot) & LIVE) !== 0, "a key that is deleted is live");
    this.noteSuperseded(slot, main);
    this.changes++;
    this.tree.setLive(false);
    this.addTombstone(slot, key, main, sub);
    return slot;
  }

  /** Makes a tombstone the newest change of a slot. Does not update the tree. */
  addTombstone(slot: number, key: Uint8Array, main: number, sub: number): void {
    const { slots } = this;
    this.change(slot, true, false, slots.create(slot), main, sub, slots.version(slot));
    const previous = slots.record(slot);
    slots.setFlags(slot, 0, LIVE | LEASED | COLD | RECENTLY_READ);
    this.records.setKey(slot, key, 0n);
    this.arena.retire(previous);
  }

  /** Sets {@link previousLease} and {@link previousRecord} for a change of a live slot. */
  private noteSuperseded(slot: number, main: number): void {
    const { slots } = this;
    this.previousLease = this.records.lease(slot);
    if (this.previousLease !== 0n) this.supersededLeases?.keep(slot, slots.mod(slot), this.previousLease);
    const isInMemory = (slots.flags(slot) & COLD) === 0;
    this.previousRecord = isInMemory && slots.mod(slot) < main ? slots.record(slot) : 0;
  }

  /**
   * Removes the oldest change of a slot. Returns false if it was the only one: the key is then
   * removed too.
   */
  forgetOldest(slot: number): boolean {
    if (this.history.count(slot) > 0) {
      this.history.removeFirst(slot);
      return true;
    }
    const reference = this.slots.record(slot);
    const key = recordKey(this.arena, reference);
    const found = this.tree.find(key);
    assert(found === slot, "a slot is found by its key");
    this.tree.remove();
    this.hash.remove(key, slot);
    this.arena.retire(reference);
    this.slots.free(slot);
    return false;
  }

  /** Returns the memory for another thread. The index must not be used afterwards. */
  detach(): IndexParts {
    this.arena.reclaim(Number.POSITIVE_INFINITY);
    return {
      arena: this.arena.detach(),
      slots: this.slots.detach(),
      tree: this.tree.detach(),
      hash: this.hash.detach(),
      history: this.history.detach(),
      generations: this.generations.detach(),
      newestRevision: this.newestRevision,
      raisedRevision: this.raisedRevision,
      obsoleteRaises: this.obsoleteRaises,
    };
  }

  adopt(parts: IndexParts): void {
    this.arena.adopt(parts.arena);
    this.slots.adopt(parts.slots);
    this.tree.adoptParts(parts.tree);
    this.hash.adopt(parts.hash);
    this.history.adopt(parts.history);
    this.generations.adopt(parts.generations);
    this.newestRevision = parts.newestRevision;
    this.raisedRevision = parts.raisedRevision;
    this.obsoleteRaises = [...parts.obsoleteRaises];
  }

  // ---- reading ----------------------------------------------------------------------------------

  /** The slot of a key, live or not; −1 if it is unknown. */
  find(key: Uint8Array): number {
    return this.hash.find(key);
  }

  /** Finds the change of a slot that `revision` sees. Returns false if it sees no key-value. */
  resolve(slot: number, revision: number, into: ResolvedChange): boolean {
    const slots = this.slots;
    const mod = slots.mod(slot);
    if (mod <= revision) {
      if ((slots.flags(slot) & LIVE) === 0) return false;
      into.main = mod;
      into.sub = slots.sub(slot);
      into.create = slots.create(slot);
      into.version = slots.version(slot);
      into.isNewest = true;
      return true;
    }
    const history = this.history;
    if (!history.find(slot, revision) || history.tombstone) return false;
    into.main = history.main;
    into.sub = history.sub;
    into.create = history.create;
    into.version = history.version;
    into.isNewest = false;
    return true;
  }

  /** Whether (`main`, `sub`) is the oldest known change of a slot. */
  isOldest(slot: number, main: number, sub: number): boolean {
    if (this.history.count(slot) === 0) return this.slots.mod(slot) === main && this.slots.sub(slot) === sub;
    this.history.read(slot, 0);
    return this.history.main === main && this.history.sub === sub;
  }

  /**
   * Reads in advance the memory of the keys in the tree's entries `from` to `to`: one loop over
   * slots and one over records, so that the processor waits for all of it together.
   */
  prefetchKeys(entries: Int32Array, from: number, to: number): void {
    const { slots, arena, references } = this;
    for (let i = from; i < to; i++) references[i - from] = slots.record(slotOf(entries[i] as number));
    let touched = 0;
    for (let i = 0; i < to - from; i++) {
      const reference = references[i] as number;
      const { words } = arena.slabs[reference >>> SLAB_SHIFT] as Slab;
      const word = (reference & UNIT_MASK) << 2;
      touched ^= (words[word + 1] as number) ^ (words[word + KEY_END_WORDS] as number);
    }
    this.prefetched = touched;
  }

  /**
   * Brings the value of a database record, `bytes[start, end)`, into memory, if it is the newest
   * key-value of its key and there is capacity.
   */
  warmRecord(bytes: Uint8Array, start: number, end: number, main: number, sub: number): void {
    const slot = this.hash.find(keyIn(bytes, start));
    if (slot >= 0) this.records.warm(slot, bytes, start, end, main, sub);
  }

  /** Number of live keys in `[low, high)`. `high` undefined: to the end. */
  countLive(low: Uint8Array, high: Uint8Array | undefined): number {
    const below = this.tree.rank(low);
    return (high === undefined ? this.tree.live : this.tree.rank(high)) - below;
  }

  describe(): string {
    return `${this.tree.describe()} generations ${this.generations.length} arena ${this.arena.usedBytes}/${this.arena.slabBytes} history ${this.history.slabBytes}`;
  }

  invariants(): void {
    this.tree.invariants();
    this.arena.invariants();
    assert(this.tree.count === this.slots.count, "every key in the tree has a slot of its own");
    this.hash.invariants(this.slots.count);
    const cursor = new KeyCursor(this.tree);
    cursor.seek(LOWEST_KEY, undefined, false);
    do {
      for (; cursor.entry < cursor.end; cursor.entry++) {
        const entry = cursor.words[cursor.slots + cursor.entry] as number;
        this.checkSlot(slotOf(entry), entry >= 0);
      }
    } while (cursor.nextLeaf());
  }

  private checkSlot(slot: number, isLive: boolean): void {
    const { slots, history } = this;
    assert(slots.isUsed(slot), "a key in the tree has a slot in use");
    assert(((slots.flags(slot) & LIVE) !== 0) === isLive, "tree and slot agree on liveness");
    let main = -1;
    let sub = -1;
    for (let i = 0; i < history.count(slot); i++) {
      history.read(slot, i);
      assert(history.main > main || (history.main === main && history.sub > sub), "history ascends");
      main = history.main;
      sub = history.sub;
    }
    assert(
      slots.mod(slot) > main || (slots.mod(slot) === main && slots.sub(slot) > sub),
      "the newest change is newest",
    );
    const reference = slots.record(slot);
    assert(this.arena.owner(reference) === slot, "a record knows its slot");
    const start = this.arena.start(reference);
    const isKeyValue = parseKeyValue(
      this.arena.bytes(reference),
      start,
      start + this.arena.length(reference),
    );
    assert(isKeyValue, "a record is a key-value");
    assert((parsed.leaseStart !== 0) === ((slots.flags(slot) & LEASED) !== 0), "the flag matches the lease");
    if (!isLive || this.records.isCold(slot)) return;
    assert(parsed.mod === slots.mod(slot) && parsed.create === slots.create(slot), "record and slot agree");
    assert(parsed.version === slots.version(slot), "record and slot agree on the version");
  }
}
