import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { InternalProposal } from "../proposal/proposal.ts";
import { ProposalQueue } from "../proposal/proposal-queue.ts";
import { RequestIds } from "../proposal/request-ids.ts";
import { LoneMember } from "../testing/lone-member.ts";

const PUT = createPutRequest({ key: utf8Bytes("k"), value: utf8Bytes("v") });

test("an entry that returns in encoded form completes its proposal", () => {
  const lone = new LoneMember();
  const completed = [1, 2, 3].map(() => lone.propose(RaftRequestField.put, PUT));
  lone.loop.step({ kind: "turn-end" }, 0);
  const [append] = lone.member.effects.appends;
  const entries = append!.records.flatMap((record) => (record.kind === "entries" ? record.entries : []));
  assert.equal(entries.length, 3);
  for (const entry of entries) entry.decoded = undefined;
  lone.settle();
  assert.deepEqual(completed, Array(3).fill({ ended: true, error: undefined }));
  assert.equal(lone.member.store.currentRevision, 4);
});

test("a proposal is found by its id as long as it is in flight", () => {
  const queue = new ProposalQueue();
  const proposals = [3, 4, 9, 10].map((id) => {
    const proposal = new InternalProposal(RaftRequestField.put, PUT, () => {});
    proposal.id = id;
    return proposal;
  });
  assert.equal(queue.find(9), undefined, "it is not proposed yet");
  queue.add(proposals, 1);
  for (const proposal of proposals) assert.equal(queue.find(proposal.id), proposal);
  for (const id of [2, 5, 11]) assert.equal(queue.find(id), undefined);
  proposals[0]!.settled = true;
  queue.sweep();
  assert.equal(queue.find(3), undefined);
  assert.equal(queue.find(4), proposals[1]);
});

test("a member recognizes its own request IDs", () => {
  const random = new SeededRandom(1);
  const ids = new RequestIds(0xf00dcafebabebeefn, random);
  const other = new RequestIds(0xf00dcafebabebeeen, random);
  const id = ids.next();
  assert.equal(ids.ownLow(ids.lowWord(id), ids.highWord(id)), id);
  assert.equal(other.ownLow(ids.lowWord(id), ids.highWord(id)), undefined);
});

test("a restarted member does not reuse request IDs, whatever its clock says", (context) => {
  context.mock.timers.enable({ apis: ["Date"], now: 0 });
  const random = new SeededRandom(1);
  const starts = Array.from({ length: 100 }, () => new RequestIds(1n, random).next());
  assert.equal(new Set(starts).size, starts.length);
});
