import assert from "node:assert/strict";
import { test } from "node:test";
import { SpareBuffers } from "./spare-buffers.ts";

test("the buffer pool hands out a buffer once, by size, and evicts the oldest beyond its limit", () => {
  const spares = new SpareBuffers<ArrayBuffer>(50);
  const buffers = [10, 20, 30].map((bytes) => new ArrayBuffer(bytes));
  for (const buffer of buffers) spares.give(buffer);
  assert.equal(spares.take(10), undefined);
  assert.equal(spares.take(20), buffers[1]);
  assert.equal(spares.take(20), undefined);
  spares.give(buffers[0]!);
  assert.equal(spares.take(30), buffers[2]);
});
