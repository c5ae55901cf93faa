import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { IS_LONG } from "@etcd-ts/base/testing";
import { reproducingLine } from "./report.ts";
import { type ClusterRunOptions, runCluster } from "./run-cluster.ts";

const SHORT: Omit<ClusterRunOptions, "seed"> = { safetyMs: 3000, plan: { members: 3 } };
const SEEDS = IS_LONG ? 12 : 1;

test("a cluster is safe under random faults, and available again after they end", async (t) => {
  let acknowledged = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    await t.test(`seed ${seed}`, () => {
      const result = runCluster({ seed, ...(IS_LONG ? {} : SHORT) });
      assert.deepEqual(result.faults, [], `${reproducingLine(seed)}: ${result.plan}`);
      acknowledged += result.acknowledged;
    });
    // Lets the result reach the runner, which kills a file that reports nothing for too long.
    await setImmediate();
  }
  assert.ok(acknowledged > 100 * Math.max(1, SEEDS - 1), "the runs did something");
});

test("a cluster simulation is deterministic for a seed", () => {
  const options = { ...SHORT, seed: 77, safetyMs: 1000 };
  assert.deepEqual(runCluster(options), runCluster(options));
});
