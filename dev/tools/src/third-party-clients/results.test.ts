import assert from "node:assert/strict";
import { test } from "node:test";
import { compareResults, outcomesIn, withRows } from "./results.ts";

const LINE = /^--- (PASS|FAIL|SKIP): (?<name>\w+)/gm;
const SUITE = { name: "x", language: "Go", version: "1" };

test("a client test fails if one of its cases fails, and skipped tests are omitted", () => {
  const outcomes = outcomesIn("--- PASS: A\n--- FAIL: A\n--- PASS: A\n--- SKIP: B\n--- PASS: C\n", LINE);
  assert.deepEqual(Object.fromEntries(outcomes), { A: "failed", C: "passed" });
});

test("a client test that a run did not report counts as failed in that run", () => {
  const theirs = outcomesIn("--- PASS: A\n--- PASS: B\n--- FAIL: C\n", LINE);
  const row = compareResults(SUITE, [], theirs, outcomesIn("--- PASS: A\n--- PASS: C\n", LINE));
  assert.deepEqual([row.tests, row.theirs, row.ours, row.onlyTheirs, row.onlyOurs], [3, 2, 2, ["B"], ["C"]]);
});

test("the results document is updated in place with the rows of the suites that ran", () => {
  const rowOf = (name: string, missing: string[] = []) =>
    compareResults({ ...SUITE, name }, missing, new Map(), new Map());
  const before = "| client |\n| --- |\n| `x` | old |\n| `y` | old |\n";
  const after = withRows(before, [rowOf("x"), rowOf("y", ["cargo"]), rowOf("z")]);
  const row = (name: string) => `| \`${name}\` | Go | 1 | 0 | 0 | 0 |  |\n`;
  assert.equal(after, `| client |\n| --- |\n${row("x")}| \`y\` | old |\n${row("z")}`);
});
