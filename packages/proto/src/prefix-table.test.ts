import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes, keyString } from "@etcd-ts/base";
import { PrefixTable } from "./prefix-table.ts";

test("a key belongs to its directory at the requested depth", () => {
  for (const [key, prefix, depth, group] of [
    ["/a/b/c/d", "", 2, "/a/b/"],
    ["a/b/c/d", "", 2, "a/b/"],
    ["/a", "", 2, "/"],
    ["a", "", 2, ""],
    ["/a/b/c/d", "/a", 1, "/a/b/"],
    ["/a/b/c/d", "/a/", 1, "/a/b/"],
    ["/a", "/a/", 1, undefined],
    ["\xff".repeat(600), "", 0, "\xff".repeat(512)],
  ] as const) {
    const table = new PrefixTable({ prefix: keyBytes(prefix), depth });
    table.add(keyBytes(key), 1, true);
    assert.equal(table.result().prefixes.map((usage) => keyString(usage.prefix))[0], group);
  }
});

test("a full table finds a prefix that arrives late and in small records", () => {
  const table = new PrefixTable({ limit: Infinity });
  for (let i = 0; i < 50_000; i++) {
    table.add(keyBytes(`${i}/key`), 100, true);
    if (i >= 20_000 && i % 10 === 0) table.add(keyBytes("late/key"), 10, false);
  }
  const { prefixes, total, approximate } = table.result();
  assert.deepEqual([total.keys, total.historyBytes, approximate], [50_000, 30_000, true]);
  assert.ok(prefixes.length <= 4096);
  assert.equal(keyString(prefixes[0]!.prefix), "late/");
  assert.ok(prefixes[0]!.historyBytes > 27_500 && prefixes[0]!.historyBytes <= 30_000);
});
