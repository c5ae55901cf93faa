/**
 * The rule for a member's health, for `doctor`, the console and `member replace`. A member works if
 * it has a leader, and either has nothing to apply or makes progress.
 */

import type { Metrics } from "./metrics.ts";
import { type MemberReport, type Observer, stateOf, takeSample } from "./sample.ts";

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

/** What the next judgment of a member needs from the last one. */
export interface Progress {
  readonly report?: MemberReport | undefined;
  /** Since when it has had work to do and has applied nothing. */
  readonly idleSinceMs?: number | undefined;
}

/** A member, and where it has responded. */
export interface Contact {
  /** In hexadecimal. */
  readonly id: string;
  readonly endpoint: string;
}

export interface SurveyResult extends Progress {
  readonly condition: Condition;
}

const SURVEY_PAUSE_MS = 250;
/** A proposal that was lost in an election stays pending until it times out, after 7 seconds. */
const STALL_MS = { behind: 3000, pending: 7500 };

/** A member whose disk hangs still responds, and still names a leader. */
export function conditionOf(
  report: MemberReport,
  isBehind: boolean,
  previous: Progress,
  nowMs: number,
): { readonly condition: Condition; readonly idleSinceMs?: number } {
  if (!report.hasLeader) return { condition: "leaderless" };
  const role = report.isLeader ? "leader" : report.isLearner ? "learner" : "follower";
  if (!isBehind && report.metric("server_proposals_pending") === 0) return { condition: role };
  const hasApplied = report.appliedIndex !== previous.report?.appliedIndex;
  const idleSinceMs = hasApplied ? nowMs : (previous.idleSinceMs ?? nowMs);
  const isStalled = nowMs - idleSinceMs >= STALL_MS[isBehind ? "behind" : "pending"];
  return { condition: isStalled ? "stalled" : role, idleSinceMs };
}

export function isWorking(condition: Condition): boolean {
  return condition === "leader" || condition === "follower" || condition === "learner";
}

/** Unlike the commit index, the leader's metrics also tell when a majority writes nothing. */
export function lacksEntries(leaderMetrics: Metrics | undefined, id: string): boolean {
  return (leaderMetrics?.get("etcd_server_follower_lag_entries", { To: id }) ?? 0) > 0;
}

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the condition of each member, by its ID. One sample cannot tell a busy member from a
 * stalled one. So a member that has work is sampled until it applies an entry or counts as stalled.
 */
export async function survey(
  observer: Observer,
  contacts: readonly Contact[],
): Promise<Map<string, SurveyResult>> {
  const results = new Map<string, SurveyResult>();
  const undecided = new Map<string, Progress>(contacts.map(({ id }) => [id, {}]));
  for (;;) {
    const reports = await Promise.all(contacts.map((contact) => reportOf(observer, contact)));
    const committedIndex = Math.max(...reports.map((report) => report?.committedIndex ?? 0));
    for (const [i, { id }] of contacts.entries()) {
      const previous = undecided.get(id);
      if (previous === undefined) continue;
      undecided.delete(id);
      const report = reports[i];
      if (report === undefined) {
        results.set(id, { condition: "unreachable" });
        continue;
      }
      const isBehind =
        report.appliedIndex < committedIndex || reports.some((other) => lacksEntries(other?.metrics, id));
      const { condition, idleSinceMs } = conditionOf(report, isBehind, previous, performance.now());
      const hasWork = idleSinceMs !== undefined;
      const hasApplied =
        previous.report !== undefined && report.appliedIndex !== previous.report.appliedIndex;
      if (isWorking(condition) && hasWork && !hasApplied) undecided.set(id, { report, idleSinceMs });
      else results.set(id, { condition, report });
    }
    if (undecided.size === 0) return results;
    await new Promise((resolve) => setTimeout(resolve, SURVEY_PAUSE_MS));
  }
}

/** Undefined if nobody responds, or another member does. */
async function reportOf(observer: Observer, { id, endpoint }: Contact): Promise<MemberReport | undefined> {
  const sample = await takeSample(observer, endpoint);
  return sample.id === id ? stateOf(sample) : undefined;
}
