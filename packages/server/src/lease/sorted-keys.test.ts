import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { KeyRangeSet } from "../auth/key-range-set.ts";
import { SortedKeys } from "./sorted-keys.ts";

test("sorted keys agree with a set while they grow and shrink, and count the keys outside of ranges", () => {
  const random = new SeededRandom(1);
  const randomKey = () => `${random.below(3000)}`;
  const randomRange = () => {
    const lo = randomKey();
    return { lo, hi: [`${lo}\0`, `${lo}5`, `${lo}5`, randomKey(), undefined][random.below(5)] };
  };
  const keys = new SortedKeys();
  const model = new Set<string>();
  for (let round = 0; round < 120; round++) {
    for (let i = 0; i < 500; i++) {
      const key = randomKey();
      const isNew = !model.has(key);
      if (round % 60 < 10) assert.equal(keys.add(key), model.add(key) && isNew);
      else assert.equal(keys.delete(key), model.delete(key));
    }
    assert.deepEqual([keys.size, keys.toArray()], [model.size, [...model].sort()]);
    const scope = new KeyRangeSet(Array.from({ length: random.below(8) }, randomRange));
    assert.equal(keys.countOutside(scope), [...model].filter((key) => !scope.has(key)).length);
  }
});
