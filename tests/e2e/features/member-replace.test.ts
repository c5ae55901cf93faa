/** `etcdctl member replace` under load, with authentication and TLS, killed after every step. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import {
  Cluster,
  etcdctl,
  freePort,
  LONG_TIMEOUTS,
  Member,
  ours,
  runCommand,
  ServerProcess,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { securedCluster } from "./secured-cluster.ts";

const MILESTONES = /^(If this|Added|ETCD_INITIAL_CLUSTER_STATE|Checking|Promoted|Transferred|Removed)/gm;

async function replaceLeader(t: TestContext, programs: string[], newProgram: string, isDead: boolean) {
  const { cluster, client, ctlFlags } = await securedCluster(t, programs);
  const fresh = await cluster.extend();
  const etcd = await client(cluster.members);
  const list = async () => (await etcd.raw.cluster.memberList({ linearizable: true })).members;
  const before = await list();
  const { leader } = await etcd.raw.maintenance.status({});
  const { id, name } = before.find((member) => member.id === leader) ?? before[0]!;
  const old = cluster.members.find((member) => member.name === name)!;
  const others = cluster.members.filter((member) => member !== old);

  const acknowledged: string[] = [];
  let [failed, isLoading] = [0, true];
  const load = [1, 2, 3, 4].map(async (writer) => {
    for (let i = 0; isLoading && !t.signal.aborted; i++, await pause(40))
      await etcd.put(`${writer}/${i}`, "v").then(
        () => acknowledged.push(`${writer}/${i}`),
        () => failed++,
      );
  });

  if (isDead) await old.stop("SIGKILL");
  const words = [
    "member",
    "replace",
    id.toString(16),
    fresh.name,
    `--peer-urls=${fresh.peerUrl}`,
    "--stable-time=1s",
  ];
  if (isDead) words.push("--dead");
  const killedAt: string[] = [];
  for (;;) {
    const flags = [
      ...ctlFlags(old),
      `--endpoints=${others[0]!.clientUrl}`,
      ...(killedAt.length > 0 ? ["--resume"] : []),
    ];
    const run = new ServerProcess(ours("etcdctl"), [...words, ...flags]);
    t.after(() => run.child.kill("SIGKILL"));
    run.child.stdout!.on("data", () => {
      const reached = run.stdout.match(MILESTONES)?.find((line) => !killedAt.includes(line));
      if (reached !== undefined && !run.child.killed && run.child.kill("SIGKILL")) killedAt.push(reached);
    });
    if ((await run.ended).signal === null) {
      assert.deepEqual([run.exit?.code, run.stderr], [0, ""], run.stdout);
      break;
    }
    if (killedAt.at(-1) !== "ETCD_INITIAL_CLUSTER_STATE") continue;
    const waiting = await list();
    assert.equal(
      waiting.some((member) => member.id === id),
      !isDead,
    );
    assert.deepEqual(
      waiting.filter(({ isLearner }) => isLearner).map(({ peerUrls }) => peerUrls),
      [[fresh.peerUrl]],
    );
    // Upstream's server cannot join through a member that has not yet applied its addition.
    for (const { isRunning, clientUrl: endpoint } of cluster.members)
      if (isRunning) await etcd.raw.cluster.memberList({ linearizable: true }, { endpoint });
    fresh.initialCluster = /^ETCD_INITIAL_CLUSTER="(.*)"/m.exec(run.stdout)![1]!;
    await fresh.start(newProgram);
  }
  isLoading = false;
  await Promise.all(load);

  assert.deepEqual(
    (await list()).map((member) => [member.name, member.isLearner]).sort(),
    others.map((member) => [member.name, false]),
  );
  const stored = new Set((await (await client([fresh])).list().toArray()).map(({ key }) => key));
  assert.ok(acknowledged.length > 0);
  assert.deepEqual(
    acknowledged.filter((key) => !stored.has(key)),
    [],
  );
  t.diagnostic(`${acknowledged.length} writes, ${failed} failed; killed at: ${killedAt.join(", ")}`);
}

describe("member replace", { concurrency: true, skip: withoutUpstream("etcd") }, () => {
  const [our, their] = [ours("etcd"), upstream("etcd")];
  test("member replace replaces a dead leader, beside an upstream member", (t) =>
    replaceLeader(t, [our, our, our], their, true));
  test("member replace replaces a live leader of upstream members", (t) =>
    replaceLeader(t, [their, their, their], our, false));
  test("member replace replaces the only member", (t) => replaceLeader(t, [our], our, false));

  test("--dead is rejected for a member that only its peers can reach", async (t) => {
    const cluster = await Cluster.createIn(t, 3, { program: our });
    const [m1, m2, m3] = cluster.members as [Member, Member, Member];
    m3.flags.push("--advertise-client-urls=http://127.0.0.1:1");
    await Promise.all([m1.start(), m2.start()]);
    await m3.start();
    const id = /^(\w+), started, m3/m.exec(await etcdctl(m1, "member", "list"))![1]!;
    const replace = etcdctl(
      m1,
      "member",
      "replace",
      id,
      "m4",
      "--peer-urls=http://127.0.0.1:2",
      "--dead",
      "--dry-run",
    );
    await assert.rejects(replace, /m3 \(\w+\) is not healthy from here, but is connected to/);
  });

  test("--dead is rejected without the leader's metrics, until the member is removed by hand", async (t) => {
    const cluster = await Cluster.createIn(t, 3, { program: our });
    const [m1, m2, m3] = cluster.members as [Member, Member, Member];
    for (const { flags } of [m1, m2])
      flags.push(`--listen-client-http-urls=http://127.0.0.1:${await freePort()}`);
    await Promise.all([m1.start(), m2.start()]);
    const id = /^(\w+), \w+, m3/m.exec(await etcdctl(m1, "member", "list"))![1]!;
    const replace = ["member", "replace", id, "m3", `--peer-urls=${m3.peerUrl}`, "--dead", "--dry-run"];
    await assert.rejects(
      etcdctl(m1, ...replace),
      new RegExp(`cannot confirm .*member remove ${id}.*--resume`),
    );
    await etcdctl(m1, "member", "remove", id);
    assert.match(await etcdctl(m1, ...replace, "--resume"), /1\. add m3 as a learner/);
  });

  test("hashes are compared at the revision of a compaction that one member has forgotten", async (t) => {
    const cluster = await Cluster.startIn(t, 2, { program: our });
    const [m1, m2] = cluster.members as [Member, Member];
    await etcdctl(m2, "put", "a", "1");
    await etcdctl(m2, "compact", "2", "--physical");
    await m2.stop();
    await m2.start();
    const [id] = (await etcdctl(m1, "member", "list")).split(",");
    await etcdctl(m1, "member", "replace", id!, "m3", "--peer-urls=http://127.0.0.1:1", "--dry-run");
  });

  test("a new member that forms its own cluster is not mistaken for success", async (t) => {
    const [member, stray] = [await Member.create({ program: our }), await Member.create({ program: our })];
    t.after(() => Promise.all([member.dispose(), stray.dispose()]));
    await member.start();
    const [id] = (await etcdctl(member, "member", "list")).split(",");
    const flags = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl},${stray.clientUrl}`];
    const run = runCommand(ours("etcdctl"), [
      "member",
      "replace",
      id!,
      "new",
      `--peer-urls=${stray.peerUrl}`,
      ...flags,
    ]);
    await member.logged('"added-peer-is-learner":true');
    // Without the printed settings, the new member forms its own cluster, in which it is a voter.
    await stray.start();
    await member.end();
    assert.match((await run).stderr, /the endpoints belong to different clusters/);
  });

  test("credentials are not sent to an advertised URL without TLS", async (t) => {
    let connections = 0;
    const plain = createServer((socket) => socket.destroy()).on("connection", () => connections++);
    t.after(() => plain.close());
    await once(plain.listen(0, "127.0.0.1"), "listening");
    const { cluster, ctl } = await securedCluster(t, [our]);
    const member = cluster.members[0]!;
    await member.stop();
    member.flags.push(`--advertise-client-urls=http://127.0.0.1:${(plain.address() as AddressInfo).port}`);
    await member.start();
    const [id] = (await ctl(member, "member list")).split(",");
    await ctl(member, `member replace ${id} new --peer-urls=https://127.0.0.1:1 --dry-run`);
    assert.equal(connections, 0);
  });
});
