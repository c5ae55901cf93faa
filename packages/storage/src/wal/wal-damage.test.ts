/**
 * A log that was cut or changed is either read correctly, or its end is repaired, or it is rejected
 * with a message that names file and offset. It never returns anything that was not written.
 */

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { IS_LONG } from "@etcd-ts/base/testing";
import { EMPTY_CONF_STATE, Entry, EntryType } from "@etcd-ts/proto";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { openWal } from "./open-wal.ts";
import { LENGTH_FIELD_BYTES, RecordType, SECTOR_SIZE_BYTES, WalError } from "./record.ts";
import { Wal } from "./wal.ts";
import { WalBatch } from "./wal-batch.ts";
import { LOG_START, newestWalSnapshot, type WalContents, type WalPosition } from "./wal-reader.ts";

const NODE_ID = 0x628ed94ad692e8a1n;
const DIRECTORY = "/member/wal";
const OPTIONS = { segmentSizeBytes: 2048, fillChunkBytes: 0 };

/**
 * A log of `segmentCount` segments with entries, terms, an overwritten entry, and a snapshot
 * record.
 */
function writeLog(segmentCount: number): FaultyDisk {
  const disk = new FaultyDisk();
  disk.makeDirectory("/member");
  const wal = Wal.create(disk, DIRECTORY, { nodeId: NODE_ID, clusterId: 0xddcdf4f4fbba999bn }, OPTIONS);
  const batch = new WalBatch();
  let index = 0;
  do {
    index++;
    batch.clear();
    const term = index < 4 ? 1 : 2;
    const type = index === 1 ? EntryType.ConfChange : EntryType.Normal;
    const data = index % 5 === 0 ? undefined : Buffer.alloc((index * 37) % 200, index);
    batch.addEntry(new Entry(type, term, index, data));
    if (index === 3) batch.addEntry(new Entry(type, term, index, Buffer.from("again")));
    batch.addHardState({ term, vote: NODE_ID, commit: index - 1 });
    if (index === 6) {
      batch.addSnapshot({ index: 5, term: 2, confState: { ...EMPTY_CONF_STATE, voters: [NODE_ID] } });
    }
    wal.append(batch.bytes, batch.length);
    wal.flush();
    wal.prepare(false);
  } while (wal.segmentNames().length < segmentCount || wal.end < 1200);
  wal.close();
  return disk;
}

function open(disk: FaultyDisk): WalContents {
  const { wal, contents } = openWal(disk, DIRECTORY, LOG_START, OPTIONS);
  wal.close();
  return contents;
}

function linesOf(contents: WalContents): string[] {
  return contents.entries.map(
    (entry) =>
      `${entry.type} ${entry.term} ${entry.index} ${Buffer.from(entry.data ?? "none").toString("hex")}`,
  );
}

type RecoveryResult = "whole" | "cut" | "rejected";

/** Opens the changed log. The result must be a prefix of what was written. */
function outcomeOf(disk: FaultyDisk, whole: WalContents): RecoveryResult {
  let contents: WalContents;
  try {
    newestWalSnapshot(disk, DIRECTORY);
    contents = open(disk);
  } catch (error) {
    assert.ok(error instanceof WalError, `rejected without a clear line: ${error}`);
    assert.ok(error.message.startsWith("wal: /member/wal"), error.message);
    return "rejected";
  }
  const [lines, wholeLines] = [linesOf(contents), linesOf(whole)];
  // The overwritten third entry can be the last one left.
  if (lines.length === 3) lines[2] = wholeLines[2]!;
  assert.deepEqual(lines, wholeLines.slice(0, lines.length));
  assert.deepEqual(contents.metadata, whole.metadata);
  const { term, vote, commit } = contents.hardState;
  assert.ok(commit <= lines.length && (vote === NODE_ID || (vote === 0n && term === 0)));
  assert.deepEqual(linesOf(open(disk)).length, lines.length, "a repaired log opens again");
  return lines.length === wholeLines.length && commit === whole.hardState.commit ? "whole" : "cut";
}

function withFile(base: FaultyDisk, path: string, bytes: Uint8Array): FaultyDisk {
  const disk = new FaultyDisk();
  for (const name of base.list(DIRECTORY))
    disk.writeFile(`${DIRECTORY}/${name}`, base.readFile(`${DIRECTORY}/${name}`));
  disk.writeFile(path, bytes);
  return disk;
}

function count(outcomes: readonly RecoveryResult[]): Record<RecoveryResult, number> {
  const counts = { whole: 0, cut: 0, rejected: 0 };
  for (const outcome of outcomes) counts[outcome]++;
  return counts;
}

describe("a corrupt WAL", () => {
  const base = writeLog(2);
  const whole = open(base);
  const [first, last] = base.list(DIRECTORY).map((name) => `${DIRECTORY}/${name}`) as [string, string];

  test("a WAL truncated anywhere in its last segment loses its tail or is rejected", () => {
    const bytes = base.readFile(last);
    const outcomes: RecoveryResult[] = [];
    for (let length = 0; length < bytes.length; length++) {
      outcomes.push(outcomeOf(withFile(base, last, bytes.slice(0, length)), whole));
    }
    const counts = count(outcomes);
    assert.equal(counts.rejected, 0);
    assert.ok(counts.cut > 1000 && counts.whole > 100);
  });

  test("a WAL that opens with a part of its last segment keeps what is appended then", () => {
    const batch = new WalBatch();
    for (let length = 0; length < 200; length += 4) {
      const disk = writeLog(2);
      const path = `${DIRECTORY}/${disk
        .list(DIRECTORY)
        .filter((name) => name.endsWith(".wal"))
        .sort()
        .at(-1)}`;
      disk.writeFile(path, disk.readFile(path).slice(0, length));
      const { wal, contents } = openWal(disk, DIRECTORY, LOG_START, OPTIONS);
      const index = contents.entries.length + 1;
      batch.clear();
      batch.addEntry(new Entry(EntryType.Normal, 2, index, Buffer.from("new")));
      wal.append(batch.bytes, batch.length);
      wal.flush();
      wal.close();
      assert.equal(open(disk).entries.length, index, `cut to ${length}`);
    }
  });

  test("a WAL truncated anywhere in an earlier segment is rejected", () => {
    const bytes = base.readFile(first);
    for (let length = 0; length < bytes.length; length++) {
      assert.equal(outcomeOf(withFile(base, first, bytes.slice(0, length)), whole), "rejected");
    }
  });

  test("a WAL with any bit flipped is read unchanged, truncated or rejected", () => {
    for (const path of [first, last]) {
      const bytes = base.readFile(path);
      const outcomes: RecoveryResult[] = [];
      // All sectors after the records are alike, so only the first of them is tried.
      const end = bytes.findLastIndex((byte) => byte !== 0) + 512;
      // A short run tries one bit of each byte, another one in each.
      for (let bit = 0; bit < Math.min(end, bytes.length) * 8; bit += IS_LONG ? 1 : 23) {
        const changed = bytes.slice();
        changed[bit >>> 3]! ^= 1 << (bit & 7);
        outcomes.push(outcomeOf(withFile(base, path, changed), whole));
      }
      const counts = count(outcomes);
      assert.ok(counts.cut * 100 < counts.rejected, `cut ${counts.cut}, rejected ${counts.rejected}`);
    }
  });

  test("a flipped bit in a length field discards no entry, wherever the next sector begins", () => {
    for (let length = SECTOR_SIZE_BYTES - 192; length < SECTOR_SIZE_BYTES - 96; length += 7) {
      for (let nextLength = 1; nextLength <= 8; nextLength++) {
        const disk = new FaultyDisk();
        disk.makeDirectory("/member");
        const wal = Wal.create(disk, DIRECTORY, { nodeId: NODE_ID, clusterId: 1n }, OPTIONS);
        const batch = new WalBatch();
        batch.addHardState({ term: 1, vote: NODE_ID, commit: 0 });
        wal.append(batch.bytes, batch.length);
        wal.flush();
        batch.clear();
        const field = wal.end;
        batch.addEntry(new Entry(EntryType.Normal, 1, 1, Buffer.alloc(length, 1)));
        batch.addEntry(new Entry(EntryType.Normal, 1, 2, Buffer.alloc(nextLength, 2)));
        wal.append(batch.bytes, batch.length);
        wal.flush();
        wal.close();
        const written = open(disk);
        for (let bit = 0; bit < 8 * LENGTH_FIELD_BYTES; bit++) {
          const changed = disk.readFile(first).slice();
          changed[field + (bit >>> 3)]! ^= 1 << (bit & 7);
          const outcome = outcomeOf(withFile(disk, first, changed), written);
          assert.notEqual(outcome, "cut", `bit ${bit}, entries of ${length} and ${nextLength} bytes`);
        }
      }
    }
  });

  test("a WAL with a zeroed sector loses its tail or is rejected", () => {
    const bytes = base.readFile(last);
    for (let start = 0; start < 1536; start += 512) {
      outcomeOf(withFile(base, last, bytes.slice().fill(0, start, start + 512)), whole);
    }
  });

  test("a torn WAL tail is backed up before it is truncated", () => {
    const bytes = base.readFile(last);
    const disk = withFile(base, last, bytes.slice(0, 700));
    const { wal, repair } = openWal(disk, DIRECTORY, LOG_START, OPTIONS);
    wal.close();
    assert.ok(repair !== undefined && repair.offset < 700 && repair.offset > 300);
    assert.equal(repair.copy, `${last}.broken`);
    assert.deepEqual(disk.readFile(repair.copy), bytes.slice(0, 700));
    assert.equal(openWal(disk, DIRECTORY, LOG_START, OPTIONS).repair, undefined);
  });

  test("a WAL with a missing segment is rejected", () => {
    const three = writeLog(3);
    const middle = three.list(DIRECTORY)[1]!;
    three.remove(`${DIRECTORY}/${middle}`);
    assert.throws(() => open(three), {
      code: "missing",
      message: /^wal: \/member\/wal: no segment between 0.*0\.wal and 0.*\.wal$/,
    });
  });
});

describe("a corrupt WAL that is opened at its newest snapshot", () => {
  /** One segment: entries 1 to 6 of term 1, the snapshot record, and one more entry. */
  function logWithSnapshot({ index, term }: WalPosition, dataBytes: number) {
    const disk = new FaultyDisk();
    disk.makeDirectory("/member");
    const wal = Wal.create(disk, DIRECTORY, { nodeId: NODE_ID, clusterId: 1n }, OPTIONS);
    const batch = new WalBatch();
    for (let i = 1; i <= 6; i++) {
      batch.addEntry(new Entry(EntryType.Normal, 1, i, Buffer.alloc(dataBytes, i)));
      batch.addHardState({ term: 1, vote: NODE_ID, commit: 1 });
    }
    batch.addSnapshot({ index, term, confState: { ...EMPTY_CONF_STATE, voters: [NODE_ID] } });
    batch.addHardState({ term: 2, vote: NODE_ID, commit: index });
    batch.addEntry(new Entry(EntryType.Normal, 2, index + 1, Buffer.from("last")));
    batch.addHardState({ term: 2, vote: NODE_ID, commit: index + 1 });
    wal.append(batch.bytes, batch.length);
    wal.flush();
    wal.close();
    const path = `${DIRECTORY}/${disk.list(DIRECTORY)[0]}`;
    const openAs = (bytes: Uint8Array) => openWal(withFile(disk, path, bytes), DIRECTORY, "newest", OPTIONS);
    return { bytes: disk.readFile(path), openAs };
  }

  test("entries before the member's own snapshot are not read", () => {
    const { bytes, openAs } = logWithSnapshot({ index: 5, term: 1 }, 1200);
    const { contents, repair } = openAs(bytes.slice().fill(0, 1536, 2048));
    assert.deepEqual([linesOf(contents), repair], [linesOf(openAs(bytes).contents), undefined]);
  });

  test("a damaged record header before the member's own snapshot is rejected", () => {
    const { bytes, openAs } = logWithSnapshot({ index: 5, term: 1 }, 9);
    const data = Buffer.from(bytes).indexOf(Uint8Array.of(0x08, EntryType.Normal, 0x10, 1, 0x18, 2));
    const header = Buffer.from(bytes).lastIndexOf(Uint8Array.of(0x08, RecordType.Entry, 0x10), data);
    for (const at of [header - LENGTH_FIELD_BYTES, header, header + 1, header + 2, data - 2, data - 1]) {
      const changed = bytes.slice();
      changed[at]! ^= 0x10;
      assert.throws(() => openAs(changed), { code: "damaged", offset: header - LENGTH_FIELD_BYTES }, `${at}`);
    }
  });

  for (const index of [5, 20])
    test(`a WAL is truncated at a torn entry that was written with a leader's snapshot at index ${index}`, () => {
      const { bytes, openAs } = logWithSnapshot({ index, term: 2 }, 1200);
      const { position, contents, repair } = openAs(bytes.slice().fill(0, 1536, 2048));
      assert.deepEqual([position.index, contents.entries.length, repair !== undefined], [0, 1, true]);
    });

  test("a WAL with any bit flipped before its last entry is read unchanged or rejected", () => {
    const { bytes, openAs } = logWithSnapshot({ index: 5, term: 1 }, 9);
    const whole = openAs(bytes).contents;
    const outcomes = new Set<RecoveryResult>();
    for (let bit = 0; bit < 8 * Buffer.from(bytes).indexOf("last"); bit++) {
      const changed = bytes.slice();
      changed[bit >>> 3]! ^= 1 << (bit & 7);
      try {
        const { entries, hardState } = openAs(changed).contents;
        assert.deepEqual([entries.at(-1), hardState], [whole.entries.at(-1), whole.hardState], `bit ${bit}`);
        outcomes.add("whole");
      } catch (error) {
        if (!(error instanceof WalError)) throw error;
        outcomes.add("rejected");
      }
    }
    assert.equal(outcomes.size, 2);
  });
});
