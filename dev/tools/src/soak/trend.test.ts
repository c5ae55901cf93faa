import assert from "node:assert/strict";
import { test } from "node:test";
import { median } from "../bench/statistics.ts";
import { peak, trendOf } from "./trend.ts";

/** A warm-up, and then a sawtooth that rises by `leak` with each sample. */
function series(count: number, leak: number) {
  return Array.from({ length: count }, (_, i) => Math.min(10 * i, 300) + 20 * (i % 7) + leak * i);
}

test("a sawtooth after a warm-up is flat, and a planted leak below its teeth is not", () => {
  for (const summarize of [median, peak]) {
    assert.equal(trendOf(series(400, 0), 5, summarize).verdict, "flat");
    assert.equal(trendOf(series(400, 0.3), 5, summarize).verdict, "grows");
  }
});

test("too few samples show no trend", () => {
  assert.equal(trendOf(series(40, 0), 5, median).verdict, "unknown");
});
