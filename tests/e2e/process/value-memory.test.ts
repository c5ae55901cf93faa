/**
 * Writes many times more values than fit into the limit `--values-in-memory-megabytes`. All of them
 * must be served, before and after a restart, by single reads and by ranges. The server must use
 * much less memory than the data has.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { Member, ours } from "@etcd-ts/harness";
import { KvClient } from "../../fixtures/kv-client.ts";

const BOUND_MB = 32;
const GROUPS = 450;
const GROUP_KEYS = 100;
const VALUE_BYTES = 8000;
const CLIENTS = 8;
/**
 * For the program, database pages and garbage. This is much less than all 360 MB of values would
 * need.
 */
const MEMORY_MB_MAX = BOUND_MB + 400;

test("values beyond the memory limit are read from the database", async (context) => {
  const flags = [`--values-in-memory-megabytes=${BOUND_MB}`];
  const member = await Member.create({ program: ours("etcd"), flags });
  try {
    await member.start();
    await inGroups(member, putGroup);
    mustBeSmall(member, "after the puts", context);
    await inGroups(member, readGroup);
    mustBeSmall(member, "after all were read", context);
    await member.stop();
    await member.start();
    await inGroups(member, readGroup);
    mustBeSmall(member, "after a restart", context);
  } finally {
    await member.dispose();
  }
});

function keyOf(group: number, n: number): string {
  return `${String(group).padStart(4, "0")}/${n}`;
}

/** Beginning and end of each value are unique. */
function valueAt(key: string): string {
  return `${key}${"v".repeat(VALUE_BYTES - 2 * key.length)}${key}`;
}

async function inGroups(
  member: Member,
  work: (client: KvClient, group: number) => Promise<void>,
): Promise<void> {
  let next = 0;
  const one = async () => {
    const client = new KvClient(member.clientUrl);
    while (next < GROUPS) await work(client, next++);
    client.close();
  };
  await Promise.all(Array.from({ length: CLIENTS }, one));
}

async function putGroup(client: KvClient, group: number): Promise<void> {
  const keys = Array.from({ length: GROUP_KEYS }, (_, n) => keyOf(group, n));
  const revisions = await Promise.all(keys.map((key) => client.put(key, valueAt(key))));
  assert.ok(revisions.every((revision) => revision !== undefined));
}

/**
 * Reads every other group with one range. The other groups are read key by key, which brings their
 * values back into memory.
 */
async function readGroup(client: KvClient, group: number): Promise<void> {
  const keys = Array.from({ length: GROUP_KEYS }, (_, n) => keyOf(group, n));
  const reads =
    group % 2 === 0
      ? [await client.range(keyOf(group, 0).slice(0, -1))]
      : await Promise.all(keys.map((key) => client.get(key)));
  const keyValues = reads.flatMap((read) => read?.keyValues ?? []);
  assert.equal(keyValues.length, GROUP_KEYS);
  for (const { key, value } of keyValues) assert.equal(String(value), valueAt(String(key)));
}

function mustBeSmall(member: Member, when: string, context: TestContext): void {
  const status = readFileSync(`/proc/${member.pid}/status`, "utf8");
  const megabytes = Math.round(Number(/VmRSS:\s+(\d+)/.exec(status)![1]) / 1024);
  context.diagnostic(`${when}: ${megabytes} MB resident`);
  assert.ok(megabytes <= MEMORY_MB_MAX, `${megabytes} MB ${when}, more than ${MEMORY_MB_MAX}`);
}
