import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { LoneMember } from "../testing/lone-member.ts";

/** Puts once. Returns the kinds of records in each write to the log until the put is completed. */
function writesOfPut(lone: LoneMember): string[][] {
  const { effects } = lone.member;
  const request = createPutRequest({ key: utf8Bytes("k") });
  const put = lone.propose(RaftRequestField.put, request);
  const writes: string[][] = [];
  while (!put.ended) {
    lone.turn();
    writes.push(...effects.appends.map(({ records }) => records.map(({ kind }) => kind)));
  }
  return writes;
}

test("the commit index is written with the next entry or at the next tick, never on its own", () => {
  const lone = new LoneMember();
  lone.pass(1000);
  const { effects } = lone.member;
  assert.deepEqual(writesOfPut(lone), [["entries"]]);
  assert.deepEqual(writesOfPut(lone), [["entries", "hard-state"]]);
  lone.loop.step({ kind: "tick" }, 1100);
  assert.deepEqual(
    effects.appends.flatMap(({ records }) => records.map(({ kind }) => kind)),
    ["hard-state"],
  );
});
