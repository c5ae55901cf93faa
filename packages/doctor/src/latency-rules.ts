/**
 * Rules about delays. A process that waits for a CPU also measures long syncs and long round trips,
 * so CPU starvation is established first, from outside, and invalidates the other measurements.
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

  "cpu-starvation": eachMember((member, { thresholds }) => {
    const { name, probes, recent, intervalMs } = member;
    if (probes.length === 0) return "/livez is not available";
    if (isObserverLate(member, thresholds)) return "the examining host is itself short of CPU";
    const cores = ((recent?.get("process_cpu_seconds_total") ?? 0) * 1000) / intervalMs;
    return (
      isStarved(member, thresholds) && {
        severity: "warning",
        title: `${name} is short of CPU`,
        evidence: `A quarter of the requests that need neither disk nor peers waited ${duration(cpuDelayMs(member)!)} or more.${recent ? ` The process used ${cores.toFixed(2)} cores.` : ""}`,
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
    const evidence = [
      ...slowOperations(member, "WAL syncs", FSYNC, thresholds.fsync),
      ...slowOperations(member, "database commits", COMMIT, thresholds.commit),
    ];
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
        return (
          Math.min(...means) > cluster.thresholds.network && {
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

function isStarved(member: LiveMember, thresholds: Thresholds): boolean {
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
