/**
 * /metrics: which families, types, labels and label values there are, and the values that a fixed
 * workload leaves.
 */

import { setTimeout as sleep } from "node:timers/promises";
import type { CaseRun } from "../../case-run.ts";
import type { Mask } from "../../mask.ts";
import type { CaseMember } from "../../sandbox.ts";
import type { Body, Headers } from "../http.ts";
import { base64, exchange } from "../http.ts";
import type { Family, Sample } from "../metrics.ts";
import { describe, isRuntime, parseMetrics } from "../metrics.ts";

// Values that follow from the workload alone.
const COUNTED = [
  "etcd_debugging_mvcc_current_revision",
  "etcd_debugging_mvcc_compact_revision",
  "etcd_debugging_mvcc_db_compaction_keys_total",
  "etcd_debugging_mvcc_events_total",
  "etcd_debugging_mvcc_keys_total",
  "etcd_debugging_mvcc_pending_events_total",
  "etcd_debugging_mvcc_slow_watcher_total",
  "etcd_debugging_mvcc_watch_stream_total",
  "etcd_debugging_mvcc_watcher_total",
  "etcd_debugging_mvcc_total_put_size_in_bytes",
  "etcd_debugging_lease_granted_total",
  "etcd_debugging_lease_revoked_total",
  "etcd_debugging_lease_renewed_total",
  "etcd_debugging_auth_revision",
  "etcd_debugging_server_lease_expired_total",
  "etcd_mvcc_put_total",
  "etcd_mvcc_delete_total",
  "etcd_mvcc_txn_total",
  "etcd_mvcc_range_total",
  "etcd_server_has_leader",
  "etcd_server_is_leader",
  "etcd_server_is_learner",
  "etcd_server_leader_changes_seen_total",
  "etcd_server_proposals_failed_total",
  "etcd_server_proposals_pending",
  "etcd_server_health_success",
  "etcd_server_health_failures",
  "etcd_server_quota_backend_bytes",
  "etcd_server_read_indexes_failed_total",
  "etcd_server_slow_apply_total",
  "etcd_server_version",
  "etcd_cluster_version",
  "etcd_server_client_requests_total",
  "etcd_server_healthchecks_total",
  "etcd_server_healthcheck",
  "etcd_server_feature_enabled",
  "etcd_debugging_server_alarms",
];
// Families that appear some time after the start.
const TIMED = ["etcd_network_peer_round_trip_time_seconds"];
const COUNTED_GRPC = [
  "grpc_server_handled_total",
  "grpc_server_started_total",
  "grpc_server_msg_received_total",
  "grpc_server_msg_sent_total",
];

export default async function run(t: CaseRun) {
  const fresh = await (await t.sandbox.member({}, "m1")).start();
  await page(t, fresh.clientPort, "fresh", "a fresh single member");

  const used = await (await t.sandbox.member({}, "m2")).start();
  await workload(used.clientPort);
  const families = await page(t, used.clientPort, "workload", "a single member after a fixed workload");
  const out = t.file("values");
  out.title("values after the fixed workload");
  for (const name of COUNTED)
    for (const line of samples(families.get(name), t.mask, name, false)) out.line(line);
  for (const name of COUNTED_GRPC)
    for (const line of samples(families.get(name), t.mask, name, true)) out.line(line);
  out.title("observations of histograms after the fixed workload");
  for (const name of [
    "etcd_server_apply_duration_seconds",
    "etcd_server_range_duration_seconds",
    "etcd_server_request_duration_seconds",
    "etcd_debugging_lease_ttl_total",
    "etcd_mvcc_hash_rev_duration_seconds",
    "etcd_disk_backend_defrag_duration_seconds",
  ]) {
    const family = families.get(name);
    const counts = (family?.samples ?? [])
      .filter((sample) => sample.name === `${name}_count`)
      .map((sample) => render(sample, t.mask))
      .sort();
    for (const line of counts.length > 0 ? counts : [`${name} absent`]) out.line(line);
  }

  const members = await t.sandbox.members(3, {}, "c");
  for (const member of members) member.launch();
  for (const member of members) await member.ready();
  const leader = await leaderOf(members);
  await workload(leader.clientPort);
  await sleep(1000);
  await page(t, leader.clientPort, "cluster", "the leader of three members after the workload");

  const extensive = await (await t.sandbox.member({ metrics: "extensive" }, "m4")).start();
  await workload(extensive.clientPort);
  await page(
    t,
    extensive.clientPort,
    "extensive",
    "a single member with --metrics=extensive after the workload",
  );

  const responses = t.file();
  for (const [title, headers] of [
    ["text", {}],
    ["accept text/plain", { Accept: "text/plain" }],
    ["accept OpenMetrics", { Accept: "application/openmetrics-text" }],
    ["accept OpenMetrics 1.0.0", { Accept: "application/openmetrics-text; version=1.0.0" }],
    [
      "accept protobuf",
      {
        Accept:
          "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited",
      },
    ],
    ["accept JSON", { Accept: "application/json" }],
    ["gzip", { "Accept-Encoding": "gzip" }],
    ["deflate", { "Accept-Encoding": "deflate" }],
    ["text version 1.0.0", { Accept: "text/plain; version=1.0.0; escaping=allow-utf-8" }],
  ] as const) {
    const response = await exchange({ port: fresh.clientPort, path: "/metrics", headers });
    responses.title(title);
    for (const [name, value] of Object.entries(headers)) responses.line(`${name}: ${value}`);
    responses.line(`---- ${response.status}`);
    for (const name of ["content-type", "content-encoding", "transfer-encoding", "content-length", "vary"])
      if (response.headers?.[name])
        responses.line(`${name}: ${name === "content-length" ? "<length>" : response.headers[name]}`);
    const text = String(response.body);
    responses.line(
      `ends in # EOF: ${text.endsWith("# EOF\n")}, has TYPE lines: ${text.includes("# TYPE ")}, one HELP line for each family: ${(text.match(/^# HELP /gm) ?? []).length === (text.match(/^# TYPE /gm) ?? []).length}`,
    );
  }
}

async function leaderOf(members: CaseMember[]) {
  for (const member of members) {
    const status = JSON.parse(
      (
        await exchange({
          port: member.clientPort,
          method: "POST",
          path: "/v3/maintenance/status",
          body: "{}",
        })
      ).body.toString(),
    );
    if (status.leader === status.header.member_id) return member;
  }
  throw new Error("no leader");
}

async function page(t: CaseRun, port: number, part: string, title: string) {
  const { body } = await exchange({ port, path: "/metrics" });
  const families = parseMetrics(String(body));
  for (const name of TIMED) families.delete(name);
  for (const [name, wanted] of [
    [part, (family: string) => !isRuntime(family)],
    [`${part}-runtime`, isRuntime],
  ] as const) {
    const out = t.file(name);
    out.title(title);
    out.line(describe(new Map([...families].filter(([family]) => wanted(family))), t.mask));
  }
  return families;
}

const render = ({ name, labels, value }: Sample, mask: Mask) =>
  `${name}${labels.length > 0 ? `{${labels.map(([label, v]) => `${label}="${mask.text(v)}"`).join(",")}}` : ""} ${value}`;

function samples(family: Family | undefined, mask: Mask, name: string, onlyNonZero?: boolean) {
  if (!family) return [`${name} absent`];
  const shown = family.samples
    .filter(({ value }) => !onlyNonZero || value !== "0")
    .map((sample) => render(sample, mask))
    .sort();
  return shown.length > 0 ? shown : [`${name} has no samples`];
}

/** The same requests every time, each completed before the next. */
async function workload(port: number) {
  const post = (path: string, body?: Body, headers: Headers = {}) =>
    exchange({ port, method: "POST", path: `/v3/${path}`, body: JSON.stringify(body), headers });
  for (let i = 0; i < 5; i++) await post("kv/put", { key: base64(`k${i}`), value: base64("0123456789") });
  await post("kv/put", { key: base64("k0"), value: base64("x") });
  for (let i = 0; i < 3; i++) await post("kv/range", { key: base64("k0") });
  await post("kv/range", { key: base64("k0"), serializable: true });
  await post("kv/range", { key: base64("k"), range_end: base64("l") });
  await post("kv/range", {});
  await post("kv/deleterange", { key: base64("k4") });
  await post("kv/txn", { success: [{ request_put: { key: base64("t"), value: base64("1") } }] });
  await post("kv/txn", { success: [{ request_range: { key: base64("t") } }] });
  await post("kv/compaction", { revision: 4, physical: true });
  await post("kv/compaction", { revision: 1 });
  await post("lease/grant", { ID: 7, TTL: 100 });
  await post("lease/keepalive", { ID: 7 });
  await post("lease/timetolive", { ID: 7 });
  await post("lease/revoke", { ID: 7 });
  await post("lease/revoke", { ID: 99 });
  await post("auth/role/add", { name: "r" });
  await post("auth/user/get", { name: "nobody" });
  await post("cluster/member/list", {});
  await post("maintenance/status", {}, { "Grpc-Metadata-Client-Api-Version": "3.7" });
  await post("maintenance/hashkv", {});
  await post("maintenance/alarm", { action: "ACTIVATE", memberID: "5", alarm: "NOSPACE" });
  await post("maintenance/alarm", { action: "DEACTIVATE", memberID: "5", alarm: "NOSPACE" });
  await post("maintenance/defragment", {});
  await exchange({ port, path: "/health" });
  await exchange({ port, path: "/livez" });
  await exchange({ port, path: "/readyz" });
  await sleep(300);
}
