/**
 * Checks that all histograms of durations are filled: it runs a workload that uses every part of a
 * single member, and then reads the counts.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdctl, Member, ours, until } from "@etcd-ts/harness";
import { WebSocket } from "ws";

/** Histograms of work that needs several members. */
const OF_CLUSTERS = [
  "etcd_snap_db_fsync_duration_seconds",
  "etcd_snap_db_save_total_duration_seconds",
  "etcd_network_peer_round_trip_time_seconds",
  "etcd_network_snapshot_send_total_duration_seconds",
  "etcd_network_snapshot_receive_total_duration_seconds",
  "etcd_server_follower_write_duration_seconds",
];
/** The golden transcripts compare the values of the other counters and gauges with upstream's. */
const POSITIVE = [
  "etcd_debugging_mvcc_db_compaction_keys_total",
  "etcd_debugging_mvcc_db_compaction_last",
  "etcd_debugging_mvcc_events_total",
  "etcd_debugging_mvcc_watch_stream_total",
  "etcd_debugging_mvcc_watcher_total",
  "etcd_disk_wal_write_bytes_total",
  "etcd_mvcc_db_total_size_in_bytes",
  "etcd_mvcc_db_total_size_in_use_in_bytes",
  "etcd_mvcc_txn_total",
  "etcd_network_client_grpc_received_bytes_total",
  "etcd_network_client_grpc_sent_bytes_total",
  "etcd_server_go_version",
  "etcd_server_id",
  "etcd_server_proposals_applied_total",
  "etcd_server_proposals_committed_total",
  "os_fd_limit",
  "os_fd_used",
];

async function post(member: Member, path: string, body: object = {}): Promise<string> {
  const url = `${member.clientUrl}${path}?encoding=utf8`;
  const response = await fetch(url, { method: "POST", body: JSON.stringify(body) });
  const text = await response.text();
  assert.equal(response.status, 200, `${path}: ${text}`);
  return text;
}

/** Opens a watch that gets an event and a progress response. */
async function watch(member: Member): Promise<WebSocket> {
  const socket = new WebSocket(`${member.clientUrl.replace("http", "ws")}/v3/watch?encoding=utf8`);
  const lines: string[] = [];
  socket.addEventListener("message", ({ data }) => lines.push(String(data)));
  const received = (part: string) => until(() => lines.some((line) => line.includes(part)));
  await new Promise((resolve) => socket.addEventListener("open", resolve, { once: true }));
  socket.send('{"create_request":{"key":"k"}}');
  await received('"created":true');
  await post(member, "/v3/kv/put", { key: "k", value: "watched" });
  await received('"events"');
  socket.send('{"progress_request":{}}');
  await received('"watch_id":"-1"');
  return socket;
}

function countsOf(text: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [, name = "", value] of text.matchAll(/^(\w+)_count(?:\{[^}]*\})? (\S+)$/gm))
    counts.set(name, (counts.get(name) ?? 0) + Number(value));
  return counts;
}

test("a single member's histograms have observations, and its counters rise", async () => {
  const flags = ["--metrics=extensive", "--snapshot-count=10", "--watch-progress-notify-interval=100ms"];
  const member = await Member.create({ program: ours("etcd"), flags });
  try {
    await member.start();
    await post(member, "/v3/lease/grant", { ID: "7", TTL: "600" });
    for (let i = 0; i < 30; i++) await post(member, "/v3/kv/put", { key: "k", value: String(i), lease: "7" });
    await post(member, "/v3/kv/range", { key: "k" });
    await post(member, "/v3/kv/txn", {
      success: [{ request_put: { key: "t" } }, { request_put: { key: "u" } }],
    });
    await etcdctl(member, "get", "k");
    const socket = await watch(member);
    await post(member, "/v3/kv/compaction", { revision: "20", physical: true });
    await post(member, "/v3/maintenance/hash");
    await post(member, "/v3/maintenance/hashkv");
    await post(member, "/v3/maintenance/snapshot");
    await post(member, "/v3/maintenance/defragment");
    await member.logged("saved snapshot to disk");
    const text = await member.metrics();
    const counts = countsOf(text);
    const histograms = [...text.matchAll(/^# TYPE (\S+) histogram$/gm)]
      .map(([, name = ""]) => name)
      .filter((name) => !OF_CLUSTERS.includes(name));
    const unseen = histograms.filter((name) => !((counts.get(name) ?? 0) > 0));
    assert.deepEqual(unseen, []);
    assert.ok(histograms.length >= 25, String(histograms.length));
    for (const name of POSITIVE) assert.ok((await member.metric(name)) > 0, name);
    socket.close();
  } finally {
    await member.dispose();
  }
});
