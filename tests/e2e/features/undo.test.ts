/** `etcdctl undo` and its library, against our server and upstream's. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { utf8Bytes, utf8String } from "@etcd-ts/base";
import { AlarmAction, AlarmType, createClient, type Etcd, type Transaction } from "@etcd-ts/client";
import {
  LONG_TIMEOUTS,
  Member,
  ours,
  runCommand,
  ServerProcess,
  scratch,
  until,
  upstream,
  upstreamOf,
  withoutUpstream,
} from "@etcd-ts/harness";
import { applyUndo, planUndo } from "@etcd-ts/ops/undo";
import { Archive } from "@etcd-ts/recovery";
import { backup, newKeys, newLocation } from "../../fixtures/backup-calls.ts";

const KEYS = process.env.ETCD_TS_LONG ? 100_000 : 2000;
const APP = { prefix: "/app/" };
const SERVERS = { ours: ours("etcd"), "upstream 3.7": upstream("etcd"), "upstream 3.5": upstreamOf("3.5") };

async function start(t: TestContext, program: string, flags: string[] = []) {
  const member = await Member.startIn(t, { program, flags: ["--bcrypt-cost=4", ...flags] });
  const etcd = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000 });
  t.after(() => etcd.close());
  const connection = [...LONG_TIMEOUTS, `--endpoints=${member.clientUrl}`];
  async function ctl(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await runCommand(ours("etcdctl"), [...connection, ...words]);
    if (code !== 0) throw new Error(stdout + stderr);
    return stdout;
  }
  const snapshot = async () => {
    const path = join(scratch(), "snapshot.db");
    await ctl("snapshot", "save", path);
    return path;
  };
  const undo = (...words: string[]) => ctl("undo", ...words);
  return { member, etcd, connection, undo, snapshot };
}

async function contents(etcd: Etcd): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for await (const { key, value, leaseId } of etcd.list(APP))
    found[key.slice(5)] = leaseId ? `${value}@${BigInt(`0x${leaseId}`)}` : value;
  return found;
}

async function putAll(etcd: Etcd, names: string, value = "old"): Promise<void> {
  for (const name of names.split(" ")) await etcd.put(`/app/${name}`, value);
}

const deleteApp = async (etcd: Etcd) => (await etcd.deleteRange(APP)).revision;
const compact = async (etcd: Etcd) =>
  await etcd.raw.kv.compact({ revision: (await etcd.put("/other", "")).revision, physical: true });

for (const [server, program] of Object.entries(SERVERS))
  describe(server, { skip: server !== "ours" && withoutUpstream("etcd") }, () => {
    test("the undo of a rename deletes nothing while the old names cannot return", async (t) => {
      const { etcd, undo } = await start(t, program, ["--max-txn-ops=2"]);
      await putAll(etcd, "z1 z2");
      const rename = async (n: number) =>
        (await etcd.txn().delete(`/app/z${n}`).put(`/app/a${n}`, "old").commit()).revision;
      const flags = [`--revision=${await rename(1)}`, `--last-revision=${await rename(2)}`, "--yes"];
      await etcd.raw.maintenance.alarm({ action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE });
      await assert.rejects(undo(...flags), /NOSPACE/);
      assert.deepEqual(await contents(etcd), { a1: "old", a2: "old" });
    });

    test("a revision is undone, and later changes only with --overwrite", async (t) => {
      const { etcd, undo } = await start(t, program);
      const [lease, lost] = [
        await etcd.leases.grant(600, { leaseId: "1" }),
        await etcd.leases.grant(600, { leaseId: "2" }),
      ];
      await putAll(etcd, "again newer plain put untouched");
      await etcd.put("/app/leased", "old", { lease });
      await etcd.put("/app/lost", "old", { lease: lost });
      const txn = etcd
        .txn()
        .put("/app/put", "wrong")
        .put("/app/added", "wrong")
        .delete("/app/again")
        .delete("/app/newer")
        .delete("/app/plain")
        .delete("/app/leased")
        .delete("/app/lost");
      const flag = `--revision=${(await txn.commit()).revision}`;
      await putAll(etcd, "again newer untouched", "new");
      await etcd.delete("/app/again");
      await etcd.leases.revoke(lost);

      const before = await contents(etcd);
      assert.deepEqual(
        (await undo(flag, "--dry-run")).split(/\n(?! {4})/).map((part) => part.replace(/\s+/g, " ").trim()),
        [
          "Plan to undo revision 9:",
          'Create: 2 keys "/app/leased" (lease 1) "/app/plain"',
          'Revert: 1 key "/app/put"',
          'Delete: 1 key "/app/added"',
          'Skip, changed later: 2 keys "/app/again" "/app/newer"',
          'Skip, lease is gone: 1 key "/app/lost" (lease 2)',
          "",
        ],
      );
      await assert.rejects(undo(flag), /nothing was changed; pass --yes/);
      assert.deepEqual(await contents(etcd), before);
      assert.match(await undo(flag, "/app/plain", "--yes"), /Reverted 1 of 1 key\./);
      assert.match(await undo(flag, "--yes"), /Reverted 3 of 6 keys/);
      const reverted = { leased: "old@1", newer: "new", plain: "old", put: "old", untouched: "new" };
      assert.deepEqual(await contents(etcd), reverted);
      await etcd.delete("/app/plain");
      assert.match(await undo(flag, "--yes"), /Nothing to do/);
      await undo(flag, "--yes", "--overwrite");
      assert.deepEqual(await contents(etcd), { ...reverted, again: "old", newer: "old" });
      await assert.rejects(undo(flag, "--prefix", "/none/"), /changed none of these keys/);
      await assert.rejects(undo("--revision=99"), /future revision/);
    });

    test("several revisions are undone together, without the writes of others between them", async (t) => {
      const { etcd, undo } = await start(t, program);
      await putAll(etcd, "a1 a2 gone shared");
      let between: Transaction<string, unknown[]> = etcd.txn();
      for (let i = 0; i < 100; i++) between = between.put(`/app/m${i}`, "");
      const base = (await between.commit()).revision;
      const before = await contents(etcd);
      const rename = async (from: string, to: string) =>
        (await etcd.txn().delete(`/app/${from}`).put(`/app/${to}`, "old").commit()).revision;
      const own = [await rename("a1", "z1"), (await etcd.put("/app/gone", "new")).revision];
      await putAll(etcd, "shared theirs", "theirs");
      own.push(await rename("a2", "z2"), await rename("gone", "shared"));

      let keysRead = 0;
      const read: typeof etcd.raw.kv.range = async (...call) => {
        const response = await etcd.raw.kv.range(...call);
        keysRead += response.kvs.length;
        return response;
      };
      const cluster = { raw: { ...etcd.raw, kv: { ...etcd.raw.kv, range: read } }, options: {} };
      const range = { key: utf8Bytes("/app/"), rangeEnd: utf8Bytes("/app0") };
      const plan = await planUndo(cluster, { range, base, last: own.at(-1), only: new Set(own) });
      assert.deepEqual(
        plan.changes.map(({ key, state }) => `${utf8String(key).slice(5)} ${state}`),
        ["a1 pending", "a2 pending", "gone pending", "z1 pending", "z2 pending"],
      );
      assert.ok(keysRead < 50, `${keysRead} keys were read`);
      const last = (await etcd.put("/app/shared", "mine")).revision;
      const mixed = await planUndo(cluster, { range, base, last, only: new Set([last]) });
      assert.equal(mixed.changes[0]!.state, "changed");

      await putAll(etcd, "z2", "later");
      const flags = [`--revision=${base + 1}`, `--last-revision=${last}`, "--yes"];
      assert.match(await undo(...flags), /revisions 7 to 13:.*changed later: 1 key.*Reverted 6 of 7/s);
      assert.deepEqual(await contents(etcd), { ...before, z2: "later" });
    });

    test("a prefix returns to a revision, with authentication and within small limits", async (t) => {
      const { etcd, undo, snapshot } = await start(t, program, [
        "--max-txn-ops=3",
        "--max-request-bytes=4000",
      ]);
      const large = "x".repeat(1500);
      await putAll(etcd, "a b c d e f g", large);
      await etcd.put(`/app/${"k".repeat(1500)}`, "");
      await putAll(etcd, "again newer");
      const { revision } = await etcd.put("/other", "");
      await deleteApp(etcd);
      await putAll(etcd, "added again newer", "new");
      await etcd.delete("/app/again");
      for (const name of ["root", "app"]) {
        await etcd.auth.addUser(name, "secret");
        await etcd.auth.addRole(name);
        await etcd.auth.grantRole(name, name);
      }
      await etcd.auth.grantPermission("app", "readwrite", APP);
      const file = await snapshot();
      await etcd.auth.enable();
      const words = [`--to-revision=${revision}`, "--user=app:secret", "--yes", "--prefix"];
      await assert.rejects(undo(...words, "/"), /permission denied\nThe user must/);
      assert.match(await undo(...words, "/app/", `--from-snapshot=${file}`, "--dry-run"), /Create: 8 keys/);
      const failure = (...more: string[]) =>
        undo(...words, ...more).then(assert.fail, (error: Error) => error.message);
      const output = await failure("/app/");
      assert.match(output, /Error: 1 key could not be written; raise --max-request-bytes/);
      assert.match(
        output,
        /changed later: 3 keys.*too large for a transaction: 1 key.*Reverted 7 of 11 keys/s,
      );
      assert.doesNotMatch(output, /Warning/);
      assert.match(
        await failure("/app/", "--overwrite"),
        /Delete: 1 key\n +"\/app\/added".*Reverted 3 of 4/s,
      );
      assert.match(
        await undo(...words, "/app/", "--overwrite", "--dry-run"),
        /:\n {2}Create: 1 key\n[^\n]*\n$/,
      );
    });

    test("what changes between the plan and a write is kept", async (t) => {
      const { etcd } = await start(t, program);
      const lease = await etcd.leases.grant(600);
      await putAll(etcd, "early late newer plain");
      for (const key of ["/app/lease1", "/app/lease2"]) await etcd.put(key, "old", { lease });
      const base = (await deleteApp(etcd)) - 1;
      const range = { key: utf8Bytes("/app/"), rangeEnd: utf8Bytes("/app0") };
      const plan = await planUndo({ raw: etcd.raw, options: {} }, { range, base, last: base + 1 });
      await putAll(etcd, "early");
      await etcd.delete("/app/early");
      let race: Promise<unknown> | undefined;
      const txn: typeof etcd.raw.kv.txn = async (...call) => {
        race ??= putAll(etcd, "late newer", "new")
          .then(() => etcd.delete("/app/late"))
          .then(() => etcd.leases.revoke(lease));
        await race;
        return await etcd.raw.kv.txn(...call);
      };
      await applyUndo({ raw: { ...etcd.raw, kv: { ...etcd.raw.kv, txn } }, options: {} }, plan);
      assert.deepEqual(await contents(etcd), { newer: "new", plain: "old" });
      assert.deepEqual(
        plan.changes.map(({ key, state }) => `${utf8String(key).slice(5)} ${state}`),
        [
          "early changed",
          "late changed",
          "lease1 leaseGone",
          "lease2 leaseGone",
          "newer changed",
          "plain done",
        ],
      );
    });

    test("a snapshot replaces the history, unless it is foreign or damaged; alarms are explained", async (t) => {
      const [{ etcd, undo, snapshot }, other] = [await start(t, program), await start(t, program)];
      await other.etcd.put("/kept", "theirs");
      const foreign = await other.snapshot();
      await etcd.put("/kept", "ours");
      const [key, value] = [Buffer.from("/app/\xff\n", "latin1"), Buffer.from([0, 255])];
      await etcd.bytes().put(key, value);
      await putAll(etcd, "again");
      const earlier = await snapshot();
      const flag = `--revision=${await deleteApp(etcd)}`;
      await putAll(etcd, "again");
      await etcd.delete("/app/again");
      const later = await snapshot();
      await etcd.put("/other", "");
      await compact(etcd);
      const from = (path: string, ...words: string[]) =>
        undo("--prefix", "/app/", `--from-snapshot=${path}`, ...words);

      await assert.rejects(undo(flag), /compacted\nRead the old keys with --from-backup/);
      await assert.rejects(from(foreign), /not from this cluster's history: the key "\/kept" differs/);
      await assert.rejects(other.undo(flag, `--from-snapshot=${later}`), /not from this cluster's history/);
      await etcd.delete("/kept");
      await assert.rejects(from(foreign), /no member and no sampled key/);
      assert.match(
        await from(earlier, "--dry-run"),
        /revision 4:\n {2}Create: 2 keys.*Warning: a part of the history/s,
      );
      writeFileSync(earlier, readFileSync(earlier).fill(1, 9000, 9010));
      await assert.rejects(from(earlier), /incorrect SHA-256/);

      const memberId = (await etcd.members.list())[0]!.id;
      for (const name of ["NOSPACE", "CORRUPT"] as const) {
        const alarm = { memberId, alarm: AlarmType[name] };
        await etcd.raw.maintenance.alarm({ ...alarm, action: AlarmAction.ACTIVATE });
        await assert.rejects(from(later, flag, "--yes"), new RegExp(`A ${name} alarm blocks writes`));
        await etcd.raw.maintenance.alarm({ ...alarm, action: AlarmAction.DEACTIVATE });
      }
      assert.match(await from(later, flag, "--yes"), /changed later: 1 key.*Reverted 1 of 2/s);
      assert.deepEqual(Buffer.from((await etcd.bytes().get(key))!.value), value);
    });

    test("a second deletion is kept when the first is in neither the source nor the history", async (t) => {
      const { etcd, undo, snapshot } = await start(t, program);
      await putAll(etcd, "early late once plain");
      const words = ["--prefix", "/app/", `--from-snapshot=${await snapshot()}`, "--yes"];
      for (const name of ["early", "late", "plain"]) await etcd.delete(`/app/${name}`);
      await putAll(etcd, "early", "new");
      await compact(etcd);
      await putAll(etcd, "late", "new");
      await deleteApp(etcd);
      assert.match(await undo(...words), /changed later: 2 keys/);
      assert.deepEqual(await contents(etcd), { once: "old", plain: "old" });
    });
  });

async function startWithBackup(t: TestContext) {
  const url = await newLocation();
  const started = await start(t, SERVERS.ours, [`--backup-url=${url}`, "--backup-interval=100ms"]);
  await started.member.logged("archived a snapshot");
  const archived = (revision: number) =>
    until(async () => (await started.member.metric("etcd_backup_archived_revision")) >= revision);
  const { member, etcd } = started;
  async function restore(point: string[]): Promise<void> {
    await member.stop();
    rmSync(member.dataDir, { recursive: true });
    await backup("restore-cluster", url, ...point);
    await member.start();
    await member.logged("archived a snapshot");
    await until(() =>
      etcd.get("/other").then(
        () => true,
        () => false,
      ),
    );
  }
  return { ...started, url, archived, restore };
}

test("the backup of another cluster is rejected, even if the same script has set up both", async (t) => {
  const [theirs, { etcd, undo }] = [await startWithBackup(t), await start(t, SERVERS.ours)];
  for (const each of [theirs.etcd, etcd]) {
    await each.put("/schema", "1");
    await putAll(each, "password", each === etcd ? "ours" : "theirs");
    await deleteApp(each);
  }
  await theirs.archived(4);
  await compact(etcd);
  const words = ["--revision=4", `--from-backup=${theirs.url}`];
  await assert.rejects(undo(...words, "--yes"), /not from this cluster's history.*--timeline=000001-/);
  assert.deepEqual(await contents(etcd), {});
  const timeline = readdirSync(theirs.url).find((name) => name.startsWith("000001-"));
  assert.match(await undo(...words, `--timeline=${timeline}`, "--dry-run"), /Create: 1 key/);
});

test("revisions that a restore has abandoned do not hide the cluster's own", async (t) => {
  const { etcd, undo, snapshot, url, archived, restore } = await startWithBackup(t);
  await etcd.put("/schema", "1");
  await putAll(etcd, "again plain");
  const flag = `--revision=${await deleteApp(etcd)}`;
  await putAll(etcd, "x y z");
  await archived(8);
  const abandoned = await snapshot();
  await restore([flag, "--bump-revision=0"]);
  await putAll(etcd, "again");
  await etcd.delete("/app/again");
  await etcd.put("/other", "");

  const words = [flag, "--dry-run"];
  assert.match(
    await undo(...words, `--from-snapshot=${abandoned}`),
    /changed later: 1 key\n +"\/app\/again"/,
  );
  await compact(etcd);
  assert.match(await undo(...words, `--from-backup=${url}`), /Warning: a part of the history/);
});

test("a restored cluster with new IDs can use its parent's backup, up to the restored point", async (t) => {
  const { etcd, undo, url, archived, restore } = await startWithBackup(t);
  await putAll(etcd, "inherited");
  await deleteApp(etcd);
  await putAll(etcd, "abandoned");
  await archived(await deleteApp(etcd));
  await restore(["--revision=3"]);
  const words = [`--from-backup=${url}`, "--yes"];
  await assert.rejects(undo("--revision=5", ...words), /descends from its revision 4/);
  await undo("--revision=3", ...words);
  assert.deepEqual(await contents(etcd), { inherited: "old" });
});

test("a backup that has failed a check is a source only through a restored file", async (t) => {
  const { etcd, undo, url, archived } = await startWithBackup(t);
  await putAll(etcd, "suspect");
  await archived(await deleteApp(etcd));
  await compact(etcd);
  const archive = await Archive.open(url);
  await archive.recordDamage((await archive.catalogs())[0]!.timeline, "a finding");
  await assert.rejects(
    undo("--revision=3", `--from-backup=${url}`, "--yes"),
    /may be corrupt: a finding.*--bump-revision=0, the revision of this command/,
  );
  assert.deepEqual(await contents(etcd), {});
  const file = join(scratch(), "restored.db");
  await backup("restore", url, file, "--revision=3", "--bump-revision=0");
  await undo("--revision=3", "--prefix", "/app/", `--from-snapshot=${file}`, "--yes");
  assert.deepEqual(await contents(etcd), { suspect: "old" });
});

test("an undo warns of a snapshot that has a CORRUPT alarm", async (t) => {
  const { etcd, connection, snapshot } = await start(t, ours("etcd"));
  await putAll(etcd, "suspect");
  await deleteApp(etcd);
  const alarm = { memberId: 1n, alarm: AlarmType.CORRUPT };
  await etcd.raw.maintenance.alarm({ ...alarm, action: AlarmAction.ACTIVATE });
  const source = `--from-snapshot=${await snapshot()}`;
  await etcd.raw.maintenance.alarm({ ...alarm, action: AlarmAction.DEACTIVATE });
  const words = [...connection, "undo", "--revision=3", "--prefix", "/app/", source, "--yes"];
  assert.match((await runCommand(ours("etcdctl"), words)).stderr, /the snapshot has a CORRUPT alarm/);
  assert.deepEqual(await contents(etcd), { suspect: "old" });
});

test("an undo checks the secret of a backup", async (t) => {
  const { etcd, undo, url, archived } = await startWithBackup(t);
  await putAll(etcd, "forged");
  await archived(await deleteApp(etcd));
  const { reading } = await newKeys();
  await assert.rejects(
    undo("--revision=3", `--from-backup=${url}`, ...reading, "--dry-run"),
    /not authentic/,
  );
});

for (const [server, source] of [
  ["ours", "history"],
  ["ours", "backup"],
  ["upstream 3.7", "history"],
  ["upstream 3.7", "snapshot"],
] as const)
  test(`${KEYS} keys return from the ${source} of ${server}, under writes and after a kill`, {
    skip: server !== "ours" && withoutUpstream("etcd"),
  }, async (t) => {
    const url = await newLocation();
    const flags = source === "backup" ? [`--backup-url=${url}`, "--backup-interval=100ms"] : [];
    const { member, etcd, connection, undo, snapshot } = await start(t, SERVERS[server], flags);
    if (source === "backup") await member.logged("archived a snapshot");
    const sessions = await Promise.all(Array.from({ length: 20 }, () => etcd.session({ ttlSeconds: 30 })));
    const name = (i: number) => String(i).padStart(6, "0");
    for (let i = 0; i < KEYS; ) {
      let txn: Transaction<string, unknown[]> = etcd.txn();
      do
        txn = txn.put(
          `/app/${name(i)}`,
          name(i).repeat(16),
          i % 10 ? {} : { lease: sessions[(i / 10) % 20]! },
        );
      while (++i % 100 !== 0);
      await txn.commit();
    }
    const expected = await contents(etcd);
    const revision = await deleteApp(etcd);
    const words = [`--revision=${revision}`, "--yes"];
    await sessions[0]!.close();
    for (let i = 0; i < KEYS; i += 200) delete expected[name(i)];

    let writes = 0;
    async function write(): Promise<void> {
      const key = name((++writes * 7919) % KEYS);
      await etcd.put(`/app/${key}`, "new");
      expected[key] = "new";
      if (writes % 3 !== 0) return;
      await etcd.delete(`/app/${key}`);
      delete expected[key];
    }
    for (let i = 0; i < 30; i++) await write();
    if (source !== "history") {
      const { revision: last } = await etcd.put("/other", "");
      if (source === "backup")
        await until(async () => (await member.metric("etcd_backup_archived_revision")) >= last);
      words.push(source === "backup" ? `--from-backup=${url}` : `--from-snapshot=${await snapshot()}`);
      await etcd.raw.kv.compact({ revision: last, physical: true });
    }
    const killed = new ServerProcess(ours("etcdctl"), [...connection, "undo", ...words]);
    t.after(() => killed.child.kill("SIGKILL"));
    await until(async () => killed.exit !== undefined || (await etcd.get(`/app/${name(1)}`)) !== undefined);
    killed.child.kill("SIGKILL");
    await killed.ended;

    let isWriting = true;
    const writer = (async () => {
      for (; isWriting && !t.signal.aborted; await pause(10)) await write();
    })();
    const startMs = performance.now();
    const output = await undo(...words).finally(() => {
      isWriting = false;
    });
    const totalMs = performance.now() - startMs;
    await writer;
    t.diagnostic(`${Math.round(totalMs)} ms, ${writes} writes; ${output.split("\n").at(-2)}`);
    assert.doesNotMatch(output, /Warning/);
    assert.deepEqual(await contents(etcd), expected);
    assert.match(await undo(...words), /Nothing to do/);
    await Promise.all(sessions.map((session) => session.close()));
  });

test("the plan does not pass an encrypted Kubernetes object as safe", async (t) => {
  const { etcd, undo } = await start(t, ours("etcd"));
  await etcd.put("/registry/secrets/a", "k8s:enc:aescbc:v1:key1:");
  const { revision } = await etcd.deleteRange({ prefix: "/registry/" });
  const plan = await undo(`--revision=${revision}`, "--dry-run");
  assert.match(plan, /Warning: encrypted .* may have a deletionTimestamp: 1 key\n +"\/registry\/secrets\/a"/);
});
