import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "./random.ts";
import { SlicedSort } from "./sliced-sort.ts";

test("a sliced sort is correct for any slice size", () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 200; round++) {
    const items = Array.from({ length: random.below(40) }, () => random.below(30));
    const sort = new SlicedSort<number>((a, b) => a < b);
    for (let at = 0; at < items.length; ) {
      const count = random.below(9);
      sort.add(items.slice(at, at + count));
      at += count;
    }
    const taken: number[] = [];
    while (!sort.isEmpty) taken.push(sort.take()!);
    assert.deepEqual(
      taken,
      items.sort((a, b) => a - b),
    );
    assert.equal(sort.take(), undefined);
  }
});
