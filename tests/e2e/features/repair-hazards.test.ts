/** Repairs in which a plausible source is wrong, or more than the database has gone wrong. */
import assert from "node:assert/strict";
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { Cluster, etcdctl, eventually, Member, mustRun, ours, scratch, upstreamOf } from "@etcd-ts/harness";
import { newLocation } from "../../fixtures/backup-calls.ts";
import { changeValue, databaseOf, editDatabase } from "../../fixtures/database-damage.ts";
import { call, put } from "../../fixtures/retrying-calls.ts";
import { contentOf } from "../process/directory-content.ts";

const SNAPSHOTS = ["--snapshot-count=10", "--snapshot-catchup-entries=5"];
const etcdutl = (...words: string[]) => mustRun(ours("etcdutl"), words);
const repair = (member: Member, ...flags: string[]) =>
  etcdutl("repair", `--data-dir=${member.dataDir}`, ...flags);
const walOf = (member: Member) => join(member.dataDir, "member/wal");
const single = (t: TestContext, ...flags: string[]) => Member.startIn(t, { program: ours("etcd"), flags });

async function fill(member: Member, prefix: string, count: number): Promise<void> {
  // The padding keeps the values out of the page with the consistent index.
  for (let i = 0; i < count; i++) await put(member, `${prefix}/${i}`, `${prefix}-${i};`.padEnd(1000));
}

async function keysOf(member: Member): Promise<string[]> {
  const { kvs = [] } = await call(member, "kv/range", { key: btoa("\0"), range_end: btoa("\0") });
  return kvs.map(({ key }) => atob(key));
}

for (const snapshotCount of [5, 1000])
  test(`the cluster that --force-new-cluster left is no source (--snapshot-count=${snapshotCount})`, async (t) => {
    const flags = [`--snapshot-count=${snapshotCount}`];
    const cluster = await Cluster.startIn(t, 3, { program: ours("etcd"), flags });
    const [m1, m2, m3] = cluster.members as [Member, Member, Member];
    await Promise.all([m1.stop("SIGKILL"), m2.stop("SIGKILL"), m3.stop("SIGKILL")]);
    m1.flags.push("--force-new-cluster");
    await fill(await m1.start(), "forced", 3);
    m1.flags.pop();
    await m1.stop();
    await Promise.all([m2.start(), m3.start()]);
    await fill(m2, "left", 20);
    changeValue(m1, "forced-1;", "FORCED-1;");
    await assert.rejects(repair(m1, `--from-peer=${m2.clientUrl}`, "--dry-run"), /which the WAL has removed/);
    await repair(m1, "--trust-source");
    assert.deepEqual(await keysOf(await m1.start()), ["forced/0", "forced/1", "forced/2"]);
  });

test("a restored cluster with the same ID is no source for a member from before", async (t) => {
  const member = await single(t);
  const [snapshot, old] = [join(scratch(), "snapshot.db"), join(scratch(), "old")];
  await etcdctl(member, "snapshot", "save", snapshot);
  await member.stop();
  await fill(await member.start(), "old", 3);
  await member.stop();
  cpSync(member.dataDir, old, { recursive: true });
  rmSync(member.dataDir, { recursive: true });
  await etcdutl(
    "snapshot",
    "restore",
    snapshot,
    ...member.args.filter((flag) =>
      /^--(name|data-dir|initial-(cluster(-token)?|advertise-peer-urls))=/.test(flag),
    ),
  );
  await fill(await member.start(), "new", 20);
  await assert.rejects(
    etcdutl("repair", `--data-dir=${old}`, `--from-peer=${member.clientUrl}`),
    /of another cluster: entry \d+ has term 2 there/,
  );
});

test("a WAL that ends before its database is not used for a repair", async (t) => {
  const member = await single(t);
  const old = join(scratch(), "wal");
  await member.stop();
  cpSync(walOf(member), old, { recursive: true });
  await fill(await member.start(), "acknowledged", 3);
  await member.stop();
  cpSync(old, walOf(member), { recursive: true });
  await assert.rejects(repair(member), /the end of the WAL is lost.*replace the member/);
});

test("damage in entries that a start does not need does not prevent a repair from the backup", async (t) => {
  const url = await newLocation();
  const member = await single(t, "--snapshot-count=20", `--backup-url=${url}`, "--backup-interval=100ms");
  await fill(member, "key", 30);
  await eventually(async () =>
    assert.match(await etcdutl("backup", "list", url, "-w", "json"), /evision":31/),
  );
  await member.stop();
  const path = join(walOf(member), readdirSync(walOf(member)).find((name) => name.endsWith(".wal"))!);
  const bytes = readFileSync(path);
  bytes.write("K", bytes.indexOf("key-1;"));
  writeFileSync(path, bytes);
  truncateSync(databaseOf(member), 0);
  await assert.rejects(repair(member), /the WAL alone is not enough/);
  await repair(member, `--from-backup=${url}`, "--accept-data-loss");
  assert.equal((await keysOf(await member.start())).length, 30);
});

/** Zeroes the block of the WAL that has this text, and the meta pages of the database. */
function damageDisk(member: Member, text: string): void {
  const path = join(walOf(member), readdirSync(walOf(member)).find((name) => name.endsWith(".wal"))!);
  const bytes = readFileSync(path);
  const start = bytes.indexOf(text) & ~511;
  writeFileSync(path, bytes.fill(0, start, start + 1024));
  editDatabase(member, (file) => file.fill(0, 0, 8192));
}

test("a hole in the WAL is not taken for its end, and a refusal changes nothing", async (t) => {
  const member = await single(t, "--auto-repair", `--backup-url=${await newLocation()}`);
  await fill(member, "key", 100);
  await member.stop();
  damageDisk(member, "key-30;");
  const before = contentOf(member.dataDir);
  await assert.rejects(member.start(), /not repaired: the backup: .* the end of the WAL is lost/);
  await assert.rejects(repair(member), /may have had more.*--accept-data-loss/);
  assert.match(await repair(member, "--trust-source", "--accept-data-loss", "--dry-run"), /kept\? UNKNOWN/);
  assert.deepEqual(contentOf(member.dataDir), before);
  rmSync(databaseOf(member));
  member.flags.length = 0;
  await assert.rejects(member.start(), /is missing, and the log has unreadable records/);
  await repair(member, "--trust-source", "--accept-data-loss");
  assert.ok(readdirSync(walOf(member)).some((name) => name.endsWith(".broken")));
});

test("a member with a damaged disk waits for the one that has the acknowledged writes", async (t) => {
  const flags = ["--auto-repair", "--heartbeat-interval=50", "--election-timeout=500"];
  const cluster = await Cluster.startIn(t, 3, { program: ours("etcd"), flags });
  const [a, b, c] = cluster.members as [Member, Member, Member];
  await c.stop();
  await fill(a, "key", 100);
  await Promise.all([a.stop("SIGKILL"), b.stop("SIGKILL")]);
  damageDisk(b, "key-30;");
  c.launch();
  await assert.rejects(b.start(), /not repaired: the leader: none has sent/);
  await a.start();
  assert.equal((await keysOf(await b.start())).length, 100);
});

test("a repair by root leaves the files to their owner", { skip: process.getuid?.() !== 0 }, async (t) => {
  const member = await single(t, ...SNAPSHOTS);
  await member.stop();
  rmSync(join(member.dataDir, "member/snap"), { recursive: true });
  await mustRun("chown", ["-R", "1234:5678", member.dataDir]);
  await repair(member, "--trust-source", "--accept-data-loss");
  for (const name of readdirSync(member.dataDir, { recursive: true, encoding: "utf8" })) {
    const { uid, gid } = statSync(join(member.dataDir, name));
    assert.deepEqual([name, uid, gid], [name, 1234, 5678]);
  }
});

test("a WAL that an earlier release has applied under other rules is not taken for the same state", {
  skip: !existsSync(upstreamOf("3.4")) && "3.4 is not installed",
}, async (t) => {
  const member = await Member.startIn(t, { program: upstreamOf("3.4") });
  // 3.4 hashes a password when it applies the entry, and later releases before they propose it.
  await etcdctl(member, "user", "add", "root:password");
  await fill(member, "key", 20);
  await member.stop();
  await etcdctl(await member.start(ours("etcd")), "defrag");
  await member.stop();
  changeValue(member, "key-1;", "KEY-1;");
  await assert.rejects(repair(member), /no other release has applied it.*--trust-source/);
  await assert.rejects(
    repair(member, "--trust-source"),
    /other data in bucket "authUsers".*--accept-data-loss/,
  );
});

test("a voter is not taken for the only one because an addition of learners was once rejected", async (t) => {
  const cluster = await Cluster.startIn(t, 1, { program: ours("etcd") });
  const [m1] = cluster.members as [Member];
  const m2 = await cluster.extend();
  const add = (url: string) => etcdctl(m1, "member", "add", "m2", "--learner", `--peer-urls=${url}`);
  const idIn = (output: string) => /Member +(\w+) added/.exec(output)![1]!;
  const other = idIn(await add("http://127.0.0.1:1"));
  await assert.rejects(add(m2.peerUrl), /too many learner members/);
  await etcdctl(m1, "member", "remove", other);
  const id = idIn(await add(m2.peerUrl));
  m2.launch();
  await eventually(() => etcdctl(m1, "member", "promote", id));
  await fill(m1, "key", 20);
  await Promise.all([m1.stop(), m2.stop()]);
  changeValue(m1, "key-1;", "KEY-1;");
  const backup = `--from-backup=${await newLocation()}`;
  await assert.rejects(repair(m1, backup), /only the other voters can tell/);
});
