import assert from "node:assert/strict";
import { test } from "node:test";
import { pacerOf } from "./warm-values.ts";

test("warming the value cache yields to requests, for five seconds at most", () => {
  const reader = { fetches: 0 };
  const nextPauseMs = pacerOf(reader);
  const quietMs = nextPauseMs();
  let yieldedMs = 0;
  for (let slice = 0; slice < 10_000; slice++) {
    reader.fetches++;
    const pauseMs = nextPauseMs();
    if (pauseMs > quietMs) yieldedMs += pauseMs;
    assert.equal(nextPauseMs(), quietMs, "no request read since the last slice");
  }
  assert.ok(yieldedMs > 4900 && yieldedMs <= 5000, `${yieldedMs} ms`);
});
