import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createCompare,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  encodeAuthUserAddRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  type RequestOp,
} from "@etcd-ts/proto";
import { requestText } from "./request-text.ts";

const key = Uint8Array.of(0x61, 0xe4, 0x00, 0x22, 0x0a);

test("a logged put shows its key and the size of its value", () => {
  const put = createPutRequest({ key, value: utf8Bytes("secret"), lease: 77n, prevKv: true });
  assert.equal(
    requestText("etcdserverpb.PutRequest", encodePutRequest(put)),
    'key:"a\\344\\000\\"\\n" value_size:6 lease:77 prev_kv:true ',
  );
});

test("a logged range shows only non-default fields", () => {
  const range = createRangeRequest({
    key: utf8Bytes("a"),
    limit: 5,
    sortOrder: 2,
    sortTarget: 4,
    keysOnly: true,
  });
  assert.equal(
    requestText("etcdserverpb.RangeRequest", encodeRangeRequest(range)),
    'key:"a" limit:5 sort_order:DESCEND sort_target:VALUE keys_only:true',
  );
});

test("logged requests omit passwords", () => {
  const request = encodeAuthUserAddRequest({
    name: "root",
    password: "p",
    hashedPassword: "h",
    options: undefined,
  });
  assert.equal(requestText("etcdserverpb.AuthUserAddRequest", request), 'name:"root"');
});

test("a logged txn with very many operations is truncated", () => {
  const put: RequestOp = { case: "requestPut", value: createPutRequest({ key: utf8Bytes("a") }) };
  const inner: RequestOp = { case: "requestTxn", value: createTxnRequest({ success: Array(100).fill(put) }) };
  const txn = encodeTxnRequest(createTxnRequest({ success: Array(100).fill(inner) }));
  const text = requestText("etcdserverpb.TxnRequest", txn);
  assert.ok(text.length < 100_000, `${text.length} characters`);
  assert.match(text, /\.\.\./);
});

test("long keys are truncated in logged requests", () => {
  const longKey = new Uint8Array(1_000_000);
  const put = encodePutRequest(createPutRequest({ key: longKey }));
  const compare = createCompare({ key: longKey });
  const txn = encodeTxnRequest(createTxnRequest({ compare: [compare, compare] }));
  for (const text of [
    requestText("etcdserverpb.PutRequest", put),
    requestText("etcdserverpb.TxnRequest", txn),
  ]) {
    assert.ok(text.length < 50_000, `${text.length} characters`);
    assert.match(text, /\\000\.\.\."/);
  }
});
