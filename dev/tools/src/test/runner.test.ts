import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { inspect } from "node:util";
import { chooseFiles, type RunOptions } from "./runner.ts";

test("a failure is counted once and shown with the output of its file", () => {
  const output = run(`describe("suite", () => {
    test("good", () => {});
    test("bad", () => { console.log("a trace"); throw new Error("broken"); });
  });`);
  assert.match(output, /FAILED bad\n.*broken.*a trace.*^1 passed, 1 failed$/ms);
});

test("skipped suites are counted and named, and an unexpected skip fails", () => {
  const source = `describe("suite", { skip: "no traces" }, () => test("inner", () => {}));
    test("single", { skip: "no Go" }, () => {});`;
  assert.match(
    run(source),
    /^skipped: suite .*no traces\nskipped: single .*\n0 passed, 0 failed, 2 skipped$/m,
  );
  assert.match(
    run(source, { allowedSkips: /no Go/ }),
    /unexpected skip: suite .*^0 passed, 1 failed, 1 skipped$/ms,
  );
});

test("words choose files, and a word that is in no path is a mistake", () => {
  const paths = ["storage/wal.test.js", "storage/snap.test.js", "raft/log.test.js"];
  assert.deepEqual(chooseFiles(paths, []), paths);
  assert.deepEqual(chooseFiles(paths, ["wal", "raft"]), [paths[0], paths[2]]);
  assert.equal(chooseFiles(paths, ["wal", "rfat"]), undefined);
});

test("a file that hangs is killed and fails", () => {
  const source = 'test("hangs", () => new Promise(() => setInterval(() => {}, 1e9)));';
  assert.match(run(source, { idleTimeoutMs: 500 }), /^TIMEOUT .*^0 passed, 1 failed$/ms);
});

/**
 * The runner does not work inside a test, so it gets a new process. Its script must be a file:
 * Node passes its own flags on to the tests, including `-e`.
 */
function run(source: string, options: Partial<RunOptions> = {}): string {
  const directory = mkdtempSync(join(tmpdir(), "runner-"));
  const [file, script] = [join(directory, "a.test.mjs"), join(directory, "run.mjs")];
  try {
    writeFileSync(file, `import { describe, test } from "node:test"; ${source}`);
    writeFileSync(
      script,
      `import { runFiles } from "${new URL("./runner.ts", import.meta.url)}";
      await runFiles(${inspect([file])}, ${inspect({ jobs: 1, idleTimeoutMs: 600_000, ...options })});`,
    );
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    return spawnSync(process.execPath, [...process.execArgv, script], { env, encoding: "utf8" }).stdout;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
