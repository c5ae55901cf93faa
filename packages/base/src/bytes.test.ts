import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { setBytes } from "./bytes.ts";

test("setBytes equals `set` for any length and alignment, and also throws on overflow", () => {
  for (const length of [0, 1, 1023, 1024, 70_001]) {
    const source = randomBytes(length + 3).subarray(3);
    const [actual, expected] = [0, 1].map(() => new Uint8Array(new SharedArrayBuffer(length + 9), 2));
    setBytes(actual!, source, 5);
    expected!.set(source, 5);
    assert.equal(Buffer.compare(actual!, expected!), 0);
    assert.throws(() => setBytes(actual!, source, 8), RangeError);
  }
});
