/**
 * A short run about a restart, or one hint that the leader has ended, true or false. It aims at
 * what a run with all faults rarely reaches: a lease is renewed at the old leader for as long as
 * that one acknowledges it, and then abandoned. Other seeds select one of `availability-scenes.ts`.
 */

import { errorStack, SeededRandom } from "@etcd-ts/base";
import { checkLeases } from "../checkers/leases.ts";
import type { PlantedBug } from "../planted-bugs.ts";
import { renew } from "../workload/endpoint.ts";
import { AVAILABILITY_SCENES, ELECTION_MS, grant, HEARTBEAT_MS, type Scene } from "./availability-scenes.ts";
import { ScriptedCluster } from "./scripted-cluster.ts";
import { CALM } from "./simulated-network.ts";

export type FailoverKind = keyof typeof FAULTS | keyof typeof AVAILABILITY_SCENES;

export interface FailoverResult {
  readonly kind: FailoverKind;
  /** What the checkers found. */
  readonly faults: readonly string[];
}

const STEP_MS = 50;
/** The lease rule allows for this delay of a follower's response. */
const RESPONSE_DELAY_MS = ELECTION_MS / 2;
/** The old leader steps down within this time. */
const FAULT_MS = RESPONSE_DELAY_MS + 2 * ELECTION_MS + HEARTBEAT_MS;

/** Each is called in every step, with the time since the first. */
const FAULTS = {
  killed({ leader }: Scene, atMs: number) {
    if (atMs === 0) leader.kill();
  },
  rejected({ script, leader, followers }: Scene, atMs: number) {
    if (atMs === 0) script.cluster.reject(leader, followers);
  },
  "rejected by one"({ script, leader, followers }: Scene, atMs: number) {
    if (atMs === 0) script.cluster.reject(leader, followers.slice(0, 1));
  },
  /** The leader's own messages still arrive. */
  "false hints at one"({ script, leader, followers }: Scene) {
    script.cluster.refuse(leader, followers.slice(0, 1));
  },
  flapping({ script, random, leader, followers }: Scene) {
    const some = followers.filter(() => random.below(2) === 0);
    if (random.below(6) === 0) script.cluster.network.heal();
    else if (random.below(3) === 0) script.cluster.reject(leader, some);
  },
  "all restarted"({ script }: Scene, atMs: number) {
    if (atMs === 0) script.restart(script.cluster.members);
  },
  "followers restarted"({ script, followers }: Scene, atMs: number) {
    if (atMs === 0) script.restart(followers);
  },
  /** The followers' last responses reach the leader after the election of its successor. */
  "rejected with late responses"({ script: { cluster }, leader, followers }: Scene, atMs: number) {
    if (atMs === 0) for (const { id } of followers) cluster.network.clog(id, leader.id, RESPONSE_DELAY_MS);
    if (atMs === STEP_MS) cluster.reject(leader, followers);
  },
};
export const KINDS = Object.keys({ ...FAULTS, ...AVAILABILITY_SCENES }) as FailoverKind[];
const HARMLESS: typeof KINDS = ["rejected by one", "false hints at one", "followers restarted"];

export function runFailover(
  seed: number,
  bug?: PlantedBug,
  kind = KINDS[seed % KINDS.length]!,
): FailoverResult {
  const random = new SeededRandom(seed);
  const hasCheckpoints = kind === "paused" && random.below(2) === 0;
  const leaseCheckpointIntervalMs = hasCheckpoints ? 500 : undefined;
  const settings = {
    heartbeatMs: HEARTBEAT_MS,
    electionMs: ELECTION_MS,
    earlyElection: true,
    leaseCheckpointIntervalMs,
  };
  const conditions = { ...CALM, delayMsSpread: 1 + random.below(20) };
  try {
    const script = new ScriptedCluster(seed, { members: 3 + random.below(3), settings, conditions }, bug);
    const { leader } = script;
    const followers = script.cluster.members.filter((member) => member !== leader);
    const scene = { script, random, leader, followers, hasCheckpoints };
    const faults = isFault(kind) ? play(kind, scene) : AVAILABILITY_SCENES[kind](scene);
    // The checkers read the records of one member, which may have been cut off.
    const applied = () =>
      script.cluster.running.map(({ simulated }) => simulated.member!.status.appliedIndex);
    script.until(() => new Set(applied()).size === 1);
    return { kind, faults: [...faults, ...checkLeases(script.history, [], 0), ...script.verify()] };
  } catch (error) {
    return { kind, faults: [errorStack(error)] };
  }
}

function isFault(kind: FailoverKind): kind is keyof typeof FAULTS {
  return kind in FAULTS;
}

function play(kind: keyof typeof FAULTS, scene: Scene): readonly string[] {
  const { script, random, leader, followers } = scene;
  const { cluster, observer, scheduler } = script;
  const leases = [grant(scene, 1n), grant(scene, 2n)] as const;
  script.pass(random.below(ELECTION_MS));
  const { terms } = observer.leaders;
  const movesAtMs = STEP_MS * random.below(ELECTION_MS / STEP_MS);
  for (let atMs = 0; atMs < FAULT_MS; atMs += STEP_MS) {
    const follower = followers[random.below(followers.length)]!;
    if (atMs % (8 * STEP_MS) === 0) script.invoke(follower, { kind: "put", key: "k", value: `${atMs}` });
    if (leader.simulated.member?.leadership.isCertain)
      for (const lease of leases) renew(lease, leader.simulated, scheduler);
    // The holder of the second lease also reaches the new leader once.
    if (atMs === movesAtMs) renew(leases[1], follower.simulated, scheduler);
    FAULTS[kind](scene, atMs);
    script.pass(STEP_MS);
  }
  cluster.network.heal();
  script.until(() => {
    for (const lease of leases)
      if (followers.some(({ simulated }) => !simulated.member!.lessor.exists(lease.id)))
        lease.lostAtMs ??= scheduler.nowMs;
    return leases.every(({ lostAtMs }) => lostAtMs !== undefined);
  });
  const isDisrupted = HARMLESS.includes(kind) && observer.leaders.terms !== terms;
  return isDisrupted ? ["a harmless fault caused an election"] : [];
}
