/** Membership changes that are concurrent, lost, or interrupted by a restart. */

import assert from "node:assert/strict";
import { test } from "node:test";
import {
  ConfChangeType,
  Entry,
  EntryType,
  ERRORS,
  encodeConfChange,
  MessageType,
  type Status,
} from "@etcd-ts/proto";
import { addMember, removeMember } from "@etcd-ts/server";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

/** A cluster whose members have been connected long enough for the strict checks. */
function stableCluster(members: number, strictReconfigCheck = true) {
  const script = new ScriptedCluster(1, { members, settings: { strictReconfigCheck } });
  script.pass(6000);
  const results: (Status | "applied")[] = [];
  const waiter = {
    gone: false,
    onApplied: () => results.push("applied"),
    onRejected: (error: Status) => results.push(error),
  };
  const { leader } = script;
  const followers = script.cluster.members.filter((member) => member !== leader);
  return { script, leader, followers, results, waiter };
}

for (const isStrict of [true, false]) {
  test(`concurrent removals leave the last voter (strict checks: ${isStrict})`, () => {
    const { script, leader, followers, results, waiter } = stableCluster(3, isStrict);
    leader.simulated.dispatch((member) => {
      for (const { id } of [...followers, leader]) removeMember(member, id, waiter);
    });
    script.until(() => results.length === 3);
    assert.deepEqual(results, ["applied", "applied", ERRORS.memberNotEnoughStarted]);
  });
}

test("concurrent additions leave a quorum of started voters", () => {
  const { script, leader, results, waiter } = stableCluster(3);
  leader.simulated.dispatch((member) => {
    for (const host of ["a", "b", "c"]) addMember(member, [`http://${host}:2380`], false, waiter);
  });
  script.until(() => results.length === 3);
  assert.deepEqual(results, ["applied", "applied", ERRORS.memberNotEnoughStarted]);
});

for (const change of ["addition", "removal"]) {
  test(`the leader drops a lagging follower's ${change} that would cost the quorum`, () => {
    const { script, leader, followers, results, waiter } = stableCluster(change === "addition" ? 3 : 4);
    const lagging = followers[0]!;
    const request = (through: ClusterMember, i: number) =>
      through.simulated.dispatch((member) => {
        if (change === "addition") addMember(member, [`http://new${i}:2380`], false, waiter);
        else removeMember(member, [followers[1]!, leader][i]!.id, waiter);
      });
    if (change === "addition") request(leader, 2);
    else followers[2]!.kill();
    script.pass(6000);
    results.length = 0;
    // The follower acknowledges the leader's change, but does not learn that it is committed.
    script.observer.onSent = ({ type, from }) => {
      if (type === MessageType.AppResp && from === lagging.id) script.cluster.network.cut(leader.id, from);
    };
    request(leader, 0);
    script.until(() => results.length === 1);
    const voters = leader.simulated.member!.membership.voters();
    script.observer.onSent = () => {};
    script.cluster.network.heal();
    request(lagging, 1);
    script.until(() => results.length === 2);
    assert.deepEqual(results, ["applied", ERRORS.timeout]);
    assert.deepEqual(leader.simulated.member!.membership.voters(), voters);
  });
}

test("the leader drops a forwarded removal of the last voter", () => {
  const { script, leader } = stableCluster(1);
  const data = encodeConfChange({
    id: 1n,
    type: ConfChangeType.RemoveNode,
    nodeId: leader.id,
    context: undefined,
  });
  leader.simulated.dispatch((member) => member.onForwarded([new Entry(EntryType.ConfChange, 0, 0, data)], 0));
  script.pass(500);
  assert.deepEqual(leader.simulated.member?.membership.voters(), [leader.id]);
});

test("a lost change times out and is not proposed again", () => {
  const { script, leader, followers, results, waiter } = stableCluster(3);
  script.cluster.network.cut(followers[0]!.id, leader.id);
  followers[0]!.simulated.dispatch((member) => addMember(member, ["http://a:2380"], true, waiter));
  script.pass(50);
  script.cluster.network.heal();
  script.until(() => results.length === 1);
  assert.deepEqual(results, [ERRORS.timeout]);
  assert.equal(leader.simulated.member!.membership.list().length, 3);
});

test("a new member that is killed before it has applied its own addition starts again", () => {
  const settings = { appendBytesMax: 1, snapshotCatchupEntries: 1000, strictReconfigCheck: false };
  const script = new ScriptedCluster(1, { members: 2, settings });
  const { leader, cluster } = script;
  const waiter = { gone: false, onApplied() {}, onRejected() {} };
  leader.simulated.dispatch((member) => addMember(member, ["http://a:2380"], true, waiter));
  script.pass(500);
  const id = leader.simulated.member!.membership.learners()[0]!;
  cluster.join(id);
  const added = cluster.memberOf(id)!;
  script.observer.onSent = ({ type, from, reject }) => {
    if (type === MessageType.AppResp && from === id && !reject) cluster.isolate(added);
  };
  script.until(() => added.simulated.member!.backend.committedIndex > 0);
  assert.equal(added.simulated.member!.membership.get(id), undefined);
  script.observer.onSent = () => {};
  added.kill();
  cluster.network.heal();
  added.boot();
  script.until(() => added.simulated.member?.isPublished === true);
});
