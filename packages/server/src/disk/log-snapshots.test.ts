import assert from "node:assert/strict";
import { test } from "node:test";
import { Entry } from "@etcd-ts/proto";
import type { SnapshotCommand } from "./log-records.ts";
import { LogSnapshots } from "./log-snapshots.ts";
import type { Persistence } from "./persistence.ts";

test("a snapshot is due by log size, and earlier for a single member", () => {
  const persistence = { whenCommitted: (_index: number, then: () => void) => then() } as Persistence;
  const snapshots = new LogSnapshots(persistence, 1000, 0, 0, 20 * 1024 * 1024);
  const entries = Array.from({ length: 16 }, (_, i) => new Entry(0, 1, i + 1, new Uint8Array(1024 * 1024)));
  snapshots.countEntries(entries.slice(1));
  assert.equal(snapshots.isDue(15, true), false);
  snapshots.countEntries(entries.slice(0, 1));
  assert.equal(snapshots.isDue(16, false), false);
  assert.equal(snapshots.isDue(16, true), true);
  snapshots.begin(16, () => ({ index: 16 }) as SnapshotCommand);
  assert.equal(snapshots.end(16)?.index, 16);
  assert.equal(snapshots.isDue(17, true), false);
  snapshots.countEntries([...entries, ...entries.slice(0, 4)]);
  assert.equal(snapshots.isDue(36, false), true);
});

test("a snapshot is due when --snapshot-count is exceeded, not when it is reached", () => {
  const snapshots = new LogSnapshots({} as Persistence, 10, 11, 0);
  assert.deepEqual([snapshots.isDue(21, true), snapshots.isDue(22, true)], [false, true]);
});
