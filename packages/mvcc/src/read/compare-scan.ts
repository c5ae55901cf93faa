/**
 * One comparison of a txn (`api-semantics.md`) at a revision. It must hold for the key, or for
 * every existing key of the range. A missing key or an empty range compares as zeros, and never
 * matches in its value.
 */

import { assert, compareBytes } from "@etcd-ts/base";
import { type Compare, CompareResult, CompareTarget } from "@etcd-ts/proto";
import { MISS, type Miss } from "@etcd-ts/storage";
import { KeyCursor } from "../index/key-cursor.ts";
import { ResolvedChange } from "../index/key-index.ts";
import { LIVE } from "../index/key-slots.ts";
import { slotOf } from "../index/tree-nodes.ts";
import { parsed, parseKeyValue, readLease } from "../records/key-value.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress } from "../state/store-types.ts";
import { costOfBytes, newestKv, storedKv } from "./key-value-reader.ts";
import { rangeHigh } from "./range-scan.ts";

/** Comparing only the revisions of this many keys costs as much as reading one record. */
const KEYS_AT_ONE = 8;

const change = new ResolvedChange();
const ABSENT = new ResolvedChange();

export class CompareScan {
  holds = true;
  /** What remained of the last slice's budget. */
  left = 0;
  private readonly high: Uint8Array | undefined;
  private low: Uint8Array;
  private cursor: KeyCursor | undefined;
  private found = 0;

  constructor(
    private readonly state: StoreState,
    private readonly compare: Compare,
    private readonly revision: number,
  ) {
    this.low = compare.key;
    this.high = rangeHigh(compare.key, compare.rangeEnd);
  }

  run(budget: number): Progress {
    this.left = budget;
    if (this.compare.rangeEnd.length === 0) return this.runSingle();
    const isEmpty = this.high !== undefined && compareBytes(this.low, this.high) >= 0;
    if (!isEmpty) {
      const progress = this.runRange();
      if (progress !== "done") return progress;
    }
    if (this.found === 0) this.holds = this.holdsForAbsent();
    return "done";
  }

  private runSingle(): Progress {
    const { index } = this.state;
    const slot = index.find(this.compare.key);
    if (slot < 0 || !index.resolve(slot, this.revision, change)) {
      this.holds = this.holdsForAbsent();
      return "done";
    }
    const holds = this.holdsFor(slot);
    if (holds === MISS) return "miss";
    this.holds = holds;
    return "done";
  }

  /** Stops at the first key for which it does not hold. */
  private runRange(): Progress {
    const { index } = this.state;
    const costOfKey = this.costOfKey();
    this.cursor ??= new KeyCursor(index.tree);
    const { cursor } = this;
    cursor.seek(this.low, this.high, false);
    do {
      while (cursor.entry < cursor.end) {
        if (this.left <= 0) return this.pause(cursor, "more");
        const affordable = Math.max(1, Math.floor(this.left / costOfKey));
        const end = Math.min(cursor.end, cursor.entry + affordable);
        this.left -= Math.ceil((end - cursor.entry) * costOfKey);
        for (; cursor.entry < end; cursor.entry++) {
          const slot = slotOf(cursor.words[cursor.slots + cursor.entry] as number);
          if (!index.resolve(slot, this.revision, change)) continue;
          const holds = this.holdsFor(slot);
          if (holds === MISS) return this.pause(cursor, "miss");
          this.found++;
          this.holds = holds;
          if (!holds) return "done";
        }
      }
    } while (cursor.nextLeaf());
    return "done";
  }

  /** The next slice begins at the cursor's key. */
  private pause({ words, slots, entry }: KeyCursor, progress: Progress): Progress {
    this.low = new Uint8Array(this.state.index.records.key(slotOf(words[slots + entry] as number)));
    return progress;
  }

  private costOfKey(): number {
    const { target } = this.compare;
    const needsRecord = target === CompareTarget.VALUE || target === CompareTarget.LEASE;
    return needsRecord ? 1 + costOfBytes(valueOperand(this.compare).length) : 1 / KEYS_AT_ONE;
  }

  private holdsForAbsent(): boolean {
    if (this.compare.target === CompareTarget.VALUE) return false;
    if (this.compare.target === CompareTarget.LEASE)
      return this.satisfies(compareLeases(0n, leaseOperand(this.compare)));
    return this.satisfies(compareRevisions(this.compare, ABSENT));
  }

  /** Checks the {@link change} of a slot that was just resolved. */
  private holdsFor(slot: number): boolean | Miss {
    const { target } = this.compare;
    if (target === CompareTarget.VALUE) {
      const kv = this.kvOf(slot);
      if (kv === MISS) return MISS;
      const isKeyValue = parseKeyValue(kv, 0, kv.length);
      assert(isKeyValue, "a record is a key-value");
      const value = kv.subarray(parsed.valueStart, parsed.valueEnd);
      return this.satisfies(compareBytes(value, valueOperand(this.compare)));
    }
    if (target === CompareTarget.LEASE) {
      const lease = this.leaseOf(slot);
      return lease === MISS ? MISS : this.satisfies(compareLeases(lease, leaseOperand(this.compare)));
    }
    return this.satisfies(compareRevisions(this.compare, change));
  }

  private isNewest(slot: number): boolean {
    const { slots } = this.state.index;
    return (
      slots.mod(slot) === change.main && slots.sub(slot) === change.sub && (slots.flags(slot) & LIVE) !== 0
    );
  }

  private kvOf(slot: number): Uint8Array | Miss {
    if (this.isNewest(slot)) return newestKv(this.state, slot);
    return storedKv(this.state, change.main, change.sub);
  }

  private leaseOf(slot: number): bigint | Miss {
    if (this.isNewest(slot)) return this.state.index.records.lease(slot);
    const kv = storedKv(this.state, change.main, change.sub);
    if (kv === MISS) return MISS;
    parseKeyValue(kv, 0, kv.length);
    return parsed.leaseStart === 0 ? 0n : readLease(kv, parsed.leaseStart);
  }

  private satisfies(order: number): boolean {
    switch (this.compare.result) {
      case CompareResult.EQUAL:
        return order === 0;
      case CompareResult.NOT_EQUAL:
        return order !== 0;
      case CompareResult.GREATER:
        return order > 0;
      case CompareResult.LESS:
        return order < 0;
      default:
        return true;
    }
  }
}

/** Compares the stored number with the given one. An unknown target compares as equal. */
function compareRevisions(compare: Compare, stored: ResolvedChange): number {
  const { targetUnion } = compare;
  switch (compare.target) {
    case CompareTarget.VERSION:
      return stored.version - (targetUnion === "version" ? compare.version : 0);
    case CompareTarget.CREATE:
      return stored.create - (targetUnion === "createRevision" ? compare.createRevision : 0);
    case CompareTarget.MOD:
      return stored.main - (targetUnion === "modRevision" ? compare.modRevision : 0);
    default:
      return 0;
  }
}

const NO_VALUE = new Uint8Array(0);

function valueOperand(compare: Compare): Uint8Array {
  return compare.targetUnion === "value" ? compare.value : NO_VALUE;
}

function leaseOperand(compare: Compare): bigint {
  return compare.targetUnion === "lease" ? compare.lease : 0n;
}

function compareLeases(a: bigint, b: bigint): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}
