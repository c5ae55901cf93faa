import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { ROOT } from "@etcd-ts/harness";
import { withLogCallers } from "../build/plugins.ts";
import { brokenSteps } from "./architecture.ts";
import { violations as dependencyViolations } from "./dependencies.ts";
import { patterns, violations as textViolations } from "./text.ts";

test("the linter rejects clocks, promises, randomness and I/O in the core, and only there", (t) => {
  const lines = [
    "Date.now();",
    "setTimeout(String, 1);",
    "export type Later = Promise<void>;",
    "export const later = async () => 1;",
    "await later();",
    "Math.random();",
    "process.exit(1);",
    'import "node:fs/promises";',
    'export { Worker } from "node:worker_threads";',
    'export { randomBytes } from "node:crypto";',
  ];
  const core = ["base", "mvcc", "proto", "raft", "server", "storage"].map((name) => `${name}/src/a.ts`);
  const others = ["grpc/src/a.ts", "storage/src/real-a.ts", "storage/src/a-worker.ts", "raft/src/a.test.ts"];
  const root = mkdtempSync(join(tmpdir(), "lint-"));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of ["biome.json", "dev/tools/src/check/synchronous.grit"])
    cpSync(join(ROOT, path), join(root, path));
  for (const path of [...core, ...others]) {
    mkdirSync(join(root, "packages", path, ".."), { recursive: true });
    writeFileSync(join(root, "packages", path), lines.join("\n"));
  }
  const args = ["lint", "--reporter=github", "--max-diagnostics=none", "packages"];
  const { stdout } = spawnSync(join(ROOT, "node_modules/.bin/biome"), args, { cwd: root, encoding: "utf8" });
  const found = [...stdout.matchAll(/file=\S*?packages\/(\S+?),line=(\d+)/g)].map(
    ([, path, line]) => `${path}:${line}`,
  );
  assert.deepEqual(new Set(found), new Set(core.flatMap((path) => lines.map((_, i) => `${path}:${i + 1}`))));
});

test("dependencies have no cycle, and the product does not depend on development packages", () => {
  const check = (graph: Record<string, string[]>) => dependencyViolations(new Map(Object.entries(graph)));
  assert.deepEqual(check({ sim: ["server"], server: ["raft"], raft: [] }), []);
  assert.deepEqual(check({ etcd: ["sim"] }), ["etcd may not depend on sim"]);
  assert.deepEqual(check({ raft: ["grpc"] }), ["raft may not depend on grpc"]);
  assert.deepEqual(check({ client: ["a"], a: ["server"] }), ["client may not depend on server"]);
  assert.deepEqual(check({ a: ["b"], b: ["a"] }), ["a depends on itself", "b depends on itself"]);
});

test("the text check rejects machine paths, registries and download URLs", () => {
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

test("the bundler replaces HERE by the file and line of a log call, except in comments", () => {
  const source = (first: string, second: string) =>
    `import { HERE } from "b";\n// log.info(HERE, "no")\n\nlog.info(${first}, "a");\nlog.warn(\n  ${second},\n  "b");\n`;
  assert.equal(
    withLogCallers(source("HERE", "HERE"), "/x/host/run.ts"),
    source('"host/run.ts:4"', '"host/run.ts:6"'),
  );
});
