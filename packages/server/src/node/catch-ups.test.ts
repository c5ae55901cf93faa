import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { MemberLogger } from "../log/member-logger.ts";
import { type CatchUpContext, CatchUps } from "./catch-ups.ts";

const FOLLOWER = 2n;
const GIGABYTE = 2 ** 30;

/** The leader has committed 10,000 entries. */
function leaderOf(quotaBytes = 8 * GIGABYTE, isSeen = true) {
  const raft = {
    committedIndex: 50,
    compacted: { index: 5000, term: 2 },
    progressOf: () => ({ match: isSeen ? 100 : 0, recentActive: link.isUp, state: link.state }),
  };
  const backend = { size: GIGABYTE };
  const link = { isUp: isSeen, state: "StateProbe" };
  const context = {
    id: 1n,
    nowMs: 0,
    effects: { catchUpReads: [] },
    metrics: { catchUpReadFailures: 0 },
    memberLogger: new MemberLogger(SILENT_LOGGER, 1n, 1n),
    membership: { list: () => [{ id: FOLLOWER }] },
    backend,
    raft,
  };
  const catchUps = new CatchUps(context as unknown as CatchUpContext, "retain", quotaBytes);
  catchUps.onTick();
  raft.committedIndex = 10_000;
  const isServed = (index: number) => catchUps.after(FOLLOWER, index, Infinity) === "reading";
  return { catchUps, context, link, raft, backend, isServed };
}

test("the WAL serves only a member that has acknowledged an entry in this term", () => {
  assert.equal(leaderOf().isServed(100), true);
  assert.equal(leaderOf(8 * GIGABYTE, false).isServed(100), false);
});

test("the WAL is kept only for a member that it would serve", () => {
  const keptAfter = (isSeen: boolean) =>
    leaderOf(8 * GIGABYTE, isSeen).catchUps.retention.members.map(({ index }) => index);
  assert.deepEqual([true, false].map(keptAfter), [[100], []]);
});

test("a follower gets a snapshot if a read takes more than 30 seconds", () => {
  const { context, isServed } = leaderOf();
  assert.equal(isServed(100), true);
  context.nowMs = 30_001;
  assert.equal(isServed(100), false);
  assert.equal(context.metrics.catchUpReadFailures, 1);
});

test("a snapshot exempts its receiver from the quota only until that has been away for 30 seconds", () => {
  const { catchUps, context, link, isServed } = leaderOf(GIGABYTE);
  catchUps.onSnapshot(FOLLOWER, 900);
  catchUps.onSnapshotArrived(FOLLOWER);
  [link.isUp, context.nowMs] = [false, 30_001];
  catchUps.onTick();
  assert.equal(isServed(900), false);
});

test("a follower that falls behind within 30 seconds of a snapshot gets no second one", () => {
  const isServedAfter = (ms: number) => {
    const { catchUps, context, raft, isServed } = leaderOf(GIGABYTE);
    catchUps.onSnapshot(FOLLOWER, 100);
    catchUps.onSnapshotArrived(FOLLOWER);
    [raft.compacted.index, context.nowMs] = [100, ms];
    catchUps.onTick();
    raft.compacted.index = 5000;
    return isServed(100);
  };
  assert.deepEqual([30_000, 30_001].map(isServedAfter), [true, false]);
});

test("the WAL serves an unseen member once it has installed a snapshot", () => {
  const { catchUps, isServed } = leaderOf(8 * GIGABYTE, false);
  catchUps.onSnapshot(FOLLOWER, 900);
  assert.equal(isServed(901), false);
  catchUps.onSnapshotArrived(FOLLOWER);
  assert.equal(isServed(899), false);
  assert.equal(isServed(900), true);
});

test("a follower that is silent during the transfer of its snapshot gets no second one", () => {
  const { catchUps, context, link, isServed } = leaderOf(8 * GIGABYTE, false);
  catchUps.onSnapshot(FOLLOWER, 900);
  [link.state, context.nowMs] = ["StateSnapshot", 60_000];
  catchUps.onTick();
  catchUps.onSnapshotArrived(FOLLOWER);
  assert.equal(isServed(900), true);
});

test("the WAL serves no member if two segments might not fit into the quota", () => {
  assert.equal(leaderOf(1.2 * GIGABYTE).isServed(100), false);
  assert.equal(leaderOf(1.3 * GIGABYTE).isServed(100), true);
});

test("the quota of a member that has missed a defragmentation is judged by the earlier size", () => {
  const { catchUps, raft, backend, isServed } = leaderOf(1.2 * GIGABYTE);
  [raft.committedIndex, backend.size] = [1000, 1];
  catchUps.onTick();
  assert.equal(isServed(1000), false);
  assert.equal(isServed(1001), true);
});

test("a million small entries are not sent in place of a small database", () => {
  const { raft, backend, isServed } = leaderOf();
  [raft.committedIndex, backend.size] = [1_000_000, 1];
  assert.equal(isServed(100), false);
  assert.equal(isServed(990_000), true);
});

test("a second snapshot does not rely on the WAL, even if the first is not acknowledged yet", () => {
  const { catchUps } = leaderOf();
  assert.equal(catchUps.onSnapshot(FOLLOWER, 100), true);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 200), true, "the first transfer has failed");
  catchUps.onSnapshotArrived(FOLLOWER);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 300), false);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 400), false);
});
