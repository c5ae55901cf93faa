/**
 * Corruption checks. One value of member m1 is changed in its database file. Each check must find
 * it, with this server and upstream in either role. Then m1 is repaired as the guide describes.
 */

import assert from "node:assert/strict";
import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import {
  Cluster,
  etcdctl,
  eventually,
  type Member,
  mustRun,
  ours,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { changeUnnoticed, databaseOf } from "../../fixtures/database-damage.ts";
import { call, compact, makeLeader, post, put } from "../../fixtures/retrying-calls.ts";

const INITIAL = ["--feature-gates=InitialCorruptCheck=true"];
const PERIODIC = ["--corrupt-check-time=300ms"];
const COMPACTION = ["--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=300ms"];
const ALL = [...PERIODIC, `${INITIAL[0]},CompactHashCheck=true`, COMPACTION[1]!];
const PASSED = /initial corruption checking passed; no corruption/;
const VALUE = "the-value-as-written";

const idOf = async (member: Member) => (await call(member, "maintenance/status")).header.member_id;
const alarmsOf = async (member: Member) => (await call(member, "maintenance/alarm")).alarms ?? [];
const catchUp = (members: readonly Member[]) =>
  Promise.all(members.map((member) => call(member, "kv/range", { key: btoa("k") })));

/** Writes keys in txns of 100. */
async function fill(member: Member, count: number): Promise<void> {
  for (let first = 0; first < count; first += 100) {
    const success = Array.from({ length: 100 }, (_, i) => ({
      requestPut: { key: btoa(`fill/${first + i}`) },
    }));
    await call(member, "kv/txn", { success });
  }
}

function setFlags(member: Member, flags: readonly string[]): void {
  member.flags.splice(0, Infinity, ...flags);
}

/** Waits for a new log line of `leader`, and keeps it the leader meanwhile. */
function loggedAsLeader(cluster: Cluster, leader: Member, line: RegExp, from = leader.log.length) {
  return eventually(async () => {
    await makeLeader(cluster, leader);
    assert.match(leader.log.slice(from), line);
  });
}

async function assertConsistent(cluster: Cluster, leader: Member): Promise<void> {
  await loggedAsLeader(cluster, leader, /finished peer corruption check","number-of-peers-checked":2/);
  const revision = await compact(leader);
  await loggedAsLeader(
    cluster,
    leader,
    new RegExp(`checked hash on whole cluster.*"revision":${revision},`),
    0,
  );
  assert.deepEqual(await alarmsOf(leader), []);
}

const LAYOUTS = [
  ["our cluster", ours("etcd"), ours("etcd"), false],
  ["our member among upstream's", ours("etcd"), upstream("etcd"), withoutUpstream("etcd")],
  ["an upstream member among ours", upstream("etcd"), ours("etcd"), withoutUpstream("etcd")],
] as const;

for (const [title, programOfM1, program, skip] of LAYOUTS) {
  describe(title, { skip }, () => {
    let cluster: Cluster;
    let m1: Member;
    let m2: Member;
    let m3: Member;

    async function restart(member: Member, flags: readonly string[]): Promise<void> {
      if (member.isRunning) await member.stop();
      setFlags(member, flags);
      await member.start(member === m1 ? programOfM1 : program);
    }

    before(async () => {
      cluster = await Cluster.create(3, { program });
      [m1, m2, m3] = cluster.members as [Member, Member, Member];
      await Promise.all(cluster.members.map((member) => restart(member, INITIAL)));
      assert.doesNotMatch(m1.log, /initial corruption check/);
      await put(m1, "victim", VALUE);
      await fill(m1, 300);
      await fill(m1, 300);
    });
    after(() => cluster.dispose());

    test("an interrupted compaction raises no alarm", async () => {
      await restart(m1, [...ALL, "--compaction-batch-limit=100", "--compaction-sleep-interval=1h"]);
      await compact(m1);
      await catchUp(cluster.members);
      await loggedAsLeader(cluster, m1, /finished peer corruption check","number-of-peers-checked":2/);
      assert.doesNotMatch(m1.log, /finished scheduled compaction/);
      await restart(m1, ALL);
      assert.match(m1.log, PASSED);
      await m1.logged("previous compaction was interrupted, skip storing compaction hash value");
      await assertConsistent(cluster, m1);
    });

    test("the initial corruption check stops a corrupt member", async () => {
      // With this many keys we restart from an index checkpoint, which must not hide the change.
      await fill(m1, 10_000);
      await catchUp(cluster.members);
      await m1.stop();
      assert.equal(existsSync(join(m1.dataDir, "member", "index-checkpoint")), programOfM1 === ours("etcd"));
      changeUnnoticed(m1, VALUE, `T${VALUE.slice(1)}`);
      await assert.rejects(restart(m1, INITIAL));
      assert.equal((await m1.ended()).code, 1);
      assert.match(m1.log, /found different hash values from remote peer/);
      assert.match(m1.log, /"fatal".*"discovery failed","error":"\w+ found data inconsistency with peers"/);
      assert.doesNotMatch(m1.log, /ignored the index checkpoint/);
      assert.deepEqual(await alarmsOf(m2), []);
    });

    for (const role of ["leader", "follower"]) {
      for (const [check, flags] of Object.entries({ periodic: PERIODIC, compaction: COMPACTION })) {
        test(`the ${check} check finds a corrupt ${role}`, async () => {
          const leader = role === "leader" ? m1 : m2;
          if (leader !== m1 && !m1.isRunning) await restart(m1, []);
          await restart(leader, flags);
          await makeLeader(cluster, m3);
          if (flags === COMPACTION) {
            const line = `"finished scheduled compaction","compact-revision":${await compact(m3)},`;
            await Promise.all(cluster.members.map((member) => member.logged(line)));
          }
          const alarms = await eventually(async () => {
            await makeLeader(cluster, leader);
            const active = await alarmsOf(leader);
            assert.notDeepEqual(active, []);
            return active;
          });
          // The periodic check takes the leader's data as correct.
          const suspects = await Promise.all(
            (flags === PERIODIC && leader === m1 ? [m2, m3] : [m1]).map(idOf),
          );
          for (const { memberID, alarm } of alarms) {
            assert.equal(alarm, "CORRUPT");
            assert.ok(suspects.includes(memberID), `${memberID} is not among ${suspects}`);
          }
          for (const path of ["health", "readyz"]) {
            const response = await fetch(`${leader.clientUrl}/${path}`);
            assert.equal(response.status, 503);
            assert.match(await response.text(), /CORRUPT/);
          }
          await eventually(async () => {
            assert.match(await (await post(leader, "kv/put", { key: btoa("k") })).text(), /corrupt cluster/);
          });
          // The last alarm stays for the repair.
          if (leader === m2 && flags === COMPACTION) return;
          await leader.stop();
          for (const alarm of await alarmsOf(m3))
            await call(m3, "maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
        });
      }
    }

    test("etcdutl repair cures a corrupt member, but does not copy from one", async () => {
      const repair = ({ dataDir }: Member, { clientUrl }: Member, ...flags: string[]) =>
        mustRun(ours("etcdutl"), ["repair", `--data-dir=${dataDir}`, `--from-peer=${clientUrl}`, ...flags]);
      // Without m3 the check would find no majority, and raise an alarm for the whole cluster.
      await restart(m2, []);
      await catchUp([m1]);
      await m3.stop();
      await assert.rejects(repair(m3, m1), /the source may be corrupt: a CORRUPT alarm is active/);
      await restart(m3, []);
      await m1.stop();
      await catchUp([m3]);
      const overrides = program === ours("etcd") ? [] : ["--trust-source"];
      if (overrides.length > 0) await assert.rejects(repair(m1, m3), /it has no page checksums/);
      await repair(m1, m3, ...overrides);
      await eventually(() => etcdctl(m2, "alarm", "disarm"));
      await restart(m1, ALL);
      assert.equal(await eventually(() => etcdctl(m1, "get", "victim")), `victim\n${VALUE}\n`);
      await assertConsistent(cluster, m1);
    });
  });
}

test("a received snapshot and a restart of all members raise no alarm", async (t) => {
  const flags = [...ALL, "--snapshot-count=5", "--snapshot-catchup-entries=5"];
  const cluster = await Cluster.createIn(t, 3, { program: ours("etcd"), flags });
  const [m1, m2] = cluster.members as [Member, Member];
  await cluster.start();
  await put(m1, "k");
  // The leader keeps its log for a while after it last heard from a follower.
  await eventually(async () => {
    await m1.stop();
    for (let i = 0; i < 20; i++) await Promise.all(Array.from({ length: 20 }, () => put(m2, "k")));
    await compact(m2);
    await m1.start();
    assert.match(m1.log, /received and saved database snapshot/);
  });
  assert.match(m1.log, /local member is behind/);
  await assertConsistent(cluster, m1);
  await Promise.all(cluster.members.map((member) => member.end()));
  await cluster.start();
  for (const { log } of cluster.members) assert.match(log, PASSED);
  assert.deepEqual(await alarmsOf(m1), []);
});

test("the index checkpoint of a corrupt database is not used with another member's copy", async (t) => {
  const cluster = await Cluster.startIn(t, 2, { program: ours("etcd") });
  const [m1, m2] = cluster.members as [Member, Member];
  const checkpoint = join(m1.dataDir, "member", "index-checkpoint");
  await put(m1, "victim-A", VALUE);
  await catchUp(cluster.members);
  await m1.stop();
  changeUnnoticed(m1, "victim-A", "victim-C");
  await m1.start();
  await call(m1, "maintenance/defragment"); // adds checksums, which cover the change
  await fill(m1, 10_000);
  await catchUp(cluster.members);
  for (const member of cluster.members) await member.stop();
  assert.ok(existsSync(checkpoint));
  copyFileSync(databaseOf(m2), databaseOf(m1));
  await Promise.all(cluster.members.map((member) => member.start()));
  assert.equal((await call(m1, "kv/range", { key: btoa("victim-A") })).kvs?.length, 1);
  assert.match(m1.log, /ignored the index checkpoint/);
});
