/** Elections after a hint that the leader's process has ended, and after a start. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import { MessageType } from "@etcd-ts/proto";
import { KINDS, runFailover } from "./run-failover.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

const HEARTBEAT_MS = 100;
const ELECTION_MS = 1000;
const PUT = { kind: "put", key: "k", value: "v" } as const;

/** The followers are sorted by rank. */
function started(members: number, earlyElection = true) {
  const settings = { heartbeatMs: HEARTBEAT_MS, electionMs: ELECTION_MS, earlyElection };
  const script = new ScriptedCluster(1, { members, settings });
  const { leader, cluster } = script;
  script.pass(ELECTION_MS);
  const followers = cluster.members.filter((it) => it !== leader).sort((a, b) => (a.id < b.id ? -1 : 1));
  return { script, cluster, leader, followers };
}

/** Virtual time until a put through this member is acknowledged. */
function putMs(script: ScriptedCluster, member: ClusterMember): number {
  const { scheduler, history } = script;
  const startMs = scheduler.nowMs;
  script.until(script.invoke(member, PUT));
  assert.notEqual(history.entries.at(-1)!.acknowledged, undefined);
  return scheduler.nowMs - startMs;
}

for (const members of [3, 5]) {
  test(`writes resume within a heartbeat interval after the leader of ${members} members is killed`, () => {
    const { script, leader, followers } = started(members);
    leader.kill();
    script.pass(25);
    assert.ok(25 + putMs(script, followers[1]!) < HEARTBEAT_MS);
    assert.deepEqual(script.verify(), []);
  });
}

/** Restarts members, which connect to all others at the same moment. */
function restartConnected(script: ScriptedCluster, members: readonly ClusterMember[]): void {
  for (const member of members) member.crash();
  script.pass(10);
  for (const member of members) member.boot();
  for (const { id, simulated } of members)
    for (const other of script.cluster.members)
      if (other.id !== id) simulated.emit({ kind: "peer-active", member: other.id, isActive: true });
}

for (const members of [3, 5]) {
  test(`a restarted cluster of ${members} members elects a leader as soon as all are connected`, () => {
    const { script, cluster, leader } = started(members);
    const { term } = leader.simulated.member!.status;
    for (let round = 1; round <= 5; round++) {
      script.untilEqual();
      restartConnected(script, cluster.members);
      script.pass(HEARTBEAT_MS / 2);
      assert.equal(cluster.leader?.simulated.member?.status.term, term + round);
    }
  });
}

test("a restarted cluster elects a leader at once if grants overtake requests", () => {
  const { script, cluster } = started(3);
  const { network } = cluster;
  const sendNow = network.send.bind(network);
  const random = new SeededRandom(1);
  network.send = (from, messages) => {
    for (const message of messages) {
      const isPreVote = message.type === MessageType.PreVote || message.type === MessageType.PreVoteResp;
      cluster.after(isPreVote ? 10 * random.below(2) : 0, () => sendNow(from, [message]));
    }
  };
  for (let round = 0; round < 30; round++) {
    script.pass(ELECTION_MS);
    restartConnected(script, cluster.members);
    script.pass(HEARTBEAT_MS);
    assert.notEqual(cluster.leader?.name, undefined, `round ${round}`);
  }
});

test("a restarted cluster elects the member with the longest log at once, whatever its ID", () => {
  const { script, cluster, leader, followers } = started(3);
  const last = followers[1]!;
  leader.simulated.dispatch((member) => member.moveLeader(last.id, () => {}));
  script.pass(ELECTION_MS);
  for (const { id } of cluster.members) cluster.network.cut(last.id, id);
  script.invoke(last, PUT);
  script.pass(HEARTBEAT_MS);
  cluster.network.heal();
  restartConnected(script, cluster.members);
  script.pass(HEARTBEAT_MS / 2);
  assert.equal(cluster.leader?.name, last.name);
});

test("restarted followers do not campaign early while a voter is silent", () => {
  const { script, leader, followers } = started(3);
  const { term } = leader.simulated.member!.status;
  leader.process.pause();
  restartConnected(script, followers);
  script.pass(1.5 * HEARTBEAT_MS);
  for (const { simulated } of followers) {
    const { raft } = simulated.member!;
    assert.deepEqual([raft.term, raft.isFollower], [term, true]);
  }
  script.pass(ELECTION_MS);
  for (const { simulated } of followers) assert.equal(simulated.member!.status.term, term + 1);
});

for (const [peers, afterMs, advances] of [
  [1, 0, false],
  [2, 0, true],
  [2, 6000, false],
] as const)
  test(`a member that reaches ${peers} of two peers ${afterMs} ms after its start ${advances ? "advances" : "keeps"} its election timer`, (t) => {
    const { script, cluster, leader, followers } = started(3, false);
    for (const member of cluster.members) member.kill();
    script.pass(ELECTION_MS);
    leader.boot();
    script.until(() => leader.simulated.member !== undefined);
    const advanceTo = t.mock.method(leader.simulated.member!.raft, "advanceTo");
    script.pass(afterMs);
    for (const { id } of followers.slice(0, peers))
      leader.simulated.emit({ kind: "peer-active", member: id, isActive: true });
    script.pass(10);
    assert.equal(advanceTo.mock.callCount(), Number(advances));
  });

test("a member that has had a leader does not advance its election timer when a peer connects", (t) => {
  const { script, cluster, leader, followers } = started(5, false);
  const [restarted, other] = followers as [ClusterMember, ClusterMember];
  restarted.kill();
  for (const { id } of followers) cluster.network.cut(id, restarted.id);
  restarted.boot();
  script.until(() => restarted.simulated.member?.raft.leader === leader.id);
  const { raft } = restarted.simulated.member!;
  raft.forgetLeader();
  const advanceTo = t.mock.method(raft, "advanceTo");
  for (const { id } of [leader, other])
    restarted.simulated.emit({ kind: "peer-active", member: id, isActive: true });
  script.pass(10);
  assert.equal(advanceTo.mock.callCount(), 0);
});

test("a leader's last message does not cancel a hint that follows it in the same turn", () => {
  const { script, cluster, leader, followers } = started(3);
  for (const { process } of followers) process.pause();
  script.invoke(leader, PUT);
  script.pass(10);
  leader.kill();
  script.pass(25);
  for (const { process } of followers) process.resume();
  script.pass(HEARTBEAT_MS);
  assert.notEqual(cluster.leader?.name, undefined);
});

test("followers that restart together do not depose their leader", () => {
  const { script, leader, followers } = started(3);
  const { term } = leader.simulated.member!.status;
  for (let round = 0; round < 5; round++) {
    restartConnected(script, followers);
    script.pass(ELECTION_MS);
  }
  assert.equal(leader.simulated.member!.status.term, term);
});

test("without --early-election, the survivors wait for the election timeout", () => {
  const { script, leader, followers } = started(3, false);
  leader.kill();
  script.pass(25);
  assert.ok(putMs(script, followers[0]!) > ELECTION_MS - 2 * HEARTBEAT_MS);
});

test("the next follower by rank takes its turn if the first one lacks entries", () => {
  const { script, cluster, leader, followers } = started(3);
  const [behind, ahead] = followers as [ClusterMember, ClusterMember];
  cluster.network.cut(leader.id, behind.id);
  script.until(script.invoke(leader, PUT));
  cluster.network.heal();
  leader.kill();
  script.pass(HEARTBEAT_MS);
  assert.equal(cluster.leader?.name, ahead.name);
});

test("a follower whose hint comes late grants the pre-vote that it has ignored", () => {
  const { script, cluster, leader, followers } = started(3);
  const [ahead, behind] = followers as [ClusterMember, ClusterMember];
  cluster.network.cut(leader.id, behind.id);
  script.until(script.invoke(leader, PUT));
  leader.crash();
  script.pass(10);
  for (const follower of [ahead, behind]) {
    follower.peers.onRefused(leader.id);
    script.pass(HEARTBEAT_MS);
  }
  assert.equal(cluster.leader?.name, ahead.name);
});

test("a follower whose hint comes after two turns responds to both pre-votes", () => {
  const { script, cluster, leader, followers } = started(5);
  followers[3]!.kill();
  script.pass(ELECTION_MS / 2);
  leader.crash();
  script.pass(10);
  for (const hinted of [followers.slice(0, 2), followers.slice(2, 3)]) {
    cluster.refuse(leader, hinted);
    script.pass(1.5 * HEARTBEAT_MS);
  }
  assert.equal(cluster.leader?.name, followers[0]!.name);
});

test("a learner that has not applied its promotion grants an early pre-vote", (t) => {
  const { script, cluster, leader, followers } = started(3);
  const [promoted, voter] = followers as [ClusterMember, ClusterMember];
  t.mock.method(promoted.simulated.member!.membership, "voters", () => [leader.id, voter.id]);
  leader.kill();
  script.pass(1.5 * HEARTBEAT_MS);
  assert.equal(cluster.leader?.name, voter.name);
});

test("flapping hints make a follower forget its leader once, and cause no election", () => {
  const { script, leader, followers } = started(3);
  const { metrics, status } = followers[0]!.simulated.member!;
  const { leaderChanges } = metrics;
  for (let i = 0; i < 10; i++) {
    followers[0]!.peers.onRefused(leader.id);
    script.pass(2 * HEARTBEAT_MS);
  }
  assert.equal(metrics.leaderChanges, leaderChanges + 1);
  assert.equal(leader.simulated.member!.status.term, status.term);
});

test("restarts and true, false or flapping hints end no lease early and lose no write", () => {
  for (let seed = 1; seed <= (IS_LONG ? 5 : 1) * KINDS.length; seed++)
    assert.deepEqual(runFailover(seed).faults, [], `npm run sim -- failovers --seed ${seed}`);
});

test("responses that reach a rejected leader late do not make it renew leases for too long", () => {
  for (const seed of [7, 63])
    assert.deepEqual(runFailover(seed, undefined, "rejected with late responses").faults, []);
});

for (const [bug, kind, fault] of [
  ["lease-extended-once", "rejected", /before its time/],
  ["lease-extension-dropped", "rejected", /before its time/],
  ["former-leader-presumed-stopped", "rejected", /before its time/],
  ["former-leader-never-stops", "transferred", /outlived its time/],
  ["expiry-before-renewal", "paused", /lost to the expiry/],
  ["false-hint-forgotten", "rejected repeatedly", /outlived its time/],
  ["old-leader-followed", "rejected briefly", /left the election to the timers/],
] as const) {
  test(`the scene "${kind}" catches a planted ${bug}`, () => {
    const seeds = Array.from({ length: 30 }, (_, i) => i + 1);
    assert.ok(seeds.some((seed) => fault.test(runFailover(seed, bug, kind).faults.join())));
  });
}

for (const [downMs, isEarly] of [
  [ELECTION_MS, false],
  [3 * ELECTION_MS, true],
] as const)
  test(`after a leader was down for ${downMs} ms, the next election is ${isEarly ? "early" : "left to the timers"}`, () => {
    const { script, cluster, leader } = started(3);
    leader.kill();
    script.pass(downMs);
    leader.boot();
    script.pass(ELECTION_MS);
    script.leader.kill();
    script.pass(ELECTION_MS / 2);
    assert.equal(cluster.leader !== undefined, isEarly);
    script.pass(2 * ELECTION_MS);
    assert.notEqual(cluster.leader?.name, undefined);
  });

for (const members of [3, 5]) {
  test(`${members} members with slow disks do not split the vote when the leader is killed under load`, () => {
    const { script, cluster, leader } = started(members);
    const { term } = leader.simulated.member!.status;
    for (const { process } of cluster.members) process.syncDelayMs = 3 * HEARTBEAT_MS;
    for (let i = 0; i < 10; i++) {
      script.invoke(leader, PUT);
      script.pass(HEARTBEAT_MS / 4);
    }
    leader.kill();
    assert.equal(script.leader.simulated.member!.status.term, term + 1);
  });
}

test("a member that starts last does not disturb the election that the others have begun", () => {
  const { script, cluster, leader, followers } = started(3);
  const { term } = leader.simulated.member!.status;
  for (const member of cluster.members) member.kill();
  for (const { process } of cluster.members) process.syncDelayMs = 3 * HEARTBEAT_MS;
  for (const follower of followers) follower.boot();
  script.until(() => followers.every(({ simulated }) => simulated.member?.status.term === term + 1));
  leader.boot();
  script.pass(2 * ELECTION_MS);
  assert.equal(script.leader.simulated.member!.status.term, term + 1);
});

test("a rejected leader whose ticks come late stops renewing leases after 1.5 election timeouts", () => {
  const { script, cluster, leader, followers } = started(3);
  cluster.reject(leader, followers);
  for (let atMs = 0; atMs <= 1.5 * ELECTION_MS; atMs += 2 * HEARTBEAT_MS) {
    leader.process.pause();
    script.pass(2 * HEARTBEAT_MS);
    leader.process.resume();
  }
  assert.equal(leader.simulated.member!.leadership.isCertain, false);
});

test("pre-votes that cross do not split the vote", () => {
  const { script, cluster, leader, followers } = started(3);
  const [first, second] = followers as [ClusterMember, ClusterMember];
  leader.crash();
  script.pass(10);
  second.peers.onRefused(leader.id);
  script.pass(10);
  second.process.pause();
  script.pass(HEARTBEAT_MS);
  first.peers.onRefused(leader.id);
  second.process.resume();
  script.pass(HEARTBEAT_MS);
  assert.equal(cluster.leader?.name, first.name);
});

test("a restarted follower's poll does not delay the next early election", () => {
  const { script, cluster, leader, followers } = started(3);
  restartConnected(script, [followers[1]!]);
  script.pass(ELECTION_MS / 2);
  leader.kill();
  script.pass(HEARTBEAT_MS / 2);
  assert.equal(cluster.leader?.name, followers[0]!.name);
});
