import assert from "node:assert/strict";
import { test } from "node:test";
import { nextTickMs, startTicker } from "./real-ticker.ts";

test("a late tick does not delay the next, and catch-up after a long stall is bounded", () => {
  assert.equal(nextTickMs(1000, 100, 1000), 1100);
  assert.equal(nextTickMs(1000, 100, 1070), 1100);
  assert.equal(nextTickMs(1000, 100, 1350), 1100);
  assert.equal(nextTickMs(1000, 100, 9000), 8700);
});

test("tickers with the same interval share a timer, which ends with the last of them", (t) => {
  let nowMs = 0;
  t.mock.timers.enable({ apis: ["setTimeout"] });
  t.mock.method(performance, "now", () => nowMs);
  const passUntil = (endMs: number) => {
    while (nowMs < endMs) {
      nowMs += 10;
      t.mock.timers.tick(10);
    }
  };
  const calls: string[] = [];
  const start = (name: string) => startTicker(100, () => calls.push(`${name} ${nowMs}`));
  const first = start("first");
  passUntil(130);
  const second = start("second");
  passUntil(230);
  first.cancel();
  passUntil(330);
  second.cancel();
  const third = start("third");
  second.cancel();
  passUntil(500);
  third.cancel();
  passUntil(700);
  assert.deepEqual(calls, ["first 100", "first 200", "second 200", "second 300", "third 430"]);
});
