/** Writes that a follower forwards to a leader that has just lost its office, or has died. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ScriptedCluster } from "./scripted-cluster.ts";

const ELECTION_MS = 1000;

test("a write forwarded to a member without a leader is retried at the next leader", () => {
  const settings = { heartbeatMs: 100, electionMs: ELECTION_MS };
  const script = new ScriptedCluster(1, { members: 3, settings });
  const { leader } = script;
  const followers = script.cluster.members.filter((member) => member !== leader);
  for (const { process } of followers) process.pause();
  script.until(() => !leader.simulated.member!.isLeader);
  for (const { process } of followers) process.resume();
  script.until(script.invoke(followers[0]!, { kind: "put", key: "k", value: "v" }));
  assert.notEqual(script.history.entries.at(-1)!.acknowledged, undefined);
  assert.deepEqual(script.end(), []);
});

test("a write forwarded to a former leader is retried at the next one, even if that is the sender", () => {
  const script = new ScriptedCluster(2, { members: 3 });
  const { leader, cluster } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  // The write and the transfer are on their way at the same time.
  const isCompleted = script.invoke(follower, { kind: "put", key: "k", value: "v" });
  leader.simulated.dispatch((member) => member.moveLeader(follower.id, () => {}));
  script.until(isCompleted);
  assert.notEqual(script.history.entries.at(-1)!.acknowledged, undefined);
  assert.equal(script.leader, follower);
  assert.deepEqual(script.end(), []);
});

test("a forwarded write that waits at the leader survives the loss of another follower", () => {
  const settings = { heartbeatMs: 100, electionMs: ELECTION_MS, earlyElection: true };
  const script = new ScriptedCluster(4, { members: 3, settings });
  const { leader, cluster } = script;
  const [sender, target] = cluster.members.filter((member) => member !== leader);
  script.pass(ELECTION_MS);
  target!.process.pause();
  leader.simulated.dispatch((member) => member.moveLeader(target!.id, () => {}));
  const isCompleted = script.invoke(sender!, { kind: "put", key: "k", value: "v" });
  script.pass(100);
  assert.equal(isCompleted(), false);
  target!.kill();
  script.until(isCompleted);
  assert.notEqual(script.history.entries.at(-1)!.acknowledged, undefined);
});

test("a write waits for the next leader when the connection to the last one is broken", () => {
  const script = new ScriptedCluster(3, {
    members: 3,
    settings: { heartbeatMs: 100, electionMs: ELECTION_MS },
  });
  const { leader, cluster } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  leader.kill();
  script.pass(300);
  script.until(script.invoke(follower, { kind: "put", key: "k", value: "v" }));
  assert.notEqual(script.history.entries.at(-1)!.acknowledged, undefined);
  leader.boot();
  assert.deepEqual(script.end(), []);
});
