/**
 * DeleteRange (`api-semantics.md`) in slices. First it collects the previous key-values, if
 * requested, and changes nothing. Then the keys become tombstones, one by one in order.
 */

import { createRangeRequest, type DeleteRangeRequest } from "@etcd-ts/proto";
import { KeyCursor } from "../index/key-cursor.ts";
import type { KeyValueList } from "../read/key-value-list.ts";
import { RangeScan, rangeHigh } from "../read/range-scan.ts";
import { PREV_KVS_TAG } from "../read/responses.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress } from "../state/store-types.ts";
import { liveSlot } from "./put-write.ts";
import type { Writer } from "./writer.ts";

/** Keys that are looked up and then deleted together. */
const BATCH = 256;
/** A key of this length costs as much as another short one: it is hashed, compared and copied. */
const BYTES_PER_KEY = 256;

/** What the deletion of a key takes of a slice's budget. */
export function deletionCost(keyLength: number): number {
  return 1 + Math.floor(keyLength / BYTES_PER_KEY);
}

export class RangeDeletion {
  deleted = 0;
  /** What remained of the last slice's budget. */
  left = 0;
  private readonly previous: RangeScan | undefined;
  private isPreviousReady: boolean;
  private low: Uint8Array;
  private readonly high: Uint8Array | undefined;
  private cursor: KeyCursor | undefined;

  constructor(
    private readonly state: StoreState,
    private readonly writer: Writer,
    private readonly request: DeleteRangeRequest,
  ) {
    this.low = request.key;
    this.high = rangeHigh(request.key, request.rangeEnd);
    state.counters.deletes++;
    if (request.prevKv) {
      state.counters.ranges++;
      const range = createRangeRequest({ key: request.key, rangeEnd: request.rangeEnd });
      this.previous = new RangeScan(state, range, writer.visibleRevision, PREV_KVS_TAG);
    }
    this.isPreviousReady = this.previous === undefined;
  }

  /** The previous key-values, once the deletion is done. */
  get previousKvs(): KeyValueList | undefined {
    return this.previous?.kvs;
  }

  run(budget: number): Progress {
    this.left = budget;
    if (!this.isPreviousReady) {
      const previous = this.previous as RangeScan;
      const progress = previous.run(budget);
      if (progress !== "done") return progress;
      this.isPreviousReady = true;
      this.left = previous.left;
    }
    if (this.request.rangeEnd.length === 0) return this.deleteOne();
    if (this.high !== undefined && Buffer.compare(this.low, this.high) >= 0) return "done";
    while (this.left > 0) {
      const wanted = Math.min(this.left, BATCH);
      const hasMore = this.deleteSome(wanted);
      if (!hasMore) return "done";
    }
    return "more";
  }

  private deleteOne(): Progress {
    if (liveSlot(this.state, this.request.key) >= 0) {
      this.writer.delete(this.request.key);
      this.deleted = 1;
    }
    return "done";
  }

  /** Deletes up to `wanted` keys from `low` on, within the budget. Returns false at the end. */
  private deleteSome(wanted: number): boolean {
    const { index } = this.state;
    const batch: number[] = [];
    this.cursor ??= new KeyCursor(index.tree);
    const { cursor } = this;
    cursor.seek(this.low, this.high, true);
    do {
      for (; cursor.entry < cursor.end && batch.length < wanted; cursor.entry++) {
        const entry = cursor.words[cursor.slots + cursor.entry] as number;
        if (entry >= 0) batch.push(entry);
      }
    } while (batch.length < wanted && cursor.nextLeaf());
    let count = 0;
    while (count < batch.length && this.left > 0) {
      const key = index.records.key(batch[count++]!);
      this.left = Math.max(this.left - deletionCost(key.length), 0);
      this.writer.delete(key);
    }
    const last = batch[count - 1];
    if (last !== undefined) this.low = new Uint8Array(index.records.key(last));
    this.deleted += count;
    return count < batch.length || count >= wanted;
  }
}
