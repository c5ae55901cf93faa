import assert from "node:assert/strict";
import { test } from "node:test";
import type { MvccStore } from "../mvcc-store.ts";
import { CheckedReads } from "./checked-reads.ts";
import { CheckedWrites } from "./checked-writes.ts";
import type { StoreModel } from "./store-model.ts";
import { StoreWorld, type WorldOptions } from "./store-world.ts";

/** Makes random calls to a store and its model. */
class Comparison {
  private readonly model: StoreModel;
  private readonly reads: CheckedReads;
  private readonly writes: CheckedWrites;

  constructor(private readonly world: StoreWorld) {
    this.model = world.model;
    this.reads = new CheckedReads(world);
    this.writes = new CheckedWrites(world, this.reads);
  }

  /** A restart of the world replaces it. */
  private get store(): MvccStore {
    return this.world.store;
  }

  step(): void {
    switch (this.world.random.below(14)) {
      case 0:
      case 1:
      case 2:
      case 3:
        return this.writes.putOne();
      case 4:
        return this.writes.put();
      case 5:
        return this.writes.deleteRange();
      case 6:
      case 7:
        return this.writes.txn();
      case 8:
        return this.reads.get();
      case 9:
        return this.reads.range();
      case 10:
        return this.reads.stream(() => this.writes.putOne());
      case 11:
        return this.reads.hash();
      case 12:
        return this.world.requests.chance(6) ? this.compact() : this.world.runCompaction();
      default:
        if (this.world.requests.chance(5)) this.world.backend.forgetPages();
        if (this.world.requests.chance(4)) this.writes.deleteKeys();
        return this.store.reclaim();
    }
  }

  compact(): void {
    const revision = Math.max(-1, this.model.revision - this.world.random.below(20) + 1);
    const error = this.store.compact(revision);
    if (revision <= this.model.compacted) assert.equal(error, "ErrGRPCCompacted");
    else if (revision > this.model.revision) assert.equal(error, "ErrGRPCFutureRev");
    else {
      assert.equal(error, undefined);
      const compact = this.model.compacted;
      const isHashed = this.store.compactionsScheduled - this.store.compactionsFinished === 1;
      // Suspended reads below the new revision already know their responses, so the model can drop
      // the data.
      const hash = this.model.compact(revision);
      if (isHashed) {
        this.world.hashes.set(revision, { hash, compact });
        while (this.world.hashes.size > 10) this.world.hashes.delete(Math.min(...this.world.hashes.keys()));
      }
    }
  }

  play(steps: number): void {
    for (let step = 0; step < steps; step++) {
      const before = this.model.revision;
      this.step();
      if (this.model.revision > before) this.world.checkEvents();
      if (this.world.requests.chance(2)) this.world.resume();
      assert.equal(this.store.currentRevision, this.model.revision);
      if (step % 20 === 0) {
        this.store.invariants();
        this.world.checkLeases();
      }
      if (this.world.requests.chance(150)) this.world.restart();
    }
    this.world.finishCompactions();
    this.store.invariants();
    const stored = this.world.backend.records.map((record) => [record.main, record.sub, record.tombstone]);
    const modelled = this.model.changes.map((change) => [change.main, change.sub, change.kv === undefined]);
    assert.deepEqual(stored, modelled, "the database holds what the model holds");
  }
}

const settings: readonly Omit<WorldOptions, "seed">[] = [
  { missing: false, nodeEntriesMax: 4, budgetMax: 3 },
  { missing: true, nodeEntriesMax: 4, budgetMax: 3 },
  { missing: true, nodeEntriesMax: 5, budgetMax: 50, valueBytesMax: 3000 },
  { missing: true, nodeEntriesMax: 64, budgetMax: 2000, valueBytesMax: 0 },
];

for (const setting of settings) {
  const { missing, nodeEntriesMax, budgetMax, valueBytesMax } = setting;
  const name = `missing pages ${missing}, ${nodeEntriesMax} entries a node, budget ${budgetMax}, arena ${valueBytesMax}`;
  test(`the store responds as the model does: ${name}`, () => {
    let misses = 0;
    for (let seed = 1; seed <= 7; seed++) {
      const world = new StoreWorld({ ...setting, seed });
      try {
        new Comparison(world).play(300);
      } catch (error) {
        if (error instanceof Error) error.message += `\nseed ${seed}: ${world.store.describe()}`;
        throw error;
      }
      misses += world.misses;
    }
    if (missing) assert.ok(misses > 100, "pages were missing");
  });
}
