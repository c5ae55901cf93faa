import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { limitExitTime } from "./exit-deadline.ts";

const EXIT_CODE = 7;

if (process.argv[2] === "hang") {
  limitExitTime(20);
  process.on("exit", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
  process.exit(EXIT_CODE);
}

test("a process whose exit hangs still ends with its exit code", {
  skip: process.platform !== "linux",
}, () => {
  const words = [...process.execArgv, fileURLToPath(import.meta.url), "hang"];
  const { status } = spawnSync(process.execPath, words, { timeout: 60_000, killSignal: "SIGKILL" });
  assert.equal(status, EXIT_CODE);
});
