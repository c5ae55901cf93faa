/** Rules about the integrity, the size and the backup of the data. */

import { humanBytes } from "@etcd-ts/base";
import {
  type ClusterView,
  duration,
  eachMember,
  type LiveMember,
  NO_METRICS,
  type Rule,
  shellWord,
} from "./cluster-view.ts";

const HOUR_MS = 3_600_000;
const NO_QUOTA = "the quota is unknown or disabled";
const NO_BACKUP = "no member reports a continuous backup";
const BACKUP_FAILURES = [
  ["backup_verification_failed", "The last recorded verification failed."],
  ["backup_corruption_suspected", "Snapshots are suspended, because the data may be corrupt."],
  ["backup_snapshot_failed", "The last attempt to archive a snapshot failed."],
] as const;
const AT_QUOTA = "At the quota, the whole cluster rejects puts.";
/** After a timeout, `defrag` proceeds to the next member while the previous one is blocked. */
const LONG_TIMEOUT = "--command-timeout=10m";

export const STORAGE_RULES = {
  "corrupt-alarm": (cluster) => {
    const ids = alarmed(cluster, "CORRUPT");
    return (
      ids.length > 0 && {
        severity: "critical",
        title: "A CORRUPT alarm is active",
        evidence: `It names ${ids.map((id) => (id === "0" ? "the whole cluster" : cluster.member(id).name)).join(", ")}.`,
        consequence: "All members reject writes. Reads are still served, also by a corrupt member.",
        fix: [
          "etcdctl endpoint hashkv --cluster",
          "# Stop the member that differs from the majority. The alarm may name another. Then:",
          "etcdutl repair --data-dir DIR --from-peer CLIENT_URL_OF_THE_MAJORITY",
          "# Start the member again. Then:",
          "etcdctl alarm disarm",
        ],
      }
    );
  },

  "hash-mismatch": (cluster) => {
    const { hashes } = cluster.observation;
    if (typeof hashes === "string") return hashes;
    if (new Set(hashes.map(({ hash }) => hash)).size === 1) return false;
    const outliers = hashes.filter(
      ({ hash }) => hashes.filter((other) => other.hash === hash).length < cluster.quorum,
    );
    return {
      severity: "critical",
      ...(outliers.length === 1 && { member: cluster.member(outliers[0]!.id).name }),
      title: "The members store different data",
      evidence: `Hashes at revision ${hashes[0]!.revision}: ${hashes.map(({ id, hash }) => `${cluster.member(id).name} ${hash}`).join(", ")}.`,
      consequence: "Reads and transactions can have different results on different members.",
      fix:
        outliers.length === hashes.length
          ? [
              "# No majority agrees. Examine all members, and if that remains so, restore a backup:",
              "etcdutl snapshot restore BACKUP",
            ]
          : [
              "# Stop each member that differs, replace its database, and start it again:",
              "etcdutl repair --data-dir DIR --from-peer CLIENT_URL_OF_THE_MAJORITY",
            ],
    };
  },

  "no-checksums": eachMember(({ name, now, etcdctl }) => {
    if (!now.metrics) return NO_METRICS;
    const hasChecksums = now.metrics.get("etcd_server_page_checksums");
    if (hasChecksums === undefined) return "upstream etcd has no page checksums";
    return (
      hasChecksums === 0 && {
        severity: "warning",
        title: `The database of ${name} has no page checksums`,
        evidence: "Upstream etcd or an earlier release wrote it.",
        consequence: "If the disk changes a value, the member serves the changed value.",
        fix: ["# The new file has checksums:", `${etcdctl} defrag ${LONG_TIMEOUT}`],
      }
    );
  }),

  "nospace-alarm": (cluster) => {
    const ids = alarmed(cluster, "NOSPACE");
    const member = cluster.live.find(({ id }) => ids.includes(id)) ?? cluster.live[0]!;
    return (
      ids.length > 0 && {
        severity: "critical",
        title: "A NOSPACE alarm is active",
        evidence: sizes(member),
        consequence: "All members reject puts and lease grants.",
        fix: [...reclaim(member), "etcdctl alarm disarm"],
      }
    );
  },

  "quota-near": eachMember((member, cluster) => {
    const { inUseBytes, quotaBytes, sizeBytes } = member.now;
    if (quotaBytes <= 0) return NO_QUOTA;
    if (alarmed(cluster, "NOSPACE").length > 0) return "the quota is already exceeded";
    return (
      (isFragmented(member) ? inUseBytes : sizeBytes) >= 0.8 * quotaBytes && {
        severity: sizeBytes >= 0.95 * quotaBytes ? "critical" : "warning",
        title: `${member.name} has used ${Math.floor((100 * sizeBytes) / quotaBytes)}% of its quota`,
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
        title: `At this rate, ${name} reaches its quota in ${duration(leftMs)}`,
        evidence: `Its database grew by ${humanBytes(growth)} in ${duration(intervalMs)}, to ${humanBytes(now.sizeBytes)} of ${humanBytes(now.quotaBytes)}.`,
        consequence: AT_QUOTA,
        fix: ["# Find out who writes what:", "etcdctl top"],
      }
    );
  }),

  "quota-mismatch": ({ live }) => {
    const known = live.filter(({ now }) => now.quotaBytes !== 0);
    if (known.length === 0) return NO_QUOTA;
    const quotas = known.map(({ now }) => Math.max(now.quotaBytes, -1));
    return (
      new Set(quotas).size > 1 && {
        severity: "warning",
        title: "The members have different quotas",
        evidence: `${known.map(({ name }, i) => `${name} has ${quotas[i]! < 0 ? "none" : `${quotas[i]} bytes`}`).join(", ")}.`,
        consequence: "The member with the smallest quota stops puts on all members.",
        fix: ["# Restart one member at a time with:", `etcd --quota-backend-bytes=${Math.max(...quotas)}`],
      }
    );
  },

  fragmented: eachMember(
    (member) =>
      isFragmented(member) && {
        severity: "warning",
        title: `Defragmenting ${member.name} would free ${humanBytes(member.now.sizeBytes - member.now.inUseBytes)}`,
        evidence: sizes(member),
        consequence: "Free pages count toward the quota, and make snapshots larger.",
        fix: [
          "# One member at a time. An upstream member blocks requests meanwhile:",
          `${member.etcdctl} defrag ${LONG_TIMEOUT}`,
        ],
      },
  ),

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
        title: `The history has ${compacted === 0 ? "never been compacted" : "not been compacted for over a day"}`,
        evidence: `Revisions retained: ${revision - compacted}. Keys: ${keys}. ${sizes(oldest)}`,
        consequence: "The database grows with every write, until it reaches the quota.",
        fix: [
          "# This discards history older than an hour. Restart one member at a time with:",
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
      return "no member with a continuous backup has a leader";
    return (
      (isCutOff || lagMs > thresholds.backup) && {
        severity: "warning",
        title: "The continuous backup is behind",
        evidence: isCutOff
          ? `The cluster is at revision ${revision}, but the members that back it up are at ${known}.`
          : `The oldest write that is not archived is ${duration(lagMs)} old.`,
        consequence: "A restore would lose all writes since then.",
        fix: [
          '# Look for "backup failed" in the members\' logs. Until that is resolved:',
          `${live[0]!.etcdctl} snapshot save backup.db`,
        ],
      }
    );
  },

  "backup-failing": ({ live }) => {
    if (!live.some(hasBackup)) return NO_BACKUP;
    const uploaders = live.filter(({ now }) => now.metric("backup_is_uploader") > 0);
    if (uploaders.length === 0) return "no examined member uploads the backup";
    const failure = BACKUP_FAILURES.find(([name]) => uploaders.some(({ now }) => now.metric(name) > 0));
    return (
      failure !== undefined && {
        severity: "warning",
        title: "The continuous backup may not be restorable",
        evidence: failure[1],
        consequence: "A restore may fail, take long, or give corrupt data.",
        fix: [
          '# Look for "backup failed" in the members\' logs, and try a restore:',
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

function sizes({ name, now: { sizeBytes, inUseBytes, quotaBytes } }: LiveMember): string {
  const quota = quotaBytes > 0 ? ` The quota is ${humanBytes(quotaBytes)}.` : "";
  return `The database of ${name} has ${humanBytes(sizeBytes)}, with ${humanBytes(inUseBytes)} in use.${quota}`;
}

function reclaim({ now }: LiveMember): string[] {
  const isCompacted = now.metric("debugging_mvcc_compact_revision") >= now.revision;
  return [
    "etcdctl top prefixes",
    "# If live data is the cause, delete keys or raise the quota.",
    ...(isCompacted
      ? []
      : [
          "# If history is the cause, this discards all of it:",
          `etcdctl compaction --physical ${now.revision} ${LONG_TIMEOUT}`,
        ]),
    `etcdctl defrag --cluster ${LONG_TIMEOUT}`,
  ];
}
