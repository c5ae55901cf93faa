/** A data directory moves into a small container and out again. Node only reports the limit. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

/** Enough for a checkpoint of the index. */
const KEYS = 12_000;
const CLIENTS = 200;
const RESTORED = "restored the index from its checkpoint";
const SMALL_LIMIT = `--import=data:text/javascript,process.constrainedMemory=()=>${128 * 1024 * 1024}`;

test("a small container ignores the index checkpoint, which is still usable afterwards", async () => {
  const env = { NODE_OPTIONS: "" };
  const member = await Member.create({ program: ours("etcd"), flags: ["--log-level=debug"], env });
  const checkpoint = () => readFileSync(join(member.dataDir, "member/index-checkpoint"));
  /** Checks that all keys have the value `before`, and replaces it. */
  const run = async (before: string | undefined, after: string | undefined) => {
    await member.start();
    const isRestored = member.log.includes(RESTORED);
    const client = new KvClient(member.clientUrl);
    const values = (await client.range("key"))!.keyValues.map(({ value }) => Buffer.from(value).toString());
    assert.deepEqual(values, before === undefined ? [] : Array(KEYS).fill(before));
    let next = 0;
    const write = async () => {
      while (after !== undefined && next < KEYS) assert.ok(await client.put(`key${next++}`, after));
    };
    await Promise.all(Array.from({ length: CLIENTS }, write));
    client.close();
    await member.stop();
    return isRestored;
  };
  try {
    await run(undefined, "first");
    const written = checkpoint();
    env.NODE_OPTIONS = SMALL_LIMIT;
    assert.equal(await run("first", "second"), false);
    assert.ok(checkpoint().equals(written));
    env.NODE_OPTIONS = "";
    assert.equal(await run("second", undefined), true);
  } finally {
    await member.dispose();
  }
});
