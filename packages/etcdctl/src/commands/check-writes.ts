/**
 * `check writes`: shows where the time of writes goes in each member, and names the slowest step
 * and the slowest member. Only this server measures that, so upstream does not have the
 * command.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { formatDuration } from "@etcd-ts/base";
import {
  type Command,
  CommandError,
  command,
  EXIT_ERROR,
  outputWidth,
  tableText,
} from "@etcd-ts/command-line";
import { ClusterService, type Member } from "@etcd-ts/proto";
import type { Printable } from "../output/printable.ts";
import { type Metrics, metricsOf } from "../session/server-metrics.ts";
import { action, type Session } from "../session/session.ts";

const STEPS = ["queued", "fsync", "quorum", "applied", "answered"] as const;
const STEP = "etcd_server_write_step_duration_seconds";
const FOLLOWER = "etcd_server_follower";
const NO_METRICS: Metrics = new Map();

/** Times are averages in seconds. They are missing if there was nothing to measure. */
interface MemberWrites {
  readonly member: string;
  readonly steps: Readonly<Record<string, number | undefined>>;
  /** Until the leader's writes are on this member's disk. */
  readonly onDisk: number | undefined;
  /** The entries that the member lacks, and for how long. Missing on the leader. */
  readonly lag: { readonly entries: number; readonly seconds: number } | undefined;
  readonly leads: boolean;
}

export const writesCommand: Command = command({
  name: "writes",
  text: "Show where the time of writes goes, and which step and member are slowest",
  isOwn: true,
  flags: [
    {
      name: "interval",
      kind: "duration",
      initial: 3e9,
      shown: "3s",
      text: "how long to measure. 0s shows the averages since each member started",
    },
  ],
  run: action(async (session) => {
    const { members } = await session.unary(ClusterService.methods.memberList, { linearizable: false });
    const intervalMs = session.milliseconds("interval");
    const before = intervalMs > 0 ? await metricsOfAll(session, members) : [];
    await sleep(intervalMs);
    const after = await metricsOfAll(session, members);
    if (!after.some((metrics) => metrics.has(`${STEP}_count{step="fsync"}`)))
      throw new CommandError(EXIT_ERROR, "no member reports how long the steps of writes take");
    const changes = after.map((metrics, i) => new Change(before[i] ?? NO_METRICS, metrics));
    session.print(outputOf(members.map((member, i) => writesOf(member, changes[i]!, changes))));
  }),
});

/** A member that does not respond has no metrics. */
function metricsOfAll(session: Session, members: readonly Member[]): Promise<readonly Metrics[]> {
  return Promise.all(
    members.map(({ clientUrls: [url] }) =>
      url === undefined ? NO_METRICS : metricsOf(session, url).catch(() => NO_METRICS),
    ),
  );
}

/** A member's metrics at two times. */
class Change {
  readonly after: Metrics;
  private readonly before: Metrics;

  constructor(before: Metrics, after: Metrics) {
    this.before = before;
    this.after = after;
  }

  /** The average of what a histogram has observed in between. */
  average(name: string, labels: string): number | undefined {
    const grown = (part: string) => {
      const key = `${name}_${part}${labels}`;
      return (this.after.get(key) ?? 0) - (this.before.get(key) ?? 0);
    };
    return grown("count") > 0 ? grown("sum") / grown("count") : undefined;
  }
}

function writesOf({ id, name }: Member, own: Change, all: readonly Change[]): MemberWrites {
  const steps = Object.fromEntries(STEPS.map((step) => [step, own.average(STEP, `{step="${step}"}`)]));
  const to = `{To="${id.toString(16)}"}`;
  const leader = all.find(({ after }) => after.has(`${FOLLOWER}_lag_entries${to}`));
  const leads = own.after.get("etcd_server_is_leader") === 1;
  return {
    member: name || id.toString(16),
    leads,
    steps,
    onDisk: leads ? steps.fsync : leader?.average(`${FOLLOWER}_write_duration_seconds`, to),
    lag: leader && {
      entries: leader.after.get(`${FOLLOWER}_lag_entries${to}`)!,
      seconds: leader.after.get(`${FOLLOWER}_lag_seconds${to}`)!,
    },
  };
}

// ---- output -------------------------------------------------------------------------------------

function outputOf(all: readonly MemberWrites[]): Printable {
  const headers = ["MEMBER", ...STEPS.map((step) => step.toUpperCase()), "ON DISK", "BEHIND"];
  const rows = all.map(({ member, leads, steps, onDisk, lag }) => [
    member,
    ...STEPS.map((step) => duration(steps[step])),
    duration(onDisk),
    leads || lag === undefined ? (leads ? "leads" : "-") : `${lag.entries} entries, ${duration(lag.seconds)}`,
  ]);
  return {
    simple: () => [tableText(headers, rows, outputWidth()), ...verdict(all)],
    table: () => ({ headers, rows }),
    json: () => JSON.stringify(all),
  };
}

/** The lines that an operator looks for. A member that lags is slower than its last writes show. */
function verdict(all: readonly MemberWrites[]): readonly string[] {
  const steps = all.flatMap(({ member, steps }) =>
    STEPS.map((step) => ({ what: `${step} on ${member}`, seconds: steps[step] ?? 0 })),
  );
  const members = all.map(({ member, onDisk = 0, lag }) => ({
    what: member,
    seconds: Math.max(onDisk, lag?.seconds ?? 0),
  }));
  return [`slowest step: ${slowest(steps)}\n`, `slowest member: ${slowest(members)}\n`];
}

function slowest(candidates: readonly { readonly what: string; readonly seconds: number }[]): string {
  const [first] = candidates.toSorted((a, b) => b.seconds - a.seconds);
  return first === undefined || first.seconds === 0
    ? "there were no writes"
    : `${first.what}, ${duration(first.seconds)}`;
}

/** To hundredths of a millisecond, or of a second. */
function duration(seconds: number | undefined): string {
  if (seconds === undefined) return "-";
  const hundredth = seconds < 1 ? 1e4 : 1e7;
  return formatDuration(Math.round((seconds * 1e9) / hundredth) * hundredth);
}
