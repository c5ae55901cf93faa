import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes as bytes, utf8String } from "@etcd-ts/base";
import { RangeCache } from "./range-cache.ts";

async function read(cache: RangeCache, key: string, stored: string, end = ""): Promise<string> {
  const [request, range] = [bytes(key + end), { key: bytes(key), rangeEnd: bytes(end) }];
  return utf8String(cache.get(request) ?? (await cache.load(request, range, Promise.resolve(bytes(stored)))));
}

test("a range cache entry expires after a second", async () => {
  let nowMs = 0;
  const cache = new RangeCache(() => nowMs);
  await read(cache, "a", "old");
  nowMs = 999;
  assert.equal(await read(cache, "a", "new"), "old");
  nowMs = 1000;
  assert.equal(await read(cache, "a", "new"), "new");
});

test("a write invalidates exactly the overlapping reads, including those in flight", async () => {
  const cache = new RangeCache(() => 0);
  const readAll = (stored: string) =>
    Promise.all(["a", "b", "c", "é"].map((key) => read(cache, key, stored)));
  const inFlight = readAll("old");
  cache.invalidate([
    { key: bytes("b"), rangeEnd: bytes("c") },
    { key: bytes("d"), rangeEnd: bytes("\0") },
  ]);
  await inFlight;
  assert.deepEqual(await readAll("new"), ["old", "new", "old", "new"]);
});

test("a put invalidates its key and the ranges that contain it", async () => {
  const cache = new RangeCache(() => 0);
  const readAll = (stored: string) =>
    Promise.all(["a", "b", "ab", "ac"].map(([key, end]) => read(cache, key!, stored, end)));
  await readAll("old");
  cache.invalidate([{ key: bytes("b") }]);
  assert.deepEqual(await readAll("new"), ["old", "new", "old", "new"]);
});

test("a read of a long key is not cached", async () => {
  const cache = new RangeCache(() => 0);
  await read(cache, "k".repeat(1025), "old");
  assert.equal(await read(cache, "k".repeat(1025), "new"), "new");
});

test("the range cache is bounded in entries and bytes", async () => {
  const cache = new RangeCache(() => 0);
  for (let i = 0; i < 3000; i++) await read(cache, `${i}`, "");
  assert.equal(cache.size, 2048);
  cache.clear();
  for (const key of "ab") await read(cache, key, "x".repeat(33 << 20));
  assert.deepEqual([cache.get(bytes("a"))?.length, cache.get(bytes("b"))?.length], [33 << 20, undefined]);
});
