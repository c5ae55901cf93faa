import assert from "node:assert/strict";
import { test } from "node:test";
import { FROZEN_CLOCK } from "@etcd-ts/base";
import type { KeyValueStore } from "@etcd-ts/mvcc";
import { ServerMetrics } from "../metrics/server-metrics.ts";
import { Compactions, DEFAULT_COMPACTION_PACE } from "./compactions.ts";
import type { Persistence } from "./persistence.ts";

/** The pause after a slice that takes 4 ms, in a compaction of 1,000 revisions. */
function pauseMs(compactionsScheduled: number, areWritesWaiting: boolean, written = 0): number {
  let nowMs = 0;
  const run = () => {
    nowMs += 4;
    return "more";
  };
  const store = {
    compaction: { run },
    compactionsScheduled,
    compactionsFinished: 0,
    compactRevision: 1000,
    currentRevision: 3000,
  };
  const metrics = new ServerMetrics({ ...FROZEN_CLOCK, nowMs: () => nowMs });
  const compactions = new Compactions(
    store as unknown as KeyValueStore,
    {} as Persistence,
    metrics,
    DEFAULT_COMPACTION_PACE,
    () => {},
  );
  store.compactRevision = 2000;
  compactions.onScheduled();
  store.currentRevision += written;
  compactions.run(0, areWritesWaiting);
  return compactions.nextWakeMs();
}

test("a removal yields to waiting writes, unless the next compaction is already due", () => {
  assert.deepEqual([pauseMs(1, false), pauseMs(1, true), pauseMs(2, true)], [10, 40, 10]);
});

test("a removal stops yielding once half as many revisions are written as it covers", () => {
  assert.deepEqual([pauseMs(1, true, 499), pauseMs(1, true, 500)], [40, 10]);
});
