/** Applies all rules to an observation. This is a pure function. */

import { type Language, t } from "../text.ts";
import { AVAILABILITY_RULES } from "./availability-rules.ts";
import {
  ClusterView,
  DEFAULT_THRESHOLDS,
  type MemberView,
  type Problem,
  type Rule,
  type Thresholds,
} from "./cluster-view.ts";
import { cpuDelayMs, FSYNC, LATENCY_RULES, meanMs, ROUND_TRIP } from "./latency-rules.ts";
import { NOT_REQUESTED, type Observation } from "./observe.ts";
import { STORAGE_RULES } from "./storage-rules.ts";

const RULES = { ...AVAILABILITY_RULES, ...STORAGE_RULES, ...LATENCY_RULES };

/** These IDs must never change, because scripts refer to them. */
export type FindingId = keyof typeof RULES;
export const FINDING_IDS = Object.keys(RULES) as readonly FindingId[];

export interface Finding extends Pick<Problem, "severity" | "member"> {
  readonly id: FindingId;
  readonly title: string;
  readonly evidence: string;
  readonly consequence: string;
  /** Shell commands, and comments that start with `#`. Upper-case words are placeholders. */
  readonly fix: readonly string[];
}

/** Can be serialized as JSON. */
export interface Report {
  readonly members: readonly MemberSummary[];
  /** How many more voters can fail, counting only those that were examined. -1 without a quorum. */
  readonly failuresTolerated: number;
  /** Critical findings come first. */
  readonly findings: readonly Finding[];
  /** Checks that could not run, or not for every member. */
  readonly skipped: readonly { readonly id: FindingId; readonly reason: string }[];
  readonly passed: readonly FindingId[];
}

/** Durations are means. What could not be measured is undefined. */
export interface MemberSummary {
  /** Hexadecimal. */
  readonly id: string;
  readonly name: string;
  /** `unknown`: it was not examined, and is not known to be down. */
  readonly state: "leader" | "follower" | "learner" | "down" | "unknown";
  readonly endpoint?: string;
  readonly version?: string;
  /** The release and commit of etcd-ts. */
  readonly release?: string | undefined;
  readonly sizeBytes?: number;
  readonly quotaBytes?: number;
  readonly fsyncMs?: number | undefined;
  readonly roundTripMs?: number | undefined;
  readonly cpuDelayMs?: number | undefined;
  /** The entries that it lacks, according to a leader that runs this server. */
  readonly lagEntries: number | undefined;
  /** The steps of writes during the measurement. Upstream does not report them. */
  readonly writeStepsMs: Readonly<Record<string, number>>;
}

interface DiagnoseOptions {
  readonly thresholds?: Partial<Thresholds>;
  readonly skip?: readonly string[];
  /** Default: English. The messages of failed requests are not translated. */
  readonly language?: Language;
}

/** These rules need no responding member, and do not assume that all are in one cluster. */
const BASIC: readonly FindingId[] = ["endpoint-unreachable", "cluster-mismatch", "certificate-expiry"];
/** The fixes of these findings restart or block a member. */
const DISRUPTIVE: readonly FindingId[] = [
  "leader-changes",
  "version-mismatch",
  "nospace-alarm",
  "quota-near",
  "quota-mismatch",
  "fragmented",
  "no-compaction",
  "slow-disk",
  "slow-network",
];
const NO_SPARE = t(
  "Caution: no voter can be spared. While one restarts or is blocked, the cluster may stop.",
  "注意：投票成员已没有冗余。任何一个重启或阻塞期间，集群都可能停止服务。",
);
const NO_MEMBER = t("no member responds", "没有成员响应");
const SEVERAL_CLUSTERS = t("there are several clusters", "存在多个集群");
const WRITE_STEP = "etcd_server_write_step_duration_seconds";

export function diagnose(
  observation: Observation,
  { thresholds, skip = [], language = "en" }: DiagnoseOptions = {},
): Report {
  const cluster = new ClusterView(observation, { ...DEFAULT_THRESHOLDS, ...thresholds });
  const mismatch = RULES["cluster-mismatch"](cluster);
  const obstacle =
    cluster.live.length === 0 ? NO_MEMBER : mismatch && "title" in mismatch && SEVERAL_CLUSTERS;
  const hasNoSpare = cluster.voters.length > 1 && cluster.failuresTolerated === 0;
  const findings: Finding[] = [];
  const skipped: { id: FindingId; reason: string }[] = [];
  for (const id of FINDING_IDS) {
    const rule: Rule = RULES[id];
    const reason = skip.includes(id) ? NOT_REQUESTED : !BASIC.includes(id) && obstacle;
    const caution = hasNoSpare && DISRUPTIVE.includes(id) ? [NO_SPARE] : [];
    for (const verdict of [reason || rule(cluster)].flat()) {
      if (!verdict) continue;
      if ("en" in verdict) skipped.push({ id, reason: verdict[language] });
      else findings.push({ id, ...inLanguage({ ...verdict, fix: [...caution, ...verdict.fix] }, language) });
    }
  }
  return {
    members: cluster.members.map((member) => summarize(member, cluster)),
    failuresTolerated: cluster.failuresTolerated,
    findings: findings.sort((a, b) => Number(b.severity === "critical") - Number(a.severity === "critical")),
    skipped,
    passed: FINDING_IDS.filter((id) => ![...findings, ...skipped].some((result) => result.id === id)),
  };
}

function inLanguage({ title, evidence, consequence, fix, ...rest }: Problem, language: Language) {
  return {
    ...rest,
    title: title[language],
    evidence: evidence[language],
    consequence: consequence[language],
    fix: fix.map((line) => (typeof line === "string" ? line : `# ${line[language]}`)),
  };
}

function summarize(member: MemberView, cluster: ClusterView): MemberSummary {
  const { id, name } = member;
  const { leader } = cluster;
  const live = cluster.find(id);
  const lagEntries = leader?.now.metrics?.get("etcd_server_follower_lag_entries", { To: id });
  if (!live)
    return { id, name, state: cluster.isDown(member) ? "down" : "unknown", lagEntries, writeStepsMs: {} };
  const { endpoint, now, recent } = live;
  const writeStepsMs: Record<string, number> = {};
  for (const { labels, value } of recent?.series(`${WRITE_STEP}_count`) ?? [])
    if (value > 0) writeStepsMs[labels.step!] = meanMs(live, WRITE_STEP, labels)!;
  const replicated = leader?.recent?.mean("etcd_server_follower_write_duration_seconds", { To: id });
  if (replicated !== undefined) writeStepsMs.replicated = 1000 * replicated;
  return {
    id,
    name,
    state: now.isLeader ? "leader" : now.isLearner ? "learner" : "follower",
    endpoint,
    version: now.version,
    release: now.release,
    sizeBytes: now.sizeBytes,
    quotaBytes: now.quotaBytes,
    fsyncMs: meanMs(live, FSYNC),
    roundTripMs: meanMs(live, ROUND_TRIP),
    cpuDelayMs: cpuDelayMs(live),
    lagEntries,
    writeStepsMs,
  };
}
