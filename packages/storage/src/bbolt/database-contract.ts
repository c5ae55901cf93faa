/**
 * For tests: runs a scenario of commits, readers, reopenings and crashes on a database and on a
 * reference model, and throws at the first difference. After every commit the page check runs, and
 * the contents must equal the model, also for every pinned reader at its old root.
 *
 * After a crash the contents must be those of the last reported commit, or of the one that was
 * in progress.
 */

import { strict as assert } from "node:assert";
import { compareBytes, keyBytes, keyString, type Random, utf8Bytes } from "@etcd-ts/base";
import type { Disk } from "../disk/disk.ts";
import type { NodeReference, Tree } from "./checksum.ts";
import { createDatabase } from "./create-database.ts";
import { type Commit, Database, type DatabaseOptions } from "./database.ts";
import { OperationPacker } from "./operation-batch.ts";
import { checkDatabase } from "./page-check.ts";
import { readNode } from "./page-store.ts";
import { FOUND, rootBucket, TreeCursor } from "./tree-cursor.ts";

/**
 * `count` keys from number `from` on, `stride` apart. They are put with values of `bytes` bytes, or
 * deleted if that is undefined.
 */
export interface RunOfKeys {
  readonly bucket: number;
  readonly from: number;
  readonly count: number;
  readonly stride: number;
  readonly bytes: number | undefined;
}

export type Step =
  | { readonly kind: "commit"; readonly runs: readonly RunOfKeys[] }
  /**
   * The process ends at the `at`-th disk operation of this commit, if it has that many, and the
   * power fails.
   */
  | { readonly kind: "crash"; readonly runs: readonly RunOfKeys[]; readonly at: number }
  | { readonly kind: "pin" }
  /** Ends the reader at this position, modulo their number. */
  | { readonly kind: "unpin"; readonly pick: number }
  | { readonly kind: "reopen"; readonly findFreePages: boolean }
  | { readonly kind: "find-free-pages" };

/** How the scenario makes the disk fail. */
export interface CrashingDisk {
  readonly disk: Disk;
  /** Makes the `at`-th change from now on throw. */
  failAt(at: number): void;
  /** Cancels `failAt`, and cuts the power. */
  crash(): void;
}

export const CONTRACT_BUCKETS = ["first", "key", "other"] as const;
export const CONTRACT_OPTIONS: DatabaseOptions = {
  buckets: CONTRACT_BUCKETS.map((name) => ({ name, fill: name === "key" ? 0.9 : 0.5 })),
  growthBytes: 32 * 1024,
};

type Model = ReadonlyMap<string, Uint8Array>[];

interface Pin {
  readonly transaction: number;
  readonly root: NodeReference;
  readonly highWaterMark: number;
  readonly model: Model;
}

export interface ContractOptions {
  readonly pageBytes: number;
  readonly database?: Partial<DatabaseOptions>;
  /** A planted bug: the commit assumes that nothing reads old roots. */
  readonly forgetsReaders?: boolean;
}

export class ContractRun {
  private database: Database;
  private model: Model = CONTRACT_BUCKETS.map(() => new Map());
  private pins: Pin[] = [];
  private counter = 0;

  constructor(
    private readonly host: CrashingDisk,
    private readonly path: string,
    private readonly options: ContractOptions,
  ) {
    assert.ok(createDatabase(host.disk, path, CONTRACT_BUCKETS, options.pageBytes));
    this.database = this.open();
    this.database.findFreePages(Number.POSITIVE_INFINITY);
  }

  run(steps: readonly Step[]): void {
    for (const step of steps) this.step(step);
    this.verify();
    this.database.close();
  }

  private step(step: Step): void {
    switch (step.kind) {
      case "commit":
        this.apply(step.runs);
        this.onCommitted(this.commit());
        return;
      case "crash":
        this.crash(step.runs, step.at);
        return;
      case "pin": {
        const { transaction, root, highWaterMark } = this.database;
        this.pins.push({ transaction, root, highWaterMark, model: this.model });
        return;
      }
      case "unpin":
        this.pins.splice(step.pick % Math.max(1, this.pins.length), 1);
        return;
      case "reopen":
        this.database.close();
        this.reopen();
        if (step.findFreePages) this.database.findFreePages(Number.POSITIVE_INFINITY);
        return;
      case "find-free-pages":
        this.database.findFreePages(4 * this.options.pageBytes);
    }
  }

  private commit(): Commit {
    const readers = this.options.forgetsReaders ? [] : this.pins.map(({ transaction }) => transaction);
    return this.database.commit({ readers });
  }

  private onCommitted(commit: Commit): void {
    assert.equal(commit.size, commit.highWaterMark * this.options.pageBytes);
    assert.ok(commit.sizeInUse <= commit.size && commit.sizeInUse > 0);
    this.verify();
  }

  private crash(runs: readonly RunOfKeys[], at: number): void {
    const before = this.model;
    this.apply(runs);
    this.host.failAt(at);
    let reported = false;
    try {
      this.commit();
      reported = true;
    } catch (error) {
      if (!(error instanceof PlannedCrash)) throw error;
    }
    const after = this.model;
    this.host.crash();
    this.reopen();
    const content = this.content(this.database);
    const isAfter = sameModel(content, after);
    assert.ok(isAfter || !reported, "a reported commit is missing after a crash");
    assert.ok(isAfter || sameModel(content, before), "content after a crash is that of no commit");
    this.model = isAfter ? after : before;
    this.verify();
  }

  private reopen(): void {
    this.pins = [];
    this.database = this.open();
  }

  private open(): Database {
    const database = Database.open(this.host.disk, this.path, {
      ...CONTRACT_OPTIONS,
      ...this.options.database,
    });
    assert.ok(database !== undefined, "the lock is free");
    return database;
  }

  private apply(runs: readonly RunOfKeys[]): void {
    const packer = new OperationPacker(64, 2);
    const next = this.model.map((bucket) => new Map(bucket));
    for (const run of runs) {
      for (let i = 0; i < run.count; i++) {
        const key = contractKey(run.bucket, run.from + i * run.stride);
        if (run.bytes === undefined) {
          packer.delete(run.bucket, key);
          next[run.bucket]!.delete(keyString(key));
        } else {
          const value = new Uint8Array(run.bytes).fill(++this.counter);
          packer.put(run.bucket, key, value);
          next[run.bucket]!.set(keyString(key), value);
        }
      }
    }
    this.database.apply(packer.finish());
    this.model = next;
  }

  private verify(): void {
    const report = checkDatabase(this.host.disk, this.path, this.database);
    assert.deepEqual(report.problems, []);
    if (this.database.freeListReady) {
      const pagesInUse = this.database.sizeInUse / this.options.pageBytes;
      assert.equal(pagesInUse, report.reachedPages, "what no tree reaches is not in use");
    }
    assert.ok(sameModel(this.content(this.database), this.model), "content differs from the model");
    for (const pin of this.pins) {
      assert.ok(sameModel(this.content(pin), pin.model), "a reader's tree has changed under it");
    }
  }

  private content(at: Tree): Model {
    return readContent(this.host.disk, this.path, this.options.pageBytes, at);
  }
}

/** Thrown by the disk when the scenario ends the process. */
export class PlannedCrash extends Error {}

/**
 * Bucket 1 has keys like revisions, bucket 0 short ones, bucket 2 long ones, which make its tree
 * deep.
 */
export function contractKey(bucket: number, number: number): Uint8Array {
  if (bucket !== 1) return utf8Bytes(`${"k".repeat((number % 7) * (bucket === 2 ? 60 : 1))}${number}`);
  const key = new Uint8Array(17);
  new DataView(key.buffer).setUint32(4, number);
  key[8] = 0x5f;
  return key;
}

export function readContent(disk: Disk, path: string, pageBytes: number, tree: Tree): Model {
  const file = disk.open(path, "read");
  const cursor = new TreeCursor({ node: (page) => readNode(file, page, pageBytes, tree) });
  const model = CONTRACT_BUCKETS.map((name) => {
    const records = new Map<string, Uint8Array>();
    assert.equal(cursor.get(rootBucket(tree.root), utf8Bytes(name)), FOUND);
    const bucket = cursor.bucketHere();
    assert.ok(bucket !== undefined);
    for (let step = cursor.seek(bucket, keyBytes("")); step === FOUND; step = cursor.next()) {
      records.set(keyString(cursor.keyCopy()), cursor.valueCopy());
    }
    return records;
  });
  file.close();
  return model;
}

function sameModel(a: Model, b: Model): boolean {
  return a.every((bucket, i) => {
    if (bucket.size !== b[i]!.size) return false;
    for (const [key, value] of bucket) {
      const other = b[i]!.get(key);
      if (other === undefined || compareBytes(value, other) !== 0) return false;
    }
    return true;
  });
}

/** A random scenario: the database grows, then shrinks, with everything else mixed in. */
export function randomScenario(random: Random, length: number, crashes: boolean): Step[] {
  return Array.from({ length }, (_, i) => randomStep(random, i / length, crashes));
}

function randomStep(random: Random, progress: number, crashes: boolean): Step {
  const choice = random.below(23);
  if (choice === 0 || choice > 20) return { kind: "pin" };
  if (choice === 1 || choice === 20) return { kind: "unpin", pick: random.below(12) };
  if (choice === 2) return { kind: "reopen", findFreePages: random.below(3) > 0 };
  if (choice === 3) return { kind: "find-free-pages" };
  const runs = Array.from({ length: random.below(4) + 1 }, () => randomRun(random, progress));
  if (crashes && choice < 9) return { kind: "crash", runs, at: random.below(8) };
  return { kind: "commit", runs };
}

function randomRun(random: Random, progress: number): RunOfKeys {
  const bucket = random.below(CONTRACT_BUCKETS.length);
  const deletes = random.below(100) < 15 + 60 * progress;
  const sizes = [0, 8, 30, 100, 100, 300, 700, 2500, random.below(9000)];
  return {
    bucket,
    from: random.below(150),
    count: random.below(8) === 0 ? random.below(150) : random.below(12),
    stride: 1 + random.below(3),
    bytes: deletes ? undefined : sizes[random.below(sizes.length)]!,
  };
}
