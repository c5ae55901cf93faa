/**
 * Opens databases, and reads committed pages: by number, in order with read-ahead, in slices, in
 * chunks.
 */

import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom, utf8Bytes } from "@etcd-ts/base";
import { createDatabase, Database, DatabaseError, OperationPacker } from "../bbolt/index.ts";
import { ELEMENT_BYTES, elementCount, isLeaf, PAGE_HEADER_BYTES } from "../bbolt/page-layout.ts";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { BUCKETS, MISS } from "./backend-types.ts";
import { Committer } from "./committer.ts";
import { InlineStorage } from "./inline-storage.ts";
import { NodeFile } from "./node-file.ts";
import { PageStream } from "./page-stream.ts";
import { PagedBackend } from "./paged-backend.ts";
import { TreeWalk } from "./tree-walk.ts";

const PATH = "/d/db";

function freshDisk(): FaultyDisk {
  const disk = new FaultyDisk();
  disk.makeDirectory("/d");
  return disk;
}

/**
 * A database whose bucket `key` holds `count` records of mixed sizes, written in an order that
 * scatters pages.
 */
function filled(
  count: number,
  seed = 1,
): { disk: FaultyDisk; storage: InlineStorage; backend: PagedBackend } {
  const disk = freshDisk();
  const storage = InlineStorage.open(disk, PATH, { sync: true })!;
  const backend = new PagedBackend(storage.opened, { cacheBytesMax: 64 * 1024 });
  const random = new SeededRandom(seed);
  for (let main = 2; main < count + 2; main++) {
    const value = new Uint8Array(random.below(40) === 0 ? 9000 : random.below(300)).fill(main);
    backend.putRecord(main, 0, false, value, 0, value.length);
    if (main % 5 === 0) backend.deleteRecord(2 + random.below(main), 0, false);
    if (main % 50 !== 0) continue;
    backend.onCommitted(storage.commit(backend.takeBatch()!));
    storage.committer.work();
  }
  const last = backend.takeBatch();
  if (last !== undefined) backend.onCommitted(storage.commit(last));
  return { disk, storage, backend };
}

function allRecords(storage: InlineStorage, backend: PagedBackend): string[] {
  const records: string[] = [];
  let from = 0;
  const visit = (
    main: number,
    _sub: number,
    _tombstone: boolean,
    bytes: Uint8Array,
    start: number,
    end: number,
  ) => {
    from = main + 1;
    records.push(`${main} ${end - start} ${bytes[start]}`);
    return true;
  };
  while (backend.current().scanRecords(from, 0, Infinity, visit) === MISS) {
    const fetch = backend.takeMisses()!;
    backend.onPages(fetch.id, storage.read(fetch));
  }
  return records;
}

test("a new database has the ten buckets, all empty", () => {
  const committer = Committer.open(freshDisk(), PATH, { sync: true })!;
  const { created, small, missingBuckets, consistentIndex, term } = committer.opened;
  assert.deepEqual(
    { created, small, missingBuckets, consistentIndex, term },
    {
      created: true,
      small: [],
      missingBuckets: [],
      consistentIndex: 0,
      term: 0,
    },
  );
});

test("a database that another process holds is not opened", () => {
  const disk = freshDisk();
  const first = Committer.open(disk, PATH, { sync: true })!;
  assert.equal(Committer.open(disk, PATH, { sync: true }), undefined);
  first.close();
  assert.notEqual(Committer.open(disk, PATH, { sync: true }), undefined);
});

test("buckets missing from an old file are reported, and a delete creates them", () => {
  const disk = freshDisk();
  createDatabase(disk, PATH, ["key", "meta"]);
  const storage = InlineStorage.open(disk, PATH, { sync: true })!;
  assert.deepEqual(
    storage.opened.missingBuckets,
    BUCKETS.filter((name) => name !== "key" && name !== "meta"),
  );
  const backend = new PagedBackend(storage.opened, { cacheBytesMax: 64 * 1024 });
  for (const name of storage.opened.missingBuckets) backend.delete(name, utf8Bytes("x"));
  storage.commit(backend.takeBatch()!);
  storage.close();
  assert.deepEqual(Committer.open(disk, PATH, { sync: true })!.opened.missingBuckets, []);
});

test("reopening restores the index, the term and the small buckets in order", () => {
  const { disk, storage, backend } = filled(10);
  backend.beginEntry();
  for (let i = 0; i < 300; i++) backend.put("lease", utf8Bytes(`l${i}`), utf8Bytes(`${i}`));
  assert.equal(backend.takeBatch(), undefined, "an entry is open");
  backend.endEntry(2 ** 40 + 1, 12);
  backend.onCommitted(storage.commit(backend.takeBatch()!));
  assert.equal(backend.committedIndex, 2 ** 40 + 1);
  storage.close();
  const { opened } = Committer.open(disk, PATH, { sync: true })!;
  assert.equal(opened.consistentIndex, 2 ** 40 + 1);
  assert.equal(opened.term, 12);
  const leases = opened.small
    .filter(({ bucket }) => bucket === "lease")
    .map(({ key }) => String(Buffer.from(key)));
  assert.equal(leases.length, 300);
  assert.deepEqual(leases, [...leases].sort());
});

test("an index without writes is committed when it is forced", () => {
  const { storage, backend } = filled(3);
  backend.beginEntry();
  backend.endEntry(5, 1);
  assert.equal(backend.takeBatch(), undefined);
  const batch = backend.takeBatch(true)!;
  backend.onCommitted(storage.commit(batch));
  assert.equal(backend.committedIndex, 5);
  assert.equal(backend.takeBatch(true), undefined);
});

test("a file without checksums is rejected if a bucket's name is out of order", () => {
  const { disk, storage } = filled(10);
  storage.close();
  const bytes = Buffer.from(disk.readFile(PATH))
    .fill(0, 80, 88)
    .fill(0, 4096 + 80, 4096 + 88);
  disk.writeFile(PATH, bytes);
  Committer.open(disk, PATH, { sync: true })!.close();
  for (let at = 0; at >= 0; at = bytes.indexOf("authRoles", at + 1)) if (at > 0) bytes.write("q", at);
  disk.writeFile(PATH, bytes);
  assert.throws(() => Committer.open(disk, PATH, { sync: true }), /is not after the one before it/);
});

test("a file without checksums is rejected if other damage hides the order of its keys", () => {
  const { disk, storage } = filled(4000);
  storage.close();
  const bytes = Buffer.from(disk.readFile(PATH))
    .fill(0, 80, 88)
    .fill(0, 4096 + 80, 4096 + 88);
  for (let at = 2 * 4096; at < bytes.length; at += 4096) {
    const page = bytes.subarray(at);
    if (page.readUInt32LE(0) !== at / 4096 || !isLeaf(page)) continue;
    for (let i = 0; i < elementCount(page); i++) page[PAGE_HEADER_BYTES + i * ELEMENT_BYTES] ||= 2;
  }
  disk.writeFile(PATH, bytes);
  assert.throws(() => Committer.open(disk, PATH, { sync: true }), /has unknown flags/);
});

test("a consistent index of a wrong length is rejected", () => {
  const disk = freshDisk();
  createDatabase(disk, PATH, BUCKETS);
  const buckets = BUCKETS.map((name) => ({ name, fill: 0.5 }));
  const database = Database.open(disk, PATH, { buckets })!;
  const packer = new OperationPacker();
  packer.put(BUCKETS.indexOf("meta"), utf8Bytes("consistent_index"), utf8Bytes("five"));
  database.apply(packer.finish());
  database.commit({ readers: [] });
  database.close();
  assert.throws(
    () => Committer.open(disk, PATH, { sync: true }),
    (error: Error) => error instanceof DatabaseError && /\/d\/db: consistent_index/.test(error.message),
  );
  assert.notEqual(Database.open(disk, PATH, { buckets }), undefined, "the lock is let go");
});

test("nodes are identical whether read singly or in a batch", () => {
  const { storage, backend } = filled(800);
  const file = storage.reader;
  const root = backend.pinCommitted();
  const walk = new TreeWalk(file, root);
  walk.enter(utf8Bytes("key"));
  const pages = new Set<number>();
  while (walk.step())
    pages.add(new DataView(walk.cursor.node.buffer, walk.cursor.node.byteOffset).getUint32(0, true));
  const together = file.readNodes([...pages], root);
  assert.deepEqual(
    together.map(({ id }) => id),
    [...pages].sort((a, b) => a - b),
  );
  for (const { id, bytes } of together) {
    assert.deepEqual(file.readNodes([id], root)[0]!.bytes, bytes);
  }
});

test("a walk with read-ahead, the event loop's scan and the initial load see the same records", () => {
  for (const count of [1, 40, 3000]) {
    const { storage, backend } = filled(count, count);
    const expected = allRecords(storage, backend);
    const loaded: string[] = [];
    storage.load(backend.pinCommitted(), (chunk) =>
      chunk.visit((main, _sub, _tombstone, bytes, start, end) => {
        loaded.push(`${main} ${end - start} ${bytes[start]}`);
        return true;
      }),
    );
    assert.deepEqual(loaded, expected);
  }
});

test("a corrupt page is reported with file, page and offset, and no data is returned", () => {
  const { disk, storage, backend } = filled(500);
  const root = backend.pinCommitted();
  const file = disk.open(PATH, "write");
  const page = root.root.page;
  file.write(Uint8Array.of(0x99), 0, 1, page * 4096);
  const expected = new RegExp(`/d/db: page ${page} at offset ${page * 4096} is damaged`);
  assert.throws(() => storage.reader.readNodes([page], root), expected);
  assert.throws(() => storage.reader.readNodes([page, page - 1, page + 1], root), DatabaseError);
  assert.throws(() => storage.reader.readNodes([root.highWaterMark], root), /outside of the file/);
});

test("overwrites with compaction keep the file size steady", () => {
  const storage = InlineStorage.open(freshDisk(), PATH, { sync: true })!;
  const backend = new PagedBackend(storage.opened, { cacheBytesMax: 64 * 1024 });
  const value = new Uint8Array(200).fill(3);
  let main = 1;
  let early = 0;
  for (let round = 0; round < 60; round++) {
    for (let i = 0; i < 200; i++) backend.putRecord(++main, 0, false, value, 0, value.length);
    for (let i = 0; round > 0 && i < 200; i++) backend.deleteRecord(main - 399 + i, 0, false);
    backend.onCommitted(storage.commit(backend.takeBatch()!));
    storage.committer.work();
    if (round === 9) early = backend.size;
  }
  assert.equal(backend.size, early);
});

test("a snapshot read in chunks of any size is a valid database, while commits continue", () => {
  const { disk, storage, backend } = filled(600);
  const expected = allRecords(storage, backend);
  const pin = backend.pinCommitted();
  const stream = new PageStream(new NodeFile(disk.open(PATH, "read"), storage.opened.pageBytes), pin);
  const copy = disk.open("/d/copy", "create");
  let main = 10_000;
  for (let size = 100; stream.position < stream.bytes; size = Math.min(2 * size, 20_000)) {
    const at = stream.position;
    const chunk = stream.next(size);
    copy.write(chunk, 0, chunk.length, at);
    backend.putRecord(main++, 0, false, chunk, 0, chunk.length);
    for (let i = 0; i < 20; i++) backend.deleteRecord(2 + ((main * 31 + i) % 600), 0, false);
    backend.onCommitted(storage.commit(backend.takeBatch()!));
    storage.committer.work();
  }
  const copied = InlineStorage.open(disk, "/d/copy", { sync: true })!;
  assert.equal(copied.opened.transaction, pin.transaction);
  const reader = new PagedBackend(copied.opened, { cacheBytesMax: 1024 * 1024 });
  assert.deepEqual(allRecords(copied, reader), expected);
  copied.close();
  pin.release();
});
