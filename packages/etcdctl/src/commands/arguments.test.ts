import assert from "node:assert/strict";
import { test } from "node:test";
import { leaseId, parseHex } from "./arguments.ts";

test("IDs are parsed with Go's signs and limits", () => {
  assert.equal(leaseId("-8000000000000000"), -(2n ** 63n));
  assert.equal(leaseId("+a"), 10n);
  assert.match(String(parseHex("8000000000000000", "ParseInt")), /out of range$/);
  assert.match(String(parseHex("-1", "ParseUint")), /invalid syntax$/);
});
