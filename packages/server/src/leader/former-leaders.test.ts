import assert from "node:assert/strict";
import { test } from "node:test";
import { FormerLeaders } from "./former-leaders.ts";

function fixture() {
  const responded = new Set<bigint>();
  const membership = { removedCount: 0, voters: () => [1n, 2n, 3n] };
  const raft = { hasRespondedInTerm: (id: bigint) => responded.has(id) };
  const context = { id: 1n, nowMs: 0, electionMs: 1000, raft, state: { membership } };
  const leaders = new FormerLeaders(context);
  const beginTermAt = (nowMs: number) => {
    context.nowMs = nowMs;
    leaders.onNewTerm();
  };
  return { leaders, responded, membership, beginTermAt };
}

test("former leaders have stopped once every voter of the term's beginning has responded", () => {
  const { leaders, responded, membership, beginTermAt } = fixture();
  beginTermAt(0);
  responded.add(2n);
  membership.voters = () => [1n, 2n];
  assert.equal(leaders.haveStopped, false);
  responded.add(3n);
  assert.equal(leaders.haveStopped, true);
});

test("a removed member counts as a former leader until a later term is two election timeouts old", () => {
  const { leaders, responded, membership, beginTermAt } = fixture();
  responded.add(2n).add(3n);
  membership.removedCount++;
  const proofs = [10_000, 11_999, 14_000].map((atMs) => {
    beginTermAt(atMs);
    return leaders.haveStopped;
  });
  assert.deepEqual(proofs, [false, false, true]);
});
