import assert from "node:assert/strict";
import { test } from "node:test";
import { StepRunner } from "./real-step-runner.ts";

const LITTLE = 100;
const MUCH = 10_000;

test("a turn over its time budget defers large work first, and small work later", () => {
  let nowMs = 0;
  const turns = new StepRunner({ clock: { nowMs: () => nowMs } });
  const work = (ms: number) =>
    turns.time(() => {
      nowMs += ms;
    });
  const waits = () => [turns.mustWait(LITTLE), turns.mustWait(MUCH)];
  assert.deepEqual(waits(), [false, false]);
  work(6);
  assert.deepEqual(waits(), [false, true]);
  work(15);
  assert.deepEqual(waits(), [true, true]);
});
