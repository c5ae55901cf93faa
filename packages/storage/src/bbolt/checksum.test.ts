import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { hashOfFile } from "../backend/database-hash.ts";
import { NodeFile } from "../backend/node-file.ts";
import { PageStream } from "../backend/page-stream.ts";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { hasChecksums } from "./checksum.ts";
import { SCAN_START, type ScanPosition, scanStep } from "./checksum-scan.ts";
import { CompactedCopy } from "./compacted-copy.ts";
import { createDatabase } from "./create-database.ts";
import { Database } from "./database.ts";
import { readMeta } from "./meta-page.ts";
import { OperationPacker } from "./operation-batch.ts";
import { checkDatabase } from "./page-check.ts";
import { DatabaseError } from "./page-layout.ts";
import { Salvage } from "./salvage.ts";

const PATH = "/db";
const PAGE = 1024;
const ALL = Number.POSITIVE_INFINITY;
const RECORDS = 400;
const keyOf = (i: number) => `key-${String(i).padStart(4, "0")}`;

function open(disk: FaultyDisk): Database {
  return Database.open(disk, PATH, { buckets: [{ name: "b", fill: 0.9 }], growthBytes: 0 })!;
}

/** Every version has the same layout. Record 7 has overflow pages. */
function write(database: Database, version: number, from = 0, to = RECORDS): void {
  const packer = new OperationPacker();
  for (let i = from; i < to; i++)
    packer.put(0, utf8Bytes(keyOf(i)), utf8Bytes(`version-${version}-of-${i};`.padEnd(i === 7 ? 5000 : 150)));
  database.apply(packer.finish());
  database.commit({ readers: [] });
}

/** A tree of three levels, and the file of an earlier commit that used the same pages. */
function filled(): { bytes: Buffer; earlier: Buffer } {
  const disk = new FaultyDisk();
  createDatabase(disk, PATH, ["b"], PAGE);
  const database = open(disk);
  database.findFreePages(ALL);
  const images = [1, 2, 3, 4, 5, 6].map((version) => {
    write(database, version);
    return Buffer.from(disk.readFile(PATH));
  });
  return { bytes: images[5]!, earlier: images[3]! };
}

function diskWith(bytes: Uint8Array): FaultyDisk {
  const disk = new FaultyDisk();
  disk.writeFile(PATH, bytes);
  return disk;
}

const pageOf = (bytes: Buffer, text: string) => Math.floor(bytes.indexOf(text) / PAGE) * PAGE;

const DAMAGES: Record<string, (bytes: Buffer, earlier: Buffer) => unknown> = {
  "a changed value": (bytes) => bytes.write("V", bytes.indexOf("version-6-of-200;")),
  "a change in an overflow page": (bytes) => bytes.write("x", bytes.indexOf("version-6-of-7;") + 3000),
  "a lost write": (bytes, earlier) => {
    const at = pageOf(bytes, "version-6-of-200;");
    assert.ok(earlier.subarray(at, at + PAGE).includes("version-4-of-"), "the old page is a valid leaf");
    earlier.copy(bytes, at, at, at + PAGE);
  },
};

const READERS: Record<string, (disk: FaultyDisk) => unknown> = {
  "a cursor": (disk) => {
    const file = disk.open(PATH, "read");
    hashOfFile(file, readMeta(file));
  },
  "a commit": (disk) => write(open(disk), 7),
  "the search for free pages": (disk) => open(disk).findFreePages(ALL),
  "a defragmentation": (disk) => {
    const file = disk.open(PATH, "read");
    new CompactedCopy(file, readMeta(file), disk.open("/copy", "create")).advance(ALL);
  },
  "a snapshot": (disk) => {
    const file = disk.open(PATH, "read");
    const stream = new PageStream(new NodeFile(file, PAGE), { ...readMeta(file), file: 1 });
    while (stream.next(700).length > 0);
  },
  "the scan": (disk) => {
    const file = disk.open(PATH, "read");
    for (let at: ScanPosition | undefined = SCAN_START; at; ) at = scanStep(file, readMeta(file), at, PAGE);
  },
  "the page check": (disk) => {
    for (const { text } of checkDatabase(disk, PATH).problems) throw new DatabaseError(text);
  },
};

for (const [reader, read] of Object.entries(READERS)) {
  test(`${reader} accepts an intact file with damaged free pages`, () => {
    const { bytes } = filled();
    bytes.write("V", bytes.indexOf("version-5-of-200;"));
    read(diskWith(bytes));
  });

  for (const [name, damage] of Object.entries(DAMAGES))
    test(`${reader} finds ${name}`, () => {
      const { bytes, earlier } = filled();
      damage(bytes, earlier);
      assert.throws(() => read(diskWith(bytes)), {
        name: "DatabaseError",
        message: /page \d+ at .*checksum/,
      });
    });
}

test("a file without checksums keeps none in commits, and gains them by a copy", () => {
  const { bytes } = filled();
  DAMAGES["a changed value"]!(bytes, bytes);
  const disk = diskWith(bytes.fill(0, 80, 88).fill(0, PAGE + 80, PAGE + 88));
  const database = open(disk);
  write(database, 7, 0, 10);
  assert.equal(hasChecksums(database), false);
  database.close();
  for (const read of Object.values(READERS)) read(disk.fork());
  const file = disk.open(PATH, "read");
  const copy = new CompactedCopy(file, readMeta(file), disk.open("/copy", "create"));
  copy.advance(ALL);
  assert.equal(hasChecksums(copy.finish(2)), true);
  assert.deepEqual(checkDatabase(disk, "/copy").problems, []);
});

test("the scan ends although writers append faster than it reads", () => {
  const disk = diskWith(filled().bytes);
  const database = open(disk);
  let steps = 0;
  for (let at: ScanPosition | undefined = SCAN_START; at; steps++) {
    assert.ok(steps < RECORDS);
    at = scanStep(disk.open(PATH, "read"), database, at, 4 * PAGE);
    write(database, 7, RECORDS + 50 * steps, RECORDS + 50 * (steps + 1));
  }
  assert.ok(steps > 10);
});

test("salvage returns all records outside of a damaged leaf, and names the lost range", () => {
  const { bytes } = filled();
  DAMAGES["a changed value"]!(bytes, bytes);
  const salvage = new Salvage(diskWith(bytes).open(PATH, "read"));
  const keys: string[] = [];
  salvage.readTree(() => (key) => void keys.push(Buffer.from(key).toString()));
  assert.equal(salvage.lost.length, 1);
  const [lo, hi] = [salvage.lost[0]!.lo, salvage.lost[0]!.hi!].map((key) => Buffer.from(key).toString());
  assert.ok(lo! <= keyOf(200) && keyOf(200) < hi!);
  const all = Array.from({ length: RECORDS }, (_, i) => keyOf(i));
  assert.deepEqual(
    keys,
    all.filter((key) => key < lo! || key >= hi!),
  );
});
