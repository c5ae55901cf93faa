/** Calls that are in flight when the leader changes (`docs/internals/decisions/repeated-proposals.md`). */

import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import {
  AuthService,
  ClusterService,
  createPutRequest,
  ERRORS,
  KVService,
  LockService,
  MessageType,
  type Method,
  type Status,
} from "@etcd-ts/proto";
import { type Outcome, unaryOperation } from "@etcd-ts/server";
import { asRoot, LoggedInClient, send } from "../workload/endpoint.ts";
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

/** Like {@link begin}, for any unary method. The call can be canceled. */
function beginCall<Request, Response>(
  member: ClusterMember,
  method: Method<Request, Response>,
  request: Request,
  origin = asRoot(),
) {
  let outcome: Outcome<Response> | undefined;
  let cancel = () => {};
  member.simulated.dispatch((_, router) => {
    cancel = unaryOperation(
      router,
      origin,
      method,
      request,
    )((settled) => {
      outcome = settled;
    });
  });
  const result = () => outcome && (outcome.ok ? "ok" : outcome.error);
  return Object.assign(result, { cancel: () => member.simulated.dispatch(cancel) });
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
  leader.process.pause();
  const call = beginCall(follower, KVService.methods.put, createPutRequest({ key: utf8Bytes("k") }));
  script.pass(5);
  call.cancel();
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

test("a write whose client may have left gets no new attempt", () => {
  const { script, leader, follower, revision } = started();
  leader.process.pause();
  const call = begin(follower, PUT, { ...asRoot(), isDetached: () => true });
  assert.deepEqual([outcomeOf(script, call), revision()], [ERRORS.timeoutDueToLeaderFail, 1]);
});

test("a write whose client may have left is not proposed after it has waited for a leader", () => {
  const { script, cluster, follower, revision } = started();
  cluster.isolate(follower);
  script.until(() => !follower.simulated.member!.hasLeader);
  const call = begin(follower, PUT, { ...asRoot(), isDetached: () => true });
  script.pass(2 * HEARTBEAT_MS);
  cluster.network.heal();
  assert.deepEqual([outcomeOf(script, call), revision()], [ERRORS.contextCanceled, 1]);
});

for (const stage of ["joins", "waits"]) {
  test(`a Lock call that is canceled while it ${stage} does not take the lock from its client's next call`, () => {
    const { script, cluster, leader, follower, other } = started();
    const { lock, unlock } = LockService.methods;
    const name = utf8Bytes("l");
    for (const id of [1n, 2n]) outcomeOf(script, begin(leader, { kind: "grant", id, ttlSeconds: 600 }));
    outcomeOf(script, beginCall(leader, lock, { name, lease: 2n }));
    if (stage === "joins") leader.process.pause();
    const first = beginCall(follower, lock, { name, lease: 1n });
    script.pass(50);
    leader.process.pause();
    first.cancel();
    script.pass(5);
    // The first call's member learns of the new term only after the second call has the lock.
    cluster.isolate(follower);
    leader.kill();
    leader.boot();
    script.until(() => cluster.leader !== undefined);
    outcomeOf(script, beginCall(other, unlock, { key: utf8Bytes("l/2") }));
    assert.equal(outcomeOf(script, beginCall(other, lock, { name, lease: 1n })), "ok");
    cluster.network.heal();
    const rival = beginCall(other, lock, { name, lease: 2n });
    script.pass(2 * ELECTION_MS);
    assert.equal(rival(), undefined);
  });
}

const learnerAt = (host: string) => ({ peerUrls: [`http://${host}:2380`], isLearner: true });

test("changes of the membership that a killed leader took with it are each applied once", () => {
  const { script, leader, follower, other } = started({ strictReconfigCheck: false, maxLearners: 2 });
  leader.process.pause();
  const calls = [follower, other].map((at) =>
    beginCall(at, ClusterService.methods.memberAdd, learnerAt(`new-${at.name}`)),
  );
  script.pass(10);
  leader.kill();
  assert.deepEqual(
    calls.map((call) => outcomeOf(script, call)),
    ["ok", "ok"],
  );
  assert.equal(follower.simulated.member!.membership.list().length, 5);
});

test("a lost change of the membership is rejected if its user is no administrator any more", () => {
  const { script, cluster, leader, follower, other } = started({ strictReconfigCheck: false });
  const steps: Operation[] = [
    ...["root", "eve"].map((user) => ({ kind: "add-user", user }) as const),
    ...["root", "eve"].map((user) => ({ kind: "grant-role", user, role: "root" }) as const),
    { kind: "enable-auth" },
  ];
  for (const step of steps) assert.equal(outcomeOf(script, begin(leader, step)), "ok");
  const eve = new LoggedInClient("eve", leader.simulated);
  eve.logIn(() => {});
  script.until(() => eve.isReady);
  const { raft } = leader.simulated.member!;
  const { propose } = raft;
  raft.propose = (entries) => {
    raft.propose = propose;
    cluster.isolate(leader);
    return propose.call(raft, entries);
  };
  const call = beginCall(leader, ClusterService.methods.memberAdd, learnerAt("new"), eve.origin);
  script.until(() => [follower, other].some(({ simulated }) => simulated.member!.leadership.isReady));
  const revocation = { name: "eve", role: "root" };
  assert.equal(outcomeOf(script, beginCall(other, AuthService.methods.userRevokeRole, revocation)), "ok");
  cluster.network.heal();
  assert.equal(outcomeOf(script, call), ERRORS.permissionDenied);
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
  transfers.begin = (message, isServedFromWal) => {
    assert.equal(message.type, MessageType.Snap);
    script.scheduler.after(5 * HEARTBEAT_MS, () =>
      leader.simulated.dispatch(() => {
        assert.ok(raft.committedIndex > committedIndex);
        beginTransfer.call(transfers, message, isServedFromWal);
      }),
    );
  };
  follower.boot();
  script.pass(2 * ELECTION_MS);
  assert.equal(follower.simulated.member!.isPublished, true);
});
