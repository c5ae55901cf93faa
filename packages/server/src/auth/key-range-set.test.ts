import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import fc from "fast-check";
import { type KeyRange, KeyRangeSet, keyRange } from "./key-range-set.ts";

const range = (key: string, end: string) => keyRange(utf8Bytes(key), utf8Bytes(end));

test("ranges that touch or overlap cover a request together", () => {
  const set = new KeyRangeSet([range("a", "c"), range("c", "e"), range("d", "g"), range("x", "")]);
  assert.equal(set.covers(range("a", "g")), true);
  assert.equal(set.covers(range("b", "f")), true);
  assert.equal(set.covers(range("a", "h")), false);
  assert.equal(set.covers(range("g", "")), false);
  assert.equal(set.covers(range("x", "")), true);
  assert.equal(set.covers(range("x", "x\0")), true);
  assert.equal(set.covers(range("x", "y")), false);
});

test("an open-ended request needs an open-ended permission", () => {
  assert.equal(new KeyRangeSet([range("a", "\xff")]).covers(range("b", "\0")), false);
  assert.equal(new KeyRangeSet([range("a", "\0")]).covers(range("b", "\0")), true);
  assert.equal(new KeyRangeSet([range("b", "\0")]).covers(range("a", "\0")), false);
});

test("a range that ends at its first key counts as that key, and a reversed one as in upstream", () => {
  const set = new KeyRangeSet([range("b", "d"), range("x", "\0")]);
  const covered = (end: (key: string) => string) =>
    ["a", "b", "c", "d", "y"].filter((key) => set.covers(range(key, end(key))));
  assert.deepEqual(
    covered((key) => key),
    ["b", "c", "y"],
  );
  assert.deepEqual(
    covered(() => "A"),
    ["b", "c"],
  );
});

test("a reversed range is checked by the rule of the cluster's version", () => {
  const granted = [range("b", "c"), range("b", "z"), range("b", "d")];
  assert.equal(new KeyRangeSet(granted, () => "insertion").covers(range("x", "a")), true);
  assert.equal(new KeyRangeSet(granted, () => "end").covers(range("x", "a")), false);
  assert.equal(new KeyRangeSet(granted, () => "end").covers(range("x", "c")), true);
});

test("a set covers a range exactly when it covers each key in it", () => {
  // Keys are single letters, and range ends lie between them, so that a test can try all of them.
  const letter = fc.integer({ min: 0, max: 9 });
  const someRange = fc.tuple(letter, fc.option(letter, { nil: undefined })).map(rangeOfNumbers);
  fc.assert(
    fc.property(fc.array(someRange, { maxLength: 6 }), letter, letter, (ranges, lo, hi) => {
      fc.pre(lo < hi);
      const expected = numbers(lo, hi).every((n) => ranges.some((one) => holds(one, String(n))));
      assert.equal(new KeyRangeSet(ranges).covers({ lo: String(lo), hi: String(hi) }), expected);
    }),
  );
});

function rangeOfNumbers([lo, hi]: [number, number | undefined]): KeyRange {
  return { lo: String(lo), hi: hi === undefined ? undefined : String(hi) };
}

function holds({ lo, hi }: KeyRange, key: string): boolean {
  return lo <= key && (hi === undefined || key < hi);
}

function numbers(lo: number, hi: number): number[] {
  return Array.from({ length: hi - lo }, (_, i) => lo + i);
}
