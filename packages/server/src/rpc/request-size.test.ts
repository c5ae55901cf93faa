import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { validateTxn } from "@etcd-ts/mvcc";
import {
  createPutRequest,
  createTxnRequest,
  createWatchCreateRequest,
  ERRORS,
  encodeMemberAddRequest,
  encodeTxnRequest,
  encodeWatchRequest,
  type RequestOp,
  type TxnRequest,
  type WatchCreateRequest,
} from "@etcd-ts/proto";
import { hasTooManyFields, hasTooManyFilters, hasTooManyOps } from "./request-size.ts";

const OPS_MAX = 10;
const value = new Uint8Array(20_000);
let keys = 0;

function puts(count: number): RequestOp[] {
  return Array.from({ length: count }, () => ({
    case: "requestPut",
    value: createPutRequest({ key: utf8Bytes(`${keys++}`), value }),
  }));
}

function txn(success: number, failure: number, nested?: TxnRequest): TxnRequest {
  const inner: RequestOp[] = nested === undefined ? [] : [{ case: "requestTxn", value: nested }];
  return createTxnRequest({ success: puts(success), failure: [...puts(failure), ...inner] });
}

test("an encoded txn has too many operations if it is rejected for them when it is decoded", () => {
  const txns = [txn(10, 1), txn(11, 0), txn(0, 11), txn(4, 3, txn(6, 0)), txn(4, 3, txn(0, 7))];
  const rejection = txns.map((request) => hasTooManyOps(encodeTxnRequest(request), OPS_MAX));
  assert.deepEqual(rejection, [false, true, true, false, true]);
  assert.deepEqual(
    rejection,
    txns.map((request) => validateTxn(request, OPS_MAX) === ERRORS.tooManyOps),
  );
});

test("of a million operations only the first are looked at", () => {
  assert.equal(hasTooManyOps(Buffer.alloc(2_000_000, Buffer.from([18, 0])), 128), true);
  assert.equal(hasTooManyOps(Buffer.alloc(100_000, 0xff), 128), false);
});

test("nested txns are bounded in total only if they name no key", () => {
  const nest = (value: TxnRequest, count: number) =>
    createTxnRequest({ success: Array(count).fill({ case: "requestTxn", value }) });
  const isRejected = (leaf: TxnRequest, counts: number[], opsMax = 128) =>
    hasTooManyOps(encodeTxnRequest(counts.reduce(nest, leaf)), opsMax);
  const empty = createTxnRequest();
  const put: RequestOp = { case: "requestPut", value: createPutRequest({ key: utf8Bytes("k") }) };
  assert.equal(isRejected(empty, [30, 30, 30]), true);
  assert.equal(isRejected(empty, [64, 64]), false);
  assert.equal(isRejected(empty, [20_000], 20_000), false);
  assert.equal(isRejected(createTxnRequest({ success: [put] }), [30, 30, 30]), false);
});

const watch = (request: Partial<WatchCreateRequest>) =>
  encodeWatchRequest({ case: "createRequest", value: createWatchCreateRequest(request) });

test("a watch request may have a long key, but no thousands of filters", () => {
  const key = Buffer.alloc(1_000_000);
  assert.equal(hasTooManyFilters(watch({ key, rangeEnd: key, filters: [0, 1] })), false);
  assert.equal(hasTooManyFilters(watch({ filters: Array(100_000).fill(0) })), true);
  // A list of numbers may also have a tag for each of them, and a message may come in many parts.
  const unpacked = Buffer.alloc(100_000, Buffer.from([0x28, 0]));
  const parts = Buffer.alloc(100_000, Buffer.from([10, 0]));
  const inner = Buffer.concat([Buffer.from([10, 0xa0, 0x8d, 6]), unpacked]);
  assert.deepEqual([inner, parts].map(hasTooManyFilters), [true, true]);
});

test("a member may have hundreds of URLs, but not thousands", () => {
  const urls = (count: number) => Array.from({ length: count }, (_, i) => `http://member${i}.example:2380`);
  const sizes = [900, 1100].map((count) =>
    encodeMemberAddRequest({ peerUrls: urls(count), isLearner: false }),
  );
  assert.deepEqual(sizes.map(hasTooManyFields), [false, true]);
});
