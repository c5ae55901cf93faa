import { strict as assert } from "node:assert";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { FreeList } from "./free-list.ts";
import { WriteTimes } from "./write-times.ts";

interface Node {
  readonly page: number;
  readonly pages: number;
  readonly writtenBy: number;
  freedBy: number;
}

function readyList(): FreeList {
  const list = new FreeList();
  list.becomeReady(() => undefined);
  return list;
}

for (const first of [1, 2 ** 32 - 100, 2 ** 45]) {
  test(`exactly the freed nodes of trees that are read stay pending, from transaction ${first} on`, () => {
    const random = new SeededRandom(first % 1000);
    const list = readyList();
    const readers: number[] = [];
    const live: Node[] = [];
    let freed: Node[] = [];
    let highWaterMark = 2;
    for (let durable = first; durable < first + 600; durable++) {
      if (random.below(4) === 0) readers.push(durable);
      if (random.below(4) === 0) readers.splice(random.below(readers.length + 1), 1);
      list.release(durable, readers);
      freed = freed.filter((node) => readers.some((at) => node.writtenBy <= at && at < node.freedBy));
      const pending = new Map<number, number>();
      list.forEachPending((page, pages) => pending.set(page, pages));
      assert.deepEqual(pending, new Map(freed.map(({ page, pages }) => [page, pages])));
      const used = [...live, ...freed].reduce((sum, { pages }) => sum + pages, 2);
      assert.equal(used + list.freeCount, highWaterMark);

      for (let i = random.below(8); i > 0 && live.length > 100; i--) {
        const node = live.splice(random.below(live.length), 1)[0]!;
        node.freedBy = durable + 1;
        list.freed(node.freedBy, node.page, node.pages);
        freed.push(node);
      }
      const written = Array.from({ length: random.below(8) }, (): Node => {
        const pages = 1 + random.below(40);
        const page = list.take(pages) ?? highWaterMark;
        highWaterMark = Math.max(highWaterMark, page + pages);
        return { page, pages, writtenBy: durable + 1, freedBy: Infinity };
      });
      live.push(...written);
      list.onCommitted(written.map(({ page }) => page));
    }
  });
}

test("the free list allocates and releases nothing until the file's free pages are known", () => {
  const list = new FreeList();
  list.freed(5, 100, 1);
  list.release(5, []);
  assert.equal(list.take(1), undefined);
  assert.equal(list.pendingCount, 1);
  list.becomeReady((visit) => visit(7, 2));
  list.release(6, []);
  assert.equal(list.take(2), 7);
  assert.equal(list.take(1), 100);
});

test("a reader that begins at a released tree trips an assertion", () => {
  const list = readyList();
  list.release(5, [2]);
  list.release(6, [2, 5]);
  assert.throws(() => list.release(7, [2, 4]), /a tree that was released/);
});

test("a commit does not visit the nodes that a long reader keeps", (t) => {
  const list = readyList();
  for (let page = 2; page < 1000; page++) list.freed(2, page, 1);
  list.release(2, [1]);
  const visits = t.mock.method(WriteTimes.prototype, "of");
  for (let durable = 3; durable < 13; durable++) {
    list.freed(durable, 1000 + durable, 1);
    list.release(durable, [1, durable - 1]);
  }
  assert.equal(visits.mock.callCount(), 9);
});

test("write times take memory only for sections that are newer than the oldest reader", () => {
  const times = new WriteTimes();
  times.record(5, 10_000_000);
  times.record(6, 2);
  times.record(7, 10_000_001);
  assert.equal(times.bytes, 8192);
  times.forgetTo(6);
  assert.deepEqual([times.bytes, times.of(2), times.of(10_000_001)], [4096, 0, 7]);
  times.forgetTo(7);
  assert.equal(times.bytes, 0);
});

test("a write time that does not fit into its section is reported as earlier, never as later", () => {
  const times = new WriteTimes();
  times.record(1, 2);
  times.record(2 ** 33, 3);
  assert.deepEqual([times.of(2), times.of(3), times.of(4)], [1, 2 ** 32 - 1, 0]);
});
