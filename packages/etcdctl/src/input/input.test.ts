import assert from "node:assert/strict";
import { test } from "node:test";
import { compareOf } from "./compare-line.ts";
import { splitWords, unquoted } from "./words.ts";

test("a line is split as by a shell", () => {
  assert.deepEqual(splitWords(`put "key \\"x\\"" 'it stays \\n' --lease=12`), [
    "put",
    'key "x"',
    "it stays \\n",
    "--lease=12",
  ]);
  assert.deepEqual(splitWords("  "), []);
});

test("Go string literals are parsed with their escapes", () => {
  assert.equal(unquoted('"\\x61\\t\\u20ac\\101"'), "a\t€A");
  assert.equal(unquoted("`as \\n it is`"), "as \\n it is");
  for (const bad of ['"open', "plain", '"\\q"']) assert.equal(unquoted(bad), undefined, bad);
});

test("a comparison names a target, a key, an operator and a value", () => {
  const { key, modRevision, targetUnion } = compareOf('mod("a") > "3"');
  assert.deepEqual([String(key), modRevision, targetUnion], ["a", 3, "modRevision"]);
  const cases: readonly (readonly [string, string])[] = [
    ["bogus", "malformed comparison: bogus"],
    ['val("a") =', 'malformed comparison: val("a") =; got val("a") = ""'],
    ['val("a" = "1"', 'malformed comparison: val("a" = "1"; got val("a")  ""'],
    ['val("a")= "1"', 'malformed comparison: val("a")= "1"; got val("a")  ""'],
    ['bogus("a") = "1"', 'malformed comparison: bogus("a") = "1" (unknown target bogus)'],
    ['ver("a") = "x"', 'invalid txn compare request: ver("a") = "x"'],
    ['val("a") ~ "1"', 'malformed comparison: val("a") ~ "1" (unknown operator ~)'],
    ['val("a") == "1"', 'malformed comparison: val("a") == "1" (write = instead of ==)'],
    ['lease("a") = "x"', 'invalid txn compare request: lease("a") = "x"'],
  ];
  for (const [line, message] of cases) assert.throws(() => compareOf(line), { message });
});

test("a comparison of a lease takes its hexadecimal ID", () => {
  const { lease, targetUnion } = compareOf('lease("a") = "694d77aa9e38260f"');
  assert.deepEqual([lease, targetUnion], [0x694d77aa9e38260fn, "lease"]);
});
