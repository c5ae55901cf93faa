import assert from "node:assert/strict";
import { test } from "node:test";
import { type Condition, conditionOf, Metrics, stateOf } from "@etcd-ts/ops";
import { createMember, createResponseHeader, createStatusResponse } from "@etcd-ts/proto";
import { assess, type MemberState } from "./health.ts";

function absent(n: number, condition: Condition): MemberState {
  const member = createMember({ id: BigInt(n), name: `m${n}` });
  return { ...member, endpoint: "", condition, scrapedMs: 0, entriesBehind: 0 };
}

/** Without `peers`, it has no metrics. A `leader` of 0 is none. */
function up(n: number, leader: number, peers?: number[], more = {}): MemberState {
  const header = createResponseHeader({ memberId: BigInt(n) });
  const status = createStatusResponse({ header, leader: BigInt(leader), raftTerm: 2, ...more });
  const metrics =
    peers && Metrics.parse(peers.map((peer) => `etcd_network_active_peers{Remote="${peer}"} 1`).join("\n"));
  const condition = leader === 0 ? "leaderless" : leader === n ? "leader" : "follower";
  return { ...absent(n, condition), status, metrics, report: stateOf({ status, metrics, atMs: 0 }) };
}

function summary(...members: MemberState[]): string {
  const { kind, leader, links } = assess(members, false);
  return `${kind} ${leader?.name ?? "-"} ${links.map(({ state }) => state[0]).join("")}`;
}

test("a cluster is healthy only if every member has said so, and recently", () => {
  const members = [up(1, 1, [2, 3]), up(2, 1, [1, 3]), up(3, 1, [1, 2])];
  assert.equal(summary(...members), "healthy m1 ccc");
  assert.equal(assess(members, false).spare, 1);
  assert.equal(assess(members, true).kind, "unknown");
  assert.equal(summary(members[0]!, members[1]!, absent(3, "waiting")), "checking m1 ccc");
  assert.equal(summary(absent(1, "waiting"), absent(2, "waiting")), "checking - u");
  assert.equal(summary(absent(1, "waiting"), absent(2, "waiting"), absent(3, "refused")), "checking - uuu");
  assert.equal(summary(absent(1, "unreachable"), absent(2, "refused")), "unknown - u");
  assert.equal(summary(up(1, 1, [], { errors: ["memberID:1 alarm:NOSPACE"] })), "alarm m1 ");
});

test("a member that has work and applies nothing is stalled, and is no spare", () => {
  /** Each step is a second and an applied index. */
  function conditions(entriesBehind: number, pending: number, steps: [number, number][]): string {
    const metrics = Metrics.parse(`etcd_server_proposals_pending ${pending}`);
    let previous: Pick<MemberState, "report" | "idleSinceMs"> = {};
    return steps
      .map(([second, raftAppliedIndex]) => {
        const report = stateOf({ status: up(2, 1, [], { raftAppliedIndex }).status, metrics, atMs: 0 });
        const next = conditionOf(report, entriesBehind > 0, previous, 1000 * second);
        previous = { ...next, report };
        return next.condition[0];
      })
      .join("");
  }
  const steps = [0, 2, 4, 8, 9].map((second): [number, number] => [second, second < 9 ? 5 : 6]);
  assert.deepEqual(
    [conditions(0, 0, steps), conditions(1, 0, steps), conditions(0, 1, steps)],
    ["fffff", "ffssf", "fffsf"],
  );
  const stalled = (member: MemberState) => ({ ...member, condition: "stalled" as const });
  const members = [up(1, 1, [2, 3]), up(2, 1, [1, 3]), stalled(up(3, 1, [1, 2]))];
  assert.deepEqual([summary(...members), assess(members, false).spare], ["degraded m1 ccc", 0]);
  assert.equal(summary(stalled(up(1, 1, []))), "stalled m1 ");
});

test("a link is broken if one end says so, and unknown if neither reports", () => {
  assert.equal(summary(up(1, 1, [2, 3]), up(2, 1, [1, 3]), up(3, 1, [1])), "degraded m1 ccb");
  assert.equal(summary(up(1, 1, [2, 3]), up(2, 1), up(3, 1)), "healthy m1 ccu");
});

test("an election is followed from the leader's death to its successor", () => {
  const dead = absent(1, "refused");
  assert.equal(summary(dead, up(2, 1, [3]), up(3, 1, [2])), "no-leader - bbc");
  assert.equal(summary(dead, up(2, 0, [3]), up(3, 0, [2])), "no-leader - bbc");
  assert.equal(summary(dead, up(2, 2, [3]), up(3, 2, [2])), "degraded m2 bbc");
  const next = { raftTerm: 3 };
  assert.equal(summary(up(1, 1, []), up(2, 2, [3], next), up(3, 2, [2], next)), "degraded m2 bbc");
});

test("the quorum is lost when its members are, even before the leader notices", () => {
  assert.equal(summary(up(1, 1, []), absent(2, "refused"), absent(3, "refused")), "no-quorum m1 bbu");
  assert.equal(summary(up(1, 0, [2, 3]), absent(2, "silent"), absent(3, "silent")), "no-quorum - ccu");
  assert.equal(summary(up(1, 0, [2, 3]), absent(2, "waiting"), absent(3, "waiting")), "no-leader - ccu");
  const learner = { ...up(3, 0, [1]), isLearner: true };
  assert.equal(summary(up(1, 0, [3]), absent(2, "refused"), learner), "no-quorum - bcb");
});

test("members that only the console cannot reach are not called down", () => {
  const hidden = [absent(2, "refused"), absent(3, "unreachable")];
  assert.equal(summary(up(1, 2, [2, 3]), ...hidden), "unconfirmed m2 ccu");
});
