/** `--backup-url` of an embedded member, and `etcdutl backup`, with a directory as the archive. */

import assert from "node:assert/strict";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { LONG_TIMEOUTS, mustRun, ours, runCommand, scratch, until } from "@etcd-ts/harness";
import { archived, backup, call, etcdutl, filesOf, newLocation, put } from "../fixtures/backup-calls.ts";
import { type Embedded, startEmbedded } from "../fixtures/embedded.ts";

const backupTo = (url: string) => ({ "backup-url": url, "backup-interval": "100ms" });

async function memberOf(t: TestContext, url: string): Promise<Embedded> {
  const member = await startEmbedded(t, { dataDir: scratch(), flags: backupTo(url) });
  await member.logged("archived a snapshot");
  return member;
}

test("a corrupt backup restores nothing, and the member detects a gap by itself", async (t) => {
  const [url, outputs] = [await newLocation(), scratch()];
  const member = await memberOf(t, url);
  for (const key of "abc") await archived(member, await put(member, key));
  const [path] = filesOf(url, /\d{16}-\d+-3-/);
  const restore = (...flags: string[]) => backup("restore", url, join(outputs, "out.db"), ...flags);
  writeFileSync(path!, readFileSync(path!).fill(0, 40, 48));
  await assert.rejects(restore(), /damaged or forged.*last restorable point is revision 2 /);
  await assert.rejects(backup("check", url, "--depth=all"), /damaged or forged/);
  assert.deepEqual(readdirSync(outputs), []);
  assert.equal((await restore("--revision=2")).keys, 1);
  rmSync(path!);
  await member.server.stop();
  await member.server.start();
  await until(() => filesOf(url, /db\.gz/).length === 2);
  assert.match(await etcdutl("backup", "check", url, "--depth=all"), /1 to 2, and after a gap 4 to 4/);
});

test("expired leases and alarms are replayed, and NOSPACE is cleared at the end", async (t) => {
  const [url, output] = [await newLocation(), join(scratch(), "out.db")];
  const member = await memberOf(t, url);
  await until(async () => {
    const { ID: lease } = await call(member, "lease/grant", { TTL: 1 });
    return await call(member, "kv/put", { key: btoa("leased"), lease }).catch(() => false);
  });
  await archived(member, 3);
  for (const key of "ab") await put(member, key);
  await call(member, "maintenance/alarm", { action: "ACTIVATE", memberID: 1, alarm: "NOSPACE" });
  await assert.rejects(put(member, "rejected"), /space exceeded/);
  await call(member, "kv/deleterange", { key: btoa("a") });
  await archived(member, 6);
  assert.equal((await backup("restore", url, `${output}1`, "--revision=2")).keys, 1);
  const { stderr } = await runCommand(ours("etcdutl"), ["backup", "restore", url, output, "--time=0s"]);
  assert.match(stderr, /Warning: the timeline ends at revision 6 /);
  const dataDir = join(scratch(), "restored");
  await etcdutl("snapshot", "restore", output, `--data-dir=${dataDir}`);
  const restored = await startEmbedded(t, { dataDir });
  await put(restored, "c");
  const get = [...LONG_TIMEOUTS, `--endpoints=${restored.clientUrl}`, "get", "", "--prefix"];
  assert.equal(await mustRun(ours("etcdctl"), get), "b\nv\nc\nv\n");
});

test("a restore rejects the files of two histories in one timeline", async (t) => {
  const [url, copies, fork] = [await newLocation(), scratch(), scratch()];
  const copy = (from: string, to: string) => cpSync(from, to, { recursive: true });
  const restore = (from: string) => backup("restore", from, join(scratch(), "out.db"));
  const member = await memberOf(t, url);
  await archived(member, await put(member, "a"));
  await member.server.stop();
  copy(member.server.dataDir, copies);
  copy(url, fork);
  await member.server.start();
  await archived(member, await put(member, "b"));
  await member.server.stop();
  assert.equal((await restore(url)).keys, 2);

  const forked = await startEmbedded(t, { dataDir: copies, flags: backupTo(fork) });
  await archived(forked, await put(forked, "c"));
  await forked.server.stop();
  copy(fork, url);
  await assert.rejects(restore(url), /conflicts with .*last restorable point is revision 2 /);
});

test("an embedded member does not start empty over its backup, and restores with a consent", async (t) => {
  const url = await newLocation();
  const lost = await memberOf(t, url);
  await archived(lost, await put(lost, "a"));
  await lost.server.stop();
  await assert.rejects(memberOf(t, scratch()), /not initialized.*etcdutl backup init/);
  await assert.rejects(memberOf(t, url), /holds a backup.*etcdutl backup restore-cluster/);
  const { peerUrls } = await backup("restore-cluster", url);
  const member = await startEmbedded(t, { flags: { ...backupTo(url), "listen-peer-urls": peerUrls[0] } });
  const { header, count } = await call(member, "kv/range", { key: btoa("a") });
  assert.deepEqual([header.revision, count], ["1000000002", "1"]);
});
