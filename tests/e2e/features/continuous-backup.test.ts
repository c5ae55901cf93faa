/** `--backup-url` and `etcdutl backup`, with real members and a real S3 server. */

import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { gunzipSync } from "node:zlib";
import { IS_LONG } from "@etcd-ts/base/testing";
import {
  Cluster,
  etcdctl,
  FaultyProxy,
  Member,
  mustRun,
  ours,
  runCommand,
  S3_ENV,
  scratch,
  startS3,
  until,
  upstream,
  withoutS3,
  withoutUpstream,
} from "@etcd-ts/harness";
import {
  archived,
  backup,
  call,
  filesOf,
  newKeys,
  newLocation,
  put,
  runAdvised,
} from "../../fixtures/backup-calls.ts";

async function memberOf(t: TestContext, url: string, ...more: string[]): Promise<Member> {
  const flags = [`--backup-url=${url}`, "--backup-interval=100ms", "--bcrypt-cost=4", ...more];
  await backup(
    "init",
    url,
    ...more.flatMap((flag) => /(?<=^--backup-)secret-file=.*/.exec(flag)?.map((rest) => `--${rest}`) ?? []),
  );
  const member = await Member.startIn(t, { program: ours("etcd"), flags, env: S3_ENV });
  await member.logged("archived a snapshot");
  return member;
}

/** Keeps the name and the URLs, and therefore the cluster ID. */
async function restoreInto(member: Member, snapshot: string, tool = ours("etcdutl")): Promise<void> {
  await member.end();
  rmSync(member.dataDir, { recursive: true });
  const flags = member.args.filter((flag) => /^--(name|data-dir|initial-)/.test(flag));
  await mustRun(tool, ["snapshot", "restore", snapshot, ...flags]);
}

test("upstream restores leases and users, and revisions never go backwards", {
  skip: withoutUpstream("etcd", "etcdutl"),
}, async (t) => {
  const [url, output] = [scratch(), join(scratch(), "out.db")];
  const member = await memberOf(t, url);
  const lease = (await etcdctl(member, "lease", "grant", "3600")).split(" ")[1]!;
  await etcdctl(member, "put", "leased", "v", `--lease=${lease}`);
  const asRoot = (...words: string[]) => etcdctl(member, "--user=root:pw", ...words);
  for (const line of ["user add root:pw", "auth enable"]) await etcdctl(member, ...line.split(" "));
  const { token } = await call(member, "auth/authenticate", { name: "root", password: "pw" });
  await asRoot("put", "plain", "v");
  await asRoot("lease", "revoke", lease);
  await archived(member, 4);
  const log = Buffer.concat(
    filesOf(url, /log\.gz/).map((path) => gunzipSync(readFileSync(path).subarray(0, -32))),
  );
  assert.deepEqual(
    [log.includes("plain"), log.includes(token.split(".")[0])],
    [true, false],
    "no token is archived",
  );
  const [change] = await backup("changes", url, "--deletes");
  assert.deepEqual([change.revision, change.request, change.user], [4, "leaseRevoke", "root"]);
  await backup("restore", url, output, "--revision=3");
  await mustRun(upstream("etcdutl"), ["snapshot", "status", output]);
  await restoreInto(member, output, upstream("etcdutl"));
  member.flags.length = 0;
  await member.start(upstream("etcd"));
  assert.match(await asRoot("lease", "timetolive", lease, "--keys"), /TTL\(3600s\).*\[leased\]/);
  assert.equal(JSON.parse(await asRoot("get", "plain", "-w=json")).header.revision, 1_000_000_004);
  await assert.rejects(asRoot("get", "plain", "--rev=3"), /compacted/);
  await assert.rejects(etcdctl(member, "get", "plain"), /user name is empty/);
});

test("the list of changes escapes the control characters of a key", async (t) => {
  const url = scratch();
  const member = await memberOf(t, url);
  await etcdctl(member, "put", "a\x1b\u009b\u202e键", "");
  await archived(member, 2);
  const text = await mustRun(ours("etcdutl"), ["backup", "changes", url]);
  assert.ok(text.endsWith('first "a\\u001b\\u{9b}\\u{202e}键"\n'), text);
});

test("a restarted or forced member continues its timeline; one that was restored by hand is adopted", async (t) => {
  const [url, output] = [scratch(), join(scratch(), "out.db")];
  const member = await memberOf(t, url);
  await put(member, "a");
  await archived(member, 2);
  await member.stop();
  const time = `--time=${new Date().toISOString()}`;
  await member.start();
  for (let i = 0; i < 20; i++) await put(member, "b");
  await archived(member, 22);
  assert.equal((await backup("restore", url, `${output}1`, time)).revision, 2);
  assert.equal((await backup("restore", url, output)).revision, 22);
  await restoreInto(member, output);
  const production = filesOf(url);
  member.flags.push("--backup-retention=1ms", "--backup-snapshot-interval=100ms");
  await member.start();
  await member.logged("does NOT upload");
  await runAdvised(member.log, "etcdutl backup init");
  await member.logged("archived a snapshot");
  await archived(member, await put(member, "c"));
  await member.logged("removed expired backup files");
  await member.stop();
  assert.deepEqual(filesOf(url, /\/000001-.*gz/), production);
  assert.equal((await backup("restore", url, `${output}3`)).keys, 3);
  member.flags.push("--force-new-cluster");
  await member.start();
  await member.logged("continuing a backup timeline");
});

test("the WAL proves a timeline after a crash, and commands cross the gap", async (t) => {
  const url = scratch();
  const member = await memberOf(t, url);
  await archived(member, await put(member, "before"));
  await member.stop();
  // The entries that the archive lacks are behind a raft snapshot when the backup resumes.
  const flags = member.flags.splice(0, member.flags.length, "--snapshot-count=5");
  await member.start();
  for (let i = 0; i < 20; i++) await put(member, "gap");
  await member.logged("saved snapshot");
  await member.end();
  member.flags.push(...flags);
  await member.start();
  await member.logged("archived a snapshot");
  await archived(member, await put(member, "before2"));
  assert.equal(await member.metric("etcd_backup_gaps_total"), 1);
  assert.equal((await backup("restore", url, join(scratch(), "out.db"))).revision, 23);
  assert.equal((await backup("restore", url, join(scratch(), "out.db"), "--revision=2")).keys, 1);
  const changes: { revision: number }[] = await backup("changes", url, "--prefix=before");
  assert.deepEqual(
    changes.map(({ revision }) => revision),
    [2, 23],
  );
});

test("a time is rejected if the next writes were uploaded only after a restart", async (t) => {
  const url = join(scratch(), "backup");
  const member = await memberOf(t, url);
  await archived(member, await put(member, "early"));
  renameSync(url, `${url}.away`);
  const revision = await put(member, "pending");
  const time = `--time=${new Date().toISOString()}`;
  await member.end();
  renameSync(`${url}.away`, url);
  await archived(await member.start(), revision);
  await assert.rejects(backup("restore", url, join(scratch(), "out.db"), time), /their times are unknown/);
});

test("nobody adds a write without the secret, and a new key restores without the old one", async (t) => {
  const [lost, keys] = [await newKeys(), await newKeys()];
  const url = await newLocation(keys.secretFile);
  const member = await memberOf(t, url, ...lost.writing);
  await archived(member, await put(member, "a"));
  await member.stop();
  member.flags.splice(-2, 2, ...keys.writing);
  await member.start();
  await member.logged("the recipients have changed");
  await archived(member, await put(member, "b"));
  await member.stop();
  const restore = (...flags: string[]) =>
    runCommand(ours("etcdutl"), ["backup", "restore", url, join(scratch(), "out.db"), ...flags]);
  assert.match((await restore(keys.reading[1])).stderr, /needs a secret/);
  const last = filesOf(url, /log\.gz/).at(-1)!;
  const stored = readFileSync(last);
  writeFileSync(last.replace(/\/0{10}/, "/0000000001"), stored);
  const { stdout, stderr } = await restore(...keys.reading);
  assert.match(stdout + stderr, /Restored revision 3 .*not authentic/s);
  // Anybody can encrypt to the public key.
  await mustRun("sh", [
    "-c",
    `head -c -32 ${last} | age -d -i ${keys.identityFile} | age -e -i ${keys.identityFile} > ${last}.new`,
  ]);
  writeFileSync(last, Buffer.concat([readFileSync(`${last}.new`), stored.subarray(-32)]));
  assert.match((await restore(...keys.reading)).stderr, /damaged or forged/);
  assert.match(
    (await restore(keys.reading[1], "--insecure-skip-verify", "--revision=3")).stdout,
    /Restored revision 3 /,
  );
});

test("random revisions are restored after crashes, S3 outages and an upstream leader", {
  skip: withoutS3() || withoutUpstream("etcd", "etcdutl"),
}, async (t) => {
  const [rounds, samples, interval] = IS_LONG ? [5, 10, "5s"] : [2, 2, "300ms"];
  const s3 = await startS3();
  t.after(() => s3.dispose());
  const proxy = await FaultyProxy.start(s3.url);
  t.after(() => proxy.close());
  const url = `s3://backup?endpoint=${proxy.url}`;
  await backup("init", url);
  const flags = [`--backup-url=${url}`, `--backup-interval=${interval}`, "--backup-snapshot-interval=5s"];
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags, env: S3_ENV });
  const { members } = cluster;
  const [witness, own] = [members[2]!, members.slice(0, 2)];
  witness.flags.length = 0;
  await Promise.all([witness.start(upstream("etcd")), ...own.map((member) => member.start())]);
  for (const member of own) await archived(member, 1);
  await until(async () => (await backup("list", url)).at(-1)?.from);

  const acknowledged = [{ revision: 1, atMs: 0 }];
  const latest = () => acknowledged.at(-1)!.revision;
  const key = () => btoa(`k${randomInt(50)}`);
  async function write(): Promise<void> {
    const lease = randomInt(5) ? 0 : (await call(witness, "lease/grant", { TTL: 2 })).ID;
    if (randomInt(5) === 0) await call(witness, "kv/deleterange", { key: key(), range_end: key() });
    const { header } = await call(witness, "kv/put", { key: key(), value: key(), lease });
    acknowledged.push({ revision: Number(header.revision), atMs: Date.now() });
  }
  const writing = (async () => {
    for (; witness.isRunning; await pause(20)) await write().catch(() => {});
  })();
  const progress = (from = latest()) => until(() => latest() > from + 20);
  const lead = (member: Member) =>
    until(async () => {
      const { header, leader } = await call(member, "maintenance/status");
      if (leader === header.member_id) return true;
      const request = { targetID: header.member_id };
      await Promise.allSettled(members.map((each) => call(each, "maintenance/transfer-leadership", request)));
      return false;
    });

  const hashes = new Map<number, number>();
  for (let round = 0; round < rounds; round++) {
    const first = latest() + 1;
    const [victim, survivor] = [own[round % 2]!, own[1 - (round % 2)]!];
    await lead(round % 2 ? witness : victim);
    const failures = await survivor.metric("etcd_backup_failures_total");
    proxy.mode = "reject";
    proxy.cut();
    await progress();
    await victim.end();
    await until(async () => (await survivor.metric("etcd_backup_failures_total")) > failures);
    proxy.mode = "forward";
    await Promise.all([victim.start(), progress()]);
    const last = latest();
    while (hashes.size < (round + 1) * samples) {
      const revision = randomInt(first, last);
      hashes.set(revision, (await call(witness, "maintenance/hashkv", { revision })).hash);
    }
    await until(async () => (await survivor.metric("etcd_backup_archived_revision")) >= last);
    await until(() =>
      call(witness, "kv/compaction", { revision: last }).catch((error) => /compacted/.test(error.message)),
    );
    await progress();
  }
  const destroyedAtMs = Date.now();
  await cluster.dispose();
  await writing;

  type Range = { timeline: string; from: { revision: number } | null; to: { revision: number } };
  const ranges: Range[] = await backup("list", url);
  const timelines = new Set<string>();
  for (const [revision, hash] of hashes) {
    const range = ranges.findLast(
      ({ from, to }) => from && from.revision <= revision && revision <= to.revision,
    );
    assert(range, `revision ${revision} is not in ${JSON.stringify(ranges)}`);
    const [output, timeline] = [join(scratch(), "out.db"), `--timeline=${range.timeline}`];
    timelines.add(timeline);
    await backup("restore", url, output, timeline, `--revision=${revision}`, "--bump-revision=0");
    const restored = JSON.parse(await mustRun(upstream("etcdutl"), ["hashkv", output, "-w=json"]));
    assert.deepEqual([restored.hashRevision, restored.hash], [revision, hash]);
  }
  for (const timeline of timelines) await backup("check", url, "--depth=all", timeline);
  const lost = acknowledged.find(({ revision }) => ranges.every(({ to }) => to.revision < revision));
  t.diagnostic(`${lost ? destroyedAtMs - lost.atMs : 0} ms of writes lost; ${JSON.stringify(ranges)}`);
});

test("an encrypted backup in S3 survives an outage, which does not block writes", {
  skip: withoutS3(),
}, async (t) => {
  const s3 = await startS3();
  t.after(() => s3.dispose());
  const proxy = await FaultyProxy.start(s3.url);
  t.after(() => proxy.close());
  const keys = await newKeys();
  const url = `s3://backup/a/b?endpoint=${proxy.url}`;
  const member = await memberOf(t, url, ...keys.writing);
  proxy.mode = "reject";
  proxy.cut();
  // Enough for a multipart upload.
  for (let i = 0; i < 18; i++) await put(member, `k${i}`, randomBytes(1 << 20));
  await member.logged("backup failed");
  const doctor = ["doctor", `--endpoints=${member.clientUrl}`, "--interval=1s", "--thresholds=backup=1s"];
  await until(async () => (await runCommand(ours("etcdctl"), doctor)).stdout.includes("[backup-lag]"));
  proxy.mode = "forward";
  await archived(member, 19);
  await assert.rejects(backup("check", url, keys.reading[0]), /encrypted; pass --identity-file/);
  const checked = await backup(
    "check",
    url,
    ...keys.reading,
    "--depth=all",
    "--record",
    `--endpoints=${member.clientUrl}`,
  );
  assert.deepEqual([checked.ranges, checked.unchecked], [[{ from: 1, to: 19 }], []]);
  await member.stop();
  member.flags.push("--backup-retention=1ms", "--backup-snapshot-interval=100ms");
  await member.start();
  await member.logged("removed expired backup files");
  await until(async () => (await backup("list", url, keys.reading[0]))[0].from?.revision === 19);
  assert((await member.metric("etcd_backup_last_verification_timestamp_seconds")) > 0);
});
