import assert from "node:assert/strict";
import { test } from "node:test";
import { HASHED_LENGTH_MAX, mapKey } from "./real-map-key.ts";

test("mapKey keeps keys distinct, and short enough to be hashed", () => {
  const longest = "\xff".repeat(HASHED_LENGTH_MAX);
  const long = Array.from({ length: 256 }, (_, byte) => longest + String.fromCharCode(byte));
  const keys = [longest, mapKey(long[0]!).slice(1), ...long].map(mapKey);
  assert.equal(new Set(keys).size, keys.length);
  assert.ok(keys.every(({ length }) => length <= HASHED_LENGTH_MAX));
});
