import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { BlockKind } from "./checkpoint-format.ts";
import { CheckpointWriter } from "./checkpoint-thread.ts";

test("a checkpoint block is copied to the thread, since a transfer would slow the event loop", async () => {
  const directory = mkdtempSync(join(tmpdir(), "etcd-checkpoint-"));
  const payload = new Uint8Array(100);
  const failure = await new Promise<string | undefined>((resolve) => {
    const writer = new CheckpointWriter(join(directory, "checkpoint"), false, {
      onWritten: () => writer.abandon(),
      onSaved: () => resolve("saved"),
      onLost: resolve,
    });
    writer.add({ kind: BlockKind.keys, payload });
    assert.equal(payload.length, 100);
  });
  rmSync(directory, { recursive: true });
  assert.equal(failure, undefined);
});
