/** Elections after the leader's process has ended, with real sockets. */

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Cluster, etcdctl, eventually, Member, ours, until } from "@etcd-ts/harness";
import { ALL, connect, kv, put } from "../../fixtures/proxy-calls.ts";

const HINT = "leader refuses connections";
/** Longer than these tests wait for a response. */
const LONG_TIMEOUT = ["--election-timeout=50000", "--heartbeat-interval=200"];

async function startConnected(t: TestContext, flags: string[]) {
  const cluster = await Cluster.startIn(t, 3, { program: ours("etcd"), flags });
  const leader = await cluster.leader(cluster.members[0]!);
  const followers = cluster.members.filter((member) => member !== leader);
  const isConnected = async () =>
    (await Promise.all(followers.map((it) => it.metric("etcd_network_active_peers")))).every(
      (it) => it === 2,
    );
  await until(isConnected);
  return { leader, followers };
}

async function killLeader(t: TestContext, flags: string[]) {
  const { leader, followers } = await startConnected(t, flags);
  await leader.stop("SIGKILL");
  await eventually(() => etcdctl(followers[0]!, "put", "k", "v"), { timeoutMs: 30_000 });
  return followers;
}

test("a cluster starts, and outlives its leader, without waiting for an election timeout", async (t) => {
  for (const { log } of await killLeader(t, LONG_TIMEOUT)) assert.ok(log.includes(HINT));
});

test("the client and the gRPC proxy outlive their leader without waiting for an election timeout", async (t) => {
  const { leader, followers } = await startConnected(t, LONG_TIMEOUT);
  const endpoints = [leader, ...followers].map(({ clientUrl }) => clientUrl);
  const flags = [`--endpoints=${endpoints}`];
  const proxy = await Member.startIn(t, { program: ours("etcd"), proxy: "grpc-proxy", flags });
  const timeoutMs = 30_000;
  const clients = [connect(t, leader, { endpoints, timeoutMs }), connect(t, proxy, { timeoutMs })];
  for (const client of clients) await put(client, "before");
  await leader.stop("SIGKILL");
  await Promise.all(
    clients.map(async (client) => {
      assert.notEqual((await client.unary(kv.range, ALL)).count, 0);
      await put(client, "after");
    }),
  );
});

test("--early-election=false leaves the election to the timeout", async (t) => {
  for (const { log } of await killLeader(t, ["--early-election=false"])) assert.ok(!log.includes(HINT));
});

test("a rolling restart fails no write and no health probe at the other members", async (t) => {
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
      .flatMap(({ clientUrl }) => [
        repeat(`${clientUrl}/v3/kv/put`, put),
        ...["health", "livez", "readyz"].map((path) => repeat(`${clientUrl}/${path}`)),
      ]);
    await member.stop();
    await member.start();
    isRestarting = false;
    await Promise.all(clients);
  }
  assert.deepEqual(failures, []);
});
