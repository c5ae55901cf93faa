import { strict as assert } from "node:assert";
import { describe, it } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { IS_LONG } from "@etcd-ts/base/testing";
import fc from "fast-check";
import type { Disk, DiskFile } from "../disk/disk.ts";
import { type DiskOperation, FaultyDisk } from "../testing/faulty-disk.ts";
import {
  type ContractOptions,
  ContractRun,
  type CrashingDisk,
  PlannedCrash,
  type RunOfKeys,
  randomScenario,
  type Step,
} from "./database-contract.ts";
import { FreeList } from "./free-list.ts";

const PATH = "/db";

/** A faulty disk for the contract. `mistake` can skip changes, to plant a bug. */
function crashingDisk(
  seed: number,
  mistake?: (operation: DiskOperation) => "skip" | undefined,
  wrap: (disk: FaultyDisk) => Disk = (disk) => disk,
): CrashingDisk {
  const disk = new FaultyDisk();
  const random = new SeededRandom(seed);
  let failsAt = Number.POSITIVE_INFINITY;
  disk.intercept = (operation, index) => {
    if (index >= failsAt) throw new PlannedCrash();
    return mistake?.(operation);
  };
  return {
    disk: wrap(disk),
    failAt: (at) => {
      failsAt = disk.operationCount + at;
    },
    crash: () => {
      failsAt = Number.POSITIVE_INFINITY;
      if (random.below(4) === 0) disk.crashForgettingAll();
      else disk.crash(random);
    },
  };
}

function play(host: CrashingDisk, steps: readonly Step[], options: Partial<ContractOptions> = {}): void {
  new ContractRun(host, PATH, { pageBytes: 1024, ...options }).run(steps);
}

/** In how many of `count` scenarios a planted bug was noticed. */
function caught(count: number, scenario: (seed: number) => void): number {
  let failures = 0;
  for (let seed = 1; seed <= count; seed++) {
    try {
      scenario(seed);
    } catch (error) {
      // Only these errors count: a mistake in the planted bug itself proves nothing.
      if (!(error instanceof Error) || !/^(Assertion|Database)Error$/.test(error.name)) throw error;
      failures++;
    }
  }
  return failures;
}

describe("database against the reference model", () => {
  it("the database keeps its content, readers and pages consistent in any scenario", () => {
    const run: fc.Arbitrary<RunOfKeys> = fc.record({
      bucket: fc.nat(2),
      from: fc.nat(60),
      count: fc.nat(40),
      stride: fc.integer({ min: 1, max: 3 }),
      bytes: fc.option(fc.constantFrom(0, 8, 30, 100, 300, 700, 2500, 9000), { nil: undefined, freq: 2 }),
    });
    const runs = fc.array(run, { maxLength: 4 });
    const step: fc.Arbitrary<Step> = fc.oneof(
      { weight: 6, arbitrary: fc.record({ kind: fc.constant("commit" as const), runs }) },
      { weight: 3, arbitrary: fc.record({ kind: fc.constant("crash" as const), runs, at: fc.nat(7) }) },
      fc.constant<Step>({ kind: "pin" }),
      fc.nat(11).map((pick): Step => ({ kind: "unpin", pick })),
      fc.constant<Step>({ kind: "find-free-pages" }),
      fc.record({ kind: fc.constant("reopen" as const), findFreePages: fc.boolean() }),
    );
    fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), fc.nat(), (steps, seed) =>
        play(crashingDisk(seed), steps),
      ),
      { numRuns: IS_LONG ? 100 : 10 },
    );
  });

  it("the database stays consistent in long random scenarios with crashes at any disk operation", () => {
    for (let seed = 1; seed <= (IS_LONG ? 12 : 3); seed++) {
      const pageBytes = seed % 3 === 0 ? 4096 : 1024;
      play(crashingDisk(seed), randomScenario(new SeededRandom(seed), 60, true), { pageBytes });
    }
  });

  it("the database stays consistent with a tiny cache", () => {
    for (let seed = 100; seed < 103; seed++) {
      play(crashingDisk(seed), randomScenario(new SeededRandom(seed), 50, true), {
        database: { cacheBytes: 1 },
      });
    }
  });
});

describe("planted bugs are caught", () => {
  const SCENARIOS = 6;
  const scenario = (seed: number, crashes: boolean) => randomScenario(new SeededRandom(seed), 40, crashes);

  it("the model catches a skipped sync", () => {
    const host = (seed: number) => {
      let syncs = 0;
      return crashingDisk(seed, (operation) =>
        operation.kind === "sync" && syncs++ > 0 ? "skip" : undefined,
      );
    };
    assert.ok(caught(SCENARIOS, (seed) => play(host(seed), scenario(seed, true))) > 0);
  });

  it("the model catches a skipped sync before the meta page", () => {
    const host = (seed: number) => {
      let syncs = 0;
      return crashingDisk(seed, (operation) =>
        operation.kind === "sync" && operation.file === 0 && syncs++ > 0 && syncs % 2 === 0
          ? "skip"
          : undefined,
      );
    };
    assert.ok(caught(SCENARIOS, (seed) => play(host(seed), scenario(seed, true))) > 0);
  });

  it("the model catches a meta page written before its data", () => {
    const host = (seed: number) => crashingDisk(seed, undefined, (disk) => new MetaFirstDisk(disk));
    assert.ok(caught(SCENARIOS, (seed) => play(host(seed), scenario(seed, true))) > 0);
  });

  it("the model catches page reuse that ignores readers", () => {
    const options = { forgetsReaders: true };
    assert.ok(caught(SCENARIOS, (seed) => play(crashingDisk(seed), scenario(seed, false), options)) > 0);
  });

  it("the model catches page reuse before the meta page is durable", () => {
    const { freed } = FreeList.prototype;
    FreeList.prototype.freed = function (this: FreeList, _transaction, page, pages) {
      this.giveBack(page, pages);
    };
    try {
      assert.ok(caught(SCENARIOS, (seed) => play(crashingDisk(seed), scenario(seed, true))) > 0);
    } finally {
      FreeList.prototype.freed = freed;
    }
  });

  it("the model reports nothing without a planted bug", () => {
    assert.equal(
      caught(SCENARIOS, (seed) => play(crashingDisk(seed), scenario(seed, seed % 2 === 0))),
      0,
    );
  });
});

/** Delays data pages until the meta page of their commit was written and synced. */
class MetaFirstDisk extends FaultyDisk {
  constructor(private readonly disk: FaultyDisk) {
    super();
  }

  override open(path: string, mode: "read" | "write" | "create" | "open-or-create"): DiskFile {
    const file = this.disk.open(path, mode);
    return mode === "write" ? metaFirst(file) : file;
  }

  override rename(from: string, to: string): void {
    this.disk.rename(from, to);
  }

  override exists(path: string): boolean {
    return this.disk.exists(path);
  }

  override syncDirectory(path: string): void {
    this.disk.syncDirectory(path);
  }
}

function metaFirst(file: DiskFile): DiskFile {
  let held: { bytes: Uint8Array; position: number }[] = [];
  return {
    path: file.path,
    read: (target, offset, length, position) => {
      for (const { bytes, position: at } of held) {
        if (position >= at && position + length <= at + bytes.length) {
          target.set(bytes.subarray(position - at, position - at + length), offset);
          return length;
        }
      }
      return file.read(target, offset, length, position);
    },
    write: (source, offset, length, position) => {
      if (position > 1024) {
        held.push({ bytes: source.slice(offset, offset + length), position });
        return;
      }
      file.write(source, offset, length, position);
      file.sync();
      for (const { bytes, position: at } of held) file.write(bytes, 0, bytes.length, at);
      held = [];
    },
    truncate: (length) => file.truncate(length),
    sync: () => file.sync(),
    size: () => file.size(),
    tryLock: (kind) => file.tryLock(kind),
    hasItsName: () => file.hasItsName(),
    close: () => file.close(),
  };
}
