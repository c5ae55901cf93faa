/** A member that returns to its cluster. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { Message, MessageType } from "@etcd-ts/proto";
import { runCatchUps } from "./run-catch-ups.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";

function withStoppedFollower() {
  const script = new ScriptedCluster(1, { members: 3, settings: { snapshotCatchupEntries: 1000 } });
  const { leader } = script;
  const follower = script.cluster.members.find((member) => member !== leader)!;
  script.pass(1000);
  follower.kill();
  for (let i = 0; i < 10; i++) script.until(script.invoke(leader, { kind: "put", key: "k", value: `${i}` }));
  script.pass(1000);
  return { script, leader, follower };
}

for (let seed = 1; seed <= (IS_LONG ? 20 : 2); seed++) {
  test(`followers catch up from the WAL while leaders change and segments are damaged, seed ${seed}`, () => {
    const { faults, counts } = runCatchUps(seed);
    assert.deepEqual(faults, []);
    assert.match(counts.describe(), /reads: entries/);
  });
}

for (const [bug, words] of [
  ["overwritten-entry-sent", /entry \d+ of term \d+ follows entries of terms/],
  ["retention-ignored", /a snapshot was sent although all WALs are whole/],
] as const) {
  test(`the catch-up simulation catches a planted ${bug}`, () => {
    const seeds = [1, 2, 3, 4, 5];
    assert.ok(seeds.some((seed) => words.test(runCatchUps(seed, bug).faults.join())));
  });
}

test("reads do not make the leader repeat the entries of a probe", () => {
  const { script, leader, follower } = withStoppedFollower();
  let entriesSent = 0;
  script.observer.onSent = ({ type, to, entries }) => {
    if (type === MessageType.App && to === follower.id) entriesSent += entries.length;
  };
  follower.boot();
  follower.process.stallDisk();
  for (let i = 0; i < 30; i++) script.until(script.invoke(leader, { kind: "get", key: "k", atRevision: 0 }));
  follower.process.resumeDisk();
  script.untilEqual();
  assert.ok(entriesSent <= 30, `${entriesSent} entries were sent for 10 that were missed`);
});

test("a leader ignores the acknowledgement of an entry that it does not have", () => {
  const { script, leader, follower } = withStoppedFollower();
  const { raft } = leader.simulated.member!;
  const matchAfter = (index: number) => {
    const acknowledgement = new Message(MessageType.AppResp, leader.id, follower.id);
    leader.simulated.receive(Object.assign(acknowledgement, { term: raft.term, index }));
    script.pass(10);
    return raft.progressOf(follower.id)!.match;
  };
  const [{ match }, last] = [raft.progressOf(follower.id)!, raft.committedIndex];
  assert.deepEqual([last + 1, last].map(matchAfter), [match, last]);
});

test("a backlog of heartbeats is not answered one by one", () => {
  const script = new ScriptedCluster(1, { members: 3 });
  const { leader } = script;
  const follower = script.cluster.members.find((member) => member !== leader)!;
  script.pass(1000);
  let responses = 0;
  script.observer.onSent = ({ type, from }) => {
    if (type === MessageType.HeartbeatResp && from === follower.id) responses++;
  };
  const heartbeat = new Message(MessageType.Heartbeat, follower.id, leader.id);
  heartbeat.term = leader.simulated.member!.raft.term;
  for (let i = 0; i < 40; i++) follower.simulated.receive(heartbeat);
  script.until(() => responses > 0, 0.1);
  script.pass(1);
  assert.ok(responses <= 2, `${responses} responses`);
});

test("a read that arrives before the first leader is known succeeds", () => {
  const { script, follower } = withStoppedFollower();
  script.cluster.isolate(follower);
  follower.boot();
  const hasEnded = script.invoke(follower, { kind: "get", key: "k", atRevision: 0 });
  script.pass(200);
  script.cluster.network.heal();
  script.until(hasEnded);
  assert.notEqual(script.history.entries.at(-1)!.acknowledged, undefined);
});

test("a follower that learns of a commit from a heartbeat applies it at once, not at its next tick", () => {
  const script = new ScriptedCluster(1, { members: 3 });
  const { leader, cluster } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  const member = follower.simulated.member!;
  for (let round = 0; round < 5; round++) {
    script.pass(130);
    const { committedIndex } = member.status;
    script.invoke(leader, { kind: "put", key: "k", value: "v" });
    script.until(() => member.raft.appendsInFlight > 0, 0.1);
    // The append that reports the commit is lost.
    cluster.network.cut(leader.id, follower.id);
    script.pass(20);
    cluster.network.heal();
    script.until(() => member.status.committedIndex > committedIndex, 0.1);
    script.pass(5);
    assert.equal(member.status.appliedIndex, member.status.committedIndex);
  }
});
