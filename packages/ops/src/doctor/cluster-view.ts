/** An observation arranged by member, and the vocabulary of the rules that examine it. */

import { formatMilliseconds, shellWord } from "@etcd-ts/base";
import type { Member } from "@etcd-ts/proto";
import type { Metrics } from "../members/metrics.ts";
import { type MemberReport, stateOf } from "../members/sample.ts";
import { type Condition, conditionOf, isWorking, lacksEntries, quorumOf } from "../members/survey.ts";
import { about, type Text, t, verbatim } from "../text.ts";
import type { EndpointObservation, Observation } from "./observe.ts";

/** The thresholds are in milliseconds. The first three are those of upstream's alerting rules. */
export const DEFAULT_THRESHOLDS = { fsync: 500, commit: 250, network: 150, cpu: 50, backup: 60_000 };
export type Thresholds = Readonly<typeof DEFAULT_THRESHOLDS>;

export interface Problem {
  /** `critical`: requests fail or data is at risk now. */
  readonly severity: "warning" | "critical";
  /** The name of the member, if the problem concerns one. */
  readonly member?: string;
  readonly title: Text;
  readonly evidence: Text;
  readonly consequence: Text;
  /** Commands and comments. */
  readonly fix: readonly (Command | Text)[];
}

/** Upper-case words are placeholders. The programs are listed so that prose cannot pass for one. */
type Command =
  `${"etcd" | "etcdctl" | "etcdutl" | "iostat" | "journalctl" | "mv" | "systemctl" | "timedatectl"} ${string}`;

/** A problem, the reason for skipping a check, or false if all is well. */
export type Verdict = Problem | Text | false;
export type Rule = (cluster: ClusterView) => Verdict | readonly Verdict[];

export interface MemberView {
  readonly id: string;
  readonly name: string;
  /** Undefined without access to the member list. */
  readonly record: Member | undefined;
}

/** A member that has responded to both samples. */
export interface LiveMember extends MemberView, Pick<EndpointObservation, "endpoint" | "probes"> {
  readonly before: MemberReport;
  readonly now: MemberReport;
  /** The increase of the metrics between the samples. */
  readonly recent: Metrics | undefined;
  readonly intervalMs: number;
  /** `etcdctl` with this member as its endpoint. */
  readonly etcdctl: `etcdctl ${string}`;
}

export class ClusterView {
  readonly members: readonly MemberView[];
  readonly live: readonly LiveMember[];
  readonly voters: readonly MemberView[];
  readonly quorum: number;
  readonly leader: LiveMember | undefined;

  constructor(
    readonly observation: Observation,
    readonly thresholds: Thresholds,
  ) {
    const byName = (a: MemberView, b: MemberView) => a.name.localeCompare(b.name);
    this.live = observation.endpoints
      .filter(({ before, after }) => after.id !== undefined && before.id === after.id)
      .map(({ endpoint, probes, before, after }) => ({
        ...this.member(after.id!),
        endpoint,
        probes,
        before: stateOf(before),
        now: stateOf(after),
        recent: before.metrics && after.metrics?.since(before.metrics),
        intervalMs: after.atMs - before.atMs,
        etcdctl: `etcdctl --endpoints=${shellWord(endpoint)}` as const,
      }))
      .sort(byName);
    const listed = observation.members.map(({ id }) => id.toString(16));
    const known = this.live.flatMap(({ id, now }) => [id, ...peersOf(now, "known")]);
    this.members = [...new Set(listed.length > 0 ? listed : known)].map((id) => this.member(id)).sort(byName);
    this.voters = this.members.filter(({ id, record }) => !(record ?? this.find(id)?.now)?.isLearner);
    this.quorum = quorumOf(this.voters.length);
    this.leader = this.live.find(({ now }) => now.isLeader);
  }

  /**
   * How many more voters can fail. -1 if the quorum is lost. One that was not examined may be hung
   * although its peers are connected to it, so it is not counted.
   */
  get failuresTolerated(): number {
    const hasLeader = this.live.some(({ now }) => now.hasLeader);
    const examined = this.voters.flatMap(({ id }) => this.find(id) ?? []);
    const working = examined.filter((voter) => isWorking(this.conditionOf(voter)));
    if (!hasLeader || working.length + this.unexaminedVoters.length < this.quorum) return -1;
    return Math.max(working.length - this.quorum, 0);
  }

  /** The voters that a peer is connected to, but that the observer did not reach. */
  get unexaminedVoters(): MemberView[] {
    return this.voters.filter((voter) => !this.find(voter.id) && !this.isDown(voter));
  }

  /** Only work that the member already had at the first sample can show a stall. */
  private conditionOf({ id, before, now, intervalMs }: LiveMember): Condition {
    const { leader } = this;
    const isBehind = (own: MemberReport, leaders: MemberReport | undefined) =>
      own.appliedIndex < (leaders?.committedIndex ?? 0) || lacksEntries(leaders?.metrics, id);
    const first = conditionOf(before, isBehind(before, leader?.before), {}, 0);
    return conditionOf(now, isBehind(now, leader?.now), { ...first, report: before }, intervalMs).condition;
  }

  member(id: string): MemberView {
    const record = this.observation.members.find((member) => member.id.toString(16) === id);
    return { id, record, name: record?.name || id };
  }

  find(id: string): LiveMember | undefined {
    return this.live.find((member) => member.id === id);
  }

  /** The failed attempt to contact the member. Undefined if there was no attempt. */
  failureOf({ id, record }: MemberView): EndpointObservation | undefined {
    return this.observation.endpoints.find(
      ({ endpoint, before, after }) =>
        after.id === undefined && (before.id === id || record?.clientUrls.includes(endpoint)),
    );
  }

  /** Whether neither the observer nor a peer is in contact with the member. */
  isDown(member: MemberView): boolean {
    if (this.find(member.id)) return false;
    const witnesses = this.live.filter(({ now }) => now.metrics !== undefined);
    if (witnesses.length === 0) return this.failureOf(member) !== undefined || member.record?.name === "";
    return !witnesses.some(({ now }) => peersOf(now, "active").includes(member.id));
  }
}

/** A rule that examines each member that responds. */
export function eachMember(check: (member: LiveMember, cluster: ClusterView) => Verdict): Rule {
  return (cluster) => [
    ...cluster.live.map((member) => {
      const verdict = check(member, cluster);
      if (verdict && "en" in verdict) return about(verbatim(member.name), verdict);
      return verdict && { member: member.name, ...verdict };
    }),
    ...notExamined(cluster),
  ];
}

/** The reasons why a check of all members has not passed, although it found nothing. */
export function notExamined(
  cluster: ClusterView,
  members = cluster.members.filter(({ id }) => !cluster.find(id)),
): Text[] {
  return members.map(({ name }) => t(`${name} was not examined`, `未能检查 ${name}`));
}

export const NO_METRICS = t("/metrics is not available", "无法访问 /metrics");
export const NO_LEADER = t("the leader was not examined", "未能检查领导者");

export function namesOf(members: readonly MemberView[]): Text {
  const names = members.map(({ name }) => name);
  return t(names.join(", "), names.join("、"));
}

export function peersOf({ metrics }: MemberReport, kind: "known" | "active"): string[] {
  const series = metrics?.series(`etcd_network_${kind}_peers`) ?? [];
  return series.filter(({ value }) => value > 0).map(({ labels }) => labels.Remote!);
}

/** Formats a duration with two significant digits. */
export function duration(ms: number): string {
  return formatMilliseconds(Number(ms.toPrecision(2)));
}
