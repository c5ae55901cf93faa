import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { createDeleteRangeRequest } from "@etcd-ts/proto";
import { RecordHash, type RecordHashOptions } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { World } from "../testing/checkpoint-world.ts";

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
    if ("except" in options.kept) supersededCount += options.kept.except.length;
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
