import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { test } from "node:test";
import { FaultyDisk } from "@etcd-ts/storage/testing";
import { storeSnapshot } from "./snapshot-stream.ts";

const DATABASE = Buffer.alloc(4096, "pages");
const SNAPSHOT = Buffer.concat([DATABASE, createHash("sha256").update(DATABASE).digest()]);

async function fetched(bytes: Buffer, chunkBytes: number, needsDigest: boolean): Promise<Buffer> {
  const disk = new FaultyDisk();
  const chunks = [];
  for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes));
  await storeSnapshot(disk, "/source", Readable.from(chunks), needsDigest);
  return Buffer.from(disk.readFile("/source"));
}

test("a fetched snapshot is stored without its digest, whatever the size of its chunks", async () => {
  for (const chunkBytes of [1, 500, 512, 4100, 5000])
    assert.deepEqual(await fetched(SNAPSHOT, chunkBytes, true), DATABASE);
});

test("a transfer that ends early or has a changed byte is rejected", async () => {
  await assert.rejects(fetched(DATABASE, 512, true), /incomplete/);
  await assert.rejects(fetched(SNAPSHOT.subarray(0, -1), 512, false), /incomplete/);
  await assert.rejects(fetched(Buffer.from(SNAPSHOT).fill(0, 9, 10), 512, false), /incorrect SHA-256/);
});

test("a copy of a stopped member's database needs no digest", async () => {
  assert.deepEqual(await fetched(DATABASE, 700, false), DATABASE);
});
