import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { formatHex, parseHex } from "./formats.ts";

test("the hex format round-trips, and rejects anything but pairs of digits", () => {
  fc.assert(
    fc.property(fc.uint8Array(), (value) => assert.deepEqual(parseHex(formatHex(value, false)), value)),
  );
  for (const text of ["a", "a b", "abc", "0x", "-1"]) assert.equal(parseHex(text), undefined, text);
});
