/** Checks the alert rules and the dashboard with promtool, and against the metrics of a cluster. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Cluster, eventually, mustRun, ours, scrape, scratch } from "@etcd-ts/harness";
import { parse } from "yaml";
import { call, newLocation } from "../../fixtures/backup-calls.ts";
import { CHART, PROMTOOL, without } from "./chart.ts";

const skip = without(PROMTOOL);
const ALERTS = join(CHART, "monitoring/alerts.yaml");
const RULES: { alert: string; expr: string }[] = parse(readFileSync(ALERTS, "utf8")).groups.flatMap(
  ({ rules }: { rules: unknown }) => rules,
);
const DASHBOARD: {
  panels: { targets: { expr: string }[] }[];
  templating: { list: { query: string }[] };
} = JSON.parse(readFileSync(join(CHART, "monitoring/dashboard.json"), "utf8"));
const QUERIES = DASHBOARD.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr));

/** A metric, with a sample each minute of a cluster in trouble, and of one that is not. */
type Series = [metric: string, bad: string, good: string];

/** The minute at which the alert must fire for the first cluster alone. The clock starts at 0. */
const CASES: Record<string, [minute: number, ...series: Series[]]> = {
  EtcdNoLeader: [5, ["etcd_server_has_leader", "1 0x4", "1x4 0"]],
  EtcdAllMembersDown: [5, ["etcd_server_has_leader", "1 stale", "1x4 stale"]],
  // A rolling restart of three members elects at most three leaders.
  EtcdFrequentElections: [15, ["etcd_server_leader_changes_seen_total", "1+1x15", "1 2 3 4x12"]],
  EtcdQuotaAlmostFull: [
    15,
    ["etcd_mvcc_db_total_size_in_bytes", "81x15", "79x10 90x4"],
    ["etcd_server_quota_backend_bytes", "100x15", "100x15"],
  ],
  EtcdQuotaFull: [
    1,
    ["etcd_mvcc_db_total_size_in_bytes", "50 99", "99 90"],
    ["etcd_server_quota_backend_bytes", "100 100", "100 100"],
  ],
  EtcdAlarm: [1, ['etcd_debugging_server_alarms,alarm_type="NOSPACE"', "0 1", "1 0"]],
  EtcdBackupBehind: [10, ["etcd_backup_lag_seconds", "0+60x10", "5x8 70 130"]],
  EtcdBackupCutOff: [
    20,
    ["etcd_debugging_mvcc_current_revision", "10+60x20", "10+60x20"],
    ["etcd_backup_archived_revision", "10x20", "5+60x20"],
  ],
  EtcdBackupStopped: [20, ["etcd_backup_lag_seconds", "0 stale", "0x15 stale"]],
  EtcdBackupGap: [70, ["etcd_backup_gaps_total", "0x60 1x10", "0 1x70"]],
  EtcdBackupSnapshotFailing: [40, ["etcd_backup_snapshot_failed", "1x40", "0x30 1x10"]],
  EtcdBackupCorruptionSuspected: [1, ["etcd_backup_corruption_suspected", "0 1", "1 0"]],
  EtcdBackupVerificationFailed: [1, ["etcd_backup_verification_failed", "0 1", "1 0"]],
  EtcdBackupUnverified: [
    2900,
    ["etcd_backup_last_verification_timestamp_seconds", "0x2900", "0x1449 87000x1450"],
  ],
  EtcdDatabaseRepaired: [1500, ["etcd_server_repair_timestamp_seconds", "0x99 6000x1400", "0 60x1499"]],
  EtcdPageChecksumsMissing: [70, ["etcd_server_page_checksums", "0x70", "1x70"]],
  EtcdChecksumScanOverdue: [
    4400,
    ["etcd_server_page_checksums_scanned_timestamp_seconds", "0x4400", "0x4400"],
    ["process_start_time_seconds", "0x4400", "0x4390 263500x9"],
    ["etcd_server_page_checksums", "1x4400", "1x4400"],
  ],
  EtcdEventLoopBlocked: [
    20,
    ['etcd_server_stall_cpu_seconds_total,cause="request"', "0+1x20", "0x18 2 2"],
    ['etcd_server_stall_cpu_seconds_total,cause="not-running"', "0x20", "0+1x20"],
  ],
  EtcdProcessStarved: [
    20,
    ['etcd_server_stall_seconds_total,cause="not-running"', "0+1x20", "0+0.1x20"],
    ['etcd_server_stall_seconds_total,cause="request"', "0x20", "0+1x20"],
  ],
  EtcdClientMemoryExhausted: [10, ["etcd_client_memory_cut_offs_total", "0x8 3 3", "0 3x9"]],
  EtcdFollowerBehind: [10, ['etcd_server_follower_lag_seconds,To="a"', "0+60x10", "0x8 20 80"]],
};

function fileOf(contents: object): string {
  const path = join(scratch(), "file.json");
  writeFileSync(path, JSON.stringify(contents));
  return path;
}

const ruleFileOf = (rules: readonly object[]) => fileOf({ groups: [{ name: "test", rules }] });

test("each alert fires for a cluster in trouble, and not for its neighbor", { skip }, async () => {
  await mustRun(PROMTOOL, ["check", "rules", ALERTS]);
  assert.deepEqual(
    Object.keys(CASES),
    RULES.map(({ alert }) => alert),
  );
  // One rule at a time: evaluating all of them over the days that some need takes long.
  for (const rule of RULES) {
    const [minute, ...series] = CASES[rule.alert]!;
    const input = series.flatMap(([metric, bad, good]) =>
      Object.entries({ bad, good }).map(([job, values]) => ({
        series: `${metric.replace(/^\w+/, `$&{job="${job}"`)}}`,
        values,
      })),
    );
    const firing = {
      expr: `count by (job) (ALERTS{alertname="${rule.alert}", alertstate="firing"})`,
      eval_time: `${minute}m`,
      exp_samples: [{ labels: '{job="bad"}', value: 1 }],
    };
    const tests = [{ interval: "1m", input_series: input, promql_expr_test: [firing] }];
    await mustRun(PROMTOOL, ["test", "rules", fileOf({ rule_files: [ruleFileOf([rule])], tests })]);
  }
});

test("the dashboard's expressions parse", { skip }, async () => {
  const rules = QUERIES.map((query, i) => ({
    record: `query_${i}`,
    expr: query.replaceAll("$__rate_interval", "1m"),
  }));
  await mustRun(PROMTOOL, ["check", "rules", ruleFileOf(rules)]);
});

test("a leader exports every metric of the alerts and the dashboard, and each has a selector", async (t) => {
  const expressions = [...RULES.map(({ expr }) => expr), ...QUERIES].join("\n");
  const metric = /\b(?:etcd|process)_\w+/g;
  assert.doesNotMatch(expressions, new RegExp(`${metric.source}\\b(?!\\{job=(~"\\.\\+"|"\\$job"))`));
  const names = `${expressions} ${DASHBOARD.templating.list.map(({ query }) => query)}`.match(metric)!;
  const cluster = await Cluster.startIn(t, 2, {
    program: ours("etcd"),
    flags: [`--backup-url=${await newLocation()}`, "--auto-repair"],
  });
  // The metric of alarms appears with the first one.
  await call(cluster.members[0]!, "maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm: "NOSPACE" });
  const exported = await eventually(async () => {
    const text = await scrape((await cluster.leader(cluster.members[0]!)).clientUrl);
    return text.includes("\netcd_server_is_leader 1") && text;
  });
  assert.deepEqual(
    names.filter((name) => !new RegExp(`^${name}[ {]`, "m").test(exported)),
    [],
  );
});
