/** The health of the cluster in a sentence, and its most important numbers. */

import type { Condition } from "@etcd-ts/ops";
import { DEFAULT_THRESHOLDS } from "@etcd-ts/ops/doctor";
import { Fact, Icon, type Parent } from "../ui/elements.tsx";
import { age, number, t, timeOfDay } from "../ui/locale.ts";
import type { Health, MemberState } from "./health.ts";

export interface ClusterProps {
  readonly members: readonly MemberState[];
  readonly health: Health;
}

type Tone = "" | "good" | "warn" | "bad";
type Summary = readonly [tone: Tone, text: string, detail?: string];

const BACKUP_FAILURES = ["verification_failed", "snapshot_failed", "corruption_suspected"];

/** `clause` follows the member's name in a sentence. */
export function describe(condition: Condition): { tone: Tone; label: string; clause: string } {
  const [tone, label, clause] = (
    {
      leader: ["good", t("Leader", "领导者"), t("is the leader", "是领导者")],
      follower: ["", t("Follower", "跟随者"), t("is a follower", "是跟随者")],
      learner: ["", t("Learner", "学习者"), t("is a learner", "是学习者")],
      leaderless: ["warn", t("No leader", "没有领导者"), t("has no leader", "没有领导者")],
      stalled: ["bad", t("Stalled", "停滞"), t("applies no entries", "已停止应用条目")],
      waiting: ["", t("Waiting…", "等待中…"), t("has not responded yet", "尚未响应")],
      silent: ["bad", t("No response", "没有响应"), t("does not respond", "没有响应")],
      refused: ["bad", t("Connection refused", "连接被拒绝"), t("refuses connections", "拒绝连接")],
      unreachable: ["bad", t("Unreachable", "无法访问"), t("is unreachable from here", "无法从这里访问")],
      unstarted: ["warn", t("Not started", "尚未启动"), t("has not started yet", "尚未启动")],
    } as const
  )[condition];
  return { tone, label, clause };
}

export function Headline(props: ClusterProps & { staleSinceMs: number | undefined }) {
  const [tone, title, detail] = summarize(props);
  return (
    <div class={`notice headline ${tone}`} role="status">
      <Icon name={tone === "good" ? "check" : tone === "" ? "clock" : "warning"} />
      <span>
        <strong>{title}</strong> {detail}
      </span>
    </div>
  );
}

function summarize({ members, health, staleSinceMs }: Parameters<typeof Headline>[0]): Summary {
  const { kind, voters, quorum, spare, troubled, links } = health;
  const clauses = troubled.map(({ name, condition }) => `${name} ${describe(condition).clause}`);
  for (const {
    ends: [a, b],
    state,
  } of links)
    if (state === "broken" && a.report && b.report)
      clauses.push(t(`${a.name} is not connected to ${b.name}`, `${a.name} 与 ${b.name} 未连接`));
  const causes = clauses.length === 0 ? "" : clauses.join(t("; ", "；")) + t(". ", "。");
  const isWaiting = members.some(({ condition }) => condition === "waiting");
  const margin = isWaiting
    ? ""
    : spare === 0
      ? t("The next failure of a voter stops the cluster.", "再有一个投票成员故障，集群就会停止服务。")
      : t(
          `The cluster tolerates ${spare} ${spare === 1 ? "failure" : "failures"}.`,
          `集群可容忍 ${spare} 个成员故障。`,
        );
  const needs = t(
    `Writes need ${quorum} of the ${voters.length} voters.`,
    `写入需要 ${voters.length} 个投票成员中的 ${quorum} 个。`,
  );
  const since = staleSinceMs && timeOfDay(staleSinceMs);
  const summaries: Record<Health["kind"], Summary> = {
    unknown: [
      "warn",
      t("The state of the cluster is unknown", "集群状态未知"),
      since
        ? t(
            `No response since ${since}. Below is the last known state.`,
            `自 ${since} 起没有任何响应。以下是最后已知的状态。`,
          )
        : causes,
    ],
    checking: [
      "",
      t("Asking the members…", "正在询问各成员…"),
      t("Each appears as it responds.", "各成员响应后即会显示。"),
    ],
    "no-quorum": ["bad", t("No quorum: writes fail", "未达到法定人数：写入会失败"), causes + needs],
    "no-leader": [
      "bad",
      t("No leader: writes wait for an election", "没有领导者：写入需等待选举完成"),
      causes +
        t(
          `A candidate needs ${quorum} of the ${voters.length} votes.`,
          `候选者需要获得 ${voters.length} 票中的 ${quorum} 票。`,
        ),
    ],
    stalled: [
      "bad",
      t("Writes make no progress", "写入停滞"),
      causes + t("Look for a hung disk there and on the leader.", "请检查这些成员和领导者的磁盘是否卡住。"),
    ],
    unconfirmed: ["warn", t("The quorum cannot be confirmed", "无法确认是否达到法定人数"), causes + needs],
    alarm: [
      "bad",
      t("An alarm is active", "存在告警"),
      causes + t("The cluster rejects writes.", "集群会拒绝写入。"),
    ],
    degraded: ["warn", t("Available, but degraded", "可用，但部分异常"), causes + margin],
    healthy:
      members.length === 1
        ? [
            "good",
            t("The member is up", "成员运行正常"),
            t("A single member tolerates no failure.", "单个成员无法容忍任何故障。"),
          ]
        : ["good", t("All members are up", "所有成员运行正常"), margin],
  };
  return summaries[kind];
}

export function Tiles({
  members,
  health: { kind, responding, leader, term, newest, troubled },
}: ClusterProps) {
  const isKnown = kind !== "unknown";
  const isStopped = kind === "no-quorum" || kind === "no-leader";
  const isShort = troubled.some(({ report }) => !report);
  return (
    <dl class="facts tiles">
      <Tile name={t("Members responding", "有响应的成员")} tone={isShort ? (isStopped ? "bad" : "warn") : ""}>
        {isKnown ? responding.length : "?"} / {members.length}
      </Tile>
      <Tile
        name={t("Leader", "领导者")}
        tone={isStopped ? "bad" : ""}
        detail={term > 0 ? t(`Term ${term}`, `任期 ${term}`) : ""}
      >
        {isStopped ? t("None", "无") : (isKnown && leader?.name) || "?"}
      </Tile>
      <Tile name={t("Revision", "修订版本")}>{newest ? number(newest.revision) : "?"}</Tile>
      {(
        [
          [t("Continuous backup", "持续备份"), backupOf],
          [t("Page checksums", "页校验和"), checksumsOf],
        ] as const
      ).map(([name, summaryOf]) => {
        const ours = members.filter(({ isUpstream }) => isUpstream === false);
        const [tone, text, detail] =
          isKnown && ours.length > 0
            ? summaryOf(ours, members)
            : ([
                "",
                members.some(({ isUpstream }) => isUpstream) ? t("Not reported", "未报告") : "?",
              ] as const);
        return (
          <Tile key={name} name={name} tone={tone} detail={detail ?? ""}>
            {text}
          </Tile>
        );
      })}
    </dl>
  );
}

const Tile = ({
  name,
  tone = "",
  detail,
  children,
}: Parent & { name: string; tone?: Tone; detail?: string }) => (
  <Fact name={name}>
    <span class={tone}>{children}</span>
    <small>{detail}</small>
  </Fact>
);

function backupOf(ours: readonly MemberState[], all: readonly MemberState[]): Summary {
  const backers = ours.filter(({ metrics }) => metrics!.get("etcd_backup_lag_seconds") !== undefined);
  const highest = (name: string) =>
    Math.max(...backers.map(({ report }) => report!.metric(`backup_${name}`)));
  if (backers.length === 0)
    return all.every(({ metrics }) => metrics)
      ? ["", t("Off", "未开启"), t("See --backup-url", "参见 --backup-url")]
      : ["", "?", t("Off on the responding members", "有响应的成员均未开启")];
  const [lag, snapshotAt] = [highest("lag_seconds"), highest("last_snapshot_timestamp_seconds")];
  const old = age(Date.now() / 1000 - snapshotAt);
  const detail =
    snapshotAt > 0 ? t(`Snapshot ${old} ago`, `快照于 ${old}前`) : t("No snapshot reported", "未报告快照");
  if (BACKUP_FAILURES.some((name) => highest(name) > 0)) return ["bad", t("Failing", "出现故障"), detail];
  // A member that is cut off has nothing to upload, and so reports no lag.
  if (lag === 0 && !backers.some(({ report }) => report!.hasLeader)) return ["", "?", detail];
  // A failure is reported only by the member that has it.
  const unknown = all.filter(({ metrics }) => !metrics);
  if (lag === 0 && unknown.length > 0) return ["", "?", notReportedBy(unknown)];
  if (lag === 0) return ["", t("Up to date", "已是最新"), detail];
  const behind = age(Math.max(1, lag));
  return [
    1000 * lag > DEFAULT_THRESHOLDS.backup ? "warn" : "",
    t(`${behind} behind`, `落后 ${behind}`),
    detail,
  ];
}

function checksumsOf(ours: readonly MemberState[], all: readonly MemberState[]): Summary {
  const values = (name: string) => ours.map(({ report }) => report!.metric(`server_page_checksums${name}`));
  const count = values("").filter((value) => value > 0).length;
  const scannedAt = Math.min(...values("_scanned_timestamp_seconds"));
  const old = age(Date.now() / 1000 - scannedAt);
  const some = t(`On for ${count} of ${all.length}`, `${all.length} 个成员中 ${count} 个已开启`);
  const missing = all.filter((member) => !ours.includes(member));
  if (missing.length > 0) return ["warn", some, notReportedBy(missing)];
  if (count < all.length) return ["warn", some, t("Defragment to add them", "碎片整理后即可添加")];
  const scan =
    scannedAt > 0 ? t(`Verified ${old} ago`, `${old}前已校验`) : t("No full scan yet", "尚未完整扫描");
  return ["", t("On", "已开启"), scan];
}

export function notReportedBy(members: readonly MemberState[]): string {
  const names = members.map(({ name }) => name).join(", ");
  return t(`Not reported by ${names}`, `${names} 未报告`);
}
