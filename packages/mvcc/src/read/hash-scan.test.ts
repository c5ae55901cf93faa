import assert from "node:assert/strict";
import { test } from "node:test";
import { EMPTY_BYTES, SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { createDeleteRangeRequest } from "@etcd-ts/proto";
import { RecordHash, type RecordHashOptions } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { SCHEDULED_COMPACTION } from "../compaction/compaction.ts";
import { revisionKey } from "../records/key-value.ts";
import type { HashFile } from "../state/store-types.ts";
import { readCheckpoint, World } from "../testing/checkpoint-world.ts";
import { StoreModel } from "../testing/store-model.ts";
import { encodeKey, encodeKv } from "../testing/store-world.ts";

test("the hash computed from the file equals the event loop's, during writes and removals", () => {
  const random = new SeededRandom(1);
  const world = new World(new FaultyDisk());
  const { store, backend, storage } = world;
  const anyRevision = () =>
    store.currentRevision - random.below(store.currentRevision - Math.max(0, store.compactRevision));
  let supersededCount = 0;
  for (let round = 0; round < 60; round++) {
    for (let i = 0; i < 80; i++) world.write(random);
    // Enough for several windows of the walk.
    for (let i = 0; round % 20 === 0 && i < 900; i++)
      world.apply(() => store.putOne(utf8Bytes(`z${i}`), new Uint8Array(random.below(6000)).fill(i), 0n));
    if (round % 3 === 2) world.apply(() => store.compact(anyRevision()));
    const isEmptied = round % 20 === 18;
    const everything = createDeleteRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) });
    if (isEmptied) world.apply(() => world.run(store.deleteRange(everything)));
    const revision = isEmptied ? 0 : anyRevision();
    const expected = store.hashKv(revision);
    world.run(expected);

    const calls: [RecordHashOptions, (hash: number) => void][] = [];
    const task = store.hashKv(revision, (...call) => calls.push(call) > 0);
    while (task.run(50) !== "done" && calls.length === 0) {
      world.write(random);
      world.apply(() => store.compaction?.run(30));
    }
    world.commit();
    const [options, onHash] = calls[0]!;
    supersededCount += options.superseded.length;
    const root = backend.pinCommitted();
    const job = new RecordHash(storage.reader, root, options);
    while (!job.run());
    root.release();
    onHash(job.hash);
    assert.equal(task.run(1), "done");
    assert.deepEqual(task.outcome, expected.outcome, `round ${round}`);
    while (round % 4 === 0 && store.compaction !== undefined) world.apply(() => world.run(store.compaction!));
  }
  assert.ok(supersededCount > 1000);
});

test("every way to hash gives upstream's result at each step of a compaction, after any restores", () => {
  let completedOnRequest = 0;
  for (let seed = 0; seed < 60; seed++) {
    const random = new SeededRandom(seed);
    const history = new RestoredHistory(seed % 3 === 0 ? Number.POSITIVE_INFINITY : 0);
    for (let step = 0; step < 60; step++) {
      const { model } = history;
      const choice = random.below(16);
      const key = "abc"[random.below(3)]!;
      const revision = model.revision - random.below(model.revision - Math.max(1, model.compacted) + 1);
      // Every other history has no restores in its first half.
      if (choice === 0 && step >= 30 * (seed % 2)) history.restore(1 + random.below(2) * 1e9);
      else if (choice < 2) history.restart();
      else if (choice < 4 && revision > model.compacted) history.compact(revision);
      else if (choice < 7) history.put(key, `${step}`);
      else if (choice < 12) history.delete(key);
      else history.continueCompaction(1 + random.below(3));
      const hashed = random.below(2) === 0 ? model.revision : Math.max(revision, model.compacted);
      history.mustAgree(hashed, `seed ${seed}, step ${step}`);
    }
    completedOnRequest += history.completedOnRequest;
  }
  assert.ok(completedOnRequest > 40, `${completedOnRequest} hashes were completed on request`);
});

test("a compaction reads only what it removes, and its hash is the same whenever it is completed", () => {
  const [eager, lazy] = [Number.POSITIVE_INFINITY, 0].map((hashedAtOnceBytesMax) => {
    const world = new World(new FaultyDisk(), undefined, { hashedAtOnceBytesMax });
    const { store, storage } = world;
    const put = (key: string, bytes: number) =>
      world.apply(() => store.putOne(utf8Bytes(key), new Uint8Array(bytes), 0n));
    for (let i = 0; i < 1000; i++) put(`pod${i}`, 5000);
    for (let i = 0; i < 10; i++) put(`pod${i * 97}`, 10);
    // Records that stay separate the digests, which are more than a chunk holds or a slice takes.
    for (let i = 0; i < 24_000; i++) put(i % 2 === 0 ? "lease" : `e${i}`, 1);
    world.commit();
    let readBytes = 0;
    const read = storage.read.bind(storage);
    storage.read = (fetch) => {
      const nodes = read(fetch);
      for (const { bytes } of nodes) readBytes += bytes.length;
      return nodes;
    };
    const revision = store.currentRevision;
    world.compact(revision);
    const compactionBytes = readBytes;
    put("pod1", 10);
    world.apply(() => store.compact(revision + 1));
    const task = store.hashKv(revision, (options, onHash) => {
      assert.equal(store.compaction?.run(1000), "more", "the next removal waits");
      const job = new RecordHash(storage.reader, world.backend.pinCommitted(), options);
      while (!job.run());
      onHash(job.hash);
      return true;
    });
    world.run(task);
    return { compactionBytes, outcome: task.outcome };
  });
  assert.deepEqual(lazy!.outcome, eager!.outcome);
  assert.ok(eager!.compactionBytes > 5_000_000);
  assert.ok(lazy!.compactionBytes < 2_000_000, `${lazy!.compactionBytes} bytes were read`);
});

/** A store and its model. The model finishes each compaction at once. */
class RestoredHistory {
  readonly model = new StoreModel(encodeKv, encodeKey);
  completedOnRequest = 0;
  private world: World;
  private readonly compactionHashes = new Map<number, number>();

  constructor(private readonly hashedAtOnceBytesMax: number) {
    this.world = new World(new FaultyDisk(), undefined, { hashedAtOnceBytesMax });
  }

  put(key: string, value: string): void {
    const { model, world } = this;
    world.apply(() => world.store.putOne(utf8Bytes(key), utf8Bytes(value), 0n));
    model.begin();
    model.put(key, value, 0n);
    model.end();
  }

  delete(key: string): void {
    const { model, world } = this;
    world.apply(() => world.run(world.store.deleteRange(createDeleteRangeRequest({ key: utf8Bytes(key) }))));
    model.begin();
    if (model.find(key) !== undefined) model.delete(key);
    model.end();
  }

  compact(revision: number): void {
    this.world.apply(() => assert.equal(this.world.store.compact(revision), undefined));
    this.compactionHashes.set(revision, this.model.compact(revision));
  }

  continueCompaction(records: number): void {
    this.world.continueRemoval(records);
  }

  restore(bump: number): void {
    const { backend } = this.world;
    const raised = this.model.revision + bump;
    this.world.apply(() => {
      backend.putRecord(raised, 0, false, EMPTY_BYTES, 0, 0);
      backend.put("meta", SCHEDULED_COMPACTION, revisionKey(raised, 0, false));
    });
    this.model.raise(raised);
    this.reopen(false);
  }

  restart(): void {
    const hasCheckpoint = this.world.store.quiescentIndex !== undefined;
    if (hasCheckpoint) this.world.writeCheckpoint();
    this.reopen(hasCheckpoint);
  }

  mustAgree(revision: number, where: string): void {
    const { model, world } = this;
    const { store, backend, storage } = world;
    world.commit();
    for (const { revision, hash } of store.compactionHashes)
      assert.equal(hash, this.compactionHashes.get(revision), `compaction, ${where}`);

    const root = backend.pinCommitted();
    const hasher = store.recordHasher();
    storage.load(root, (chunk) => chunk.visit(hasher.add));
    assert.equal(hasher.value, model.hashKv(model.revision), `initial check, ${where}`);

    const hashFile: HashFile = (options, onHash) => {
      const job = new RecordHash(storage.reader, root, options);
      while (!job.run());
      onHash(job.hash);
      return true;
    };
    // Both tasks begin before either has completed the hash. Sometimes writes come first.
    const { unhashedCompaction } = store;
    const delegates =
      unhashedCompaction === undefined || model.revision % 3 === 0 ? [] : [undefined, hashFile];
    for (const task of delegates.map((delegate) => store.hashKv(unhashedCompaction!, delegate))) {
      world.run(task);
      assert.ok(task.outcome !== undefined && task.outcome.error === undefined);
      assert.equal(
        task.outcome.result.hash,
        this.compactionHashes.get(unhashedCompaction!),
        `on request, ${where}`,
      );
      this.completedOnRequest++;
    }
    const isKnown =
      revision === unhashedCompaction || store.compactionHashes.some((known) => known.revision === revision);
    for (const delegate of isKnown ? [] : [undefined, hashFile]) {
      const task = store.hashKv(revision, delegate);
      world.run(task);
      assert.ok(task.outcome !== undefined && task.outcome.error === undefined);
      assert.equal(task.outcome.result.hash, model.hashKv(revision), `${delegate?.name ?? "scan"}, ${where}`);
    }
    root.release();
  }

  private reopen(hasCheckpoint: boolean): void {
    const { disk } = this.world;
    this.world.commit();
    this.world.close();
    this.world = new World(disk, hasCheckpoint ? readCheckpoint(disk) : undefined, {
      hashedAtOnceBytesMax: this.hashedAtOnceBytesMax,
    });
  }
}
