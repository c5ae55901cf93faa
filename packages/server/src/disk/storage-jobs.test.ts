import assert from "node:assert/strict";
import { test } from "node:test";
import type { Backend, PinnedRoot, SnapshotChunk } from "@etcd-ts/storage";
import { type SnapshotJob, type StorageCommand, StorageJobs } from "./storage-jobs.ts";

/** A snapshot of this database has 40,960 bytes. The test decides when the next commit happens. */
class Fixture {
  nowMs = 0;
  pins = 0;
  readonly committedRevision = 1;
  readonly commands: StorageCommand[] = [];
  readonly backend = {
    size: 40_960,
    sizeInUse: 2 ** 30,
    pinCommitted: () => this.pin(),
  } as unknown as Backend;
  private waiting: (() => void)[] = [];
  private readonly compacting: (() => void)[] = [];
  readonly jobs = new StorageJobs(this);

  readonly slow: { readonly takingMs: number; readonly bytes: number }[] = [];

  onSlowSnapshot(takingMs: number, bytes: number): void {
    this.slow.push({ takingMs, bytes });
  }

  whenAllIsCommitted(then: () => void): void {
    this.waiting.push(then);
  }

  commit(): void {
    const waiting = this.waiting;
    this.waiting = [];
    for (const then of waiting) then();
  }

  whenAllIsCompacted(then: () => void): void {
    this.compacting.push(then);
  }

  finishCompactions(): void {
    for (const then of this.compacting.splice(0)) then();
  }

  takeCommands(): StorageCommand[] {
    return this.commands.splice(0);
  }

  private pin(): PinnedRoot {
    this.pins++;
    return {
      file: 1,
      transaction: 7,
      root: { page: 3, checksum: 0 },
      highWaterMark: 10,
      release: () => this.pins--,
    };
  }
}

const ROOT = { file: 1, transaction: 7, root: { page: 3, checksum: 0 }, highWaterMark: 10 };

class Consumer {
  job: SnapshotJob | undefined;
  bytes = -1;
  readonly chunks: SnapshotChunk[] = [];

  onOpen(job: SnapshotJob, bytes: number): void {
    this.job = job;
    this.bytes = bytes;
  }

  onChunk(chunk: SnapshotChunk): void {
    this.chunks.push(chunk);
  }
}

const CHUNK: SnapshotChunk = { bytes: new Uint8Array(8), digest: undefined };

test("a hash waits for the commit, pins the root while it is computed, and releases it", () => {
  const fixture = new Fixture();
  const hashes: number[] = [];
  fixture.jobs.hash((hash) => hashes.push(hash));
  assert.deepEqual(fixture.takeCommands(), []);
  fixture.commit();
  assert.deepEqual(fixture.takeCommands(), [{ kind: "hash", job: 1, root: ROOT }]);
  assert.equal(fixture.pins, 1);
  fixture.jobs.onHash(1, 4711);
  assert.deepEqual(hashes, [4711]);
  assert.equal(fixture.pins, 0);
});

test("hashes that are requested during another one share the next run", () => {
  const fixture = new Fixture();
  const hashes: number[] = [];
  for (let i = 0; i < 100; i++) fixture.jobs.hash((hash) => hashes.push(hash));
  fixture.commit();
  fixture.jobs.onHash(1, 1);
  fixture.commit();
  assert.equal(fixture.takeCommands().length, 2);
  fixture.jobs.onHash(2, 2);
  assert.deepEqual(hashes, [1, ...Array(99).fill(2)]);
  assert.equal(fixture.pins, 0);
});

test("a snapshot is read a chunk at a time, and its root is held to its end", () => {
  const fixture = new Fixture();
  const consumer = new Consumer();
  fixture.jobs.openSnapshot(consumer);
  fixture.commit();
  assert.equal(consumer.bytes, 40_960);
  consumer.job!.next(512);
  assert.throws(() => consumer.job!.next(512), /one chunk/);
  assert.deepEqual(fixture.takeCommands(), [
    { kind: "open-snapshot", job: 1, root: ROOT },
    { kind: "next-chunk", job: 1, bytesMax: 512 },
  ]);
  fixture.jobs.onChunk(1, CHUNK);
  assert.deepEqual(consumer.chunks, [CHUNK]);
  consumer.job!.end();
  consumer.job!.end();
  assert.deepEqual(fixture.takeCommands(), [{ kind: "end-snapshot", job: 1 }]);
  assert.equal(fixture.pins, 0);
});

test("a snapshot that ends before the commit never begins; a chunk that comes too late is dropped", () => {
  const fixture = new Fixture();
  const early = new Consumer();
  fixture.jobs.openSnapshot(early).end();
  fixture.commit();
  assert.deepEqual(fixture.takeCommands(), []);
  assert.equal(early.bytes, -1);
  const late = new Consumer();
  fixture.jobs.openSnapshot(late);
  fixture.commit();
  late.job!.next(512);
  late.job!.end();
  fixture.jobs.onChunk(2, CHUNK);
  assert.deepEqual(late.chunks, []);
});

test("snapshots stay open, however many there are and however slowly they are read", () => {
  const fixture = new Fixture();
  for (let i = 0; i < 20; i++) fixture.jobs.openSnapshot(new Consumer());
  fixture.commit();
  fixture.jobs.onTick(3_600_000);
  assert.equal(fixture.pins, 20);
});

test("a defragmentation waits for the compactions before it", () => {
  const fixture = new Fixture();
  fixture.jobs.defragment(() => {});
  fixture.commit();
  assert.deepEqual(fixture.takeCommands(), []);
  fixture.finishCompactions();
  assert.deepEqual(fixture.takeCommands(), [{ kind: "defragment", job: 1 }]);
});

test("a defragmentation that is requested during another one begins after it", () => {
  const fixture = new Fixture();
  const ends: string[] = [];
  fixture.jobs.defragment(() => ends.push("first"));
  fixture.finishCompactions();
  assert.deepEqual(fixture.takeCommands(), [{ kind: "defragment", job: 1 }]);
  fixture.jobs.defragment((failure) => ends.push(`second: ${failure}`));
  fixture.jobs.defragment((failure) => ends.push(`third: ${failure}`));
  assert.deepEqual(fixture.takeCommands(), []);
  fixture.jobs.onDefragmented(1, undefined);
  assert.deepEqual(ends, ["first"]);
  fixture.finishCompactions();
  assert.deepEqual(fixture.takeCommands(), [{ kind: "defragment", job: 2 }]);
  fixture.jobs.onDefragmented(2, "no space");
  assert.deepEqual(ends, ["first", "second: no space", "third: no space"]);
});

test("a snapshot that takes long is logged repeatedly until it ends", () => {
  const fixture = new Fixture();
  const consumer = new Consumer();
  fixture.jobs.openSnapshot(consumer);
  fixture.commit();
  consumer.job!.next(8);
  for (const nowMs of [29_999, 30_000, 59_999, 61_000]) fixture.jobs.onTick(nowMs);
  assert.deepEqual(fixture.slow, [
    { takingMs: 30_000, bytes: 40_960 },
    { takingMs: 61_000, bytes: 40_960 },
  ]);
  consumer.job!.end();
  fixture.jobs.onTick(200_000);
  assert.equal(fixture.slow.length, 2);
});

test("concurrent requests for the hash of one compaction share one scan", () => {
  const fixture = new Fixture();
  const plain = { revision: 9, compactRevision: -1, superseded: new Float64Array(0), raisedRevision: 0 };
  const removed = { chunks: [], count: 0 };
  const hashes: number[] = [];
  for (const records of [{ ...plain, removed }, plain, { ...plain, removed }, plain])
    assert.ok(fixture.jobs.maybeHashRecords(records, (hash) => hashes.push(hash)));
  fixture.commit();
  for (const command of fixture.takeCommands())
    if (command.kind === "hash") fixture.jobs.onHash(command.job, command.job);
  assert.deepEqual([hashes, fixture.pins], [[1, 1, 2, 3], 0]);
});
