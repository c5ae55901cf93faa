import assert from "node:assert/strict";
import { test } from "node:test";
import { utf8Bytes } from "@etcd-ts/base";
import { FaultyDisk } from "../testing/faulty-disk.ts";
import { createDatabase } from "./create-database.ts";
import { Database } from "./database.ts";
import { OperationPacker } from "./operation-batch.ts";

const PATH = "/db";
const PAGE_BYTES = 4096;
/** Three of these fill a leaf, and one is more than a quarter of it. */
const VALUE = new Uint8Array(1100);
const RECORDS = 3000;

const keyOf = (i: number) => utf8Bytes(String(i).padStart(8, "0"));

test("leaves are merged when deletions leave them less than half as full as a split does", () => {
  const disk = new FaultyDisk();
  createDatabase(disk, PATH, ["key"], PAGE_BYTES);
  const database = Database.open(disk, PATH, { buckets: [{ name: "key", fill: 0.9 }], growthBytes: 0 })!;
  database.findFreePages(Number.POSITIVE_INFINITY);
  const commitEach = (change: (packer: OperationPacker, i: number) => void) => {
    const packer = new OperationPacker();
    for (let i = 0; i < RECORDS; i++) change(packer, i);
    database.apply(packer.finish());
    database.commit({ readers: [] });
  };

  commitEach((packer, i) => packer.put(0, keyOf(i), VALUE));
  commitEach((packer, i) => {
    if (i % 3 !== 0) packer.delete(0, keyOf(i));
  });

  const utilization = ((RECORDS / 3) * VALUE.length) / database.sizeInUse;
  assert.ok(utilization > 0.45, `the records fill ${utilization} of the pages in use`);
});
