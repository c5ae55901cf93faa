/** Data of the v2 API reaches a member in every possible way, and is dropped only with consent. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { test } from "node:test";
import { Cluster, etcdctl, Member, ours, runCommand, until, upstreamOf } from "@etcd-ts/harness";
import { contentOf } from "../process/directory-content.ts";

const V35 = upstreamOf("3.5");
const withoutRelease = (program: string) => !existsSync(program) && `${program} is not installed`;
const keyUrl = (member: Member) => `${member.clientUrl}/v2/keys/service`;

async function putV2(member: Member): Promise<void> {
  const response = await fetch(keyUrl(member), {
    method: "PUT",
    body: new URLSearchParams({ value: "pg1" }),
  });
  assert.equal(response.status, 201);
}

async function start(member: Member, program: string, ...flags: string[]): Promise<void> {
  member.flags.splice(0, Infinity, ...flags);
  await member.start(program);
}

/** Returns the flag that the error advises. */
async function refusedStart(member: Member, reason: RegExp, ...flags: string[]): Promise<string> {
  await assert.rejects(start(member, ours("etcd"), ...flags));
  return await advisedFlag(member, reason);
}

async function advisedFlag(member: Member, reason: RegExp): Promise<string> {
  assert.equal((await member.ended()).code, 1);
  const error = member.log.split("\n").find((line) => reason.test(line)) ?? assert.fail(member.log);
  return /--[\w-]+=[\w-]+/.exec(error)![0];
}

for (const [release, place] of [
  ["3.5", "entry"],
  ["3.5", "snapshot"],
  ["3.4", "entry"],
  ["3.4", "snapshot"],
] as const) {
  const program = upstreamOf(release);
  const skip = withoutRelease(program);
  test(`a directory of ${release} with a v2 key in its last ${place} needs consent`, { skip }, async (t) => {
    const member = await Member.createIn(t, { program });
    const flags = ["--enable-v2", ...(place === "snapshot" ? ["--snapshot-count=1"] : [])];
    await start(member, program, ...flags);
    await putV2(member);
    for (const key of "abc") await etcdctl(member, "put", key, "v3");
    await member.stop();

    const before = contentOf(member.dataDir);
    const reason = new RegExp(`the ${place} at index .* has data of the v2 API .*/1/service`);
    const consent = await refusedStart(member, reason);
    await refusedStart(member, reason, "--v2-deprecation=gone", "--force-new-cluster");
    const migrate = await runCommand(ours("etcdutl"), [
      "migrate",
      "--data-dir",
      member.dataDir,
      "--target-version=3.6",
    ]);
    assert.match(migrate.stderr, release === "3.4" ? /cannot detect storage schema version/ : reason);
    assert.deepEqual(contentOf(member.dataDir), before);

    await start(member, ours("etcd"), consent);
    assert.match(member.log, /dropping v2 data/);
    // This write follows the snapshot's record in the WAL.
    await etcdctl(member, "put", "d", "v3");
    await member.stop("SIGKILL");
    await start(member, ours("etcd"));
    assert.equal(await etcdctl(member, "get", "c", "--print-value-only"), "v3\n");
  });
}

test("v2 data from a 3.5 leader needs consent", { skip: withoutRelease(V35) }, async (t) => {
  const cluster = await Cluster.createIn(t, 3, { program: V35, flags: ["--enable-v2"] });
  const [member, first, second] = cluster.members as [Member, Member, Member];
  await Promise.all([first.start(), second.start()]);
  await start(member, ours("etcd"));

  await t.test("an entry stops the member, until 3.5 has applied it", async () => {
    await putV2(first);
    const reason = /is a request of the v2 API \(PUT \/1\/service\)/;
    await advisedFlag(member, reason);
    const advised = await refusedStart(member, reason, "--v2-deprecation=write-only-skip-check");
    await start(member, V35, advised, "--enable-v2");
    await member.logged("saved snapshot");
    assert.match(await (await fetch(keyUrl(member))).text(), /pg1/);
    await member.stop();
    await start(member, ours("etcd"), await refusedStart(member, /has data of the v2 API/));
    await member.stop();
  });

  await t.test("a snapshot is not stored", async () => {
    // After a restart, 3.5 has no entries before its newest snapshot.
    for (const peer of [first, second]) {
      await peer.stop();
      peer.flags.push("--snapshot-count=1");
    }
    await Promise.all([first.start(), second.start()]);
    for (const key of "abc") await etcdctl(first, "put", key, "v3");
    await Promise.all([first.stop(), second.stop()]);
    await Promise.all([first.start(), second.start()]);

    const consent = await refusedStart(member, /the snapshot from member \w+ has data of the v2 API/);
    assert.doesNotMatch(member.log, /receiving database snapshot/);
    await start(member, ours("etcd"), consent);
    assert.match(member.log, /dropping v2 data/);
    await until(async () => (await etcdctl(member, "get", "c", "--consistency=s")).includes("v3"));
  });
});
