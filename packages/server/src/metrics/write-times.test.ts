import assert from "node:assert/strict";
import { test } from "node:test";
import type { Histogram } from "@etcd-ts/base";
import { FROZEN_CLOCK } from "@etcd-ts/base";
import { WriteTimes } from "./write-times.ts";

const OWN = 1n;

/** `at(12)` sets the clock to 12 ms. */
function measured() {
  let nowMs = 0;
  let atTurnEnd = () => {};
  const times = new WriteTimes({
    ...FROZEN_CLOCK,
    nowMs: () => nowMs,
    afterTurn: (then) => {
      atTurnEnd = then;
    },
  });
  return {
    times,
    endTurn: () => atTurnEnd(),
    at(ms: number): WriteTimes {
      nowMs = ms;
      return times;
    },
  };
}

function milliseconds({ count, sum }: Histogram): string {
  return `${count} x ${count === 0 ? 0 : Math.round((sum / count) * 1000)}`;
}

test("a leader measures each step of a write, and how long each follower takes", () => {
  const { times, at, endTurn } = measured();
  const [fast, slow] = [
    { id: 2n, match: 6 },
    { id: 3n, match: 6 },
  ];
  times.onPositions([{ id: OWN, match: 6 }, fast, slow], OWN);
  at(10).onProposed(8);
  times.onAppended(7);
  at(12).onAppended(8);
  at(15).onDurable(7);
  fast.match = 8;
  at(20).onPositions([{ id: OWN, match: 7 }, fast, slow], OWN);
  times.onCommitted(7, true);
  at(21).onApplied(8);
  at(24);
  endTurn();
  const steps = Object.entries(times.steps).map(([step, histogram]) => `${step} ${milliseconds(histogram)}`);
  assert.deepEqual(steps, [
    "queued 1 x 2",
    "fsync 1 x 5",
    "quorum 1 x 10",
    "applied 1 x 1",
    "answered 1 x 3",
  ]);
  assert.deepEqual(
    times.followers.map((follower) => [milliseconds(follower.durable), follower.lagMs(30)]),
    [
      ["1 x 10", 0],
      ["0 x 0", 20],
    ],
  );
});

test("a follower's lag in time lasts until it has all the entries that it missed", () => {
  const { times, at } = measured();
  const follower = { id: 2n, match: 6 };
  const positions = [follower];
  times.onPositions(positions, OWN);
  at(10).onAppended(7);
  at(500).onAppended(100);
  const lagMs = (nowMs: number, match: number) => {
    follower.match = match;
    at(nowMs).onPositions(positions, OWN);
    return times.followers[0]!.lagMs(nowMs);
  };
  assert.deepEqual([lagMs(1000, 6), lagMs(1010, 50)], [990, 1000]);
  at(1015).onAppended(101);
  assert.deepEqual([lagMs(1020, 100), lagMs(1030, 101)], [520, 0]);
});

test("a follower that is behind at an election has a lag in time, although nothing is written", () => {
  const { times, at } = measured();
  at(10).onAppended(7);
  times.restart();
  at(20).onPositions([{ id: 2n, match: 0 }], OWN);
  assert.equal(times.followers[0]!.lagMs(1020), 1000);
});

test("an append that is lost with its leader is no longer timed", () => {
  const { times, at } = measured();
  times.onAppended(7);
  times.restart();
  at(100).onAppended(7);
  at(103).onDurable(7);
  assert.equal(milliseconds(times.steps.fsync), "1 x 3");
});
