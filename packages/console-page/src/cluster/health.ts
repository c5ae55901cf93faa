/**
 * What the members' reports say about the cluster. Nothing is called well that no member has
 * confirmed, and a member is called down only on the word of its peers, if any can be asked.
 */

import type { Metrics, stateOf } from "@etcd-ts/doctor";
import type { Member, StatusResponse } from "@etcd-ts/proto";

export type Report = ReturnType<typeof stateOf>;

/**
 * A member that responds has a Raft role, or is `leaderless` or `stalled`. Of the others, `waiting`
 * means that the first request is in flight, and `silent` that a response is overdue.
 */
export type Condition =
  | "leader"
  | "follower"
  | "learner"
  | "leaderless"
  | "stalled"
  | "waiting"
  | "silent"
  | "refused"
  | "unreachable"
  | "unstarted";

export interface MemberState extends Member {
  readonly endpoint: string;
  readonly condition: Condition;
  readonly report?: Report | undefined;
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

/** A proposal that was lost in an election stays pending until it times out, after 7 seconds. */
const STALL_MS = { behind: 3000, pending: 7500 };

/** A member whose disk hangs still responds, and still names a leader. */
export function conditionOf(
  report: Report,
  isBehind: boolean,
  previous: Pick<MemberState, "report" | "idleSinceMs">,
  nowMs: number,
): Pick<MemberState, "condition" | "idleSinceMs"> {
  if (!report.hasLeader) return { condition: "leaderless" };
  const role = report.isLeader ? "leader" : report.isLearner ? "learner" : "follower";
  if (!isBehind && report.metric("server_proposals_pending") === 0) return { condition: role };
  const hasApplied = report.appliedIndex !== previous.report?.appliedIndex;
  const idleSinceMs = hasApplied ? nowMs : (previous.idleSinceMs ?? nowMs);
  const isStalled = nowMs - idleSinceMs >= STALL_MS[isBehind ? "behind" : "pending"];
  return { condition: isStalled ? "stalled" : role, idleSinceMs };
}

/** With `isStale`, the reports are the last known ones. */
export function assess(members: readonly MemberState[], isStale: boolean) {
  const links = members.flatMap((a, i) => members.slice(i + 1).map((b) => linkBetween(a, b)));
  const responding = members.filter(({ report }) => report);
  const voters = members.filter(({ isLearner }) => !isLearner);
  const quorum = Math.floor(voters.length / 2) + 1;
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
  const isWorking = ({ report, condition }: MemberState) => report?.hasLeader && condition !== "stalled";
  /** The voters that confirm that they have a leader and make progress, beyond the quorum. */
  const spare = voters.filter(isWorking).length - quorum;
  const troubled = members.filter((member) => !isWorking(member) && member.condition !== "waiting");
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
