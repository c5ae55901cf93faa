import assert from "node:assert/strict";
import { test } from "node:test";
import { Message, MessageType } from "@etcd-ts/proto";
import { InitialElection } from "./initial-election.ts";

/** Member 1 of three, in term 2, with ten committed entries. */
function starting(appliedIndex: number) {
  const polled: bigint[] = [];
  const state = { appliedIndex, membership: { voters: () => [1n, 2n, 3n] } };
  const election = new InitialElection({
    id: 1n,
    options: { earlyElection: true },
    raft: {
      leader: 0n,
      term: 2,
      committedIndex: 10,
      isFollower: true,
      logEndsAt: () => true,
      requestPreVote: (to) => polled.push(to),
      campaign: () => assert.fail(),
      step: () => assert.fail(),
    },
    metrics: { leaderChanges: 0 },
    state,
    reachable: new Set([2n, 3n]),
  });
  return { election, state, polled };
}

for (const [term, outcome, requests] of [
  [3, "yields to a poll that it grants", 0],
  [2, "does not yield to a poll from an older term", 2],
] as const) {
  test(`a starting member ${outcome}`, () => {
    const { election, polled } = starting(10);
    election.onPreVote(Object.assign(new Message(MessageType.PreVote, 1n), { from: 2n, term }));
    election.maybePoll();
    assert.equal(polled.length, requests);
  });
}

test("a starting member polls the other voters once, after its log is replayed", () => {
  const { election, state, polled } = starting(0);
  election.maybePoll();
  assert.equal(polled.length, 0);
  state.appliedIndex = 10;
  election.maybePoll();
  election.maybePoll();
  assert.deepEqual(polled, [2n, 3n]);
});
