import assert from "node:assert/strict";
import { test } from "node:test";
import { FROZEN_CLOCK } from "@etcd-ts/base";
import type { ReadTask } from "@etcd-ts/mvcc";
import { READ_MS_PER_TURN, READS_WAITING } from "../limits.ts";
import type { Read, ReadProgress } from "./read.ts";
import { ReadQueue } from "./read-queue.ts";

/** A read that needs several pages, one after the other. */
class PagedRead implements Read {
  readonly linearizable = false;
  readonly gone = false;
  arrivedAtMs = 0;
  runs = 0;
  isDone = false;

  constructor(
    private readonly pages: readonly number[],
    private readonly memory: ReadonlySet<number>,
  ) {}

  run(): ReadProgress {
    this.runs++;
    this.isDone = this.pages.every((page) => this.memory.has(page));
    return this.isDone ? "done" : "miss";
  }

  close(): void {
    // It holds nothing.
  }

  fail(): void {
    assert.fail("nobody fails it");
  }
}

test("during a disk stall, reads that miss the page cache are queued up to a limit, then rejected", () => {
  const queue = new ReadQueue(() => assert.fail("no read goes on in the next turn"));
  let rejection = 0;
  const memory = new Set<number>();
  const read = Object.assign(new PagedRead([1], memory), { fail: () => rejection++ });
  for (let fetch = 0; fetch < READS_WAITING + 10; fetch++) {
    queue.run(read);
    queue.onFetch(fetch);
  }
  assert.equal(rejection, 10);
  memory.add(1);
  queue.onPages(0);
  memory.clear();
  queue.run(read);
  assert.equal(rejection, 10, "one was served");
});

test("a read is retried when its own fetch completes, not when others do", () => {
  const queue = new ReadQueue(() => assert.fail("no read goes on in the next turn"));
  const memory = new Set<number>();
  const reads = Array.from({ length: 100 }, (_, page) => new PagedRead([page], memory));
  for (const [fetch, read] of reads.entries()) {
    queue.run(read);
    queue.onFetch(fetch);
  }
  // The newest pages arrive first.
  for (let fetch = 99; fetch >= 0; fetch--) {
    memory.add(fetch);
    queue.onPages(fetch);
  }
  assert.ok(reads.every(({ isDone, runs }) => isDone && runs === 2));
  assert.equal(queue.waitsForPages, false);
});

test("a read whose page is already being fetched continues when it arrives", () => {
  const queue = new ReadQueue(() => assert.fail("no read goes on in the next turn"));
  const memory = new Set<number>();
  const [first, second, third] = [[1], [1], [1, 2]].map((pages) => new PagedRead(pages, memory));
  queue.run(first!);
  queue.onFetch(7);
  // All its pages are on their way already, so no fetch follows.
  queue.run(second!);
  queue.run(third!);
  memory.add(1);
  queue.onPages(7);
  assert.deepEqual([first!.isDone, second!.isDone, third!.isDone], [true, true, false]);
  queue.onFetch(8);
  memory.add(2);
  queue.onPages(8);
  assert.ok(third!.isDone);
  assert.equal(queue.waitsForPages, false);
});

test("a burst of long reads starts over several turns, and short reads start at once", () => {
  let turns = 0;
  const queue = new ReadQueue(() => turns++);
  let begun = 0;
  const longRead = (): Read => ({
    linearizable: false,
    gone: false,
    arrivedAtMs: 0,
    tookLong: true,
    run: () => {
      begun++;
      return "done";
    },
    close() {},
    fail() {},
  });
  for (let i = 0; i < 100; i++) queue.begin(longRead());
  assert.ok(begun < 20 && turns > 0);
  const short = new PagedRead([], new Set());
  queue.begin(short);
  assert.ok(short.isDone);
  for (let i = 0; i < 20; i++) queue.onTurn();
  assert.equal(begun, 100);
});

test("reads whose slices take long share the time of a turn, and one continues in each", () => {
  let nowMs = 0;
  let slices = 0;
  const queue = new ReadQueue(() => {}, { ...FROZEN_CLOCK, nowMs: () => nowMs });
  const run = () => {
    nowMs += READ_MS_PER_TURN * 0.6;
    slices++;
    return "more" as const;
  };
  const task = { heldBytes: 0, run } as unknown as ReadTask; // A turn uses nothing else of it.
  const fields = { linearizable: false, gone: false, arrivedAtMs: 0, tookLong: true };
  for (let i = 0; i < 50; i++)
    queue.begin({ ...fields, run: (turn) => turn.run(task) as ReadProgress, close() {}, fail() {} });
  assert.equal(slices, 2);
  for (let turn = 1; turn < 40; turn++) {
    const before: number = slices;
    queue.onTurn();
    // While others begin, two of them and one that continues.
    assert.equal(slices - before, turn <= 24 ? 3 : 2);
  }
});

test("long reads are scheduled fairly among clients, however many one client has", () => {
  const queue = new ReadQueue(() => {}, { ...FROZEN_CLOCK, nowMs: () => 0 });
  const read = (client: object, slices: number): Read & { slices: number } => ({
    linearizable: false,
    gone: false,
    arrivedAtMs: 0,
    tookLong: true,
    client,
    slices,
    run() {
      return --this.slices === 0 ? "done" : "more";
    },
    close() {},
    fail() {},
  });
  const busy = {};
  for (let i = 0; i < 1000; i++) queue.begin(read(busy, 100));
  const other = read({}, 5);
  queue.begin(other);
  for (let turn = 0; turn < 10; turn++) queue.onTurn();
  assert.equal(other.slices, 0);
});

test("a suspended read that was canceled is released at once, without a turn", (t) => {
  const queue = new ReadQueue(() => assert.fail("no turn is needed"));
  const read = Object.assign(new PagedRead([], new Set()), { gone: true, close: t.mock.fn() });
  queue.resume(read);
  assert.equal(read.close.mock.callCount(), 1);
});

test("reads that are canceled while they wait for a slice are released together", (t) => {
  const queue = new ReadQueue(() => {});
  const close = t.mock.fn();
  const reads = Array.from({ length: 100 }, () => Object.assign(new PagedRead([], new Set()), { close }));
  for (const read of reads) queue.resume(read);
  for (const read of reads.slice(1)) Object.assign(read, { gone: true });
  queue.releaseCanceled();
  queue.onTurn();
  assert.deepEqual([close.mock.callCount(), reads[0]!.isDone], [99, true]);
});
