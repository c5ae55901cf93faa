import assert from "node:assert/strict";
import { test } from "node:test";
import { compareBytes, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { SortedNames } from "./sorted-names.ts";

test("names are sorted bytewise, and a returned list is never mutated", () => {
  const random = new SeededRandom(5);
  const names = new SortedNames();
  const expected = new Set<string>();
  const sorted = () => [...expected].sort((a, b) => compareBytes(utf8Bytes(a), utf8Bytes(b)));
  for (let step = 0; step < 400; step++) {
    const [before, copy] = [names.list(), sorted()];
    // In UTF-16, the second of these letters comes before the first.
    const name = `${["a", "\uffee", "\u{1f600}"][random.below(3)]}${random.below(20)}`;
    if (expected.has(name)) names.delete(name);
    else names.add(name);
    if (!expected.delete(name)) expected.add(name);
    assert.deepEqual(before, copy);
    assert.deepEqual(names.list(), sorted());
  }
});
