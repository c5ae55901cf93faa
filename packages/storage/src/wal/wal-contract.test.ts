/**
 * The log against a simple model, on a disk that loses and tears writes. After any crash,
 * everything synced is there, later writes are there up to some point, and nothing else ever is.
 * Bugs planted into the disk must be noticed by the same check.
 */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { SeededRandom } from "@etcd-ts/base";
import { EMPTY_CONF_STATE, Entry, EntryType } from "@etcd-ts/proto";
import fc from "fast-check";
import { type DiskOperation, FaultyDisk } from "../testing/faulty-disk.ts";
import { openWal } from "./open-wal.ts";
import { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";
import { LOG_START, listWalSnapshots, newestWalSnapshot, type WalContents, walExists } from "./wal-reader.ts";
import type { WalOptions } from "./wal-state.ts";

const METADATA = { nodeId: 0x628ed94ad692e8a1n, clusterId: 2n };
const DIRECTORY = "/member/wal";
const OPTIONS = { segmentSizeBytes: 12_288, fillChunkBytes: 1024, segmentsMax: 3 } satisfies WalOptions;

class PowerLoss extends Error {}

type ModelRecord =
  | { readonly kind: "entry"; readonly index: number; readonly term: number; readonly size: number }
  | { readonly kind: "state"; readonly term: number; readonly commit: number }
  | { readonly kind: "snapshot"; readonly index: number; readonly term: number };

type Command =
  | {
      readonly kind: "append";
      readonly count: number;
      readonly size: number;
      readonly back: number;
      readonly commit: number;
    }
  | { readonly kind: "flush" }
  | { readonly kind: "idle" }
  | { readonly kind: "snapshot"; readonly back: number }
  | { readonly kind: "reopen" }
  | { readonly kind: "kill" }
  | { readonly kind: "crash-after"; readonly operations: number };

const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant("append" as const),
      count: fc.integer({ min: 0, max: 5 }),
      size: fc.oneof(fc.integer({ min: 0, max: 60 }), fc.integer({ min: 0, max: 3000 })),
      back: fc.integer({ min: 0, max: 3 }),
      commit: fc.integer({ min: 0, max: 4 }),
    }),
  },
  { weight: 4, arbitrary: fc.constant({ kind: "flush" as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: "idle" as const }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant("snapshot" as const), back: fc.integer({ min: 0, max: 5 }) }),
  },
  { weight: 1, arbitrary: fc.constant({ kind: "reopen" as const }) },
  { weight: 1, arbitrary: fc.constant({ kind: "kill" as const }) },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant("crash-after" as const),
      operations: fc.integer({ min: 0, max: 30 }),
    }),
  },
);

const history = fc.record({
  seed: fc.nat(),
  commands: fc.array(command, { minLength: 1, maxLength: 80, size: "max" }),
});

/** What a log must hold after these records, computed in the simplest way. */
function describeModel(records: readonly ModelRecord[], from: { index: number; term: number }): string {
  let entries: { index: number; term: number; size: number }[] = [];
  let [term, commit] = [0, 0];
  for (const record of records) {
    if (record.kind === "state") [term, commit] = [record.term, record.commit];
    if (record.kind !== "entry") continue;
    entries = entries.slice(0, Math.max(0, record.index - from.index - 1));
    if (record.index > from.index) entries.push(record);
  }
  const reached = Math.max(term, entries.at(-1)?.term ?? 0);
  const lines = entries.map(({ index, term, size }) => `${index}/${term} ${size}`);
  return [`term ${reached} commit ${commit}`, ...lines].join("\n");
}

function describeContents(contents: WalContents): string {
  const { term, commit } = contents.hardState;
  const lines = contents.entries.map((entry) => {
    assert.ok(
      entry.data!.every((byte) => byte === (entry.index & 255)),
      "an entry holds its own bytes",
    );
    return `${entry.index}/${entry.term} ${entry.data!.length}`;
  });
  return [`term ${term} commit ${commit}`, ...lines].join("\n");
}

function validSnapshots(records: readonly ModelRecord[]): number[] {
  let commit = 0;
  for (const record of records) if (record.kind === "state") commit = record.commit;
  return records.flatMap((record) =>
    record.kind === "snapshot" && record.index <= commit ? [record.index] : [],
  );
}

class Run {
  readonly disk = new FaultyDisk();
  readonly random: SeededRandom;
  private wal: Wal | undefined;
  /**
   * All records that were appended and may still exist, and how many of them are certainly durable.
   */
  records: ModelRecord[] = [];
  durable = 0;
  private flushed = 0;
  private needsSync = false;
  private released = 0;
  private readonly skips: (operation: DiskOperation) => boolean;
  private crashIn = Number.POSITIVE_INFINITY;

  constructor(seed: number, skips: (operation: DiskOperation) => boolean = () => false) {
    this.random = new SeededRandom(seed);
    this.skips = skips;
    this.disk.makeDirectory("/member");
    this.disk.syncDirectory("/");
    this.disk.intercept = (operation) => {
      if (this.crashIn-- <= 0) throw new PowerLoss();
      return this.skips(operation) ? "skip" : undefined;
    };
  }

  execute(commands: readonly Command[]): void {
    for (const command of commands) {
      this.surviving(() => {
        if (this.wal === undefined) this.start();
        this.do(command);
      });
    }
    this.crashIn = Number.POSITIVE_INFINITY;
    this.crash();
    this.start();
  }

  private surviving(body: () => void): void {
    try {
      body();
    } catch (error) {
      if (!(error instanceof PowerLoss)) throw error;
      this.crash();
    }
  }

  private crash(): void {
    this.crashIn = Number.POSITIVE_INFINITY;
    this.wal = undefined;
    this.disk.crash(this.random);
  }

  private do(command: Command): void {
    const wal = this.wal!;
    switch (command.kind) {
      case "append":
        this.append(wal, command.count, command.size, command.back, command.commit);
        return;
      case "flush":
        this.flush(wal);
        return;
      case "idle":
        this.flush(wal);
        while (wal.prepare(true));
        return;
      case "snapshot":
        this.snapshot(wal, command.back);
        return;
      case "reopen":
        wal.close();
        this.noteFlush();
        this.wal = undefined;
        return;
      case "kill":
        this.disk.kill();
        this.wal = undefined;
        return;
      case "crash-after":
        this.crashIn = command.operations;
        return;
    }
  }

  private last(): { index: number; term: number; commit: number; terms: Map<number, number> } {
    const last = { index: 0, term: 1, commit: 0, terms: new Map<number, number>() };
    for (const record of this.records) {
      if (record.kind === "state") last.commit = record.commit;
      if (record.kind === "snapshot") continue;
      last.term = Math.max(last.term, record.term);
      if (record.kind !== "entry") continue;
      last.index = record.index;
      last.terms.set(record.index, record.term);
    }
    return last;
  }

  private append(wal: Wal, count: number, size: number, back: number, commit: number): void {
    const last = this.last();
    const index = Math.max(last.commit, last.index - back);
    const term = index < last.index ? last.term + 1 : last.term;
    const added: ModelRecord[] = [];
    for (let i = 1; i <= count; i++) added.push({ kind: "entry", index: index + i, term, size });
    const end = count > 0 ? index + count : last.index;
    added.push({ kind: "state", term, commit: Math.min(end, last.commit + commit) });
    this.write(wal, added);
    if (count > 0 || term !== last.term || this.records.length === added.length) this.needsSync = true;
  }

  private snapshot(wal: Wal, back: number): void {
    this.flush(wal);
    const { commit, terms } = this.last();
    const index = Math.max(0, commit - back);
    if (index <= this.released) return;
    this.write(wal, [{ kind: "snapshot", index, term: terms.get(index)! }]);
    this.needsSync = true;
    this.flush(wal);
    this.released = index;
    wal.release(index);
  }

  private write(wal: Wal, added: readonly ModelRecord[]): void {
    const batch = new WalBatch();
    for (const record of added) addTo(batch, record);
    this.records.push(...added);
    wal.append(batch.bytes, batch.length);
  }

  private flush(wal: Wal): void {
    wal.flush();
    this.noteFlush();
    wal.prepare(false);
  }

  private noteFlush(): void {
    this.flushed = this.records.length;
    if (this.needsSync) this.durable = this.flushed;
    this.needsSync = false;
  }

  /**
   * Opens what the crash has left and compares it with the model. Then the model drops what was
   * lost.
   */
  private start(): void {
    if (!walExists(this.disk, DIRECTORY)) {
      assert.equal(this.durable, 0, "the log is gone");
      this.records = [];
      this.wal = Wal.create(this.disk, DIRECTORY, METADATA, OPTIONS);
      this.needsSync = false;
      return;
    }
    const newest = newestWalSnapshot(this.disk, DIRECTORY);
    assert.ok(newest !== undefined && newest.index >= this.released, "the newest snapshot record is lost");
    const { wal, contents, position } = openWal(this.disk, DIRECTORY, "newest", OPTIONS);
    assert.equal(position.index, newest.index);
    this.wal = wal;
    const found = describeContents(contents);
    const snapshots = listWalSnapshots(this.disk, DIRECTORY).map((snapshot) => snapshot.index);
    const kept = this.keptRecords(found, newest, snapshots);
    assert.ok(kept >= 0, `no prefix of the history holds\n${found}`);
    this.records.length = kept;
    this.durable = kept;
    this.needsSync = false;
  }

  private keptRecords(
    found: string,
    newest: { index: number; term: number },
    snapshots: readonly number[],
  ): number {
    for (let kept = this.records.length; kept >= this.durable; kept--) {
      const prefix = this.records.slice(0, kept);
      const wanted = validSnapshots(prefix);
      // Purged segments take their snapshot records with them, so only the end of the list is
      // compared.
      const listed = snapshots.filter((index) => index > 0);
      if (wanted.slice(wanted.length - listed.length).join() !== listed.join()) continue;
      if (describeModel(prefix, newest) === found) return kept;
    }
    return -1;
  }
}

function addTo(batch: WalBatch, record: ModelRecord): void {
  switch (record.kind) {
    case "entry":
      batch.addEntry(
        new Entry(EntryType.Normal, record.term, record.index, Buffer.alloc(record.size, record.index)),
      );
      return;
    case "state":
      batch.addHardState({ term: record.term, vote: METADATA.nodeId, commit: record.commit });
      return;
    case "snapshot":
      batch.addSnapshot({
        index: record.index,
        term: record.term,
        confState: { ...EMPTY_CONF_STATE, voters: [METADATA.nodeId] },
      });
      return;
  }
}

describe("a WAL after a crash at any point", () => {
  test("a crashed WAL keeps what was synced, and a prefix of what was not", () => {
    fc.assert(
      fc.property(history, ({ seed, commands }) => new Run(seed).execute(commands)),
      { numRuns: 150 },
    );
  });

  const isDirectorySync = (operation: DiskOperation, path: string) =>
    operation.kind === "sync-directory" && operation.path === path;
  for (const [bug, skips] of [
    ["a skipped sync", (operation: DiskOperation) => operation.kind === "sync" && operation.file > 0],
    [
      "a log renamed without a sync of its parent",
      (operation: DiskOperation) => isDirectorySync(operation, "/member"),
    ],
    [
      "a segment renamed without a sync of the log",
      (operation: DiskOperation) => isDirectorySync(operation, DIRECTORY),
    ],
  ] as const) {
    test(`the WAL model catches ${bug}`, () => {
      const property = fc.property(history, ({ seed, commands }) => new Run(seed, skips).execute(commands));
      assert.equal(fc.check(property, { numRuns: 1500, endOnFailure: true }).failed, true);
    });
  }

  test("no crash during a segment rotation loses a synced entry", () => {
    for (let operations = 0; operations < 60; operations++) {
      const run = new Run(operations);
      const commands: Command[] = [{ kind: "crash-after", operations }];
      for (let i = 0; i < 12; i++) {
        commands.push({ kind: "append", count: 2, size: 300, back: 0, commit: 2 }, { kind: "flush" });
      }
      run.execute(commands);
    }
  });
});

test("a WAL whose last batch lost its hard state to a crash opens after its next cut too", () => {
  const disk = new FaultyDisk();
  disk.makeDirectory("/member");
  const first = Wal.create(disk, DIRECTORY, METADATA, OPTIONS);
  const batch = new WalBatch();
  addTo(batch, { kind: "entry", index: 1, term: 1, size: 10 });
  addTo(batch, { kind: "state", term: 1, commit: 1 });
  addTo(batch, { kind: "entry", index: 2, term: 2, size: OPTIONS.segmentSizeBytes });
  first.append(batch.bytes, batch.length);
  first.flush();
  disk.kill();
  openWal(disk, DIRECTORY, LOG_START, OPTIONS).wal.prepare(false);
  disk.kill();
  const { wal, contents } = openWal(disk, DIRECTORY, LOG_START, OPTIONS);
  assert.equal(wal.segmentNames().length, 2);
  assert.deepEqual(contents.hardState, { term: 2, vote: 0n, commit: 1 });
});

test("an empty directory is not taken for a WAL", () => {
  const disk = new FaultyDisk();
  disk.makeDirectory(DIRECTORY);
  assert.equal(walExists(disk, DIRECTORY), false);
  assert.equal(newestWalSnapshot(disk, DIRECTORY), undefined);
  assert.throws(() => openWal(disk, DIRECTORY, LOG_START), { code: "missing" });
});
