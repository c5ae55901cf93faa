/** Every RPC gets the response that upstream gives, as recorded. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { differences, goldenCases, knownDifferences, play } from "@etcd-ts/tools/golden";

for (const name of goldenCases("grpc")) {
  test(name, async () => {
    assert.equal(differences(name, await play(name, {})), knownDifferences(name));
  });
}
