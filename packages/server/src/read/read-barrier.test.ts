import assert from "node:assert/strict";
import { test } from "node:test";
import { READS_RELEASED } from "../limits.ts";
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

test("very many confirmed reads are released in portions, in order", () => {
  const barrier = new ReadBarrier(() => 1);
  const reads = Array.from({ length: 5000 }, () => new BarrierRead(() => {}));
  for (const read of reads) barrier.add(read);
  barrier.beginRound(0);
  barrier.onReadState(1, 9);
  assert.equal(barrier.hasReady(8), false);
  const portions = [];
  while (barrier.hasReady(9)) portions.push(barrier.takeReady(9));
  assert.equal(portions[0]!.length, READS_RELEASED.value);
  assert.ok(portions.flat().length === reads.length && portions.flat().every((it, i) => it === reads[i]));
});
