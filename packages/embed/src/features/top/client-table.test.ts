import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientTable } from "./client-table.ts";

test("clients beyond the limit share one row, and the others keep theirs", () => {
  const table = new ClientTable(false);
  for (let i = 0; i < 12_000; i++) table.usageOf({ caller: `user${i % 6000}` }).watchers++;
  const rows = table.result().map(({ user, watchers }) => [user, watchers]);
  assert.deepEqual([rows.length, rows[0], rows.at(-1)], [5001, ["user0", 2], ["", 2000]]);
});
