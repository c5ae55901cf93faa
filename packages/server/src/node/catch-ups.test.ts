import assert from "node:assert/strict";
import { test } from "node:test";
import { SILENT_LOGGER } from "@etcd-ts/base";
import { MemberLogger } from "../log/member-logger.ts";
import { type CatchUpContext, CatchUps } from "./catch-ups.ts";

const FOLLOWER = 2n;
const GIGABYTE = 2 ** 30;

function leaderOf(quotaBytes = 8 * GIGABYTE) {
  const follower = { id: FOLLOWER, peerUrls: [], isLearner: false, name: "", clientUrls: [] as string[] };
  const raft = {
    committedIndex: 10,
    compacted: { index: 5000, term: 2 },
    progressOf: () => ({ match: 0 }),
  };
  const context = {
    id: 1n,
    nowMs: 0,
    effects: { catchUpReads: [] },
    memberLogger: new MemberLogger(SILENT_LOGGER, 1n, 1n),
    backend: { size: GIGABYTE },
    membership: { list: () => [follower] },
    reachable: { has: () => true },
    raft,
  };
  const catchUps = new CatchUps(context as unknown as CatchUpContext, "retain", quotaBytes);
  return { catchUps, follower, raft };
}

test("the WAL serves a member only from its first publication on, or after a snapshot", () => {
  const { catchUps, follower, raft } = leaderOf();
  raft.committedIndex = 1000;
  catchUps.onTick();
  follower.clientUrls.push("http://follower");
  raft.committedIndex = 10_000;
  catchUps.onTick();
  assert.equal(catchUps.after(FOLLOWER, 999, Infinity), "unavailable");
  catchUps.onSnapshot(FOLLOWER, 900);
  assert.equal(catchUps.after(FOLLOWER, 900, Infinity), "unavailable");
  catchUps.onSnapshotArrived(FOLLOWER);
  assert.equal(catchUps.after(FOLLOWER, 901, Infinity), "reading");
});

test("the WAL serves no member if two segments might not fit into the quota", () => {
  assert.equal(leaderOf(1.2 * GIGABYTE).catchUps.after(FOLLOWER, 100, Infinity), "unavailable");
  assert.equal(leaderOf(1.3 * GIGABYTE).catchUps.after(FOLLOWER, 100, Infinity), "reading");
});

test("a second snapshot does not rely on the WAL, even if the first is not acknowledged yet", () => {
  const { catchUps } = leaderOf();
  assert.equal(catchUps.onSnapshot(FOLLOWER, 100), true);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 200), true, "the first transfer has failed");
  catchUps.onSnapshotArrived(FOLLOWER);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 300), false);
  assert.equal(catchUps.onSnapshot(FOLLOWER, 400), false);
});
