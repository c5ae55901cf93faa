/** A fifth of the cases of `golden-cli` and `golden-http`, which take too long for every commit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { differences, goldenCases, knownDifferences, play } from "@etcd-ts/tools/golden";

for (const name of [...goldenCases("cli"), ...goldenCases("http")].filter((_, i) => i % 5 === 0)) {
  test(name, async () => {
    assert.equal(differences(name, await play(name, {})), knownDifferences(name));
  });
}
