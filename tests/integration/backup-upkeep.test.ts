/** Whether a backup can be trusted: `backup check`, other clusters, bad clocks and bad storage. */

import assert from "node:assert/strict";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { ours, runCommand, scratch } from "@etcd-ts/harness";
import { Archive, check as checkBackup, restore, withScratch } from "@etcd-ts/recovery";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import {
  archived,
  backup,
  etcdutl,
  filesOf,
  newLocation,
  put,
  runAdvised,
} from "../fixtures/backup-calls.ts";
import { startEmbedded } from "../fixtures/embedded.ts";
import { call } from "../fixtures/retrying-calls.ts";

const backupTo = (url: string) => ({ "backup-url": url, "backup-interval": "100ms" });
const output = () => join(scratch(), "out.db");

/** A member at revision 4, with a segment for each revision. */
async function backedUp(t: TestContext, value?: Buffer<ArrayBuffer>) {
  const url = await newLocation();
  const member = await startEmbedded(t, { dataDir: scratch(), flags: backupTo(url) });
  await member.logged("archived a snapshot");
  for (let i = 0; i < 3; i++) await archived(member, await put(member, "key", value));
  return { url, member, archive: await Archive.open(url) };
}

async function check(url: string, ...flags: string[]) {
  const { code, stdout } = await runCommand(ours("etcdutl"), ["backup", "check", url, "-w=json", ...flags]);
  return { code, ...JSON.parse(stdout) };
}

test("check passes only for a recent, restorable backup of this cluster", async (t) => {
  const { url, member } = await backedUp(t);
  const idle = await check(url, "--max-age=1ms", `--endpoints=${member.clientUrl}`);
  assert.deepEqual([idle.code, idle.ranges.at(-1).to, idle.unchecked.length], [0, 4, 1]);
  assert.match(
    (await check(url, "--depth=all")).unchecked.join(),
    /later writes are missing.*the cluster's data/,
  );
  assert.equal((await check(url, "--max-age=1ms")).code, 2);
  const other = await startEmbedded(t, { dataDir: scratch() });
  assert.equal((await check(url, `--endpoints=${other.clientUrl}`)).code, 3);

  await member.server.stop();
  const unprotected = await startEmbedded(t, { dataDir: member.server.dataDir });
  await put(unprotected, "lost");
  assert.equal((await check(url, "--max-age=1ms", `--endpoints=${unprotected.clientUrl}`)).status, "too-old");
  writeFileSync(filesOf(url, /\d{16}-\d+-3-/)[0]!, "damage");
  assert.equal((await check(url, "--max-age=1h")).status, "not-restorable");
});

test("a check does not clear a failure that is recorded while it runs", async (t) => {
  const { archive } = await backedUp(t);
  const { timeline, head } = (await archive.catalogs())[0]!;
  const cluster = {
    position: async () => ({ clusterId: head!.clusterId, index: 0, revision: 4 }),
    hashKv: () => archive.recordDamage(timeline, "found by another").then(() => "compacted" as const),
  };
  // The second time, the same failure is recorded already.
  for (let i = 0; i < 2; i++) {
    const result = await withScratch((it) =>
      checkBackup(archive, it, { depth: "all", records: true, cluster }),
    );
    assert.match(result.problem!, /recorded during this check: found by another/);
    assert.equal((await archive.lastCheck(timeline)).failure, "found by another");
  }
});

test("only a check that compares with the cluster clears a recorded difference from it", async (t) => {
  const { url, member, archive } = await backedUp(t);
  const { timeline, head } = (await archive.catalogs())[0]!;
  const cluster = {
    position: async () => ({ clusterId: head!.clusterId, index: 0, revision: 4 }),
    hashKv: async () => ({ hash: 0, compactRevision: -1 }),
  };
  const recording = ["--depth=all", "--record"];
  for (const depth of ["latest", "all"] as const) {
    await archive.recordDamage(timeline, "an earlier failure");
    const result = await withScratch((it) => checkBackup(archive, it, { depth, records: true, cluster }));
    assert.match(result.problem!, /differ at revision 4/);
    await archive.recordDamage(timeline, "a later failure");
    await assert.rejects(
      backup("restore-cluster", url),
      /differ at revision 4; a later failure; any snapshot/,
    );
    assert.match((await check(url, ...recording)).problem, /only equal hashes/);
    assert.equal((await check(url, ...recording, `--endpoints=${member.clientUrl}`)).code, 0);
    assert.equal((await check(url, ...recording)).code, 0);
  }
});

test("a disarmed CORRUPT alarm casts doubt on earlier points until a check passes", async (t) => {
  const { url, member } = await backedUp(t);
  for (const action of ["ACTIVATE", "DEACTIVATE"])
    await call(member, "maintenance/alarm", { action, memberID: 1, alarm: "CORRUPT" });
  await archived(member, await put(member, "key"));
  const restoreCluster = () => backup("restore-cluster", url, "--revision=3", "--dry-run");
  await assert.rejects(restoreCluster(), /may be corrupt.*has had a CORRUPT alarm/);
  assert.equal((await check(url, "--depth=all", "--record", `--endpoints=${member.clientUrl}`)).code, 0);
  assert.equal((await restoreCluster()).revision, 3);
});

test("a compaction during the replay does not prevent the comparison with the cluster", async (t) => {
  const { member, archive } = await backedUp(t);
  const { head } = (await archive.catalogs())[0]!;
  const { hash } = await call(member, "maintenance/hashkv", { revision: 4 });
  let isCompacted = false;
  const cluster = {
    position: async () => ({ clusterId: head!.clusterId, index: 0, revision: 4 }),
    hashKv: async () => (isCompacted ? ("compacted" as const) : { hash: hash!, compactRevision: -1 }),
  };
  const options = { depth: "all", ageMsMax: 1, cluster, onProgress: () => (isCompacted = true) } as const;
  assert.deepEqual((await withScratch((it) => checkBackup(archive, it, options))).unchecked, []);
  assert.ok(isCompacted);
});

test("a check says that it has not compared the revisions before a gap", async (t) => {
  const { url, member } = await backedUp(t);
  await backup("snapshot", url);
  rmSync(filesOf(url, /\d{16}-\d+-3-/)[0]!);
  const { code, unchecked } = await check(url, "--depth=all", `--endpoints=${member.clientUrl}`);
  assert.deepEqual([code, unchecked], [0, ["whether the revisions before a gap have the cluster's data"]]);
});

test("only a check that compares with the cluster replaces a damaged check record", async (t) => {
  const { url, member, archive } = await backedUp(t);
  const { timeline } = (await archive.catalogs())[0]!;
  await archive.store.put(`${timeline}/check`, Readable.from([Buffer.alloc(100)]));
  const recording = ["--depth=all", "--record"];
  assert.match((await check(url, ...recording)).problem, /reaches revision 4.*only equal hashes/);
  assert.equal((await backup("restore", url, output(), "--insecure-skip-verify")).revision, 4);
  assert.equal((await check(url, ...recording, `--endpoints=${member.clientUrl}`)).code, 0);
  assert.equal((await archive.lastCheck(timeline)).failure, undefined);
});

test("after damage before the newest snapshot, the advice leads to the newest revision", async (t) => {
  const { url, member } = await backedUp(t);
  const recording = ["--depth=all", "--record"];
  writeFileSync(filesOf(url, /\d{16}-\d+-3-/)[0]!, "damage");
  assert.match((await check(url, ...recording)).problem, /last restorable point is revision 2 /);
  const { file } = await backup("snapshot", url);
  await archived(member, await put(member, "key"));
  await member.server.stop();

  const { stderr } = await runCommand(ours("etcdutl"), ["backup", "restore-cluster", url]);
  assert.doesNotMatch(stderr, /last restorable point/);
  assert.match(stderr, /less than revision 5 loses writes/);
  const from = (path: string) => backup("restore-cluster", url, `--from-snapshot=${path}`, "--dry-run");
  await assert.rejects(from(filesOf(url, /db\.gz$/)[0]!), /may reach further with a later snapshot/);
  assert.equal((await from(file)).revision, 5);
  rmSync(filesOf(url, /\d{16}-\d+-4-.*log/)[0]!);
  assert.match((await check(url, "--depth=all")).problem, /may reach further with a later snapshot/);
});

test("a local error is not damage, and is not recorded", async (t) => {
  const { url } = await backedUp(t);
  const words = ["backup", "check", url, "--depth=all", "--record"];
  const { code, stderr } = await runCommand(ours("etcdutl"), words, { env: { TMPDIR: "/proc/none" } });
  assert.deepEqual([code, /\/proc\/none/.test(stderr), filesOf(url, /check$/)], [1, true, []]);
  const disk = new FaultyDisk({ capacityBytes: 4096 });
  const checking = checkBackup(
    await Archive.open(url),
    { disk, path: "/db" },
    { depth: "all", records: true },
  );
  await assert.rejects(checking, { code: "ENOSPC" });
  assert.deepEqual(filesOf(url, /check$/), []);
});

test("a backup whose last segment is missing is not restored to an earlier point unasked", async (t) => {
  const { url, member } = await backedUp(t);
  await member.server.stop();
  rmSync(filesOf(url, /log\.gz/).at(-1)!);
  await assert.rejects(
    backup("restore", url, output()),
    /is missing, or is not listed; the last restorable point is revision 3/,
  );
  assert.equal((await check(url)).code, 3);
});

test("a foreign cluster serves but writes nothing; one that was restored by hand does after the advised command", async (t) => {
  const { url, member } = await backedUp(t, Buffer.alloc(1_000_000, "v"));
  await member.server.stop();
  const files = filesOf(url, /./);
  const foreignDir = scratch();
  await (await startEmbedded(t, { dataDir: foreignDir })).server.stop();
  const foreign = await startEmbedded(t, { dataDir: foreignDir, flags: backupTo(url) });
  await foreign.logged("backup failed");
  await put(foreign, "served");
  await foreign.server.stop();
  assert.deepEqual(filesOf(url, /./), files);

  const [file, dataDir] = [output(), join(scratch(), "restored")];
  await backup("restore", url, file);
  assert(statSync(file).size < 1_500_000, "the history is gone");
  await etcdutl("snapshot", "restore", file, `--data-dir=${dataDir}`, "--initial-cluster-token=new");
  const child = await startEmbedded(t, { dataDir, flags: backupTo(url) });
  await child.logged("does NOT upload");
  await runAdvised(child.log, "etcdutl backup init");
  await child.logged("archived a snapshot");
  await archived(child, await put(child, "new"));
  assert.equal((await check(url, `--endpoints=${child.clientUrl}`)).ranges[0].to, 1_000_000_005);

  const requested = await backup("snapshot", url);
  assert.equal(requested.revision, 1_000_000_005);
  await assert.rejects(backup("prune", url, `--remove-timeline=${requested.timeline}`), /the current one/);
  await backup("prune", url, "--retention=1ms");
  assert.deepEqual(
    (await backup("list", url)).map(({ snapshotFiles }: { snapshotFiles: string[] }) => snapshotFiles),
    [[requested.file]],
  );
});

test("a time that occurs twice is rejected", async (t) => {
  const { url, archive } = await backedUp(t);
  const target = { by: "timeMs", value: Date.now() } as const;
  const { timeline, segments } = (await archive.catalogs())[0]!;
  const file = segments.find(({ revision }) => revision === 3)!;
  await archive.write(timeline, { ...file, timeMs: target.value + 3_600_000 }, [
    await buffer(archive.read(file, () => {})),
  ]);
  rmSync(join(url, file.path));
  await assert.rejects(
    restore(archive, output(), { target, bump: 0 }),
    /clock was set back.* revision 4; choose/,
  );
});

test("a download is resumed, and its failure is not called damage", async (t) => {
  const { url, archive } = await backedUp(t);
  const attempts = new Set<string>();
  let isDown = (path: string) => attempts.size < attempts.add(path).size;
  const get = archive.store.get.bind(archive.store);
  t.mock.method(archive.store, "get", async (path: string) =>
    path.endsWith(".gz") ? interrupted(path) : get(path),
  );
  async function* interrupted(path: string) {
    const content = readFileSync(join(url, path));
    yield content.subarray(0, 20);
    if (isDown(path)) throw new Error("connection reset");
    yield content.subarray(20);
  }
  assert.equal((await restore(archive, output(), { bump: 0 })).revision, 4);
  for (const pattern of [/\d{16}-\d+-3-/, /db\.gz/]) {
    isDown = (path) => pattern.test(path);
    await assert.rejects(
      withScratch((scratch) => checkBackup(archive, scratch, { depth: "all", records: true })),
      /^Error: cannot download .*try again$/,
    );
  }
  assert.deepEqual(filesOf(url, /check$/), []);
});
