/**
 * Crashes after which upstream once had wrong data. The numbers are those of its issues. Each
 * scenario is recorded once. Then the power fails at every relevant change of the disk; in a short
 * run, at some of them.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { someOf } from "@etcd-ts/base/testing";
import { InlineStorage } from "@etcd-ts/storage";
import type { FaultyDisk } from "@etcd-ts/storage/testing";
import { readRecords } from "../checkers/record.ts";
import { DIRECTORY } from "../simulated-storage.ts";
import type { Call } from "./caller.ts";
import { ImageBuilder, type Loss } from "./image.ts";
import { checkImage } from "./image-check.ts";
import type { Load } from "./loads.ts";
import { type Recording, record } from "./recording.ts";

const GROUP = Array.from({ length: 12 }, (_, n) => `g/${n}`);
const FILL: Call = { kind: "put-group", keys: GROUP, value: "v".repeat(3000) };
const EMPTY: Call = { kind: "delete-group", prefix: "g/" };
/** Waits until all writes are committed, without new revisions. */
const WAIT = Array.from(
  { length: 150 },
  (_, n): Call => ({ kind: "grant", id: BigInt(n + 1), ttlSeconds: 600 }),
);
/** A short run tries the first of so many points. */
const STRIDE = 13;
const LOSSES: readonly Loss[] = ["kept", "forgotten", "torn", "reordered"];

/** One client makes these calls one after the other. Then the process is killed. */
function recordCalls(calls: readonly Call[], options: Partial<Load> = {}, seed = 1): Recording {
  const phases = () => [{ calls: [calls], end: "kill" as const, boots: false }];
  return record({ name: "known bug", groupKeys: GROUP.length, phases, ...options }, seed);
}

function puts(count: number, valueBytes = 0): Call[] {
  return Array.from({ length: count }, (_, n) => ({
    kind: "put",
    key: "k",
    value: `${n}${"v".repeat(valueBytes)}`,
  }));
}

function* imagesAt(
  recording: Recording,
  points: readonly number[],
  losses: readonly Loss[],
): Generator<{ readonly image: FaultyDisk; readonly point: number; readonly loss: Loss }> {
  const builder = new ImageBuilder(recording);
  for (const point of someOf(points, STRIDE)) {
    builder.advanceTo(point);
    for (const loss of losses) {
      const image = builder.image(loss);
      if (image !== undefined) yield { image, point, loss };
    }
  }
}

/** Returns the faults of members that start after a failure at one of these points. */
function faultsAt(recording: Recording, points: readonly number[], losses = LOSSES): string[] {
  const faults: string[] = [];
  for (const { image, point, loss } of imagesAt(recording, points, losses)) {
    const texts = checkImage(image, recording.historyAt(point), GROUP.length);
    faults.push(...texts.map((text) => `${point} ${loss}: ${text}`));
  }
  return faults;
}

/** The points with changes to the database's file, and to the file that replaces it. */
function pointsOfDatabase({ operations }: Recording, from = 0): number[] {
  const files = new Set<number>();
  return operations.flatMap((operation, point) => {
    const isNamed = "path" in operation && operation.path.startsWith(DIRECTORY.database);
    if (operation.kind === "create" && isNamed) files.add(operation.file);
    const isOfFile = "file" in operation && files.has(operation.file);
    const matters = isOfFile || operation.kind === "rename" || operation.kind === "sync-directory";
    return matters && point >= from ? [point] : [];
  });
}

test("13766: the database commits a change and its consistent index atomically", () => {
  const recording = recordCalls(puts(120));
  const points = pointsOfDatabase(recording);
  const distances = new Set<number>();
  const revisions = new Set<number>();
  for (const { image } of imagesAt(recording, points, LOSSES)) {
    if (!image.exists(DIRECTORY.database)) continue;
    const newest = readRecords(image, DIRECTORY.database).at(-1);
    if (newest === undefined) continue;
    const storage = InlineStorage.open(image, DIRECTORY.database, { sync: true })!;
    // Every entry was one put, so index and revision must increase together.
    distances.add(storage.opened.consistentIndex - newest.main);
    revisions.add(newest.main);
    storage.close();
  }
  assert.ok(revisions.size >= 3, "several commits were cut off");
  assert.equal(distances.size, 1);
  assert.deepEqual(faultsAt(recording, points, ["forgotten"]), []);
});

test("14370: an acknowledged write survives a power failure right after the response", () => {
  const recording = recordCalls(puts(40));
  const responses = (point: number) =>
    recording.historyAt(point).entries.filter(({ acknowledged }) => acknowledged !== undefined).length;
  const points = recording.operations.map((_, i) => i + 1).filter((at) => responses(at) > responses(at - 1));
  assert.equal(points.length, 40);
  assert.deepEqual(faultsAt(recording, points, ["forgotten"]), []);
});

/** A defragmentation, and the changes of the database's files before and after the replacement. */
function recordDefragmentation(seed: number) {
  const fill: Call = { kind: "put-group", keys: GROUP, value: "v".repeat(30_000) };
  const recording = recordCalls([fill, EMPTY, ...puts(150)], { defragmentationPauseMs: 1200 }, seed);
  const { operations } = recording;
  const isNew = (path: string) => path.startsWith(`${DIRECTORY.database}.tmp`);
  const begun = operations.findIndex((of) => of.kind === "create" && isNew(of.path));
  const renamed = operations.findIndex((of) => of.kind === "rename" && isNew(of.from));
  const points = renamed === -1 ? [] : pointsOfDatabase(recording, begun);
  const before = points.filter((point) => point < renamed);
  // Until after the first commit into the new file.
  const behind = points.filter((point) => point >= renamed).slice(0, 8);
  const filesIn = (some: readonly number[]) =>
    new Set(some.map((point) => operations[point]!).flatMap((of) => (of.kind === "write" ? of.file : [])))
      .size;
  const hasCommits = filesIn(before) === 2 && filesIn(behind) === 1;
  return { recording, points: [...before, ...behind], hasCommits };
}

test("14685: index and data stay consistent when a defragmentation is interrupted at any step", () => {
  let recorded = recordDefragmentation(1);
  // The seed decides whether commits happen while the old file is being copied, and after that.
  for (let seed = 2; !recorded.hasCommits; seed++) {
    assert.ok(seed < 30, "commits go on meanwhile");
    recorded = recordDefragmentation(seed);
  }
  const { recording, points } = recorded;
  assert.deepEqual(faultsAt(recording, points, ["kept", "forgotten", "names-lost", "bytes-lost"]), []);
});

test("17780: the revision does not decrease when the newest keys are deleted and compacted", () => {
  const recording = recordCalls([...puts(6), FILL, EMPTY, { kind: "compact", revision: 9 }, ...WAIT]);
  const end = recording.operations.length;
  for (const { image } of imagesAt(recording, [end], ["kept"])) {
    assert.ok(readRecords(image, DIRECTORY.database).every(({ main }) => main === 7 || main === 9));
  }
  const compacted = recording.operations.findIndex((_, at) => recording.historyAt(at).revisionSeen === 9);
  assert.deepEqual(faultsAt(recording, [...pointsOfDatabase(recording, compacted), end]), []);
});

test("20271: the database stays intact after a crash at any point while its file grows", () => {
  const recording = recordCalls([...puts(30), ...puts(12, 1_400_000), ...WAIT]);
  const { operations } = recording;
  const created = operations.findIndex((op) => op.kind === "rename" && op.to === DIRECTORY.database);
  const ofDatabase = pointsOfDatabase(recording, created).filter((point) => "file" in operations[point]!);
  const growths = ofDatabase.flatMap((point, i) => (operations[point]!.kind === "truncate" ? [i] : []));
  assert.ok(growths.length >= 2, "it grows twice in use");
  // The file grows, then its last pages and the meta page are written, each followed by a sync.
  const points = growths.flatMap((i) => ofDatabase.slice(i, i + 7));
  assert.deepEqual(faultsAt(recording, points, ["forgotten", "torn", "reordered"]), []);
});
