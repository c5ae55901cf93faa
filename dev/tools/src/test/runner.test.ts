import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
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

const PRINTS_PID = 'test("pid", () => { throw new Error("pid " + process.pid); });';

test("the files of a package share a process, unless they have hooks or change the process", () => {
  const output = run([
    PRINTS_PID,
    PRINTS_PID,
    `process.chdir("/"); ${PRINTS_PID}`,
    `\nbeforeEach(() => {}); ${PRINTS_PID}`,
  ]);
  const pids = [...output.matchAll(/(\d)\.test\.js\n.*pid (\d+)/g)];
  assert.deepEqual(
    pids.map((match) => match[1]),
    ["0", "1", "2", "3"],
  );
  assert.equal(pids[0]![2], pids[1]![2]);
  assert.equal(new Set(pids.map((match) => match[2])).size, 3);
});

test("a failure in a shared process names its file and its line in the source", () => {
  const output = run(
    ['test("good", () => {});', '\ninterface A {\n}\ntest("bad", () => {\nthrow new Error();\n});'],
    {},
    "ts",
  );
  assert.match(output, /FAILED bad\n {2}in \S+1\.test\.ts\n.*1\.test\.ts:5:.*^1 passed, 1 failed$/ms);
});

for (const [fault, source] of Object.entries({
  exits: 'import { exit } from "node:process"; test("exits", () => exit(0));',
  "does not load": 'throw new Error("broken");',
})) {
  test(`a file that ${fault} fails the run, and the other files of its process still run`, () => {
    const output = run([source, 'test("good", () => {});']);
    assert.match(output, /did not end normally.*0\.test\.js.*^1 passed, [12] failed$/ms);
  });
}

test("a name pattern selects tests, and the run fails if it selects none", () => {
  const sources = [
    'test("one", () => {}); test("two", () => { throw 1; });',
    'describe("s", () => test("one more", () => {}));',
  ];
  assert.match(run(sources, { namePattern: /one/ }), /^2 passed, 0 failed\nresult: true$/m);
  assert.match(run(sources[0]!, { namePattern: /one/ }), /^1 passed, 0 failed\nresult: true$/m);
  assert.match(run(sources, { namePattern: /three/ }), /^no test that ran matches .three.\nresult: false$/m);
});

/**
 * Runs the sources as the test files of one package. The runner does not work inside a test, so it
 * gets a new process. Its script must be a file: Node passes its own flags on to the tests,
 * including `-e`.
 */
function run(sources: string | string[], options: Partial<RunOptions> = {}, extension = "js"): string {
  const root = mkdtempSync(join(tmpdir(), "runner-"));
  const [directory, script] = [join(root, "packages", "a", "src"), join(root, "run.mjs")];
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(root, "package.json"), '{ "type": "module" }');
    const files = [sources].flat().map((source, i) => {
      const file = join(directory, `${i}.test.${extension}`);
      writeFileSync(file, `import { beforeEach, describe, test } from "node:test"; ${source}`);
      return file;
    });
    writeFileSync(
      script,
      `import { runFiles } from "${new URL("./runner.ts", import.meta.url)}";
      // The TypeScript loader takes most of the time of a start.
      if (${extension === "js"}) process.execArgv = [];
      const options = ${inspect({ jobs: 1, idleTimeoutMs: 600_000, ...options })};
      console.log("result: " + await runFiles(${inspect(files)}, options));`,
    );
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const flags = process.execArgv.filter((flag) => !flag.startsWith("--test-name-pattern"));
    return spawnSync(process.execPath, [...flags, script], { env, encoding: "utf8" }).stdout;
  } finally {
    rmSync(root, { recursive: true });
  }
}
