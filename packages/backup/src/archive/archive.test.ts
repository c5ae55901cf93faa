import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { test } from "node:test";
import { Archive } from "./archive.ts";
import { catalogOf, fileName } from "./catalog.ts";
import { expiredPaths } from "./retention.ts";

/** Snapshots at indexes 10, 20, …, and the segments between them, each from another writer. */
function expiredIndexes(snapshotTimes: number[], sinceMs: number): number[] {
  const objects = snapshotTimes.flatMap((timeMs, i) =>
    [0, 10 * i + 1].map((first) => ({
      name: fileName({ first, last: 10 * i + 10, revision: 1, timeMs, fingerprint: "x", writer: `w${i}` }),
      bytes: 1,
    })),
  );
  return expiredPaths(catalogOf("t", objects), [], { sinceMs, keepDaily: 0, keepWeekly: 0 }).map((path) =>
    Number.parseInt(path.slice(2), 10),
  );
}

test("retention covers all writers, and keeps the snapshot that the oldest point needs", () => {
  assert.deepEqual(expiredIndexes([100, 200, 300], 50), []);
  assert.deepEqual(expiredIndexes([100, 200, 300], 250), [10, 10]);
  assert.deepEqual(expiredIndexes([100, 200, 300], 999), [10, 20, 10, 20]);
});

test("a snapshot with a timestamp from a slow clock expires nothing recent", () => {
  assert.deepEqual(expiredIndexes([100, 200, 1], 150), []);
});

test("a file of compressible and random chunks is compressed and round-trips", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-backup-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const archive = await Archive.open(directory);
  const chunks = [Buffer.alloc(500_000), randomBytes(500_000), Buffer.alloc(500_000, "text")];
  const info = { first: 0, last: 1, revision: 1, timeMs: 1, fingerprint: "x", writer: "w" };
  assert.ok((await archive.write("t", info, chunks)) < 520_000);
  const [file] = (await archive.catalog("t")).snapshots;
  assert.ok((await buffer(archive.read(file!, () => {}))).equals(Buffer.concat(chunks)));
});

test("secrets in the flags are rejected without being quoted", async () => {
  const isDiscreet = ({ message }: Error) => !message.includes("SECRET");
  for (const url of ["s3://a:SECRET@b", "s3://b?key=SECRET", "s3://b?endpoint=https://a:SECRET@host"])
    await assert.rejects(Archive.open(url), isDiscreet);
  await assert.rejects(Archive.open(".", { recipients: ["AGE-SECRET-KEY-1"] }), isDiscreet);
});
