/**
 * Boundaries of the rules. `tests/e2e/features/doctor.test.ts` provokes the findings on real
 * clusters.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { Metrics } from "../members/metrics.ts";
import { diagnose, FINDING_IDS, type Observation } from "./index.ts";
import { FSYNC, ROUND_TRIP } from "./latency-rules.ts";
import { NOT_REQUESTED } from "./observe.ts";

const DAY_MS = 86_400_000;
const NOW_MS = 1000 * DAY_MS;

interface Scene extends Partial<Observation> {
  readonly before?: string;
  readonly after?: string;
  readonly responseMs?: readonly number[];
  readonly lateMs?: number;
}

/** The findings for one member with these metrics. */
const examine = (scene: Scene) => reportOf(scene).findings;

function reportOf(
  { before = "", after = before, responseMs = [1], lateMs = 0, ...rest }: Scene,
  language: "en" | "zh" = "en",
) {
  const sample = (text: string, atMs: number) => ({
    id: "1",
    atMs,
    metrics: Metrics.parse(`etcd_server_has_leader 1\n${text}`),
  });
  const probes = responseMs.map((receivedMs) => ({ sentMs: 0, receivedMs, dateMs: 0, lateMs }));
  const endpoints = [
    { endpoint: "e", before: sample(before, NOW_MS - 5000), after: sample(after, NOW_MS), probes },
  ];
  const observation = {
    atMs: NOW_MS,
    members: [],
    endpoints,
    hashes: NOT_REQUESTED,
    certificates: [],
    ...rest,
  };
  return diagnose(observation, { language });
}

const findings = (scene: Scene) =>
  examine(scene)
    .map(({ id }) => id)
    .join();
const fixOf = (id: string, before: string) =>
  examine({ before })
    .find((it) => it.id === id)!
    .fix.join("\n");
const peers = (kind: string, ...ids: string[]) =>
  ids.map((id) => `etcd_network_${kind}_peers{Remote="${id}"} 1\n`).join("");

function syncs(fast: number, medium: number, slow: number): string {
  const all = fast + medium + slow;
  const buckets = Object.entries({ 0.128: fast, 0.512: fast + medium, "+Inf": all });
  return `${buckets.map(([le, count]) => `${FSYNC}_bucket{le="${le}"} ${count}\n`).join("")}${FSYNC}_count ${all}`;
}

test("a backup passes only if it was examined and nothing fails", () => {
  const backup = "etcd_backup_lag_seconds 0\n";
  const uploader = `${backup}etcd_backup_is_uploader 1\n`;
  const passed = (before: string) => reportOf({ before }).passed.filter((id) => id.startsWith("backup"));
  assert.deepEqual(["", backup, uploader].map(passed), [
    [],
    ["backup-lag"],
    ["backup-lag", "backup-failing"],
  ]);
  for (const name of ["snapshot_failed", "verification_failed", "corruption_suspected"])
    assert.equal(findings({ before: `${uploader}etcd_backup_${name} 1` }), "backup-failing");
});

test("a backup is behind if its only member is cut off", () => {
  const endpoints = ["3\netcd_backup_lag_seconds 0", "42"].map((text, i) => {
    const metrics = Metrics.parse(`etcd_server_has_leader 1\netcd_debugging_mvcc_current_revision ${text}`);
    const sample = { id: `${i + 1}`, atMs: NOW_MS, metrics };
    return { endpoint: `e${i}`, before: sample, after: sample, probes: [] };
  });
  assert.match(findings({ endpoints }), /backup-lag/);
});

test("a stalled member does not count for the failures that the cluster tolerates", () => {
  const endpoint = (id: string, appliedBefore: number, appliedAfter: number) => {
    const common = `etcd_server_has_leader 1\netcd_server_is_leader ${Number(id === "1")}\netcd_server_proposals_committed_total 9`;
    const sample = (applied: number, atMs: number) => ({
      id,
      atMs,
      metrics: Metrics.parse(`${common}\netcd_server_proposals_applied_total ${applied}`),
    });
    return {
      endpoint: id,
      before: sample(appliedBefore, NOW_MS - 5000),
      after: sample(appliedAfter, NOW_MS),
      probes: [],
    };
  };
  const tolerated = (applied: number) =>
    reportOf({ endpoints: [endpoint("1", 9, 9), endpoint("2", 9, 9), endpoint("3", 5, applied)] })
      .failuresTolerated;
  assert.deepEqual([tolerated(5), tolerated(6)], [0, 1]);
});

test("a member that only its peers reach neither adds a tolerated failure nor passes a comparison", () => {
  const endpoints = ["1", "2"].map((id) => {
    const text = `etcd_server_has_leader 1\n${peers("known", "3")}${peers("active", "3")}`;
    const sample = { id, atMs: NOW_MS, metrics: Metrics.parse(text) };
    return { endpoint: id, before: sample, after: sample, probes: [] };
  });
  const hashes = endpoints.map(({ endpoint: id }) => ({ id, hash: 7, revision: 1, compactRevision: 0 }));
  const report = reportOf({ endpoints, hashes: { result: "equal", hashes } });
  assert.equal(report.failuresTolerated, 0);
  for (const id of ["hash-mismatch", "leader-changes"])
    assert.equal(report.skipped.find((it) => it.id === id)?.reason, "3 was not examined");
  assert.equal(reportOf({ endpoints: endpoints.slice(1) }).failuresTolerated, 0);
});

test("with one member down and another not examined, the doctor does not claim that a quorum exists", () => {
  const text = `etcd_server_has_leader 1\n${peers("known", "2")}${peers("known", "3")}${peers("active", "2")}`;
  const sample = { id: "1", atMs: NOW_MS, metrics: Metrics.parse(text) };
  const findings = examine({ endpoints: [{ endpoint: "1", before: sample, after: sample, probes: [] }] });
  assert.equal(
    findings.find(({ id }) => id === "member-down")?.consequence,
    "The number of further failures tolerated is unknown without an examination of 2.",
  );
});

test("members differ if their releases or commits do, or if one runs upstream", () => {
  const build = (release: string, commit: string) =>
    `etcd_server_build_info{commit="${commit}",release="${release}"} 1`;
  const evidence = (...builds: string[]) => {
    const endpoints = builds.map((text, i) => {
      const metrics = Metrics.parse(`etcd_server_version{server_version="3.7.1"} 1\n${text}`);
      const sample = { id: `${i + 1}`, atMs: NOW_MS, metrics };
      return { endpoint: `e${i}`, before: sample, after: sample, probes: [] };
    });
    return examine({ endpoints }).find(({ id }) => id === "version-mismatch")?.evidence;
  };
  const first = build("0.1.0", "a");
  assert.deepEqual(
    [first, build("0.1.0", "b"), build("0.2.0", "a"), ""].map((second) => evidence(first, second)),
    [
      undefined,
      "1 runs etcd-ts 0.1.0+a, 2 runs etcd-ts 0.1.0+b.",
      "1 runs etcd-ts 0.1.0+a, 2 runs etcd-ts 0.2.0+a.",
      "1 runs etcd-ts 0.1.0+a, 2 runs 3.7.1.",
    ],
  );
});

test("a check of every member does not pass while one of them was not examined", () => {
  const ids = ["version-mismatch", "no-checksums"];
  const passed = (more: string) =>
    reportOf({ before: `etcd_server_page_checksums 1\n${more}` }).passed.filter((id) => ids.includes(id));
  assert.deepEqual([passed(""), passed(peers("known", "2"))], [ids, []]);
});

test("a disk is judged by its recent syncs, and not by one outlier", () => {
  assert.equal(findings({ after: syncs(5, 0, 1) }), "");
  assert.equal(findings({ after: syncs(1000, 0, 9) }), "");
  assert.equal(findings({ after: syncs(100, 0, 2) }), "slow-disk");
  assert.equal(findings({ after: syncs(9, 10, 0) }), "slow-disk");
  assert.equal(findings({ before: syncs(0, 0, 50), after: syncs(10, 0, 50) }), "");
  assert.equal(findings({ before: syncs(70, 0, 2) }), "");
  assert.equal(findings({ before: syncs(0, 0, 50) }), "slow-disk");
});

test("CPU starvation is not confused with a slow disk, with network latency or with a busy observer", () => {
  assert.equal(findings({ responseMs: [1, 30, 60, 90], after: syncs(0, 0, 9) }), "cpu-starvation");
  assert.equal(findings({ responseMs: [300, 301, 305, 310] }), "");
  assert.equal(findings({ responseMs: [1, 1, 1, 1, 900] }), "");
  assert.equal(findings({ responseMs: [1, 30, 60, 90], lateMs: 40 }), "");
});

test("a disk is not blamed while CPU starvation cannot be ruled out", () => {
  for (const scene of [{ lateMs: 40 }, { responseMs: [] }]) {
    const report = reportOf({ ...scene, after: syncs(0, 0, 9) });
    assert.deepEqual(report.findings, []);
    assert.ok(!report.passed.includes("slow-disk"));
  }
});

function stalls(cause: string, seconds: number, cpuSeconds: number): string {
  return Object.entries({ stalls: 2, stall_seconds: seconds, stall_cpu_seconds: cpuSeconds })
    .map(([name, value]) => `etcd_server_${name}_total{cause="${cause}"} ${value}\n`)
    .join("");
}

test("a stall of the event loop is told from CPU starvation and from a slow disk", () => {
  const late = [1, 300, 600, 900];
  const commits = syncs(0, 0, 9).replaceAll(FSYNC, "etcd_disk_backend_commit_duration_seconds");
  const stalled = reportOf({ responseMs: late, after: stalls("request", 2, 1.9) + commits });
  assert.deepEqual(
    stalled.findings.map(({ id }) => id),
    ["event-loop-stall"],
  );
  assert.match(stalled.findings[0]!.evidence, /2s and used 1.9s of CPU time, mostly for requests of its/);
  assert.ok(!stalled.passed.includes("slow-disk") && !stalled.passed.includes("cpu-starvation"));
  assert.equal(findings({ after: commits }), "slow-disk");
  assert.equal(findings({ after: stalls("request", 2, 1.9) + syncs(0, 0, 9) }), "event-loop-stall,slow-disk");
  assert.equal(findings({ responseMs: late, after: stalls("not-running", 4, 0.1) }), "cpu-starvation");
  assert.equal(
    findings({ responseMs: late, after: stalls("request", 4, 0.6) }),
    "event-loop-stall,cpu-starvation",
  );
});

test("stalls without a CPU are reported as CPU starvation, even if no probe was late", () => {
  assert.equal(findings({ after: stalls("not-running", 4, 0.1) + syncs(0, 0, 9) }), "cpu-starvation");
});

test("a stall of the event loop is not reported as a slow network", () => {
  const endpoint = (id: string, to: string, more: string) => {
    const trips = `${ROUND_TRIP}_count{To="${to}"} 1\n${ROUND_TRIP}_sum{To="${to}"} 1\n`;
    const sample = (text: string) => ({
      id,
      atMs: NOW_MS,
      metrics: Metrics.parse(`etcd_server_has_leader 1\n${peers("active", to)}${text}`),
    });
    const probes = [{ sentMs: 0, receivedMs: 1, dateMs: 0, lateMs: 0 }];
    return { endpoint: id, before: sample(""), after: sample(trips + more), probes };
  };
  const withStalls = (text: string) =>
    findings({ endpoints: [endpoint("1", "2", text), endpoint("2", "1", "")] });
  assert.equal(withStalls(""), "slow-network");
  assert.equal(withStalls(stalls("unknown", 1, 1)), "event-loop-stall");
});

test("earlier stalls are counted relative to the uptime", () => {
  const after = (uptimeMs: number) =>
    findings({
      before: `${stalls("request", 3, 3)}process_start_time_seconds ${(NOW_MS - uptimeMs) / 1000}`,
    });
  assert.deepEqual([after(60_000), after(DAY_MS)], ["event-loop-stall", ""]);
});

test("the check for stalls passes only for a member that reports them", () => {
  assert.ok(reportOf({ before: stalls("request", 0, 0) }).passed.includes("event-loop-stall"));
  assert.deepEqual(
    reportOf({}).skipped.find(({ id }) => id === "event-loop-stall"),
    { id: "event-loop-stall", reason: "1: it does not report stalls" },
  );
});

test("elections are counted relative to the uptime", () => {
  const elections = (count: number, uptimeMs: number) =>
    findings({
      before: `etcd_server_leader_changes_seen_total ${count}\nprocess_start_time_seconds ${(NOW_MS - uptimeMs) / 1000}`,
    });
  assert.deepEqual(
    [elections(4, 60_000), elections(5, 60_000), elections(50, DAY_MS)],
    ["", "leader-changes", ""],
  );
});

test("a short-lived certificate is reported only when its renewal is overdue", () => {
  const certificate = (ageDays: number, leftDays: number) =>
    findings({
      certificates: [
        { url: "u", notBeforeMs: NOW_MS - ageDays * DAY_MS, notAfterMs: NOW_MS + leftDays * DAY_MS },
      ],
    });
  assert.deepEqual([certificate(334, 31), certificate(2, 1)], ["", ""]);
  assert.deepEqual([certificate(336, 29), certificate(9, 1)], Array(2).fill("certificate-expiry"));
});

test("metrics are filtered, summed, subtracted and interpolated", () => {
  const metrics = Metrics.parse(
    `# HELP a 1\na{x="} \\"",y="1"} 2 123\na{x="b",y="1"} 3e0\n${syncs(2, 2, 1)}`,
  );
  assert.deepEqual([metrics.get("a"), metrics.get("a", { x: '} "' }), metrics.get("b")], [5, 2, undefined]);
  assert.equal(metrics.since(Metrics.parse('a{x="b",y="1"} 1')).get("a"), 4);
  assert.deepEqual(
    [0.2, 0.6, 1].map((q) => metrics.quantile(FSYNC, q)),
    [0.064, 0.32, 0.512],
  );
});

test("the guide lists every finding", () => {
  const guide = readFileSync(new URL("../../../../docs/guides/doctor.md", import.meta.url), "utf8");
  for (const id of FINDING_IDS) assert.ok(guide.includes(`| \`${id}\` |`), id);
});

test("a fix that blocks a member waits for it, and warns if the quorum needs it", () => {
  const cluster = `etcd_mvcc_db_total_size_in_bytes 1e9\n${peers("known", "2", "3")}`;
  assert.match(fixOf("fragmented", cluster + peers("active", "2")), /^# Caution.* defrag --command-timeout/s);
  assert.match(fixOf("fragmented", cluster + peers("active", "2", "3")), /^# Caution/, "not examined");
  const endpoints = ["1", "2", "3"].map((id) => {
    const sample = { id, atMs: NOW_MS, metrics: Metrics.parse(`etcd_server_has_leader 1\n${cluster}`) };
    return { endpoint: id, before: sample, after: sample, probes: [] };
  });
  const { fix } = examine({ endpoints }).find(({ id }) => id === "fragmented")!;
  assert.doesNotMatch(fix.join(), /Caution/);
});

test("a report in Chinese has the same findings and commands, and no English prose", () => {
  const scene = {
    before: `etcd_mvcc_db_total_size_in_bytes 1e9\n${peers("known", "2", "3")}${peers("active", "2")}${syncs(0, 0, 50)}`,
  };
  const [english, chinese] = [reportOf(scene), reportOf(scene, "zh")];
  const commands = ({ findings }: typeof english) =>
    findings.map(({ id, fix }) => [id, ...fix.map((line) => line.replace(/^# .*/, "#"))]);
  assert.deepEqual(commands(chinese), commands(english));
  assert.deepEqual(
    chinese.findings.map(({ title }) => title),
    ["3 已宕机", "整理 1 的碎片可释放 1.0 GB", "1 的磁盘很慢"],
  );
  const prose = chinese.findings.flatMap(({ evidence, consequence, fix }) => [
    evidence,
    consequence,
    ...fix.filter((line) => line.startsWith("#")),
  ]);
  for (const text of [...prose, ...chinese.skipped.map(({ reason }) => reason)])
    assert.match(text, /^(?!.*[a-z] [a-z]).*\p{Script=Han}/u);
});

test("metrics cannot inject a command into a fix", () => {
  assert.match(fixOf("member-down", peers("known", "2;reboot")), /member replace '2;reboot' /);
});
