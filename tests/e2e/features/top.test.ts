/** `etcdctl top` and the Usage service. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { createClient, gateway } from "@etcd-ts/client";
import { Cluster, etcdctl, eventually, type Member, ours, upstream, withoutUpstream } from "@etcd-ts/harness";
import { spaceByPrefix } from "@etcd-ts/ops/doctor";
import { post } from "../../fixtures/retrying-calls.ts";

function clientOf(t: TestContext, member: Member, options: Parameters<typeof createClient>[0] = {}) {
  const etcd = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000, ...options });
  t.after(() => etcd.close());
  return etcd;
}

async function start(t: TestContext, program: string, size = 1) {
  // The timeout of requests grows with that of elections, which a single member does not wait for.
  const cluster = await Cluster.startIn(t, size, {
    program,
    flags: [
      "--bcrypt-cost=4",
      ...(size === 1 && program === ours("etcd") ? ["--election-timeout=30000"] : []),
    ],
  });
  const member = cluster.members[0]!;
  return { cluster, member, etcd: clientOf(t, member) };
}

const top = async (member: Member, ...words: string[]) =>
  JSON.parse(await etcdctl(member, "top", "-w=json", ...words));
const rows = async (member: Member, ...words: string[]) =>
  (await top(member, "prefixes", ...words)).prefixes.map(({ prefix, ...numbers }: { prefix: string }) => [
    atob(prefix),
    ...Object.values(numbers),
  ]);
const WATCH = { case: "createRequest", value: { key: Buffer.from("k") } } as const;

test("top reports exact live and history bytes, from memory and from disk", async (t) => {
  const { member, etcd } = await start(t, ours("etcd"));
  // A record has 10 bytes besides its key and value, and a tombstone 2 besides its key.
  for (const key of ["/a/x/1", "/a/x/1", "/a/x/1", "/a/x/2", "/a/y/1", "\x1b[2J/1"])
    await etcd.put(key, "v".repeat(84));
  await etcd.delete("/a/y/1");
  const expected = [
    ["/a/x/", 2, 200, 2, 200],
    ["/a/y/", 0, 0, 2, 108],
    ["\x1b[2J/", 1, 100, 0, 0],
  ];
  assert.deepEqual(await rows(member), expected);
  assert.match(await etcdctl(member, "top", "prefixes"), / \\x1b\[2J\/\n/);
  await member.stop();
  await member.start();
  assert.deepEqual(await rows(member), expected);
  assert.deepEqual(await rows(member, "/a/", "--depth=0", "--limit=1"), [["/a/x/1", 1, 100, 2, 200]]);

  const success = (n: number) =>
    Array.from({ length: 100 }, (_, i) => ({ requestPut: { key: btoa(`many/${n}/${i}`) } }));
  await Promise.all(Array.from({ length: 60 }, (_, n) => post(member, "kv/txn", { success: success(n) })));
  const { total, approximate, revision } = await spaceByPrefix(
    clientOf(t, member, { channel: gateway() }).raw,
    { depth: 0 },
  );
  assert.deepEqual([total.keys, total.historyBytes, approximate], [6003, 308, true]);
  await etcdctl(member, "put", "later", "than the scans, which must not delay the compaction");
  await etcdctl(member, "compaction", "--physical", `${revision + 1}`);
  assert.deepEqual(await rows(member, "/a/"), [["/a/x/", 2, 200, 0, 0]]);
});

test("top requires root, and shows each user's load", async (t) => {
  const { member, etcd } = await start(t, ours("etcd"));
  await etcd.put("k", "v".repeat(10_000));
  for (const line of [
    "user add root:r",
    "user add app:a",
    "role add reader",
    "role grant-permission reader read k",
    "user grant-role app reader",
    "auth enable",
  ])
    await etcdctl(member, ...line.split(" "));
  for (const part of ["prefixes", "clients"])
    await assert.rejects(top(member, part, "--user=app:a"), /permission denied/);
  assert.match(await (await post(member, "usage/prefixes", { limit: 1 })).text(), /user name is empty/);
  assert.match(await (await post(member, "usage/clients", { duration_ms: 1 })).text(), /user name is empty/);

  const app = clientOf(t, member, { credentials: { user: "app", password: "a" } });
  const root = clientOf(t, member, { credentials: { user: "root", password: "r" } });
  app.raw.watch.watch().send(WATCH);
  await eventually(async () => {
    const measurement = root.raw.usage.clients({ durationMs: 1000 });
    await root.maintenance.status();
    await Promise.all([app.get("k"), app.get("k"), app.get("k")]);
    const { sentBytes, ...usage } = (await measurement).clients.find(({ user }) => user === "app")!;
    assert.deepEqual(usage, {
      user: "app",
      address: "127.0.0.1",
      requests: 3,
      receivedBytes: 9,
      watchers: 1,
      slowWatchers: 0,
      method: "Range",
    });
    assert.equal(Math.floor(sentBytes / 1000), 30);
  });
  assert.match(
    await etcdctl(member, "top", "--user=root:r"),
    /\(total\)\n\n.*\n.* 1 +0 +- +app@127\.0\.0\.1\n/,
  );
});

test("concurrent top measurements are bounded, and a cancelled one frees its slot", async (t) => {
  const { usage } = (await start(t, ours("etcd"))).etcd.raw;
  await assert.rejects(usage.clients({ durationMs: 60_001 }), /duration_ms must be between/);
  await assert.rejects(usage.prefixes({ limit: 1001 }), /limit must be between/);
  const controller = new AbortController();
  const running = Promise.allSettled(
    Array.from({ length: 8 }, () => usage.clients({ durationMs: 60_000 }, { signal: controller.signal })),
  );
  await eventually(() =>
    assert.rejects(usage.prefixes({ limit: 1 }, { timeoutMs: 500 }), /too many requests/),
  );
  controller.abort();
  await running;
  await usage.prefixes({ limit: 1 }, { timeoutMs: 30_000 });
});

test("top sums clients over the members, and names a missing member", async (t) => {
  const { cluster, member } = await start(t, ours("etcd"), 3);
  for (const each of cluster.members) clientOf(t, each).raw.watch.watch().send(WATCH);
  const expect = (watchers: number[], endpoints: string[], ...flags: string[]) =>
    eventually(async () => {
      const { clients, missing } = await top(member, "clients", "--interval=100ms", ...flags);
      assert.deepEqual(
        clients.map((client: { watchers: number }) => client.watchers),
        watchers,
      );
      assert.deepEqual(
        missing.map((it: { endpoint: string }) => it.endpoint),
        endpoints,
      );
    });
  await expect([3], []);
  await expect([1, 1, 1], [], "--by-connection");
  await expect([1], [], "--cluster=false");
  await cluster.members[2]!.end();
  await expect([2], [cluster.members[2]!.clientUrl], "--command-timeout=2s");
});

test("top on upstream reads the keys and shows load by member", {
  skip: withoutUpstream("etcd"),
}, async (t) => {
  const { member, etcd } = await start(t, upstream("etcd"));
  await eventually(() =>
    Promise.all(Array.from({ length: 30 }, (_, i) => etcd.put(`/a/${100 + i}`, "v".repeat(84)))),
  );
  assert.deepEqual(await rows(member), [["/a/", 30, 3000, 0, 0]]);
  assert.match(
    await etcdctl(member, "top", "prefixes", "--max-keys=20"),
    /not report history.\nThe last 10 keys were not read/,
  );
  assert.equal((await spaceByPrefix(clientOf(t, member, { channel: gateway() }).raw)).total.keys, 30);
  etcd.raw.watch.watch().send(WATCH);
  await eventually(async () =>
    assert.match(await etcdctl(member, "top", "clients", "--interval=100ms"), / 1 +0 +- +\(all of m1\)/),
  );
});
