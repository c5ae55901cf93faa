/** Gateway, endpoints, metrics, logs and start-up errors are upstream's, as recorded. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { differences, goldenCases, knownDifferences, play } from "@etcd-ts/tools/golden";

for (const name of goldenCases("http")) {
  test(name, async () => {
    assert.equal(differences(name, await play(name, {})), knownDifferences(name));
  });
}
