/**
 * Settings that are chosen from the seed before the run: the size of the cluster, the options of
 * its members, and the quality of its network.
 */

import type { Random } from "@etcd-ts/base";
import type { MemberSettings } from "@etcd-ts/server";
import { CLOCK_DRIFT_MAX } from "../checkers/leases.ts";
import type { NetworkConditions } from "./simulated-network.ts";

export interface ClusterPlan {
  readonly members: number;
  readonly clients: number;
  /** The number of users with restricted permissions. If 0, auth stays disabled. */
  readonly users: number;
  readonly conditions: NetworkConditions;
  readonly settings: Partial<MemberSettings>;
  /** How many bytes of current values are kept in memory. */
  readonly valueBytesMax: number;
  /** How fast or slow clocks can run at most, in thousandths. */
  readonly clockDrift: number;
  /** How far the clock of one member jumps ahead, once in the run. If 0, none does. */
  readonly clockJumpMs: number;
  /** Whether databases are damaged and repaired. It is not drawn, so that a seed keeps its run. */
  readonly damages?: boolean;
  /** The size of WAL segments, if it is not the simulator's usual one. */
  readonly segmentSizeBytes?: number;
}

const MEMBERS = [1, 2, 3, 3, 3, 3, 3, 4, 5, 5, 5, 7] as const;
const VALUE_BYTES_MAX = [Number.POSITIVE_INFINITY, 10_000, 2000, 0] as const;
/** A small limit splits the clients' small writes into batches, as happens to large ones. */
const APPEND_BYTES_MAX = [300, 4000, 1024 * 1024] as const;
const USERS = [0, 0, 1, 2] as const;
/** Longer than most election time-outs. */
const CLOCK_JUMPS_MS = [0, 0, 0, 1500] as const;
const CATCH_UP_MODES = ["off", "read", "retain", "retain"] as const;
const HEARTBEATS_MS = [50, 100, 100] as const;

export function drawPlan(random: Random): ClusterPlan {
  const heartbeatMs = oneOf(HEARTBEATS_MS, random);
  const preVote = random.below(4) > 0;
  const plan = {
    members: oneOf(MEMBERS, random),
    clients: 3 + random.below(4),
    users: oneOf(USERS, random),
    conditions: drawNetworkConditions(random),
    settings: {
      heartbeatMs,
      electionMs: heartbeatMs * 10,
      preVote,
      earlyElection: preVote && random.below(8) > 0,
      strictReconfigCheck: random.below(2) === 0,
      snapshotCount: 30 + random.below(300),
      // With a long log, a new member catches up from the entries instead of a snapshot.
      snapshotCatchupEntries: random.below(4) === 0 ? 100_000 : 10 + random.below(200),
      appendBytesMax: oneOf(APPEND_BYTES_MAX, random),
      applySliceKeys: 2 + random.below(30),
    },
    valueBytesMax: oneOf(VALUE_BYTES_MAX, random),
    clockDrift: random.below(CLOCK_DRIFT_MAX + 1),
    clockJumpMs: oneOf(CLOCK_JUMPS_MS, random),
  };
  // Another draw would change all later ones, and so the run of every seed.
  const catchUpMode = CATCH_UP_MODES[plan.settings.snapshotCount % CATCH_UP_MODES.length]!;
  return { ...plan, settings: { ...plan.settings, catchUpMode } };
}

export function drawNetworkConditions(random: Random): NetworkConditions {
  const isCalm = random.below(3) === 0;
  return {
    delayMsMin: random.below(3) + 0.1,
    delayMsSpread: 1 + random.below(isCalm ? 3 : 30),
    losses: isCalm ? 0 : random.below(60),
    duplicates: isCalm ? 0 : random.below(60),
    strays: isCalm ? 0 : random.below(60),
  };
}

export function describePlan({
  members,
  clients,
  users,
  conditions,
  settings,
  valueBytesMax,
}: ClusterPlan): string {
  const { delayMsSpread, losses, duplicates, strays } = conditions;
  const network = `delay ${delayMsSpread} ms, ${losses}/${duplicates}/${strays} ‰ lost/doubled/stray`;
  const { heartbeatMs, preVote, earlyElection, snapshotCount, catchUpMode } = settings;
  const options = `heartbeat ${heartbeatMs} ms, pre-vote ${preVote}, early election ${earlyElection}, snapshots every ${snapshotCount}, catch-up ${catchUpMode}`;
  return `${members} members, ${clients} clients, ${users} users, ${network}, ${options}, ${valueBytesMax} value bytes`;
}

export function oneOf<T>(choices: readonly T[], random: Random): T {
  return choices[random.below(choices.length)]!;
}
