import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { FLAG_GROUPS, FLAG_NAMES } from "@etcd-ts/embed";
import { withFlagCoverage } from "./coverage.ts";
import { FLAG_TESTS } from "./flag-tests.ts";

test("docs/reference/compatibility.md has the flags of the code", () => {
  const document = readFileSync(
    new URL("../../../../docs/reference/compatibility.md", import.meta.url),
    "utf8",
  );
  assert.equal(document, withFlagCoverage(document));
});

test("every flag is in one group", () => {
  assert.deepEqual(FLAG_GROUPS.flatMap(({ names }) => names).sort(), [...FLAG_NAMES]);
});

test("the tests that are named for the flags exist", () => {
  for (const file of Object.keys(FLAG_TESTS))
    assert.ok(existsSync(new URL(`../../../../${file}`, import.meta.url)), file);
});
