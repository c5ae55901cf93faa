/**
 * Requests that upstream once wrongly accepted or rejected. The numbers are those of its issues.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createPutRequest,
  createTxnRequest,
  ERRORS,
  RaftRequestField,
  type TxnRequest,
} from "@etcd-ts/proto";
import { ALARM_NOSPACE } from "../alarm/alarm-store.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import { LoneMember, type Proposed } from "../testing/lone-member.ts";

const QUOTA_BYTES = 1_000_000;

function nested(depth: number, valueBytes: number): TxnRequest {
  if (depth > 0)
    return createTxnRequest({ success: [{ case: "requestTxn", value: nested(depth - 1, valueBytes) }] });
  const value = createPutRequest({ key: utf8Bytes("k"), value: new Uint8Array(valueBytes) });
  return createTxnRequest({ success: [{ case: "requestPut", value }] });
}

test("22139: nested txns count against the quota at any depth", () => {
  for (const depth of [0, 1, 3]) {
    const lone = new LoneMember({ quotaBackendBytes: QUOTA_BYTES });
    const apply = (valueBytes: number): Proposed => {
      const proposed = lone.propose(RaftRequestField.txn, nested(depth, valueBytes));
      lone.pass(1000);
      return proposed;
    };
    assert.deepEqual(apply(10), { ended: true, error: undefined });
    assert.equal(lone.member.alarms.isActive(ALARM_NOSPACE), false);
    assert.deepEqual(apply(QUOTA_BYTES), { ended: true, error: ERRORS.noSpace });
    assert.equal(lone.member.alarms.isActive(ALARM_NOSPACE), true);
    assert.deepEqual(apply(10), { ended: true, error: ERRORS.noSpace });
  }
});

test("a write over the quota raises NOSPACE, whether or not a client waits for it", () => {
  const lone = new LoneMember({ quotaBackendBytes: QUOTA_BYTES });
  const request = nested(0, QUOTA_BYTES);
  const proposal = new InternalProposal(RaftRequestField.txn, request, () => {});
  lone.member.propose(proposal);
  proposal.settled = true;
  lone.pass(1000);
  assert.equal(lone.member.store.currentRevision, 2);
  assert.equal(lone.member.alarms.isActive(ALARM_NOSPACE), true);
});
