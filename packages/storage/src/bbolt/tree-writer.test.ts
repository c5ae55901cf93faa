import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { createDatabase } from "./create-database.ts";
import { Database } from "./database.ts";
import { OperationPacker } from "./operation-batch.ts";

const PATH = "/db";
const PAGE_BYTES = 4096;
const RECORDS = 3000;

const keyOf = (i: number) => utf8Bytes(String(i).padStart(8, "0"));

/** The share of the pages in use that values fill, after all but the first `kept` of each leaf are deleted. */
function utilizationAfterDeletes(valueBytes: number, recordsPerLeaf: number, kept: number): number {
  const disk = new FaultyDisk();
  createDatabase(disk, PATH, ["key"], PAGE_BYTES);
  const database = Database.open(disk, PATH, { buckets: [{ name: "key", fill: 0.9 }], growthBytes: 0 })!;
  database.findFreePages(Number.POSITIVE_INFINITY);
  const [puts, deletes] = [new OperationPacker(), new OperationPacker()];
  for (let i = 0; i < RECORDS; i++) {
    puts.put(0, keyOf(i), new Uint8Array(valueBytes));
    if (i % recordsPerLeaf >= kept) deletes.delete(0, keyOf(i));
  }
  for (const packer of [puts, deletes]) {
    database.apply(packer.finish());
    database.commit({ readers: [] });
  }
  return (((RECORDS * kept) / recordsPerLeaf) * valueBytes) / database.sizeInUse;
}

test("leaves are merged when deletes leave them less than half as full as a split does", () => {
  const utilization = utilizationAfterDeletes(560, 6, 2);
  assert.ok(utilization > 0.5, String(utilization));
});

test("leaves are merged when deletes leave them a single record", () => {
  const utilization = utilizationAfterDeletes(1900, 2, 1);
  assert.ok(utilization > 0.8, String(utilization));
});
