/**
 * Page checksums, `etcdutl repair`, `--auto-repair` and `snapshot salvage`, with real processes.
 */
import assert from "node:assert/strict";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  Cluster,
  etcdctl,
  eventually,
  Member,
  mustRun,
  ours,
  runCommand,
  scratch,
  upstream,
  upstreamOf,
  withoutUpstream,
} from "@etcd-ts/harness";
import { call as callJson, newKeys, newLocation, runAdvised } from "../../fixtures/backup-calls.ts";
import { changeValue, databaseOf, editDatabase } from "../../fixtures/database-damage.ts";
import { call, put } from "../../fixtures/retrying-calls.ts";
import { securedCluster } from "./secured-cluster.ts";

const SNAPSHOTS = ["--snapshot-count=10", "--snapshot-catchup-entries=5"];
const skip = withoutUpstream("etcd", "etcdctl", "etcdutl");
const contentOf = (i: number) => `value-${i};`.padEnd(1000, ".");
const etcdutl = (...words: string[]) => mustRun(ours("etcdutl"), words);
const repair = (member: Member, ...flags: string[]) =>
  etcdutl("repair", `--data-dir=${member.dataDir}`, ...flags);
const hasChecksums = async (member: Member) =>
  JSON.parse(await etcdctl(member, "endpoint", "status", "--checksums", "-w", "json"))[0].PageChecksums;

async function fill(member: Member, from: number, to: number): Promise<void> {
  for (let i = from; i < to; i++) await put(member, `key-${i}`, contentOf(i));
}

async function valuesOf(member: Member): Promise<string[]> {
  const { kvs = [] } = await call(member, "kv/range", { key: btoa("key-"), range_end: btoa("key.") });
  return kvs.map(({ value }) => atob(value)).sort();
}

async function assertHas(member: Member, count: number): Promise<void> {
  assert.deepEqual(await valuesOf(member), Array.from({ length: count }, (_, i) => contentOf(i)).sort());
}

async function single(t: TestContext, ...flags: string[]): Promise<Member> {
  const member = await Member.startIn(t, { program: ours("etcd"), flags: [...SNAPSHOTS, ...flags] });
  await fill(member, 0, 30);
  return member;
}

const damage = (member: Member) => changeValue(member, "value-15;", "VALUE-15;");

/** Changes the file in place, while the member runs. */
function damageRunning(member: Member): void {
  const bytes = readFileSync(databaseOf(member));
  const file = openSync(databaseOf(member), "r+");
  for (let at = bytes.indexOf("value-15;"); at >= 0; at = bytes.indexOf("value-15;", at + 1))
    writeSync(file, "V", at);
  closeSync(file);
}

/** The member has read its whole file, and written everything to it. */
async function settled(member: Member): Promise<void> {
  await member.stop();
  await member.start();
  await etcdctl(member, "defrag");
}

async function assertExits(member: Member, line: RegExp): Promise<void> {
  member.launch();
  assert.equal((await member.ended()).code, 1);
  assert.match(member.log, line);
}

test("a member with a changed value exits with the next command, which loses no write", async (t) => {
  const member = await single(t);
  await member.stop();
  damage(member);
  const damaged = readFileSync(databaseOf(member));
  await assertExits(member, /snap\/db: page \d+ at offset \d+ is damaged.*etcdutl repair --data-dir/);
  await assert.rejects(runAdvised(member.log, "etcdutl repair"), /add --trust-source/);
  assert.match(
    await repair(member, "--trust-source", "--dry-run"),
    /Apply entries 1 to \d+ of the WAL.*was not changed/s,
  );
  assert.ok(readFileSync(databaseOf(member)).equals(damaged));
  await repair(member, "--trust-source");
  assert.ok(readFileSync(join(member.dataDir, "member/db.damaged.1")).equals(damaged));
  await assertHas(await member.start(), 30);
  await assert.rejects(repair(member, "--timeout=1ms"), /is in use/);
});

test("the background scan finds damage that nobody reads", async (t) => {
  const member = await single(t, "--checksum-scan-interval=100ms");
  await settled(member);
  await eventually(async () =>
    assert.ok((await member.metric("etcd_server_page_checksums_scanned_timestamp_seconds")) > 0),
  );
  damageRunning(member);
  assert.equal((await member.ended()).code, 1);
  assert.match(member.log, /its checksum is wrong.*etcdutl repair/);
});

for (const words of ["snapshot save", "defrag"])
  test(`${words} does not copy a damaged page`, async (t) => {
    const member = await single(t);
    const file = join(scratch(), "backup.db");
    await settled(member);
    damageRunning(member);
    const command = [
      `--endpoints=${member.clientUrl}`,
      ...words.split(" "),
      ...(words === "defrag" ? [] : [file]),
    ];
    assert.notEqual((await runCommand(ours("etcdctl"), command)).code, 0);
    assert.equal((await member.ended()).code, 1);
    assert.equal(existsSync(file), false);
    await assert.rejects(etcdutl("snapshot", "status", databaseOf(member)), /checksum is wrong/);
  });

test("etcdutl repair continues an old snapshot with the WAL, and rejects a foreign one", async (t) => {
  const [member, other] = await Promise.all([single(t), Member.startIn(t, { program: ours("etcd") })]);
  const [own, foreign] = [join(scratch(), "own.db"), join(scratch(), "foreign.db")];
  await put(other, "other");
  await etcdctl(member, "snapshot", "save", own);
  await etcdctl(other, "snapshot", "save", foreign);
  await etcdctl(member, "member", "add", "l", "--learner", "--peer-urls=http://127.0.0.1:1");
  await fill(member, 30, 60);
  await member.stop("SIGKILL");
  rmSync(databaseOf(member));
  await assertExits(member, /failed to find database snapshot file.*etcdutl repair/);
  const overrides = ["--trust-source", "--accept-data-loss"];
  await assert.rejects(
    repair(member, `--from-snapshot=${foreign}`, ...overrides),
    /the source is of another cluster/,
  );
  await assert.rejects(repair(member, `--from-peer=${other.clientUrl}`, ...overrides), /it has the ID/);
  await assert.rejects(
    repair(member, `--from-snapshot=${own}`),
    /add --trust-source.*add --accept-data-loss/,
  );
  assert.match(
    await repair(member, `--from-snapshot=${own}`, ...overrides),
    /of this cluster\? UNKNOWN.*kept\? UNKNOWN/s,
  );
  await assertHas(await member.start(), 60);
  assert.match(await etcdctl(member, "member", "list"), /127\.0\.0\.1:1,.*true/);
});

test("a restored single member repairs itself from its encrypted backup, once a day", async (t) => {
  const [snapshot, first, keys] = [join(scratch(), "snapshot.db"), await single(t), await newKeys()];
  const url = await newLocation(keys.secretFile);
  await etcdctl(first, "snapshot", "save", snapshot);
  const backup = [`--backup-url=${url}`, "--backup-interval=100ms", ...keys.writing];
  const member = await Member.createIn(t, { program: ours("etcd"), flags: [...SNAPSHOTS, ...backup] });
  const cluster = [
    `--name=${member.name}`,
    `--initial-cluster=${member.initialCluster}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
  ];
  await etcdutl("snapshot", "restore", snapshot, `--data-dir=${member.dataDir}`, ...cluster);
  await member.start();
  await member.logged("archived a snapshot");
  await fill(member, 30, 60);
  await member.stop("SIGKILL");
  damage(member);
  await assert.rejects(repair(member), /the cluster was restored from a snapshot/);
  assert.match(await repair(member, `--from-backup=${url}`, ...keys.reading, "--dry-run"), /fingerprint/);
  member.flags.push("--auto-repair");
  await assertExits(member, /not repaired: the backup: the backup is encrypted.*etcdutl repair/s);
  member.flags.push(`--backup-identity-file=${keys.identityFile}`);
  await assertHas(await member.start(), 60);
  assert.match(member.log, /"repaired the database","source":"the backup"/);
  await member.stop();
  damage(member);
  await assertExits(member, /already repaired at .*check the disk/);
  await runAdvised(member.log, "etcdutl repair");
  await assertHas(await member.start(), 60);
});

test("two of three members are not repaired without an operator, and one is", async (t) => {
  const cluster = await Cluster.startIn(t, 3, {
    program: ours("etcd"),
    flags: [...SNAPSHOTS, "--auto-repair", "--heartbeat-interval=50", "--election-timeout=500"],
  });
  const [m1, m2, m3] = cluster.members as [Member, Member, Member];
  await fill(m3, 0, 30);
  for (const member of cluster.members) await assertHas(member, 30);
  const before = await etcdctl(m3, "member", "list");
  await Promise.all([m1.stop(), m2.stop()]);
  damage(m1);
  truncateSync(databaseOf(m2), 8192);
  await Promise.all([m1, m2].map((member) => assertExits(member, /not repaired: the leader: none has sent/)));
  await assert.rejects(
    repair(m1, `--from-peer=${m3.clientUrl}`),
    /m2.* has not confirmed a new entry.*Start all other voters.*--accept-data-loss/,
  );
  await repair(m1, `--from-peer=${m3.clientUrl}`, "--trust-source", "--accept-data-loss");
  await assertHas(await m1.start(), 30);
  await assertHas(await m2.start(), 30);
  assert.match(m2.log, /"repaired the database","source":"the leader"/);
  await m2.stop();
  damage(m2);
  await assertExits(m2, /already repaired/);
  assert.match(await runAdvised(m2.log, "etcdutl repair"), /kept\? Yes/);
  damage(m2);
  const error = await repair(m2, `--from-backup=${await newLocation()}`).catch(String);
  assert.match(await runAdvised(error, "etcdutl repair"), /kept\? Yes/);
  await assertHas(await m2.start(), 30);
  assert.equal(await etcdctl(m3, "member", "list"), before);
});

test("a leader sends its database only with --auto-repair, to another member, and logs the caller", async (t) => {
  const [member, plain] = await Promise.all([single(t, "--auto-repair", "--bcrypt-cost=4"), single(t)]);
  const { header, member: added } = await callJson(member, "cluster/member/add", {
    peerURLs: ["http://127.0.0.1:1"],
    isLearner: true,
  });
  const hex = (id: string) => BigInt(id).toString(16);
  const [cluster, own, other] = [hex(header.cluster_id), hex(header.member_id), hex(added.ID)];
  const status = async ({ peerUrl }: Member, clusterId: string, from: string) => {
    const response = await fetch(`${peerUrl}/members/database`, {
      headers: { "X-Etcd-Cluster-Id": clusterId, "X-Server-From": from },
    });
    await response.arrayBuffer();
    return response.status;
  };
  assert.deepEqual(
    [
      await status(member, cluster, other),
      await status(member, "1", other),
      await status(member, cluster, "1"),
      await status(member, cluster, own),
      await status(plain, cluster, other),
    ],
    [200, 412, 403, 403, 404],
  );
  await member.logged('"remote-addr":"127.0.0.1:');
  for (const line of ["user add root:pw", "auth enable"]) await etcdctl(member, ...line.split(" "));
  assert.equal(await status(member, cluster, other), 401);
});

test("with mutual TLS and authentication, both kinds of repair fetch from a peer", async (t) => {
  const { cluster, ctl, ctlFlags } = await securedCluster(t, [ours("etcd"), ours("etcd"), ours("etcd")], {
    ETCD_AUTO_REPAIR: "true",
  });
  const [m1, m2] = cluster.members as [Member, Member];
  await ctl(m1, "put key value-15;");
  await m1.stop();
  damage(m1);
  await ctl(m2, "put later write");
  await m1.start();
  assert.match(m1.log, /"repaired the database","source":"the leader"/);
  await m1.stop();
  const flags = [
    `--from-peer=${m2.clientUrl}`,
    ...ctlFlags(m2).filter((flag) => /^--(cacert|cert|key)=/.test(flag)),
  ];
  await assert.rejects(repair(m1, ...flags), /permission denied|user name is empty|user name not found/);
  await repair(m1, ...flags, "--user=root:r");
  await m1.start();
  assert.equal(await ctl(m1, "get key"), "key\nvalue-15;\n");
});

function damageWal(member: Member): () => void {
  const directory = join(member.dataDir, "member/wal");
  const path = join(directory, readdirSync(directory).find((name) => name.endsWith(".wal"))!);
  const bytes = readFileSync(path);
  bytes.write("V", bytes.indexOf("value-15;"));
  writeFileSync(path, bytes);
  return () => assert.ok(readFileSync(path).equals(bytes), "the WAL has changed");
}

test("a damaged WAL is not repaired, and the advised restore keeps a single member's keys", async (t) => {
  const url = await newLocation();
  const member = await single(t, "--auto-repair", "--snapshot-count=1000", `--backup-url=${url}`);
  await member.stop();
  const assertUnchanged = damageWal(member);
  await assertExits(member, /a WAL cannot be repaired/);
  await assert.rejects(repair(member), /A WAL cannot be repaired/);
  assertUnchanged();
  assert.match(await runAdvised(member.log, "etcdutl backup list"), /to +revision 31 /);
  await runAdvised(member.log, "etcdutl snapshot restore");
  member.flags.push(`--data-dir=${member.dataDir}.restored`);
  await assertHas(await member.start(), 30);
});

test("the advised truncation keeps all writes before garbage at the end of a single member's WAL", async (t) => {
  const member = await single(t, "--snapshot-count=1000");
  await member.stop("SIGKILL");
  const directory = join(member.dataDir, "member/wal");
  const path = join(directory, readdirSync(directory).find((name) => name.endsWith(".wal"))!);
  const bytes = readFileSync(path);
  const end = Math.ceil((bytes.findLastIndex((byte) => byte !== 0) + 1) / 8) * 8;
  writeFileSync(path, bytes.fill(0xa5, end + 8, end + 512));
  await assertExits(member, /a WAL cannot be repaired/);
  await runAdvised(member.log, "cp ");
  await assertHas(await member.start(), 30);
});

test("the advised command replaces a member whose WAL is damaged", async (t) => {
  const cluster = await Cluster.startIn(t, 3, { program: ours("etcd") });
  const [m1, , m3] = cluster.members as [Member, Member, Member];
  await fill(m3, 0, 30);
  await m3.stop();
  damageWal(m3);
  await assertExits(m3, /a WAL cannot be repaired/);
  const replacing = runAdvised(m3.log, "etcdctl member replace", { ETCDCTL_ENDPOINTS: m1.clientUrl });
  await Promise.race([
    replacing,
    eventually(async () => assert.match(await etcdctl(m1, "member", "list"), /unstarted/)),
  ]);
  rmSync(m3.dataDir, { recursive: true });
  m3.flags.push("--initial-cluster-state=existing");
  await m3.start();
  await replacing;
  await assertHas(m3, 30);
});

test("the advised command removes a database that was torn before there was a WAL", async (t) => {
  const member = await Member.createIn(t, { program: ours("etcd") });
  mkdirSync(dirname(databaseOf(member)), { recursive: true });
  writeFileSync(databaseOf(member), Buffer.alloc(5000));
  await assertExits(member, /there is no WAL/);
  await runAdvised(member.log, "rm");
  await member.start();
});

for (const [title, harm, lostMax] of [
  ["a changed value", damage, 5],
  ["no meta page", (member: Member) => editDatabase(member, (bytes) => bytes.fill(0, 0, 8192)), 0],
] as const)
  test(`snapshot salvage rescues the readable keys of a database with ${title}`, async (t) => {
    const old = await single(t);
    await call(old, "lease/grant", { ID: 7, TTL: 600 });
    await call(old, "kv/put", { key: btoa("leased"), lease: 7 });
    await old.stop();
    harm(old);
    const member = await Member.createIn(t, { program: ours("etcd") });
    const restore = (file: string) =>
      etcdutl(
        "snapshot",
        "restore",
        file,
        "--skip-hash-check",
        `--data-dir=${member.dataDir}`,
        `--name=${member.name}`,
        `--initial-cluster=${member.initialCluster}`,
        `--initial-advertise-peer-urls=${member.peerUrl}`,
      );
    await assert.rejects(restore(databaseOf(old)), /etcdutl snapshot salvage|not a database/);
    const output = join(scratch(), "salvaged.db");
    assert.match(
      await etcdutl("snapshot", "salvage", databaseOf(old), output),
      /Damaged: revisions \d+ to \d+|Lost: the list/,
    );
    await restore(output);
    const values = await valuesOf(await member.start());
    assert.ok(values.length >= 30 - lostMax, `${values.length} keys`);
    for (const value of values) assert.equal(value, contentOf(Number.parseInt(value.slice(6), 10)));
  });

for (const minor of ["3.5", "3.6", "3.7"] as const) {
  test(`a database passes to upstream ${minor} and back without a false report`, { skip }, async (t) => {
    // The upstream peer keeps the cluster at its version.
    const cluster = await Cluster.createIn(t, 2, {
      program: upstreamOf(minor),
      flags: ["--snapshot-count=10"],
    });
    const [member, peer] = cluster.members as [Member, Member];
    const scanning = "--checksum-scan-interval=100ms";
    await Promise.all([member.start(ours("etcd")), peer.start()]);
    let count = 0;
    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      assert.equal(await hasChecksums(member), true);
      await fill(member, count, count + 20);
      await member.stop(signal);
      await mustRun(upstream("etcdutl"), ["snapshot", "status", databaseOf(member)]);
      await fill(await member.start(), count + 20, count + 40);
      count += 40;
      await member.stop(signal);
      member.flags.push(scanning, "--auto-repair");
      await assertHas(await member.start(ours("etcd")), count);
      member.flags.splice(-2);
      assert.equal(await hasChecksums(member), false);
      await etcdctl(member, "defrag");
      await member.logged("verified all page checksums");
      assert.doesNotMatch(member.log, /damaged/);
    }
  });

  test(`etcdutl repair fetches from upstream ${minor}, which can run the result`, { skip }, async (t) => {
    const cluster = await Cluster.startIn(t, 3, {
      program: upstreamOf(minor),
      flags: ["--snapshot-count=10"],
    });
    const [m1, m2] = cluster.members as [Member, Member];
    for (const [round, program] of [ours("etcd"), upstreamOf(minor)].entries()) {
      await m1.stop();
      truncateSync(databaseOf(m1), 0);
      await fill(m2, 20 * round, 20 * round + 20);
      const from = `--from-peer=${m2.clientUrl}`;
      await assert.rejects(repair(m1, from), /it has no page checksums.*--trust-source/);
      assert.match(await repair(m1, from, "--trust-source"), /Record the source as a snapshot/);
      await assertHas(await m1.start(program), 20 * round + 20);
      assert.equal(await hasChecksums(m1), false);
    }
  });
}
