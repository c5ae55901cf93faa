/** A value has changed on the disk of the leader, and no check is enabled. It must not be copied. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  Cluster,
  etcdctl,
  type Member,
  ours,
  runCommand,
  ServerProcess,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { call, eventually, makeLeader, put } from "./retrying-calls.ts";

const [GOOD, CHANGED] = ["the-value-as-written", "The-value-as-written"];

async function clusterOf(t: TestContext, size: number, ...flags: string[]): Promise<Cluster> {
  const cluster = await Cluster.create(size, { program: ours("etcd"), flags });
  t.after(() => cluster.dispose());
  await Promise.all(cluster.members.map((member) => member.start()));
  await put(cluster.members[0]!, "victim", GOOD);
  return cluster;
}

async function corrupt(member: Member, program = ours("etcd")): Promise<void> {
  await eventually(async () =>
    assert.match(await etcdctl(member, "get", "victim", "--consistency=s"), /value/),
  );
  await member.stop();
  const path = join(member.dataDir, "member/snap/db");
  writeFileSync(path, readFileSync(path, "latin1").replaceAll(GOOD, CHANGED), "latin1");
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
