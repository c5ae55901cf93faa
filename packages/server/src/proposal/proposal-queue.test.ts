import assert from "node:assert/strict";
import { test } from "node:test";
import { createPutRequest, RaftRequestField } from "@etcd-ts/proto";
import { InternalProposal } from "./proposal.ts";
import { ProposalQueue } from "./proposal-queue.ts";

function proposed(queue: ProposalQueue, ...ids: number[]): InternalProposal[] {
  const proposals = ids.map((id) => {
    const proposal = new InternalProposal(RaftRequestField.put, createPutRequest(), () => {});
    proposal.id = id;
    return proposal;
  });
  queue.add(proposals, 1);
  return proposals as unknown as InternalProposal[];
}

test("an overdue proposal is found behind a newer one that overtook it", () => {
  const queue = new ProposalQueue();
  const [newer, older] = proposed(queue, 10, 11);
  newer!.proposedAtMs = 500;
  assert.deepEqual(queue.overdue(100), [older]);
});
