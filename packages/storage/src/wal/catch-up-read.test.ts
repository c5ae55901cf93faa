import assert from "node:assert/strict";
import { test } from "node:test";
import { EMPTY_CONF_STATE, Entry, EntryType } from "@etcd-ts/proto";
import { DiskError } from "../disk/disk.ts";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { type CatchUpRead, type EntryLocation, readForCatchUp } from "./catch-up-read.ts";
import type { WalRetention } from "./retention.ts";
import { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";
import { listSegments, type WalPosition } from "./wal-reader.ts";

const SEGMENT_BYTES = 512;
const SOURCE = { directory: "/wal", owner: { nodeId: 1n, clusterId: 2n }, segmentSizeBytes: SEGMENT_BYTES };
const confState = { ...EMPTY_CONF_STATE, voters: [1n] };

class Log {
  readonly disk = new FaultyDisk();
  readonly wal: Wal;

  constructor(owner = SOURCE.owner) {
    const options = { segmentSizeBytes: SEGMENT_BYTES, fillChunkBytes: 0, segmentsMax: 2 };
    this.wal = Wal.create(this.disk, SOURCE.directory, owner, options);
  }

  /** Writes the entries in [first, last] one by one, each with a commit index of at most `commit`. */
  write(term: number, first: number, last: number, commit = last): this {
    for (let index = first; index <= last; index++) {
      this.save((batch) => {
        batch.addEntry(new Entry(EntryType.Normal, term, index, Buffer.alloc(50, term)));
        batch.addHardState({ term, vote: 1n, commit: Math.min(index - 1, commit) });
      });
    }
    return this;
  }

  snapshot(index: number, term: number): this {
    this.save((batch) => {
      batch.addSnapshot({ index, term, confState });
      batch.addHardState({ term, vote: 1n, commit: index });
    });
    return this;
  }

  get paths(): string[] {
    return listSegments(this.disk, SOURCE.directory).map(({ name }) => `${SOURCE.directory}/${name}`);
  }

  /** Reads page after page. Returns `index/term` of each entry, and then why it stopped early. */
  readAll(first: number, last: WalPosition, limits: Partial<CatchUpRead> = {}): string[] {
    const seen: string[] = [];
    let location: EntryLocation | undefined;
    for (let index = first; index < last.index; index = location.index) {
      const read = { index, location, last, bytesMax: 150, lagBytesMax: Infinity, ...limits };
      const result = readForCatchUp(this.disk, SOURCE, read);
      if (result.kind !== "entries") return [...seen, result.kind];
      assert.ok(result.entries.length <= 3, "a page ends at its size");
      seen.push(...result.entries.map((entry) => `${entry.index}/${entry.term}`));
      location = result.end;
    }
    return seen;
  }

  private save(fill: (batch: WalBatch) => void): void {
    const batch = new WalBatch();
    fill(batch);
    this.wal.append(batch.bytes, batch.length);
    this.wal.flush();
    this.wal.prepare(false);
  }
}

function run(term: number, first: number, last: number): string[] {
  return Array.from({ length: last - first + 1 }, (_, i) => `${first + i}/${term}`);
}

/** Entries 6 to 20 of term 2 fill several segments, and are then overwritten in term 3. */
function overwrittenLog(): Log {
  return new Log().write(2, 1, 20, 5).write(3, 6, 30);
}
const OVERWRITTEN_END = { index: 30, term: 3 };
const COMMITTED = [...run(2, 1, 5), ...run(3, 6, 30)];

test("a catch-up from any index returns no overwritten entry", () => {
  const log = overwrittenLog();
  for (let index = 1; index < 30; index++)
    assert.deepEqual(log.readAll(index, OVERWRITTEN_END), COMMITTED.slice(index));
});

test("a catch-up ends before the entries that a leader's snapshot has replaced", () => {
  const log = new Log().write(2, 1, 20, 5).snapshot(15, 3).write(3, 16, 30);
  assert.deepEqual(log.readAll(2, OVERWRITTEN_END), [...run(2, 3, 5), "unavailable"]);
  assert.deepEqual(log.readAll(16, OVERWRITTEN_END), run(3, 17, 30));
});

test("whichever bit of a WAL is flipped, a catch-up returns only committed entries", () => {
  const log = new Log().write(2, 1, 5, 2).write(3, 3, 9);
  const committed = [...run(2, 2, 2), ...run(3, 3, 9)];
  let failures = 0;
  for (const path of log.paths) {
    const bytes = Uint8Array.from(log.disk.readFile(path));
    for (let bit = 0; bit < 8 * bytes.length; bit++) {
      const at = bit >> 3;
      log.disk.writeFile(path, Uint8Array.from(bytes).fill(bytes[at]! ^ (1 << (bit & 7)), at, at + 1));
      const seen = log.readAll(1, { index: 9, term: 3 });
      const entries = seen.filter((each) => each.includes("/"));
      assert.deepEqual(entries, committed.slice(0, entries.length), `bit ${bit} of ${path}`);
      if (seen.at(-1) === "failed") failures++;
    }
    log.disk.writeFile(path, bytes);
  }
  assert.ok(failures > 1000);
});

test("a catch-up fails at a segment that is missing, truncated, or another member's", () => {
  const other = new Log({ nodeId: 7n, clusterId: 2n }).write(2, 1, 20, 5);
  for (const damage of [
    ({ disk, paths }: Log) => disk.remove(paths[4]!),
    ({ disk, paths }: Log) => disk.writeFile(paths[4]!, disk.readFile(paths[4]!).slice(0, 200)),
    ({ disk, paths }: Log) => disk.writeFile(paths[0]!, other.disk.readFile(paths[0]!)),
  ]) {
    const log = overwrittenLog();
    damage(log);
    const seen = log.readAll(1, OVERWRITTEN_END);
    assert.deepEqual(seen, [...COMMITTED.slice(1, seen.length), "failed"]);
  }
});

test("a catch-up is declined if the entries are larger than the limit", () => {
  const log = overwrittenLog();
  assert.deepEqual(log.readAll(1, OVERWRITTEN_END, { lagBytesMax: 3 * SEGMENT_BYTES }), ["unavailable"]);
  assert.deepEqual(log.readAll(28, OVERWRITTEN_END, { lagBytesMax: 0 }), run(3, 29, 30));
});

/** A log of 100 entries with a snapshot at its end, purged as far as `retention` allows. */
function purgedLog(retention: WalRetention): Log {
  const log = new Log().write(2, 1, 100).snapshot(100, 2);
  log.wal.release(100, retention);
  while (log.wal.prepare(true));
  return log;
}

test("a WAL keeps segments for a member that lags, but not for one that lags too far", () => {
  const lagBytesMax = 12 * SEGMENT_BYTES;
  const log = purgedLog({ members: [1, 60, 90].map((index) => ({ index, lagBytesMax })), reservedBytes: 0 });
  assert.deepEqual(log.readAll(60, { index: 100, term: 2 }), run(2, 61, 100));
  assert.deepEqual(log.readAll(40, { index: 100, term: 2 }), ["unavailable"]);
});

test("a WAL gives up the segments of a lagging member when the disk fills, without another release", () => {
  const log = purgedLog({ members: [{ index: 1, lagBytesMax: Infinity }], reservedBytes: 5000 });
  assert.ok(log.paths.length > 15);
  log.disk.capacityBytes = log.disk.usedBytes() + 5000 + 2 * SEGMENT_BYTES;
  log.write(2, 101, 150);
  assert.ok(log.disk.availableBytes("/") >= 5000);
  assert.deepEqual(log.readAll(1, { index: 100, term: 2 }), ["unavailable"]);
});

test("a WAL that cannot learn the free space keeps no segments for a lagging member, and goes on", () => {
  const log = purgedLog({ members: [{ index: 1, lagBytesMax: Infinity }], reservedBytes: 0 });
  log.disk.availableBytes = (path) => {
    throw new DiskError("ENOSYS", path, "statfs is not supported");
  };
  log.write(2, 101, 150);
  assert.deepEqual(log.readAll(1, { index: 100, term: 2 }), ["unavailable"]);
});
