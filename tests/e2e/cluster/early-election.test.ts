/** Elections after the leader's process has ended, with real sockets. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Cluster, etcdctl, eventually, ours, until } from "@etcd-ts/harness";

const HINT = "leader refuses connections";

async function killLeader(t: TestContext, flags: string[]) {
  const cluster = await Cluster.startIn(t, 3, { program: ours("etcd"), flags });
  const leader = await cluster.leader(cluster.members[0]!);
  const followers = cluster.members.filter((member) => member !== leader);
  const isConnected = async () =>
    (await Promise.all(followers.map((it) => it.metric("etcd_network_active_peers")))).every(
      (it) => it === 2,
    );
  await until(isConnected);
  await leader.stop("SIGKILL");
  await eventually(() => etcdctl(followers[0]!, "put", "k", "v"), { timeoutMs: 30_000 });
  return followers;
}

test("a cluster starts, and outlives its leader, without waiting for an election timeout", async (t) => {
  for (const { log } of await killLeader(t, ["--election-timeout=50000", "--heartbeat-interval=200"]))
    assert.ok(log.includes(HINT));
});

test("--early-election=false leaves the election to the timeout", async (t) => {
  for (const { log } of await killLeader(t, ["--early-election=false"])) assert.ok(!log.includes(HINT));
});

test("a rolling restart fails no write and no readiness probe at the other members", async (t) => {
  const { members } = await Cluster.startIn(t, 3, { program: ours("etcd") });
  const put = { method: "POST", body: JSON.stringify({ key: btoa("k") }) };
  const failures: string[] = [];
  for (const member of members) {
    let isRestarting = true;
    const repeat = async (url: string, request?: RequestInit) => {
      while (isRestarting) {
        const response = await fetch(url, request);
        const text = await response.text();
        if (!response.ok) failures.push(`${url}: ${text}`);
      }
    };
    const clients = members
      .filter((other) => other !== member)
      .flatMap(({ clientUrl }) => [repeat(`${clientUrl}/v3/kv/put`, put), repeat(`${clientUrl}/readyz`)]);
    await member.stop();
    await member.start();
    isRestarting = false;
    await Promise.all(clients);
  }
  assert.deepEqual(failures, []);
});
