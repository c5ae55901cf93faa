/** A follower that has missed more entries than the leader keeps in memory, with default flags. */
import assert from "node:assert/strict";
import { readdirSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  Cluster,
  etcdctl,
  type Member,
  mustRun,
  ours,
  until,
  upstream,
  withoutUpstream,
} from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

const BATCH = 500;
/** More than `--snapshot-catchup-entries` and the step in which the log is trimmed. */
const MISSED_ENTRIES = 7000;
/** The missed entries then fill seven segments of 64 MB. */
const LARGE_VALUE_BYTES = 64_000;

/** Starts three members, kills the last one, and writes. The first one leads. */
async function withAbsentFollower(
  t: TestContext,
  valueBytes: number,
  flags: string[] = [],
  last = ours("etcd"),
) {
  const programs = [ours("etcd"), ours("etcd"), last];
  const common = ["--snapshot-count=1000", "--election-timeout=5000", "--quota-backend-bytes=8000000000"];
  const cluster = await Cluster.of(programs.map((program) => ({ program, flags: [...common, ...flags] })));
  t.after(() => cluster.dispose());
  await cluster.start();
  const [leader, , follower] = cluster.members as [Member, Member, Member];
  await etcdctl(await cluster.leader(leader), "move-leader", await idOf(leader));
  // The missed entries must be clearly smaller than the database.
  await putMany(leader, "old", MISSED_ENTRIES / 2, valueBytes);
  await etcdctl(follower, "put", "before", "it");
  await follower.stop("SIGKILL");
  await putMany(leader, "missed", MISSED_ENTRIES, valueBytes);
  return { leader, follower };
}

async function idOf(member: Member): Promise<string> {
  return (await etcdctl(member, "endpoint", "status")).split(", ")[1]!;
}

async function termOf(member: Member): Promise<number> {
  return JSON.parse(await etcdctl(member, "endpoint", "status", "--write-out=json"))[0].Status.raftTerm;
}

async function putMany(member: Member, prefix: string, count: number, valueBytes: number) {
  const writer = new KvClient(member.clientUrl);
  const value = "v".repeat(valueBytes);
  for (let written = 0; written < count; ) {
    const puts = Array.from({ length: BATCH }, () => writer.put(`${prefix}${++written}`, value));
    assert.ok((await Promise.all(puts)).every((revision) => revision !== undefined));
  }
  writer.close();
}

function snapshotLinesOf(member: Member): string[] {
  return member.log.split("\n").filter((line) => /needs a snapshot|sending (a|database) snapshot/.test(line));
}

async function mustCatchUp(follower: Member, leader: Member) {
  await follower.start();
  await etcdctl(follower, "get", "a linearizable read waits for the last write");
  const hashOf = async (member: Member) => (await etcdctl(member, "endpoint", "hashkv")).split(", ")[1];
  assert.equal(await hashOf(follower), await hashOf(leader));
}

function segmentsOf({ dataDir }: Member): string[] {
  const directory = join(dataDir, "member/wal");
  const names = readdirSync(directory).filter((name) => name.endsWith(".wal"));
  return names.sort().map((name) => join(directory, name));
}

for (const [kind, program, skip] of [
  ["our", ours("etcd"), false],
  ["an upstream", upstream("etcd"), withoutUpstream("etcd")],
] as const) {
  test(`${kind} follower catches up from the leader's WAL, which logs it`, { skip }, async (t) => {
    const { leader, follower } = await withAbsentFollower(t, 100, [], program);
    await mustCatchUp(follower, leader);
    await leader.logged("finished sending entries from the WAL to a lagging follower");
    assert.match(leader.log, /sending entries from the WAL to a lagging follower.*"lag-entries":7\d{3}\b/);
    assert.deepEqual(snapshotLinesOf(leader), []);
    assert.equal(await leader.metric("etcd_server_follower_catching_up"), 0);
  });
}

test("the leader keeps the WAL for an absent member, until it restarts", async (t) => {
  const { leader, follower } = await withAbsentFollower(t, LARGE_VALUE_BYTES);
  await mustCatchUp(follower, leader);
  assert.deepEqual(snapshotLinesOf(leader), []);
  assert.ok(segmentsOf(leader).length > 5);
  await leader.stop();
  await leader.start();
  await until(() => segmentsOf(leader).length === 5);
});

test("a leader that was stopped catches up from its successor's WAL", async (t) => {
  const cluster = await Cluster.create(3, { program: ours("etcd") });
  t.after(() => cluster.dispose());
  await cluster.start();
  const stopped = await cluster.leader(cluster.members[0]!);
  await putMany(stopped, "old", BATCH, 100);
  await stopped.stop();
  const survivor = cluster.members.find((member) => member !== stopped)!;
  await etcdctl(survivor, "put", "after", "the election");
  await putMany(survivor, "missed", MISSED_ENTRIES, 100);
  const leader = await cluster.leader(survivor);
  await mustCatchUp(stopped, leader);
  await leader.logged("finished sending entries from the WAL to a lagging follower");
  assert.deepEqual(snapshotLinesOf(leader), []);
});

test("an explicit --max-wals is obeyed, and the absent member gets a snapshot", async (t) => {
  const { leader, follower } = await withAbsentFollower(t, LARGE_VALUE_BYTES / 2, ["--max-wals=2"]);
  await until(() => segmentsOf(leader).length === 2);
  await mustCatchUp(follower, leader);
  assert.match(leader.log, /lagging follower needs a snapshot.*the entries have been purged/);
});

test("a damaged segment is reported, and the follower gets a snapshot", async (t) => {
  const { leader, follower } = await withAbsentFollower(t, 10_000);
  truncateSync(segmentsOf(leader)[0]!, 50_000_001);
  await mustCatchUp(follower, leader);
  assert.match(leader.log, /"warn".*failed to read the WAL for a lagging follower.*\.wal, offset \d+/);
  assert.equal(await leader.metric("etcd_server_catch_up_read_failures_total"), 1);
});

test("a follower gets a snapshot if the missed entries might not fit into the quota", async (t) => {
  const { leader, follower } = await withAbsentFollower(t, 100, ["--quota-backend-bytes=100000000"]);
  await mustCatchUp(follower, leader);
  assert.match(leader.log, /lagging follower needs a snapshot.*the quota is almost used up/);
});

test("a member that returns with its data from before a restore gets a snapshot", async (t) => {
  const cluster = await Cluster.create(3, { program: ours("etcd") });
  t.after(() => cluster.dispose());
  await cluster.start();
  const [first, second, stale] = cluster.members as [Member, Member, Member];
  const backup = join(first.dataDir, "../backup.db");
  await etcdctl(first, "snapshot", "save", backup);
  await etcdctl(stale, "put", "after", "the backup");
  const staleTerm = await termOf(stale);
  for (const member of [stale, second, first]) await member.stop("SIGKILL");
  for (const { name, dataDir, peerUrl, initialCluster } of [first, second]) {
    rmSync(dataDir, { recursive: true });
    await mustRun(ours("etcdutl"), [
      ...["snapshot", "restore", backup, `--name=${name}`, `--data-dir=${dataDir}`],
      ...[`--initial-cluster=${initialCluster}`, `--initial-advertise-peer-urls=${peerUrl}`],
    ]);
  }
  await Promise.all([first.start(), second.start()]);
  let leader = await cluster.leader(first);
  // With a higher term, the stale member would be elected, as with upstream.
  while ((await termOf(leader)) <= staleTerm) {
    const successor = leader === first ? second : first;
    await etcdctl(leader, "move-leader", await idOf(successor));
    leader = successor;
  }
  await putMany(leader, "missed", MISSED_ENTRIES, 100);
  await mustCatchUp(stale, leader);
  assert.match(first.log + second.log, /lagging follower needs a snapshot.*acknowledged no entry/);
});
