/** The member must serve clients although the pipe for its log is full and nobody reads it. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

test("a member whose log nobody reads starts, serves and stops", async () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-e2e-"));
  const path = join(dir, "log");
  execFileSync("mkfifo", [path]);
  const pipe = openSync(path, constants.O_RDWR | constants.O_NONBLOCK);
  fill(pipe);
  const program = join(dir, "unread");
  writeFileSync(program, `#!/bin/sh\nexec ${ours("etcd")} "$@" 2<>${path}\n`, { mode: 0o755 });
  const member = await Member.create({ program });
  try {
    member.launch();
    await member.served();
    const client = new KvClient(member.clientUrl);
    assert.equal(await client.put("key", "value"), 2);
    client.close();
    assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
    assert.equal(readSync(pipe, Buffer.alloc(1 << 20)), 1 << 16);
  } finally {
    await member.dispose();
    closeSync(pipe);
    rmSync(dir, { recursive: true });
  }
});

function fill(pipe: number): void {
  try {
    for (;;) writeSync(pipe, Buffer.alloc(4096));
  } catch {
    // The pipe is full.
  }
}
