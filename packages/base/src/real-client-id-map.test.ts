import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientIdMap, scrambleId } from "./real-client-id-map.ts";

const COUNT = 200;
/** A table of this size finds its entries by these bits of the hash. */
const TABLE_MASK = 0x3ff;

test("ClientIdMap spreads IDs that collide in Node's hash", () => {
  const small = numbersWithHash(hashOfSmall, (n) => 2 * n + 1);
  const large = numbersWithHash(hashOfLarge, (n) => BigInt(n) << 20n);
  assert.ok(placesOf(small.map((id) => hashOfSmall(scrambleId(id) as number))) > COUNT / 2);
  assert.ok(placesOf(large.map((id) => hashOfLarge(scrambleId(id) as bigint))) > COUNT / 2);
});

test("ClientIdMap keeps IDs of all sizes distinct", () => {
  const ids = [0, 1, -1, 2 ** 31, 2 ** 32 + 1, 2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n), 2n ** 62n];
  const map = new ClientIdMap<number | bigint>();
  for (const id of ids) map.set(id, id);
  assert.deepEqual([...map.values()], ids);
  for (const id of ids) assert.equal(map.get(id), id);
  for (const id of ids) map.delete(id);
  assert.equal(map.size, 0);
});

function numbersWithHash<Id>(hash: (id: Id) => number, idOf: (n: number) => Id): Id[] {
  const found: Id[] = [];
  for (let n = 0; found.length < COUNT; n++) if ((hash(idOf(n)) & TABLE_MASK) === 0) found.push(idOf(n));
  return found;
}

function placesOf(hashes: readonly number[]): number {
  return new Set(hashes.map((hash) => hash & TABLE_MASK)).size;
}

/** V8's hash of a number of 32 bits. */
function hashOfSmall(id: number): number {
  let hash = ~id + (id << 15);
  hash ^= hash >>> 12;
  hash += hash << 2;
  hash ^= hash >>> 4;
  hash = Math.imul(hash, 2057);
  return (hash ^ (hash >>> 16)) & 0x3fffffff;
}

/** V8's hash of a bigint of 64 bits. */
function hashOfLarge(id: bigint): number {
  const cut = (value: bigint) => BigInt.asUintN(64, value);
  let hash = cut(~id + (id << 18n));
  hash ^= hash >> 31n;
  hash = cut(hash * 21n);
  hash ^= hash >> 11n;
  hash = cut(hash * 65n);
  hash ^= hash >> 22n;
  return Number(hash & 0x3fffffffn);
}
