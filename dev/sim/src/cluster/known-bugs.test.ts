/**
 * Bugs that upstream had in clusters, by the numbers of its issues. Also rules of raft that
 * only a scripted test can check.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { collectGarbage } from "@etcd-ts/base";
import { ERRORS, type Status } from "@etcd-ts/proto";
import type { MemberEvent } from "@etcd-ts/server";
import type { ClusterBug } from "../planted-bugs.ts";
import { LoggedInClient, send } from "../workload/endpoint.ts";
import type { AuthOperation } from "../workload/history.ts";
import type { ClusterPlan } from "./cluster-plan.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

/**
 * A leader is paused until another member leads. It then gets a read before it learns of the new
 * leader.
 */
function readAfterPause(bug?: ClusterBug): readonly string[] {
  const script = new ScriptedCluster(1, { members: 3 }, bug);
  const { cluster } = script;
  const old = script.leader;
  script.until(script.invoke(old, { kind: "put", key: "k", value: "before" }));
  old.process.pause();
  const others = cluster.members.filter((member) => member !== old);
  for (const { id } of others) cluster.network.cut(id, old.id);
  const next = () => others.find(({ simulated }) => simulated.member!.isLeader);
  script.until(() => next() !== undefined);
  script.until(script.invoke(next()!, { kind: "put", key: "k", value: "after" }));
  const isRead = script.invoke(old, { kind: "get", key: "k", atRevision: 0 });
  old.process.resume();
  script.pass(50);
  cluster.network.heal();
  script.until(isRead);
  return script.end();
}

test("20418: a leader that stalled serves no stale read", () => {
  assert.deepEqual(readAfterPause(), []);
  const [fault] = readAfterPause("read-without-barrier");
  assert.match(fault ?? "", /a get invoked after revision \d+ was known responds at/);
});

const LAGGING: Partial<ClusterPlan> = {
  members: 3,
  settings: { snapshotCount: 40, snapshotCatchupEntries: 10 },
};
/** For so long a leader keeps the entries for a member that was active or has got a snapshot. */
const ABSENCE_MS = 31_000;

/** Cuts a follower off until the others no longer have the entries that it needs. */
function leaveBehind(script: ScriptedCluster, follower: ClusterMember): void {
  const { cluster, leader } = script;
  cluster.isolate(follower);
  script.pass(ABSENCE_MS);
  for (let i = 0; i < 80; i++) script.until(script.invoke(leader, { kind: "put", key: "k", value: `${i}` }));
}

/** Auth is enabled while a member is cut off. Then a user without any permissions writes. */
function enableAuthWithoutOne(bug?: ClusterBug): readonly string[] {
  const script = new ScriptedCluster(3, LAGGING, bug);
  const { cluster, leader } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  const changes: readonly AuthOperation[] = [
    { kind: "add-user", user: "root" },
    { kind: "grant-role", user: "root", role: "root" },
    { kind: "add-user", user: "ann" },
    { kind: "enable-auth" },
  ];
  cluster.isolate(follower);
  for (const change of changes) script.until(script.invoke(leader, change));
  leaveBehind(script, follower);
  cluster.network.heal();
  script.untilEqual();
  const ann = new LoggedInClient("ann", leader.simulated);
  ann.logIn(() => {});
  script.until(() => ann.isReady);
  const errors: (Status | undefined)[] = [];
  const put = { kind: "put", key: "k", value: "of ann" } as const;
  send(follower.simulated, put, (_, error) => errors.push(error), ann.origin);
  script.until(() => errors.length > 0);
  if (bug === undefined) assert.deepEqual(errors, [ERRORS.permissionDenied]);
  script.until(script.invoke(leader, { kind: "put", key: "k", value: "of root" }));
  return script.end();
}

test("14571: members agree on users and permissions, however they learned of them", () => {
  assert.deepEqual(enableAuthWithoutOne(), []);
  assert.match(enableAuthWithoutOne("auth-not-in-snapshot")[0] ?? "", /the HashKV of revision/);
});

test("a lagging follower does not deny a write that an acknowledged grant permits", () => {
  const script = new ScriptedCluster(3, { members: 3 });
  const { cluster, leader } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  const change = (operation: AuthOperation) => script.until(script.invoke(leader, operation));
  for (const user of ["root", "ann"]) change({ kind: "add-user", user });
  change({ kind: "grant-role", user: "root", role: "root" });
  change({ kind: "enable-auth" });
  const ann = new LoggedInClient("ann", leader.simulated);
  ann.logIn(() => {});
  script.until(() => ann.isReady);
  script.untilEqual();
  cluster.isolate(follower);
  change({ kind: "grant-role", user: "ann", role: "root" });
  const errors: (Status | undefined)[] = [];
  const put = { kind: "put", key: "k", value: "v" } as const;
  send(follower.simulated, put, (_, error) => errors.push(error), ann.origin);
  cluster.network.heal();
  script.until(() => errors.length > 0);
  assert.deepEqual(errors, [undefined]);
});

test("members that store different roles are recognized as different", () => {
  const script = new ScriptedCluster(5, { members: 3 }, "roles-forgotten");
  script.until(script.invoke(script.leader, { kind: "add-role", role: "reader" }));
  assert.match(script.end()[0] ?? "", /users and permissions differ/);
});

test("state replaced by the leader's snapshot does not stay in memory", async () => {
  const script = new ScriptedCluster(4, LAGGING);
  const { network, members } = script.cluster;
  const follower = members.find((member) => member !== script.leader)!;
  const state = () => follower.simulated.member!.state;
  const old = new WeakRef(state());
  const oldStore = new WeakRef(state().store);
  leaveBehind(script, follower);
  network.heal();
  script.untilEqual();
  script.pass(1000);
  // Both count as used until the end of this turn.
  await nextTurn();
  collectGarbage();
  assert.equal(old.deref(), undefined);
  assert.equal(oldStore.deref(), undefined);
});

test("18055: a follower handles a second snapshot while it installs the first", () => {
  const script = new ScriptedCluster(4, LAGGING);
  const { network, members } = script.cluster;
  const follower = members.find((member) => member !== script.leader)!;
  const loop = follower.simulated.loop!;
  const held: MemberEvent[] = [];
  const { step } = loop;
  loop.step = (event, nowMs) => {
    if (event.kind === "database-received") held.push(event);
    else step.call(loop, event, nowMs);
  };
  for (const snapshots of [1, 2]) {
    leaveBehind(script, follower);
    network.heal();
    script.until(() => held.length === snapshots);
  }
  loop.step = step;
  for (const event of held) follower.simulated.emit(event);
  assert.deepEqual(script.end(), []);
});

const ELECTION_MS = 1000;
const ROUNDS = 5;

/** The leader is gone, and two members start elections at the same moment, repeatedly. */
function splitVote(bug?: ClusterBug): readonly string[] {
  const settings = { heartbeatMs: 100, electionMs: ELECTION_MS, preVote: false };
  const script = new ScriptedCluster(2, { members: 5, settings }, bug);
  const { observer } = script;
  for (let round = 0; round < ROUNDS; round++) {
    const { leader } = script;
    leader.kill();
    script.pass(ELECTION_MS);
    const [one, other] = script.cluster.running;
    one!.campaign();
    other!.campaign();
    script.until(() => observer.faults.length > 0 || script.cluster.leader !== undefined);
    script.pass(100);
    if (observer.faults.length > 0) break;
    leader.boot();
    script.pass(ELECTION_MS);
  }
  return observer.faults;
}

test("at most one of two candidates becomes leader of a term", () => {
  assert.deepEqual(splitVote(), []);
  assert.match(splitVote("votes-twice")[0] ?? "", /term \d+ has two leaders/);
});

test("a restarted follower reports the term in its responses before it knows a leader", () => {
  const script = new ScriptedCluster(5, { members: 3 });
  const { cluster, leader } = script;
  const follower = cluster.members.find((member) => member !== leader)!;
  script.until(script.invoke(leader, { kind: "put", key: "k", value: "v" }));
  script.untilEqual();
  const { raftTerm } = follower.simulated.member!.store;
  assert.equal(raftTerm, leader.simulated.member!.status.term);
  follower.kill();
  cluster.isolate(follower);
  follower.boot();
  script.pass(100);
  assert.equal(follower.simulated.member!.store.raftTerm, raftTerm);
  cluster.network.heal();
  assert.deepEqual(script.end(), []);
});
