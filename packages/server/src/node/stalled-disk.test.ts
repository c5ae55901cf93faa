import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import {
  createDeleteRangeRequest,
  createPutRequest,
  ERRORS,
  RaftRequestField,
  type Status,
} from "@etcd-ts/proto";
import { WRITE_BYTES_WAITING, WRITES_WAITING } from "../limits.ts";
import { InternalProposal } from "../proposal/proposal.ts";
import { LoneMember } from "../testing/lone-member.ts";

/**
 * Puts `count` times while the disk does not respond. Returns the outcome of each put, or undefined
 * if it waits.
 */
function putWhileStalled(
  lone: LoneMember,
  valueBytes: number,
  count: number,
): (Status | "put" | undefined)[] {
  const request = createPutRequest({ key: utf8Bytes("k"), value: new Uint8Array(valueBytes) });
  const outcomes: (Status | "put" | undefined)[] = new Array(count).fill(undefined);
  lone.isStalled = true;
  for (let i = 0; i < count; i++) {
    const put = new InternalProposal(RaftRequestField.put, request, (error) => {
      outcomes[i] = error ?? "put";
    });
    lone.member.propose(put);
    // The first puts are already on their way to the disk.
    if (i < 5) lone.turn();
  }
  return outcomes;
}

test("during a disk stall, writes are queued up to a count limit, then rejected", () => {
  const lone = new LoneMember();
  const outcomes = putWhileStalled(lone, 1, WRITES_WAITING + 100);
  const rejected = outcomes.indexOf(ERRORS.tooManyRequests);
  assert.ok(rejected >= WRITES_WAITING && rejected < WRITES_WAITING + 5);
  lone.isStalled = false;
  lone.settle();
  assert.ok(outcomes.slice(0, rejected).every((outcome) => outcome === "put"));
  assert.ok(outcomes.slice(rejected).every((outcome) => outcome === ERRORS.tooManyRequests));
});

test("during a disk stall, large writes are queued up to a byte limit", () => {
  const valueBytes = 1024 * 1024;
  const most = WRITE_BYTES_WAITING / valueBytes;
  const outcomes = putWhileStalled(new LoneMember(), valueBytes, most + 20);
  const rejected = outcomes.indexOf(ERRORS.tooManyRequests);
  assert.ok(rejected >= most && rejected < most + 5);
});

test("an entry that writes more than the limit of uncommitted bytes is applied completely", () => {
  const lone = new LoneMember({ uncommittedBytesMax: 1000 });
  for (let i = 0; i < 5000; i++)
    lone.propose(RaftRequestField.put, createPutRequest({ key: utf8Bytes(`k${i}`) }));
  const all = createDeleteRangeRequest({ key: utf8Bytes("k"), rangeEnd: utf8Bytes("l") });
  const deletion = lone.propose(RaftRequestField.deleteRange, all);
  lone.pass(3000);
  assert.deepEqual(deletion, { ended: true, error: undefined });
});

test("no lease is revoked during a WAL stall, since another leader may have renewed it", () => {
  const lone = new LoneMember();
  lone.grant(7n, 2);
  putWhileStalled(lone, 1, 5);
  lone.pass(4000);
  assert.equal(lone.member.pendingProposals, 5);
  lone.isStalled = false;
  lone.pass(1000);
  assert.equal(lone.member.lessor.exists(7n), false);
});

test("a write is dropped if its caller cancels before it is proposed", () => {
  const lone = new LoneMember();
  const outcomes: (Status | undefined)[] = [];
  const put = (gone: boolean) => {
    const request = createPutRequest({ key: utf8Bytes("k") });
    const onEnd = (error: Status | undefined) => outcomes.push(error);
    lone.member.propose(new InternalProposal(RaftRequestField.put, request, onEnd, { cancelled: gone }));
  };
  const revision = lone.member.store.currentRevision;
  for (const gone of [true, false, true]) put(gone);
  lone.settle();
  assert.deepEqual(outcomes, [ERRORS.contextCanceled, ERRORS.contextCanceled, undefined]);
  assert.equal(lone.member.store.currentRevision, revision + 1);
});
