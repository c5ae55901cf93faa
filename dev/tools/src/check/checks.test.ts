import assert from "node:assert/strict";
import { test } from "node:test";
import { withLogCallers } from "../build/plugins.ts";
import { brokenSteps, upwardImports } from "./architecture.ts";
import { violations as coreViolations, isCore } from "./core.ts";
import { violations as dependencyViolations } from "./dependencies.ts";
import { violations as referenceViolations, sectionsOf } from "./references.ts";
import { blankCommentsAndStrings, importsOf } from "./source-text.ts";
import { patterns, violations as textViolations } from "./text.ts";

const core = (text: string) => coreViolations({ path: "packages/raft/src/a.ts", text });

test("the import scanner finds every form of import, and ignores comments and strings", () => {
  const text = [
    'import { a } from "./a.ts";',
    'import type { b }\n  from "b";',
    'export * from "c";',
    'import "d";',
    'const e = await import("e");',
    '// import { x } from "x";',
    'const names = ["from", "y", "import"];',
  ].join("\n");
  assert.deepEqual(importsOf(text), [
    { specifier: "./a.ts", line: 1 },
    { specifier: "b", line: 3 },
    { specifier: "c", line: 4 },
    { specifier: "d", line: 5 },
    { specifier: "e", line: 6 },
  ]);
});

test("blanking comments and strings keeps positions and the code inside templates", () => {
  const inTemplate = ["$", "{Date}"].join("");
  const text = `a("Date", \`x ${inTemplate} y\`, /Date/); // Date\n/* Date\n */ b`;
  const blanked = blankCommentsAndStrings(text);
  assert.equal(blanked.length, text.length);
  assert.equal(blanked.split("\n").length, 3);
  assert.deepEqual(
    [...blanked.matchAll(/Date/g)].map((match) => match.index),
    [text.indexOf(inTemplate) + 2],
  );
});

test("the core may not use clocks, timers or I/O", () => {
  for (const [line, what] of [
    ["const t = Date.now();", "Date"],
    ["setTimeout(f, 1);", "setTimeout("],
    ["queueMicrotask(f);", "queueMicrotask("],
    ["function f(): Promise<void> {}", "Promise"],
    ["const f = async () => 1;", "async"],
    ["await f();", "await"],
    ["const r = Math.random();", "Math.random"],
    ["process.exit(1);", "process"],
    ['import { readSync } from "node:fs";', "node:fs"],
    ['import { Worker } from "node:worker_threads";', "node:worker_threads"],
  ]) {
    assert.deepEqual(core(line!), [`packages/raft/src/a.ts:1: ${what} below the edge`]);
  }
});

test("the determinism check ignores comments, strings and property names", () => {
  assert.deepEqual(
    core(
      '// await the Date\nconst s = "setTimeout(1)"; this.process(x); o.Date; const asyncStorage = 1; { async: true }',
    ),
    [],
  );
  assert.deepEqual(core('import { createHash } from "node:crypto";'), []);
});

test("the determinism check exempts edge files, tests and edge packages", () => {
  assert.ok(isCore("packages/storage/src/wal/wal.ts"));
  for (const path of ["wal/wal-thread.ts", "wal/wal-worker.ts", "disk/real-disk.ts", "wal/wal.test.ts"]) {
    assert.ok(!isCore(`packages/storage/src/${path}`), path);
  }
  assert.ok(!isCore("packages/grpc/src/server/server.ts"));
});

test("dependencies have no cycle, and the product does not depend on development packages", () => {
  const check = (graph: Record<string, string[]>) => dependencyViolations(new Map(Object.entries(graph)));
  assert.deepEqual(check({ sim: ["server"], server: ["raft"], raft: [] }), []);
  assert.deepEqual(check({ etcd: ["sim"] }), ["etcd may not depend on sim"]);
  assert.deepEqual(check({ raft: ["grpc"] }), ["raft may not depend on grpc"]);
  assert.deepEqual(check({ client: ["a"], a: ["server"] }), ["client may not depend on server"]);
  assert.deepEqual(check({ a: ["b"], b: ["a"] }), ["a depends on itself", "b depends on itself"]);
});

test("the text check rejects machine paths, registries, download URLs and wide comments", () => {
  const rules = patterns("/srv/build/checkout");
  const found = (text: string, path = "README.md") =>
    textViolations(path, text, rules).map((line) => line.replace(/^[^:]+:(\d+:)? /, ""));
  assert.deepEqual(found("see https://example.com/docs"), []);
  assert.deepEqual(found("cd /srv/build/checkout/packages"), ["the place of this checkout"]);
  assert.deepEqual(found(["..", "shared", "spec"].join("/")), ["a directory outside of the checkout"]);
  assert.deepEqual(found(["", "home", "somebody", "x"].join("/")), ["a home directory"]);
  assert.deepEqual(found(["https://registry", "example", "org/x"].join(".")), ["a package registry"]);
  assert.deepEqual(found(`"resolved": ${'"https'}://example.com/a.tgz"`, "package-lock.json"), [
    "download addresses",
  ]);
  const comment = ` * ${"x".repeat(97)}`;
  assert.deepEqual(found(comment, "a.ts"), []);
  assert.deepEqual(found(`${comment}x`, "a.ts"), ["a comment of more than 100 columns"]);
});

test("a broken reference in an ARCHITECTURE.md walk is reported", () => {
  const text = "1. `packages/a/src/a.ts:Thing` 2. `packages/a/src/a.ts:lost` 3. `packages/b/src/gone.ts:x`";
  const read = (path: string) =>
    path === "packages/a/src/a.ts" ? "export class Thing {\n  found(): void {}\n}" : undefined;
  assert.deepEqual(brokenSteps(text, read), [
    "packages/a/src/a.ts: defines no lost",
    "packages/b/src/gone.ts: no such file",
  ]);
});

test("a directory of the server imports only from those below it", () => {
  const table =
    "The directories of `server`:\n\n| directory | contents |\n|---|---|\n| `rpc` | a |\n| `node`, `log` | b |\n\nEnd";
  const found = (directory: string, other: string) =>
    upwardImports(table, [
      { path: `packages/server/src/${directory}/a.ts`, text: `import { b } from "../${other}/b.ts";` },
    ]);
  assert.deepEqual(found("rpc", "node"), []);
  assert.deepEqual(found("node", "rpc"), ["packages/server/src/node/a.ts: rpc is not below node"]);
  assert.deepEqual(found("node", "log"), ["packages/server/src/node/a.ts: log is not below node"]);
  assert.deepEqual(found("new", "log"), ["the table of directories lacks new"]);
});

test("a reference to a specification must name an existing page and section", () => {
  const sections = new Map([["disk-formats.md", sectionsOf("# Title\n## 2. Log\n### 2.4 Frames\n")]]);
  const found = (text: string) => referenceViolations("a.ts", text, sections);
  const page = (name: string) => `\`${name}.md\``;
  assert.deepEqual(found(`// ${page("disk-formats")} 2, 2.4\n// and ${page("disk-formats")}\n * 2.4`), []);
  assert.deepEqual(found(`(${page("disk-formats")} 2.4, 2.5)`), [
    `a.ts: ${page("disk-formats")} 2.4, 2.5: the page has no section 2.5`,
  ]);
  assert.match(found(`${page("gone")} 1`)[0]!, /docs\/internals\/spec has no such page/);
});

test("the bundler replaces HERE by the file and line of a log call, except in comments", () => {
  const source = (first: string, second: string) =>
    `import { HERE } from "b";\n// log.info(HERE, "no")\n\nlog.info(${first}, "a");\nlog.warn(\n  ${second},\n  "b");\n`;
  assert.equal(
    withLogCallers(source("HERE", "HERE"), "/x/host/run.ts"),
    source('"host/run.ts:4"', '"host/run.ts:6"'),
  );
});
