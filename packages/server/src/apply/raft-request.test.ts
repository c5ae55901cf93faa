/**
 * Entries that only upstream members propose. `tests/e2e/compat/mixed-entries.test.ts` has real
 * ones.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes, hexString, utf8Bytes } from "@etcd-ts/base";
import {
  bytesField,
  createInternalRaftRequest,
  encodeInternalRaftRequest,
  encodeVarint,
  losslessBytes,
  losslessString,
  RaftRequestField,
} from "@etcd-ts/proto";
import { NOBODY, PermissionCheck } from "../auth/permission-check.ts";
import { entryText } from "../log/request-text.ts";
import { LoneMember } from "../testing/lone-member.ts";
import { costOf } from "./quota.ts";
import { decodeRaftRequest, MalformedEntryError } from "./raft-request.ts";

const PUT = bytesField(1, utf8Bytes("k"));

function entryOf(field: number, body: Uint8Array, username = ""): Uint8Array {
  return encodeInternalRaftRequest(createInternalRaftRequest({ field, body, username }));
}

test("a txn nested 100,000 deep is decoded, checked, applied and logged", () => {
  const parts = [bytesField(2, bytesField(2, PUT))];
  for (let i = 0, size = parts[0]!.length; i < 200_000; i++) {
    // The tags of `request_txn` and `success` alternate.
    parts.push(Uint8Array.of(i % 2 === 0 ? 0x22 : 0x12, ...encodeVarint(size)));
    size += parts.at(-1)!.length;
  }
  const data = entryOf(RaftRequestField.txn, concatBytes(parts.reverse()));
  const command = decodeRaftRequest(data, 1);
  assert.ok(command.field === RaftRequestField.txn);
  const { auth, lessor, store } = new LoneMember({}).member;
  assert.equal(costOf(command), 257);
  assert.equal(new PermissionCheck(auth, lessor, NOBODY).txn(command.request), undefined);
  assert.equal(store.txn(command.request, () => false).run(1000), "done");
  assert.equal(store.currentRevision, 2);
  assert.match(entryText(data), /request_txn:.*\.\.\./);
});

test("a corrupt entry is still rejected", () => {
  for (const hex of ["0a056b", "0000", "7b", "7c", "7e", "78ff"]) {
    const data = entryOf(RaftRequestField.put, Buffer.from(hex, "hex"));
    assert.throws(() => decodeRaftRequest(data, 1), MalformedEntryError, hex);
  }
});

test("names keep their bytes, whether they are UTF-8 or not", () => {
  for (const hex of ["61", "ff", "fe", "efbfbd", "c3a9ff", "edb3bf", "f09f9280"]) {
    const bytes = Buffer.from(hex, "hex");
    const data = entryOf(RaftRequestField.authRoleAdd, bytesField(1, bytes), losslessString(bytes));
    const command = decodeRaftRequest(data, 1);
    assert.ok(command.field === RaftRequestField.authRoleAdd);
    assert.equal(hexString(losslessBytes(command.request.name)), hex);
    assert.equal(command.username, command.request.name);
  }
});
