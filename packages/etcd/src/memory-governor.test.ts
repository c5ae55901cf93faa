import assert from "node:assert/strict";
import { test } from "node:test";
import { CHECK_INTERVAL_MS, MemoryGovernor } from "./memory-governor.ts";

const MB = 1024 * 1024;

/** A process with 50 MB of live data, which has been idle since its start. */
function processWith(limitMb: number, cpuShare = 1) {
  const state = { nowMs: 0, busyMs: 0, garbageMb: 0, freeMb: 0, collections: 0, new: 2, old: 12 };
  const residentMb = () => 50 + state.garbageMb + state.freeMb;
  const governor = new MemoryGovernor(limitMb * MB, {
    nowMs: () => state.nowMs,
    busyMs: () => state.busyMs,
    cpuMs: () => state.busyMs * cpuShare,
    heapBytes: (generation) => state[generation] * MB,
    bufferBytes: () => residentMb() * MB,
    residentBytes: () => residentMb() * MB,
    setAllocatorSlack() {},
    collect() {
      state.collections++;
      state.freeMb += state.garbageMb;
      state.garbageMb = 0;
    },
    trim() {
      state.freeMb = 0;
    },
  });
  /** Full load makes 100 MB of garbage per second. */
  const run = (seconds: number, utilization: number) => {
    for (const endMs = state.nowMs + seconds * 1000; state.nowMs < endMs; ) {
      governor.check();
      state.nowMs += CHECK_INTERVAL_MS;
      state.busyMs += CHECK_INTERVAL_MS * utilization;
      state.garbageMb += (CHECK_INTERVAL_MS * utilization) / 10;
    }
  };
  run(20, 0);
  state.collections = 0;
  return { state, governor, run, residentMb };
}

test("memory is returned after a burst, once, and not during it", () => {
  const { state, run, residentMb } = processWith(8192);
  run(20, 1);
  assert.equal(state.collections, 0);
  run(600, 0);
  assert.deepEqual([state.collections, residentMb()], [1, 50]);
});

test("a heap whose collection could cause an election is left to V8", () => {
  const { state, run } = processWith(8192);
  state.old = 500;
  run(20, 1);
  run(60, 0);
  assert.equal(state.collections, 0);
});

test("a member that is starved of CPU is not paused", () => {
  const { state, run } = processWith(8192, 0.1);
  run(60, 0.5);
  assert.equal(state.collections, 0);
});

test("the young generation grows only while it fills quickly, and while it is small for the limit", () => {
  const mayGrow = (limitMb: number, sizeMb: number, fillMs: number, utilization = 0) => {
    const { state, governor, run } = processWith(limitMb);
    run(4, utilization);
    governor.mayGrowAfter(1);
    Object.assign(state, { new: sizeMb, nowMs: state.nowMs + fillMs });
    return governor.mayGrowAfter(1);
  };
  assert.equal(mayGrow(8192, 32, 50), true);
  assert.equal(mayGrow(8192, 2, 1000), false);
  assert.equal(mayGrow(8192, 2, 1000, 1), false);
  assert.equal(mayGrow(512, 32, 50), false);
});

test("the old generation gets more space only under load, while it is small and memory is ample", () => {
  const percent = (limitMb: number, sizeMb: number, utilization: number) => {
    const { state, governor, run } = processWith(limitMb);
    state.old = sizeMb;
    run(4, utilization);
    return governor.oldGrowthPercent;
  };
  assert.equal(percent(8192, 12, 1), 400);
  assert.deepEqual([percent(8192, 12, 0), percent(8192, 100, 1), percent(1024, 12, 1)], [0, 0, 0]);
});

test("full collections follow the growth of buffers only in a large process with memory to spare", () => {
  const hasManyBuffers = (limitMb: number, buffersMb: number) => {
    const { state, governor } = processWith(limitMb);
    state.garbageMb = buffersMb;
    return governor.hasManyBuffers;
  };
  assert.deepEqual(
    [hasManyBuffers(16_000, 1000), hasManyBuffers(16_000, 300), hasManyBuffers(2000, 1000)],
    [true, false, false],
  );
});
