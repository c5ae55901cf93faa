import assert from "node:assert/strict";
import {
  createRangeRequest,
  decodeRangeResponse,
  decodeRangeStreamResponse,
  type RangeRequest,
  type RangeResponse,
} from "@etcd-ts/proto";
import type { MvccStore } from "../mvcc-store.ts";
import type { RandomRequests } from "./random-requests.ts";
import type { ModelKeyValue, StoreModel } from "./store-model.ts";
import { modelKv, type StoreWorld } from "./store-world.ts";

/** Random reads of the store, whose responses must be those of the model. */
export class CheckedReads {
  private readonly model: StoreModel;
  private readonly requests: RandomRequests;

  constructor(private readonly world: StoreWorld) {
    this.model = world.model;
    this.requests = world.requests;
  }

  /** A restart of the world replaces it. */
  private get store(): MvccStore {
    return this.world.store;
  }

  readError(revision: number): string | undefined {
    if (revision > this.model.revision) return "ErrGRPCFutureRev";
    return revision > 0 && revision < this.model.compacted ? "ErrGRPCCompacted" : undefined;
  }

  range(): void {
    const request = this.requests.rangeRequest();
    const task = this.store.range(request);
    const rejected = this.readError(request.revision);
    const current = this.model.revision;
    const at = request.revision > 0 ? request.revision : current;
    const expected = rejected === undefined ? this.model.range(request, at) : undefined;
    const check = () => {
      assert.equal(task.outcome?.error, rejected);
      if (rejected !== undefined) return;
      const response = decodeRangeResponse(this.world.responseOf(task));
      this.world.checkHeader(response.header, current);
      assert.deepEqual(
        response.kvs.map((kv) => modelKv(kv)),
        expected?.kvs,
      );
      assert.equal(response.count, expected?.count);
      assert.equal(response.more, expected?.more);
    };
    if (this.world.suspended.length < 3 && this.requests.chance(3)) {
      if (task.run(this.world.budget()) === "done") check();
      else this.world.suspended.push({ task, check });
      return;
    }
    this.world.run(task);
    check();
  }

  checkRange(response: RangeResponse, request: RangeRequest, revision: number): void {
    const expected = this.model.range(request, revision);
    assert.deepEqual(
      response.kvs.map((kv) => modelKv(kv)),
      expected.kvs,
    );
    assert.equal(response.count, expected.count);
    assert.equal(response.more, expected.more);
  }

  get(): void {
    const key = this.requests.key();
    const size = this.store.prepareGet(key);
    if (size < 0) return;
    const bytes = new Uint8Array(size + 2);
    assert.equal(this.store.writeGet(bytes, 2), size + 2);
    const response = decodeRangeResponse(bytes, 2);
    this.world.checkHeader(response.header, this.model.revision);
    this.checkRange(response, createRangeRequest({ key }), this.model.revision);
  }

  /** `between` is called between some chunks. */
  stream(between: () => void): void {
    const request = createRangeRequest({
      ...this.requests.rangeRequest(),
      ...{ minModRevision: 0, maxModRevision: 0, minCreateRevision: 0, maxCreateRevision: 0 },
      sortOrder: this.world.random.below(2),
      sortTarget: 0,
    });
    const current = this.model.revision;
    const at = request.revision > 0 ? request.revision : current;
    const task = this.store.rangeStream(request, 2000);
    const kvs: ModelKeyValue[] = [];
    for (;;) {
      this.world.run(task);
      const rejected = this.readError(request.revision);
      assert.equal(task.outcome?.error, rejected);
      if (rejected !== undefined) return;
      const chunk = decodeRangeStreamResponse(this.world.responseOf(task)).rangeResponse;
      assert.ok(chunk !== undefined);
      kvs.push(...chunk.kvs.map((kv) => modelKv(kv)));
      if (!task.ended) {
        assert.equal(chunk.header, undefined);
        assert.equal(chunk.count, 0);
        if (this.requests.chance(2)) between();
        task.next();
        continue;
      }
      const expected = this.model.range(request, at);
      this.world.checkHeader(chunk.header, current);
      assert.deepEqual(kvs, expected.kvs);
      assert.equal(chunk.count, expected.count);
      assert.equal(chunk.more, expected.more);
      return;
    }
  }

  hash(): void {
    // The unfinished removal is not visible, but the model removes at once.
    this.world.finishCompactions();
    const revision = this.requests.readRevision();
    const task = this.store.hashKv(revision);
    const stored = this.world.hashes.get(revision);
    this.world.run(task);
    if (stored !== undefined) {
      assert.deepEqual(task.outcome, {
        error: undefined,
        result: {
          hash: stored.hash,
          hashRevision: revision,
          compactRevision: stored.compact,
          currentRevision: this.model.revision,
        },
      });
      return;
    }
    const rejected = this.readError(revision);
    assert.equal(task.outcome?.error, rejected);
    if (rejected !== undefined || task.outcome?.error !== undefined) return;
    const at = revision === 0 ? this.model.revision : revision;
    assert.equal(task.outcome?.result.hash, this.model.hashKv(at));
    assert.equal(task.outcome?.result.compactRevision, this.model.compacted);
  }
}
