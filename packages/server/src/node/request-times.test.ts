import assert from "node:assert/strict";
import { test } from "node:test";
import { FROZEN_CLOCK, utf8Bytes } from "@etcd-ts/base";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { InternalProposal } from "../proposal/proposal.ts";
import { LoneMember } from "../testing/lone-member.ts";

test("a request is timed from its arrival, not from the member's previous event", () => {
  let arrivesAtMs = 0;
  const lone = new LoneMember({ clock: { ...FROZEN_CLOCK, turnMs: () => arrivesAtMs } });
  arrivesAtMs = lone.member.nowMs + 90;
  const request = createPutRequest({ key: utf8Bytes("k") });
  const put = new InternalProposal(RaftRequestField.put, request, () => {});
  lone.member.propose(put);
  assert.equal(put.proposedAtMs, arrivesAtMs);
});
