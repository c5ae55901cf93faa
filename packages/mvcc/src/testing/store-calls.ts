/**
 * For tests: a store on a database in memory, calls that run a task to its end, and decoded
 * responses.
 */

import assert from "node:assert/strict";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createRangeRequest,
  decodeKeyValue,
  decodeRangeResponse,
  type RangeRequest,
  type RangeResponse,
} from "@etcd-ts/proto";
import { FINISHED_COMPACTION, SCHEDULED_COMPACTION } from "../compaction/compaction.ts";
import { MvccStore } from "../mvcc-store.ts";
import type { EncodedMessage, HashOutcome, LeaseAttachments, Progress, Task } from "../state/store-types.ts";
import type { FakeBackend } from "./fake-backend.ts";

export const WHOLE = { key: utf8Bytes("\0"), rangeEnd: utf8Bytes("\0") };

const noLeases: LeaseAttachments = {
  exists: () => false,
  attach: () => assert.fail("nothing is attached"),
  detach: () => assert.fail("nothing is detached"),
};

export function openStore(backend: FakeBackend, leases = noLeases): MvccStore {
  return new MvccStore(backend, { clusterId: 1n, memberId: 2n, leases, nodeEntriesMax: 8 });
}

export function restored(backend: FakeBackend, leases = noLeases): MvccStore {
  const store = openStore(backend, leases);
  const restoration = store.restore({
    finished: backend.get("meta", FINISHED_COMPACTION),
    scheduled: backend.get("meta", SCHEDULED_COMPACTION),
  });
  backend.scanRecords(0, 0, Number.POSITIVE_INFINITY, restoration.add);
  restoration.end();
  store.invariants();
  return store;
}

export function put(store: MvccStore, key: string, value: string): number {
  return store.putOne(utf8Bytes(key), utf8Bytes(value), 0n);
}

export function remove(store: MvccStore, key: string, rangeEnd = ""): void {
  runAll(store.deleteRange(createDeleteRangeRequest({ key: utf8Bytes(key), rangeEnd: utf8Bytes(rangeEnd) })));
}

export function runAll(task: Task, budget = 1000): Progress[] {
  const progress: Progress[] = [];
  do progress.push(task.run(budget));
  while (progress.at(-1) !== "done");
  return progress;
}

export function bytesOf(message: EncodedMessage | undefined): Uint8Array {
  assert.ok(message !== undefined);
  const bytes = new Uint8Array(message.size);
  assert.equal(message.writeTo(bytes, 0), message.size);
  return bytes;
}

export function range(store: MvccStore, request: Partial<RangeRequest>): RangeResponse {
  const task = store.range(createRangeRequest(request));
  runAll(task);
  return decodeRangeResponse(bytesOf(task.outcome?.response));
}

export function kvs(response: RangeResponse): string[] {
  return response.kvs.map((bytes) => {
    const kv = decodeKeyValue(bytes);
    return `${utf8String(kv.key)}=${utf8String(kv.value)}`;
  });
}

export function hash(store: MvccStore, revision: number): HashOutcome | string {
  const task = store.hashKv(revision);
  runAll(task, 7);
  const outcome = task.outcome;
  assert.ok(outcome !== undefined);
  return outcome.error ?? outcome.result;
}

export function compact(store: MvccStore, revision: number): string | undefined {
  const error = store.compact(revision);
  while (store.compaction !== undefined) store.compaction.run(3);
  store.invariants();
  return error;
}
