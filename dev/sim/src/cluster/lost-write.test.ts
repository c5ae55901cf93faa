/** What a client receives for a write that got lost on its way to the leader. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ERRORS, type Status } from "@etcd-ts/proto";
import { send } from "../workload/endpoint.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

/**
 * Sends a write to a follower whose messages to the leader are lost, for a moment or not at all.
 */
function errorOfLostWrite(isNoticed: boolean): Status {
  const script = new ScriptedCluster(1, { members: 3, settings: { heartbeatMs: 100, electionMs: 1000 } });
  const { leader, cluster } = script;
  const follower = cluster.running.find((member) => member !== leader)!;
  script.pass(1000);
  let error: Status | undefined;
  cluster.network.cut(follower.id, leader.id);
  send(follower.simulated, { kind: "put", key: "k", value: "v" }, (_, rejection) => {
    error = rejection;
  });
  script.pass(isNoticed ? 500 : 3);
  cluster.network.heal();
  script.until(() => error !== undefined);
  assert.deepEqual(script.end(), []);
  return error!;
}

test("a write that gets no response reports whether the connection to the leader was lost meanwhile", () => {
  assert.equal(errorOfLostWrite(true), ERRORS.timeoutDueToConnectionLost);
  assert.equal(errorOfLostWrite(false), ERRORS.timeout);
});

/** Sends a write through each follower just after `fault` has hit the leader. */
function writeAtFollowers(fault: (leader: ClusterMember) => void) {
  const script = new ScriptedCluster(1, { members: 3, settings: { heartbeatMs: 100, electionMs: 1000 } });
  const { leader, cluster } = script;
  script.pass(1000);
  const followers = cluster.running.filter((member) => member !== leader);
  const outcomes = new Map<ClusterMember, Status | "ok">();
  fault(leader);
  for (const member of followers)
    send(member.simulated, { kind: "put", key: member.name, value: "v" }, (_, rejection) => {
      outcomes.set(member, rejection ?? "ok");
    });
  script.pass(5000);
  const successor = followers.find(({ simulated }) => simulated.member!.isLeader);
  assert.ok(successor !== undefined);
  assert.deepEqual([...outcomes.values()], [], "a write has ended before the request timeout");
  return { script, leader, successor, outcomes };
}

test("a write that waits at a paused leader succeeds when that member resumes as a follower", () => {
  const { script, leader, outcomes } = writeAtFollowers(({ process }) => process.pause());
  leader.process.resume();
  script.until(() => outcomes.size === 2);
  assert.deepEqual([...outcomes.values()], ["ok", "ok"]);
});

test("a write that was lost with the leader fails after the request timeout", () => {
  const { script, successor, outcomes } = writeAtFollowers((leader) => leader.kill());
  script.until(() => outcomes.size === 2);
  for (const [member, outcome] of outcomes)
    assert.equal(outcome, member === successor ? ERRORS.timeoutDueToLeaderFail : ERRORS.timeout);
});
