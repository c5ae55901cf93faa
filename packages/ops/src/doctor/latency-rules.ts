/**
 * Rules about delays. A process that waits for a CPU also measures long syncs and long round trips,
 * so CPU starvation is established first, from outside, and invalidates the other measurements. A
 * stall of the event loop looks the same from outside, but the member reports the CPU time that it
 * used. It prolongs commits and round trips, but not syncs, which another thread measures.
 */

import type { Metrics } from "../members/metrics.ts";
import { about, sentences, type Text, t } from "../text.ts";
import {
  duration,
  eachMember,
  type LiveMember,
  NO_LEADER,
  NO_METRICS,
  type Rule,
  type Thresholds,
} from "./cluster-view.ts";

export const FSYNC = "etcd_disk_wal_fsync_duration_seconds";
export const ROUND_TRIP = "etcd_network_peer_round_trip_time_seconds";
const COMMIT = "etcd_disk_backend_commit_duration_seconds";
const DISTORTED = t("CPU starvation distorts the measurement", "CPU 不足导致测量失真");
const MAY_BE_CPU = t(
  "it appears slow, but CPU starvation cannot be ruled out",
  "看起来很慢，但无法排除 CPU 不足的可能",
);
const STALLS_DISTORT = t("stalls of the event loop distort the measurement", "事件循环卡顿导致测量失真");
const RECENTLY = t("during the measurement", "测量期间");
const SINCE_START = t("since it started", "自启动以来");
const STALLS = "etcd_server_stalls_total";
const STALL_SECONDS = "etcd_server_stall_seconds_total";
const STALL_CPU_SECONDS = "etcd_server_stall_cpu_seconds_total";
/** The causes of stalls in which the event loop was working, by their label. */
const STALL_CAUSES = {
  request: t("requests of its clients", "处理客户端的请求"),
  "replicated-entry": t("requests that other members received", "处理其他成员收到的请求"),
  background: t("its background work", "后台任务"),
  "garbage-collection": t("garbage collection", "垃圾回收"),
  unknown: t("work that it could not attribute", "来源不明的任务"),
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
        title: t(`Writes on ${name} make no progress`, `${name} 上的写入停滞`),
        evidence: t(
          `It has a leader and pending proposals, but has applied nothing for ${duration(intervalMs)}.`,
          `它有领导者，也有待处理的提案，但在 ${duration(intervalMs)} 内没有应用任何条目。`,
        ),
        consequence: t("Its clients time out.", "它的客户端会超时。"),
        fix: [
          t("Look for a hung disk on this member and on the leader:", "检查该成员和领导者的磁盘是否卡住："),
          "iostat -x 1",
        ],
      }
    );
  }),

  "member-lagging": eachMember(({ name, now, intervalMs }, { leader }) => {
    if (!leader) return NO_LEADER;
    return (
      now.appliedIndex < leader.before.committedIndex && {
        severity: "warning",
        title: t(
          `${name} is more than ${duration(intervalMs)} behind`,
          `${name} 落后超过 ${duration(intervalMs)}`,
        ),
        evidence: t(
          `It has applied index ${now.appliedIndex}. The leader has committed ${leader.now.committedIndex}.`,
          `它只应用到索引 ${now.appliedIndex}，而领导者已提交到 ${leader.now.committedIndex}。`,
        ),
        consequence: t(
          "Its watches and serializable reads are stale, and its other requests are slow.",
          "它的监听和串行读会返回过时的数据，其他请求也会变慢。",
        ),
        fix: [
          t(
            "This is normal after a start. Otherwise check its disk and network, and the load:",
            "刚启动时这是正常现象。否则请检查它的磁盘、网络和负载：",
          ),
          "etcdctl top clients",
        ],
      }
    );
  }),

  "event-loop-stall": eachMember((member, { thresholds }) => {
    if (!member.now.metrics) return NO_METRICS;
    if (member.now.metrics.get(STALLS) === undefined) return t("it does not report stalls", "它不报告卡顿");
    const metrics = significantStalls(member, thresholds);
    if (metrics === undefined) return false;
    const [, culprit] = Object.entries(STALL_CAUSES).reduce((a, b) =>
      stallTotal(metrics, STALL_CPU_SECONDS, [b[0]]) > stallTotal(metrics, STALL_CPU_SECONDS, [a[0]]) ? b : a,
    );
    const period = metrics === member.recent ? RECENTLY : SINCE_START;
    const count = stallTotal(metrics, STALLS);
    const [took, cpu] = [STALL_SECONDS, STALL_CPU_SECONDS].map((name) =>
      duration(1000 * stallTotal(metrics, name)),
    );
    return {
      severity: "warning",
      title: t(`The event loop of ${member.name} stalls`, `${member.name} 的事件循环出现卡顿`),
      evidence: t(
        `Turns longer than a heartbeat interval ${period.en}: ${count}. They took ${took} and used ${cpu} of CPU time, mostly for ${culprit.en}.`,
        `${period.zh}，有 ${count} 轮循环超过了心跳间隔，共耗时 ${took}，占用 CPU 时间 ${cpu}，主要用于${culprit.zh}。`,
      ),
      consequence: t(
        "All its requests and heartbeats wait meanwhile, which can cause elections.",
        "卡顿期间，它的所有请求和心跳都要等待，可能引发选举。",
      ),
      fix: [
        t(
          "A faster disk or network does not help. Its log names the method and the client, if known:",
          "换更快的磁盘或网络没有帮助。如果能确定是哪个方法和客户端，日志中会有记录：",
        ),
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
        ? t(
            `A quarter of the requests that need neither disk nor peers waited ${duration(cpuDelayMs(member)!)} or more.`,
            `在不涉及磁盘和其他成员的请求中，有四分之一至少等待了 ${duration(cpuDelayMs(member)!)}。`,
          )
        : t(
            `Its event loop had work but did not run for ${duration(pausesMs)} of ${duration(intervalMs)}.`,
            `在 ${duration(intervalMs)} 内，它的事件循环有 ${duration(pausesMs)} 有任务却得不到运行。`,
          );
    const cores = ((recent?.get("process_cpu_seconds_total") ?? 0) * 1000) / intervalMs;
    const usage = t(`The process used ${cores.toFixed(2)} cores.`, `进程使用了 ${cores.toFixed(2)} 个核心。`);
    return (
      isStarved(member, thresholds) && {
        severity: "warning",
        title: t(`${name} is short of CPU`, `${name} 的 CPU 不足`),
        evidence: recent ? sentences(delay(), usage) : delay(),
        consequence: t(
          "All its requests are slow, and late heartbeats cause elections.",
          "它的所有请求都会变慢，心跳延迟还会引发选举。",
        ),
        fix:
          cores >= 0.9
            ? [
                t("It is busy. Find the source of the load:", "它很繁忙。找出负载的来源："),
                "etcdctl top clients",
              ]
            : [
                t(
                  "It is kept from running. Rule out swapping, and lift its CPU limit:",
                  "它得不到调度。先确认没有发生内存交换（swap），再取消它的 CPU 限制：",
                ),
                "systemctl set-property etcd CPUQuota= CPUWeight=1000",
              ],
      }
    );
  }),

  "slow-disk": eachMember((member, { thresholds }) => {
    if (!member.now.metrics) return NO_METRICS;
    if (isStarved(member, thresholds)) return DISTORTED;
    const syncs = slowOperations(member, t("WAL syncs", "WAL 刷盘"), FSYNC, thresholds.fsync);
    const commits = slowOperations(member, t("database commits", "数据库提交"), COMMIT, thresholds.commit);
    const evidence = [...syncs, ...(significantStalls(member, thresholds) ? [] : commits)];
    if (evidence.length === 0 && commits.length > 0) return STALLS_DISTORT;
    const unknown = evidence.length > 0 && whyCpuIsUnknown(member, thresholds);
    if (unknown) return about(MAY_BE_CPU, unknown);
    return (
      evidence.length > 0 && {
        severity: "warning",
        title: t(`The disk of ${member.name} is slow`, `${member.name} 的磁盘很慢`),
        evidence: sentences(...evidence),
        consequence: t(
          "Writes that need this member wait for its disk, and can time out.",
          "需要该成员参与的写入都要等待它的磁盘，可能会超时。",
        ),
        fix: [
          t(
            "Move the data directory to a dedicated SSD. Until then, on its host:",
            "将数据目录迁移到专用的 SSD。在此之前，可在它的主机上运行：",
          ),
          "systemctl set-property etcd IOWeight=1000",
        ],
      }
    );
  }),

  "slow-network": (cluster) =>
    cluster.members.flatMap((a, i) =>
      cluster.members.slice(i + 1).map((b) => {
        const pair = t(`${a.name} and ${b.name}`, `${a.name} 与 ${b.name}`);
        const ends = [a, b].flatMap(({ id }) => cluster.find(id) ?? []);
        if (cluster.isDown(a) || cluster.isDown(b)) return false;
        if (ends.some((end) => isStarved(end, cluster.thresholds))) return about(pair, DISTORTED);
        const means = ends.flatMap(
          (end) => meanMs(end, ROUND_TRIP, { To: end.id === a.id ? b.id : a.id }) ?? [],
        );
        if (means.length === 0) return about(pair, t("no round trip has been measured", "尚未测得往返时间"));
        // Members probe each other rarely. One late probe must not count, so both ends must agree.
        const isSlow = Math.min(...means) > cluster.thresholds.network;
        if (isSlow && ends.some((end) => significantStalls(end, cluster.thresholds)))
          return about(pair, STALLS_DISTORT);
        const [unknown] = ends.flatMap((end) => whyCpuIsUnknown(end, cluster.thresholds) ?? []);
        if (isSlow && unknown) return about(pair, about(MAY_BE_CPU, unknown));
        return (
          isSlow && {
            severity: "warning",
            title: t(`The network between ${pair.en} is slow`, `${pair.zh} 之间的网络很慢`),
            evidence: t(
              `A round trip, which involves no disk, takes ${duration(Math.min(...means))}.`,
              `一次不涉及磁盘的往返需要 ${duration(Math.min(...means))}。`,
            ),
            consequence: t(
              "Writes and linearizable reads that use this link take at least as long.",
              "经过这条链路的写入和线性一致读至少也需要这么久。",
            ),
            fix: [
              t(
                "Look for congestion and packet loss. If distance is the cause, use on all members:",
                "检查是否有拥塞和丢包。如果是距离太远所致，在所有成员上使用：",
              ),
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
        title: t(`Watchers on ${name} do not keep up`, `${name} 上的监听者跟不上变更`),
        evidence: t(
          `Watchers that are behind: ${count} now, and ${earlier} ${duration(intervalMs)} ago.`,
          `现在有 ${count} 个监听者落后，${duration(intervalMs)} 前有 ${earlier} 个。`,
        ),
        consequence: t(
          "Their clients act on stale data, and a compaction can cancel their watches.",
          "这些客户端在使用过时的数据，压缩还可能导致它们的监听被取消。",
        ),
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
function whyCpuIsUnknown(member: LiveMember, thresholds: Thresholds): Text | undefined {
  if (member.probes.length === 0) return t("/livez is not available", "无法访问 /livez");
  return isObserverLate(member, thresholds)
    ? t("the examining host is itself short of CPU", "执行诊断的主机自身 CPU 不足")
    : undefined;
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
function slowOperations({ recent, now }: LiveMember, what: Text, histogram: string, limitMs: number): Text[] {
  const isRecent = (recent?.get(`${histogram}_count`) ?? 0) >= 2;
  const metrics = isRecent ? recent! : now.metrics!;
  const count = metrics.get(`${histogram}_count`) ?? 0;
  for (const [ms, countMin] of [
    [limitMs, Math.max(isRecent ? 2 : 10, count / 100)],
    [limitMs / 5, Math.max(10, count / 2)],
  ] as const) {
    const slow = metrics.countAbove(histogram, ms / 1000);
    const period = isRecent ? RECENTLY : SINCE_START;
    if (slow >= countMin)
      return [
        t(
          `${slow} of ${count} ${what.en} ${period.en} took over ${duration(ms)}.`,
          `${period.zh}，${what.zh}共 ${count} 次，其中 ${slow} 次超过 ${duration(ms)}。`,
        ),
      ];
  }
  return [];
}

function timeoutFlags(roundTripMs: number): string {
  const heartbeatMs = Math.min(Math.ceil(roundTripMs / 100) * 100, 5000);
  return `--heartbeat-interval=${heartbeatMs} --election-timeout=${10 * heartbeatMs}`;
}
