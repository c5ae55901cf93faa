import assert from "node:assert/strict";
import { keyBytes, keyString } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  decodeDeleteRangeResponse,
  decodePutResponse,
  decodeTxnResponse,
  type PutRequest,
  type TxnRequest,
  type TxnResponse,
} from "@etcd-ts/proto";
import type { MvccStore } from "../mvcc-store.ts";
import type { ReadTask, WriteTask } from "../state/store-types.ts";
import { validateTxn } from "../write/validation.ts";
import type { CheckedReads } from "./checked-reads.ts";
import type { RandomRequests } from "./random-requests.ts";
import type { ModelKeyValue, StoreModel } from "./store-model.ts";
import { modelKv, type StoreWorld } from "./store-world.ts";

/** Random writes to the store and to the model. Both must give the same responses. */
export class CheckedWrites {
  private readonly model: StoreModel;
  private readonly requests: RandomRequests;

  constructor(
    private readonly world: StoreWorld,
    private readonly reads: CheckedReads,
  ) {
    this.model = world.model;
    this.requests = world.requests;
  }

  /** A restart of the world replaces it. */
  private get store(): MvccStore {
    return this.world.store;
  }

  putOne(): void {
    const key = this.requests.key();
    const value = this.requests.value();
    const lease = this.requests.lease();
    const revision = this.store.putOne(key, keyBytes(value), lease);
    if (lease !== 0n && !this.model.leases.has(lease)) {
      assert.equal(revision, 0);
      return;
    }
    this.model.begin();
    this.model.put(keyString(key), value, lease);
    assert.equal(revision, this.model.end());
    const size = this.store.putResponseSize(revision);
    const bytes = new Uint8Array(size);
    assert.equal(this.store.writePutResponse(bytes, 0, revision), size);
    this.world.checkHeader(decodePutResponse(bytes).header, revision);
  }

  put(): void {
    const request = this.requests.putRequest();
    const task = this.runWrite(this.store.put(request));
    this.model.begin();
    const rejected = this.model.rejection([{ case: "requestPut", value: request }]);
    if (rejected !== undefined) {
      assert.equal(task.outcome?.error, rejected);
      assert.equal(task.revision, 0);
      return;
    }
    const old = this.modelPut(request);
    const revision = this.model.end();
    const response = decodePutResponse(this.world.responseOf(task));
    this.world.checkHeader(response.header, revision);
    assert.deepEqual(response.prevKv === undefined ? undefined : modelKv(response.prevKv), old);
  }

  modelPut(request: PutRequest): ModelKeyValue | undefined {
    const key = keyString(request.key);
    const old = this.model.find(key);
    const value = request.ignoreValue ? (old?.value ?? "") : keyString(request.value);
    this.model.put(key, value, request.ignoreLease ? (old?.lease ?? 0n) : request.lease);
    return request.prevKv ? old : undefined;
  }

  deleteRange(): void {
    const request = createDeleteRangeRequest({
      key: this.requests.key(),
      rangeEnd: this.requests.chance(2) ? new Uint8Array(0) : this.requests.rangeEnd(),
      prevKv: this.requests.chance(2),
    });
    const task = this.runWrite(this.store.deleteRange(request));
    this.model.begin();
    const old = this.modelDelete(request.key, request.rangeEnd);
    this.model.end();
    const response = decodeDeleteRangeResponse(this.world.responseOf(task));
    this.world.checkHeader(response.header, this.model.revision);
    assert.equal(response.deleted, old.length);
    assert.deepEqual(
      response.prevKvs.map((kv) => modelKv(kv)),
      request.prevKv ? old : [],
    );
  }

  modelDelete(key: Uint8Array, rangeEnd: Uint8Array): ModelKeyValue[] {
    const old = this.model.inRange(key, rangeEnd, this.model.revision + 1);
    for (const kv of old) this.model.delete(kv.key);
    return old;
  }

  deleteKeys(): void {
    const keys = [
      ...new Set([this.requests.key(), this.requests.key(), this.requests.key()].map(keyString)),
    ].sort();
    const revision =
      keys.length === 1
        ? this.deleteOne(keys[0] as string)
        : this.runWrite(this.store.deleteKeys([...keys].reverse())).revision;
    this.model.begin();
    for (const key of keys) if (this.model.find(key) !== undefined) this.model.delete(key);
    assert.equal(revision, this.model.end());
  }

  deleteOne(key: string): number {
    this.world.events = [];
    return this.store.deleteOne(keyBytes(key));
  }

  /** Runs a write. Between its slices, readers see the revision before. */
  runWrite(task: WriteTask): WriteTask {
    const before = this.model.revision;
    this.world.events = [];
    for (;;) {
      const progress = task.run(this.world.budget());
      if (progress === "done") return task;
      this.world.slices++;
      if (progress === "miss") this.world.misses++;
      assert.equal(this.store.currentRevision, before);
      this.store.reclaim();
      this.reads.range();
      if (this.requests.chance(3)) this.reads.get();
    }
  }

  txn(): void {
    const readOnly = this.requests.chance(4);
    const request = this.requests.txnRequest(2, readOnly);
    if (validateTxn(request, 128) !== undefined) return;
    const { model } = this;
    const before = model.revision;
    const succeeded = model.holds(request);
    const rejected = model.rejection(succeeded ? request.success : request.failure);
    let task: WriteTask | ReadTask;
    if (readOnly) {
      task = this.store.readTxn(request);
      this.world.run(task);
    } else task = this.runWrite(this.store.txn(request));
    if (rejected !== undefined) {
      assert.equal(task.outcome?.error, rejected);
      assert.equal(this.store.currentRevision, before);
      return;
    }
    const response = decodeTxnResponse(this.world.responseOf(task));
    // Comparisons of nested txns see the state before the txn, so the path is chosen first.
    const chosen = new Map<TxnRequest, boolean>();
    this.choose(request, chosen);
    model.begin();
    this.checkTxn(request, response, chosen);
    model.end();
    this.world.checkHeader(response.header, model.revision);
  }

  choose(request: TxnRequest, chosen: Map<TxnRequest, boolean>): void {
    const holds = this.model.holds(request);
    chosen.set(request, holds);
    for (const op of holds ? request.success : request.failure) {
      if (op.case === "requestTxn") this.choose(op.value, chosen);
    }
  }

  checkTxn(request: TxnRequest, response: TxnResponse, chosen: Map<TxnRequest, boolean>): void {
    const { model } = this;
    const succeeded = chosen.get(request) as boolean;
    assert.equal(response.succeeded, succeeded);
    const ops = succeeded ? request.success : request.failure;
    assert.equal(response.responses.length, ops.length);
    ops.forEach((op, i) => {
      const result = response.responses[i] as TxnResponse["responses"][number];
      if (op.case === "requestRange" && result.case === "responseRange") {
        const visible = model.revision + (model.changedSoFar ? 1 : 0);
        this.reads.checkRange(result.value, op.value, op.value.revision > 0 ? op.value.revision : visible);
        assert.equal(result.value.header?.revision, visible);
        assert.equal(result.value.header?.memberId, 0n);
      } else if (op.case === "requestPut" && result.case === "responsePut") {
        const old = this.modelPut(op.value);
        const { prevKv, header } = result.value;
        assert.deepEqual(prevKv === undefined ? undefined : modelKv(prevKv), old);
        assert.equal(header?.revision, model.revision + 1);
      } else if (op.case === "requestDeleteRange" && result.case === "responseDeleteRange") {
        const old = this.modelDelete(op.value.key, op.value.rangeEnd);
        assert.equal(result.value.deleted, old.length);
        assert.deepEqual(
          result.value.prevKvs.map((kv) => modelKv(kv)),
          op.value.prevKv ? old : [],
        );
        assert.equal(result.value.header?.revision, model.revision + (model.changedSoFar ? 1 : 0));
      } else if (op.case === "requestTxn" && result.case === "responseTxn") {
        assert.equal(result.value.header?.revision, 0);
        this.checkTxn(op.value, result.value, chosen);
      } else assert.fail("a response is of its operation's kind");
    });
  }
}
