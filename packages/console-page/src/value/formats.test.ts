import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "fast-check";
import { formatHex, indentJson, parseHex } from "./formats.ts";

test("JSON is indented without a change of its content", () => {
  fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      assert.equal(indentJson(JSON.stringify(value)), JSON.stringify(value, null, 2));
    }),
  );
  assert.equal(indentJson("[9007199254740993,1.0]"), "[\n  9007199254740993,\n  1.0\n]");
});

test("the hex format round-trips, and rejects anything but pairs of digits", () => {
  fc.assert(
    fc.property(fc.uint8Array(), (value) => assert.deepEqual(parseHex(formatHex(value, false)), value)),
  );
  for (const text of ["a", "a b", "abc", "0x", "-1"]) assert.equal(parseHex(text), undefined, text);
});
