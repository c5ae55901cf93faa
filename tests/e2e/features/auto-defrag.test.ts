/** Recovery from NOSPACE without an operator, with authentication and TLS. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { RequestError } from "@etcd-ts/client";
import { Member, ours, runCommand, until, upstream, withoutUpstream } from "@etcd-ts/harness";
import { AlarmAction, AlarmType } from "@etcd-ts/proto";
import { call, put } from "../../fixtures/backup-calls.ts";
import { securedCluster } from "./secured-cluster.ts";

const ETCD = ours("etcd");
const VALUE = "x".repeat(16_000);
/** Upstream ignores the variables that it does not know. */
const ENV = {
  ETCD_QUOTA_BACKEND_BYTES: "2000000",
  ETCD_AUTO_DEFRAG: "true",
  ETCD_EMERGENCY_COMPACTION_RETENTION: "2s",
};

/** Repeats a write until it has this result. */
async function writeUntil(result: "ok" | "noSpace", write: () => Promise<unknown>): Promise<void> {
  const reasonOf = (error: unknown) => (error instanceof RequestError ? error.reason : Promise.reject(error));
  const failure = `no write had the result ${result}`;
  await until(async () => (await write().then(() => "ok", reasonOf)) === result, {
    failure,
    intervalMs: 15,
    timeoutMs: 300_000,
  });
}

describe("--auto-defrag", { concurrency: true }, () => {
  test("--auto-defrag makes a cluster that history has filled writable again", async (t) => {
    const { cluster, client } = await securedCluster(t, [ETCD, ETCD, ETCD], ENV);
    const etcd = await client(cluster.members);
    await writeUntil("ok", () => etcd.put("kept", "1"));
    await writeUntil("noSpace", () => etcd.put("hot", VALUE));
    const fullAtMs = performance.now();
    await writeUntil("ok", () => etcd.put("after", "2"));
    t.diagnostic(`writes were rejected for ${Math.round(performance.now() - fullAtMs)} ms`);
    assert.deepEqual([(await etcd.get("kept"))?.value, (await etcd.get("hot"))?.value], ["1", VALUE]);

    for (const member of cluster.members) assert.equal((await member.stop()).signal, "SIGTERM");
    const runs = cluster.members
      .filter(({ log }) => log.includes("finished defragmenting dir"))
      .map(({ log }) =>
        ["starting automatic defrag", "finished defragmenting dir"].map(
          (text) => JSON.parse(log.split("\n").find((line) => line.includes(text))!).ts,
        ),
      )
      .sort()
      .flat();
    assert.ok(runs.length > 0);
    assert.deepEqual(runs, runs.toSorted(), "one member at a time");
  });

  test("--auto-defrag clears the alarm of a removed member", async (t) => {
    const member = await Member.startIn(t, { program: ETCD, env: ENV });
    const added = await call(member, "cluster/member/add", {
      peerURLs: ["http://127.0.0.1:1"],
      isLearner: true,
    });
    const { ID } = added.member;
    await call(member, "maintenance/alarm", { action: "ACTIVATE", memberID: ID, alarm: "NOSPACE" });
    await member.logged("other members have not cleared their alarms");
    await call(member, "cluster/member/remove", { ID });
    await until(() => member.log.includes("cleared NOSPACE alarm"));
    await put(member, "a");
  });

  test("--auto-defrag keeps the alarm until live data is deleted", async (t) => {
    const { cluster, client, ctl } = await securedCluster(t, [ETCD], ENV);
    const [member, etcd] = [cluster.members[0]!, await client(cluster.members)];
    await etcd.put("/app/config/a", "1");
    // A defragmentation may first make room for a few more keys.
    for (let keys = 0; !member.log.includes("live data fills the quota"); await pause(100)) {
      assert.ok(keys < 2000, member.log);
      await writeUntil("noSpace", () => etcd.put(`/app/events/${keys++}`, VALUE));
    }
    assert.match(await ctl(member, "alarm list"), /NOSPACE/);
    assert.match(member.log, /live data fills the quota.*"largest-prefixes":\[[^,]*\/app\/events\//);
    await etcd.deleteRange({ prefix: "/app/events/" });
    await writeUntil("ok", () => etcd.put("after", "2"));
  });

  test("--auto-defrag recovers beside an upstream member, and leaves its file and its alarm alone", {
    skip: withoutUpstream("etcd"),
  }, async (t) => {
    const { ETCD_QUOTA_BACKEND_BYTES: quota, ...env } = ENV;
    const { cluster, client } = await securedCluster(t, [ETCD, upstream("etcd")], env);
    const [our, their] = [cluster.members[0]!, cluster.members[1]!];
    // The restart also hands the leadership to upstream's member.
    await our.stop();
    our.flags.push(`--quota-backend-bytes=${quota}`);
    await our.start();
    const etcd = await client([their]);
    await writeUntil("noSpace", () => etcd.put("hot", VALUE));
    await writeUntil("ok", () => etcd.put("after", "2"));
    await their.logged("finished scheduled compaction");
    assert.doesNotMatch(their.log, /"defragmenting"/);

    const { memberId } = (await etcd.raw.maintenance.status({})).header!;
    await etcd.raw.maintenance.alarm({ action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberId });
    await our.logged(`"member-ids":["${memberId.toString(16)}"]`);
    await assert.rejects(etcd.put("k", "v"), /database space exceeded/);
  });

  test("--auto-defrag rejects a retention that is too short or has no effect", async () => {
    for (const [retention, message] of [
      ["1h", /requires --auto-defrag/],
      ["300ns", /at least 1s/],
    ] as const) {
      const { code, stderr } = await runCommand(ETCD, [`--emergency-compaction-retention=${retention}`]);
      assert.equal(code, 1);
      assert.match(stderr, message);
    }
  });
});
