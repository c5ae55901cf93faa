import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { KeyRangeSet } from "../auth/key-range-set.ts";
import { AttachedKeys } from "./attached-keys.ts";

test("the scope check of a lease's keys agrees with a scan, after any changes", () => {
  const random = new SeededRandom(1);
  const scopes = ["1", "10", "11"].map((lo) => new KeyRangeSet([{ lo, hi: undefined }]));
  const keys = new AttachedKeys();
  const model = new Set<string>();
  for (let i = 0; i < 20_000; i++) {
    const key = `${random.below(22)}`;
    const change = random.below(2) === 0 ? "add" : "delete";
    keys[change](key);
    model[change](key);
    const scope = scopes[random.below(scopes.length)]!;
    assert.equal(
      keys.areWithin(scope),
      [...model].every((key) => scope.has(key)),
    );
  }
});

test("alternating changes and checks of a lease take constant time each, permitted or not", () => {
  let lookups = 0;
  const scope = {
    has(key: string) {
      lookups++;
      return key !== "outside";
    },
    boundaryAfter: (key: string) => `${key}\0`,
  };
  const keys = new AttachedKeys();
  for (let i = 0; i < 1000; i++) keys.add(`key ${i}`);
  for (let i = 0; i < 5000; i++) {
    keys.add("outside");
    assert.equal(keys.areWithin(scope), false);
    keys.delete("outside");
    assert.equal(keys.areWithin(scope), true);
  }
  assert.ok(lookups <= 1000 + 2 * 10_000, `${lookups} lookups`);
});

test("the check of a large lease searches the scope once for each range, also after many changes", (t) => {
  const scope = new KeyRangeSet([
    { lo: "a", hi: "b" },
    { lo: "c", hi: "d" },
  ]);
  const keys = new AttachedKeys();
  const add = (prefix: string) => {
    for (let i = 0; i < 10_000; i++) keys.add(prefix + i);
  };
  const has = t.mock.method(scope, "has");
  add("a");
  add("c");
  assert.equal(keys.areWithin(scope), true);
  add("b");
  assert.equal(keys.areWithin(scope), false);
  assert.equal(has.mock.callCount(), 2 + 3);
});
