/**
 * Damages one file after the other of a stopped member's directory, and starts the member. The
 * possible results:
 *
 * - `rejected`: a clear error names a file, and nothing in the directory was changed;
 * - `started`: all data is there, unchanged;
 * - `stopped`: it started, and ended with a clear error when it reached the damaged place, which it
 *   has not overwritten. This happens after a start from the index checkpoint, which needs few
 *   pages, and when the free list is rebuilt, which verifies every page;
 * - `wrong`: anything else. This is a fault.
 */

import { crc32c, SeededRandom } from "@etcd-ts/base";
import { checkDatabase, dataDirectory, InlineStorage, PAGE_BYTES_DEFAULT } from "@etcd-ts/storage";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { readRecords } from "../checkers/record.ts";
import { Caller } from "../crash-images/caller.ts";
import { LOADS } from "../crash-images/loads.ts";
import { runUntil } from "../crash-images/recording.ts";
import { Scheduler } from "../scheduler.ts";
import { SimulatedMember } from "../simulated-member.ts";
import { History } from "../workload/history.ts";
import { type Damage, damageOne } from "./damage.ts";

const ROOT = "/sim.etcd";
const DIRECTORY = dataDirectory(ROOT);

export type DamageVerdict = "rejected" | "started" | "stopped" | "wrong";

export interface Variant {
  readonly damage: Damage;
  readonly outcome: DamageVerdict;
  /** The error, or what is wrong. */
  readonly text: string;
}

/** Errors that tell an operator what is wrong. Any other error is a bug. */
const CLEAR_ERRORS = new Set([
  "CannotStartError",
  "DamagedRecordError",
  "DatabaseError",
  "DiskError",
  "MalformedEntryError",
  "SnapError",
  "WalError",
]);

export class DamageRun {
  private readonly base: FaultyDisk;
  private readonly paths: readonly string[];
  /** Former contents of the database file. */
  private readonly earlier: Uint8Array[] = [];
  private readonly expected: string;
  private readonly random: SeededRandom;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.base = stoppedMember(this.random, this.earlier);
    this.paths = filesBelow(this.base, ROOT);
    this.expected = describe(this.base.fork());
  }

  next(isOfDatabase = false): Variant {
    const disk = this.base.fork();
    const { random, paths } = this;
    // The most important files are chosen more often.
    const path =
      isOfDatabase || random.below(2) === 0 ? DIRECTORY.database : paths[random.below(paths.length)]!;
    // Every other start has no checkpoint, and reads all records.
    if (path !== DIRECTORY.checkpoint && random.below(2) === 0) disk.remove(DIRECTORY.checkpoint);
    const damage = damageOne(disk, path, random, path === DIRECTORY.database ? this.earlier : []);
    return { damage, ...this.verify(disk, damage) };
  }

  private verify(disk: FaultyDisk, damage: Damage): { outcome: DamageVerdict; text: string } {
    const before = contentOf(disk);
    const place = placeOf(disk, damage);
    let isStarted = false;
    try {
      start(disk, () => {
        isStarted = true;
      });
    } catch (error) {
      disk.kill();
      if (!isStarted) return verifyEnd(error as Error, "rejected", before, contentOf(disk));
      return verifyEnd(error as Error, "stopped", place, placeOf(disk, damage));
    }
    let after: string;
    try {
      after = describe(disk);
    } catch (error) {
      return { outcome: "wrong", text: `it did not notice: ${(error as Error).message}` };
    }
    if (after === this.expected) return { outcome: "started", text: "" };
    return {
      outcome: "wrong",
      text: `it started with other records: ${firstDifference(this.expected, after)}`,
    };
  }
}

/** Both texts around the first difference. */
function firstDifference(expected: string, found: string): string {
  let at = 0;
  while (at < expected.length && expected[at] === found[at]) at++;
  const part = (text: string) => text.slice(Math.max(0, at - 40), at + 60);
  return `${part(expected)} | ${part(found)}`;
}

/** `before` and `after` must be equal. */
function verifyEnd(
  error: Error,
  outcome: "rejected" | "stopped",
  before: string,
  after: string,
): { outcome: DamageVerdict; text: string } {
  const text = `${error.name}: ${error.message}`;
  if (!CLEAR_ERRORS.has(error.name)) return { outcome: "wrong", text: `${text}\n${error.stack}` };
  if (before !== after) {
    return {
      outcome: "wrong",
      text: `${outcome}, and the directory was changed (${firstDifference(before, after)}): ${text}`,
    };
  }
  return { outcome, text };
}

/** Shows the damaged bytes, but not those in a meta page, which every other commit replaces. */
function placeOf(disk: FaultyDisk, { path, start, end }: Damage): string {
  if (!disk.exists(path)) return "";
  const from = path === DIRECTORY.database ? Math.max(start, 2 * PAGE_BYTES_DEFAULT) : start;
  return Buffer.from(disk.readFile(path).subarray(from, end)).toString("hex");
}

/**
 * Overwrites, deletes, compactions, snapshots and several segments. Everything is in the database
 * at the end.
 */
function stoppedMember(random: SeededRandom, images: Uint8Array[]): FaultyDisk {
  const disk = new FaultyDisk();
  const scheduler = new Scheduler();
  const member = new SimulatedMember(scheduler, disk, random, undefined);
  member.boot();
  const history = new History();
  for (const name of ["segments-and-snapshots", "large-deletes", "compaction"]) {
    const [phase] = LOADS.find((load) => load.name === name)!.phases(random);
    const callers = phase!.calls.map((calls) => new Caller(scheduler, member, calls.slice(0, 40), history));
    runUntil(scheduler, () => callers.every((caller) => caller.done));
    scheduler.runUntil(scheduler.nowMs + 200);
    images.push(usedPages(disk));
  }
  runUntil(scheduler, () => member.member!.store.compaction === undefined);
  scheduler.runUntil(scheduler.nowMs + 2000);
  member.stopCleanly();
  disk.kill();
  disk.writeFile(DIRECTORY.database, usedPages(disk));
  return disk;
}

/** The file grows in steps. Its unused end is not worth damaging. */
export function usedPages(disk: FaultyDisk): Uint8Array {
  const { pages } = checkDatabase(disk, DIRECTORY.database);
  return disk.readFile(DIRECTORY.database).slice(0, pages * PAGE_BYTES_DEFAULT);
}

/** Starts a member and stops it. */
function start(disk: FaultyDisk, onStart: () => void): void {
  const scheduler = new Scheduler();
  const member = new SimulatedMember(scheduler, disk, new SeededRandom(1), undefined);
  member.comparesCheckpoints = false;
  member.boot();
  onStart();
  runUntil(scheduler, () => member.member!.isPublished);
  // Long enough to read all values into memory.
  scheduler.runUntil(scheduler.nowMs + 3000);
  member.stopCleanly();
  disk.kill();
}

/** All records and members. */
function describe(disk: FaultyDisk): string {
  const storage = InlineStorage.open(disk, DIRECTORY.database, { sync: true })!;
  const { small } = storage.opened;
  storage.close();
  const members = small.filter(({ bucket }) => bucket === "members" || bucket === "members_removed");
  const kvs = members.map(({ key, value }) => [Buffer.from(key).toString(), Buffer.from(value).toString()]);
  return JSON.stringify([kvs, readRecords(disk, DIRECTORY.database)]);
}

function filesBelow(disk: FaultyDisk, directory: string): string[] {
  return disk.list(directory).flatMap((name) => {
    const path = `${directory}/${name}`;
    return disk.isDirectory(path) ? filesBelow(disk, path) : [path];
  });
}

function contentOf(disk: FaultyDisk): string {
  return filesBelow(disk, ROOT)
    .map((path) => `${path} ${crc32c(disk.readFile(path))}`)
    .join("\n");
}
