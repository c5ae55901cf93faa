/** Calls that are in flight when the leader changes (`docs/internals/decisions/repeated-proposals.md`). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import { LocalUnaryCall } from "@etcd-ts/grpc";
import { createPutRequest, ERRORS, KVService, MessageType, type Status } from "@etcd-ts/proto";
import { addMember } from "@etcd-ts/server";
import { asRoot, send } from "../workload/endpoint.ts";
import type { Operation } from "../workload/history.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { runLeaderChanges } from "./run-leader-changes.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

const HEARTBEAT_MS = 100;
const ELECTION_MS = 1000;
const REQUEST_TIMEOUT_MS = 7000;
const PUT = { kind: "put", key: "k", value: "v" } as const;
const SEEDS_TO_CATCH = 200;

function started(more: ClusterPlan["settings"] = {}) {
  const settings = { heartbeatMs: HEARTBEAT_MS, electionMs: ELECTION_MS, earlyElection: true, ...more };
  const script = new ScriptedCluster(1, { members: 3, settings });
  const { leader, cluster } = script;
  script.pass(ELECTION_MS);
  const [follower, other] = cluster.members.filter((member) => member !== leader);
  const revision = () => follower!.simulated.member!.store.currentRevision;
  return { script, cluster, leader, follower: follower!, other: other!, revision };
}

/** Returns a function that gives the outcome, or undefined while the call is open. */
function begin(member: ClusterMember, operation: Operation, origin = asRoot()) {
  let outcome: Status | "ok" | undefined;
  const onResult = (_: unknown, error?: Status) => {
    outcome = error ?? "ok";
  };
  send(member.simulated, operation, onResult, origin);
  return () => outcome;
}

function outcomeOf(script: ScriptedCluster, call: ReturnType<typeof begin>) {
  script.until(() => call() !== undefined);
  return call();
}

test("under random faults, no call fails without a cause and no write is committed twice", () => {
  for (let seed = 1; seed <= (IS_LONG ? 200 : 10); seed++)
    assert.deepEqual(runLeaderChanges(seed).faults, [], `seed ${seed}`);
});

/** `seed` is the first one to try. */
const CATCHES = {
  "retried-early": { words: /commits a write for the second time/, seed: 6 },
  "retried-after-snapshot": { words: /commits a write for the second time/, seed: 19 },
  "proposal-term-ignored": { words: /commits a write for the second time/, seed: 3 },
  "retried-last": { words: /repeated a write after a later one/, seed: 1 },
  "never-retried": { words: /failed without a cause/, seed: 1 },
} as const;

for (const bug of Object.keys(CATCHES) as (keyof typeof CATCHES)[]) {
  test(`the checkers of leader changes catch a planted ${bug}`, () => {
    const { words, seed: first } = CATCHES[bug];
    for (let seed = first; seed < first + SEEDS_TO_CATCH; seed++)
      if (runLeaderChanges(seed, bug).faults.some((fault) => words.test(fault))) return;
    assert.fail(`not caught in ${SEEDS_TO_CATCH} seeds`);
  });
}

test("a write and a read that a killed leader took with it succeed at its successor", () => {
  const { script, leader, follower, revision } = started();
  leader.process.pause();
  const calls = [begin(follower, PUT), begin(follower, { kind: "get", key: "k", atRevision: 0 })];
  script.pass(10);
  leader.kill();
  script.pass(2 * HEARTBEAT_MS);
  assert.deepEqual([...calls.map((call) => call()), revision()], ["ok", "ok", 2]);
});

test("a write that a frozen leader holds succeeds at its successor, and is not applied again after the thaw", () => {
  const { script, leader, follower, revision } = started();
  leader.process.pause();
  assert.equal(outcomeOf(script, begin(follower, PUT)), "ok");
  leader.process.resume();
  script.pass(2 * ELECTION_MS);
  assert.equal(revision(), 2);
});

test("a write that a falsely deposed leader had appended succeeds when that member hears its successor", () => {
  const { script, cluster, leader, follower, other, revision } = started();
  cluster.reject(leader, [follower, other]);
  const call = begin(leader, PUT);
  script.pass(3 * HEARTBEAT_MS);
  assert.equal(call(), undefined);
  cluster.network.heal();
  script.pass(3 * HEARTBEAT_MS);
  assert.deepEqual([call(), revision()], ["ok", 2]);
});

test("a write that is applied over the quota is not repeated while it waits for the alarm", () => {
  const { script, leader, follower, revision } = started();
  const { state } = follower.simulated.member!;
  state.hasQuotaFor = () => follower.simulated.member!.pendingProposals === 0;
  const call = begin(follower, PUT);
  script.until(() => revision() === 2, 0.1);
  leader.kill();
  assert.equal(call(), undefined);
  assert.equal(outcomeOf(script, call), ERRORS.noSpace);
  assert.deepEqual([script.observer.faults, revision()], [[], 2]);
});

test("a lost write fails instead of overwriting a later write of its connection, and others are repeated", () => {
  const { script, cluster, leader, follower } = started();
  const origin = asRoot();
  cluster.network.cut(follower.id, leader.id);
  const [overtaken, unrelated] = [begin(follower, PUT, origin), begin(follower, { ...PUT, key: "other" })];
  script.pass(3);
  cluster.network.heal();
  assert.equal(outcomeOf(script, begin(follower, { ...PUT, value: "later" }, origin)), "ok");
  leader.kill();
  assert.equal(outcomeOf(script, overtaken), ERRORS.timeoutDueToLeaderFail);
  assert.equal(outcomeOf(script, unrelated), "ok");
});

test("a canceled write gets no new attempt", () => {
  const { script, leader, follower, revision } = started();
  const { path, request } = KVService.methods.put;
  leader.process.pause();
  follower.simulated.dispatch((_, router) => {
    const call = new LocalUnaryCall(router, path, asRoot(), () => assert.fail("the call has ended"));
    call.start(Buffer.from(request.encode(createPutRequest({ key: utf8Bytes("k") }))));
    script.scheduler.after(5, () => call.cancel());
  });
  script.pass(10);
  leader.kill();
  assert.equal(outcomeOf(script, begin(follower, { ...PUT, key: "other" })), "ok");
  assert.equal(revision(), 2);
});

test("a write that has timed out gets no new attempt", () => {
  const { script, cluster, leader, follower, revision } = started();
  cluster.network.cut(follower.id, leader.id);
  const call = begin(follower, PUT);
  script.pass(3);
  cluster.network.heal();
  assert.equal(outcomeOf(script, call), ERRORS.timeout);
  leader.kill();
  assert.equal(outcomeOf(script, begin(follower, { ...PUT, key: "other" })), "ok");
  assert.equal(revision(), 2);
});

test("the request timeout of a repeated write counts from its arrival", () => {
  const { script, cluster, leader, follower, other } = started();
  cluster.network.cut(follower.id, leader.id);
  const call = begin(follower, PUT);
  script.pass(3);
  cluster.network.heal();
  script.pass(REQUEST_TIMEOUT_MS / 2);
  other.simulated.member!.onForwarded = () => {};
  leader.simulated.dispatch((member) => member.moveLeader(other.id, () => {}));
  script.pass(REQUEST_TIMEOUT_MS / 2 + 2 * HEARTBEAT_MS);
  assert.deepEqual([script.observer.attempts.repeated, call()], [1, ERRORS.timeout]);
});

test("a change of the membership that a killed leader took with it is applied once by its successor", () => {
  const { script, leader, follower } = started({ strictReconfigCheck: false });
  let outcome: Status | number | undefined;
  leader.process.pause();
  follower.simulated.dispatch((member) =>
    addMember(member, ["http://added:2380"], true, {
      gone: false,
      onApplied: (members) => (outcome = members.length),
      onRejected: (error) => (outcome = error),
    }),
  );
  script.pass(10);
  leader.kill();
  script.until(() => outcome !== undefined);
  assert.equal(outcome, 4);
});

test("a follower that still hears its leader does not hold writes after one connection has broken", () => {
  const { script, leader, follower } = started();
  follower.simulated.emit({ kind: "peer-active", member: leader.id, isActive: false });
  const call = begin(follower, PUT);
  script.pass(2 * HEARTBEAT_MS);
  assert.equal(call(), "ok");
});

test("a member whose publication is inside the snapshot that it receives serves without a timeout", () => {
  const { script, leader, follower } = started({ snapshotCatchupEntries: 5 });
  follower.kill();
  for (let i = 0; i < 30; i++) outcomeOf(script, begin(leader, PUT));
  // The snapshot is taken only after the follower has sent its publication.
  const { transfers, raft } = leader.simulated.member!;
  const { begin: beginTransfer } = transfers;
  const committedIndex = raft.committedIndex;
  transfers.begin = (message) => {
    assert.equal(message.type, MessageType.Snap);
    script.scheduler.after(5 * HEARTBEAT_MS, () =>
      leader.simulated.dispatch(() => {
        assert.ok(raft.committedIndex > committedIndex);
        beginTransfer.call(transfers, message);
      }),
    );
  };
  follower.boot();
  script.pass(2 * ELECTION_MS);
  assert.equal(follower.simulated.member!.isPublished, true);
});
