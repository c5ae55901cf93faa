import assert from "node:assert/strict";
import { test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { runSimulation, type SimulationOptions } from "./run-simulation.ts";

const OPTIONS: Omit<SimulationOptions, "seed"> = IS_LONG
  ? { crashes: 5, clients: 5 }
  : { crashes: 2, clients: 3 };
const SEEDS = IS_LONG ? 5 : 2;
/** A run with fewer responses proves nothing. */
const RESPONSES_MIN = 100 * OPTIONS.crashes;

function repeatingLine(seed: number): string {
  return `npm run sim -- crashes --seed ${seed} --crashes ${OPTIONS.crashes} --clients ${OPTIONS.clients}`;
}

test("a member that crashes at any moment loses no acknowledged write", () => {
  let startsFromCheckpoint = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const result = runSimulation({ ...OPTIONS, seed });
    assert.deepEqual(result.faults, [], repeatingLine(seed));
    assert.ok(result.acknowledged > RESPONSES_MIN && result.records > RESPONSES_MIN, "the run did something");
    startsFromCheckpoint += result.startsFromCheckpoint;
  }
  assert.ok(startsFromCheckpoint >= (IS_LONG ? 4 : 1), "checkpoints were of use");
});

test("a simulation is deterministic for a seed", () => {
  const options = { seed: 77, crashes: 1, clients: 3 };
  assert.deepEqual(runSimulation(options), runSimulation(options));
});
