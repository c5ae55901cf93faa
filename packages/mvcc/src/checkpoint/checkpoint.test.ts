import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import { DiskError } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { contentsOf } from "../index/index-contents.ts";
import { CHECKPOINT, readCheckpoint, World } from "../testing/checkpoint-world.ts";
import { CheckpointDiscarded } from "./checkpoint-format.ts";
import { CheckpointReading, CheckpointWriting, removeCheckpoint } from "./checkpoint-work.ts";

/**
 * A store with a history. It writes a checkpoint while writes go on, and `tail` more records
 * follow.
 */
function worldOf(seed: number, tail: number): World {
  const random = new SeededRandom(seed);
  const world = new World(new FaultyDisk());
  const writes = (count: number) => {
    for (let i = 0; i < count; i++) world.write(random);
  };
  writes(400);
  if (random.below(2) === 0) {
    world.compact(1 + random.below(world.store.currentRevision));
    writes(random.below(200));
  }
  world.writeCheckpoint(() => writes(random.below(4)));
  writes(tail);
  world.commit();
  return world;
}

test("an index restored from a checkpoint and its tail equals one from a full read", () => {
  for (let seed = 0; seed < (IS_LONG ? 16 : 3); seed++) {
    const world = worldOf(seed, seed % 3 === 0 ? 0 : seed * 20);
    const live = contentsOf(world.index);
    world.close();
    const full = new World(world.disk);
    full.close();
    const quick = new World(world.disk, readCheckpoint(world.disk));
    quick.close();
    assert.deepEqual(contentsOf(quick.index), contentsOf(full.index), `seed ${seed}`);
    assert.deepEqual(contentsOf(quick.index), live, `seed ${seed}`);
    assert.deepEqual(quick.leases.attached, full.leases.attached);
    assert.deepEqual(quick.leases.attached, world.leases.attached);
    assert.equal(quick.store.currentRevision, full.store.currentRevision);
    assert.equal(quick.store.compactRevision, full.store.compactRevision);
  }
});

test("a store continues from a checkpoint as from a full read: writes, compaction, another checkpoint", () => {
  for (let seed = 0; seed < (IS_LONG ? 5 : 2); seed++) {
    const first = worldOf(seed, 50);
    first.close();
    const worlds = [new World(first.disk.fork()), new World(first.disk, readCheckpoint(first.disk))] as const;
    const contents = worlds.map((world) => {
      const random = new SeededRandom(seed);
      for (let i = 0; i < 200; i++) world.write(random);
      world.compact(world.store.currentRevision - 100);
      for (let i = 0; i < 50; i++) world.write(random);
      world.store.invariants();
      world.writeCheckpoint();
      world.close();
      return contentsOf(new World(world.disk, readCheckpoint(world.disk)).index);
    });
    assert.deepEqual(contents[0], contents[1]);
  }
});

test("values are reloaded into memory from the database", () => {
  const world = worldOf(5, 100);
  world.close();
  const quick = new World(world.disk, readCheckpoint(world.disk));
  const warm = quick.store.warming();
  quick.storage.load(quick.storage.opened, (chunk) => chunk.visit(warm));
  quick.store.reclaim();
  quick.store.invariants();
  for (let slot = 0; slot < quick.index.slots.end; slot++) assert.ok(!quick.index.records.isCold(slot));
});

test("a checkpoint that is truncated anywhere, or has any bit flipped, is discarded", () => {
  const world = worldOf(11, 20);
  world.close();
  const whole = bytesOf(world.disk);
  const random = new SeededRandom(1);
  const lengths = [
    0,
    1,
    7,
    8,
    19,
    20,
    whole.length - 1,
    ...Array.from({ length: 200 }, () => random.below(whole.length)),
  ];
  for (const length of lengths) {
    setBytes(world.disk, whole.subarray(0, length));
    assert.throws(() => readCheckpoint(world.disk), CheckpointDiscarded, `cut off at ${length}`);
  }
  for (let i = 0; i < 300; i++) {
    const at = i < 100 ? i : random.below(whole.length);
    const flipped = Uint8Array.from(whole);
    flipped[at] = (flipped[at] as number) ^ (1 << random.below(8));
    setBytes(world.disk, flipped);
    assert.throws(() => readCheckpoint(world.disk), CheckpointDiscarded, `flipped at ${at}`);
  }
  // A power failure can leave other bytes behind the end of the file.
  for (const bytes of [whole, Uint8Array.from([...whole, 0])]) {
    setBytes(world.disk, bytes);
    readCheckpoint(world.disk);
  }
});

test("a checkpoint of another member, another compaction or a later database is discarded", () => {
  const world = worldOf(12, 0);
  world.close();
  for (const change of [
    { clusterId: 1n },
    { memberId: 1n },
    { writerId: 0n },
    { finishedMark: 1e6 },
    { scheduledMark: 1e6 },
    { consistentIndex: 5 },
  ])
    assert.throws(() => readCheckpoint(world.disk, change), CheckpointDiscarded);
  readCheckpoint(world.disk);
});

test("a checkpoint is used after a kill at any step of a compaction up to its revision", () => {
  let interrupted = 0;
  for (let seed = 0; seed < (IS_LONG ? 200 : 16); seed++) {
    const random = new SeededRandom(seed);
    const world = worldOf(seed, random.below(100));
    const { store } = world;
    const { revision } = new CheckpointReading(world.disk, CHECKPOINT, { nodeEntriesMax: 8, hashSeed: 1 })
      .head;
    const first = store.compactRevision + 2;
    if (first >= revision) continue;
    if (seed % 2 === 0) world.compact(first + random.below(revision - first));
    const last = seed % 4 < 2 ? revision : revision - random.below(revision - store.compactRevision);
    world.apply(() => assert.equal(store.compact(last), undefined));
    for (let steps = random.below(100); steps > 0; steps--) {
      world.continueRemoval(10);
      world.write(random);
    }
    world.commit();
    if (store.compaction !== undefined) interrupted++;
    world.close();
    const copy = world.disk.fork();
    const [quick, full] = [new World(copy, readCheckpoint(copy)), new World(world.disk)].map((restarted) => {
      restarted.finishRemovals();
      // New keys take the slots that the compaction has freed.
      const later = new SeededRandom(seed);
      for (let i = 0; i < 50; i++) restarted.write(later);
      restarted.store.invariants();
      const hash = restarted.store.hashKv(0);
      restarted.run(hash);
      return [contentsOf(restarted.index), restarted.leases.attached, hash.outcome];
    });
    assert.deepEqual(quick, full, `seed ${seed}`);
  }
  assert.ok(interrupted >= 3, `${interrupted} compactions were interrupted`);
});

test("a database compacted beyond its checkpoint is read in full", () => {
  const world = worldOf(13, 100);
  world.compact(world.store.currentRevision - 50);
  world.close();
  assert.throws(() => readCheckpoint(world.disk), /compacted beyond it/);
});

test("a database with another history, or an older one, is read in full", () => {
  const [own, other] = [1, 2].map((seed) => {
    const random = new SeededRandom(seed);
    const world = new World(new FaultyDisk());
    for (let i = 0; i < 300; i++) world.write(random);
    const older = world.disk.fork();
    world.writeCheckpoint();
    world.close();
    return { disk: world.disk, older };
  }) as [Written, Written];
  readCheckpoint(own.disk);
  const checkpoint = bytesOf(own.disk);
  setBytes(other.disk, checkpoint);
  assert.throws(() => readCheckpoint(other.disk), /not the one|ends before/);
  setBytes(own.older, checkpoint);
  assert.throws(() => readCheckpoint(own.older), /ends before it/);
});

interface Written {
  readonly disk: FaultyDisk;
  readonly older: FaultyDisk;
}

test("receiving or replacing the database removes the checkpoint", () => {
  const world = worldOf(16, 0);
  world.close();
  removeCheckpoint(world.disk, CHECKPOINT);
  world.disk.crash(new SeededRandom(1));
  assert.ok(!world.disk.exists(CHECKPOINT));
  removeCheckpoint(world.disk, CHECKPOINT);
});

test("abandoning a checkpoint succeeds even if its file was already removed", () => {
  const disk = new FaultyDisk();
  disk.makeDirectory("/member");
  const writing = new CheckpointWriting(disk, CHECKPOINT);
  removeCheckpoint(disk, CHECKPOINT);
  writing.abandon();
  assert.deepEqual(disk.list("/member"), []);
});

test("a full disk leaves the last checkpoint, and no space used", () => {
  const world = worldOf(17, 300);
  world.disk.intercept = (operation) => {
    if (operation.kind === "write" && operation.bytes.length > 1000)
      throw new DiskError("ENOSPC", CHECKPOINT, "no space left on device");
    return undefined;
  };
  assert.throws(() => world.writeCheckpoint(), DiskError);
  world.disk.intercept = undefined;
  world.close();
  assert.deepEqual(world.disk.list("/member"), ["index-checkpoint", "snap"]);
  readCheckpoint(world.disk);
});

test("after any power failure, a restored checkpoint agrees with a full read", () => {
  let used = 0;
  for (let seed = 0; seed < 10; seed++) {
    const random = new SeededRandom(seed);
    const world = worldOf(seed, 30);
    const images: FaultyDisk[] = [];
    // Write a second checkpoint over the first. The power may fail at any operation on the disk.
    const begin = world.disk.operationCount;
    const failing = new Set(Array.from({ length: 4 }, () => begin + random.below(40)));
    world.disk.intercept = (_, at) => {
      if (failing.has(at)) images.push(world.disk.fork());
      return undefined;
    };
    world.writeCheckpoint(() => {
      world.write(random);
      if (random.below(10) === 0) world.commit();
    });
    world.disk.intercept = undefined;
    images.push(world.disk.fork());
    world.close();
    for (const disk of images) {
      disk.crash(random);
      if (isUsed(disk, seed)) used++;
    }
  }
  assert.ok(used > 10, `only ${used} of the checkpoints were of use`);
});

/** Whether the checkpoint is used. If it is, the index must equal that of a full read. */
function isUsed(disk: FaultyDisk, seed: number): boolean {
  if (!disk.exists(CHECKPOINT)) return false;
  const full = new World(disk.fork());
  full.close();
  try {
    const quick = new World(disk, readCheckpoint(disk));
    quick.close();
    assert.deepEqual(contentsOf(quick.index), contentsOf(full.index), `seed ${seed}`);
    return true;
  } catch (error) {
    if (!(error instanceof CheckpointDiscarded)) throw error;
    return false;
  }
}

function bytesOf(disk: FaultyDisk, path = CHECKPOINT): Uint8Array {
  const file = disk.open(path, "read");
  const bytes = new Uint8Array(file.size());
  file.read(bytes, 0, bytes.length, 0);
  file.close();
  return bytes;
}

function setBytes(disk: FaultyDisk, bytes: Uint8Array): void {
  const file = disk.open(CHECKPOINT, "create");
  file.write(bytes, 0, bytes.length, 0);
  file.close();
}
