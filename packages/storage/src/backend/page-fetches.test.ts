/**
 * The loop's page cache and its fetches: limits, protection of waiting reads, and what counts as a
 * reader.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { PageCache } from "./page-cache.ts";
import { PageFetches, Readers } from "./page-fetches.ts";

const NODE = 4096;
const TREE = { root: { page: 2, checksum: 0 }, highWaterMark: 100 };

function setUp(pages: number): { cache: PageCache; readers: Readers; fetches: PageFetches } {
  const cache = new PageCache(pages * (NODE + 160));
  const readers = new Readers();
  return { cache, readers, fetches: new PageFetches(cache, readers, 1, { last: 0 }) };
}

function nodes(pages: readonly number[]): { id: number; bytes: Uint8Array }[] {
  return pages.map((id) => ({ id, bytes: new Uint8Array(NODE).fill(id) }));
}

test("the page cache stays within its limit and prefers pages that were read again", () => {
  const { cache } = setUp(10);
  for (const { id, bytes } of nodes([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])) cache.insert(id, bytes);
  cache.trim();
  assert.equal(cache.count, 10);
  for (let id = 10; id < 60; id++) {
    cache.insert(id, new Uint8Array(NODE));
    cache.node(3);
    cache.trim();
    cache.invariants();
    assert.equal(cache.count, 10);
  }
  assert.ok(cache.has(3));
});

test("the page cache counts all pages of a multi-page node", () => {
  const { cache } = setUp(10);
  cache.insert(1, new Uint8Array(20 * NODE));
  cache.trim();
  assert.equal(cache.count, 0);
  assert.equal(cache.bytes, 0);
});

test("a long list evicts no other page, and its buffers are not kept alive by the pages that stay", () => {
  const { cache } = setUp(2000);
  for (const { id, bytes } of nodes(Array.from({ length: 1200 }, (_, i) => i))) cache.insert(id, bytes);
  const fetchAt = (first: number, count: number) => {
    const buffer = new Uint8Array(count * NODE);
    for (let i = 0; i < count; i++) cache.insert(first + i, buffer.subarray(i * NODE, (i + 1) * NODE));
    cache.epoch++;
    cache.trim();
    cache.invariants();
  };
  const [pointRead, readAgain, readOnce] = [5000, 10_000, 10_001];
  fetchAt(pointRead, 2);
  fetchAt(readAgain, 100);
  cache.node(readAgain);
  for (let first = 20_000; first < 30_000; first += 100) fetchAt(first, 100);
  for (let page = 0; page < 1200; page++) assert.ok(cache.has(page), `page ${page}`);
  for (const page of [pointRead, readAgain]) assert.equal(cache.node(page)?.buffer.byteLength, NODE);
  assert.ok(!cache.has(readOnce));
});

test("a fetch reads for every transaction that missed, from the first miss until it is completed", () => {
  const { readers, fetches } = setUp(10);
  readers.add(9);
  fetches.note(5, 8);
  assert.deepEqual(readers.all(), [8, 9]);
  fetches.note(6, 4);
  fetches.note(7, 6);
  assert.deepEqual(readers.all(), [4, 6, 8, 9]);
  const fetch = fetches.take(TREE)!;
  assert.deepEqual(fetch.pages, [5, 6, 7]);
  assert.equal(fetch.highWaterMark, 100);
  assert.equal(fetches.take(TREE), undefined);
  fetches.note(6, 9);
  assert.equal(fetches.take(TREE), undefined, "a page in flight is not asked for again");
  assert.deepEqual(readers.all(), [4, 6, 8, 9]);
  fetches.complete(fetch.id, nodes([5, 6, 7]));
  assert.deepEqual(readers.all(), [9]);
  assert.equal(fetches.count, 0);
});

test("responses that do not fit their fetch trip an assertion", () => {
  const { fetches } = setUp(10);
  fetches.note(5, 1);
  const fetch = fetches.take(TREE)!;
  assert.throws(() => fetches.complete(fetch.id + 1, nodes([5])), /not in flight/);
  assert.throws(() => fetches.complete(fetch.id, nodes([])), /in part/);
});

/** A read that needs all its pages at once. Returns true if it found them. */
function attempt(pages: readonly number[], cache: PageCache, fetches: PageFetches): boolean {
  for (const page of pages) {
    if (cache.node(page) !== undefined) continue;
    fetches.note(page, 1);
    return false;
  }
  return true;
}

test("reads that together far exceed the page cache all finish, in any order of responses", () => {
  const random = new SeededRandom(7);
  const { cache, fetches } = setUp(2);
  const reads = Array.from({ length: 8 }, (_, i) => Array.from({ length: 6 }, (_, j) => 100 * i + j));
  const open = new Set(reads);
  const inFlight: { id: number; pages: readonly number[] }[] = [];
  let rounds = 0;
  for (const read of open) attempt(read, cache, fetches);
  for (; open.size > 0; rounds++) {
    assert.ok(rounds < 100, "reads starve");
    const fetch = fetches.take(TREE);
    if (fetch !== undefined) inFlight.push(fetch);
    const [responded] = inFlight.splice(random.below(inFlight.length), 1);
    fetches.complete(responded!.id, nodes(responded!.pages));
    for (const read of open) if (attempt(read, cache, fetches)) open.delete(read);
    cache.invariants();
  }
  fetches.take(TREE);
  assert.ok(cache.count <= 2, "the bound holds again when nobody waits");
});

test("readers are counted by transaction", () => {
  const readers = new Readers();
  assert.deepEqual(readers.all(), []);
  for (const transaction of [7, 3, 7, 5]) readers.add(transaction);
  assert.deepEqual(readers.all(), [3, 5, 7]);
  assert.equal(readers.count, 4);
  readers.remove(3);
  readers.remove(7);
  assert.deepEqual(readers.all(), [5, 7]);
  readers.remove(5);
  assert.deepEqual(readers.all(), [7]);
  assert.throws(() => readers.remove(5), /never began/);
});
