import assert from "node:assert/strict";
import { test } from "node:test";
import { InitialElection } from "./initial-election.ts";

test("a starting member polls the other voters once, after its log is replayed", () => {
  const polled: bigint[] = [];
  const state = { appliedIndex: 0, membership: { voters: () => [1n, 2n, 3n] } };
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
  election.maybePoll();
  assert.equal(polled.length, 0);
  state.appliedIndex = 10;
  election.maybePoll();
  election.maybePoll();
  assert.deepEqual(polled, [2n, 3n]);
});
