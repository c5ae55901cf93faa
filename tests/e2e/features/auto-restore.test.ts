/** `--auto-restore`, and the refusal to start empty over a backup, with real processes. */

import assert from "node:assert/strict";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { Cluster, etcdctl, freePort, Member, mustRun, ours, S3_ENV, scratch, until } from "@etcd-ts/harness";
import { archived, backup, call, filesOf, put } from "../../fixtures/backup-calls.ts";
import { securedCluster } from "./secured-cluster.ts";

const BUMP = 1_000_000_000;
const WAITING = "waiting for all members to confirm the restore";
const NO_KEY = /cannot read the encrypted backup without --backup-identity-file/;
const RESTORED = "restored from the backup";

const flagsFor = (url: string) => ["--auto-restore", `--backup-url=${url}`, "--backup-interval=100ms"];
const hasData = ({ dataDir }: Member) => existsSync(join(dataDir, "member"));
const start = (...members: Member[]) => Promise.all(members.map((member) => member.start()));

function restorable(url: string, revision: number) {
  type Range = { from: object | null; to: { revision: number } };
  const reaches = ({ from, to }: Range) => from !== null && to.revision >= revision;
  return until(async () => filesOf(url).length > 0 && (await backup("list", url)).some(reaches));
}

/** A cluster whose backup has the key `a`, at revision 2. */
async function backedUp(t: TestContext, count: number, ...more: string[]) {
  const url = scratch();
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

async function assertRefuses(member: Member, reason: RegExp): Promise<void> {
  await assert.rejects(member.start(), reason);
  assert.equal((await member.ended()).code, 1);
  assert.deepEqual(existsSync(member.dataDir) ? readdirSync(member.dataDir) : [], []);
}

test("a cluster is restored each time that all members are lost, but a single member is not", async (t) => {
  const { url, members } = await backedUp(t, 3);
  const [m1, , m3] = members;
  for (const round of [1, 2]) {
    await destroy(m3);
    await assertRefuses(m3, /member \w+ has already been bootstrapped/);
    await destroy(...members);
    await start(...members);
    for (const member of members)
      assert.deepEqual(await stateOf(member), {
        revision: round * (BUMP + 1) + 1,
        keys: "ab".slice(0, round),
      });
    await assert.rejects(etcdctl(m1, "get", "a", "--rev=2"), /compacted/);
    await restorable(url, await put(m1, "b"));
  }
});

test("--initial-cluster-state=existing joins a cluster that has data, and restores one that is lost", async (t) => {
  const { cluster, members } = await backedUp(t, 1);
  const [m1] = members;
  const m2 = await cluster.extend();
  await etcdctl(m1, "member", "add", "m2", `--peer-urls=${m2.peerUrl}`, "--learner");
  await m1.stop();
  m2.launch();
  await m2.logged(WAITING);
  await m1.start();
  await m2.logged("ready to serve client requests");
  assert.doesNotMatch(m2.log, /restoring from/);
  await destroy(m2);
  await assertRefuses(m2, /has already been bootstrapped/);

  await destroy(m1);
  m1.initialCluster = m2.initialCluster;
  await start(m1, m2);
  await m2.logged(RESTORED);
  assert.deepEqual(await stateOf(m2), { revision: BUMP + 2, keys: "a" });
});

test("an unreachable member is awaited, and one that has data prevents the restore", async (t) => {
  const { members } = await backedUp(t, 3);
  const [m1, m2, m3] = members;
  await m3.end();
  await destroy(m1, m2);
  for (const member of [m1, m2]) member.launch();
  for (const member of [m1, m2]) await member.logged('"peers":"m3: ');
  m3.launch();
  for (const member of [m1, m2]) {
    assert.equal((await member.ended()).code, 1);
    assert.match(member.log, /has already been bootstrapped/);
    assert(!hasData(member));
  }
  assert.doesNotMatch(m3.log, /restoring from/);
});

for (const state of ["new", "existing"])
  test(`a member that fails during the restore follows after the others have begun a timeline, as ${state}`, async (t) => {
    const { url, members } = await backedUp(t, 3);
    const [m1, m2, m3] = members;
    await destroy(...members);
    // It confirms, and then blocks on reading this file.
    const pipe = join(scratch(), "identity");
    await mustRun("mkfifo", [pipe]);
    m3.flags.push(`--backup-identity-file=${pipe}`);
    m3.launch();
    await m3.logged(WAITING);
    m1.launch();
    await m1.logged('"peers":"m2: ');
    await Promise.all([m2.start(), m1.served()]);
    await restorable(url, await put(m1, "b"));
    await m3.end();
    m3.flags.splice(-1, 1, `--initial-cluster-state=${state}`);
    mkdirSync(join(m3.dataDir, "restore.tmp/member/snap"), { recursive: true });
    writeFileSync(join(m3.dataDir, "restore.tmp/member/snap/db"), "incomplete");
    await m3.start();
    await m3.logged(RESTORED);
    assert.deepEqual(await stateOf(m3), { revision: BUMP + 3, keys: "ab" });
    assert.deepEqual(readdirSync(m3.dataDir), ["member"]);
    const hashes = await Promise.all(members.map((member) => call(member, "maintenance/hashkv")));
    assert.equal(new Set(hashes.map(({ hash }) => hash)).size, 1);
  });

test("members that see different backups wait until they see the same", async (t) => {
  const { url, members } = await backedUp(t, 2);
  const [m1, m2] = members;
  const stale = scratch();
  cpSync(url, stale, { recursive: true, filter: (path) => !path.includes(".partial") });
  await restorable(url, await put(m1, "b"));
  await destroy(m1, m2);
  m2.flags.push(`--backup-url=${stale}`);
  for (const member of members) member.launch();
  for (const member of members) await member.logged("it sees another backup");
  assert(!members.some(hasData));
  for (const path of filesOf(url)) {
    mkdirSync(dirname(path.replace(url, stale)), { recursive: true });
    cpSync(path, join(stale, "copy"));
    renameSync(join(stale, "copy"), path.replace(url, stale));
  }
  await m2.served();
  assert.deepEqual(await stateOf(m2), { revision: BUMP + 3, keys: "ab" });
});

test("a member whose --initial-cluster is outdated does not restore beside its cluster", async (t) => {
  const { cluster, members } = await backedUp(t, 1);
  const [m1] = members;
  const twin = await Member.createIn(t, { program: ours("etcd"), flags: m1.flags });
  await assertRefuses(twin, /may still be running/);
  const m2 = await cluster.extend();
  await etcdctl(m1, "member", "add", "m2", `--peer-urls=${m2.peerUrl}`);
  await m2.start();
  assert.doesNotMatch(m2.log, /restoring from/);
  await archived(m1, await put(m1, "b"));
  await destroy(m1);
  await assertRefuses(m1, new RegExp(`--initial-cluster lacks its members at ${m2.peerUrl}`));
});

test("a new cluster does not start over a backup, or without seeing the storage", async (t) => {
  const { members } = await backedUp(t, 1);
  const [member] = members;
  await destroy(member);
  member.flags.push("--force-new-cluster");
  await assertRefuses(member, /--force-new-cluster is set for a member without data/);
  member.flags.splice(-1, 1, "--auto-restore=false");
  await assertRefuses(member, /holds a backup.*start all members with --auto-restore/);
  mkdirSync(join(member.dataDir, "member/snap"), { recursive: true });
  await assert.rejects(member.start(), /holds a backup/);
  member.flags.pop();
  writeFileSync(join(member.dataDir, "member/snap/db"), "data");
  await assert.rejects(member.start(), /has files but no WAL/);
  const flags = flagsFor(`s3://backup?endpoint=http://127.0.0.1:${await freePort()}`);
  const blind = await Member.createIn(t, { program: ours("etcd"), flags, env: S3_ENV });
  await assertRefuses(blind, /cannot tell whether --backup-url holds a backup/);
});

for (const flag of ["--auto-restore", "--auto-restore=false"])
  test(`a late member joins a new cluster that has begun its backup, with ${flag}`, async (t) => {
    const url = scratch();
    const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags: [...flagsFor(url), flag] });
    const [m1, m2, m3] = cluster.members as [Member, Member, Member];
    await start(m1, m2);
    await archived(m1, await put(m1, "a"));
    await m2.end();
    await m3.start();
    assert.deepEqual(await stateOf(m3), { revision: 2, keys: "a" });
  });

test("a member that finds no backup does not draw the others into an empty cluster", async (t) => {
  const { members } = await backedUp(t, 2);
  const [m1, m2] = members;
  await destroy(m1, m2);
  m1.flags.push(`--backup-url=${scratch()}`);
  for (const member of members) member.launch();
  await m2.logged("m1: it has data of cluster");
  assert(!hasData(m2));
});

test("a backup that is damaged, doubtful or encrypted is an error", async (t) => {
  const key = join(scratch(), "key");
  await mustRun("age-keygen", ["-o", key]);
  const recipient = (await mustRun("age-keygen", ["-y", key])).trim();
  const { url, members } = await backedUp(t, 1, `--backup-recipients=${recipient}`);
  const [member] = members;
  assert.match(member.log, NO_KEY);
  await archived(member, await put(member, "b"));
  await destroy(member);
  await assertRefuses(member, /the file is encrypted/);
  member.flags.push(`--backup-identity-file=${key}`);
  const path = filesOf(url, /log\.gz/).at(-1)!;
  const content = readFileSync(path);
  writeFileSync(path, content.subarray(0, -1));
  await assertRefuses(member, /cannot restore timeline .*cannot read/);
  const verify = () => backup("verify", url, `--identity-file=${key}`, "--record");
  await assert.rejects(verify());
  writeFileSync(path, content);
  await assertRefuses(member, /its last verification failed/);
  await verify();
  await member.start();
  assert.doesNotMatch(member.log, NO_KEY);
  assert.deepEqual(await stateOf(member), { revision: BUMP + 3, keys: "ab" });
});

test("the longest timeline of a history is restored, but not one that an unrelated timeline follows", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  await destroy(member);
  const [origin] = readdirSync(url, { recursive: true, encoding: "utf8" }).filter((name) =>
    /origin-/.test(name),
  );
  mkdirSync(join(url, "000002-ffffffff"));
  writeFileSync(join(url, "000002-ffffffff/0000000000000001-1-1-1-x-other.log.gz"), "");
  await assertRefuses(member, /several timelines fit/);
  writeFileSync(join(url, "000002-ffffffff", basename(origin!)), "");
  assert.equal((await backup("check", url, "--max-age=1h")).status, "ok");
  await member.start();
  assert.deepEqual(await stateOf(member), { revision: BUMP + 2, keys: "a" });
});

test("a trial restore that wrote beside the cluster is not restored in its place", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  await member.stop();
  const trial = await Member.createIn(t, { program: ours("etcd"), flags: member.flags });
  await trial.start();
  await restorable(url, BUMP + 2);
  await member.start();
  await archived(member, await put(member, "b"));
  await restorable(url, await put(trial, "c"));
  await destroy(member, trial);
  await assertRefuses(member, /several timelines fit/);
  await backup("prune", url, `--remove-timeline=${readdirSync(url).sort().at(-1)}`);
  await member.start();
  assert.deepEqual(await stateOf(member), { revision: BUMP + 3, keys: "ab" });
});

test("a cluster does not restore the backup of a single member at another loopback address", async (t) => {
  const { url, members } = await backedUp(t, 1);
  await destroy(...members);
  const cluster = await Cluster.createIn(t, 2, { program: ours("etcd"), flags: flagsFor(url) });
  for (const member of cluster.members) member.launch();
  await Promise.any(cluster.members.map((member) => member.logged("--initial-cluster lacks its members")));
  assert(!cluster.members.some(hasData));
});

test("a restored member is backed up, and is repaired from that backup", async (t) => {
  const { url, members } = await backedUp(t, 1, "--auto-repair");
  const [member] = members;
  const check = async () => (await backup("check", url, `--endpoints=${member.clientUrl}`)).compared;
  await destroy(member);
  await member.start();
  await restorable(url, await put(member, "b"));
  assert.deepEqual(await check(), ["cluster-id", "index", "hash"]);
  await backup("prune", url, "--retention=1ms");
  await member.stop();
  writeFileSync(join(member.dataDir, "member/snap/db"), Buffer.alloc(65_536, 1));
  await member.start();
  await member.logged('"repaired the database","source":"the backup"');
  await restorable(url, await put(member, "c"));
  assert.deepEqual(await stateOf(member), { revision: BUMP + 4, keys: "abc" });
  assert.deepEqual(await check(), ["cluster-id", "index", "hash"]);
});

test("a cluster that was restored under its old ID, and is not backed up, fails the check", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  for (let i = 0; i < 10; i++) await put(member, "a");
  await archived(member, await put(member, "a"));
  await destroy(member);
  const file = join(scratch(), "latest.db");
  await backup("restore", url, file);
  const identity = member.args.filter((arg) =>
    /^--(name|data-dir|initial-cluster|initial-cluster-token|initial-advertise-peer-urls)=/.test(arg),
  );
  await mustRun(ours("etcdutl"), ["snapshot", "restore", file, ...identity]);
  member.flags.length = 0;
  await member.start();
  await put(member, "b");
  await assert.rejects(
    backup("check", url, `--endpoints=${member.clientUrl}`, "--max-age=1ms"),
    /the cluster has later ones/,
  );
});

test("NOSPACE is cleared, and CORRUPT is left to the operator", async (t) => {
  const { url, members } = await backedUp(t, 1);
  const [member] = members;
  async function loseDuring(alarm: string): Promise<void> {
    const before = filesOf(url).length;
    await call(member, "maintenance/alarm", { action: "ACTIVATE", memberID: "1", alarm });
    await member.stop();
    assert(filesOf(url).length > before);
    await destroy(member);
  }
  await loseDuring("NOSPACE");
  await member.start();
  await restorable(url, await put(member, "b"));
  await loseDuring("CORRUPT");
  await assertRefuses(member, /it has a CORRUPT alarm/);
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
    const kill = ["-f", "-P", path, "-e", "trace=/^rename", "-e", "inject=/^rename:signal=KILL"];
    await assert.rejects(mustRun("strace", [...kill, ours("etcd"), ...member.args]), /killed by SIGKILL/);
    assert.equal(hasData(member), i === 2);
    await member.start();
    assert.deepEqual(await stateOf(member), { revision: (i + 1) * BUMP + 2, keys: "a" });
    await restorable(url, (i + 1) * BUMP + 2);
  }
});

test("a cluster with peer TLS and authentication is restored", async (t) => {
  const url = scratch();
  const env = { ETCD_AUTO_RESTORE: "true", ETCD_BACKUP_URL: url, ETCD_BACKUP_INTERVAL: "100ms" };
  const { cluster, ctl } = await securedCluster(t, [ours("etcd"), ours("etcd")], env);
  const [m1, m2] = cluster.members as [Member, Member];
  await ctl(m1, "put a secret");
  await restorable(url, 2);
  await destroy(m1, m2);
  await start(m1, m2);
  await m2.logged(RESTORED);
  assert.equal(await ctl(m2, "get a"), "a\nsecret\n");
});
