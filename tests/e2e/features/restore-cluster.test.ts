/** `etcdutl backup restore-cluster`, and what a member without data does, with real processes. */

import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  Cluster,
  etcdctl,
  eventually,
  freePort,
  Member,
  mustRun,
  ours,
  S3_ENV,
  scratch,
  startS3,
  until,
  withoutS3,
} from "@etcd-ts/harness";
import {
  archived,
  backup,
  call,
  newKeys,
  newLocation,
  put,
  runAdvised,
} from "../../fixtures/backup-calls.ts";
import { changeValue } from "../../fixtures/database-damage.ts";
import { securedCluster } from "./secured-cluster.ts";

const BUMP = 1_000_000_000;
const WAITING = "waiting for an operator";
const RESTORED = "restored from the backup";

const flagsFor = (url: string) => [`--backup-url=${url}`, "--backup-interval=100ms"];
const start = (...members: Member[]) => Promise.all(members.map((member) => member.start()));

function restorable(url: string, revision: number, ...flags: string[]) {
  type Range = { from: object | null; to: { revision: number } };
  const reaches = ({ from, to }: Range) => from !== null && to.revision >= revision;
  return until(async () => (await backup("list", url, ...flags)).some(reaches));
}

/** A cluster whose backup has the key `a`, at revision 2. */
async function backedUp(t: TestContext, count: number, ...more: string[]) {
  const url = await newLocation();
  const flags = [...flagsFor(url), ...more];
  const cluster = await Cluster.startIn(t, count, { program: ours("etcd"), flags });
  const members = cluster.members as [Member, Member, Member];
  await restorable(url, await put(members[0], "a"));
  return { url, cluster, members };
}

async function destroy(...members: Member[]): Promise<void> {
  await Promise.all(members.map((member) => member.end()));
  for (const { dataDir } of members) rmSync(dataDir, { recursive: true, force: true });
}

async function stateOf(member: Member) {
  const { header, kvs = [] } = await call(member, "kv/range", { key: btoa("a"), range_end: btoa("z") });
  return {
    revision: Number(header.revision),
    keys: kvs.map(({ key }: { key: string }) => atob(key)).join(""),
  };
}

/** Leaves the member running. */
async function assertWaits(member: Member, reason: string): Promise<void> {
  member.launch();
  await member.logged(reason);
  assert.match(member.log, new RegExp(WAITING));
  assert.deepEqual(existsSync(member.dataDir) ? readdirSync(member.dataDir) : [], []);
}

test("three members with Kubernetes' flags lose everything twice, and restore from S3 in one step", {
  skip: withoutS3(),
}, async (t) => {
  const [s3, keys] = [await startS3(), await newKeys()];
  t.after(() => s3.dispose());
  const url = `s3://backup/drill?endpoint=${s3.url}`;
  const kubeadm = [
    "--feature-gates=InitialCorruptCheck=true",
    "--snapshot-count=10000",
    "--watch-progress-notify-interval=5s",
  ];
  const flags = [
    ...flagsFor(url),
    ...keys.writing,
    `--backup-identity-file=${keys.identityFile}`,
    ...kubeadm,
  ];
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags, env: S3_ENV });
  const members = cluster.members as [Member, Member, Member];
  const [m1, m2, m3] = members;
  await Promise.all(members.map((member) => assertWaits(member, "not initialized")));
  await runAdvised(m1.log, "etcdutl backup init");
  await Promise.all(members.map((member) => member.served()));
  for (const [round, key] of ["a", "b", "c"].entries()) {
    // There are more records than one batch of a compaction has.
    for (let batch = 0; batch < 20; batch++) {
      const success = Array.from({ length: 100 }, (_, i) => ({
        request_put: { key: btoa(`/${batch}/${i}`) },
      }));
      await call(m2, "kv/txn", { success });
    }
    const revision = await put(m1, key);
    await restorable(url, revision, keys.reading[0]);
    await destroy(...members);
    await Promise.all(members.map((member) => assertWaits(member, "this member has no data")));
    assert.match(
      await runAdvised(m3.log, "etcdutl backup restore-cluster"),
      new RegExp(`Revision ${revision} `),
    );
    await Promise.all(members.map((member) => member.served()));
    await m3.stop();
    await m3.start();
    for (const member of members)
      assert.deepEqual(await stateOf(member), { revision: revision + BUMP, keys: "abc".slice(0, round + 1) });
    await assert.rejects(etcdctl(m1, "get", "a", `--rev=${revision}`), /compacted/);
  }
  await destroy(m3);
  await assert.rejects(m3.start(), /member \w+ has already been bootstrapped/);
});

test("a member waits for a late data volume, also after a restore", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  const volume = join(scratch(), "volume");
  async function mountLate(reason: string): Promise<void> {
    await member.end();
    renameSync(member.dataDir, volume);
    await assertWaits(member, reason);
    renameSync(volume, member.dataDir);
    await member.served();
  }
  await mountLate("this member has no data");
  await destroy(member);
  await backup("restore-cluster", url);
  await member.start();
  await put(member, "b");
  await member.end();
  // Without the restored cluster's uploads, only the record of its use voids the consent.
  const timeline = join(
    url,
    readdirSync(url)
      .filter((name) => /^\d/.test(name))
      .sort()
      .at(-1)!,
  );
  for (const name of readdirSync(timeline)) if (name.includes(".gz")) rmSync(join(timeline, name));
  rmSync(join(url, "head"));
  await assert.rejects(backup("init", url), /add --rebuild-head/);
  await backup("init", url, "--rebuild-head");
  await mountLate("has already been restored");
  assert.deepEqual(await stateOf(member), { revision: BUMP + 3, keys: "ab" });
});

test("a point in time is restored by a quorum, and a late member joins it", async (t) => {
  const { url, members } = await backedUp(t, 3);
  const [m1, m2, m3] = members;
  const time = new Date().toISOString();
  await restorable(url, await put(m1, "b"));
  await destroy(...members);
  await backup("restore-cluster", url, `--time=${time}`);
  // This flag outlives the join that it was set for.
  m2.flags.push("--initial-cluster-state=existing");
  await start(m1, m2);
  await m2.logged(RESTORED);
  await restorable(url, await put(m1, "c"));
  assert.deepEqual(await stateOf(await m3.start()), { revision: BUMP + 4, keys: "ac" });
  assert.doesNotMatch(m3.log, /restoring from/);
});

test("a consent is for the listed members, and is void once the old cluster has uploaded", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [old] = members;
  const moved = await Member.createIn(t, { program: ours("etcd"), flags: flagsFor(url) });
  await backup("restore-cluster", url);
  await assertWaits(moved, `is for the members at ${old.peerUrl}`);
  await archived(old, await put(old, "b"));
  await moved.logged("it has grown since the consent");
  await old.stop();
  await backup("restore-cluster", url, `--initial-cluster=${moved.initialCluster}`);
  await moved.served();
  // The revision is above that of the first consent, which some member might have used.
  assert.deepEqual(await stateOf(moved), { revision: 2 * BUMP + 2, keys: "ab" });

  await restorable(url, 2 * BUMP + 2);
  await archived(await old.start(), await put(old, "c"));
  await Promise.all([old.stop(), moved.stop()]);
  await assert.rejects(backup("restore-cluster", url), /several timelines fit/);
  await backup("prune", url, `--remove-timeline=${(await backup("list", url)).at(-1).timeline}`);
  assert.equal((await backup("restore-cluster", url)).revision, 4);
});

test("a dry run gives no consent, and the printed command withdraws one", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  await destroy(member);
  const restoreCluster = (...flags: string[]) =>
    mustRun(ours("etcdutl"), ["backup", "restore-cluster", url, ...flags]);
  await runAdvised(await restoreCluster(), "etcdutl backup prune");
  await restoreCluster("--dry-run");
  await assertWaits(member, "this member has no data");
});

test("a member without a WAL does not start over its files, or without seeing the storage", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  await destroy(member);
  await backup("restore-cluster", url);
  member.flags.push("--force-new-cluster");
  await assert.rejects(member.start(), /--force-new-cluster is set for a member without data/);
  member.flags.pop();
  mkdirSync(join(member.dataDir, "member/snap"), { recursive: true });
  writeFileSync(join(member.dataDir, "member/snap/db"), "data");
  await assert.rejects(member.start(), /has files but no WAL/);
  const flags = flagsFor(`s3://backup?endpoint=http://127.0.0.1:${await freePort()}`);
  const blind = await Member.createIn(t, { program: ours("etcd"), flags, env: S3_ENV });
  await assertWaits(blind, "cannot tell whether --backup-url holds a backup");
});

test("late and added members join a cluster that has begun its backup", async (t) => {
  const url = await newLocation();
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags: flagsFor(url) });
  const [m1, m2, m3] = cluster.members as [Member, Member, Member];
  await start(m1, m2);
  await archived(m1, await put(m1, "a"));
  assert.deepEqual(await stateOf(await m3.start()), { revision: 2, keys: "a" });
  const m4 = await cluster.extend();
  await eventually(() => etcdctl(m1, "member", "add", "m4", `--peer-urls=${m4.peerUrl}`, "--learner"));
  m4.flags.push("--backup-url=/nonexistent");
  m4.launch();
  await m4.logged("ready to serve client requests");
});

test("a restored member is backed up, and is repaired from that backup", async (t) => {
  const { url, members } = await backedUp(t, 1, "--auto-repair");
  const [member] = members;
  const check = async () =>
    (await backup("check", url, "--depth=all", `--endpoints=${member.clientUrl}`)).unchecked;
  await call(member, "maintenance/alarm", { action: "ACTIVATE", memberID: "1", alarm: "NOSPACE" });
  await member.stop();
  await destroy(member);
  await backup("restore-cluster", url);
  await member.start();
  await restorable(url, await put(member, "b", Buffer.from("intact".padEnd(5000))));
  assert.deepEqual(await check(), []);
  await backup("prune", url, "--retention=1ms");
  await member.stop();
  changeValue(member, "intact", "broken");
  await member.start();
  await member.logged('"repaired the database","source":"the backup"');
  await restorable(url, await put(member, "c"));
  assert.deepEqual(await stateOf(member), { revision: BUMP + 4, keys: "abc" });
  assert.deepEqual(await check(), []);
});

test("a restore with --wal-dir survives a kill at each rename", async (t) => {
  const wal = join(scratch(), "wal");
  const { url, members } = await backedUp(t, 1, `--wal-dir=${wal}`);
  const [member] = members;
  await member.end();
  const staged = join(member.dataDir, "restore.tmp/member");
  for (const [i, path] of [`${wal}.restore.tmp.tmp`, staged, `${wal}.restore.tmp`].entries()) {
    await destroy(member);
    rmSync(wal, { recursive: true });
    let { newRevision } = await backup("restore-cluster", url);
    const kill = ["-f", "-P", path, "-e", "trace=/^rename", "-e", "inject=/^rename:signal=KILL"];
    await assert.rejects(mustRun("strace", [...kill, ours("etcd"), ...member.args]), /killed by SIGKILL/);
    // The use of the consent is recorded just before this rename.
    if (i === 1) ({ newRevision } = await backup("restore-cluster", url));
    await member.start();
    assert.deepEqual(await stateOf(member), { revision: newRevision, keys: "a" });
    await restorable(url, newRevision);
  }
});

test("a cluster with peer TLS and authentication is restored", async (t) => {
  const url = await newLocation();
  const env = { ETCD_BACKUP_URL: url, ETCD_BACKUP_INTERVAL: "100ms" };
  const { cluster, ctl } = await securedCluster(t, [ours("etcd"), ours("etcd")], env);
  const [m1, m2] = cluster.members as [Member, Member];
  await ctl(m1, "put a secret");
  await restorable(url, 2);
  await destroy(m1, m2);
  await backup("restore-cluster", url);
  await start(m1, m2);
  await m2.logged(RESTORED);
  assert.equal(await ctl(m2, "get a"), "a\nsecret\n");
});
