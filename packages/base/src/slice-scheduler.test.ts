import assert from "node:assert/strict";
import { test } from "node:test";
import { SliceScheduler, TimeSlice } from "./slice-scheduler.ts";

/** Each task takes 2 ms of a budget of 5 ms. */
function setUp() {
  const state = { nowMs: 0, ran: [] as string[], turnsRequested: 0 };
  const slice = new TimeSlice({ nowMs: () => state.nowMs }, 5);
  const run = (task: string) => {
    state.ran.push(task);
    state.nowMs += 2;
  };
  slice.start();
  return { state, scheduler: new SliceScheduler(slice, run, () => state.turnsRequested++) };
}

test("the slice scheduler serves clients round-robin within its budget, and defers the rest", () => {
  const { state, scheduler } = setUp();
  for (const task of ["a1", "a2", "a3", "b1"]) scheduler.addFor(task[0], task);
  scheduler.run();
  assert.deepEqual(state, { nowMs: 6, ran: ["a1", "b1", "a2"], turnsRequested: 1 });
});

test("a task runs even if other work has spent the budget, and once if it was added twice", () => {
  const { state, scheduler } = setUp();
  state.nowMs = 100;
  scheduler.add("a");
  scheduler.add("a");
  scheduler.run();
  assert.deepEqual(state, { nowMs: 102, ran: ["a"], turnsRequested: 0 });
});
