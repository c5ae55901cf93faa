import assert from "node:assert/strict";
import { test } from "node:test";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { InternalProposal } from "./proposal.ts";
import { ProposalQueue } from "./proposal-queue.ts";

function proposed(queue: ProposalQueue, term: number, ...ids: number[]): InternalProposal[] {
  const proposals = ids.map((id) => {
    const proposal = new InternalProposal(RaftRequestField.put, createPutRequest(), () => {});
    proposal.id = id;
    return proposal;
  });
  queue.add(term, proposals);
  return proposals as unknown as InternalProposal[];
}

test("the first entry of a new term marks earlier outstanding proposals as lost", () => {
  const queue = new ProposalQueue();
  const [arrived, lost] = proposed(queue, 2, 10, 11);
  const [alsoLost] = proposed(queue, 2, 12);
  const [later] = proposed(queue, 3, 13);
  arrived!.settled = true;
  assert.deepEqual(queue.lostBefore(3), [lost, alsoLost]);
  for (const proposal of [lost!, alsoLost!]) proposal.settled = true;
  assert.deepEqual(queue.lostBefore(3), []);
  assert.deepEqual(queue.lostBefore(4), [later]);
});

test("an overdue proposal is found behind a newer one that overtook it", () => {
  const queue = new ProposalQueue();
  const [newer, older] = proposed(queue, 1, 10, 11);
  newer!.proposedAtMs = 500;
  assert.deepEqual(queue.overdue(100), [older]);
});
