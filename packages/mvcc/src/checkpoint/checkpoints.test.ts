import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { contentsOf } from "../index/index-contents.ts";
import { CHECKPOINT, DATABASE, IDENTITY, readCheckpoint, World } from "../testing/checkpoint-world.ts";
import { CheckpointWriting } from "./checkpoint-work.ts";
import { type CheckpointCommand, Checkpoints } from "./checkpoints.ts";

const PACE = {
  keysMin: 10,
  changes: 100,
  changesAfterInterval: 10,
  changesAtStop: 10,
  intervalMs: 1000,
  pauseMsMin: 100,
  pauseMsPerKey: 0,
};

/** A world that writes checkpoints as the host does. */
class Host {
  readonly world: World;
  readonly kinds: string[] = [];
  readonly checkpoints: Checkpoints;
  private readonly random = new SeededRandom(3);
  private readonly waiting: (() => void)[] = [];
  private writing: CheckpointWriting | undefined;
  private nowMs = 0;
  /** Records that the start read in addition to the checkpoint. */
  readonly added: number = 0;
  /** If true, commands are recorded but not executed. */
  isHeldUp = false;

  /**
   * Creates a new disk by default. If the given disk has a checkpoint, the world starts from it.
   */
  constructor(disk = new FaultyDisk()) {
    const read = disk.exists(CHECKPOINT) ? readCheckpoint(disk) : undefined;
    this.world = new World(disk, read);
    const { store, backend } = this.world;
    this.checkpoints = new Checkpoints({
      ...IDENTITY,
      store,
      backend,
      pace: PACE,
      command: (command) => this.obey(command),
      clockMs: () => 0,
      whenCommitted: (index, then) => {
        if (backend.committedIndex >= index) then();
        else this.waiting.push(then);
      },
    });
    if (read !== undefined) {
      this.checkpoints.startedFrom(read);
      this.added = read.added;
    }
    this.checkpoints.run(0);
  }

  write(count: number): void {
    for (let i = 0; i < count; i++) this.world.write(this.random);
  }

  commit(): void {
    this.world.commit();
    for (const then of this.waiting.splice(0)) then();
  }

  /** Lets time pass. Returns the commands that were given. */
  pass(ms: number): string[] {
    this.kinds.length = 0;
    for (const end = this.nowMs + ms; this.nowMs < end; this.nowMs += 5) this.checkpoints.run(this.nowMs);
    return [...this.kinds];
  }

  private obey(command: CheckpointCommand): void {
    this.kinds.push(command.kind);
    if (this.isHeldUp) return;
    if (command.kind === "checkpoint-block") {
      this.writing ??= new CheckpointWriting(this.world.disk, CHECKPOINT);
      this.writing.add(command.block);
      this.checkpoints.onBlockWritten();
      return;
    }
    if (command.kind === "abandon-checkpoint") this.writing?.abandon();
    else {
      const { pageBytes } = this.world.storage.opened;
      this.writing?.finish(command.revision, { path: DATABASE, pageBytes, root: command.root });
      this.checkpoints.onEnd(this.nowMs);
    }
    this.writing = undefined;
  }
}

test("a checkpoint is written when enough has changed, not sooner than the pause, and ends when the database is durable", () => {
  const host = new Host();
  host.write(150);
  assert.deepEqual(host.pass(100), []);
  assert.ok(!host.pass(100).includes("end-checkpoint"), "the database is not durable yet");
  assert.ok(!host.world.disk.exists(CHECKPOINT));
  host.write(20);
  host.commit();
  assert.deepEqual(host.kinds.at(-1), "end-checkpoint");
  host.commit();
  const live = contentsOf(host.world.index);
  host.world.close();
  assert.deepEqual(contentsOf(new World(host.world.disk, readCheckpoint(host.world.disk)).index), live);
  assert.equal(host.world.backend.openReaders, 0, "the root is let go");
});

test("few changes wait for the interval, and no changes cause no checkpoint", () => {
  const host = new Host();
  host.write(150);
  host.commit();
  host.pass(200);
  host.write(20);
  host.commit();
  assert.deepEqual(host.pass(800), []);
  assert.equal(host.pass(400).at(-1), "end-checkpoint");
  assert.deepEqual(host.pass(3000), []);
});

test("a removal waits for the checkpoint in progress, which stays valid after it", () => {
  const host = new Host();
  const { world } = host;
  host.write(150);
  host.pass(200);
  world.apply(() => world.store.compact(100));
  assert.equal(world.store.compaction?.run(1000), "more");
  assert.equal(world.store.counters.compactedRecords, 0);
  host.commit();
  world.finishRemovals();
  assert.deepEqual(host.pass(500), []);
  world.close();
  assert.deepEqual(
    contentsOf(new World(world.disk, readCheckpoint(world.disk)).index),
    contentsOf(world.index),
  );
});

test("a compaction beyond the last checkpoint gets a new checkpoint at once, but not twice within a pause", () => {
  const host = new Host();
  const { world } = host;
  const compact = () => world.apply(() => world.store.compact(world.store.currentRevision));
  host.write(50);
  compact();
  assert.ok(host.pass(50).length > 0, "the pause does not apply");
  host.write(20);
  compact();
  host.commit();
  assert.deepEqual(host.pass(20), [], "the first removal is not delayed again");
  world.apply(() => world.run(world.store.compaction!));
  host.commit();
  assert.deepEqual(host.pass(20), [], "nor is the second");
  world.finishRemovals();
  assert.equal(host.pass(200).at(-1), "end-checkpoint");
  world.close();
  readCheckpoint(world.disk);
});

test("a clean stop writes a checkpoint only if enough has changed", () => {
  const host = new Host();
  host.write(150);
  host.commit();
  host.pass(200);
  assert.equal(host.checkpoints.atStop(), undefined);
  host.write(30);
  const last = host.checkpoints.atStop();
  assert.equal(last?.revision, host.world.store.currentRevision);
  assert.ok([...last!.blocks()].length >= 2);
});

test("a member may stop while the end of a checkpoint is being written, and begins none after", () => {
  const host = new Host();
  host.write(150);
  host.commit();
  host.isHeldUp = true;
  const endOf = (kinds: string[]) => kinds.filter((kind) => kind === "end-checkpoint");
  host.pass(200);
  while (endOf(host.kinds).length === 0) {
    host.checkpoints.onBlockWritten();
    host.pass(5);
  }
  host.write(30);
  assert.ok([...host.checkpoints.atStop()!.blocks()].length >= 2);
  assert.deepEqual(host.pass(5000), []);
});

test("a database without checksums gets no checkpoint", () => {
  const first = new Host();
  first.write(200);
  first.commit();
  const disk = first.world.disk.fork();
  // Upstream writes zeros where a meta page has the root's checksum.
  disk.writeFile(
    DATABASE,
    disk
      .readFile(DATABASE)
      .fill(0, 80, 88)
      .fill(0, 4096 + 80, 4096 + 88),
  );
  const host = new Host(disk);
  host.write(200);
  assert.deepEqual([host.pass(200), host.checkpoints.atStop()], [[], undefined]);
  assert.notDeepEqual(first.pass(200), []);
});

test("small stores write no checkpoint", () => {
  const host = new Host();
  host.write(5);
  host.commit();
  assert.deepEqual(host.pass(5000), []);
  assert.equal(host.checkpoints.atStop(), undefined);
});

test("a start from a checkpoint reads the records behind it, which count towards the next", () => {
  const host = new Host();
  host.write(150);
  host.commit();
  host.pass(200);
  host.write(60);
  host.commit();
  host.world.close();
  const next = new Host(host.world.disk);
  assert.deepEqual(contentsOf(next.world.index), contentsOf(host.world.index));
  assert.ok(next.added >= 40, `${next.added} records were read`);
  next.write(100);
  assert.ok(next.pass(200).length > 0, "one is due");
});
