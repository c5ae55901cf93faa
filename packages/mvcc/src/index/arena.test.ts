import assert from "node:assert/strict";
import { test } from "node:test";
import { Arena } from "./arena.ts";
import { SLAB_BYTES } from "./slab.ts";

test("a size class with few records takes little memory, and records survive its growth", () => {
  const arena = new Arena();
  const references: number[] = [];
  const add = (length: number) => {
    const reference = arena.allocate(length, references.length, true);
    arena.view(reference).fill(references.length);
    references.push(reference);
  };
  for (let length = 100; length < 4000; length += 40) add(length);
  assert.ok(arena.slabBytes < 5 * SLAB_BYTES, `${arena.slabBytes} bytes`);
  for (let i = 0; i < 1000; i++) add(3000);
  for (const [i, reference] of references.entries())
    assert.ok(arena.view(reference).every((byte) => byte === i % 256));
  for (const reference of references) arena.retire(reference);
  arena.reclaim();
  for (let i = 0; i < 3; i++) arena.allocate(400_000, i);
  arena.invariants();
});
