import assert from "node:assert/strict";
import { test } from "node:test";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { InternalProposal } from "./proposal.ts";
import { ProposalQueue } from "./proposal-queue.ts";

function proposed(queue: ProposalQueue, term: number, ...ids: number[]): InternalProposal[] {
  const proposals = ids.map((id) => {
    const proposal = new InternalProposal(RaftRequestField.put, createPutRequest(), () => {});
    proposal.id = id;
    queue.add(proposal);
    return proposal;
  });
  queue.takeQueued(term, Number.POSITIVE_INFINITY);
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

test("an append takes as many proposals as it has capacity for, and one at least", () => {
  const queue = new ProposalQueue();
  const sizes = [10, 10, 50, 10];
  for (const size of sizes) {
    const request = createPutRequest({ value: new Uint8Array(size) });
    queue.add(new InternalProposal(RaftRequestField.put, request, () => {}) as InternalProposal);
  }
  const taken = sizes.map(() => queue.takeQueued(1, 30).length);
  assert.deepEqual(taken, [2, 1, 1, 0]);
  assert.equal(queue.queuedBytes, 0);
});
