/** Reads and writes of values that are not kept in memory. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import { createPutRequest, createRangeRequest, decodeKeyValue, RaftRequestField } from "@etcd-ts/proto";
import { clientOf } from "../testing/caller.ts";
import { LoneMember } from "../testing/lone-member.ts";

const KEY = utf8Bytes("k");

/** Reads the key like a client. The result is undefined until there is a response. */
function read({ member }: LoneMember): () => string | undefined {
  let value: string | undefined;
  const request = createRangeRequest({ key: KEY });
  clientOf(member).range(request)((outcome) => {
    assert.ok(outcome.ok);
    value = utf8String(decodeKeyValue(outcome.value.kvs[0]!).value);
  });
  return () => value;
}

test("an evicted value is read from the uncommitted batch, and later from its page", () => {
  const lone = new LoneMember({ valueBytesMax: 0 });
  const { backend } = lone.member;
  const value = "v".repeat(1000);
  const put = createPutRequest({ key: KEY, value: utf8Bytes(value) });
  lone.propose(RaftRequestField.put, put);
  lone.settle();
  assert.ok(backend.overlayBytes > value.length, "it has not reached the database");
  assert.equal(read(lone)(), value);
  lone.pass(1000);
  assert.equal(backend.overlayBytes, 0);
  const response = read(lone);
  assert.equal(response(), undefined, "its page has to be fetched");
  lone.settle();
  lone.settle();
  assert.equal(response(), value);
});
