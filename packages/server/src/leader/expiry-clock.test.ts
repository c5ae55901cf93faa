import assert from "node:assert/strict";
import { test } from "node:test";
import { ExpiryClock } from "./expiry-clock.ts";

/** A clock whose leader has been certain for a while, at 5,000 ms. */
function fixture() {
  const leadership = { isCertain: true, stallMs: 300 };
  const context = { nowMs: 0, electionMs: 1000, leadership };
  const clock = new ExpiryClock(context);
  const turnAt = (nowMs: number, isCertain = true) => {
    context.nowMs = nowMs;
    leadership.isCertain = isCertain;
    clock.onTurn();
    return clock.timeMs;
  };
  const runUntil = (endMs: number) => {
    while (context.nowMs < endMs) turnAt(context.nowMs + 100);
    return clock.timeMs;
  };
  assert.equal(runUntil(5000), 5000);
  return { turnAt, runUntil };
}

test("the expiry clock stops from a leader's last certain turn until the end of the grace period", () => {
  const { turnAt, runUntil } = fixture();
  assert.deepEqual([turnAt(5100, false), runUntil(6100), runUntil(6200)], [5000, 5000, 6200]);
});

test("a stall stops the expiry clock although the leader stays certain", () => {
  const { turnAt, runUntil } = fixture();
  assert.deepEqual([turnAt(8000), runUntil(8900), runUntil(9000)], [5000, 5000, 9000]);
});

test("only the latest interruption stops the expiry clock", () => {
  const { turnAt } = fixture();
  assert.deepEqual([turnAt(6000, false), turnAt(6100), turnAt(7000)], [5000, 5000, 6100]);
});
