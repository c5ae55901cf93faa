/** Ceilings for the work of a quiet cluster, about a third above what was measured. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { callCounts } from "@etcd-ts/tools/call-counts";

const CEILINGS = { "calls per heartbeat": 3400, "calls per put": 10_000, "calls per get": 4200 };

test("a heartbeat, a put and a get stay below their ceilings of function calls", async () => {
  const counts = await callCounts({ label: "ours" }, { seconds: 2 });
  for (const [name, count] of Object.entries(counts)) {
    const ceiling = CEILINGS[name as keyof typeof CEILINGS];
    assert.ok(count > ceiling / 10 && count < ceiling, `${Math.round(count)} ${name}`);
  }
  assert.deepEqual(Object.keys(counts), Object.keys(CEILINGS));
});
