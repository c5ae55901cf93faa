import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { limitGarbageOfThreads } from "./real-garbage.ts";

/** Whether an unreachable object is gone after a new thread has noted each of these amounts. */
async function collectedAfter(amounts: number[]): Promise<boolean[]> {
  const worker = new Worker(new URL("./testing/garbage-probe.ts", import.meta.url), { workerData: amounts });
  return (await once(worker, "message"))[0];
}

test("a thread collects garbage each time it reaches its limit, and never without one", async () => {
  assert.deepEqual(await collectedAfter([1e9]), [false]);
  limitGarbageOfThreads(1000);
  assert.deepEqual(await collectedAfter([600, 600, 600, 400]), [false, true, false, true]);
});
