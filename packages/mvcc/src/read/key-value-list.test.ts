import assert from "node:assert/strict";
import { test } from "node:test";
import { Arena } from "../index/arena.ts";
import { KeyValueList } from "./key-value-list.ts";

const TAG = 0x12;

test("a key-value list that always has gaps at a pause does not retain the pages it has read", () => {
  const list = new KeyValueList(new Arena(), TAG);
  const expected: Buffer[] = [];
  const pages: Buffer[] = [];
  for (let fetch = 0; fetch < 10; fetch++) {
    const gaps = Array.from({ length: 3000 }, () => list.addGap());
    list.detach();
    for (const gap of gaps) {
      const page = Buffer.alloc(100, gap + fetch);
      expected.push(Buffer.from([TAG, 100, ...page]));
      pages.push(page);
      list.fillGap(gap, page);
    }
  }
  // A list that still referred to a page would show this.
  for (const page of pages) page.fill(0);
  assert.ok(Buffer.concat(list.toChunks()).equals(Buffer.concat(expected)));
  assert.equal(list.size, 30_000 * 102);
});
