import assert from "node:assert/strict";
import { test } from "node:test";
import { HeaderCache } from "./header-cache.ts";

test("the header cache matches a block only by all of its bytes, at any offset", () => {
  for (let length = 1; length <= 9; length++) {
    const cache = new HeaderCache<string>();
    const source = Buffer.from("..ÿþýüûúùø÷ö..", "latin1");
    cache.add(1, source, 2, 2 + length, "head");
    const moved = Buffer.concat([Buffer.from("-"), source]);
    assert.equal(cache.find(1, moved, 3, 3 + length), "head");
    assert.equal(cache.find(1, moved, 3, 4 + length), undefined);
    assert.equal(cache.find(2, moved, 3, 3 + length), undefined, "the dynamic table has changed");
    for (let i = 3; i < 3 + length; i++) {
      const other = Buffer.from(moved);
      other[i]! ^= 0x80;
      assert.equal(cache.find(1, other, 3, 3 + length), undefined, `byte ${i - 3} of ${length}`);
    }
  }
});
