import assert from "node:assert/strict";
import { test } from "node:test";
import { exponentialBounds } from "@etcd-ts/base";
import { OperationTable } from "./operation-times.ts";

test("operations share the duration of their turn, each counted under its own type", () => {
  const table = new OperationTable(exponentialBounds(1, 2, 4));
  table.add(4, true);
  table.add(4, true);
  table.add(6, false);
  assert.equal(table.endTurn(6), 2);
  assert.equal(table.endTurn(100), 0);
  const used = table
    .used()
    .map(({ field, success, histogram: { count, sum } }) => [field, success, count, sum]);
  assert.deepEqual(used, [
    [4, true, 2, 4],
    [6, false, 1, 2],
  ]);
});
