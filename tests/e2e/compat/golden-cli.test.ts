/** etcdctl and etcdutl print what upstream's print, as recorded. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutUpstream } from "@etcd-ts/harness";
import { differences, goldenCases, knownDifferences, play } from "@etcd-ts/tools/golden";

for (const name of goldenCases("cli")) {
  test(name, async () => {
    assert.equal(differences(name, await play(name, {})), knownDifferences(name));
  });
}

for (const name of ["cli/elect", "cli/lock", "cli/member-single"]) {
  test(`${name} on upstream's server`, { skip: withoutUpstream("etcd") }, async () => {
    assert.equal(differences(name, await play(name, { upstreamServer: true })), "");
  });
}
