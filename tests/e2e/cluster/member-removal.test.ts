/** When a member may be removed, and how it learns of its removal. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { Cluster, etcdctl, type Member, ours } from "@etcd-ts/harness";

/** A voter counts towards the quorum when it has been connected for this long. */
const STABLE_MS = 5000;

async function post(member: Member, path: string, body: object = {}) {
  const response = await fetch(`${member.clientUrl}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
  });
  return (await response.json()) as { message?: string; header?: { member_id: string } };
}

test("a live voter cannot be removed until the connections are five seconds old", {
  timeout: 120_000,
}, async (t) => {
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd") });
  const startedAtMs = performance.now();
  await cluster.start();
  // A follower serves clients only after it has heard from the leader, so these two are connected.
  const leader = await cluster.leader(cluster.members[0]!);
  const follower = cluster.members.find((member) => member !== leader)!;
  const ID = (await post(follower, "maintenance/status")).header!.member_id;
  for (;;) {
    const { message } = await post(leader, "cluster/member/remove", { ID });
    if (message === undefined) break;
    assert.equal(message, "etcdserver: unhealthy cluster");
    await etcdctl(follower, "get", "k");
  }
  assert.ok(performance.now() - startedAtMs >= STABLE_MS, "the removal was accepted too early");
  assert.deepEqual(await follower.ended(), { code: 0, signal: null });
});

test("a member exits on a removal report from a peer whose start it missed", {
  timeout: 120_000,
}, async (t) => {
  const cluster = await Cluster.createIn(t, 1, { program: ours("etcd") });
  let status = 503;
  const peer = createServer(({ headers }, response) =>
    response.writeHead(status, { "X-Etcd-Cluster-ID": headers["x-etcd-cluster-id"] ?? "" }).end(),
  );
  t.after(() => peer.close().closeAllConnections());
  await once(peer.listen(0, "127.0.0.1"), "listening");
  await cluster.start();
  const member = cluster.members[0]!;
  const url = `http://127.0.0.1:${(peer.address() as AddressInfo).port}`;
  await etcdctl(member, "member", "add", "peer", `--peer-urls=${url}`, "--learner");
  status = 410;
  await member.ended();
  assert.match(member.log, /data-dir used by this member must be removed/);
});

test("a web server at a dead member's address cannot report a removal", { timeout: 120_000 }, async (t) => {
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd") });
  await cluster.start();
  const leader = await cluster.leader(cluster.members[0]!);
  const dead = cluster.members.find((member) => member !== leader)!;
  await dead.stop("SIGKILL");
  const counts = { dials: 0, posts: 0 };
  const server = createServer(({ method, url = "" }, response) => {
    if (method === "POST") counts.posts++;
    else if (url.includes("/stream/")) counts.dials++;
    response.writeHead(method === "POST" ? 403 : 410).end();
    // More than the first attempts of two members, with two streams and four requests each.
    if (counts.dials > 4 && counts.posts > 8) server.emit("retried");
  });
  t.after(() => server.close().closeAllConnections());
  server.listen(Number(new URL(dead.peerUrl).port), "127.0.0.1");
  await Promise.race([once(server, "retried"), leader.ended()]);
  for (const member of cluster.members) assert.doesNotMatch(member.log, /must be removed/);
  await etcdctl(leader, "put", "k", "v");
});
