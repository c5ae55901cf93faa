/** A value has changed on a disk, and no check is enabled. It must not be copied. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  Cluster,
  etcdctl,
  eventually,
  type Member,
  ours,
  runCommand,
  ServerProcess,
  scratch,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { newLocation } from "../../fixtures/backup-calls.ts";
import { changeUnnoticed, editDatabase } from "../../fixtures/database-damage.ts";
import { call, makeLeader, put } from "../../fixtures/retrying-calls.ts";

const [GOOD, CHANGED] = ["the-value-as-written", "The-value-as-written"];

async function clusterOf(t: TestContext, size: number, ...flags: string[]): Promise<Cluster> {
  const cluster = await Cluster.createIn(t, size, { program: ours("etcd"), flags });
  await Promise.all(cluster.members.map((member) => member.start()));
  await put(cluster.members[0]!, "victim", GOOD);
  return cluster;
}

async function corrupt(member: Member, program = ours("etcd")): Promise<void> {
  await eventually(async () =>
    assert.match(await etcdctl(member, "get", "victim", "--consistency=s"), /value/),
  );
  await member.stop();
  changeUnnoticed(member, GOOD, CHANGED);
  await member.start(program);
}

function lead(cluster: Cluster, member: Member): Promise<void> {
  return eventually(async () => {
    await makeLeader(cluster, member);
    const { leader, header } = await call(member, "maintenance/status");
    assert.equal(leader, header.member_id);
  });
}

async function replaceWords(old: Member, name: string, peerUrl: string): Promise<string[]> {
  const id = BigInt((await call(old, "maintenance/status")).header.member_id).toString(16);
  return [
    "member",
    "replace",
    id,
    name,
    `--peer-urls=${peerUrl}`,
    `--endpoints=${old.clientUrl}`,
    "--stable-time=1s",
  ];
}

/** Replaces the only member, up to the point where the command waits for the new one. */
async function beginReplacement(t: TestContext) {
  const cluster = await clusterOf(t, 1);
  const [old, fresh] = [cluster.members[0]!, await cluster.extend()];
  const words = await replaceWords(old, fresh.name, fresh.peerUrl);
  const run = new ServerProcess(ours("etcdctl"), words);
  t.after(() => run.child.kill("SIGKILL"));
  fresh.initialCluster = await eventually(async () => /^ETCD_INITIAL_CLUSTER="(.*)"/m.exec(run.stdout)![1]!);
  return { old, fresh, words, run };
}

test("member replace rejects a corrupt leader, but accepts a corrupt follower", async (t) => {
  const cluster = await clusterOf(t, 3);
  const [m1, m2] = cluster.members as [Member, Member];
  await corrupt(m1);
  const replace = async (old: Member, ...flags: string[]) =>
    runCommand(ours("etcdctl"), [...(await replaceWords(old, "new", "http://127.0.0.1:1")), ...flags]);
  await lead(cluster, m1);
  for (const old of [m1, m2]) assert.match((await replace(old)).stderr, /the members store different data/);
  assert.doesNotMatch(await etcdctl(m2, "member", "list"), /unstarted/);
  await lead(cluster, m2);
  assert.equal((await replace(m1, "--dry-run")).stderr, "");
});

test("member replace ends when a CORRUPT alarm is raised, and does not resume", async (t) => {
  const { old, words, run } = await beginReplacement(t);
  await call(old, "maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm: "CORRUPT" });
  assert.equal((await run.ended).code, 1);
  assert.match(run.stderr, /a CORRUPT alarm is active/);
  assert.match(
    (await runCommand(ours("etcdctl"), [...words, "--resume"])).stderr,
    /a CORRUPT alarm is active/,
  );
});

for (const [title, program, isLearner, skip] of [
  ["does not promote a learner that differs", ours("etcd"), true, false],
  ["keeps the old member if an upstream member differs", upstream("etcd"), false, withoutUpstream("etcd")],
] as const)
  test(`member replace ${title}`, { skip }, async (t) => {
    const { old, fresh, words, run } = await beginReplacement(t);
    run.child.kill("SIGKILL");
    await fresh.start(program);
    await corrupt(fresh, program);
    assert.match((await runCommand(ours("etcdctl"), [...words, "--resume"])).stderr, /store different data/);
    const lines = (await etcdctl(old, "member", "list")).trim().split("\n");
    assert.deepEqual(lines.map((line) => line.endsWith("true")).sort(), [false, isLearner]);
  });

test("--auto-repair does not copy a leader whose hash differs", async (t) => {
  const cluster = await clusterOf(t, 3, "--auto-repair");
  const [m1, m2] = cluster.members as [Member, Member];
  await corrupt(m1);
  await lead(cluster, m1);
  await m2.stop();
  editDatabase(m2, (bytes) => bytes.fill(0, 0, 8192));
  await assert.rejects(m2.start(), /the source may be corrupt: its hash differs/);
});

const backupFlags = (url: string) => [
  `--backup-url=${url}`,
  "--backup-interval=100ms",
  "--backup-snapshot-interval=200ms",
];

function metricIsSet(member: Member, name: string): Promise<void> {
  return eventually(async () => {
    await put(member, "other");
    assert.match(await member.metrics(), new RegExp(`^${name} 1$`, "m"));
  });
}

test("a member that differs from its peers uploads no snapshot", async (t) => {
  const [url, cluster] = [await newLocation(), await clusterOf(t, 3)];
  const m1 = cluster.members[0]!;
  await corrupt(m1);
  await m1.stop();
  m1.flags.push(...backupFlags(url));
  await m1.start();
  await metricIsSet(m1, "etcd_backup_corruption_suspected");
  assert.doesNotMatch(m1.log, /archived a snapshot/);
});

test("a corrupt snapshot fails the verification, and a restore can start before it", async (t) => {
  const [url, outputs] = [await newLocation(), scratch()];
  const backup = (...words: string[]) => runCommand(ours("etcdutl"), ["backup", ...words, url]);
  const restore = (name: string, ...flags: string[]) =>
    runCommand(ours("etcdutl"), ["backup", "restore", url, join(outputs, name), ...flags]);
  const member = (await clusterOf(t, 1, ...backupFlags(url))).members[0]!;
  await member.logged("archived a snapshot");
  await corrupt(member);
  await eventually(async () => {
    await put(member, "other");
    assert.match((await backup("check", "--depth=all", "--record")).stderr, /the replayed log differs/);
  });
  await metricIsSet(member, "etcd_backup_verification_failed");
  await call(member, "maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm: "CORRUPT" });
  await member.stop();

  assert.match((await restore("newest")).stderr, /last check .* failed.*CORRUPT alarm is restored/s);
  assert.match((await restore("none", "--from-snapshot=x")).stderr, /has no snapshot x/);
  const [, first] = /snapshot (\S+)/.exec((await backup("list")).stdout)!;
  assert.equal(
    JSON.parse((await restore("first", `--from-snapshot=${first}`, "-w=json")).stdout).hasCorruptAlarm,
    true,
  );
  const dryRun = await backup("restore-cluster", `--from-snapshot=${first}`, "--dry-run", "-w=json");
  assert.match(
    (await backup("restore-cluster")).stderr,
    new RegExp(
      `may be corrupt, so choose one with --from-snapshot .* revision ${JSON.parse(dryRun.stdout).revision} loses writes.: a CORRUPT alarm .* log differs`,
    ),
  );
  const isCorrupt = (name: string) => readFileSync(join(outputs, name)).includes(CHANGED);
  assert.deepEqual([isCorrupt("newest"), isCorrupt("first")], [true, false]);
});
