import assert from "node:assert/strict";
import { test } from "node:test";
import { nextTickMs } from "./clock.ts";

test("a late tick does not put off the next; some that were missed follow at once, not all of a long stall", () => {
  assert.equal(nextTickMs(1000, 100, 1000), 1100);
  assert.equal(nextTickMs(1000, 100, 1070), 1100);
  assert.equal(nextTickMs(1000, 100, 1350), 1100);
  assert.equal(nextTickMs(1000, 100, 9000), 8700);
});
