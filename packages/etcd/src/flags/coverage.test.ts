import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { FLAG_GROUPS, FLAG_NAMES } from "@etcd-ts/embed";
import { withFlagCoverage } from "./coverage.ts";
import { testOf } from "./flag-tests.ts";

test("docs/reference/compatibility.md has the flags of the code", () => {
  const document = readFileSync(
    new URL("../../../../docs/reference/compatibility.md", import.meta.url),
    "utf8",
  );
  assert.equal(
    document,
    withFlagCoverage(document),
    "run scripts/run packages/etcd/src/flags/generate-coverage.ts",
  );
});

test("every flag is in one group", () => {
  assert.deepEqual(FLAG_GROUPS.flatMap(({ names }) => names).sort(), [...FLAG_NAMES]);
});

test("a test counts for a flag only if it sets the flag", () => {
  const file = "packages/embed/src/host/peer-dial-options.test.ts";
  assert.equal(testOf("SetMemberLocalAddr", file), file);
  assert.match(testOf("max-txn-ops", file)!, /^tests\//);
  assert.equal(testOf("initial-advertise", file), undefined);
  const namesItInAMessage = "tests/integration/library.test.ts";
  assert.notEqual(testOf("max-wals", namesItInAMessage), namesItInAMessage);
});
