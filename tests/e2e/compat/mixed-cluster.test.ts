import assert from "node:assert/strict";
import { test } from "node:test";
import {
  Cluster,
  upstreamEtcdctl as etcdctl,
  type Member,
  ours,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";

async function post(member: Member, path: string, body: object, token = ""): Promise<Response> {
  const headers: Record<string, string> = token === "" ? {} : { authorization: token };
  return await fetch(`${member.clientUrl}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(body),
    headers,
  });
}

async function logIn(member: Member): Promise<string> {
  const response = await post(member, "auth/authenticate", { name: "root", password: "p" });
  return ((await response.json()) as { token: string }).token;
}

test("a member of 3.7.1 and one of ours authorize users alike", {
  skip: withoutUpstream("etcd", "etcdctl"),
}, async () => {
  const cluster = await Cluster.of([{ program: upstream("etcd") }, { program: ours("etcd") }]);
  const { members } = cluster;
  const [theirs, own] = members as [Member, Member];
  try {
    await cluster.start();

    for (const line of [
      "put k1 old",
      "put k1 new",
      "lease grant 600",
      "user add root:p",
      "user grant-role root root",
      "user add ann:p",
      "role add r",
      "user grant-role ann r",
      "role grant-permission r write k m",
      "role grant-permission r read k z",
      "role grant-permission r write k z",
      "auth enable",
    ])
      await etcdctl(theirs, ...line.split(" "));

    for (const member of members) {
      const token = await logIn(member);
      for (const queried of members)
        assert.equal((await post(queried, "kv/range", { key: "azE=" }, token)).status, 200);
    }
    const asRoot = (member: Member, ...words: string[]) => etcdctl(member, "--user=root:p", ...words);
    const lease = /[0-9a-f]{16}/.exec(await asRoot(theirs, "lease", "list"))![0];
    await assert.rejects(etcdctl(own, "compact", "3"), /user name is empty/);
    await assert.rejects(etcdctl(own, "lease", "revoke", lease), /user name is empty/);
    await etcdctl(theirs, "--user=ann:p", "put", "k1", "newer", "--prev-kv");

    for (const query of ["get k1 --rev=2", "get k1", "lease list", "role get r"]) {
      const [expected, actual] = await Promise.all(members.map((it) => asRoot(it, ...query.split(" "))));
      assert.equal(actual, expected, query);
    }
  } finally {
    await cluster.dispose();
  }
});
