/**
 * Only one process can use a data directory, whatever user it has. The others wait, report it, and
 * then continue with the data of the first one.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours, runCommand, upstream, withoutUpstream } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

const WAITS = {
  ours: "waiting for another process that uses this data directory",
  upstream: "db file is flocked by another process",
};

const COMBINATIONS = [
  { first: ours("etcd"), second: ours("etcd"), waits: WAITS.ours, skip: false as const },
  { first: upstream("etcd"), second: ours("etcd"), waits: WAITS.ours, skip: withoutUpstream("etcd") },
  { first: ours("etcd"), second: upstream("etcd"), waits: WAITS.upstream, skip: withoutUpstream("etcd") },
];

function nameOf(program: string): string {
  return program === ours("etcd") ? "ours" : "upstream";
}

for (const { first, second, waits, skip } of COMBINATIONS)
  test(`${nameOf(second)} waits for ${nameOf(first)}, and takes over what it left`, { skip }, async () => {
    const member = await Member.create({ program: first });
    const follower = await Member.create({ program: second, flags: [`--data-dir=${member.dataDir}`] });
    try {
      await member.start();
      follower.launch();
      await follower.logged(waits);
      const client = new KvClient(member.clientUrl);
      assert.equal(await client.put("written", "while the other waited"), 2);
      client.close();
      await member.stop();
      await follower.logged("ready to serve client requests");
      const successor = new KvClient(follower.clientUrl);
      assert.equal((await successor.range("written"))?.keyValues.length, 1);
      successor.close();
      await follower.stop();
    } finally {
      await follower.dispose();
      await member.dispose();
    }
  });

test("a member starts without external programs, and its files are locked against defragmentation", async () => {
  const bin = mkdtempSync(join(tmpdir(), "etcd-e2e-bin-"));
  for (const name of ["node", "env", "sh"])
    symlinkSync(
      execFileSync("sh", ["-c", `command -v ${name}`], { encoding: "utf8" }).trim(),
      join(bin, name),
    );
  const env = { PATH: bin };
  const member = await Member.create({ program: ours("etcd"), env });
  try {
    await member.start();
    const client = new KvClient(member.clientUrl);
    for (let i = 0; i < 100; i++) assert.ok(await client.put(`before-${i}`, "value"));
    const words = ["defrag", `--data-dir=${member.dataDir}`, "--timeout=300ms"];
    const { code, stderr } = await runCommand(ours("etcdutl"), words, { env });
    assert.equal(code, 1, stderr);
    assert.match(stderr, /is in use/);
    for (let i = 0; i < 100; i++) assert.ok(await client.put(`after-${i}`, "value"));
    client.close();
    await member.stop("SIGKILL");
    await member.start();
    const again = new KvClient(member.clientUrl);
    assert.equal((await again.range("after-"))?.keyValues.length, 100);
    again.close();
  } finally {
    await member.dispose();
    rmSync(bin, { recursive: true });
  }
});
