import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { decodeEntry, type Entry, sizeOfEntry, writeEntry } from "@etcd-ts/proto";
import { type Member, MemberHandle } from "@etcd-ts/server";
import { Wal, WalBatch } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { Archive } from "../archive/archive.ts";
import { chainsOf, randomId } from "../archive/catalog.ts";
import { adopt, initialize } from "../archive/upkeep.ts";
import { currentTimeline } from "../decisions/restore.ts";
import { no, unknown, yes } from "../decisions/verdict.ts";
import { Backup } from "./backup-on-demand.ts";
import { growthLimit, MemberSource } from "./member-source.ts";
import type { BackupSettings, Source } from "./protocol.ts";
import { Uploader } from "./uploader.ts";

function settingsOf(t: TestContext): BackupSettings {
  const url = mkdtempSync(join(tmpdir(), "etcd-backup-"));
  t.after(() => rmSync(url, { recursive: true }));
  t.mock.timers.enable({ apis: ["Date", "setTimeout"], now: 1e12 });
  const origin = { version: "", heartbeatMs: 100, electionMs: 1000, learnersMax: 1 };
  const times = { intervalMs: 5000, snapshotIntervalMs: 1e9, retentionMs: 0 };
  return {
    url,
    origin,
    ...times,
    secret: "s".repeat(32),
    recipients: [],
    backlogBytesMax: 10_000,
    walDirectory: "/wal",
    commandWords: "URL",
  };
}

function entryAt(index: number, text = "request"): Entry {
  return { ...decodeEntry(new Uint8Array()), index, term: 1, data: Buffer.from(text) };
}

/** An uploader whose member makes one revision with each entry. */
async function memberOf(settings: BackupSettings, rank = 0) {
  const archive = await Archive.open(settings.url, settings);
  await initialize(archive);
  const state = { index: 0, hasAlarm: false, alarmIndex: 0, soundness: yes("") };
  const source: Source = {
    rank: async () => rank,
    catchUp: async () => state.index,
    clusterId: async () => "a",
    hasCorruptAlarm: async () => state.hasAlarm,
    isDataSound: async () => state.soundness,
    openSnapshot: async () => ({ last: state.index, revision: state.index }),
    readSnapshot: async () => undefined,
    closeSnapshot: async () => {},
  };
  const disk = new FaultyDisk();
  disk.makeDirectory(settings.walDirectory);
  const host = { log: SILENT_LOGGER, disk, writer: randomId(), nowMs: () => Date.now() };
  const uploader = new Uploader(archive, source, settings, host);
  /** Like a restart after a raft snapshot: the first entries are only in the WAL. */
  function skip(count: number): void {
    const batch = new WalBatch();
    batch.addEntries(Array.from({ length: count }, (_, i) => entryAt(i + 1)));
    batch.addHardState({ term: 1, vote: 0n, commit: count });
    Wal.create(
      disk,
      settings.walDirectory,
      { nodeId: 1n, clusterId: 1n },
      { segmentSizeBytes: 4096 },
      batch,
    ).close();
    state.index = count;
  }
  function apply(count = 1, text?: string): Uploader {
    for (let i = 0; i < count; i++) {
      const last = ++state.index;
      const entry = entryAt(last, text);
      const data = Buffer.alloc(4 + sizeOfEntry(entry));
      writeEntry(entry, data, data.writeUInt32LE(data.length - 4));
      uploader.add({
        first: last,
        last,
        revision: last,
        leases: 0,
        authRevision: 1,
        alarmIndex: state.alarmIndex,
        timeMs: Date.now(),
        data,
      });
    }
    return uploader;
  }
  return { archive, uploader, source, state, apply, skip };
}

/** A leader and a follower that know that the first entry is archived. */
async function pairOf(settings: BackupSettings, ofFollower = settings) {
  const pair = [await memberOf(settings), await memberOf(ofFollower, 1)] as const;
  for (const member of pair) await member.apply().finish();
  return pair;
}

/** The restorable indexes of each timeline. */
async function ranges(archive: Archive): Promise<string[]> {
  return (await archive.catalogs()).map((catalog) =>
    chainsOf(catalog)
      .map(({ snapshots, end }) => `${snapshots[0]?.last}-${end.last}`)
      .join(),
  );
}

test("a follower uploads within two intervals what the leader has not", async (t) => {
  const [, { apply, uploader, archive }] = await pairOf(settingsOf(t));
  apply();
  for (const expected of ["1-1", "1-2"]) {
    t.mock.timers.tick(5000);
    await uploader.tick();
    assert.deepEqual(await ranges(archive), [expected]);
  }
});

test("a follower that caught up through a snapshot stays on the timeline", async (t) => {
  const [leader, follower] = await pairOf(settingsOf(t));
  await leader.apply(5).finish();
  follower.apply();
  follower.state.index = 6;
  for (let i = 0; i < 2; i++) {
    t.mock.timers.tick(10_000);
    await follower.uploader.tick();
  }
  assert.deepEqual(await ranges(leader.archive), ["1-6"]);
  assert.equal(follower.uploader.status.exposedSinceMs, 0);
});

for (const [title, hasFollower, expected] of [
  ["lets a follower continue the timeline", true, ["1-6"]],
  ["continues after a gap if nobody else does", false, ["1-1,6-6"]],
] as const)
  test(`a restarted leader that lacks entries ${title}`, async (t) => {
    const settings = settingsOf(t);
    const [, follower] = await pairOf(settings);
    const leader = await memberOf(settings);
    leader.skip(5);
    await leader.apply().tick();
    if (hasFollower) await follower.apply(5).finish();
    for (let i = 0; i < 2; i++) {
      t.mock.timers.tick(5000);
      await leader.uploader.tick();
    }
    assert.deepEqual(await ranges(leader.archive), expected);
    assert.equal(currentTimeline(await leader.archive.catalogs()).segments.at(-1)!.last, 6);
    assert.equal(leader.uploader.status.gaps, hasFollower ? 0 : 1);
  });

test("a member whose log lacks the head uploads only to a timeline that an operator has created", async (t) => {
  const settings = settingsOf(t);
  await pairOf(settings);
  const { archive, apply, state, uploader } = await memberOf(settings);
  state.index = 5;
  for (let i = 0; i < 2; i++) {
    await apply().finish();
    t.mock.timers.tick(20_000);
  }
  assert.deepEqual([await ranges(archive), uploader.status.failures], [["1-1"], 1]);
  await adopt(archive, "b");
  await apply().finish();
  assert.deepEqual(await ranges(archive), ["1-1", ""]);
  await adopt(archive, "a");
  await apply().finish();
  assert.deepEqual(await ranges(archive), ["1-1", "", "9-9"]);
});

test("a member stops when another history has continued its timeline", async (t) => {
  const [member, clone] = await pairOf(settingsOf(t));
  await clone.apply(1, "other").finish();
  await member.apply(2).finish();
  assert.deepEqual([await ranges(member.archive), member.uploader.status.failures], [["1-2"], 1]);
});

test("a member replaces a lost end of the timeline with a snapshot", async (t) => {
  const settings = settingsOf(t);
  const [{ archive, apply, uploader }] = await pairOf(settings);
  await apply().finish();
  await archive.store.remove([(await archive.catalogs())[0]!.head!.path]);
  t.mock.timers.tick(600_000);
  await uploader.tick();
  assert.deepEqual(await ranges(archive), ["1-1,2-2"]);
});

test("an overflow of the backlog is reported as a gap, and followed by a snapshot", async (t) => {
  const [leader] = await pairOf(settingsOf(t));
  await leader.apply(99).finish();
  assert.deepEqual(await ranges(leader.archive), ["1-1,100-100"]);
  assert.equal(leader.uploader.status.gaps, 1);
});

test("a gap gets its snapshot although the head cannot be written", async (t) => {
  const [leader] = await pairOf(settingsOf(t));
  t.mock.method(leader.archive, "writeHead", () => Promise.reject(new Error("denied")), { times: 1 });
  await leader.apply(999).finish();
  await leader.uploader.finish();
  assert.deepEqual(await ranges(leader.archive), ["1-1,1000-1000"]);
});

test("a gap gets its snapshot although the response to the next segment is lost", async (t) => {
  const [leader] = await pairOf(settingsOf(t));
  const { archive } = leader;
  const write = archive.write.bind(archive);
  const loseResponse: Archive["write"] = (...args) =>
    write(...args).then(() => Promise.reject(new Error("reset")));
  t.mock.method(archive, "write", loseResponse, { times: 1 });
  await leader.apply(999).finish();
  await leader.uploader.finish();
  assert.deepEqual(await ranges(archive), ["1-1,1000-1000"]);
});

/** A member with snapshots at indexes 1 and 2. Each `advance` makes the next one due. */
async function expiringMember(t: TestContext) {
  const settings = { ...settingsOf(t), snapshotIntervalMs: 1000, retentionMs: 1000 };
  const member = await memberOf(settings);
  async function advance(): Promise<number[]> {
    t.mock.timers.tick(5000);
    await member.apply().finish();
    return (await member.archive.catalogs())[0]!.snapshots.map(({ last }) => last);
  }
  await advance();
  assert.deepEqual(await advance(), [1, 2]);
  return { ...member, advance, settings, url: settings.url };
}

for (const [cause, change] of [
  ["a CORRUPT alarm", { hasAlarm: true }],
  ["a difference from the peers", { soundness: no("") }],
] as const)
  test(`${cause} suspends snapshots and retention, but not the log`, async (t) => {
    const { advance, state, archive, uploader } = await expiringMember(t);
    Object.assign(state, change);
    assert.deepEqual(await advance(), [1, 2]);
    assert.deepEqual([await ranges(archive), uploader.status.suspectsCorruption], [["1-3"], true]);
    Object.assign(state, { hasAlarm: false, soundness: yes("") });
    assert.deepEqual([await advance(), uploader.status.suspectsCorruption], [[1, 2, 4], false]);
    const { timeline } = (await archive.catalogs())[0]!;
    assert.equal((await archive.lastCheck(timeline)).differsFromCluster, true);
    await archive.writeRecord(`${timeline}/check`, { passedAtMs: 1 });
    assert.deepEqual(await advance(), [4, 5]);
  });

test("a CORRUPT alarm that has ended is recorded once, by the member that archives it", async (t) => {
  const [leader, follower] = await pairOf(settingsOf(t));
  const { archive } = leader;
  const { timeline } = (await archive.catalogs())[0]!;
  for (const { state } of [leader, follower]) state.alarmIndex = 2;
  await leader.apply(2).finish();
  assert.match((await archive.lastCheck(timeline)).failure!, /CORRUPT alarm/);
  await archive.writeRecord(`${timeline}/check`, { passedAtMs: 1 });
  await follower.apply(3).finish();
  assert.deepEqual(await archive.lastCheck(timeline), { passedAtMs: 1 });
});

test("a CORRUPT alarm that cannot be recorded yet suspends retention, but not the log", async (t) => {
  const { advance, archive, state } = await expiringMember(t);
  const record = t.mock.method(archive, "recordDamage", () => Promise.reject(new Error("denied")));
  state.alarmIndex = 3;
  assert.deepEqual([await advance(), await ranges(archive)], [[1, 2, 3], ["1-3"]]);
  record.mock.restore();
  await advance();
  const { timeline } = (await archive.catalogs())[0]!;
  assert.match((await archive.lastCheck(timeline)).failure!, /CORRUPT alarm/);
});

test("a CORRUPT alarm discards the snapshot that is being uploaded", async (t) => {
  const { advance, state, source } = await expiringMember(t);
  source.readSnapshot = async () => {
    state.hasAlarm = true;
    return undefined;
  };
  assert.deepEqual(await advance(), [1, 2]);
});

test("a database of unknown soundness is archived, but replaces no earlier snapshot", async (t) => {
  const { advance, state } = await expiringMember(t);
  state.soundness = unknown("");
  await advance();
  assert.deepEqual(await advance(), [2, 3, 4]);
  state.soundness = yes("");
  assert.deepEqual(
    [await advance(), await advance()],
    [
      [2, 3, 4, 5],
      [5, 6],
    ],
  );
});

test("a sound member does not vouch for the snapshots of another", async (t) => {
  const { advance, state, settings } = await expiringMember(t);
  state.soundness = unknown("");
  for (let i = 0; i < 2; i++) await advance();
  t.mock.timers.tick(5000);
  const { archive, apply } = await memberOf(settings);
  await apply(5).finish();
  assert.deepEqual(
    (await archive.catalogs())[0]!.snapshots.map(({ last }) => last),
    [2, 3, 4, 5],
  );
});

test("a forged record confirms no snapshot, and is replaced", async (t) => {
  const { advance, archive, url } = await expiringMember(t);
  const { timeline, snapshots } = (await archive.catalogs())[0]!;
  writeFileSync(join(url, timeline, "confirmed"), JSON.stringify({ snapshots: [snapshots[1]!.path] }));
  assert.deepEqual(
    [await advance(), await advance()],
    [
      [1, 2, 3],
      [3, 4],
    ],
  );
});

test("a member records a CORRUPT alarm although another has taken over the uploads", async (t) => {
  const [leader, follower] = await pairOf(settingsOf(t));
  t.mock.method(leader.archive, "recordDamage", () => Promise.reject(new Error("denied")), { times: 1 });
  leader.state.alarmIndex = 2;
  await leader.apply().finish();
  await follower.apply(2).finish();
  await leader.apply().finish();
  t.mock.timers.tick(600_000);
  await leader.uploader.tick();
  const { timeline } = (await leader.archive.catalogs())[0]!;
  assert.match((await leader.archive.lastCheck(timeline)).failure!, /CORRUPT alarm/);
});

test("a CORRUPT alarm suspends retention whichever attempt records it", async (t) => {
  const { advance, archive, state } = await expiringMember(t);
  // The upload, the inspection and the snapshot fail to record it, so the expiry tries next.
  t.mock.method(archive, "recordDamage", () => Promise.reject(new Error("denied")), { times: 3 });
  state.alarmIndex = 3;
  assert.deepEqual(await advance(), [1, 2, 3]);
});

test("silent peers neither confirm a database nor refute a difference", async () => {
  const view = {
    id: 1n,
    membership: { list: () => [{ id: 1n }, { id: 2n }] },
    alarms: { isActive: () => false },
    backend: { pinCommitted: () => ({ root: { checksum: 1 }, release() {} }) },
    observeApplied() {},
  };
  const hash = { hash: 1, compactRevision: 5 };
  const responses = [[], [{ ...hash, hash: 2 }], [], [hash], []];
  const compare = async () => ({ hash, otherHashes: responses.shift()! });
  const source = new MemberSource({ view } as unknown as MemberHandle, compare, () => {});
  for (const expected of ["unknown", "no", "no", "yes", "unknown"])
    assert.equal((await source.isDataSound()).value, expected);
});

test("recorded damage suspends retention until a check passes", async (t) => {
  const { advance, archive, uploader } = await expiringMember(t);
  const { timeline } = (await archive.catalogs())[0]!;
  await archive.recordDamage(timeline, "damage");
  assert.deepEqual([await advance(), uploader.status.hasFailedVerification], [[1, 2, 3], true]);
  await archive.writeRecord(`${timeline}/check`, { passedAtMs: 1 });
  assert.deepEqual([await advance(), uploader.status.hasFailedVerification], [[3, 4], false]);
});

test("retention reads the snapshot that is to replace the expired files", async (t) => {
  const { advance, archive, uploader, url } = await expiringMember(t);
  writeFileSync(join(url, (await archive.catalogs())[0]!.snapshots[1]!.path), "damage");
  assert.deepEqual([await advance(), uploader.status.hasFailedVerification], [[1, 2, 3], true]);
});

test("files expire although the storage is full, also after a restart", async (t) => {
  const settings = { ...settingsOf(t), snapshotIntervalMs: 1000 };
  const before = await memberOf(settings);
  for (let i = 0; i < 3; i++) {
    await before.apply().finish();
    t.mock.timers.tick(5000);
  }
  const { archive, apply } = await memberOf({ ...settings, retentionMs: 1000 });
  t.mock.method(archive.store, "put", () => Promise.reject(new Error("quota exceeded")));
  await apply(4).finish();
  assert.deepEqual(await ranges(archive), ["3-3"]);
});

test("a failed snapshot is reported until one succeeds", async (t) => {
  const { advance, source, uploader } = await expiringMember(t);
  t.mock.method(source, "readSnapshot", () => Promise.reject(new Error("rejected")), { times: 1 });
  for (const expected of [true, false]) {
    await advance();
    assert.equal(uploader.status.hasFailedSnapshot, expected);
  }
});

test("an empty cluster with the ID of a lost one is not admitted when it grows", async (t) => {
  const settings = settingsOf(t);
  await (await memberOf(settings)).apply(3).finish();
  const { archive, apply, uploader } = await memberOf(settings);
  for (const count of [1, 9]) await apply(count, "other").finish();
  assert.deepEqual([await ranges(archive), uploader.status.failures], [["3-3"], 2]);
});

test("new recipients get a snapshot, so that their key alone restores", async (t) => {
  const settings = settingsOf(t);
  for (const count of [1, 2]) {
    const recipients = [await identityToRecipient(await generateIdentity())];
    const { archive, apply } = await memberOf({ ...settings, recipients });
    await apply(count).finish();
    const { last, keys } = (await archive.catalogs())[0]!.snapshots.at(-1)!;
    assert.deepEqual([last, keys], [count, archive.keys]);
  }
});

test("a member without recipients adds nothing to an encrypted backup", async (t) => {
  const settings = settingsOf(t);
  const recipients = [await identityToRecipient(await generateIdentity())];
  const [, follower] = await pairOf({ ...settings, recipients }, settings);
  await follower.apply().finish();
  assert.deepEqual(await ranges(follower.archive), ["1-1"]);
  const { failures, exposedSinceMs } = follower.uploader.status;
  assert.deepEqual([failures, exposedSinceMs], [2, Date.now()]);
});

test("a member with recipients reports another's uploads without encryption", async (t) => {
  const settings = settingsOf(t);
  const recipients = [await identityToRecipient(await generateIdentity())];
  const pair = await pairOf(settings, { ...settings, recipients });
  assert.equal(pair[1].uploader.status.failures, 0, "older files may predate the flag");
  for (const member of pair) await member.apply().finish();
  assert.equal(pair[1].uploader.status.failures, 1);
});

test("the last write of an idle member is archived after a crash of the thread", async (t) => {
  const settings = settingsOf(t);
  const [{ archive }] = await pairOf(settings);
  const backup = await Backup.create(settings, SILENT_LOGGER);
  const member = {
    isLeader: true,
    options: { clusterId: 10n },
    alarms: { isActive: () => false },
    backend: { consistentIndex: 2 },
    store: { currentRevision: 2 },
    lessor: { count: 0 },
    auth: { revision: 1 },
    observeApplied(observe: (entry: Entry) => void) {
      for (const index of [1, 2]) observe(entryAt(index));
    },
  };
  backup.attach(new MemberHandle(member as unknown as Member, () => {}), async () => ({
    hash: undefined,
    otherHashes: [],
  }));
  t.mock.timers.tick(1000);
  Reflect.get(backup, "worker").emit("error", new Error("out of memory"));
  t.mock.timers.tick(10_000);
  await backup.stop();
  assert.deepEqual(await ranges(archive), ["1-2"]);
});

test("repeatedly stalled snapshots do not use up the quota", () => {
  assert.deepEqual(
    [200, 600, 800, 900, 950].map((bytes) => growthLimit(bytes, 1000)),
    [600, 800, 900, 900, 950],
  );
});
