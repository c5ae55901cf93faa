import assert from "node:assert/strict";
import { test } from "node:test";
import { ExpiryClock } from "./expiry-clock.ts";

/** A clock whose leader has been certain for a while, at 5,000 ms. */
function fixture() {
  const leadership = { isCertain: true };
  const context = { nowMs: 0, arrivalMs: 5000, electionMs: 1000, requestTimeoutMs: 7000, leadership };
  const clock = new ExpiryClock(context);
  const timeAt = (nowMs: number, isCertain = true) => {
    context.nowMs = nowMs;
    context.arrivalMs = nowMs;
    leadership.isCertain = isCertain;
    clock.onTurn();
    return clock.timeMs;
  };
  timeAt(0);
  assert.equal(timeAt(5000), 5000);
  return { clock, timeAt };
}

test("the expiry clock stops from a leader's last certain turn until the end of the grace period", () => {
  const { timeAt } = fixture();
  assert.deepEqual([timeAt(8000, false), timeAt(8100), timeAt(9099), timeAt(9100)], [5000, 5000, 5000, 9100]);
});

test("only the latest period of uncertainty stops the expiry clock", () => {
  const { timeAt } = fixture();
  assert.deepEqual([timeAt(6000, false), timeAt(6100), timeAt(7000, false)], [5000, 5000, 6100]);
});

test("the expiry clock waits for the oldest pending renewal, until that ends or times out", () => {
  const { clock, timeAt } = fixture();
  const first = clock.delay();
  assert.equal(timeAt(6000), 5000);
  clock.delay();
  first.end();
  assert.deepEqual([timeAt(12_999), timeAt(13_000)], [6000, 13_000]);
});
