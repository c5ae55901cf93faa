/** Upstream's etcdutl, if installed, checks our files, and we read the files that it wrote. */

import { strict as assert } from "node:assert";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, it } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { upstream, withoutUpstream } from "@etcd-ts/harness";
import { encodeVarint } from "@etcd-ts/proto";
import { BUCKETS } from "../backend/backend-types.ts";
import { hashOfFile } from "../backend/database-hash.ts";
import { NodeFile } from "../backend/node-file.ts";
import { PageStream } from "../backend/page-stream.ts";
import type { OpenMode } from "../disk/disk.ts";
import { RealDisk, type RealFile } from "../disk/real-disk.ts";
import { CompactedCopy } from "./compacted-copy.ts";
import { createDatabase } from "./create-database.ts";
import { Database } from "./database.ts";
import type { Meta } from "./meta-page.ts";
import { OperationPacker } from "./operation-batch.ts";
import { checkDatabase } from "./page-check.ts";

const etcdutl = upstream("etcdutl");
const skip = withoutUpstream("etcdutl");
const KEY = BUCKETS.indexOf("key");
const META = BUCKETS.indexOf("meta");

interface Status {
  readonly hash: number;
  readonly revision: number;
  readonly totalKey: number;
  readonly totalSize: number;
}

/** A disk without locks, so that the tool can read a file that is open here. */
class UnlockedDisk extends RealDisk {
  override open(path: string, mode: OpenMode, permissions?: number): RealFile {
    const file = super.open(path, mode, permissions);
    file.tryLock = () => true;
    return file;
  }
}

describe("our files pass upstream's check", { skip }, () => {
  const disk = new UnlockedDisk();
  const directory = mkdtempSync(join(tmpdir(), "bbolt-check-"));
  after(() => rmSync(directory, { recursive: true }));

  it("upstream's check accepts a file after puts, overwrites, deletes and large values, and its rewrite", () => {
    const path = newDatabase(disk, directory, "history");
    const database = open(disk, path);
    writeHistory(database);
    assertUpstreamAccepts(disk, path, database);
    const meta = metaOf(database);
    const before = hashOf(disk, path, meta);
    database.close();

    execFileSync(etcdutl, ["defrag", "--data-dir", join(directory, "history")], { stdio: "pipe" });
    const rewritten = open(disk, path);
    assert.deepEqual(checkDatabase(disk, path, rewritten).problems, []);
    assert.equal(hashOf(disk, path, metaOf(rewritten)), before);
    for (let i = 0; i < 30; i++) commitPuts(rewritten, 40_000 + i * 50, 50, 200);
    assertUpstreamAccepts(disk, path, rewritten);
    rewritten.close();
  });

  it("upstream's check accepts a compacted copy and a hot copy", () => {
    const path = newDatabase(disk, directory, "copies");
    const database = open(disk, path);
    writeHistory(database);
    const meta = metaOf(database);
    const source = disk.open(path, "read");
    const compacted = join(directory, "compacted.db");
    const target = disk.open(compacted, "create");
    const copy = new CompactedCopy(source, meta, target);
    while (!copy.advance(100_000));
    const copied = copy.finish(7);
    target.close();
    assert.equal(hashOf(disk, compacted, copied), hashOf(disk, path, meta));
    assert.equal(status(compacted).hash, hashOf(disk, path, meta));
    assert.deepEqual(checkDatabase(disk, compacted).problems, []);
    assert.ok(copied.highWaterMark < meta.highWaterMark);

    const hot = join(directory, "hot.db");
    const hotFile = disk.open(hot, "create");
    const pages = new PageStream(new NodeFile(source, meta.pageBytes), { ...meta, file: 1 });
    while (pages.position < pages.bytes) {
      const at = pages.position;
      const chunk = pages.next(32_768);
      hotFile.write(chunk, 0, chunk.length, at);
    }
    hotFile.close();
    assert.equal(status(hot).hash, hashOf(disk, path, meta));
    assert.equal(status(hot).totalSize, database.size);
    database.close();
  });
});

/** Creates a file where a member's data directory has it. */
function newDatabase(disk: RealDisk, directory: string, name: string): string {
  mkdirSync(join(directory, name, "member/snap"), { recursive: true });
  const path = join(directory, name, "member/snap/db");
  assert.ok(createDatabase(disk, path, BUCKETS));
  return path;
}

function open(disk: RealDisk, path: string): Database {
  const database = Database.open(disk, path, {
    buckets: BUCKETS.map((name) => ({ name, fill: name === "key" ? 0.9 : 0.5 })),
  });
  assert.ok(database !== undefined);
  database.findFreePages(Number.POSITIVE_INFINITY);
  return database;
}

function writeHistory(database: Database): void {
  for (let i = 0; i < 5; i++) commitPuts(database, 2 + i * 4000, 4000, 250);
  commitPuts(database, 20_002, 30, 20_000);
  commitPuts(database, 20_032, 3, 1_500_000);
  const packer = new OperationPacker();
  for (let revision = 2; revision < 15_000; revision += revision % 7 === 0 ? 40 : 1) {
    packer.delete(KEY, revisionKey(revision));
  }
  database.apply(packer.finish());
  database.commit({ readers: [] });
  for (let i = 0; i < 10; i++) commitPuts(database, 20_035 + i * 100, 100, 250);
}

function commitPuts(database: Database, from: number, count: number, bytes: number): void {
  const packer = new OperationPacker();
  for (let revision = from; revision < from + count; revision++) {
    packer.put(KEY, revisionKey(revision), keyValue(revision, bytes));
  }
  packer.put(META, utf8Bytes("consistent_index"), new Uint8Array(8).fill(1));
  database.apply(packer.finish());
  database.commit({ readers: [] });
}

function revisionKey(revision: number): Uint8Array {
  const key = new Uint8Array(17);
  new DataView(key.buffer).setUint32(4, revision);
  key[8] = 0x5f;
  return key;
}

/** A stored record: key 1, create revision 2, mod revision 3, version 4, value 5. */
function keyValue(revision: number, bytes: number): Uint8Array {
  const key = utf8Bytes(`key${revision}`);
  const number = encodeVarint(revision);
  const head = [
    0x0a,
    key.length,
    ...key,
    0x10,
    ...number,
    0x18,
    ...number,
    0x20,
    1,
    0x2a,
    ...encodeVarint(bytes),
  ];
  const record = new Uint8Array(head.length + bytes).fill(0x76);
  record.set(head);
  return record;
}

function metaOf(database: Database): Meta {
  const { pageBytes, root, highWaterMark, transaction } = database;
  return { pageBytes, root, highWaterMark, transaction, sequence: 0, freeList: undefined };
}

function assertUpstreamAccepts(disk: RealDisk, path: string, database: Database): void {
  assert.deepEqual(checkDatabase(disk, path, database).problems, []);
  const upstreamStatus = status(path);
  assert.equal(upstreamStatus.hash, hashOf(disk, path, metaOf(database)));
  assert.equal(upstreamStatus.totalSize, database.size);
}

function hashOf(disk: RealDisk, path: string, meta: Meta): number {
  const file = disk.open(path, "read");
  const hash = hashOfFile(file, meta);
  file.close();
  return hash;
}

function status(path: string): Status {
  return JSON.parse(
    execFileSync(etcdutl, ["snapshot", "status", path, "-w", "json"], { encoding: "utf8" }),
  ) as Status;
}
