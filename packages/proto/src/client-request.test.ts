import assert from "node:assert/strict";
import { test } from "node:test";
import {
  decodeClientRequest,
  FIELDS_PER_TXN_OP,
  REQUEST_FIELDS_MAX,
  TXN_OPS_IN_TOTAL_MAX,
} from "./client-request.ts";
import { createTxnRequest, type RangeRequest } from "./gen/rpc.ts";
import { AuthService, ClusterService, KVService, WatchService } from "./gen/services.ts";
import type { Method } from "./service.ts";
import { Reader } from "./wire/reader.ts";
import { bytesField } from "./wire/writer.ts";

const { put, txn } = KVService.methods;
const { watch } = WatchService.methods;
const repeated = (...bytes: number[]) => Buffer.alloc(600_000, Buffer.from(bytes));

const FLOODS: Record<string, [Method, Uint8Array]> = {
  "a repeated key": [put, repeated(10, 1, 97)],
  "a repeated number": [put, repeated(24, 1)],
  "unknown fields": [put, repeated(120, 1)],
  "unknown groups": [put, repeated(123, 124)],
  "fields of a submessage": [AuthService.methods.roleGrantPermission, bytesField(2, repeated(8, 1))],
  "a list of URLs": [ClusterService.methods.memberAdd, repeated(10, 0)],
  "a list of filters": [watch, bytesField(1, repeated(40, 0))],
  "a packed list of filters": [watch, bytesField(1, bytesField(5, repeated(0)))],
  "the operations of a txn": [txn, repeated(18, 0)],
  "a repeated number in a txn": [txn, bytesField(2, bytesField(2, repeated(24, 1)))],
};

for (const [name, [method, bytes]] of Object.entries(FLOODS)) {
  test(`decoding a request stops at the limit on fields, with ${name}`, (t) => {
    const { tag } = Reader.prototype;
    let tags = 0;
    Reader.prototype.tag = function () {
      tags++;
      return tag.call(this);
    };
    t.after(() => Object.assign(Reader.prototype, { tag }));
    assert.throws(() => decodeClientRequest(method, bytes), /too many fields/);
    const fieldsMax = method === txn ? FIELDS_PER_TXN_OP * TXN_OPS_IN_TOTAL_MAX : REQUEST_FIELDS_MAX;
    assert.ok(tags <= fieldsMax + 1, `${tags} fields`);
  });
}

test("a txn of the most operations is decoded, even if each has every option", () => {
  const key = Buffer.from("k");
  const value: RangeRequest = {
    key,
    rangeEnd: key,
    limit: 1,
    revision: 1,
    sortOrder: 1,
    sortTarget: 1,
    serializable: true,
    keysOnly: true,
    countOnly: true,
    minModRevision: 1,
    maxModRevision: 1,
    minCreateRevision: 1,
    maxCreateRevision: 1,
  };
  const request = createTxnRequest({ success: Array(500).fill({ case: "requestRange", value }) });
  assert.equal(decodeClientRequest(txn, txn.request.encode(request), 500).success.length, 500);
});
