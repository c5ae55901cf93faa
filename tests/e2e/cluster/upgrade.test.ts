/** A rolling upgrade from an earlier build of etcd-ts, and the way back. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { createClient } from "@etcd-ts/client";
import { Cluster, EARLIER_BUILD, mustRun, ours, scratch, until } from "@etcd-ts/harness";
import { archived, etcdutl, put } from "../../fixtures/backup-calls.ts";

const EARLIER = join(EARLIER_BUILD, "bin", "etcd");
const skip = !existsSync(EARLIER) && "the earlier build is not installed (npm run upstream -- earlier)";
/** Each step has snapshots, so that one build reads those of the other. */
const FLAGS = ["--snapshot-count=50", "--snapshot-catchup-entries=10", "--election-timeout=3000"];
const WRITES_PER_STEP = 30;
/** Limits the load, which would otherwise take the CPU from the starting member. */
const WRITE_PAUSE_MS = 10;

test("three members roll to this build and back under load, and lose nothing", { skip }, async (t) => {
  const cluster = await Cluster.startIn(t, 3, { program: EARLIER, flags: FLAGS });
  const { members } = cluster;
  const clients = members.map(({ clientUrl }) => {
    const etcd = createClient({ endpoints: clientUrl, timeoutMs: 60_000 });
    t.after(() => etcd.close());
    return etcd;
  });
  const lease = await clients[0]!.leases.grant(3600);
  await clients[0]!.put("leased", "", { lease });

  /** The revision of each acknowledged write, by key. A key is its own value. */
  const acknowledged = new Map<string, number>();
  const counts = members.map(() => 0);
  let isWriting = true;
  const writers = clients.map(async (etcd, i) => {
    for (let n = 0; isWriting; n++) {
      await delay(WRITE_PAUSE_MS);
      const key = `k/${i}/${n}`;
      // A write that fails while its member restarts may or may not have happened.
      const response = await etcd.put(key, key).catch(() => undefined);
      if (response === undefined) continue;
      acknowledged.set(key, response.revision);
      counts[i]!++;
    }
  });
  const writeThroughEveryMember = () => {
    const targets = counts.map((count) => count + WRITES_PER_STEP);
    return until(() => counts.every((count, i) => count >= targets[i]!));
  };

  async function assertNothingLost(): Promise<void> {
    const expected = [...acknowledged];
    const revision = Math.max(...expected.map(([, at]) => at));
    const hashes = new Set<string>();
    for (const etcd of clients) {
      const entries = await etcd.list({ prefix: "k/" }).toArray();
      const stored = new Map(entries.map(({ key, value, modRevision }) => [key, `${value} ${modRevision}`]));
      assert.deepEqual(
        expected.filter(([key, at]) => stored.get(key) !== `${key} ${at}`),
        [],
      );
      assert.equal((await etcd.get("leased"))?.leaseId, lease.leaseId);
      const { hash, compactRevision } = await etcd.raw.maintenance.hashKv({ revision });
      hashes.add(`${hash} ${compactRevision}`);
    }
    assert.equal(hashes.size, 1, [...hashes].join());
  }

  try {
    for (const program of [ours("etcd"), EARLIER]) {
      await writeThroughEveryMember();
      await clients[0]!.maintenance.compact(Math.max(...acknowledged.values()) - WRITES_PER_STEP);
      for (const [i, member] of members.entries()) {
        // The other build must also recover from a crash of this one.
        await member.stop(i === 1 ? "SIGKILL" : "SIGTERM");
        await member.start(program);
        assert.equal((await member.metrics()).includes("etcd_server_build_info"), program !== EARLIER);
        await writeThroughEveryMember();
        await assertNothingLost();
      }
    }
  } finally {
    isWriting = false;
  }
  await Promise.all(writers);
  await assertNothingLost();
  t.diagnostic(`${acknowledged.size} acknowledged writes`);
});

test("this build restores a continuous backup of the earlier one", { skip }, async (t) => {
  const url = scratch();
  await mustRun(join(EARLIER_BUILD, "bin", "etcdutl"), ["backup", "init", url]);
  const cluster = await Cluster.startIn(t, 1, { program: EARLIER, flags: [`--backup-url=${url}`] });
  const member = cluster.members[0]!;
  // The second write follows the first snapshot, so only the archived log has it.
  await archived(member, await put(member, "a"));
  await archived(member, await put(member, "b"));
  await member.stop();

  const snapshot = join(scratch(), "restored.db");
  await etcdutl("backup", "restore", url, snapshot, "--bump-revision=0");
  assert.equal(JSON.parse(await etcdutl("snapshot", "status", snapshot, "-w=json")).totalKey, 2);
});
