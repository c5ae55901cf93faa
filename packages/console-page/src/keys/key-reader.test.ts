import assert from "node:assert/strict";
import { test } from "node:test";
import { keyBytes, keyString } from "@etcd-ts/base";
import { encodeKeyValue, type RangeRequest, type RangeResponse } from "@etcd-ts/proto";
import fc from "fast-check";
import {
  childPrefix,
  contains,
  decodeSpan,
  EVERYTHING,
  type Key,
  prefixSpan,
  type Span,
  union,
} from "./key.ts";
import { type Child, KeyReader } from "./key-reader.ts";

/** Like etcd, it rejects a range that is not entirely readable. */
function readerOf(keys: readonly Key[], readable: readonly Span[]) {
  const requests: Span[] = [];
  async function range(request: unknown) {
    const [from, to] = decodeSpan(request as RangeRequest);
    assert.ok(readable.some(([low, high]) => low <= from && to <= high));
    requests.push([from, to]);
    const found = keys.filter((key) => from <= key && key < to);
    const kvs = found.slice(0, (request as RangeRequest).limit).map((key) => {
      const rest = { value: keyBytes(""), createRevision: 1, modRevision: 1, version: 1, lease: 0n };
      return encodeKeyValue({ key: keyBytes(key), ...rest });
    });
    return {
      header: { revision: 1 },
      kvs,
      count: found.length,
      more: kvs.length < found.length,
    } as RangeResponse;
  }
  return { reader: new KeyReader({ range }, readable), requests };
}

async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const result: T[] = [];
  for await (const item of items) result.push(item);
  return result;
}

const numbered = (stem: Key, count: number) => Array.from({ length: count }, (_, i) => stem + i);

test("children, scans and lookups agree with the readable keys", async () => {
  const stem = fc.string({ unit: fc.constantFrom("a", "/", "1", "\xff"), maxLength: 3 });
  const groups = fc.array(fc.tuple(stem, fc.constantFrom(1, 8, 128, 300)), { maxLength: 8 });
  const permitted = fc.array(stem, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.asyncProperty(
      groups,
      permitted,
      fc.constantFrom("", "a/", "/a/"),
      async (groups, permitted, prefix) => {
        const keys = [...new Set(groups.flatMap(([stem, count]) => numbered(stem, count)))].sort();
        const readable = union(permitted.map(prefixSpan));
        const visible = keys.filter((key) => key.startsWith(prefix) && contains(readable, key));
        const expected: Child[] = [];
        for (const key of visible) {
          const child = childPrefix(prefix, key);
          if (expected.at(-1)?.path === (child ?? key)) expected.at(-1)!.count++;
          else expected.push({ path: child ?? key, isPrefix: child !== undefined, count: 1 });
        }
        const { reader } = readerOf(keys, readable);
        assert.deepEqual(await all(reader.children(prefix, prefix, "")), expected);
        const scanned = (await all(reader.scan(prefixSpan(prefix)))).flat();
        assert.deepEqual(
          scanned.map(({ key }) => keyString(key)),
          visible,
        );
        const wanted = [...new Set(["a", ...keys.filter((_, i) => i % 200 < 20 || i % 17 === 0)])];
        assert.deepEqual(
          (await all(reader.lookup(wanted))).flat().map(({ key }) => keyString(key)),
          keys.filter((key) => wanted.includes(key) && contains(readable, key)),
        );
      },
    ),
  );
});

test("a large prefix costs one request", async () => {
  const keys = ["a/", "b/", "c/"].flatMap((stem) => numbered(stem, 10_000)).sort();
  const { reader, requests } = readerOf(keys, [EVERYTHING]);
  assert.deepEqual(
    (await all(reader.children("", "", ""))).map(({ count }) => count),
    [10_000, 10_000, 10_000],
  );
  assert.equal(requests.length, 4);
});

test("a lookup reads neighbors together, and scattered keys with one request each", async () => {
  const keys = numbered("", 10_000).sort();
  for (const [wanted, count] of [
    [keys.slice(0, 50), 3],
    [keys.filter((_, i) => i % 200 === 0), 50],
  ] as const) {
    const { reader, requests } = readerOf(keys, [EVERYTHING]);
    assert.equal((await all(reader.lookup(wanted))).flat().length, 50);
    assert.equal(requests.length, count);
  }
});
