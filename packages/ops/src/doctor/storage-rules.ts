/** Rules about the integrity, the size and the backup of the data. */

import { humanBytes, shellWord } from "@etcd-ts/base";
import { clauses, sentences, type Text, t } from "../text.ts";
import {
  type ClusterView,
  duration,
  eachMember,
  type LiveMember,
  NO_METRICS,
  notExamined,
  type Problem,
  type Rule,
} from "./cluster-view.ts";

const HOUR_MS = 3_600_000;
const NO_QUOTA = t("the quota is unknown or disabled", "配额未知或未启用");
const NO_BACKUP = t("no member reports a continuous backup", "没有成员报告持续备份");
const BACKUP_FAILURES = [
  ["backup_verification_failed", t("The last recorded verification failed.", "最近一次有记录的校验失败了。")],
  [
    "backup_corruption_suspected",
    t("Snapshots are suspended, because the data may be corrupt.", "数据可能已损坏，因此快照已暂停。"),
  ],
  ["backup_snapshot_failed", t("The last attempt to archive a snapshot failed.", "最近一次归档快照失败了。")],
] as const;
const AT_QUOTA = t("At the quota, the whole cluster rejects puts.", "达到配额后，整个集群都会拒绝写入键值。");
/** After a timeout, `defrag` proceeds to the next member while the previous one is blocked. */
const LONG_TIMEOUT = "--command-timeout=10m";

export const STORAGE_RULES = {
  "corrupt-alarm": (cluster) => {
    const ids = alarmed(cluster, "CORRUPT");
    const names = (whole: string) => ids.map((id) => (id === "0" ? whole : cluster.member(id).name));
    return (
      ids.length > 0 && {
        severity: "critical",
        title: t("A CORRUPT alarm is active", "CORRUPT 告警已触发"),
        evidence: t(
          `It names ${names("the whole cluster").join(", ")}.`,
          `告警对象：${names("整个集群").join("、")}。`,
        ),
        consequence: t(
          "All members reject writes. Reads are still served, also by a corrupt member.",
          "所有成员都会拒绝写入。读请求仍会被处理，损坏的成员也不例外。",
        ),
        fix: [
          "etcdctl endpoint hashkv --cluster",
          t(
            "Stop the member that differs from the majority. The alarm may name another. Then:",
            "停止与多数成员不一致的那个成员（不一定是告警所指的成员），然后运行：",
          ),
          "etcdutl repair --data-dir DIR --from-peer CLIENT_URL_OF_THE_MAJORITY",
          t("Start the member again. Then:", "重新启动该成员，然后运行："),
          "etcdctl alarm disarm",
        ],
      }
    );
  },

  "hash-mismatch": (cluster) => {
    const comparison = cluster.observation.hashes;
    if ("en" in comparison) return comparison;
    if (comparison.result === "unknown") return comparison.reason;
    const { hashes } = comparison;
    if (comparison.result === "equal") {
      const missing = cluster.voters.filter(({ id }) => !hashes.some((hash) => hash.id === id));
      return notExamined(cluster, missing);
    }
    const outliers = hashes.filter(
      ({ hash }) => hashes.filter((other) => other.hash === hash).length < cluster.quorum,
    );
    const { revision } = hashes[0]!;
    const all = hashes.map(({ id, hash }) => `${cluster.member(id).name} ${hash}`);
    return {
      severity: "critical",
      ...(outliers.length === 1 && { member: cluster.member(outliers[0]!.id).name }),
      title: t("The members store different data", "各成员存储的数据不一致"),
      evidence: t(
        `Hashes at revision ${revision}: ${all.join(", ")}.`,
        `修订版本 ${revision} 的哈希值：${all.join("，")}。`,
      ),
      consequence: t(
        "Reads and transactions can have different results on different members.",
        "读取和事务在不同成员上可能得到不同的结果。",
      ),
      fix:
        outliers.length === hashes.length
          ? [
              t(
                "No majority agrees. Examine all members, and if that remains so, restore a backup:",
                "没有哪份数据得到多数成员的认可。请检查所有成员，如果仍是如此，从备份恢复：",
              ),
              "etcdutl snapshot restore BACKUP",
            ]
          : [
              t(
                "Stop each member that differs, replace its database, and start it again:",
                "停止每个不一致的成员，替换它的数据库，再重新启动：",
              ),
              "etcdutl repair --data-dir DIR --from-peer CLIENT_URL_OF_THE_MAJORITY",
            ],
    };
  },

  "no-checksums": eachMember(({ name, now, etcdctl }) => {
    if (!now.metrics) return NO_METRICS;
    const hasChecksums = now.metrics.get("etcd_server_page_checksums");
    if (hasChecksums === undefined) return t("upstream etcd has no page checksums", "官方 etcd 没有页校验和");
    return (
      hasChecksums === 0 && {
        severity: "warning",
        title: t(`The database of ${name} has no page checksums`, `${name} 的数据库没有页校验和`),
        evidence: t("Upstream etcd or an earlier release wrote it.", "它是由官方 etcd 或较早的版本写入的。"),
        consequence: t(
          "If the disk changes a value, the member serves the changed value.",
          "如果磁盘损坏了某个值，该成员会把损坏的值返回给客户端。",
        ),
        fix: [
          t("The new file has checksums:", "碎片整理后的新文件带有校验和："),
          `${etcdctl} defrag ${LONG_TIMEOUT}`,
        ],
      }
    );
  }),

  "nospace-alarm": (cluster) => {
    const ids = alarmed(cluster, "NOSPACE");
    const member = cluster.live.find(({ id }) => ids.includes(id)) ?? cluster.live[0]!;
    return (
      ids.length > 0 && {
        severity: "critical",
        title: t("A NOSPACE alarm is active", "NOSPACE 告警已触发"),
        evidence: sizes(member),
        consequence: t("All members reject puts and lease grants.", "所有成员都会拒绝写入键值和创建租约。"),
        fix: [...reclaim(member), "etcdctl alarm disarm"],
      }
    );
  },

  "quota-near": eachMember((member, cluster) => {
    const { inUseBytes, quotaBytes, sizeBytes } = member.now;
    if (quotaBytes <= 0) return NO_QUOTA;
    if (alarmed(cluster, "NOSPACE").length > 0) return t("the quota is already exceeded", "已经超出配额");
    const percent = Math.floor((100 * sizeBytes) / quotaBytes);
    return (
      (isFragmented(member) ? inUseBytes : sizeBytes) >= 0.8 * quotaBytes && {
        severity: sizeBytes >= 0.95 * quotaBytes ? "critical" : "warning",
        title: t(
          `${member.name} has used ${percent}% of its quota`,
          `${member.name} 已使用 ${percent}% 的配额`,
        ),
        evidence: sizes(member),
        consequence: AT_QUOTA,
        fix: reclaim(member),
      }
    );
  }),

  // The file grows only when it has no free pages, so steady load with compaction does not count.
  "quota-filling": eachMember(({ name, before, now, intervalMs }) => {
    if (now.quotaBytes <= 0) return NO_QUOTA;
    const growth = Math.min(now.sizeBytes - before.sizeBytes, now.inUseBytes - before.inUseBytes);
    const leftMs = ((now.quotaBytes - now.sizeBytes) / growth) * intervalMs;
    return (
      growth >= 256_000 &&
      leftMs > 0 &&
      leftMs < HOUR_MS && {
        severity: "warning",
        title: t(
          `At this rate, ${name} reaches its quota in ${duration(leftMs)}`,
          `照此速度，${name} 将在 ${duration(leftMs)} 后达到配额`,
        ),
        evidence: t(
          `Its database grew by ${humanBytes(growth)} in ${duration(intervalMs)}, to ${humanBytes(now.sizeBytes)} of ${humanBytes(now.quotaBytes)}.`,
          `它的数据库在 ${duration(intervalMs)} 内增长了 ${humanBytes(growth)}，现为 ${humanBytes(now.sizeBytes)}，配额为 ${humanBytes(now.quotaBytes)}。`,
        ),
        consequence: AT_QUOTA,
        fix: [t("Find out who writes what:", "查看是谁在写入哪些数据："), "etcdctl top"],
      }
    );
  }),

  "quota-mismatch": (cluster) => {
    const known = cluster.live.filter(({ now }) => now.quotaBytes !== 0);
    if (known.length === 0) return NO_QUOTA;
    const quotas = known.map(({ now }) => Math.max(now.quotaBytes, -1));
    if (new Set(quotas).size === 1) return notExamined(cluster);
    return {
      severity: "warning",
      title: t("The members have different quotas", "各成员的配额不一致"),
      evidence: clauses(
        known.map(({ name }, i) =>
          quotas[i]! < 0
            ? t(`${name} has none`, `${name} 没有配额`)
            : t(`${name} has ${quotas[i]} bytes`, `${name} 为 ${quotas[i]} 字节`),
        ),
      ),
      consequence: t(
        "The member with the smallest quota stops puts on all members.",
        "配额最小的成员一旦写满，所有成员都无法再写入键值。",
      ),
      fix: [
        t("Restart one member at a time with:", "使用以下参数逐个重启成员："),
        `etcd --quota-backend-bytes=${Math.max(...quotas)}`,
      ],
    };
  },

  fragmented: eachMember((member) => {
    const free = humanBytes(member.now.sizeBytes - member.now.inUseBytes);
    return (
      isFragmented(member) && {
        severity: "warning",
        title: t(
          `Defragmenting ${member.name} would free ${free}`,
          `整理 ${member.name} 的碎片可释放 ${free}`,
        ),
        evidence: sizes(member),
        consequence: t(
          "Free pages count toward the quota, and make snapshots larger.",
          "空闲页同样占用配额，还会使快照变大。",
        ),
        fix: [
          t(
            "One member at a time. An upstream member blocks requests meanwhile:",
            "请逐个成员整理。官方 etcd 的成员在整理期间会阻塞请求：",
          ),
          `${member.etcdctl} defrag ${LONG_TIMEOUT}`,
        ],
      }
    );
  }),

  "no-compaction": ({ live, observation }) => {
    const [oldest] = live.filter(({ now }) => now.metrics).sort((a, b) => b.now.uptimeMs - a.now.uptimeMs);
    if (!oldest) return NO_METRICS;
    const { metric, revision, inUseBytes, quotaBytes, uptimeMs } = oldest.now;
    const compacted = Math.max(metric("debugging_mvcc_compact_revision"), 0);
    const keys = metric("debugging_mvcc_keys_total");
    // A restart resets the time of the last compaction.
    const sinceMs = Math.min(uptimeMs, observation.atMs - 1000 * metric("debugging_mvcc_db_compaction_last"));
    const isOverdue = compacted === 0 || sinceMs > 24 * HOUR_MS;
    const matters =
      revision - compacted > 2 * keys + 100 && inUseBytes > (quotaBytes > 0 ? quotaBytes : 2 ** 31) / 4;
    return (
      isOverdue &&
      matters && {
        severity: "warning",
        title:
          compacted === 0
            ? t("The history has never been compacted", "历史从未压缩过")
            : t("The history has not been compacted for over a day", "历史已超过一天没有压缩"),
        evidence: sentences(
          t(
            `Revisions retained: ${revision - compacted}. Keys: ${keys}.`,
            `共有 ${keys} 个键，保留了 ${revision - compacted} 个修订版本。`,
          ),
          sizes(oldest),
        ),
        consequence: t(
          "The database grows with every write, until it reaches the quota.",
          "每次写入都会使数据库变大，直到达到配额。",
        ),
        fix: [
          t(
            "This discards history older than an hour. Restart one member at a time with:",
            "使用以下参数逐个重启成员。这会丢弃一小时之前的历史：",
          ),
          "etcd --auto-compaction-retention=1h",
        ],
      }
    );
  },

  "backup-lag": ({ live, thresholds }) => {
    const backers = live.filter(hasBackup);
    if (backers.length === 0) return NO_BACKUP;
    const lagMs = 1000 * Math.max(...backers.map(({ now }) => now.metric("backup_lag_seconds")));
    // A member that is cut off has nothing to upload, and so reports no lag.
    const known = Math.max(...backers.map(({ now }) => now.revision));
    const revision = Math.max(...live.map(({ before }) => before.revision));
    const isCutOff = lagMs === 0 && known < revision;
    if (lagMs === 0 && !isCutOff && !backers.some(({ now }) => now.hasLeader))
      return t("no member with a continuous backup has a leader", "启用了持续备份的成员都没有领导者");
    return (
      (isCutOff || lagMs > thresholds.backup) && {
        severity: "warning",
        title: t("The continuous backup is behind", "持续备份落后了"),
        evidence: isCutOff
          ? t(
              `The cluster is at revision ${revision}, but the members that back it up are at ${known}.`,
              `集群已到修订版本 ${revision}，但负责备份的成员还停留在 ${known}。`,
            )
          : t(
              `The oldest write that is not archived is ${duration(lagMs)} old.`,
              `尚未归档的写入中，最早的一次发生在 ${duration(lagMs)} 前。`,
            ),
        consequence: t(
          "A restore would lose all writes since then.",
          "如果现在从备份恢复，此后的所有写入都会丢失。",
        ),
        fix: [
          t(
            'Look for "backup failed" in the members\' logs. Until that is resolved:',
            "在各成员的日志中查找“backup failed”。问题解决之前，先手动备份：",
          ),
          `${live[0]!.etcdctl} snapshot save backup.db`,
        ],
      }
    );
  },

  "backup-failing": ({ live }) => {
    if (!live.some(hasBackup)) return NO_BACKUP;
    const uploaders = live.filter(({ now }) => now.metric("backup_is_uploader") > 0);
    if (uploaders.length === 0)
      return t("no examined member uploads the backup", "已检查的成员都不负责上传备份");
    const failure = BACKUP_FAILURES.find(([name]) => uploaders.some(({ now }) => now.metric(name) > 0));
    return (
      failure !== undefined && {
        severity: "warning",
        title: t("The continuous backup may not be restorable", "持续备份可能无法用于恢复"),
        evidence: failure[1],
        consequence: t(
          "A restore may fail, take long, or give corrupt data.",
          "恢复可能会失败、耗时很长，或得到损坏的数据。",
        ),
        fix: [
          t(
            'Look for "backup failed" in the members\' logs, and try a restore:',
            "在各成员的日志中查找“backup failed”，并试着恢复一次：",
          ),
          `etcdutl backup check URL --endpoints=${shellWord(live[0]!.endpoint)}`,
        ],
      }
    );
  },
} satisfies Record<string, Rule>;

function hasBackup({ now }: LiveMember): boolean {
  return now.metrics?.get("etcd_backup_lag_seconds") !== undefined;
}

/** The IDs in the alarms of this type, according to the most current member. */
function alarmed({ live }: ClusterView, type: string): string[] {
  const { now } = live.reduce((a, b) => (a.now.appliedIndex >= b.now.appliedIndex ? a : b));
  return now.alarms.filter((alarm) => alarm.type === type).map(({ id }) => id);
}

function isFragmented({ now: { sizeBytes, inUseBytes, quotaBytes } }: LiveMember): boolean {
  const isTight = quotaBytes > 0 && sizeBytes >= 0.8 * quotaBytes;
  return sizeBytes - inUseBytes >= (isTight ? sizeBytes / 10 : Math.max(sizeBytes / 2, 100e6));
}

function sizes({ name, now: { sizeBytes, inUseBytes, quotaBytes } }: LiveMember): Text {
  const [size, inUse, quota] = [sizeBytes, inUseBytes, quotaBytes].map((bytes) => humanBytes(bytes));
  return sentences(
    t(
      `The database of ${name} has ${size}, with ${inUse} in use.`,
      `${name} 的数据库大小为 ${size}，实际使用 ${inUse}。`,
    ),
    ...(quotaBytes > 0 ? [t(`The quota is ${quota}.`, `配额为 ${quota}。`)] : []),
  );
}

function reclaim({ now }: LiveMember): Problem["fix"] {
  const isCompacted = now.metric("debugging_mvcc_compact_revision") >= now.revision;
  return [
    "etcdctl top prefixes",
    t(
      "If live data is the cause, delete keys or raise the quota.",
      "如果是当前数据太多，请删除一些键或提高配额。",
    ),
    ...(isCompacted
      ? []
      : [
          t("If history is the cause, this discards all of it:", "如果是历史太多，以下命令会丢弃全部历史："),
          `etcdctl compaction --physical ${now.revision} ${LONG_TIMEOUT}` as const,
        ]),
    `etcdctl defrag --cluster ${LONG_TIMEOUT}`,
  ];
}
