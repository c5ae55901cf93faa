import { strict as assert } from "node:assert";
import { describe, it } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { FreeMap } from "./free-map.ts";

describe("free map", () => {
  it("the free map finds the lowest run of any length, as a linear search does", () => {
    const random = new SeededRandom(1);
    for (let round = 0; round < 20; round++) {
      const map = new FreeMap(64);
      const plain = new Set<number>();
      const pages = 1 + random.below(400);
      for (let step = 0; step < 300; step++) {
        const page = random.below(pages);
        const free = !plain.has(page);
        let length = 1;
        while (length < 1 + random.below(90) && plain.has(page + length) !== free) length++;
        if (free) map.add(page, length);
        else map.remove(page, length);
        for (let i = page; i < page + length; i++) free ? plain.add(i) : plain.delete(i);
        assert.equal(map.count, plain.size);
        for (const wanted of [1, 2, 1 + random.below(40), 33, 70]) {
          assert.equal(map.find(wanted), lowestRun(plain, wanted, 600));
        }
      }
      const runs: number[] = [];
      map.forEachRun((first, count) => {
        for (let i = 0; i < count; i++) runs.push(first + i);
        assert.ok(!plain.has(first - 1) && !plain.has(first + count), "runs are maximal");
      });
      assert.deepEqual(
        runs,
        [...plain].sort((a, b) => a - b),
      );
    }
  });

  it("the free map rejects a double free and the allocation of a used page", () => {
    const map = new FreeMap();
    map.add(10, 5);
    assert.throws(() => map.add(14, 2), /freed twice/);
    assert.throws(() => map.remove(9, 2), /not free/);
    assert.throws(() => map.remove(1_000_000, 1), /not free/);
  });
});

function lowestRun(pages: Set<number>, length: number, bound: number): number | undefined {
  let run = 0;
  for (let page = 0; page < bound; page++) {
    run = pages.has(page) ? run + 1 : 0;
    if (run === length) return page - length + 1;
  }
  return undefined;
}
