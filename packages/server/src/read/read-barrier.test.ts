import assert from "node:assert/strict";
import { test } from "node:test";
import { BarrierRead } from "./read.ts";
import { ReadBarrier } from "./read-barrier.ts";

test("canceled reads are released at every stage, and unconfirmed ones still time out", (t) => {
  const barrier = new ReadBarrier(() => 1);
  const close = t.mock.fn();
  const live = {
    linearizable: true,
    arrivedAtMs: 5,
    gone: false,
    run: () => "done" as const,
    fail() {},
    close,
  };
  const canceled = { ...live, gone: true };
  for (const stage of ["confirmed", "in a round", "queued"]) {
    barrier.add(canceled);
    barrier.add(live);
    barrier.beginRound(5);
    if (stage === "confirmed") barrier.onReadState(1, 9);
  }
  barrier.releaseCanceled();
  assert.equal(close.mock.callCount(), 3);
  assert.deepEqual(barrier.takeReady(9), [live]);
  assert.deepEqual(barrier.takeOverdue(5), []);
  const overdue = barrier.takeOverdue(6);
  assert.deepEqual(
    overdue.map((read) => read === live),
    [false, true, false, true],
  );
  assert.ok(!overdue.includes(canceled));
});

test("the barrier does not retain the continuation of a call that has ended", () => {
  const barrier = new ReadBarrier(() => 1);
  const call = { finished: false };
  const read = new BarrierRead(() => {}, call);
  barrier.add(read);
  call.finished = true;
  barrier.releaseCanceled();
  assert.ok(!barrier.takeOverdue(Number.POSITIVE_INFINITY).includes(read));
});
