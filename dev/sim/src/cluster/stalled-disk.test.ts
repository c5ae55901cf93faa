/** Disks that are stalled or slow. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ScriptedCluster } from "./scripted-cluster.ts";
import { checkSlowSyncs } from "./slow-syncs.ts";

const ELECTION_MS = 1000;
const settings = { heartbeatMs: 100, electionMs: ELECTION_MS };

test("a leader whose disk stalls is replaced, and does not lead again before the disk works", () => {
  const script = new ScriptedCluster(1, { members: 3, settings });
  const old = script.leader;
  old.process.stallDisk();
  const isStalledPut = script.invoke(old, { kind: "put", key: "k", value: "stalled" });
  // Requests through a follower must not keep the stalled leader in office.
  const follower = script.cluster.members.find((member) => member !== old)!;
  for (let i = 0; i < 40; i++) {
    script.invoke(follower, { kind: "put", key: "other", value: `${i}` });
    script.invoke(follower, { kind: "get", key: "other", atRevision: 0 });
    script.pass(ELECTION_MS / 10);
  }
  const next = script.leader;
  assert.notEqual(next, old);
  script.until(script.invoke(next, { kind: "put", key: "k", value: "next" }));
  next.kill();
  for (let i = 0; i < 8; i++) {
    script.pass(ELECTION_MS);
    assert.equal(old.simulated.member!.isLeader, false);
  }
  old.process.resumeDisk();
  script.until(isStalledPut);
  next.boot();
  script.until(script.invoke(old, { kind: "put", key: "k", value: "after" }));
  assert.deepEqual(script.end(), []);
});

for (const [slow, delayMs] of [
  ["the leader", 200],
  ["a follower", 200],
  ["all members", 700],
] as const) {
  test(`with slow syncs on ${slow}, all writes succeed and the leader stays`, () => {
    const { leader, cluster, scheduler, history } = new ScriptedCluster(2, { members: 3, settings });
    const members = {
      "the leader": [leader],
      "a follower": [cluster.members.find((member) => member !== leader)!],
      "all members": cluster.members,
    }[slow];
    assert.deepEqual(checkSlowSyncs(cluster, scheduler, history, { members, delayMs }), []);
  });
}

for (const members of [3, 5]) {
  test(`the leader of ${members} members stays through a stall of all disks`, () => {
    const script = new ScriptedCluster(3, { members, settings });
    const { leader, cluster } = script;
    const { term } = leader.simulated.member!.status;
    for (const { process } of cluster.members) process.stallDisk();
    const isDone = script.invoke(leader, { kind: "put", key: "k", value: "v" });
    script.pass(5 * ELECTION_MS);
    for (const { process } of cluster.members) process.resumeDisk();
    script.until(isDone);
    script.pass(3 * ELECTION_MS);
    assert.equal(script.leader.simulated.member!.status.term, term);
    assert.deepEqual(script.end(), []);
  });

  test(`${members} members elect a leader although each sync takes longer than an election timeout`, () => {
    const script = new ScriptedCluster(4, { members, settings });
    for (const { process } of script.cluster.members) process.syncDelayMs = 1.2 * ELECTION_MS;
    script.leader.kill();
    script.until(() => script.cluster.leader?.simulated.member?.leadership.isCertain === true);
  });
}

test("an isolated leader with a stalled disk stops renewing leases, and does not resume with the disk", () => {
  const script = new ScriptedCluster(5, { members: 3, settings });
  const { leader } = script;
  const { leadership } = leader.simulated.member!;
  leader.process.stallDisk();
  script.invoke(leader, { kind: "put", key: "k", value: "v" });
  script.cluster.isolate(leader);
  script.pass(2.2 * ELECTION_MS);
  assert.equal(leadership.isCertain, false);
  leader.process.resumeDisk();
  script.pass(0.2 * ELECTION_MS);
  assert.equal(leadership.isCertain, false);
});
