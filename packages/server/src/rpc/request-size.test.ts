import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { validateTxn } from "@etcd-ts/mvcc";
import {
  bytesField,
  createCompare,
  createRangeRequest,
  createTxnRequest,
  encodeTxnRequest,
  type RequestOp,
  TXN_OPS_IN_TOTAL_MAX,
} from "@etcd-ts/proto";
import { countTxnOps } from "./request-size.ts";

const OPS_MAX = TXN_OPS_IN_TOTAL_MAX;

test("64 nested txns with 64 comparisons and 64 operations each are within the limit of a txn", () => {
  const key = utf8Bytes("k");
  const full = (op: RequestOp) =>
    createTxnRequest({ compare: Array(64).fill(createCompare({ key })), success: Array(64).fill(op) });
  const inner = full({ case: "requestRange", value: createRangeRequest({ key, rangeEnd: key }) });
  const txn = full({ case: "requestTxn", value: inner });
  assert.equal(validateTxn(txn, 128), undefined);
  assert.equal(countTxnOps(encodeTxnRequest(txn), OPS_MAX), 65 * 128);
});

test("counting the operations of a txn stops above the limit, wherever they are", () => {
  const repeated = (...bytes: number[]) => Buffer.alloc(1_000_000, Buffer.from(bytes));
  const nested = (txn: Uint8Array) => bytesField(2, bytesField(4, txn));
  const txns = {
    comparisons: repeated(10, 0),
    "failure operations": repeated(26, 0),
    "nested operations": nested(nested(repeated(18, 0))),
    "requests of one operation": bytesField(2, repeated(10, 0, 18, 0)),
    "keys of one comparison": bytesField(1, repeated(26, 0)),
    "keys of one put": bytesField(2, bytesField(2, repeated(10, 0))),
    "parts of one nested txn": bytesField(2, repeated(34, 2, 18, 0)),
    "operations before malformed bytes": Buffer.concat([nested(repeated(18, 0)), repeated(0x7b)]),
  };
  for (const [name, bytes] of Object.entries(txns))
    assert.equal(countTxnOps(bytes, OPS_MAX), OPS_MAX + 1, name);
});

test("counting the operations of a txn ends where decoding fails", () => {
  const unknownFields = Buffer.alloc(1_000_000, Buffer.from([120, 0]));
  assert.equal(countTxnOps(Buffer.concat([unknownFields, bytesField(2, Buffer.alloc(0))]), OPS_MAX), 0);
  let deep: Uint8Array = new Uint8Array(0);
  for (let i = 0; i < 1000; i++) deep = bytesField(2, bytesField(4, deep));
  assert.equal(countTxnOps(deep, OPS_MAX), 251);
  assert.equal(countTxnOps(Buffer.alloc(100_000, 0xff), OPS_MAX), 0);
});
