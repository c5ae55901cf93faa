import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { Worker } from "node:worker_threads";
import { limitGarbageOfThreads } from "./real-garbage.ts";

/** Whether an unreachable object is gone after a new thread has noted each of these amounts. */
async function collectedAfter(amounts: number[]): Promise<boolean[]> {
  const code = `
    const { parentPort, workerData: { url, amounts } } = require("node:worker_threads");
    import(url).then(async ({ noteGarbage }) => {
      const collected = [];
      for (const bytes of amounts) {
        const object = new WeakRef({});
        await new Promise(setImmediate);
        noteGarbage(bytes);
        collected.push(object.deref() === undefined);
      }
      parentPort.postMessage(collected);
    });`;
  const workerData = { url: new URL("./real-garbage.ts", import.meta.url).href, amounts };
  return (await once(new Worker(code, { eval: true, workerData }), "message"))[0];
}

test("a thread collects its garbage only if it has a limit, whenever that is reached", async () => {
  assert.deepEqual(await collectedAfter([1e9]), [false]);
  limitGarbageOfThreads(1000);
  assert.deepEqual(await collectedAfter([600, 600, 600, 400]), [false, true, false, true]);
});
