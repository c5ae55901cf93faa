/**
 * An index as of one revision, encoded in blocks (`formats.md`) a slice at a time while writes go
 * on; changes above the revision are skipped. There are three passes: all keys in order; older
 * changes of the keys that have some; creations and deletions.
 *
 * No removal may run until the image is closed. The index knows the leases of current key-values
 * only, so it reports those that are superseded in the meantime.
 */

import { assert } from "@etcd-ts/base";
import { writeBigVarint, writeVarint } from "@etcd-ts/proto";
import { KeyCursor } from "../index/key-cursor.ts";
import type { KeyIndex, SupersededLeases } from "../index/key-index.ts";
import { LIVE } from "../index/key-slots.ts";
import { sharedLength } from "../index/record-keys.ts";
import { slotOf } from "../index/tree-nodes.ts";
import { copyBytes } from "../records/key-value.ts";
import {
  type Block,
  BlockKind,
  CHANGE_NUMBERS,
  GENERATION_ENTRY_BYTES,
  HISTORY_NUMBERS,
} from "./checkpoint-format.ts";

const LOWEST_KEY = new Uint8Array(0);
const KEYS_PER_BLOCK = 16 * 1024;
const FIRST_KEY_BYTES = 512 * 1024;
/** Besides its bytes, a key needs space for a 64-bit varint and two lengths. */
const KEY_OVERHEAD_BYTES = 32;
const HISTORIES_PER_BLOCK = 16 * 1024;
const GENERATION_ENTRIES_PER_BLOCK = 8 * 1024;

export class IndexImage implements SupersededLeases {
  private readonly leases = new Map<number, bigint>();
  private phase: "keys" | "histories" | "generations" | "done" = "keys";

  // The keys of the present block.
  private changes = new Float64Array(KEYS_PER_BLOCK * CHANGE_NUMBERS);
  private keyCount = 0;
  private keys = new Uint8Array(FIRST_KEY_BYTES);
  private keysEnd = 0;
  /**
   * The previous key, if it is in this block. The bytes that the next key shares with it are left
   * out.
   */
  private keyBefore: Uint8Array = LOWEST_KEY;
  /** How far the pass over keys has come. Within a slice these are views of the arena. */
  private lastKey: Uint8Array = LOWEST_KEY;
  private lastSlot = -1;

  /** Keys are numbered in their order. */
  private readonly numberOfSlot: Int32Array;
  private readonly slotOfNumber: Int32Array;
  private keysInAll = 0;

  // The pass over older changes: the number of the next key, and the index of its next change.
  private number = 0;
  private entry = 0;
  private readonly histories = new Float64Array(HISTORIES_PER_BLOCK * HISTORY_NUMBERS);
  private historyCount = 0;

  private generationPosition: number;

  constructor(
    private readonly index: KeyIndex,
    readonly revision: number,
  ) {
    assert(index.supersededLeases === undefined, "one image at a time");
    this.slotOfNumber = new Int32Array(index.slots.count);
    this.numberOfSlot = new Int32Array(index.slots.end);
    this.generationPosition = index.generations.positionAfter(-1);
    index.supersededLeases = this;
  }

  keep(slot: number, mod: number, lease: bigint): void {
    if (mod <= this.revision) this.leases.set(slot, lease);
  }

  /** Call when the image is no longer needed, complete or not. */
  close(): void {
    if (this.index.supersededLeases === this) this.index.supersededLeases = undefined;
    this.phase = "done";
  }

  get isDone(): boolean {
    return this.phase === "done";
  }

  /** Continues for about `budget` keys or changes. Returns at most one block. */
  run(budget: number): Block | undefined {
    switch (this.phase) {
      case "keys":
        return this.runKeys(budget);
      case "histories":
        return this.runHistories(budget);
      case "generations":
        return this.runGenerations();
      case "done":
        return undefined;
    }
  }

  // ---- keys -------------------------------------------------------------------------------------

  private runKeys(budget: number): Block | undefined {
    const block = this.walkKeys(budget);
    this.lastKey = Uint8Array.from(this.lastKey);
    this.keyBefore = Uint8Array.from(this.keyBefore);
    return block;
  }

  private walkKeys(budget: number): Block | undefined {
    const cursor = new KeyCursor(this.index.tree);
    cursor.seek(this.lastKey, undefined, false);
    let left = budget;
    do {
      this.index.prefetchKeys(cursor.words, cursor.slots + cursor.entry, cursor.slots + cursor.end);
      for (; cursor.entry < cursor.end; cursor.entry++) {
        const slot = slotOf(cursor.words[cursor.slots + cursor.entry] as number);
        if (slot === this.lastSlot) continue;
        if (this.keyCount === KEYS_PER_BLOCK) return this.takeKeys();
        if (left <= 0) return undefined;
        left--;
        this.addKey(slot);
      }
    } while (cursor.nextLeaf());
    this.phase = "histories";
    return this.keyCount > 0 ? this.takeKeys() : undefined;
  }

  private addKey(slot: number): void {
    const { index, revision } = this;
    const { slots, history } = index;
    const key = index.records.key(slot);
    this.lastSlot = slot;
    this.lastKey = key;
    let lease = 0n;
    if (slots.mod(slot) <= revision) {
      const isLive = (slots.flags(slot) & LIVE) !== 0;
      if (isLive) lease = index.records.lease(slot);
      this.addChange(slots.mod(slot), slots.sub(slot), !isLive, slots.create(slot), slots.version(slot));
    } else if (history.find(slot, revision)) {
      const { main, sub, tombstone, create, version } = history;
      if (!tombstone) lease = this.leases.get(slot) ?? 0n;
      this.addChange(main, sub, tombstone, create, version);
    } else return;
    this.addKeyBytes(key, lease);
    this.numberOfSlot[slot] = this.keysInAll;
    this.slotOfNumber[this.keysInAll++] = slot;
  }

  private addChange(main: number, sub: number, tombstone: boolean, create: number, version: number): void {
    writeChange(this.changes, this.keyCount++ * CHANGE_NUMBERS, main, sub, tombstone, create, version);
  }

  private addKeyBytes(key: Uint8Array, lease: bigint): void {
    const shared = sharedLength(this.keyBefore, key);
    this.keyBefore = key;
    const rest = key.length - shared;
    this.ensureKeyCapacity(rest + KEY_OVERHEAD_BYTES);
    const { keys } = this;
    let at = writeVarint(keys, this.keysEnd, shared);
    at = writeVarint(keys, at, rest);
    at = copyBytes(keys, at, key, shared, rest);
    this.keysEnd = writeBigVarint(keys, at, lease);
  }

  private ensureKeyCapacity(bytes: number): void {
    if (this.keysEnd + bytes <= this.keys.length) return;
    const larger = new Uint8Array(Math.max(this.keys.length * 2, this.keysEnd + bytes));
    larger.set(this.keys.subarray(0, this.keysEnd));
    this.keys = larger;
  }

  private takeKeys(): Block {
    const changes = this.changes.subarray(0, this.keyCount * CHANGE_NUMBERS);
    const payload = new Uint8Array(8 + changes.byteLength + this.keysEnd);
    new DataView(payload.buffer).setUint32(0, this.keyCount, true);
    new Float64Array(payload.buffer, 8, changes.length).set(changes);
    payload.set(this.keys.subarray(0, this.keysEnd), 8 + changes.byteLength);
    this.keyCount = 0;
    this.keysEnd = 0;
    this.keyBefore = LOWEST_KEY;
    return { kind: BlockKind.keys, payload };
  }

  // ---- older changes ----------------------------------------------------------------------------

  private runHistories(budget: number): Block | undefined {
    let left = budget;
    while (this.number < this.keysInAll) {
      if (this.historyCount === HISTORIES_PER_BLOCK) return this.takeHistories();
      if (left <= 0) return undefined;
      left--;
      this.addHistoryEntry(this.slotOfNumber[this.number] as number);
    }
    this.phase = "generations";
    return this.historyCount > 0 ? this.takeHistories() : undefined;
  }

  /** Adds the next older change of a slot, or moves to the next slot if there is none. */
  private addHistoryEntry(slot: number): void {
    const { history, slots } = this.index;
    const isNewest = slots.mod(slot) <= this.revision;
    const end = isNewest ? history.count(slot) : history.positionAfter(slot, this.revision) - 1;
    if (this.entry >= end) {
      this.number++;
      this.entry = 0;
      return;
    }
    history.read(slot, this.entry++);
    const { main, sub, tombstone, create, version } = history;
    const at = this.historyCount++ * HISTORY_NUMBERS;
    this.histories[at] = this.number;
    writeChange(this.histories, at + 1, main, sub, tombstone, create, version);
  }

  private takeHistories(): Block {
    const numbers = this.histories.slice(0, this.historyCount * HISTORY_NUMBERS);
    this.historyCount = 0;
    return { kind: BlockKind.histories, payload: new Uint8Array(numbers.buffer) };
  }

  // ---- creations and deletions ------------------------------------------------------------------

  private runGenerations(): Block | undefined {
    const { generations } = this.index;
    const end = generations.positionAfter(this.revision);
    const count = Math.min(end - this.generationPosition, GENERATION_ENTRIES_PER_BLOCK);
    if (count === 0) {
      this.close();
      return undefined;
    }
    const payload = new Uint8Array(8 + GENERATION_ENTRY_BYTES * count);
    new DataView(payload.buffer).setUint32(0, count, true);
    const revisions = new Float64Array(payload.buffer, 8, count);
    const entries = new Int32Array(payload.buffer, 8 + 8 * count, count);
    for (let i = 0; i < count; i++) {
      const position = this.generationPosition++;
      const entry = generations.entryAt(position);
      const number = this.numberOfSlot[slotOf(entry)] as number;
      assert(this.slotOfNumber[number] === slotOf(entry), "who was born or died is known");
      revisions[i] = generations.revisionAt(position);
      entries[i] = entry < 0 ? ~number : number;
    }
    return { kind: BlockKind.generations, payload };
  }
}

function writeChange(
  target: Float64Array,
  at: number,
  main: number,
  sub: number,
  tombstone: boolean,
  create: number,
  version: number,
): void {
  target[at] = main;
  target[at + 1] = tombstone ? -1 - sub : sub;
  target[at + 2] = create;
  target[at + 3] = version;
}
