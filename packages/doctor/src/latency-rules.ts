/**
 * Rules about delays. A process that waits for a CPU also measures long syncs and long round trips,
 * so CPU starvation is established first, from outside, and invalidates the other measurements. A
 * stall of the event loop looks the same from outside, but the member reports the CPU time that it
 * used. It prolongs commits and round trips, but not syncs, which another thread measures.
 */

import {
  duration,
  eachMember,
  type LiveMember,
  NO_METRICS,
  type Rule,
  type Thresholds,
} from "./cluster-view.ts";
import type { Metrics } from "./metrics.ts";

export const FSYNC = "etcd_disk_wal_fsync_duration_seconds";
export const ROUND_TRIP = "etcd_network_peer_round_trip_time_seconds";
const COMMIT = "etcd_disk_backend_commit_duration_seconds";
const DISTORTED = "CPU starvation distorts the measurement";
const MAY_BE_CPU = "it appears slow, but CPU starvation cannot be ruled out";
const STALLS_DISTORT = "stalls of the event loop distort the measurement";
const STALLS = "etcd_server_stalls_total";
const STALL_SECONDS = "etcd_server_stall_seconds_total";
const STALL_CPU_SECONDS = "etcd_server_stall_cpu_seconds_total";
/** The causes of stalls in which the event loop was working, by their label. */
const STALL_CAUSES = {
  request: "requests of its clients",
  "replicated-entry": "requests that other members received",
  background: "its background work",
  "garbage-collection": "garbage collection",
  unknown: "work that it could not attribute",
};
/** Earlier stalls count if they add up to this many times the threshold in each period. */
const EARLIER_STALLS_FACTOR = 20;
const EARLIER_STALLS_PERIOD_MS = 15 * 60_000;

export const LATENCY_RULES = {
  "writes-stalled": eachMember(({ name, before, now, intervalMs }) => {
    if (!now.metrics) return NO_METRICS;
    const isWaiting = [before, now].every(
      ({ hasLeader, metric }) => hasLeader && metric("server_proposals_pending") > 0,
    );
    return (
      isWaiting &&
      before.appliedIndex === now.appliedIndex && {
        severity: "critical",
        title: `Writes on ${name} make no progress`,
        evidence: `It has a leader and pending proposals, but has applied nothing for ${duration(intervalMs)}.`,
        consequence: "Its clients time out.",
        fix: ["# Look for a hung disk on this member and on the leader:", "iostat -x 1"],
      }
    );
  }),

  "member-lagging": eachMember(({ name, now, intervalMs }, { leader }) => {
    if (!leader) return "the leader was not examined";
    return (
      now.appliedIndex < leader.before.committedIndex && {
        severity: "warning",
        title: `${name} is more than ${duration(intervalMs)} behind`,
        evidence: `It has applied index ${now.appliedIndex}. The leader has committed ${leader.now.committedIndex}.`,
        consequence: "Its watches and serializable reads are stale, and its other requests are slow.",
        fix: [
          "# This is normal after a start. Otherwise check its disk and network, and the load:",
          "etcdctl top clients",
        ],
      }
    );
  }),

  "event-loop-stall": eachMember((member, { thresholds }) => {
    if (!member.now.metrics) return NO_METRICS;
    if (member.now.metrics.get(STALLS) === undefined) return "it does not report stalls";
    const metrics = significantStalls(member, thresholds);
    if (metrics === undefined) return false;
    const [, culprit] = Object.entries(STALL_CAUSES).reduce((a, b) =>
      stallTotal(metrics, STALL_CPU_SECONDS, [b[0]]) > stallTotal(metrics, STALL_CPU_SECONDS, [a[0]]) ? b : a,
    );
    const period = metrics === member.recent ? "during the measurement" : "since it started";
    const [took, cpu] = [STALL_SECONDS, STALL_CPU_SECONDS].map((name) =>
      duration(1000 * stallTotal(metrics, name)),
    );
    return {
      severity: "warning",
      title: `The event loop of ${member.name} stalls`,
      evidence: `Turns longer than a heartbeat interval ${period}: ${stallTotal(metrics, STALLS)}. They took ${took} and used ${cpu} of CPU time, mostly for ${culprit}.`,
      consequence: "All its requests and heartbeats wait meanwhile, which can cause elections.",
      fix: [
        "# A faster disk or network does not help. Its log names the method and the client, if known:",
        "journalctl -u etcd --grep='event loop stalled'",
      ],
    };
  }),

  "cpu-starvation": eachMember((member, { thresholds }) => {
    const { name, recent, intervalMs } = member;
    const pausesMs = notRunningMs(member);
    if (pausesMs === undefined) {
      const unknown = whyCpuIsUnknown(member, thresholds);
      if (unknown !== undefined) return unknown;
      if (isLate(member, thresholds) && stallsExplainDelay(member)) return STALLS_DISTORT;
    }
    const delay = () =>
      pausesMs === undefined
        ? `A quarter of the requests that need neither disk nor peers waited ${duration(cpuDelayMs(member)!)} or more.`
        : `Its event loop had work but did not run for ${duration(pausesMs)} of ${duration(intervalMs)}.`;
    const cores = ((recent?.get("process_cpu_seconds_total") ?? 0) * 1000) / intervalMs;
    return (
      isStarved(member, thresholds) && {
        severity: "warning",
        title: `${name} is short of CPU`,
        evidence: `${delay()}${recent ? ` The process used ${cores.toFixed(2)} cores.` : ""}`,
        consequence: "All its requests are slow, and late heartbeats cause elections.",
        fix:
          cores >= 0.9
            ? ["# It is busy. Find the source of the load:", "etcdctl top clients"]
            : [
                "# It is kept from running. Rule out swapping, and lift its CPU limit:",
                "systemctl set-property etcd CPUQuota= CPUWeight=1000",
              ],
      }
    );
  }),

  "slow-disk": eachMember((member, { thresholds }) => {
    if (!member.now.metrics) return NO_METRICS;
    if (isStarved(member, thresholds)) return DISTORTED;
    const syncs = slowOperations(member, "WAL syncs", FSYNC, thresholds.fsync);
    const commits = slowOperations(member, "database commits", COMMIT, thresholds.commit);
    const evidence = [...syncs, ...(significantStalls(member, thresholds) ? [] : commits)];
    if (evidence.length === 0 && commits.length > 0) return STALLS_DISTORT;
    const unknown = evidence.length > 0 && whyCpuIsUnknown(member, thresholds);
    if (unknown) return `${MAY_BE_CPU}: ${unknown}`;
    return (
      evidence.length > 0 && {
        severity: "warning",
        title: `The disk of ${member.name} is slow`,
        evidence: evidence.join(" "),
        consequence: "Writes that need this member wait for its disk, and can time out.",
        fix: [
          "# Move the data directory to a dedicated SSD. Until then, on its host:",
          "systemctl set-property etcd IOWeight=1000",
        ],
      }
    );
  }),

  "slow-network": (cluster) =>
    cluster.members.flatMap((a, i) =>
      cluster.members.slice(i + 1).map((b) => {
        const pair = `${a.name} and ${b.name}`;
        const ends = [a, b].flatMap(({ id }) => cluster.find(id) ?? []);
        if (cluster.isDown(a) || cluster.isDown(b)) return false;
        if (ends.some((end) => isStarved(end, cluster.thresholds))) return `${pair}: ${DISTORTED}`;
        const means = ends.flatMap(
          (end) => meanMs(end, ROUND_TRIP, { To: end.id === a.id ? b.id : a.id }) ?? [],
        );
        if (means.length === 0) return `${pair}: no round trip has been measured`;
        // Members probe each other rarely. One late probe must not count, so both ends must agree.
        const isSlow = Math.min(...means) > cluster.thresholds.network;
        if (isSlow && ends.some((end) => significantStalls(end, cluster.thresholds)))
          return `${pair}: ${STALLS_DISTORT}`;
        const [unknown] = ends.flatMap((end) => whyCpuIsUnknown(end, cluster.thresholds) ?? []);
        if (isSlow && unknown) return `${pair}: ${MAY_BE_CPU}: ${unknown}`;
        return (
          isSlow && {
            severity: "warning",
            title: `The network between ${pair} is slow`,
            evidence: `A round trip, which involves no disk, takes ${duration(Math.min(...means))}.`,
            consequence: "Writes and linearizable reads that use this link take at least as long.",
            fix: [
              "# Look for congestion and packet loss. If distance is the cause, use on all members:",
              `etcd ${timeoutFlags(Math.max(...means))}`,
            ],
          }
        );
      }),
    ),

  "slow-watchers": eachMember(({ name, before, now, intervalMs }) => {
    if (!now.metrics) return NO_METRICS;
    const [earlier, count] = [before, now].map(({ metric }) => metric("debugging_mvcc_slow_watcher_total"));
    return (
      earlier! > 0 &&
      count! > 0 && {
        severity: "warning",
        title: `Watchers on ${name} do not keep up`,
        evidence: `Watchers that are behind: ${count} now, and ${earlier} ${duration(intervalMs)} ago.`,
        consequence: "Their clients act on stale data, and a compaction can cancel their watches.",
        fix: ["etcdctl top clients --sort=slow"],
      }
    );
  }),
} satisfies Record<string, Rule>;

/** The upper quartile of the response times, less the fastest, which stands for the network. */
export function cpuDelayMs({ probes }: LiveMember): number | undefined {
  const times = probes.map(({ sentMs, receivedMs }) => receivedMs - sentMs);
  return times.length === 0 ? undefined : upperQuartile(times) - Math.min(...times);
}

/** The mean between the samples or, if nothing happened then, since the member started. */
export function meanMs(
  { recent, now }: LiveMember,
  ...series: Parameters<Metrics["mean"]>
): number | undefined {
  const seconds = recent?.mean(...series) ?? now.metrics?.mean(...series);
  return seconds === undefined ? undefined : seconds * 1000;
}

/** The metrics of the period in which the event loop stalled, if it did. */
function significantStalls({ recent, now }: LiveMember, { cpu }: Thresholds): Metrics | undefined {
  if (recent && 1000 * stallTotal(recent, STALL_CPU_SECONDS) > cpu) return recent;
  const limitMs = EARLIER_STALLS_FACTOR * cpu * Math.max(1, now.uptimeMs / EARLIER_STALLS_PERIOD_MS);
  return now.metrics && 1000 * stallTotal(now.metrics, STALL_CPU_SECONDS) > limitMs ? now.metrics : undefined;
}

function stallTotal(metrics: Metrics, name: string, causes = Object.keys(STALL_CAUSES)): number {
  return causes.reduce((sum, cause) => sum + (metrics.get(name, { cause }) ?? 0), 0);
}

/** Whether stalls filled enough of the interval to delay the probes, and had the CPU meanwhile. */
function stallsExplainDelay({ recent, intervalMs }: LiveMember): boolean {
  if (recent === undefined) return false;
  const seconds = stallTotal(recent, STALL_CPU_SECONDS);
  return 1000 * seconds >= intervalMs / 10 && seconds >= (recent.get(STALL_SECONDS) ?? 0) / 2;
}

function isStarved(member: LiveMember, thresholds: Thresholds): boolean {
  return notRunningMs(member) !== undefined || (isLate(member, thresholds) && !stallsExplainDelay(member));
}

/**
 * How long the member's stalls lacked a CPU, if that happened repeatedly and for a tenth of the
 * interval.
 */
function notRunningMs({ recent, intervalMs }: LiveMember): number | undefined {
  if (recent === undefined) return undefined;
  const total = (name: string) => stallTotal(recent, name, ["not-running"]);
  const ms = 1000 * (total(STALL_SECONDS) - total(STALL_CPU_SECONDS));
  return total(STALLS) >= 2 && ms >= intervalMs / 10 ? ms : undefined;
}

/** Undefined if the probes show whether the member is short of CPU. */
function whyCpuIsUnknown(member: LiveMember, thresholds: Thresholds): string | undefined {
  if (member.probes.length === 0) return "/livez is not available";
  return isObserverLate(member, thresholds) ? "the examining host is itself short of CPU" : undefined;
}

function isLate(member: LiveMember, thresholds: Thresholds): boolean {
  return (cpuDelayMs(member) ?? 0) > thresholds.cpu && !isObserverLate(member, thresholds);
}

function isObserverLate({ probes }: LiveMember, { cpu }: Thresholds): boolean {
  return upperQuartile(probes.map(({ lateMs }) => lateMs)) > cpu / 2;
}

function upperQuartile(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length * 0.75)]!;
}

/** The 99th percentile exceeds the limit, or the median a fifth of it. One outlier never counts. */
function slowOperations(
  { recent, now }: LiveMember,
  what: string,
  histogram: string,
  limitMs: number,
): string[] {
  const isRecent = (recent?.get(`${histogram}_count`) ?? 0) >= 2;
  const metrics = isRecent ? recent! : now.metrics!;
  const count = metrics.get(`${histogram}_count`) ?? 0;
  for (const [ms, countMin] of [
    [limitMs, Math.max(isRecent ? 2 : 10, count / 100)],
    [limitMs / 5, Math.max(10, count / 2)],
  ] as const) {
    const slow = metrics.countAbove(histogram, ms / 1000);
    const period = isRecent ? "during the measurement" : "since it started";
    if (slow >= countMin) return [`${slow} of ${count} ${what} ${period} took over ${duration(ms)}.`];
  }
  return [];
}

function timeoutFlags(roundTripMs: number): string {
  const heartbeatMs = Math.min(Math.ceil(roundTripMs / 100) * 100, 5000);
  return `--heartbeat-interval=${heartbeatMs} --election-timeout=${10 * heartbeatMs}`;
}
