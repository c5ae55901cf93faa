import assert from "node:assert/strict";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { FROZEN_CLOCK } from "@etcd-ts/base";
import { ServerMetrics } from "@etcd-ts/server";
import { snapName } from "@etcd-ts/storage";
import { SnapshotFiles } from "./snapshot-files.ts";

test("old snapshot files are purged every 30 seconds", { timeout: 60_000 }, async (t) => {
  const path = await mkdtemp(join(tmpdir(), "etcd-ts-snap-"));
  t.after(() => rm(path, { recursive: true }));
  const files = new SnapshotFiles(path, 2, new ServerMetrics(FROZEN_CLOCK), assert.ifError);
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  t.mock.timers.enable({ apis: ["setTimeout"] });
  for (const index of [1, 2, 3]) await files.save({ index, term: 1, confState, data: Uint8Array.of(1) });
  assert.equal((await readdir(path)).length, 3);
  t.mock.timers.tick(30_000);
  while ((await readdir(path)).length > 2) t.signal.throwIfAborted();
  assert.deepEqual((await readdir(path)).sort(), [snapName(1, 2), snapName(1, 3)]);
});
