import assert from "node:assert/strict";
import { test } from "node:test";
import { compareBytes, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { keyFieldSize, writeKeyField } from "../records/key-value.ts";
import { Arena } from "./arena.ts";
import { GenerationLog } from "./generation-log.ts";
import { hashBytes, KeyHash } from "./key-hash.ts";
import { KeyHistory } from "./key-history.ts";
import { KeyIndex, ResolvedChange } from "./key-index.ts";
import { KeySlots } from "./key-slots.ts";
import { KeySort } from "./key-sort.ts";
import { MergeSort } from "./merge-sort.ts";
import { recordKey } from "./record-keys.ts";
import { SLAB_BYTES } from "./slab.ts";

function addKey(slots: KeySlots, arena: Arena, key: Uint8Array): number {
  const slot = slots.allocate();
  const record = arena.allocate(keyFieldSize(key.length), slot);
  writeKeyField(arena.bytes(record), arena.start(record), key);
  slots.setRecord(slot, record);
  return slot;
}

test("the arena reuses the space of freed records for records of any size", () => {
  const arena = new Arena();
  const random = new SeededRandom(3);
  const live: number[] = [];
  for (let step = 0; step < 20_000; step++) {
    // Sizes drift, so that slabs of one class must serve another.
    const size = 10 + random.below(200) + (step > 10_000 ? 3000 : 0) + (random.below(500) === 0 ? 70_000 : 0);
    const record = arena.allocate(size, step);
    arena.bytes(record).fill(step, arena.start(record), arena.start(record) + size);
    assert.equal(arena.length(record), size);
    assert.equal(arena.owner(record), step);
    live.push(record);
    if (live.length > 300) {
      const [gone] = live.splice(random.below(live.length), 1);
      if (random.below(2) === 0) arena.free(gone as number);
      else arena.retire(gone as number);
    }
    if (step % 100 === 0) arena.reclaim();
  }
  arena.reclaim();
  arena.invariants();
  for (const record of live) arena.free(record);
  arena.invariants();
  assert.equal(arena.usedBytes, 0);
});

test("long keys share slabs, so that slab numbers do not run out", () => {
  const arena = new Arena();
  for (const length of [33_000, 100_000, 400_000]) for (let i = 0; i < 20; i++) arena.allocate(length, i);
  assert.ok(arena.slabs.length < 20);
  arena.invariants();
});

test("a retired record keeps its bytes until it is reclaimed", () => {
  const arena = new Arena();
  const record = arena.allocate(5, 1);
  arena.bytes(record).write("hello", arena.start(record));
  arena.retire(record);
  arena.bytes(arena.allocate(5, 2)).write("other", arena.start(record) + 16);
  assert.equal(Buffer.from(arena.view(record)).toString(), "hello");
  arena.reclaim();
  assert.equal(arena.allocate(5, 3), record);
});

test("sparse slabs are evacuated, and their memory serves others", () => {
  const index = new KeyIndex({ nodeEntriesMax: 64, valueBytesMax: Number.POSITIVE_INFINITY, hashSeed: 1 });
  const small = Buffer.alloc(200, "s");
  const large = Buffer.alloc(2000, "l");
  let revision = 1;
  for (let i = 0; i < 40_000; i++) index.put(utf8Bytes(`key-${i}`), small, 0n, ++revision, 0);
  // All keys outgrow their slots, except every twentieth.
  for (let i = 0; i < 40_000; i++)
    if (i % 20 !== 0) index.put(utf8Bytes(`key-${i}`), large, 0n, ++revision, 0);
  while (index.arena.retiredRecords > 0) index.arena.reclaim();
  const before = index.arena.slabBytes - index.arena.usedBytes;
  for (let i = 0; i < 200; i++) {
    index.records.evacuate();
    index.arena.reclaim();
  }
  index.invariants();
  assert.ok(index.arena.slabBytes - index.arena.usedBytes < before - 5e6, "memory was given back");
  assert.equal(Buffer.from(index.records.key(index.find(utf8Bytes("key-20")))).toString(), "key-20");
});

test("values beyond the memory limit are evicted, recently read ones last", () => {
  const index = new KeyIndex({ nodeEntriesMax: 8, valueBytesMax: 20_000, hashSeed: 1 });
  for (let i = 0; i < 200; i++) {
    index.put(utf8Bytes(`key-${i}`), Buffer.alloc(300, "v"), i % 2 === 0 ? 5n : 0n, i + 2, 0);
    index.records.noteRead(index.find(utf8Bytes("key-0")));
    index.records.keepWithinBound();
    assert.ok(index.arena.valueBytes <= 20_000);
    // As if responses were written once a turn.
    if (i % 50 === 0) index.arena.reclaim();
  }
  index.invariants();
  const coldKeys = Array.from({ length: 200 }, (_, i) => index.find(utf8Bytes(`key-${i}`))).filter((slot) =>
    index.records.isCold(slot),
  );
  assert.ok(coldKeys.length < 150, "no more leave than have to");
  assert.equal(index.records.isCold(index.find(utf8Bytes("key-0"))), false);
  assert.equal(index.records.isCold(index.find(utf8Bytes("key-2"))), true);
  assert.equal(
    index.records.lease(index.find(utf8Bytes("key-2"))),
    5n,
    "a cold key-value still knows its lease",
  );
});

test("one large value evicts many, even if all were just read", () => {
  const index = new KeyIndex({ nodeEntriesMax: 8, valueBytesMax: 500_000, hashSeed: 1 });
  const keys = Array.from({ length: 1400 }, (_, i) => utf8Bytes(`key-${i}`));
  for (const [i, key] of keys.entries()) index.put(key, Buffer.alloc(300, "v"), 0n, i + 2, 0);
  index.records.keepWithinBound();
  for (const key of keys) index.records.noteRead(index.find(key));
  index.put(utf8Bytes("large"), Buffer.alloc(400_000), 0n, 2000, 0);
  index.records.keepWithinBound();
  assert.ok(index.arena.valueBytes <= 500_000);
  index.arena.reclaim();
  index.invariants();
});

test("large values are evicted before the arena runs out of slab numbers", () => {
  const index = new KeyIndex({ nodeEntriesMax: 8, valueBytesMax: Number.POSITIVE_INFINITY, hashSeed: 1 });
  index.arena.reachBytesMax = 5 * SLAB_BYTES;
  const slots = Array.from({ length: 20 }, (_, i) => {
    const slot = index.put(utf8Bytes(`key-${i}`), Buffer.alloc(40_000), 0n, i + 2, 0);
    index.records.keepWithinBound();
    return slot;
  });
  assert.equal(slots.filter((slot) => !index.records.isCold(slot)).length, 5);
  index.invariants();
});

test("an evicted value is cached again when read, and tiny values are never evicted", () => {
  const index = new KeyIndex({ nodeEntriesMax: 8, valueBytesMax: 1000, hashSeed: 1 });
  const [old, small] = [utf8Bytes("old"), utf8Bytes("small")];
  const slot = index.put(old, Buffer.alloc(300, "v"), 0n, 2, 0);
  index.put(small, Buffer.alloc(40), 0n, 3, 0);
  const kv = Uint8Array.from(index.arena.view(index.slots.record(slot)));
  for (let i = 0; i < 10; i++) {
    index.put(utf8Bytes(`key-${i}`), Buffer.alloc(300, "v"), 0n, i + 4, 0);
    index.records.keepWithinBound();
  }
  assert.deepEqual([index.records.isCold(slot), index.records.isCold(index.find(small))], [true, false]);
  index.records.keepRead(slot, kv, 1, 0);
  assert.equal(index.records.isCold(slot), true, "that was an older one");
  index.records.keepRead(slot, kv, 2, 0);
  assert.equal(index.records.isCold(slot), false);
  assert.deepEqual(index.arena.view(index.slots.record(slot)), kv);
  assert.ok(index.arena.valueBytes <= 1000);
  index.invariants();
});

test("a key history of any length finds the version at a revision, and compacts from the front", () => {
  const slots = new KeySlots();
  const history = new KeyHistory(slots);
  const random = new SeededRandom(5);
  const slot = slots.allocate();
  const other = slots.allocate();
  const model: number[] = [];
  let main = 0;
  for (let step = 0; step < 6000; step++) {
    const grows = Math.floor(step / 1500) % 2 === 0 ? 8 : 2;
    if (random.below(10) < grows || model.length === 0) {
      main += 1 + random.below(3);
      history.add(slot, main, 7, main % 5 === 0, main - 1, main * 2);
      if (step % 3 === 0) history.add(other, main, 0, false, 1, 1);
      model.push(main);
    } else {
      history.removeFirst(slot);
      model.shift();
    }
    assert.equal(history.count(slot), model.length);
    const revision = random.below(main + 2);
    const expected = model.findLast((entry) => entry <= revision);
    assert.equal(history.find(slot, revision), expected !== undefined);
    if (expected === undefined) continue;
    assert.equal(history.main, expected);
    assert.equal(history.sub, 7);
    assert.equal(history.tombstone, expected % 5 === 0);
    assert.equal(history.create, expected - 1);
    assert.equal(history.version, expected * 2);
  }
});

test("a history of a hundred changes takes at most twice the memory of its entries", () => {
  const slots = new KeySlots();
  const history = new KeyHistory(slots);
  for (let key = 0; key < 1000; key++) {
    const slot = slots.allocate();
    for (let main = 1; main <= 100; main++) history.add(slot, main, 0, false, 1, main);
  }
  const chunks = [...history.detach().long.values()].flatMap((long) => long.chunks);
  const bytes = chunks.reduce((sum, chunk) => sum + chunk.byteLength, history.slabBytes);
  assert.ok(bytes <= 2 * 32 * 100_000, `${bytes} bytes`);
});

test("a long history moves to another thread, and becomes short again", () => {
  const slots = new KeySlots();
  const [before, history] = [new KeyHistory(slots), new KeyHistory(slots)];
  const slot = slots.allocate();
  for (let main = 1; main <= 2000; main++) before.add(slot, main, 0, false, 1, main);
  history.adopt(structuredClone(before.detach()));
  assert.equal(history.detach().long.size, 1);
  for (let main = 1; main < 2000; main++) {
    assert.deepEqual([history.find(slot, main), history.version], [true, main]);
    history.removeFirst(slot);
  }
  assert.deepEqual([history.count(slot), history.detach().long.size], [1, 0]);
});

test("versions beyond 32 bits are kept", () => {
  const index = new KeyIndex({ nodeEntriesMax: 8, valueBytesMax: 1e6, hashSeed: 0 });
  const slot = index.put(utf8Bytes("k"), utf8Bytes("v"), 0n, 2 ** 40, 0);
  index.slots.setChange(slot, 2 ** 40, 2 ** 40, 0, 2 ** 33);
  index.put(utf8Bytes("k"), utf8Bytes("w"), 0n, 2 ** 40 + 1, 0);
  const change = new ResolvedChange();
  assert.equal(index.resolve(slot, 2 ** 40, change), true);
  assert.equal(change.version, 2 ** 33);
  assert.equal(index.slots.version(slot), 2 ** 33 + 1);
});

test("keys are found after splits, removals and hash collisions", () => {
  const seed = 77;
  const flood: string[] = [];
  for (let i = 0; flood.length < 150; i++) {
    const key = utf8Bytes(`f${i}`);
    if ((hashBytes(key, 0, key.length, seed) & 0xfff) === 5) flood.push(`f${i}`);
  }
  const ordinary = Array.from({ length: 12_000 }, (_, i) => `k${i}`);
  for (const names of [ordinary, flood, [...ordinary, ...flood]]) {
    const slots = new KeySlots();
    const arena = new Arena();
    const hash = new KeyHash(slots, arena, seed);
    const random = new SeededRandom(2);
    const keys = new Map<string, number>();
    for (let step = 0; step < 30_000; step++) {
      const name = names[random.below(names.length)] as string;
      const key = utf8Bytes(name);
      const known = keys.get(name);
      assert.equal(hash.find(key), known ?? -1);
      if (known === undefined) {
        const slot = addKey(slots, arena, key);
        hash.insert(key, slot);
        keys.set(name, slot);
      } else if (random.below(4) === 0) {
        hash.remove(key, known);
        keys.delete(name);
      }
    }
    hash.invariants(keys.size);
  }
});

test("keys that differ in a few bits do not share a hash, whatever the seed", () => {
  const random = new SeededRandom(6);
  for (let round = 0; round < 200; round++) {
    const key = Buffer.from(Array.from({ length: 16 }, () => random.below(256)));
    // These bit flips cancelled each other when the hash mixed in the seed only at the start.
    const other = Buffer.from(key);
    for (const [at, bit] of [
      [3, 0x80],
      [6, 0x01],
      [7, 0x80],
    ] as const)
      other[at]! ^= bit;
    const seed = random.uint32();
    assert.notEqual(hashBytes(key, 0, 16, seed), hashBytes(other, 0, 16, seed));
  }
});

test("a segment with clustered keys is split, and a key that overflows its half is still found", () => {
  const seed = 5;
  const placeOf = (name: string) => hashBytes(utf8Bytes(name), 0, name.length, seed) & 0xfff;
  // All keys fall into one half of a split, as a cluster across the end of the segment, which the
  // split fills in another order.
  const isFirstHalf = (name: string) => hashBytes(utf8Bytes(name), 0, name.length, seed) >= 0;
  const [around, behind, others]: string[][] = [[], [], []];
  for (let i = 0; around!.length < 60 || behind!.length < 30 || others!.length < 4000; i++) {
    const name = `n${i}`;
    const place = placeOf(name);
    if (place === 4090 && isFirstHalf(name)) around!.push(name);
    else if (place === 30 && isFirstHalf(name)) behind!.push(name);
    else if (place > 200 && place < 3900) others!.push(name);
  }
  const slots = new KeySlots();
  const arena = new Arena();
  const hash = new KeyHash(slots, arena, seed);
  const names = [...around!.slice(0, 60), ...behind!.slice(0, 30), ...others!.slice(0, 4000)];
  const keys = names.map((name) => utf8Bytes(name));
  const known = keys.map((key) => {
    const slot = addKey(slots, arena, key);
    hash.insert(key, slot);
    return slot;
  });
  hash.invariants(keys.length);
  assert.deepEqual(
    keys.map((key) => hash.find(key)),
    known,
  );
  keys.forEach((key, i) => {
    hash.remove(key, known[i]!);
  });
  hash.invariants(0);
});

test("slots are sorted by key, whatever prefixes the keys share", () => {
  const random = new SeededRandom(9);
  for (const count of [0, 1, 5, 600, 20_000]) {
    const slots = new KeySlots();
    const arena = new Arena();
    const names = new Set<string>();
    const heads = [
      "",
      "/registry/pods/default/",
      "/registry/pods/",
      "\0\0\0\0\0\0\0\0\0\0",
      "/registry/leases/kube-system/",
    ];
    for (let i = 0; i < count; i++) {
      const head = heads[random.below(5)] as string;
      const tail = "\0ab\xff"[random.below(4)]!.repeat(1 + random.below(12));
      names.add(head + tail + (random.below(3) > 0 ? random.below(9000).toString() : ""));
    }
    const keys = [...names].map((name) => Buffer.from(name, "latin1"));
    const all = Int32Array.from(keys, (key) => addKey(slots, arena, key));
    new KeySort(slots, arena).sort(all);
    const sorted = Array.from(all, (slot) =>
      Buffer.from(recordKey(arena, slots.record(slot))).toString("hex"),
    );
    assert.deepEqual(
      sorted,
      keys.sort(compareBytes).map((key) => key.toString("hex")),
    );
  }
});

test("a merge sort in slices is stable", () => {
  const random = new SeededRandom(4);
  for (const count of [0, 1, 2, 3, 17, 1000]) {
    const values = Array.from({ length: count }, () => random.below(10));
    const sorting = new MergeSort(count, (a, b) => (values[a] as number) - (values[b] as number));
    while (!sorting.run(1 + random.below(7)));
    const expected = values
      .map((_, i) => i)
      .sort((a, b) => (values[a] as number) - (values[b] as number) || a - b);
    assert.deepEqual([...sorting.items], expected);
  }
});

test("the generation log keeps positions when it is trimmed", () => {
  const generations = new GenerationLog();
  for (let revision = 1; revision <= 20_000; revision++) {
    if (revision % 3 === 0) generations.died(revision, revision);
    else generations.born(revision, revision);
  }
  const position = generations.positionAfter(15_000);
  generations.trim(9000);
  assert.equal(generations.positionAfter(15_000), position);
  assert.equal(generations.revisionAt(position), 15_001);
  assert.equal(generations.entryAt(position), 15_001);
  assert.equal(generations.length, 20_000 - 8999);
});
