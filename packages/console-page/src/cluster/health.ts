/**
 * What the members' reports say about the cluster. Nothing is called healthy unless a member has
 * confirmed it. If a member's peers can be asked, it is called down only when they agree.
 */

import { type Condition, isWorking, type MemberReport, type Metrics, quorumOf } from "@etcd-ts/ops";
import type { Member, StatusResponse } from "@etcd-ts/proto";

export interface MemberState extends Member {
  readonly endpoint: string;
  readonly condition: Condition;
  readonly report?: MemberReport | undefined;
  readonly status?: StatusResponse | undefined;
  readonly metrics?: Metrics | undefined;
  readonly scrapedMs: number;
  readonly isUpstream?: boolean | undefined;
  /** Entries that were committed before the member was asked, and that it had not applied. */
  readonly entriesBehind: number;
  /** Since when it has had work to do and has applied nothing. */
  readonly idleSinceMs?: number | undefined;
  /** Why it is unreachable. */
  readonly error?: string | undefined;
}

export interface Link {
  readonly ends: readonly [MemberState, MemberState];
  readonly state: "connected" | "broken" | "unknown";
}

export type Health = ReturnType<typeof assess>;

/** With `isStale`, the reports are the last known ones. */
export function assess(members: readonly MemberState[], isStale: boolean) {
  const links = members.flatMap((a, i) => members.slice(i + 1).map((b) => linkBetween(a, b)));
  const responding = members.filter(({ report }) => report);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const quorum = quorumOf(voters.length);
  const term = Math.max(0, ...members.map(({ status }) => status?.raftTerm ?? 0));
  // A deposed leader may not know of the newer term yet.
  const current = responding.filter(({ status }) => (status?.raftTerm ?? term) === term);
  const isDown = ({ id, report, condition }: MemberState) => {
    if (report || condition === "waiting") return false;
    const states = links.filter(({ ends }) => ends.some((end) => end.id === id)).map(({ state }) => state);
    return !states.includes("connected") && (states.includes("broken") || condition === "refused");
  };
  const leader =
    current.find(({ report }) => report!.isLeader) ??
    members.find((it) => !it.report && !isDown(it) && current.some(({ status }) => status?.leader === it.id));
  const isWaiting = members.some(({ condition }) => condition === "waiting");
  /** The voters that confirm that they have a leader and make progress, beyond the quorum. */
  const spare = voters.filter(({ condition }) => isWorking(condition)).length - quorum;
  const troubled = members.filter(({ condition }) => !isWorking(condition) && condition !== "waiting");
  const newest = responding.map(({ report }) => report!).sort((a, b) => b.appliedIndex - a.appliedIndex)[0];

  function kind() {
    if (isStale || (responding.length === 0 && !isWaiting)) return "unknown";
    if (voters.filter((voter) => !isDown(voter)).length < quorum) return "no-quorum";
    if (leader === undefined && current.some(({ status, report }) => status || !report!.hasLeader)) {
      const candidates = voters.filter(({ report, condition }) => report || condition === "waiting");
      return candidates.length < quorum ? "no-quorum" : "no-leader";
    }
    if (newest?.alarms.length) return "alarm";
    if (isWaiting && (troubled.length === 0 || spare < 0)) return "checking";
    if (spare < 0) return voters.some(({ condition }) => condition === "stalled") ? "stalled" : "unconfirmed";
    return troubled.length > 0 || links.some(({ state }) => state === "broken") ? "degraded" : "healthy";
  }
  return { kind: kind(), leader, term, newest, links, responding, voters, quorum, spare, troubled } as const;
}

function linkBetween(a: MemberState, b: MemberState): Link {
  // Upstream has no series for a peer that was never connected.
  const sees = ({ metrics }: MemberState, { id }: MemberState) =>
    metrics && (metrics.get("etcd_network_active_peers", { Remote: id.toString(16) }) ?? 0) > 0;
  const reports = [sees(a, b), sees(b, a)];
  return {
    ends: [a, b],
    state: reports.includes(false) ? "broken" : reports.includes(true) ? "connected" : "unknown",
  };
}
