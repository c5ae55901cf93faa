/**
 * Writes of single requests as tasks. They begin with the first slice, and the writer's `end`
 * creates their outcome.
 */

import { keyBytes, SlicedSort } from "@etcd-ts/base";
import type { DeleteRangeRequest, PutRequest } from "@etcd-ts/proto";
import { MISS } from "@etcd-ts/storage";
import { deleteRangeResponse, putResponse } from "../read/responses.ts";
import type { StoreState } from "../state/store-state.ts";
import type { Progress, TaskResult, WriteTask } from "../state/store-types.ts";
import { deletionCost, RangeDeletion } from "./delete-write.ts";
import { applyPut, liveSlot, needsPreviousKv, putError } from "./put-write.ts";
import type { Writer } from "./writer.ts";

export class PutTask implements WriteTask {
  outcome: TaskResult | undefined;
  revision = 0;

  constructor(
    private readonly state: StoreState,
    private readonly writer: Writer,
    private readonly request: PutRequest,
  ) {}

  run(): Progress {
    const { state, writer } = this;
    const error = putError(state, this.request);
    if (error !== undefined) {
      this.outcome = { error, response: undefined };
      return "done";
    }
    writer.begin();
    const previous = applyPut(state, writer, this.request);
    this.revision = writer.end();
    if (previous === MISS) return "miss";
    if (needsPreviousKv(this.request)) {
      state.counters.ranges++;
      state.counters.txns++;
    }
    const header = state.headers.encode(this.revision);
    this.outcome = { error: undefined, response: putResponse(header, previous) };
    return "done";
  }
}

export class DeleteRangeTask implements WriteTask {
  outcome: TaskResult | undefined;
  revision = 0;
  private deletion: RangeDeletion | undefined;

  constructor(
    private readonly state: StoreState,
    private readonly writer: Writer,
    private readonly request: DeleteRangeRequest,
  ) {}

  run(budget: number): Progress {
    const { state, writer } = this;
    if (this.deletion === undefined) {
      writer.begin();
      this.deletion = new RangeDeletion(state, writer, this.request);
    }
    const progress = this.deletion.run(budget);
    if (progress !== "done") return progress;
    if (this.request.prevKv) state.counters.txns++;
    this.revision = writer.end();
    const header = state.headers.encode(state.currentRevision);
    const { deleted, previousKvs } = this.deletion;
    this.outcome = { error: undefined, response: deleteRangeResponse(header, deleted, previousKvs) };
    return "done";
  }
}

/** Sorting this many short keys takes about a millisecond. */
const SORTED_AT_ONCE = 2000;

/** Deletes keys that are named one by one. The response is a DeleteRangeResponse. */
export class DeleteKeysTask implements WriteTask {
  outcome: TaskResult | undefined;
  revision = 0;
  private readonly sorted = new SlicedSort<string>((a, b) => a < b);
  private sortedCount = 0;

  constructor(
    private readonly state: StoreState,
    private readonly writer: Writer,
    private readonly keys: readonly string[],
  ) {}

  run(budget: number): Progress {
    const { state, writer, keys, sorted } = this;
    if (this.sortedCount === 0) writer.begin();
    if (this.sortedCount < keys.length) {
      const from = this.sortedCount;
      for (let left = SORTED_AT_ONCE; left > 0 && this.sortedCount < keys.length; )
        left -= deletionCost(keys[this.sortedCount++]!.length);
      sorted.add(keys.slice(from, this.sortedCount));
      if (this.sortedCount < keys.length) return "more";
    }
    for (let left = budget; left > 0 && !sorted.isEmpty; ) {
      const key = keyBytes(sorted.take()!);
      left -= deletionCost(key.length);
      if (liveSlot(state, key) >= 0) writer.delete(key);
    }
    if (!sorted.isEmpty) return "more";
    const deleted = writer.changed;
    state.counters.deletes += keys.length;
    if (keys.length > 1) state.counters.txns++;
    this.revision = writer.end();
    const header = state.headers.encode(state.currentRevision);
    this.outcome = { error: undefined, response: deleteRangeResponse(header, deleted, undefined) };
    return "done";
  }
}
