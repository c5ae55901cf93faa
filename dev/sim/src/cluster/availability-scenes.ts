/**
 * Short runs in which the leader stays alive. Each checks that a brief fault costs no more than it
 * must: no lease that is being renewed, no election timeout, and no long life of an abandoned lease.
 */

import type { Random } from "@etcd-ts/base";
import { renew } from "../workload/endpoint.ts";
import type { LeaseHistory } from "../workload/history.ts";
import type { ScriptedCluster } from "./scripted-cluster.ts";
import type { ClusterMember } from "./simulated-cluster.ts";

export interface Scene {
  readonly script: ScriptedCluster;
  readonly random: Random;
  readonly leader: ClusterMember;
  readonly followers: readonly ClusterMember[];
  readonly hasCheckpoints: boolean;
}

export const HEARTBEAT_MS = 100;
export const ELECTION_MS = 1000;
export const TTL_SECONDS = 2;
const TTL_MS = TTL_SECONDS * 1000;
/** An election or a revocation takes at most this long. */
const SLACK_MS = 300;
const PUT = { kind: "put", key: "k", value: "v" } as const;

/** Each returns the rules that were violated. */
export const AVAILABILITY_SCENES = {
  /** The deadline falls into the pause, and the renewal arrives before it, at any member. */
  paused(scene: Scene): string[] {
    const { script, random, leader, followers } = scene;
    const lease = grant(scene, 1n);
    script.pass(lease.renewedAtMs[0]! + TTL_MS - SLACK_MS - script.scheduler.nowMs);
    const resumeApply = random.below(2) === 0 ? suspendApply(scene) : undefined;
    leader.process.pause();
    script.pass(random.below(SLACK_MS / 2));
    const via = random.below(2) === 0 ? leader : followers[0]!;
    renew(lease, via.simulated, script.scheduler);
    script.pass(450 + random.below(200));
    leader.process.resume();
    script.pass(1.5 * ELECTION_MS);
    const isRenewed = () => lease.renewedAtMs.length > 1;
    // Only the clearing of a checkpoint has to wait for the entries before it.
    const isLate = !isRenewed() && !scene.hasCheckpoints;
    resumeApply?.();
    script.until(() => isRenewed() || lease.lostAtMs !== undefined);
    if (!isRenewed()) return ["a renewal that arrived in time lost to the expiry"];
    return isLate ? ["a renewal waited for unapplied entries"] : [];
  },

  "paused repeatedly"(scene: Scene): string[] {
    const { script, random, leader } = scene;
    const lease = grant(scene, 1n);
    return checkEnd(scene, lease, TTL_MS + 2 * ELECTION_MS, () => {
      leader.process.pause();
      script.pass(400);
      leader.process.resume();
      script.pass(200 + random.below(200));
    });
  },

  /** The leader runs for less than a round trip between its pauses. */
  stuttering(scene: Scene): string[] {
    const { script, leader } = scene;
    const { network } = script.cluster;
    const [abandoned, renewed] = [grant(scene, 1n), grant(scene, 2n)];
    const { conditions } = network;
    network.conditions = { ...conditions, delayMsMin: 40 };
    const faults = checkEnd(scene, abandoned, TTL_MS + 2 * ELECTION_MS, () => {
      leader.process.pause();
      script.pass(400);
      renew(renewed, leader.simulated, script.scheduler);
      leader.process.resume();
      script.pass(50);
    });
    network.conditions = conditions;
    return renewed.renewedAtMs.length > 3 ? faults : [...faults, "a stuttering leader renews no lease"];
  },

  /** The leases end when upstream's would. */
  transferred(scene: Scene): string[] {
    const { script, leader, followers } = scene;
    const [abandoned, renewed] = [grant(scene, 1n), grant(scene, 2n)];
    const target = followers[0]!;
    leader.simulated.dispatch((member) => member.moveLeader(target.id, () => {}));
    script.until(() => target.simulated.member!.leadership.isCertain);
    renew(renewed, target.simulated, script.scheduler);
    const startMs = script.scheduler.nowMs;
    return [
      ...checkEnd(scene, renewed, TTL_MS + SLACK_MS),
      ...checkEnd(scene, abandoned, startMs + ELECTION_MS + TTL_MS + SLACK_MS - script.scheduler.nowMs),
    ];
  },

  /**
   * Only one election may restart the lease, although it outlives ten election timeouts. The first
   * hint need not cause it.
   */
  "rejected repeatedly"(scene: Scene): string[] {
    const { script, random } = scene;
    const { cluster, scheduler, observer } = script;
    const lease = grant(scene, 1n, 12);
    const { terms } = observer.leaders;
    const rejectLeader = () => {
      const { leader } = script;
      cluster.reject(
        leader,
        cluster.members.filter((member) => member !== leader),
      );
      script.pass(200 + random.below(200));
      cluster.network.heal();
      script.pass(2 * ELECTION_MS);
    };
    const deadlineMs = scheduler.nowMs + lease.ttlSeconds * 1000;
    let restartMs = scheduler.nowMs;
    while (observer.leaders.terms === terms && scheduler.nowMs < deadlineMs) {
      restartMs = scheduler.nowMs;
      rejectLeader();
    }
    return checkEnd(scene, lease, restartMs + (lease.ttlSeconds + 3) * 1000 - scheduler.nowMs, rejectLeader);
  },

  /** The members are far apart, so the leader can return between a pre-vote and its vote. */
  "rejected briefly"({ script, random, leader, followers }: Scene): string[] {
    const { cluster, scheduler } = script;
    const delayMs = 5 + random.below(45);
    cluster.network.conditions = { ...cluster.network.conditions, delayMsMin: delayMs };
    script.pass(2 * HEARTBEAT_MS + random.below(HEARTBEAT_MS));
    cluster.isolate(leader);
    // A stream ends after its last message.
    script.pass(Math.max(...followers.map(({ id }) => cluster.network.drainMs(leader.id, id))));
    cluster.refuse(leader, followers);
    cluster.after(random.below(3 * delayMs), () => cluster.network.heal());
    const rafts = cluster.members.map(({ simulated }) => simulated.member!.raft);
    let ledAtMs = scheduler.nowMs;
    let isSplit = false;
    for (let step = 0; step < 150; step++) {
      if (step % 2 === 0 && step < 30) script.invoke(leader, PUT);
      script.pass(10);
      const term = Math.max(...rafts.map((raft) => raft.term));
      const current = rafts.filter((raft) => raft.term === term);
      if (current.some((raft) => raft.isLeader)) ledAtMs = scheduler.nowMs;
      isSplit ||= current.filter((raft) => raft.status().softState.state === "StateCandidate").length > 1;
      if (scheduler.nowMs - ledAtMs > 0.8 * ELECTION_MS && !(isSplit && rafts.length > 3))
        return ["a brief fault left the election to the timers"];
    }
    return [];
  },
};

export function grant({ script, leader }: Scene, id: bigint, ttlSeconds = TTL_SECONDS): LeaseHistory {
  const lease = script.history.lease(id, ttlSeconds, [script.scheduler.nowMs]);
  script.until(script.invoke(leader, { kind: "grant", id, ttlSeconds }));
  script.untilEqual();
  return lease;
}

/** Gives the leader a committed entry that it does not apply until the result is called. */
function suspendApply({ script, leader }: Scene): () => void {
  const { state } = leader.simulated.member!;
  const { apply } = state;
  state.apply = () => "idle";
  script.invoke(leader, PUT);
  script.pass(HEARTBEAT_MS);
  return () => {
    state.apply = apply;
  };
}

/** Repeats `pass`, which lets time pass, and requires the lease to end within `timeMs`. */
function checkEnd(
  { script }: Scene,
  lease: LeaseHistory,
  timeMs: number,
  pass = () => script.pass(10),
): string[] {
  const { scheduler, cluster } = script;
  const endMs = scheduler.nowMs + timeMs;
  while (cluster.running.every(({ simulated }) => simulated.member!.lessor.exists(lease.id))) {
    if (scheduler.nowMs > endMs) return [`lease ${lease.id} has outlived its time`];
    pass();
  }
  lease.lostAtMs ??= scheduler.nowMs;
  return [];
}
