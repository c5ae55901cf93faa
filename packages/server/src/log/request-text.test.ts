import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createCompare,
  createPutRequest,
  createRangeRequest,
  createTxnRequest,
  encodeAuthUserAddRequest,
  encodeLeaseGrantRequest,
  encodeLeaseRevokeRequest,
  encodePutRequest,
  encodeRangeRequest,
  encodeTxnRequest,
  RaftRequestField,
  type RequestOp,
} from "@etcd-ts/proto";
import { entryText, requestText } from "./request-text.ts";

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

test("a logged lease grant or revocation shows the exact ID", () => {
  const textOf = (field: number, body: Uint8Array) =>
    entryText(Uint8Array.of((field << 3) | 2, body.length, ...body));
  const id = 0x694d_9b6a_41f8_3efdn;
  assert.equal(
    textOf(RaftRequestField.leaseGrant, encodeLeaseGrantRequest({ id, ttl: 60 })),
    "header:<> lease_grant:<ttl:60-second id:694d9b6a41f83efd>",
  );
  assert.equal(
    textOf(RaftRequestField.leaseRevoke, encodeLeaseRevokeRequest({ id })),
    "header:<> lease_revoke:<id:694d9b6a41f83efd>",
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
