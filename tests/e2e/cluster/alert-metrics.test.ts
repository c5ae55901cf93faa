/** The metrics that alerts and dashboards use change under the faults that they report. */
import { test } from "node:test";
import { Cluster, type Member, ours, until } from "@etcd-ts/harness";

test("a lagging member, a lost quorum and an alarm show in the metrics", async (t) => {
  const flags = ["--snapshot-count=5", "--snapshot-catchup-entries=1", "--warning-apply-duration=1ns"];
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags });
  const [one, two, three] = cluster.members as [Member, Member, Member];
  /** Repeats `provoke` until each metric has been above 0 on one of the members. */
  const expectRise = async (members: Member[], names: string[], provoke = (): unknown => undefined) => {
    await until(
      async () => {
        await provoke();
        const text = (await Promise.all(members.map((member) => member.metrics()))).join();
        names = names.filter((name) => !isPositive(text, name));
        return names.length === 0;
      },
      { failure: `not all rose: ${names}`, intervalMs: 200 },
    );
  };

  await Promise.all([one.start(), two.start()]);
  await expectRise(
    [one, two],
    ["etcd_server_slow_apply_total", "etcd_debugging_server_lease_expired_total"],
    () => post(one, "lease/grant", { TTL: 1 }),
  );
  await expectRise(
    [one, two],
    [
      "etcd_network_peer_sent_failures_total",
      "etcd_network_peer_sent_bytes_total",
      "etcd_network_peer_received_bytes_total",
      "etcd_network_active_peers",
      "etcd_network_known_peers",
    ],
  );
  await until(
    async () => {
      await post(one, "kv/put");
      return [one, two].every(({ log }) => log.split("saved snapshot").length > 3);
    },
    { failure: "the logs are not compacted", intervalMs: 200 },
  );
  await three.start();
  await expectRise(
    [one, two],
    ["etcd_network_snapshot_send_success", "etcd_network_snapshot_send_total_duration_seconds"],
  );
  await expectRise(
    [three],
    [
      "etcd_network_snapshot_receive_success",
      "etcd_network_snapshot_receive_total_duration_seconds",
      "etcd_snap_db_fsync_duration_seconds",
      "etcd_snap_db_save_total_duration_seconds",
    ],
  );

  // Their connections stay open, so only the read timeout reveals the failure.
  for (const { pid } of [two, three]) process.kill(pid, "SIGSTOP");
  await expectRise(
    [one],
    [
      "etcd_server_proposals_pending",
      "etcd_server_proposals_failed_total",
      "etcd_server_slow_read_indexes_total",
      "etcd_server_read_indexes_failed_total",
      "etcd_server_health_failures",
      "etcd_network_disconnected_peers_total",
    ],
    () =>
      void Promise.allSettled([post(one, "kv/put"), post(one, "kv/range"), fetch(`${one.clientUrl}/health`)]),
  );
  await until(async () => /lost TCP streaming.*stream-reader-type.*i\/o timeout/.test(one.log), {
    failure: "no read timeout",
    intervalMs: 200,
  });
  for (const { pid } of [two, three]) process.kill(pid, "SIGCONT");
  await until(async () => !isPositive(await one.metrics(), "etcd_server_proposals_pending"), {
    failure: "proposals stay pending",
    intervalMs: 200,
  });

  await expectRise([one], ["etcd_debugging_server_alarms"], () =>
    post(one, "maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm: "NOSPACE" }),
  );
});

async function post({ clientUrl }: Member, path: string, body: object = { key: "aw==" }): Promise<string> {
  return (await fetch(`${clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })).text();
}

function isPositive(metrics: string, name: string): boolean {
  return new RegExp(`^${name}(_count)?(\\{.*\\})? [1-9]`, "m").test(metrics);
}
