import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { ERRORS } from "@etcd-ts/proto";
import { type CheckedMember, CorruptionChecker } from "./corruption-checker.ts";

const LOCAL = { hash: 7, hashRevision: 30, currentRevision: 30, compactRevision: 10 };
const SAME = {};
const CHANGED = { hash: 8 };
/** Has not applied the compactions. */
const LAGGING = { hash: 8 };
const DOWN = undefined;

/** Member 1, with peers 2, 3 and so on, each given by how its response differs. */
function setUp(...peers: (Partial<typeof LOCAL> | undefined)[]) {
  const alarms: bigint[] = [];
  const requested: number[] = [];
  const store = {
    ...LOCAL,
    keyCount: 1,
    unhashedCompaction: undefined,
    compactionHashes: [20, 30].map((revision) => ({ ...LOCAL, revision })),
  };
  const member: CheckedMember = {
    id: 1n,
    requestTimeoutMs: 7000,
    store: () => store,
    databaseBytes: () => 2e9,
    hasPeers: () => peers.length > 0,
    hashDatabase: async () => LOCAL,
    hashStore: async () => LOCAL,
    async peerHashes(revision) {
      requested.push(revision);
      return peers.map((peer, i) => ({
        id: BigInt(i + 2),
        peerUrls: [],
        ...(peer === DOWN
          ? { error: "i/o timeout" }
          : revision % 10 !== 0 && peer !== LAGGING
            ? { error: ERRORS.compacted.message }
            : { result: { ...LOCAL, ...peer } }),
      }));
    },
    readBarrier: async () => {},
    raiseAlarm: (id) => alarms.push(id),
  };
  return { checker: new CorruptionChecker(member, SILENT_LOGGER), member, store, alarms, requested };
}

test("only a comparable hash fails the initial check", async () => {
  await setUp(DOWN, { ...CHANGED, compactRevision: 20 }).checker.checkInitial();
  await assert.rejects(setUp(SAME, CHANGED).checker.checkInitial(), /1 found data inconsistency/);
  const empty = setUp(CHANGED);
  empty.store.keyCount = 0;
  await empty.checker.checkInitial();
});

test("a member without peers starts without reading its database", async () => {
  const { checker, member } = setUp();
  member.hashDatabase = () => assert.fail();
  await checker.checkInitial();
});

test("a follower may be ahead of the leader only before the read barrier", async () => {
  for (const ahead of [{ currentRevision: 31 }, { compactRevision: 11 }]) {
    const { checker, member, store, alarms } = setUp(DOWN, ahead);
    await checker.checkPeriodic();
    assert.deepEqual(alarms.splice(0), [3n]);
    member.readBarrier = () => Promise.reject(new Error("timeout"));
    await assert.rejects(checker.checkPeriodic());
    member.readBarrier = async () => void Object.assign(store, ahead);
    await checker.checkPeriodic();
    assert.deepEqual(alarms, []);
  }
});

test("the periodic check compares no hashes of a compacted store without keys", async () => {
  const { checker, store, alarms } = setUp(CHANGED);
  for (const keyCount of [0, 1]) {
    store.keyCount = keyCount;
    await checker.checkPeriodic();
    assert.equal(alarms.length, keyCount);
  }
});

test("a leader whose hash changes without a write reports itself", async () => {
  const { checker, member, alarms } = setUp(SAME);
  let hash = 0;
  member.hashStore = async () => ({ ...LOCAL, hash: hash++ });
  await checker.checkPeriodic();
  assert.deepEqual(alarms, [1n]);
});

test("the compaction check reports the minority, or the cluster without a majority", async () => {
  for (const [peers, expected] of [
    [
      [SAME, CHANGED, SAME, { hash: 9 }],
      [3n, 5n],
    ],
    [[CHANGED, CHANGED], [1n]],
    [[SAME, LAGGING], []],
    [[CHANGED, DOWN], [0n]],
    [[SAME, CHANGED, CHANGED], [0n]],
    [[SAME, { ...CHANGED, compactRevision: 30 }], []],
  ] as const) {
    const { checker, alarms } = setUp(...peers);
    await checker.checkCompactions();
    assert.deepEqual(alarms, expected);
  }
});

test("a compaction is checked until all members have confirmed it", async () => {
  for (const [peer, expected] of [
    [SAME, [30]],
    [DOWN, [30, 20, 30, 20]],
  ] as const) {
    const { checker, requested } = setUp(SAME, peer);
    await checker.checkCompactions();
    await checker.checkCompactions();
    assert.deepEqual(requested, expected);
  }
});

test("the hashes for a backup omit silent peers, and raise no alarm", async () => {
  const { checker, alarms } = setUp(CHANGED, DOWN);
  const { hash, otherHashes } = await checker.collectHashes();
  assert.deepEqual([otherHashes.map((other) => other.hash === hash!.hash), alarms], [[false], []]);
});

test("the hashes for a backup of an empty store confirm it only if half of the peers agree", async () => {
  const [half, minority] = [setUp(CHANGED, SAME), setUp(CHANGED, CHANGED, SAME)];
  for (const { store } of [half, minority]) store.keyCount = 0;
  assert.deepEqual(await half.checker.collectHashes(), { hash: LOCAL, otherHashes: [LOCAL] });
  assert.deepEqual(await minority.checker.collectHashes(), { hash: LOCAL, otherHashes: [] });
});

test("the hashes for a backup include peers that need a minute for a large database", async () => {
  const { checker, member } = setUp(CHANGED);
  const { peerHashes } = member;
  member.peerHashes = async (revision, timeoutMs = 0) => (timeoutMs > 60_000 ? peerHashes(revision) : []);
  assert.equal((await checker.collectHashes()).otherHashes.length, 1);
});
