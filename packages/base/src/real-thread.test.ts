import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { isMainThread, parentPort } from "node:worker_threads";
import { isWritable } from "./real-system-calls.ts";
import { startThread } from "./real-thread.ts";
import { standalone } from "./testing/standalone.ts";

const EXIT_CODE = 3;
const THREADS = 4;

if (!isMainThread) {
  parentPort!.postMessage("started");
  for (;;) isWritable(2);
} else if (process.argv[2] === "exit") {
  let started = 0;
  for (let i = 0; i < THREADS; i++)
    startThread(new URL(import.meta.url), {}).on("message", () => {
      if (++started === Number(process.argv[3])) process.exit(EXIT_CODE);
    });
  // The log is flushed like this.
  process.on("exit", () => isWritable(2));
} else {
  test("a process keeps its exit code while its threads load or call native code", async () => {
    const program = await standalone(import.meta.url);
    for (let round = 0; round < 3 * THREADS; round++) {
      const words = [program, "exit", String(1 + (round % THREADS))];
      const { status, stderr } = spawnSync(process.execPath, words, { encoding: "utf8" });
      assert.deepEqual({ status, stderr }, { status: EXIT_CODE, stderr: "" });
    }
  });
}
