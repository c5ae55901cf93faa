/** How much time a lease has left after a change of leader, or after a failed transfer. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { ConfChangeType, Entry, EntryType, encodeConfChange } from "@etcd-ts/proto";
import { type Member, type RenewalResult, renewLease } from "@etcd-ts/server";
import { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

const LEASE = 7n;
const TTL_SECONDS = 60;
const USED_SECONDS = 20;
/** A new leader adds its election time-out to every lease, and the change takes a moment. */
const SLACK_SECONDS = 2;

/** Three members; a lease has used up a third of its time. */
function withUsedLease(leaseCheckpointIntervalMs: number | undefined): ScriptedCluster {
  const script = new ScriptedCluster(3, { members: 3, settings: { leaseCheckpointIntervalMs } });
  script.until(script.invoke(script.leader, { kind: "grant", id: LEASE, ttlSeconds: TTL_SECONDS }));
  script.pass(USED_SECONDS * 1000);
  return script;
}

function nextLeader(script: ScriptedCluster, last: ClusterMember): Member {
  const next = () =>
    script.cluster.running.find((one) => one !== last && one.simulated.member!.leadership.isReady);
  script.until(() => next() !== undefined);
  return next()!.simulated.member!;
}

function secondsLeft({ lessor, nowMs }: Member): number {
  return lessor.status(LEASE, nowMs)!.remainingSeconds;
}

function transferLeadership({ cluster }: ScriptedCluster, leader: ClusterMember): void {
  const target = cluster.running.find((one) => one !== leader)!;
  leader.simulated.dispatch((member) => member.moveLeader(target.id, () => {}));
}

test("a leadership transfer gives a lease its full TTL", () => {
  const script = withUsedLease(undefined);
  const { leader } = script;
  transferLeadership(script, leader);
  assert.ok(secondsLeft(nextLeader(script, leader)) >= TTL_SECONDS);
  assert.deepEqual(script.end(), []);
});

test("a failed transfer writes no checkpoint that would shorten a lease later", () => {
  const script = withUsedLease(undefined);
  const { leader, cluster } = script;
  const { committedIndex } = leader.simulated.member!.status;
  cluster.running.find((one) => one !== leader)!.process.pause();
  transferLeadership(script, leader);
  script.pass(3000);
  assert.equal(leader.simulated.member!.status.committedIndex, committedIndex);
});

test("a renewal during the leadership transfer counts at the next leader, or is rejected", () => {
  const script = withUsedLease(undefined);
  const { leader } = script;
  let outcome: RenewalResult | undefined;
  transferLeadership(script, leader);
  leader.simulated.dispatch((member) =>
    renewLease(member, LEASE, (ended) => {
      outcome = ended;
    }),
  );
  const next = nextLeader(script, leader);
  script.until(() => outcome !== undefined);
  const isRenewed = outcome!.error === undefined;
  assert.ok(!isRenewed || secondsLeft(next) >= TTL_SECONDS - SLACK_SECONDS, "a renewal is lost");
  assert.deepEqual(script.end(), []);
});

test("a lease's remaining TTL survives a failover with checkpoints, and is reset without", () => {
  for (const [intervalMs, expected] of [
    [5000, TTL_SECONDS - USED_SECONDS],
    [undefined, TTL_SECONDS],
  ] as const) {
    const script = withUsedLease(intervalMs);
    const { leader } = script;
    leader.kill();
    const left = secondsLeft(nextLeader(script, leader));
    const intervalSeconds = (intervalMs ?? 0) / 1000;
    assert.ok(left >= expected - SLACK_SECONDS, `${left} seconds are left`);
    assert.ok(left <= expected + intervalSeconds + SLACK_SECONDS, `${left} seconds are left`);
    leader.boot();
    assert.deepEqual(script.end(), []);
  }
});

test("a lease's TTL is not reset when raft ignores a membership change", () => {
  const script = withUsedLease(undefined);
  const { leader } = script;
  const change = { id: 1n, type: ConfChangeType.RemoveNode, nodeId: 1n, context: undefined };
  const data = encodeConfChange(change);
  // The second one comes before the first one is applied, so an empty entry takes its place.
  const entries = [1, 2].map(() => new Entry(EntryType.ConfChange, 0, 0, data));
  leader.simulated.dispatch(({ raft }) => raft.propose(entries));
  script.untilEqual();
  script.pass(100);
  const left = secondsLeft(leader.simulated.member!);
  assert.ok(Math.abs(left - (TTL_SECONDS - USED_SECONDS)) <= SLACK_SECONDS, `${left} seconds are left`);
  assert.deepEqual(script.end(), []);
});

test("a deposed leader does not forward a revocation that was queued behind others", () => {
  const settings = {
    appendBytesMax: 1,
    leaseCheckpointIntervalMs: undefined,
    heartbeatMs: 100,
    electionMs: 1000,
  };
  const script = new ScriptedCluster(3, { members: 3, settings });
  const { leader } = script;
  for (let i = 1n; i <= 40n; i++) script.invoke(leader, { kind: "grant", id: LEASE + i, ttlSeconds: 5 });
  script.until(script.invoke(leader, { kind: "grant", id: LEASE, ttlSeconds: 5 }));
  script.pass(4500);
  leader.process.syncDelayMs = 200;
  script.pass(1200);
  leader.process.syncDelayMs = 0;
  leader.process.pause();
  const next = nextLeader(script, leader);
  leader.process.resume();
  script.pass(2000);
  assert.equal(next.lessor.exists(LEASE), true);
  assert.deepEqual(script.end(), []);
});
