import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { type ConfChange, ConfChangeType } from "@etcd-ts/proto";
import { changeError } from "./change-rules.ts";
import { encodeMemberRecord, type MemberRecord } from "./member-record.ts";

const A: MemberRecord = { id: 1n, peerUrls: ["http://a"], isLearner: false, name: "a", clientUrls: [] };
const B: MemberRecord = { ...A, id: 2n, peerUrls: ["http://b"], name: "b" };

function update(member: MemberRecord, ...peerUrls: readonly string[]): ConfChange {
  const context = utf8Bytes(encodeMemberRecord({ ...member, peerUrls }));
  return { id: 0n, type: ConfChangeType.UpdateNode, nodeId: member.id, context };
}

test("a member may keep its own URLs but not take those of another, in whatever order members are known", () => {
  for (const known of [
    [A, B],
    [B, A],
  ]) {
    const members = {
      present: new Map(known.map((member) => [member.id, member])),
      removed: new Set<bigint>(),
    };
    assert.equal(changeError(members, update(A, "http://a", "http://c"), 1), undefined);
    assert.equal(changeError(members, update(A, "http://a", "http://b"), 1), "peerURL exists");
  }
});
